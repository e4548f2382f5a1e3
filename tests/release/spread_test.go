package release

import (
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestIntegrationAnotherReleaseChangesSpreadBroadcasts(t *testing.T) {
	bothWays(t, func(t *testing.T, sender, changer string) {
		s := &stage{release: gatewaytest.LastRelease(t), backend: startBackend(t)}
		s.startRedis(t, redistest.Sharded)

		s.start(t, sender)
		first := s.g
		edited := s.sendToTopic(t, "unedited")
		s.awaitSpread(t)

		s.start(t, changer)
		recalled := s.sendToTopic(t, "recalled")
		s.awaitSpread(t)

		succeed(t, first, "GET", "/broadcasts/"+recalled, "")
		s.editAndRecall(t, edited, recalled)
	})
}

// Release 0.8.0 looks for broadcasts only in the slot {jobs}.
func TestIntegrationBroadcastsSpreadAfterAnUpdateAndGatherForARollback(t *testing.T) {
	oneRelease(t, "0.8.0", func(t *testing.T, r gatewaytest.Release) {
		s := &stage{release: r, backend: startBackend(t)}
		s.startRedis(t, redistest.Sharded)
		old := r.Build(t, "cmd/gateway")
		today := gatewaytest.Build(t)

		replaceGateway := func(program string) {
			s.g.CloseIdleConnections()
			s.g.Stop()
			s.start(t, program)
		}

		s.start(t, old)
		edited := s.sendToTopic(t, "unedited")

		replaceGateway(today)
		recalled := s.sendToTopic(t, "recalled")
		s.awaitSpread(t)
		s.command(t, today, "gather")

		replaceGateway(old)
		s.editAndRecall(t, edited, recalled)
	})
}

// sendToTopic returns the id of a finished broadcast to ana.
func (s *stage) sendToTopic(t *testing.T, message string) string {
	succeed(t, s.g, "POST", "/topics/t/members", `{"add":["ana","bo"]}`)

	var receipt struct{ Broadcast string }
	succeed(t, s.g, "POST", "/notify", `{"topics":["t"],"message":"`+message+`"}`).Decode(t, &receipt)
	await.True(t, "the broadcast to end", func() bool {
		return strings.Contains(succeed(t, s.g, "GET", "/broadcasts/"+receipt.Broadcast, "").Body, `"done"`)
	})

	return receipt.Broadcast
}

func (s *stage) awaitSpread(t *testing.T) {
	await.True(t, "all broadcasts to spread", func() bool { return len(keysLike(t, s.redis, "broadcast:{jobs}:*:pages")) == 0 })
}

func (s *stage) editAndRecall(t *testing.T, edited, recalled string) {
	if list := succeed(t, s.g, "GET", "/broadcasts?state=all", "").Body; !containsAll(list, []string{edited, recalled}) {
		t.Errorf("the list lacks %s or %s: %s", edited, recalled, list)
	}

	succeed(t, s.g, "PATCH", "/broadcasts/"+edited, `{"message":"corrected"}`)
	succeed(t, s.g, "DELETE", "/broadcasts/"+recalled, "")

	inbox := succeed(t, s.g, "GET", "/users/ana/inbox", "").Body
	if !strings.Contains(inbox, "corrected") || strings.Contains(inbox, "recalled") {
		t.Errorf("after an edit and a recall, the inbox is %s", inbox)
	}
}
