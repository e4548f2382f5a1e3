package push

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Subscribe stores a subscription of the user, or renews it. Another user's subscription of the same
// endpoint ends. It fails with a *notify.FieldError if the endpoint is none of a known push service, and
// with redisx.ErrUnavailable.
func (s *Sender) Subscribe(ctx context.Context, userID string, sub Subscription) error {
	if !s.o.Hosts.allow(sub.Endpoint) {
		return &notify.FieldError{Field: "endpoint", Problem: "does not belong to a push service in HERALD_PUSH_HOSTS"}
	}
	return s.put(ctx, userID, sub)
}

func (s *Sender) put(ctx context.Context, userID string, sub Subscription) error {
	sub.At = s.stamp(ctx, userID, sub)
	redisCtx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	reply, err := putScript.Run(redisCtx, s.rdb, []string{s.subscriptionsKey(userID)}, sub.ID(), string(sub.encode()), s.o.Lifetime.Milliseconds()).StringSlice()
	if err != nil {
		return redisx.Unavailable("push subscription", err)
	}
	all := map[string]string{}
	for pair := range slices.Chunk(reply[1:], 2) {
		all[pair[0]] = pair[1]
	}
	var previous Subscription
	renewed := json.Unmarshal([]byte(reply[0]), &previous) == nil
	if sub.At = max(sub.At, previous.At); renewed && previous.Login.Session != sub.Login.Session {
		s.forgetLogin(ctx, previous.Login)
	}
	// Concurrent calls may both remove the same ones, but none too many.
	valid, gone := s.sort(all)
	for _, old := range valid[min(len(valid), maxSubscriptions):] {
		gone = append(gone, old.ID())
	}
	_, err = s.Remove(ctx, userID, gone...)
	return errors.Join(err, s.own(ctx, userID, sub), s.rememberLogin(ctx, sub), s.planLook(ctx, userID, sub))
}

// Unsubscribe forgets a subscription of the user, if there is one of that endpoint.
func (s *Sender) Unsubscribe(ctx context.Context, userID, endpoint string) error {
	_, err := s.Remove(ctx, userID, idOf(endpoint))
	return err
}

// UnsubscribeAll forgets all subscriptions of the user, and the records that name the user as their owner.
func (s *Sender) UnsubscribeAll(ctx context.Context, userID string) error {
	all, err := s.read(ctx, userID)
	if err != nil || len(all) == 0 {
		return err
	}
	ids := slices.Collect(maps.Keys(all))
	if err := s.disown(ctx, userID, ids); err != nil { // first: a retry finds the records by the subscriptions
		return err
	}
	list, _ := s.sort(all)
	for _, sub := range list {
		s.forgetLogin(ctx, sub.Login)
	}
	_, err = s.Remove(ctx, userID, ids...)
	return err
}

// Remove forgets the user's subscriptions with these ids, and returns how many there were. It works while
// Redis is out of memory, and fails with redisx.ErrUnavailable.
func (s *Sender) Remove(ctx context.Context, userID string, ids ...string) (int, error) {
	if len(ids) == 0 {
		return 0, nil
	}
	redisCtx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	n, err := s.rdb.HDel(redisCtx, s.subscriptionsKey(userID), ids...).Result()
	if err != nil {
		return 0, redisx.Unavailable("push subscription", err)
	}
	if n > 0 {
		s.tidy(ctx, userID, ids)
	}
	return int(n), nil
}

// drop removes subscriptions that were read, except those that were renewed since.
func (s *Sender) drop(ctx context.Context, userID string, list []Subscription) error {
	return s.dropEach(ctx, userID, list, func(Subscription) {})
}

// dropEach is drop, and calls dropped for each one that this call has removed.
func (s *Sender) dropEach(ctx context.Context, userID string, list []Subscription, dropped func(Subscription)) error {
	var ids []string
	defer func() { s.tidy(ctx, userID, ids) }()
	for _, sub := range list {
		removed, err := s.replace(ctx, userID, sub, nil)
		if err != nil {
			return err
		}
		if removed {
			dropped(sub)
			ids = append(ids, sub.ID())
			s.forgetLogin(ctx, sub.Login)
		}
	}
	return nil
}

// replace stores another value for a subscription that was read, unless it has changed since. nil removes
// it.
func (s *Sender) replace(ctx context.Context, userID string, sub Subscription, value []byte) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	done, err := replaceScript.Run(ctx, s.rdb, []string{s.subscriptionsKey(userID)}, sub.ID(), sub.stored, string(value)).Bool()
	if err != nil {
		return false, redisx.Unavailable("push subscription", err)
	}
	return done, nil
}

// tidy removes what other slots have about subscriptions that are gone. What a failure leaves is harmless,
// and expires.
func (s *Sender) tidy(ctx context.Context, userID string, ids []string) {
	if len(ids) > 0 {
		_ = s.disown(ctx, userID, ids)
		s.forgetLooks(ctx, userID, ids)
		// One that was renewed between its removal and now has just lost these records.
		renewed, _ := s.find(ctx, userID, ids...)
		for _, sub := range renewed {
			_ = errors.Join(s.own(ctx, userID, sub), s.planLook(ctx, userID, sub))
		}
	}
}

// Browsers returns how many browsers of the user take push messages.
func (s *Sender) Browsers(ctx context.Context, userID string) (int, error) {
	list, err := s.subscriptions(ctx, userID)
	return len(list), err
}

func (s *Sender) subscriptions(ctx context.Context, userID string) ([]Subscription, error) {
	list, err := s.ListAll(ctx, userID)
	return slices.DeleteFunc(list, func(sub Subscription) bool { return sub.Suspended }), err
}

// ListAll is List with the suspended subscriptions. Both remove those whose browser or foreign session is
// no longer the user's.
func (s *Sender) ListAll(ctx context.Context, userID string) (valid []Subscription, _ error) {
	all, err := s.read(ctx, userID)
	if err != nil {
		return nil, err
	}
	list, _ := s.sort(all)
	taken := s.taken(ctx, userID, list)
	var ended, ceded []Subscription
	for i, sub := range list {
		over, _, err := s.checkForeign(ctx, userID, sub)
		switch {
		case err != nil:
			return nil, err
		case taken[i]:
			ceded = append(ceded, sub)
		case over:
			ended = append(ended, sub)
		default:
			valid = append(valid, sub)
		}
	}
	_ = errors.Join(s.drop(ctx, userID, ended), s.cede(ctx, userID, ceded)) // the next call tries again
	return valid, nil
}

// find returns those of the user's subscriptions that have one of the ids.
func (s *Sender) find(ctx context.Context, userID string, ids ...string) ([]Subscription, error) {
	all, err := s.read(ctx, userID)
	list, _ := s.sort(all)
	return slices.DeleteFunc(list, func(sub Subscription) bool { return !slices.Contains(ids, sub.ID()) }), err
}

func (s *Sender) read(ctx context.Context, userID string) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	all, err := s.rdb.HGetAll(ctx, s.subscriptionsKey(userID)).Result()
	if err != nil {
		return nil, redisx.Unavailable("push subscriptions", err)
	}
	return all, nil
}

// sort returns the subscriptions that have not expired, the newest first, and the ids of the others.
func (s *Sender) sort(all map[string]string) (valid []Subscription, gone []string) {
	now := time.Now()
	for _, id := range slices.Sorted(maps.Keys(all)) {
		sub := Subscription{stored: all[id]}
		err := json.Unmarshal([]byte(sub.stored), &sub)
		if err != nil || now.Sub(time.UnixMilli(sub.At)) > s.o.Lifetime || !sub.Suspended && sub.Expires > 0 && sub.Expires < float64(now.UnixMilli()) {
			gone = append(gone, id)
			continue
		}
		valid = append(valid, sub)
	}
	slices.SortStableFunc(valid, func(a, b Subscription) int { return cmp.Compare(b.At, a.At) })
	return valid, gone
}
