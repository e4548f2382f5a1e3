package inbox_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
)

// The scripts do less for a caller that needs only the counts. Two users get the same notifications and make
// the same changes, one of them as such a caller, so their inboxes must never differ.
func TestOnlyCountsMakesTheSameChanges(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience, LogLength: 8})
		for seed := range 6 {
			tw := twins{t: t, b: b, users: [2]string{fmt.Sprint("whole", seed), fmt.Sprint("counts", seed)}}
			random := rand.New(rand.NewPCG(uint64(seed), 1))
			tw.publish(0)
			for range 50 {
				tw.step(random)
			}
			tw.compareInboxes()
		}
	})
}

type twins struct {
	t     *testing.T
	b     *node
	users [2]string
	ids   [2][]notify.ID
}

func (tw *twins) step(random *rand.Rand) {
	n := max(0, len(tw.ids[0])-1-random.IntN(2)*random.IntN(10)) // often the newest
	apply := func(kind inbox.ChangeKind, read, archived *bool) {
		tw.change(n, func(c inbox.Change, id notify.ID) (inbox.State, error) {
			c.Kind, c.UpTo, c.Marks = kind, id, notify.MarkRequest{IDs: []notify.ID{id}, Read: read, Archived: archived}
			return tw.b.Apply(tw.t.Context(), c)
		})
	}
	switch chance := random.IntN(50); {
	case chance < 17:
		tw.publish(0)
	case chance < 20:
		tw.publish(time.Millisecond)
	case chance < 39:
		apply(inbox.MarkEach, new(true), nil)
	case chance < 40:
		apply(inbox.MarkEach, new(false), nil)
	case chance < 41:
		apply(inbox.MarkEach, nil, new(true))
	case chance < 44:
		apply(inbox.ReadUpTo, nil, nil)
	case chance < 48:
		apply(inbox.SeenUpTo, nil, nil)
	default:
		tw.change(n, func(c inbox.Change, id notify.ID) (inbox.State, error) {
			found, err := tw.b.Recall(tw.t.Context(), c.UserID, id)
			return inbox.State{Moved: found}, err
		})
	}
}

// publish returns after a notification with a ttl has expired.
func (tw *twins) publish(ttl time.Duration) {
	for i, user := range tw.users {
		d := draft(user, `1`)
		d.TTL = ttl
		tw.ids[i] = append(tw.ids[i], publish(tw.t, tw.b, d)[0].ID)
	}
	nextTime(tw.t, tw.b.rdb)
}

// change changes the n-th notification of each user, and compares the results.
func (tw *twins) change(n int, f func(inbox.Change, notify.ID) (inbox.State, error)) {
	var results [2]string
	for i, user := range tw.users {
		s, err := f(inbox.Change{UserID: user, Device: "phone", OnlyCounts: i == 1}, tw.ids[i][n])
		if err != nil {
			tw.t.Fatal(err)
		}
		results[i] = fmt.Sprintf("moved %t, read %d, unread %d, unseen %d", s.Moved, slices.Index(tw.ids[i], s.Read), s.Unread, s.Unseen)
	}
	if results[0] != results[1] {
		tw.t.Fatalf("%s, notification %d: %s, want %s", tw.users[1], n, results[1], results[0])
	}
}

func (tw *twins) compareInboxes() {
	for n := range tw.ids[0] {
		var results [2]string
		for i, user := range tw.users {
			got, found, err := tw.b.Notification(tw.t.Context(), user, tw.ids[i][n])
			if err != nil {
				tw.t.Fatal(err)
			}
			results[i] = fmt.Sprintf("found %t, read %t, archived %t, devices %d", found, got.Read, got.Archived, len(got.Devices))
		}
		if results[0] != results[1] {
			tw.t.Errorf("%s, notification %d: %s, want %s", tw.users[1], n, results[1], results[0])
		}
	}
}
