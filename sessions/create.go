package sessions

import (
	"context"
	"encoding/json"
	"fmt"

	"herald/internal/redis/redisx"
)

// Create creates a session of a user and returns its secret id, which is not stored and
// can't be retrieved later. Members of data that are null are left out.
//
// After ErrUnavailable the session may exist without anyone having its id, until it
// expires.
func (s *Store) Create(ctx context.Context, userID string, data map[string]json.RawMessage) (id string, _ Session, _ error) {
	id, session, err := s.create(ctx, userID, data)
	if err != nil {
		return "", Session{}, fmt.Errorf("create session: %w", err)
	}
	return id, session, nil
}

// create stores the session, then enters it in the index. So a handle in the index without a
// session never gets one, and RevokeAll, which reads the index, deletes a session created at the
// same time or finds it at the next call. A session that is not entered is harmless: its id
// is returned only afterwards.
func (s *Store) create(ctx context.Context, userID string, data map[string]json.RawMessage) (id string, _ Session, _ error) {
	if err := checkUser(userID); err != nil {
		return "", Session{}, err
	}
	packed, err := pack(data)
	if err != nil {
		return "", Session{}, err
	}
	id, handle := s.newID(userID)
	v, err := s.run(ctx, createScript, s.sessionKey(handle), userID, s.ttl.Milliseconds(), s.maxAge.Milliseconds(), packed)
	if err != nil {
		return "", Session{}, err
	}
	session, err := answered(handle, v)
	if err != nil {
		return "", Session{}, err
	}
	return id, session, s.index(ctx, userID, handle, session.AbsoluteExpiresAt.UnixMilli())
}

// index enters a session in its user's index, or renews its entry.
func (s *Store) index(ctx context.Context, userID, handle string, absolute any) error {
	_, err := s.run(ctx, indexScript, s.indexKey(userID), handle, absolute, handleOutlives.Milliseconds())
	return err
}

// neighbours is the number of slots that newID counts as beside a user's own. A shard of a
// cluster usually has thousands in a row.
const neighbours = redisx.Slots / 64

// newID returns an id and its handle. On a Redis Cluster the session's slot is beside the
// slot of the user's other keys, usually on the same shard, so that a shard that is down
// fails fewer users. That costs 6 of the 256 random bits, and about 64 tries.
func (s *Store) newID(userID string) (id, handle string) {
	for {
		id = newID()
		handle = Handle(id)
		if !s.clustered || redisx.Slot(s.sessionKey(handle))/neighbours == redisx.Slot(s.indexKey(userID))/neighbours {
			return id, handle
		}
	}
}
