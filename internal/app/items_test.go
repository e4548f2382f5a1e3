package app_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/redis/redisx"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// itemsBackend calls a gateway as a backend does.
type itemsBackend struct {
	*testing.T
	*apptest.Gateway
}

// want sends a request, and checks its status and a part of its body.
func (b itemsBackend) want(status int, part, method, path, body string, header ...string) string {
	b.Helper()
	a := b.Backend(method, path, body, header...)
	if a.Status != status || !strings.Contains(a.Body, part) {
		b.Errorf("%s %s %s: %d %s, want %d with %s", method, path, body, a.Status, a.Body, status, part)
	}
	return a.Body
}

// publish sends a notification to the user u, and returns its id.
func (b itemsBackend) publish(fields string) string {
	b.Helper()
	var r struct{ ID json.Number }
	_ = json.Unmarshal([]byte(b.want(200, "", "POST", "/notify", `{"userId":"u",`+fields+`}`)), &r) // want has checked it
	return r.ID.String()
}

// webhookBodies returns the settings of a webhook receiver, and a function that lists what it has got.
func webhookBodies(t *testing.T) (settings []string, got func() []string) {
	var mu sync.Mutex
	var bodies []string
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		bodies = append(bodies, string(body))
	}))
	t.Cleanup(s.Close)
	return []string{"HERALD_WEBHOOK_URL=" + s.URL, "HERALD_WEBHOOK_SECRET=whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="},
		func() []string { mu.Lock(); defer mu.Unlock(); return slices.Clone(bodies) }
}

func TestARecallTakesOneEventOrTheWholeItem(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t)}
	var ids []string
	for _, name := range []string{"ana", "bo", "cy"} {
		ids = append(ids, b.publish(fmt.Sprintf(`"message":%q,"group":{"key":9,"actor":{"id":%[1]q}}`, name)))
	}
	const path = "/users/u/notifications/"
	b.want(400, "must be event", "DELETE", path+ids[2]+"?only=events", "")
	b.want(200, `{"recalled":1}`, "DELETE", path+ids[2], "")
	b.want(404, "not_found", "DELETE", path+ids[2], "")
	b.want(404, "not_found", "DELETE", path+ids[2]+"?only=event", "")
	const left = `"count":2,"actorCount":2,"actors":[{"id":"bo"},{"id":"ana"}]},"message":"bo"`
	b.want(200, left, "GET", "/users/u/inbox", "")
	var session struct{ SessionID string }
	b.Backend("POST", "/sessions", `{"userId":"u"}`).Decode(t, &session)
	if a := b.Do("GET", "/poll?wait=0&changed=0&since="+ids[2], "", "Cookie: sid="+session.SessionID); !strings.Contains(a.Body, `"type":"update","id":`+ids[2]) || !strings.Contains(a.Body, left) {
		t.Errorf("a client that has the item gets %s", a.Body)
	}
	b.want(200, `{"recalled":1}`, "DELETE", path+ids[2]+"?only=group", "")
	b.want(200, `"items":[]`, "GET", "/users/u/inbox", "")

	earlier := b.publish(`"message":"di","group":{"key":9}`)
	b.publish(`"message":"ed","group":{"key":9}`)
	b.want(200, `{"recalled":1}`, "DELETE", path+earlier+"?only=group", "")
	b.want(200, `"items":[]`, "GET", "/users/u/inbox", "")
}

func TestADigestDoesNotRepeatAGroupWhoseNewEventIsRecalled(t *testing.T) {
	t.Parallel()
	settings, got := webhookBodies(t)
	redis := redistest.Start(t)
	b := itemsBackend{t, apptest.Start(t, append(settings, "REDIS_URL="+redis.URL())...)}
	fallback := func(digest int) string {
		return fmt.Sprintf(`,"fallback":{"after":1,"via":["webhook"],"digest":%d}`, digest)
	}
	b.publish(`"message":"old","group":{"key":"k"}` + fallback(1))
	await.True(t, "the first digest", func() bool { return len(got()) == 1 })
	id := b.publish(`"message":"new","group":{"key":"k"}` + fallback(3600))
	rdb := redis.Client()
	await.True(t, "the event to join a digest", func() bool {
		return strings.Contains(fmt.Sprint(rdb.ZRange(t.Context(), redisx.UserKey("u", "digested"), 0, -1).Val()), id)
	})
	b.want(200, "", "DELETE", "/users/u/notifications/"+id+"?only=event", "")
	b.publish(`"message":"other"` + fallback(1))
	await.True(t, "the second digest", func() bool { return len(got()) == 2 })
	if body := got()[1]; !strings.Contains(body, `"other"`) || strings.Contains(body, `"old"`) || strings.Contains(body, `"new"`) {
		t.Error(body)
	}
}

func TestOneCallRecallsAWorkspace(t *testing.T) {
	t.Parallel()
	test := func(t *testing.T, settings ...string) {
		b := itemsBackend{t, apptest.Start(t, settings...)}
		for _, fields := range []string{``, `,"workspace":"70"`, `,"delay":60`, `,"workspace":"70","delay":60`} {
			b.publish(`"message":"stays"` + fields)
		}
		later := strings.Repeat(`,{"userId":"u","message":"goes","workspace":7,"delay":60}`, 101)
		b.want(200, "", "POST", "/notify/batch", `{"notifications":[`+later[1:]+`]}`)
		for _, mark := range []string{`"archived":true`, `"read":true`, `"read":false`} {
			b.want(200, "", "POST", "/users/u/inbox/state", `{"ids":[`+b.publish(`"message":"goes","workspace":7`)+`],`+mark+`}`)
		}
		for query, cause := range map[string]string{"": "is required", "?workspace=": "is required", "?workspace=7&workspace=70": "twice", "?workspace=7&kind=a": "kind"} {
			b.want(400, cause, "DELETE", "/users/u/inbox"+query, "")
		}
		b.want(200, `{"recalled":104}`, "DELETE", "/users/u/inbox?workspace=7", "")
		b.want(200, `{"recalled":0}`, "DELETE", "/users/u/inbox?workspace=7", "")
		left := b.want(200, `"unread":2`, "GET", "/users/u/inbox", "") + b.want(200, "", "GET", "/users/u/inbox?archived=true", "") +
			b.want(200, "", "GET", "/users/u/scheduled", "")
		if strings.Contains(left, "goes") || strings.Count(left, "stays") != 4 {
			t.Error(left)
		}
	}
	t.Run("embedded", func(t *testing.T) { t.Parallel(); test(t) })
	t.Run("cluster", func(t *testing.T) { t.Parallel(); test(t, "REDIS_URL="+redistest.StartCluster(t, 2, false).URL()) })
}

func TestAPublishWarnsOfWhatCannotWork(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t, "HERALD_LOG_RETENTION=7d", "HERALD_FALLBACK=slow=7d:read:webpush")}
	keys := 0
	for fields, warning := range map[string]string{
		`"message":1,"ttl":"90d"`:                                         "ttl is longer than HERALD_LOG_RETENTION, so the notification ends after 7d",
		`"message":1,"fallback":{"after":"7d"}`:                           "fallback.after is not shorter than HERALD_LOG_RETENTION",
		`"message":1,"fallback":{"after":60,"digest":"7d"}`:               "fallback.digest is not shorter than HERALD_LOG_RETENTION",
		`"message":1,"ttl":60,"fallback":{"after":90}`:                    "fallback.after is not shorter than ttl",
		`"message":1,"kind":"slow"`:                                       "in HERALD_FALLBACK",
		`"message":1,"kind":"a,b"`:                                        "kind contains a comma",
		`"message":1,"kind":"a.*"`:                                        "kind ends with *",
		`"message":1,"group":{"key":"k","actor":{"id":"a "}}`:             "group.actor.id begins or ends with a space",
		`"message":1,"workspace":"acme "`:                                 "workspace begins or ends with a space",
		`"message":{"actions":[{"id":"a"},{"id":2,"label":"b"}]}`:         "message.actions[1] cannot be shown",
		`"message":{"actions":["a"]}`:                                     "message.actions[0] cannot be shown",
		`"message":{"actions":[{"id":"a"},{"id":"a"}]}`:                   "has the id of an earlier action",
		`"message":{"actions":{"id":"a"}}`:                                "must be an array",
		`"message":{"actions":[{"id":"a"}],"x":{"actions":1}},"ttl":"7d"`: "",
	} {
		for _, form := range []string{
			`{"userId":"u",F}`, `{"userIds":["u","v"],F}`, `{"userId":"u","delay":60,F}`, `{"topics":["t"],F}`,
			`{"notifications":[{"bad":1},{"userIds":["u","v"],"message":1},{"userId":"u",F}]}`,
		} {
			body, path := strings.Replace(form, "F", fields, 1), "/notify"
			if strings.Contains(form, "notifications") {
				path += "/batch"
			}
			if keys++; warning == "" && strings.Contains(form, "topics") {
				continue // a topic without members has a warning of its own
			}
			for range 2 { // the second is a replay
				got := b.want(200, warning, "POST", path, body, fmt.Sprint("Idempotency-Key: ", keys))
				if warning == "" && strings.Contains(got, "warnings") || path != "/notify" && warning != "" && strings.Count(got, "warnings") != 2 {
					t.Errorf("%s: %s", body, got)
				}
			}
		}
	}
	b.want(200, "a user id contains a comma", "POST", "/notify", `{"userId":"ana, bo","message":1}`)
	b.want(200, "invisible character", "POST", "/notify", `{"userId":"\ufeffana","message":1}`)
	b.want(200, "a name in topics begins", "POST", "/notify", `{"topics":[" t"],"message":1}`)
	b.want(200, "message.actions[0]", "PATCH", "/users/u/notifications/"+b.publish(`"message":1`), `{"message":{"actions":[{"id":1}]}}`)

	busy := itemsBackend{t, apptest.Start(t)}
	for range 5 { // from the third on, the event loop serves the connection
		busy.want(200, "ttl is longer", "POST", "/notify", `{"userId":"u","message":1,"ttl":"90d"}`)
	}
}

func TestANodeWarnsOfAFallbackRuleBeyondTheRetention(t *testing.T) {
	t.Parallel()
	got := mailConfig(t, []string{"HERALD_LOG_RETENTION=1d", "HERALD_FALLBACK=fine=1h:read:webpush:1h,weekly=1h:read:webpush:7d"}).Warnings
	if len(got) != 1 || !strings.Contains(got[0], "has a rule that cannot work, for weekly") {
		t.Errorf("%q", got)
	}
}

func TestIntegrationScheduleAndExpiryOutlastASlowMigration(t *testing.T) {
	t.Parallel()
	for name, patterns := range map[string][]string{"queues": {"*schedule:*due*", "*expiry*"}, "user": {"*:log"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := redistest.StartCluster(t, 2, false)
			settings, got := webhookBodies(t)
			b := itemsBackend{t, apptest.Start(t, append(settings, "REDIS_URL="+cluster.URL(), "HERALD_WEBHOOK_EVENTS=notification.expired")...)}
			expires := b.publish(`"message":"expires","ttl":1`) // it is checked ten seconds after that
			for _, fields := range []string{`"delay":4`, `"delay":4,"workspace":"w"`, `"delay":6`, `"delay":6,"workspace":"w"`} {
				b.publish(`"message":"later",` + fields)
			}
			// Each move begins the next one, so all slots migrate while their entries come due.
			move := func() { time.Sleep(18 * time.Second) }
			slots := map[int64]bool{}
			for _, pattern := range patterns {
				had := len(slots)
				for i, primary := range cluster.Primaries {
					rdb := primary.Client()
					for _, key := range rdb.Keys(t.Context(), pattern).Val() {
						if slot, next := rdb.ClusterKeySlot(t.Context(), key).Val(), sync.OnceFunc(move); !slots[slot] {
							slots[slot], move = true, func() { cluster.MoveSlot(t, key, cluster.Primaries[1-i], next) }
						}
					}
				}
				if had == 0 && len(slots) == 0 {
					t.Fatalf("no key matches %s", pattern)
				}
			}
			move()
			await.True(t, "the scheduled notifications", func() bool {
				return strings.Count(b.Backend("GET", "/users/u/inbox", "").Body, `"later"`) == 4
			})
			await.True(t, "the expiry", func() bool { return strings.Contains(fmt.Sprint(got()), `"ids":[`+expires+`]`) })
			b.want(200, `"scheduled":[]`, "GET", "/users/u/scheduled", "")
		})
	}
}
