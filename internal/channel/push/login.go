package push

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Login is what authenticated the request that made a subscription.
type Login struct {
	Token   bool   `json:"token,omitempty"`   // a JWT, which the gateway cannot revoke
	Session string `json:"session,omitempty"` // the session's handle
	App     bool   `json:"app,omitempty"`     // the app's login; Session then identifies the cookies
	Site    string `json:"site,omitempty"`    // identifies the headers that were forwarded to the app's login, if any
	// Expiring identifies the cookies of the app's login that had a valid JWT, whose expiry is no logout.
	Expiring string `json:"expiring,omitempty"`

	// Of another program's session only.
	Key   string `json:"key,omitempty"`   // what Options.Foreign takes; a secret
	Until int64  `json:"until,omitempty"` // its expiry when it was last seen, Unix ms by Redis's clock; 0: none
}

// End removes the user's subscriptions for which ends returns true. One that is renewed meanwhile stays,
// because it may belong to another login now. It works while Redis is out of memory, and fails with
// redisx.ErrUnavailable.
func (s *Sender) End(ctx context.Context, userID string, ends func(Subscription) bool) error {
	return s.inEachStore(func(store *Sender) error { return store.end(ctx, userID, ends) })
}

func (s *Sender) end(ctx context.Context, userID string, ends func(Subscription) bool) error {
	all, err := s.read(ctx, userID)
	if err != nil {
		return err
	}
	list, _ := s.sort(all)
	return s.drop(ctx, userID, slices.DeleteFunc(list, func(sub Subscription) bool { return !ends(sub) }))
}

// EndSession is End for the subscriptions of a session that no longer exists, and whose user the caller
// therefore does not know.
func (s *Sender) EndSession(ctx context.Context, handle string) error {
	return s.EndSessionIf(ctx, handle, func(Subscription) bool { return true })
}

// EndSessionIf is EndSession for only those subscriptions for which ends returns true.
func (s *Sender) EndSessionIf(ctx context.Context, handle string, ends func(Subscription) bool) error {
	return s.inEachStore(func(store *Sender) error { return store.endSession(ctx, handle, ends) })
}

func (s *Sender) endSession(ctx context.Context, handle string, ends func(Subscription) bool) error {
	redisCtx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	found, err := s.rdb.Get(redisCtx, s.loginKey(handle)).Result()
	if err == nil {
		found, err = s.rdb.Get(redisCtx, s.ownerKey(found)).Result()
	}
	if errors.Is(err, redis.Nil) {
		return nil
	}
	if err != nil {
		return redisx.Unavailable("push subscription", err)
	}
	_, userID, _ := strings.Cut(found, " ")
	return s.end(ctx, userID, func(sub Subscription) bool { return sub.Login.Session == handle && ends(sub) })
}

// Suspend stops the messages to a session's subscriptions until a page renews them. It fails with
// redisx.ErrUnavailable, also while Redis is out of memory.
func (s *Sender) Suspend(ctx context.Context, userID, handle string) error {
	return s.inEachStore(func(store *Sender) error { return store.suspend(ctx, userID, handle) })
}

func (s *Sender) suspend(ctx context.Context, userID, handle string) error {
	all, err := s.read(ctx, userID)
	list, _ := s.sort(all)
	for _, sub := range list {
		if err == nil && sub.Login.Session == handle && !sub.Suspended {
			sub.Suspended = true
			_, err = s.replace(ctx, userID, sub, sub.encode())
		}
	}
	return err
}

// rememberLogin writes the record for EndSession. Other programs' sessions need none (foreign.go).
func (s *Sender) rememberLogin(ctx context.Context, sub Subscription) error {
	if sub.Login.Session == "" || sub.Login.Key != "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	err := redisx.SetAndRenew(ctx, s.rdb, s.loginKey(sub.Login.Session), sub.ID(), s.o.Lifetime).Err()

	return redisx.Wrap("push subscription", err)
}

// forgetLogin removes that record. One that a failure leaves names no user, and expires.
func (s *Sender) forgetLogin(ctx context.Context, login Login) {
	if login.Session != "" {
		ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
		defer cancel()
		s.rdb.Del(ctx, s.loginKey(login.Session))
	}
}

// revocation names revoked sessions of a user.
type revocation struct {
	userID  string
	handles []string
}

// maxRevocations is how many revocations may be queued for Run.
const maxRevocations = 1024

// Revoked makes Run end the subscriptions of revoked sessions, in case whoever revoked them has not, such as a
// program that uses package sessions. It never blocks, and drops the revocation if too many are queued.
func (s *Sender) Revoked(userID string, handles []string) {
	select {
	case s.revoked <- revocation{userID, handles}:
	default:
	}
}

// Run ends subscriptions whose sessions were ended elsewhere, and restores a lost key, until ctx
// ends.
func (s *Sender) Run(ctx context.Context) {
	var looks sync.WaitGroup
	defer looks.Wait()
	if s.o.Foreign != nil {
		for _, store := range s.stores() {
			looks.Go(func() { store.looks.Run(ctx) })
		}
	}
	looks.Go(func() { s.restoreKey(ctx) })
	for {
		select {
		case r := <-s.revoked:
			err := s.End(ctx, r.userID, func(sub Subscription) bool { return slices.Contains(r.handles, sub.Login.Session) })
			if err != nil && ctx.Err() == nil && s.failures.Allow() {
				s.o.Log.Warn("push subscriptions of a revoked session may remain", "user", r.userID, "error", err)
			}
		case <-ctx.Done():
			return
		}
	}
}
