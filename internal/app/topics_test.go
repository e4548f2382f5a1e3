package app_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// expectTopics sends a backend's request, whose response must have the status and contain the text.
func expectTopics(t *testing.T, g *apptest.Gateway, request, body string, status int, text string) {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	if a := g.Backend(method, path, body); a.Status != status || !strings.Contains(a.Body, text) {
		t.Errorf("%s %.80s: %d %.300s, want %d with %s", request, body, a.Status, a.Body, status, text)
	}
}

// addingMembers returns n sorted ids that begin with prefix, and the body that adds them.
func addingMembers(prefix string, n int) (ids []string, body string) {
	for i := range n {
		ids = append(ids, fmt.Sprintf("%s%05d", prefix, i))
	}
	return ids, `{"add":["` + strings.Join(ids, `","`) + `"]}`
}

func TestMembersOfTopics(t *testing.T) {
	t.Parallel()
	for name, redisURL := range map[string]func(*testing.T) string{
		"embedded": func(*testing.T) string { return "" },
		"server":   func(t *testing.T) string { return redistest.Start(t).URL() },
		"cluster":  func(t *testing.T) string { return redistest.StartCluster(t, 3, false).URL() },
	} {
		t.Run(name, func(t *testing.T) {
			g := apptest.Start(t, "REDIS_URL="+redisURL(t), "HERALD_KEY_PREFIX=shop:")
			odd := "/topics/" + url.PathEscape("a/{b}* ü")
			expectTopics(t, g, "GET "+odd+"/members", "", 200, `{"userIds":[],"members":0,"next":null}`)
			expectTopics(t, g, "POST "+odd+"/members", `{"add":["bo",42,"bo","(x","-"]}`, 200, `{"members":4}`)
			expectTopics(t, g, "POST "+odd+"/members", `{"add":["bo"],"remove":["42","nobody"]}`, 200, `{"members":3}`)
			expectTopics(t, g, "GET "+odd+"/members?limit=2", "", 200, `{"userIds":["(x","-"],"members":3,"next":"-"}`)
			expectTopics(t, g, "GET "+odd+"/members?limit=1&after=-", "", 200, `{"userIds":["bo"],"members":3,"next":null}`)
			expectTopics(t, g, "GET /users/42/topics", "", 200, `{"topics":[],"next":null}`)

			ids, body := addingMembers("u", 1201)
			expectTopics(t, g, "POST /topics/big/members", body, 200, `{"members":1201}`)
			var listed []string
			for after := new(string); after != nil; {
				var page struct {
					UserIDs []string
					Next    *string
				}
				if err := json.Unmarshal([]byte(g.Backend("GET", "/topics/big/members?after="+*after, "").Body), &page); err != nil {
					t.Fatal(err)
				}
				listed, after = append(listed, page.UserIDs...), page.Next
			}
			if !slices.Equal(listed, ids) {
				t.Errorf("listed %d of %d members", len(listed), len(ids))
			}

			expectTopics(t, g, "POST /topics/big/members", `{"add":["bo"]}`, 200, `{"members":1202}`)
			expectTopics(t, g, "GET /users/bo/topics?limit=1", "", 200, `{"topics":["a/{b}* ü"],"next":"a/{b}* ü"}`)
			expectTopics(t, g, "DELETE /users/bo", "", 200, `"erased"`)
			expectTopics(t, g, "GET /users/bo/topics", "", 200, `{"topics":[],"next":null}`)
			expectTopics(t, g, "POST "+odd+"/members", `{"add":[]}`, 200, `{"members":2}`)
			for range 2 {
				expectTopics(t, g, "DELETE /topics/big", "", 200, `{"deleted":true}`)
			}
			expectTopics(t, g, "GET /topics/big/members", "", 200, `"members":0`)
			expectTopics(t, g, "GET /users/u01200/topics", "", 200, `{"topics":[],"next":null}`)
			for _, line := range []string{"topic_members_added_total 1206\n", "topic_members_removed_total 1204\n", "topics_deleted_total 1\n"} {
				if !strings.Contains(g.Metrics(), "herald_"+line) {
					t.Errorf("the metrics lack %s", line)
				}
			}
		})
	}
}

func TestBadRequestsForTopics(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)
	_, full := addingMembers("u", 10_000)
	for body, text := range map[string]string{
		`{}`:                             "the body must have add or remove",
		`["a"]`:                          "the body must be a JSON object",
		`{"add":["a"],}`:                 "the body is not valid JSON",
		`{"add":"a"}`:                    "add must be an array",
		`{"add":["a",""]}`:               "add[1] must be 1 to 128 bytes",
		`{"add":["a"],"remove":[null]}`:  "remove[0] must be a string or an integer",
		`{"add":["a"],"add":["b"]}`:      "add is given twice",
		`{"add":["a"],"userIds":["b"]}`:  "userIds",
		`{"add":["a",7],"remove":["7"]}`: "remove[0] is also add[1]",
		`{"remove":["a"],` + full[1:]:    "add has too many ids",
	} {
		expectTopics(t, g, "POST /topics/t/members", body, 400, text)
	}
	expectTopics(t, g, "GET /topics/t/members", "", 200, `"members":0`)
	for request, text := range map[string]string{
		"GET /topics/t/members?limit=0":              "limit must",
		"GET /topics/t/members?limit=1001":           "limit must",
		"GET /users/a/topics?limit=1&limit=2":        "limit is given twice",
		"GET /users/a/topics?after=%00":              "after must",
		"GET /topics/%0A/members":                    "topic must",
		"DELETE /topics/" + strings.Repeat("t", 129): "topic must",
	} {
		expectTopics(t, g, request, "", 400, text)
	}
}

func TestTheLongestMembersFitOneRequest(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "REDIS_URL="+redistest.Start(t).URL())
	_, body := addingMembers(strings.Repeat(`\u00fc`, 61)+"u", 10_000)
	expectTopics(t, g, "POST /topics/t/members", body, 200, `{"members":10000}`)
}

func TestTopicsNeedTheScopeBroadcast(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "HERALD_JWT_BACKENDS=shop", "HERALD_API_KEYS=all:aaaaaaaaaaaaaaaa,old:bbbbbbbbbbbbbbbb:publish+sessions+presence,new:cccccccccccccccc:broadcast")
	token := func(scope string) string {
		return gatewaytest.Token(gatewaytest.Claims{"sub": "shop", "scope": scope, "exp": time.Now().Add(time.Hour).Unix()})
	}
	for credential, want := range map[string]int{
		"aaaaaaaaaaaaaaaa": 200, "bbbbbbbbbbbbbbbb": 403, "cccccccccccccccc": 200, "dddddddddddddddd": 401,
		token("broadcast"): 200, token("publish sessions presence"): 403,
	} {
		for _, r := range [][3]string{{"POST", "/topics/t/members", `{"add":[1]}`}, {"GET", "/topics/t/members"}, {"GET", "/users/1/topics"}, {"DELETE", "/topics/t"}} {
			if a := g.Do(r[0], r[1], r[2], "Authorization: Bearer "+credential); a.Status != want {
				t.Errorf("%s %s with %s: %d, want %d", r[0], r[1], credential, a.Status, want)
			}
		}
	}
}

func TestChangesOfMembersWaitForReplicas(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "REDIS_URL="+redistest.StartAlone(t).URL(), "HERALD_WAIT_REPLICAS=1", "HERALD_WAIT_TIMEOUT=1ms")
	expectTopics(t, g, "POST /topics/t/members", `{"add":["a"]}`, 503, `"unconfirmed"`)
	expectTopics(t, g, "GET /topics/t/members", "", 200, `"members":1`)
	expectTopics(t, g, "DELETE /topics/t", "", 503, `"unconfirmed"`)
}

func TestTheJanitorKeepsMemberships(t *testing.T) {
	t.Parallel()
	r := redistest.Start(t)
	expectTopics(t, apptest.Start(t, "REDIS_URL="+r.URL()), "POST /topics/t/members", `{"add":["a"]}`, 200, `{"members":1}`)
	g := apptest.Start(t, "REDIS_URL="+r.URL(), "HERALD_JANITOR=00:00")
	await.True(t, "the janitor has run", func() bool { return strings.Contains(g.Metrics(), `herald_janitor_runs_total{result="done"} 1`) })
	expectTopics(t, g, "GET /users/a/topics", "", 200, `["t"]`)
	for _, key := range []string{"topic:{t}:members", "user:{a}:topics"} {
		if ttl, err := r.Client().PTTL(t.Context(), key).Result(); ttl != -1 || err != nil {
			t.Errorf("%s has the lifetime %v (%v)", key, ttl, err)
		}
	}
}
