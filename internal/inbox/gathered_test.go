package inbox_test

import (
	"slices"
	"sync"
	"testing"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
)

func TestGatheredAcksAndMarksOnACluster(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	b := newNode(clusterClient(t, cluster), broker.Options{Budget: patience})
	users, ids := slices.Concat(usersOf(cluster, 5)...), map[string][]notify.ID{}
	for _, user := range users {
		ids[user] = fill(t, b, user, 3)
	}
	// The client does not know yet that this slot has moved.
	cluster.MoveSlot(t, logKey(users[0]), cluster.Primaries[1], func() {})
	var all sync.WaitGroup
	for _, user := range users {
		all.Go(func() {
			c := inbox.Change{UserID: user, Device: "phone", OnlyCounts: true, NoHurry: true}
			c.Kind, c.Marks = inbox.MarkEach, notify.MarkRequest{IDs: ids[user][2:], Read: new(true)}
			marked, err := b.Apply(t.Context(), c)
			c.Kind, c.UpTo = inbox.ReadUpTo, ids[user][0]
			read, err2 := b.Apply(t.Context(), c)
			if err != nil || err2 != nil || !marked.Moved || !read.Moved {
				t.Errorf("%s: %+v, %v; %+v, %v", user, marked, err, read, err2)
			}
		})
		if user != users[0] {
			all.Add(1)
			b.PostAck(user, "phone", notify.Ack{UpTo: ids[user][1]}, func(err error) {
				defer all.Done()
				if err != nil {
					t.Errorf("%s: %v", user, err)
				}
			})
		}
	}
	all.Wait()
	for _, user := range users {
		state, err := b.State(t.Context(), user)
		positions, err2 := b.Positions(t.Context(), user)
		if err != nil || err2 != nil || state.Unread != 1 || user != users[0] && positions["phone"] != ids[user][1] {
			t.Errorf("%s: %+v, %v; %v, %v", user, state, err, positions, err2)
		}
	}
}
