package push

import (
	"context"
	"errors"
	"slices"
	"time"

	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// Another program logs a user out by deleting the session, which then looks like one that has expired.
// Only the time tells them apart: a session that is missing before its expiry was deleted. So it is looked
// up before each message, and ever more often until its expiry, after which nobody could tell any more.

const (
	lookAgain = time.Second      // the shortest pause between two looks at a session
	queueLook = 30 * time.Second // between two looks at the queue for what other nodes have planned
)

// ErrUnreadableSession is returned by Options.Foreign for a session that exists, but whose user cannot be read.
var ErrUnreadableSession = errors.New("the session's user is unknown")

// lookQueue has an entry for each subscription of a foreign session that expires. Its text is the
// subscription's id.
func (s *Sender) lookQueue() *delayed.Keys {
	return &delayed.Keys{Keyspace: s.o.Keys, Queue: s.name + ":sessions"}
}

func (s *Sender) newLooks() *delayed.Queue {
	return delayed.New(s.rdb, *s.lookQueue(), s.look, delayed.Options{Budget: s.o.Budget, Pending: queueLook, Log: s.o.Log})
}

// nextLook returns the pause before a session that has some time left is looked up again.
func (s *Sender) nextLook(left time.Duration) time.Duration {
	return min(max(left/2, lookAgain), s.o.Lifetime)
}

func (s *Sender) planLook(ctx context.Context, userID string, sub Subscription) error {
	if sub.Login.Until == 0 {
		return nil
	}
	now, err := s.now(ctx)
	if err != nil {
		return err
	}
	left, err := s.timeLeft(ctx, time.UnixMilli(sub.Login.Until), now)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	due := now.Add(s.nextLook(left))
	entry := delayed.Dated{UserID: userID, Text: sub.ID(), Due: due.UnixMilli(), Move: true}
	if err := s.lookQueue().AddDated(ctx, s.rdb, []delayed.Dated{entry})[0]; err != nil {
		return redisx.Unavailable("push subscription", err)
	}
	if due.Sub(now) < 2*time.Minute { // the queue finds later ones by itself
		s.looks.Look()
	}
	return nil
}

func (s *Sender) forgetLooks(ctx context.Context, userID string, ids []string) {
	if s.o.Foreign == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	entries := make([]delayed.Dated, len(ids))
	for i, id := range ids {
		entries[i] = delayed.Dated{UserID: userID, Text: id}
	}
	_ = s.lookQueue().ForgetDated(ctx, s.rdb, userID, entries) // an entry without a subscription ends when it is due
}

// look is delayed.Handle.
func (s *Sender) look(ctx context.Context, e delayed.Entry) []delayed.Next {
	again := []delayed.Next{{Text: e.Text, After: lookAgain}}
	all, err := s.read(ctx, e.UserID)
	if err != nil {
		return again
	}
	list, _ := s.sort(all)
	i := slices.IndexFunc(list, func(sub Subscription) bool { return sub.ID() == e.Text })
	if i < 0 {
		return nil
	}
	over, expires, err := s.checkForeign(ctx, e.UserID, list[i])
	if over {
		err = s.drop(ctx, e.UserID, list[i:i+1])
	}
	switch {
	case err != nil:
		return again
	case expires.IsZero():
		return nil
	}
	left, err := s.timeLeft(ctx, expires, time.UnixMilli(e.Added).Add(e.Age))
	if err != nil {
		return again
	}
	return []delayed.Next{{Text: e.Text, After: s.nextLook(left)}}
}

// timeLeft returns how long a foreign session still lasts. now is the time of the Sender's Redis.
func (s *Sender) timeLeft(ctx context.Context, expires, now time.Time) (_ time.Duration, err error) {
	if s.o.ForeignClock != nil {
		now, err = s.o.ForeignClock(ctx)
	}

	return expires.Sub(now), err
}

// checkForeign reports whether the user has logged out of a subscription's foreign session. Of a live
// session it returns the expiry, and stores it.
func (s *Sender) checkForeign(ctx context.Context, userID string, sub Subscription) (over bool, expires time.Time, _ error) {
	if sub.Login.Key == "" || s.o.Foreign == nil {
		return false, time.Time{}, nil
	}
	owner, expires, found, err := s.o.Foreign(ctx, sub.Login.Key)
	if errors.Is(err, ErrUnreadableSession) { // this can last, and must not hold up the user's messages
		if s.failures.Allow() {
			s.o.Log.Warn("the session of a push subscription or device cannot be checked, so it stays", "error", err)
		}

		owner, err = userID, nil
	}

	switch {
	case err != nil:
		return false, time.Time{}, err
	case !found:
		clock := s.o.ForeignClock
		if clock == nil {
			clock = s.now
		}
		now, err := clock(ctx)
		// The servers of a Redis Cluster have their own clocks.
		early := sub.Login.Until == 0 || now.Add(lookAgain/2).UnixMilli() < sub.Login.Until
		return err == nil && early, time.Time{}, err
	case owner != userID:
		return true, time.Time{}, nil
	}
	if until := max(expires.UnixMilli(), 0); until != sub.Login.Until {
		changed := sub
		changed.Login.Until = until
		// The next look tries again.
		if done, _ := s.replace(ctx, userID, sub, changed.encode()); done && (sub.Login.Until == 0 || until < sub.Login.Until) {
			_ = s.planLook(ctx, userID, changed)
		}
	}
	return false, expires, nil
}

// now returns Redis's time.
func (s *Sender) now(ctx context.Context) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	now, err := s.rdb.Time(ctx).Result()
	if err != nil {
		return now, redisx.Unavailable("push subscriptions", err)
	}
	return now, nil
}
