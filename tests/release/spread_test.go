package release

import (
	"errors"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// unspreadPages matches the recipients of broadcasts that are still in the slot {jobs}.
const unspreadPages = "broadcast:{jobs}:*:pages"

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

// Up to 0.8.0, a Cluster kept all finished broadcasts in the slot {jobs}, as one server still does. So the test
// copies the keys of one server to a Cluster.
func TestIntegrationFinishedBroadcastsSpreadAfterAnUpdate(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) {
		s := &stage{release: r, backend: startBackend(t)}
		s.startRedis(t, redistest.OneServer)
		s.start(t, r.Build(t, "cmd/gateway"))

		edited := s.sendToTopic(t, "unedited")
		recalled := s.sendToTopic(t, "recalled")
		s.g.CloseIdleConnections()
		s.g.Stop()

		server := s.redis
		s.startRedis(t, redistest.Sharded)
		for _, key := range keysLike(t, server, "*") {
			value, err := server.Dump(t.Context(), key).Result()
			if errors.Is(err, redis.Nil) {
				continue // it has expired
			}
			must(t, err)

			ttl := max(server.PTTL(t.Context(), key).Val(), 0)
			must(t, s.redis.Restore(t.Context(), key, ttl, value).Err())
		}

		if len(keysLike(t, s.redis, unspreadPages)) == 0 {
			t.Fatal("the slot {jobs} has no broadcast to spread")
		}

		s.start(t, gatewaytest.Build(t))
		s.awaitSpread(t)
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
	await.True(t, "all broadcasts to spread", func() bool { return len(keysLike(t, s.redis, unspreadPages)) == 0 })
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
