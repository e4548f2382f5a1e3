package push

import (
	"context"
	"errors"
	"time"
)

// Registry keeps receivers of another kind, such as phones, by the rules of subscriptions: each has one owner,
// a user has at most ten, and Sender.End, EndSession, Suspend and Revoked cover them. A receiver is a
// Subscription whose Endpoint is any secret. Its methods fail with redisx.ErrUnavailable.
type Registry struct{ store *Sender }

// Registry adds one whose keys have their own name. Call it before the Sender is used.
func (s *Sender) Registry(name string, lifetime time.Duration) Registry {
	store := &Sender{rdb: s.rdb, o: s.o, name: name}
	store.o.Lifetime = lifetime
	store.looks = store.newLooks()
	s.registries = append(s.registries, store)
	return Registry{store}
}

func (s *Sender) stores() []*Sender { return append([]*Sender{s}, s.registries...) }

func (s *Sender) inEachStore(f func(*Sender) error) (err error) {
	for _, store := range s.stores() {
		if e := f(store); e != nil {
			err = errors.Join(err, e)
		}
	}
	return err
}

// Put stores or renews a receiver, and takes it from any other user.
func (r Registry) Put(ctx context.Context, userID string, sub Subscription) error {
	return r.store.put(ctx, userID, sub)
}

// List is Sender.ListAll.
func (r Registry) List(ctx context.Context, userID string) ([]Subscription, error) {
	return r.store.ListAll(ctx, userID)
}

// Remove is Sender.Remove.
func (r Registry) Remove(ctx context.Context, userID string, ids ...string) (int, error) {
	return r.store.Remove(ctx, userID, ids...)
}

// Drop removes receivers that List has returned, except those that were renewed since.
func (r Registry) Drop(ctx context.Context, userID string, list ...Subscription) error {
	return r.store.drop(ctx, userID, list)
}

// Erase is Sender.UnsubscribeAll.
func (r Registry) Erase(ctx context.Context, userID string) error {
	return r.store.UnsubscribeAll(ctx, userID)
}
