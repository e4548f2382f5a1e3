package broker

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/testing/redistest"
)

// lateLocal is a node whose only live socket leaves during a repair, while
// another one goes live.
type lateLocal struct {
	mu    sync.Mutex
	asked int // guarded by mu: times Position was asked
	got   []notify.ID
	done  chan struct{} // closed when the repair has ended for good
}

func (l *lateLocal) Connections(string) int            { return 1 }
func (l *lateLocal) UserIDs(func(string) bool)         {}
func (l *lateLocal) TellMissed([]string)               {}
func (l *lateLocal) HoldBack([]string)                 {}
func (l *lateLocal) Repair(string, notify.ID) bool     { return true }
func (l *lateLocal) Tell(string, notify.Frame)         {}
func (l *lateLocal) Target(string) notify.ID           { return 0 }
func (l *lateLocal) AwaitRoom(context.Context, string) {}

func (l *lateLocal) Position(string) (notify.ID, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.asked++
	return 0, l.asked > 1 // no stream is live at the first call
}

func (l *lateLocal) Backfill(_ string, entries []notify.Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range entries {
		l.got = append(l.got, m.ID)
	}
}

func (l *lateLocal) Repaired(string, notify.ID, notify.ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.asked == 1 {
		return false // a stream has gone live since, and more was announced
	}
	close(l.done)
	return true
}

func TestRepairGoesOnForWhoeverGoesLive(t *testing.T) {
	t.Parallel()
	b := New(client(t, miniredis.RunT(t).Addr()), Options{Budget: patience})
	id := publish(t, b, draft("42", `1`))[0].ID
	local := &lateLocal{done: make(chan struct{})}
	r := NewRepairer(b, local)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	ended := make(chan struct{})
	go func() { defer close(ended); r.Run(ctx) }()
	r.User("42")
	select {
	case <-local.done:
	case <-ctx.Done():
		t.Error("the repair was given up")
	}
	cancel()
	<-ended
	if len(local.got) != 1 || local.got[0] != id {
		t.Errorf("delivered %v, want %d", local.got, id)
	}
}

// behind is a node whose users have one socket each, which has received nothing.
type behind struct {
	users    []string
	repaired chan string
}

func (*behind) Connections(string) int                      { return 1 }
func (*behind) TellMissed([]string)                         {}
func (*behind) HoldBack([]string)                           {}
func (*behind) Repair(_ string, newest notify.ID) bool      { return newest > 0 }
func (*behind) Tell(string, notify.Frame)                   {}
func (*behind) Target(string) notify.ID                     { return 0 }
func (*behind) Position(string) (notify.ID, bool)           { return 0, true }
func (*behind) Backfill(string, []notify.Frame)             {}
func (*behind) AwaitRoom(context.Context, string)           {}
func (l *behind) Repaired(user string, _, _ notify.ID) bool { l.repaired <- user; return true }

func (l *behind) UserIDs(f func(string) bool) {
	for _, user := range l.users {
		if !f(user) {
			return
		}
	}
}

// TestRepairsGoOnWhileAShardIsDown, and those of its users when it is back.
func TestRepairsGoOnWhileAShardIsDown(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false) // two go on without the third
	b := New(clusterClient(t, cluster), Options{Budget: patience})
	users := usersOf(cluster, 2*repairers)[:2]
	all := slices.Concat(users...)
	for _, user := range all {
		publish(t, b, draft(user, `1`))
	}
	b = New(b.rdb.(redis.UniversalClient), Options{Budget: 200 * time.Millisecond})
	local := &behind{users: all, repaired: make(chan string, 10*len(all))}
	r := NewRepairer(b, local)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); r.Run(ctx) }()
	defer func() { cancel(); <-ended }()
	await := func(what string, want []string) {
		t.Helper()
		for left := slices.Clone(want); len(left) > 0; {
			select {
			case user := <-local.repaired:
				// A call to the running server that exceeds the budget is retried, so its users can come twice.
				if !slices.Contains(want, user) && !slices.Contains(users[1], user) {
					t.Errorf("%s: %s is repaired", what, user)
				}
				left = slices.DeleteFunc(left, func(u string) bool { return u == user })
			case <-time.After(patience):
				t.Fatalf("%s: %d users are not repaired", what, len(left))
			}
		}
	}
	cluster.Primaries[0].Stop()
	for _, user := range users[0] { // more than can be repaired at once
		r.User(user)
	}
	r.All()
	await("one server is stopped", users[1])
	for _, user := range users[1] {
		r.User(user)
	}
	await("the same, after a while", users[1])
	cluster.Primaries[0].Continue()
	await("it is back", users[0])
}

// TestUsersComparedLaterAlsoLearnWhatChanged: Redis gave no answer for one at first, and the others are
// done before the next try.
func TestUsersComparedLaterAlsoLearnWhatChanged(t *testing.T) {
	t.Parallel()
	r := NewRepairer(New(client(t, miniredis.RunT(t).Addr()), Options{Budget: patience}), &lateLocal{})
	r.Missed([]string{"42"})
	before := r.deaf
	if _, _, more := r.next(); more || before == 0 || r.deaf != before {
		t.Errorf("missed changes since %d, forgotten before anybody was compared", before)
	}
}

// A client that connects after the subscription has missed nothing, however late the repairer runs.
func TestANodeWithoutUsersHasNothingToCompare(t *testing.T) {
	t.Parallel()
	b := New(client(t, miniredis.RunT(t).Addr()), Options{Budget: patience})
	local := &behind{}
	r := NewRepairer(b, local)
	r.All()
	local.users = []string{"42"}
	if _, _, queued := r.next(); queued {
		t.Error("a user who came later is compared with the log")
	}
	r.All()
	if _, sweep, _ := r.next(); !sweep {
		t.Error("a user who was there is not compared with the log")
	}
}
