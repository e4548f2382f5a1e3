package fallback

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/base/duration"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// pausedOffice returns an office whose pager is held by a pause, and has a digest for each workspace.
func pausedOffice(t *testing.T, server *miniredis.Miniredis, hook *interruption) *office {
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: server.Addr()}, time.Minute))
	t.Cleanup(func() { _ = rdb.Close() })
	rdb.AddHook(hook)

	o := newOffice(t, rdb)
	o.pager.spec.Scheduled = true
	o.pager.spec.Custom = true
	o.f = o.node(Deps{}, o.pager)
	named(o.f.channels, "pager").Spec = o.pager.spec

	return o
}

// holdTwoWorkspaces returns the timers of two windows of a pause, which close together. The first has a notification
// that is old enough for a summary. The second had one too, but that has been recalled.
func (o *office) holdTwoWorkspaces(server *miniredis.Miniredis) []delayed.Entry {
	const code = "1r00+pager"
	const fallback = `"fallback":{"after":1,"unless":"read","via":["pager"]}`

	server.SetTime(time.Now().Add(-6*duration.Day - time.Hour)) // a summary is due a day before the retention of a week ends
	old := o.publish("alice", "old", `"workspace":"beta",`+fallback)
	recalled := o.publish("alice", "recalled", `"workspace":"acme",`+fallback)

	server.SetTime(time.Now())
	fresh := o.publish("alice", "fresh", `"workspace":"acme",`+fallback)
	o.prefer("alice", fmt.Sprintf(`{"pausedUntil":%q}`, time.Now().Add(30*duration.Day).Format(time.RFC3339)))
	o.timers()

	o.due(code, old)
	first := o.timer()

	o.due(code, recalled)
	o.due(code, fresh)
	second := o.timer()
	o.recall(event{id: recalled})

	server.SetTime(time.UnixMilli(max(first.Added, second.Added)))

	return []delayed.Entry{first, second}
}

// Each of the two timers runs before each command of the other in turn.
func TestASummaryReleasesAWorkspaceWhoseWindowClosesAtTheSameTime(t *testing.T) {
	t.Parallel()

	server := miniredis.RunT(t)
	hook := &interruption{}
	o := pausedOffice(t, server, hook)

	for outer := range 2 {
		for at := 1; ; at++ {
			server.FlushAll()
			timers := o.holdTwoWorkspaces(server)

			*hook = interruption{at, func() { o.f.handle(t.Context(), timers[1-outer]) }}
			o.f.handle(t.Context(), timers[outer])

			if hook.before > 0 {
				*hook = interruption{}
				o.pager.take()

				break
			}

			for _, timer := range o.timers() {
				if time.Until(time.UnixMilli(timer.Added)) < time.Hour {
					o.f.handle(t.Context(), timer)
				}
			}

			var sent []string
			for _, m := range o.pager.take() {
				sent = append(sent, listing(m))
			}

			slices.Sort(sent)

			if !slices.Equal(sent, []string{"fresh", "old"}) {
				t.Errorf("with timer %d interrupted before command %d, the summaries are %q", outer, at, sent)
			}
		}
	}
}
