package stream

import (
	"sync"
	"time"

	"herald/auth"
)

// RemoveKeys lets the connections expire whose tokens were signed with one of these keys: their
// clients return with a new token. They close one after the other, so that the clients do not return
// all at once. A connection that shows a token of another key meanwhile stays open. RemoveKeys
// returns how many will close.
func (s *Streams) RemoveKeys(keys []auth.KeyHash) (closing int) {
	if len(keys) == 0 {
		return 0
	}
	now := time.Now()
	gone := s.removed.add(keys, now)
	var signed []*stream
	for _, sock := range s.Hub.WithToken() {
		if st, ok := sock.Data.(*stream); ok && gone[auth.KeyHash(st.key.Load())] && !st.expiresBy(now.Add(KeyRemoval)) {
			signed = append(signed, st)
		}
	}
	const spread = KeyRemoval - 2*time.Second // leaves time for the hub's timer, and for closing
	for i, st := range signed {
		st.setExpiry(now.Add(min(spread*time.Duration(i)/time.Duration(len(signed)), time.Duration(i)*time.Millisecond)))
	}
	return len(signed)
}

// KeyRemoval is how long connections may last after the key of their token was removed. A node with
// few of them closes one each millisecond.
const KeyRemoval = 20 * time.Second

// expiresBy reports whether the credentials expire before t.
func (st *stream) expiresBy(t time.Time) bool {
	return st.expires.Load() != 0 && st.expiry().Before(t)
}

// removedKeys remembers when keys were removed. RemoveKeys adds the key, then looks through the hub.
// A client whose token is checked meanwhile joins in one of two orders, and does not stay in either:
//
//	add, join    join calls since, which finds the key
//	join, add    RemoveKeys finds the socket in the hub
type removedKeys struct {
	mu sync.Mutex
	at map[auth.KeyHash]time.Time // guarded by mu; it grows with each removed key, which is rare
}

func (r *removedKeys) add(keys []auth.KeyHash, now time.Time) (gone map[auth.KeyHash]bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.at == nil {
		r.at = map[auth.KeyHash]time.Time{}
	}
	gone = map[auth.KeyHash]bool{}
	for _, key := range keys {
		if key != 0 {
			r.at[key], gone[key] = now, true
		}
	}
	return gone
}

// since reports whether the key was removed at or after that time.
func (r *removedKeys) since(key auth.KeyHash, checked time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	at, ok := r.at[key]
	return ok && !checked.After(at)
}
