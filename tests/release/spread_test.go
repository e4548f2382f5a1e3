package release

import (
	"os/exec"
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// Release 0.8.0 looks for broadcasts only in the slot {jobs}.
func TestIntegrationBroadcastsSpreadAfterAnUpdateAndGatherForARollback(t *testing.T) {
	oneRelease(t, "0.8.0", func(t *testing.T, r gatewaytest.Release) {
		s := &stage{release: r, backend: startBackend(t)}
		s.startRedis(t, redistest.Sharded)
		oldProgram, todaysProgram := r.Build(t, "cmd/gateway"), gatewaytest.Build(t)

		launch := func(program string) *gatewaytest.Gateway {
			s.program = program
			return s.launch(t)
		}
		send := func(g *gatewaytest.Gateway, message string) string {
			var receipt struct{ Broadcast string }
			succeed(t, g, "POST", "/notify", `{"topics":["t"],"message":"`+message+`"}`).Decode(t, &receipt)
			await.True(t, "the broadcast to end", func() bool {
				return strings.Contains(succeed(t, g, "GET", "/broadcasts/"+receipt.Broadcast, "").Body, `"done"`)
			})

			return receipt.Broadcast
		}
		inbox := func(g *gatewaytest.Gateway) string { return succeed(t, g, "GET", "/users/ana/inbox", "").Body }

		old := launch(oldProgram)
		succeed(t, old, "POST", "/topics/t/members", `{"add":["ana","bo"]}`)
		byOld, edited := send(old, "by the release"), send(old, "unedited")

		today := launch(todaysProgram)
		byToday := send(today, "by today")
		send(old, "kept")
		succeed(t, old, "GET", "/broadcasts/"+byToday, "")

		old.CloseIdleConnections()
		old.Stop()
		await.True(t, "all broadcasts to spread", func() bool { return len(keysLike(t, s.redis, "broadcast:{jobs}:*:pages")) == 0 })

		succeed(t, today, "PATCH", "/broadcasts/"+edited, `{"message":"corrected"}`)
		if got := inbox(today); !strings.Contains(got, "corrected") {
			t.Errorf("the edit has not reached the copy: %s", got)
		}

		old = launch(oldProgram)
		send(today, "wakes the node")
		await.True(t, "the advice", func() bool { return strings.Contains(today.Log(), "gateway gather") })

		succeed(t, old, "GET", "/broadcasts?state=all", "") // which unlists what it cannot find

		if out := gather(t, s, todaysProgram); !strings.HasPrefix(out, "Gathered ") {
			t.Errorf("gather says %q", out)
		}
		today.CloseIdleConnections()
		today.Stop()

		for _, id := range []string{byOld, edited, byToday} {
			if list := succeed(t, old, "GET", "/broadcasts?state=all", "").Body; !strings.Contains(list, id) {
				t.Errorf("the release does not list %s: %s", id, list)
			}
			succeed(t, old, "DELETE", "/broadcasts/"+id, "")
		}

		got := inbox(old)
		if strings.Contains(got, `"by `) || strings.Contains(got, "corrected") || !strings.Contains(got, "kept") {
			t.Errorf("after the release's recalls, the inbox is %s", got)
		}
	})
}

// gather runs the step that precedes a rollback on a Cluster.
func gather(t *testing.T, s *stage, program string) string {
	cmd := exec.CommandContext(t.Context(), program, "gather")
	cmd.Env = s.settings

	return string(output(t, cmd))
}
