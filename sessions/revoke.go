package sessions

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// Revoke deletes a session and then publishes that on RevokedChannel. It returns
// ErrNotFound if the session does not exist.
//
// If Redis refuses only the PUBLISH (its ACL does not allow the channel), the session is
// deleted and the error is ErrUnavailable. Nodes then notice at their next re-check
// (Expiries).
func (s *Store) Revoke(ctx context.Context, handle string) error {
	if err := s.revoke(ctx, handle); err != nil {
		return fmt.Errorf("revoke session: %w", err)
	}
	return nil
}

func (s *Store) revoke(ctx context.Context, handle string) error {
	if !ValidHandle(handle) {
		return ErrNotFound
	}
	s.record(ctx, handle)
	v, err := s.run(ctx, revokeScript, s.sessionKey(handle), s.revokeArgs(handle)...)
	if err != nil {
		return err
	}
	if userID, ok := v.(string); ok {
		s.unindex(ctx, userID, []string{handle})
	}
	return nil
}

func (s *Store) revokeArgs(handle string) []any { return []any{handle, s.keys.Channel(RevokedChannel)} }

// revokedChunk is how many sessions RevokeAll deletes in one round trip.
const revokedChunk = 500

// RevokeAll deletes all sessions of a user and publishes that, as Revoke does for one. It
// returns how many it deleted; zero is not an error. A session created at the same time
// is deleted as a whole, or created afterwards. After an error some may be deleted; repeat the
// call.
func (s *Store) RevokeAll(ctx context.Context, userID string) (int, error) {
	n, err := s.revokeAll(ctx, userID)
	if err != nil {
		return 0, fmt.Errorf("revoke all sessions: %w", err)
	}
	return n, nil
}

func (s *Store) revokeAll(ctx context.Context, userID string) (revoked int, _ error) {
	if err := checkUser(userID); err != nil {
		return 0, err
	}
	s.record(ctx, everySessionOf(userID))
	handles, err := s.handles(ctx, userID)
	if err != nil {
		return 0, err
	}
	var failed error
	for chunk := range slices.Chunk(handles, revokedChunk) {
		answers := s.runEach(ctx, revokeScript, chunk, s.revokeArgs)
		var gone []string
		for i, answer := range answers {
			_, err := result(answer)
			switch {
			case err == nil:
				revoked++
				gone = append(gone, chunk[i])
			case errors.Is(err, ErrNotFound):
				gone = append(gone, chunk[i])
			default:
				failed = err
			}
		}
		s.unindex(ctx, userID, gone)
	}
	return revoked, failed
}
