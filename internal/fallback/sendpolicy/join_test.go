package sendpolicy

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/delivery/digests"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

func randomLane(rng *rand.Rand, now time.Time) digests.Lane {
	lane := digests.Lane{Workspace: pick(rng, "", "", "", "acme"), Length: pick(rng, time.Second, time.Hour, 24*time.Hour)}

	switch rng.IntN(12) {
	case 0:
	case 1:
		return digests.InOrder
	case 2:
		lane.Interval = lane.Length
	case 3:
		lane.Hour = now.Truncate(24 * time.Hour).Add(33 * time.Hour)
		lane.Closes = lane.Hour.UnixMilli()
	case 4:
		lane.Pause = pick(rng, digests.UntilEnd, digests.UntilExpiry)
		lane.Closes = now.Add(lane.Length).UnixMilli()
	default:
		lane.Resource.About = fmt.Sprint("issue:", rng.IntN(30))
	}

	return lane
}

// describeWindow leaves out the closing time of the lane digests.InOrder, which join.lua changes only to get a new timer.
func describeWindow(state digests.State, members []notify.ID) string {
	if state.InOrder {
		state.Closes = 0
	}

	slices.Sort(members)

	return fmt.Sprint(members, state.Closes, state.Hour, state.OfThing, state.InOrder, state.Interval, state.Pause)
}

func storedWindows(t *testing.T, store *digests.Store) (described []string) {
	windows, err := store.Live(t.Context(), "ana")
	if err != nil {
		t.Fatal(err)
	}

	for _, w := range windows {
		members, err := store.Members(t.Context(), w.Window)
		if err != nil {
			t.Fatal(err)
		}

		var ids []notify.ID
		for _, m := range members {
			ids = append(ids, m.ID)
		}

		described = append(described, describeWindow(w.State, ids))
	}

	return slices.Sorted(slices.Values(described))
}

func (p *forecaster) describeWindows() (described []string) {
	for _, m := range p.pending {
		var ids []notify.ID
		for _, c := range m.Candidates {
			ids = append(ids, c.ID)
		}

		described = append(described, describeWindow(m.Window.State, ids))
	}

	return slices.Sorted(slices.Values(described))
}

func TestWindowsInMemoryEqualThoseOfTheScripts(t *testing.T) {
	for seed := range uint64(6) {
		rng := rand.New(rand.NewPCG(seed, 0))
		server := miniredis.RunT(t)

		rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: server.Addr()}, time.Minute))
		defer rdb.Close()

		store := digests.New(rdb, redisx.Keyspace{}, time.Minute)
		p := &forecaster{}
		now := sunday

		join := func() error {
			c := &Candidate{Channel: pick(rng, testEmail, testEmail, testEmail, testText), ID: notify.ID(now.UnixMilli())}
			lane := randomLane(rng, now)
			p.joinWindow(&PendingMessage{next: now}, &Verdict{Item: &Item{}, Lane: lane, candidate: c})

			if _, err := server.XAdd(inbox.Keys{}.Log("ana"), fmt.Sprint(c.ID, "-0"), []string{"n", "1"}); err != nil {
				return err
			}

			_, err := store.JoinLane(t.Context(), "ana", c.Channel.Name, digests.Member{ID: c.ID, Code: "1r00"}, digests.Group{}, lane)

			return err
		}

		merge := func(m *PendingMessage, lane digests.Lane) error {
			m.next = now
			for _, c := range m.Candidates {
				p.joinWindow(m, &Verdict{Item: &Item{}, Lane: lane, candidate: c})
			}

			p.pending = slices.DeleteFunc(p.pending, func(other *PendingMessage) bool { return other == m })
			_, err := store.Merge(t.Context(), digests.Window{UserID: "ana", Channel: m.Window.Channel, ID: m.Window.ID}, lane.Length)

			return err
		}

		for range 80 {
			now = now.Add(pick(rng, time.Second, time.Minute, time.Duration(seed)*time.Hour+time.Second))
			server.SetTime(now)

			err := join()

			// The lane of a window is private, so find one of the default workspace by asking whether it accepts a lane.
			resource := digests.Lane{Resource: notify.Thing{About: fmt.Sprint("issue:", rng.IntN(30))}}
			i := slices.IndexFunc(p.pending, func(m *PendingMessage) bool { return m.Window.Accepts(testEmail.Name, resource, now) })

			if err == nil && i >= 0 {
				err = merge(p.pending[i], digests.Lane{Length: pick(rng, time.Minute, time.Hour)})
			}
			if err != nil {
				t.Fatal(err)
			}
		}

		if got, want := p.describeWindows(), storedWindows(t, store); !slices.Equal(got, want) {
			t.Errorf("seed %d: only in memory %q, only in Redis %q", seed, without(got, want), without(want, got))
		}
	}
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(others, s) })
}
