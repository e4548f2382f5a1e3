package release

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// keyedRequests has a path and a body for each way in which a request is recorded. TITLE is unique to the request.
var keyedRequests = map[string][2]string{
	"one user":           {"/notify", `{"userId":"ana","message":{"title":"TITLE"}}`},
	"with a fallback":    {"/notify", `{"userId":"ana","fallback":{"after":"1h"},"about":"issue:1","message":{"title":"TITLE"}}`},
	"ephemeral":          {"/notify", `{"userId":"ana","ephemeral":true,"message":{"title":"TITLE"}}`},
	"several users":      {"/notify", `{"userIds":["cy","ana","bo"],"kind":"news","message":{"title":"TITLE"}}`},
	"batch":              {"/notify/batch", batchOf(`"userId":"bo"`, `"userIds":["ana","cy"],"kind":"news"`, `"userId":"bo"`)},
	"scheduled":          {"/notify", `{"userId":"ana","delay":"1h","message":{"title":"TITLE"}}`},
	"partly scheduled":   {"/notify/batch", batchOf(`"userId":"bo"`, `"userId":"ana","delay":"1h"`)},
	"topic":              {"/notify", `{"topics":["team"],"message":{"title":"TITLE"}}`},
	"scheduled to topic": {"/notify", `{"topics":["team"],"delay":"1h","message":{"title":"TITLE"}}`},
	"everyone":           {"/notify", `{"everyone":true,"message":{"title":"TITLE"}}`},
}

func batchOf(items ...string) string {
	const message = `,"message":{"title":"TITLE"}}`

	return `{"notifications":[{` + strings.Join(items, message+",{") + message + `]}`
}

// A copy of one server's keys works on a Cluster, whichever release has written it.
func TestRetryAfterAMoveToAClusterPublishesNothing(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) {
		for name, c := range map[string]struct{ program, prefix, database string }{
			"last release":        {program: r.Build(t, "cmd/gateway")},
			"prefix and database": {program: gatewaytest.Build(t), prefix: "shop:", database: "/3"},
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				settings := []string{noExitDelay, "HERALD_KEY_PREFIX=" + c.prefix}
				serverURL := "redis://" + redistest.Start(t).Addr + c.database
				cluster := redistest.StartCluster(t, 3, false)

				before := gatewaytest.Launch(t, c.program, gatewaytest.Settings(serverURL, settings...)...)
				before.AwaitReady()
				expectOK(t, before.Backend("POST", "/topics/team/members", `{"add":["ana"]}`))
				expectOK(t, before.Backend("PUT", "/users/cy/preferences", `{"muted":["news"]}`))

				first := sendKeyed(t, before, "TITLE")
				await.True(t, "the topic's copies", func() bool {
					return strings.Count(inboxOf(before, "ana"), `"title":"topic`) == 2
				})
				stored := storedFor(before)
				before.Stop()

				move := exec.CommandContext(t.Context(), gatewaytest.Build(t), "copy")
				move.Env = append(gatewaytest.Settings(cluster.URL(), settings...), "OLD_REDIS_URL="+serverURL)
				output(t, move)

				after := gatewaytest.Start(t, gatewaytest.Settings(cluster.URL(), settings...)...)

				for range 2 { // the second retry finds what the first has stored
					for name, a := range sendKeyed(t, after, "TITLE") {
						if a.Status != first[name].Status || a.Body != first[name].Body || a.Header.Get("Idempotency-Replay") != "true" {
							t.Errorf("%s: the retry got %d %s\nwant a replay of %d %s", name, a.Status, a.Body, first[name].Status, first[name].Body)
						}
					}
					for name, a := range sendKeyed(t, after, "other TITLE") {
						if a.Status != http.StatusUnprocessableEntity {
							t.Errorf("%s: the key with another body got %d %s", name, a.Status, a.Body)
						}
					}
				}

				if got := storedFor(after); got != stored {
					t.Errorf("after the retries:\n%s\nbefore the move:\n%s", got, stored)
				}

				// A Cluster chooses other shards for a user's entries in the queues.
				expectOK(t, after.Backend("DELETE", "/users/ana", ""))
				for _, primary := range cluster.Primaries {
					expectNoScheduledIDs(t, primary.Client(), c.prefix)
				}
			})
		}
	})
}

func expectOK(t *testing.T, a gatewaytest.Answer) {
	t.Helper()

	if a.Status >= http.StatusMultipleChoices {
		t.Fatalf("%d %s", a.Status, a.Body)
	}
}

// sendKeyed sends each of keyedRequests with an ordinary key and with a unique one, and returns the responses by key.
func sendKeyed(t *testing.T, g *gatewaytest.Gateway, title string) map[string]gatewaytest.Answer {
	t.Helper()
	responses := map[string]gatewaytest.Answer{}

	for name, request := range keyedRequests {
		for _, unique := range []bool{false, true} {
			key := fmt.Sprint(strings.ReplaceAll(name, " ", "-"), "-", unique)
			body := strings.ReplaceAll(request[1], "TITLE", strings.ReplaceAll(title, "TITLE", key))

			responses[key] = g.Backend("POST", request[0], body, "Idempotency-Key: "+key, fmt.Sprint("Idempotency-Unique: ", unique))
		}
	}

	return responses
}

func inboxOf(g *gatewaytest.Gateway, user string) string {
	return g.Do("GET", "/inbox?limit=100", "", "Authorization: Bearer "+gatewaytest.UserToken(user)).Body
}

// storedFor counts what the users of keyedRequests have and will get.
func storedFor(g *gatewaytest.Gateway) (counts string) {
	for _, user := range []string{"ana", "bo", "cy"} {
		scheduled := g.Backend("GET", "/users/"+user+"/scheduled", "").Body
		counts += fmt.Sprintf("%s has %d and %d scheduled; ", user, strings.Count(inboxOf(g, user), `"title"`), strings.Count(scheduled, `"title"`))
	}

	broadcasts := g.Backend("GET", "/broadcasts?state=all", "").Body

	return counts + fmt.Sprint(strings.Count(broadcasts, `"state"`), " broadcasts")
}

func expectNoScheduledIDs(t *testing.T, server redis.Cmdable, prefix string) {
	t.Helper()

	for _, key := range server.Keys(t.Context(), prefix+"schedule:*:due*").Val() {
		t.Errorf("after the erasure, %s has %s", key, server.ZRange(t.Context(), key, 0, -1).Val())
	}
}
