package broadcast_test

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

const inAnHour = `,"delay":"1h"`

// accepts reports whether the backlog takes a broadcast to the topic "stuck".
func (n node) accepts(workspace, fields string) bool {
	n.t.Helper()

	if workspace != "" {
		fields += fmt.Sprintf(`,"workspace":%q`, workspace)
	}

	a := n.Backend("POST", "/notify", `{"topics":["stuck"],"message":1`+fields+`}`)
	if a.Status != 200 && !strings.Contains(a.Body, "backlog_full") {
		n.t.Errorf("%s: %d %s", workspace, a.Status, a.Body)
	}

	return a.Status == 200
}

func TestAFullBacklogAcceptsFromOtherWorkspacesUpToTwiceItsSize(t *testing.T) {
	t.Parallel()

	everywhere(t, func(t *testing.T, n, other node) {
		n.accepts("acme", inAnHour)
		n.accepts("acme", inAnHour)

		for i, step := range []struct {
			workspace string
			accepted  bool
		}{{"acme", false}, {"beta", true}, {"beta", false}, {"", true}, {"", false}, {"gamma", false}} {
			if got := []node{n, other}[i%2].accepts(step.workspace, inAnHour); got != step.accepted {
				t.Errorf("step %d, workspace %q: accepted is %v", i, step.workspace, got)
			}
		}
	}, "HERALD_BROADCAST_BACKLOG=2")
}

// The jobs that are written directly stand for those of release 0.8.0.
func TestAShareCountsAllJobsOfItsWorkspace_Race(t *testing.T) {
	t.Parallel()

	for name, fields := range map[string]string{"scheduled": inAnHour, "running": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			const open = "broadcast:{jobs}:open"
			ctx := t.Context()
			server := redistest.Start(t)
			rdb := server.Client()
			rdb.Set(ctx, "topic:{stuck}:members", "not a zset", 0)
			n := start(t, "REDIS_URL="+server.URL(), "HERALD_BROADCAST_BACKLOG=300")

			written := 0
			write := func(workspace string, count int) (ids []any) {
				for range count {
					written++
					id := fmt.Sprintf("%022x", written)
					place := 0.0
					if fields == "" {
						place = float64(10 * written)
					}

					rdb.HSet(ctx, "broadcast:{jobs}:"+id, "v", 1, "mode", "topics", "workspace", workspace)
					rdb.ZAdd(ctx, open, redis.Z{Score: place, Member: id})
					ids = append(ids, id)
				}

				return ids
			}
			want := func(workspace string, room int32) {
				t.Helper()

				var accepted atomic.Int32
				var all sync.WaitGroup
				for range 6 {
					all.Go(func() {
						if n.accepts(workspace, fields) {
							accepted.Add(1)
						}
					})
				}
				all.Wait()

				if accepted.Load() != room {
					t.Errorf("%d broadcasts of %s were accepted, want %d", accepted.Load(), workspace, room)
				}
			}

			beta := write("beta", 1)
			acme := write("acme", 299)
			want("acme", 0)
			want("beta", 2)

			rdb.ZRem(ctx, open, beta...)
			want("beta", 1)

			write("gamma", 2) // after the census, and too far back for the script
			write("delta", 250)
			want("gamma", 1)

			rdb.ZRem(ctx, open, acme[100:]...) // all that the script would be told of
			want("acme", 0)
		})
	}
}
