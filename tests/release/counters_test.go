package release

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// counterFields are the fields of a user's state that remember the unread counts.
var counterFields = []string{"counts1", "sources1"}

// Both programs keep counters in the same fields. The expected counts come from the last release, after the counters
// were deleted, so that it counts from the log.
func TestCountersNoticeChangesOfTheLastRelease(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) {
		server := redistest.Start(t)
		env := gatewaytest.Settings(server.URL(), noExitDelay, "HERALD_LOG_LENGTH=80")
		old := gatewaytest.Launch(t, r.Build(t, "cmd/gateway"), env...)
		today := gatewaytest.Launch(t, gatewaytest.Build(t), env...)
		old.AwaitReady()
		today.AwaitReady()

		ana := "Authorization: Bearer " + gatewaytest.UserToken("ana")
		rng := rand.New(rand.NewPCG(1, 0))
		anyNode := func() *gatewaytest.Gateway { return []*gatewaytest.Gateway{old, today}[rng.IntN(2)] }

		do := func(g *gatewaytest.Gateway, method, path, body, header string) (response struct{ ID, Unread int64 }) {
			a := g.Do(method, path, body, header)
			if a.Status >= 300 && a.Status != http.StatusNotFound {
				t.Fatalf("%s %s: %d %s", method, path, a.Status, a.Body)
			}
			_ = json.Unmarshal([]byte(a.Body), &response) // some have no body

			return response
		}

		// recount restores the counters, so that they must stay right through many changes.
		rdb := server.Client()
		recount := func() gatewaytest.Answer {
			const state = "user:{ana}:state"

			stored := rdb.HGetAll(t.Context(), state).Val()
			must(t, rdb.HDel(t.Context(), state, counterFields...).Err())
			counts := old.Do("GET", "/inbox/counts", "", ana)
			must(t, rdb.HDel(t.Context(), state, counterFields...).Err())

			for _, field := range counterFields {
				if stored[field] != "" {
					must(t, rdb.HSet(t.Context(), state, field, stored[field]).Err())
				}
			}

			return counts
		}

		var ids []int64
		for step := range 300 {
			more := []string{"", "", "", `"collapseKey":"k",`, `"group":{"key":"g"},`}[rng.IntN(5)]
			body := fmt.Sprintf(`{"userId":"ana","kind":"k%d","workspace":"w%d",%s"message":{}}`, rng.IntN(3), rng.IntN(2), more)
			ids = append(ids, do(anyNode(), "POST", "/notify", body, key).ID)

			recent := ids[max(0, len(ids)-1-rng.IntN(10))]
			switch rng.IntN(8) {
			case 0, 1:
				change := []string{`"read":true`, `"read":false`, `"archived":true`, `"archived":false`}[rng.IntN(4)]
				do(anyNode(), "POST", "/inbox/state", fmt.Sprintf(`{"ids":[%d],%s}`, recent, change), ana)
			case 2:
				do(anyNode(), "DELETE", fmt.Sprintf("/users/ana/notifications/%d", recent), "", key)
			case 3, 4, 5:
				marked := do(anyNode(), "POST", "/inbox/state", fmt.Sprintf(`{"ids":[%d],"read":true}`, ids[len(ids)-1]), ana)

				var want struct{ Unread int64 }
				recount().Decode(t, &want)

				if marked.Unread != want.Unread {
					t.Fatalf("step %d: a mark leaves %d unread, want %d", step, marked.Unread, want.Unread)
				}
			}

			got, want := anyNode().Do("GET", "/inbox/counts", "", ana), recount()
			if got.Body != want.Body {
				t.Fatalf("step %d: the counts are %s, want %s", step, got.Body, want.Body)
			}
		}
	})
}
