package broadcast_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"herald/internal/publishing/broadcast"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestRemovingWithRecallClearsTheTopicsCopies(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, other node) {
		n.members("add", "t", "ana", "bo", "cy", "7")
		n.members("add", "u", "ana")
		n.ok("POST", "/notify", `{"userId":"ana","message":"direct"}`)
		later := n.send(`{"topics":["t"],"delay":"1h","message":"later"}`)
		own := n.send(`{"topics":["t"],"message":"t"}`)
		n.send(`{"topics":["t","u"],"message":"both"}`)
		n.reach(n.send(`{"topics":["u"],"message":"u"}`), broadcast.Done)

		other.ok("POST", "/topics/t/members", `{"remove":["ana",7,"stranger"],"recall":true}`)
		other.ok("POST", "/topics/t/members", `{"remove":["bo"],"recall":false}`)
		n.has("ana", `"direct"`, `"both"`, `"u"`)
		n.has("7")
		n.has("bo", `"t"`, `"both"`)
		if a, b := n.status(own), n.status(later); a.State != broadcast.Done || b.State != broadcast.Scheduled {
			t.Errorf("the jobs are %+v and %+v", a, b)
		}

		n.ok("DELETE", "/topics/t", "")
		other.ok("POST", "/topics/t/members", `{"remove":["bo"],"recall":true}`)
		n.has("bo")
		n.has("cy", `"t"`, `"both"`)
		for body, want := range map[string]string{`{"add":["x"],"recall":true}`: "recall needs remove", `{"remove":[],"recall":"yes"}`: "recall must be true or false"} {
			if a := n.Backend("POST", "/topics/t/members", body); a.Status != 400 || !strings.Contains(a.Body, want) {
				t.Errorf("%s got %d %s", body, a.Status, a.Body)
			}
		}
	})
}

func TestRemovingWithRecallLeavesOtherEventsOfAGroup(t *testing.T) {
	t.Parallel()
	n := start(t, "REDIS_URL="+redistest.Start(t).URL())
	n.members("add", "t", "ana")
	send := func(group string) string {
		id := n.send(`{"topics":["t"],"group":{"key":"` + group + `"},"message":"topic"}`)
		n.reach(id, broadcast.Done)
		return id
	}
	for _, group := range []string{"mixed", "recalled"} {
		n.ok("POST", "/notify", `{"userId":"ana","group":{"key":"`+group+`"},"message":"`+group+`"}`)
	}
	send("mixed")
	id := send("recalled")
	n.ok("DELETE", "/broadcasts/"+id+"?only=event", "")
	n.reach(id, broadcast.Recalled)
	for range 8 { // more than can be recalled one by one
		send("long")
	}
	n.ok("POST", "/topics/t/members", `{"remove":["ana"],"recall":true}`)
	n.has("ana", `"mixed"`, `"recalled"`)
}

func TestAFormerMemberGetsNoFallback(t *testing.T) {
	t.Parallel()
	calls := make(chan string, 100)
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		calls <- string(body)
	}))
	t.Cleanup(backend.Close)
	server, clock := redistest.StartWithClock(t)
	settings := []string{"REDIS_URL=" + server.URL(), "HERALD_WEBHOOK_URL=" + backend.URL, "HERALD_WEBHOOK_EVENTS=notification.unacked",
		"HERALD_WEBHOOK_SECRET=whsec_0123456789abcdef0123456789abcdef"}
	n := start(t, settings...)
	for _, topic := range []string{"left", "deleted", "kept"} {
		n.members("add", topic, "ana")
	}
	for _, fields := range []string{`["left"],"message":"unwanted"`, `["deleted"],"message":"unwanted"`, `["left","kept"],"message":"both"`} {
		n.reach(n.send(`{"fallback":{"after":"1h","via":["webhook"]},"topics":`+fields+`}`), broadcast.Done)
	}
	n.members("remove", "left", "ana")
	n.ok("DELETE", "/topics/deleted", "")
	n.Stop()

	clock.Set(2 * time.Hour)
	n = start(t, settings...)
	n.ok("POST", "/notify", `{"userId":"ana","fallback":{"after":1,"via":["webhook"]},"message":"last"}`)
	all := ""
	await.True(t, "the wanted webhooks", func() bool {
		for len(calls) > 0 {
			all += <-calls
		}
		return strings.Contains(all, `"both"`) && strings.Contains(all, `"last"`)
	})
	if strings.Contains(all, "unwanted") {
		t.Errorf("the backend got %s", all)
	}
	n.has("ana", `"unwanted"`, `"unwanted"`, `"both"`, `"last"`)
}

func TestAPausedJobLeavesOutWhoWasRemovedMeanwhile(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	n := start(t, "REDIS_URL="+server.URL())
	n.members("add", "t", "ana", "bo", "cy")
	n.members("add", "other", "ana", "bo")
	redistest.AddBallast(t, server.Client(), 30<<20)
	redistest.Fill(t, server.Client(), 91) // jobs pause at 90%
	id := n.send(`{"topics":["t"],"message":1}`)
	n.reach(id, broadcast.Paused)
	n.members("remove", "t", "ana")
	n.ok("POST", "/topics/t/members", `{"remove":["bo"],"recall":true}`)
	server.Client().ConfigSet(t.Context(), "maxmemory", "0")
	if s := n.reach(id, broadcast.Done); s.Delivered != 1 || s.Skipped != 0 {
		t.Errorf("the status is %+v", s)
	}
	n.has("ana")
	n.has("bo")
	n.has("cy", `1`)
}

func TestMembersOnAShardThatLostItsDataGetTheirCopies(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, 3, false)
	n, users := start(t, "REDIS_URL="+c.URL()), names("u", 30)
	n.members("add", "t", users...)
	for _, s := range c.Primaries {
		if s != c.Owner("{t}") {
			s.Client().FlushAll(t.Context())
		}
	}
	if s := n.reach(n.send(`{"topics":["t"],"message":1}`), broadcast.Done); s.Delivered != 30 {
		t.Errorf("the status is %+v", s)
	}
	for _, user := range users {
		n.has(user, `1`)
		if got := n.ok("GET", "/users/"+user+"/topics", "").Body; !strings.Contains(got, `["t"]`) {
			t.Errorf("%s has the topics %s", user, got)
		}
	}
}

func TestAnErasedUserLeavesEveryExcept(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	n, rdb := start(t, "REDIS_URL="+server.URL()), server.Client()
	ids := []string{
		n.send(`{"everyone":true,"except":["erased","stays"],"message":1}`),
		n.send(`{"topics":["t"],"delay":"1h","except":["erased","stays"],"message":2}`),
	}
	n.has("erased")
	n.ok("DELETE", "/users/erased", "")
	for _, id := range ids {
		if got := rdb.HGet(t.Context(), "broadcast:{jobs}:"+id, "audience").Val(); !strings.Contains(got, `"except":["stays"]`) {
			t.Errorf("the audience is %s", got)
		}
	}
	n.has("stays")
	n.has("erased", `1`) // like any new user
}

func TestACopySaysWhenItWasSent(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	n := start(t, "REDIS_URL="+server.URL())
	n.members("add", "t", "ana")
	all, job := n.send(`{"everyone":true,"message":1}`), n.send(`{"topics":["t"],"delay":"1h","message":2}`)
	n.Stop()
	clock.Set(48 * time.Hour)
	n = start(t, "REDIS_URL="+server.URL())
	n.reach(job, broadcast.Done)
	items := n.inbox("ana")
	if len(items) != 2 {
		t.Fatalf("of %s and %s, ana has %+v", all, job, items)
	}
	for _, got := range items {
		if want := n.status(got.Broadcast).DeliverAt.UnixMilli(); got.SentAt != want {
			t.Errorf("%s has sentAt %d, want %d", got.Message, got.SentAt, want)
		}
	}
}

func TestLikelyMistakesCauseWarnings(t *testing.T) {
	t.Parallel()
	n := start(t)
	for _, c := range [][3]string{
		{"/topics/t/members", `{"add":["ana",7,"de la Cruz"]}`, ""},
		{"/topics/t/members", `{"add":["ana, bo"]}`, "comma"},
		{"/topics/t/members", `{"add":[" cy"]}`, "space"},
		{"/topics/t/members", `{"remove":["a ","b ","c ","d ","e "]}`, "2 more"},
		{"/topics/a,b/members", `{"add":["ana"]}`, "comma"},
		{"/notify", `{"topics":["t"],"except":["ana, bo"],"message":1}`, "comma"},
		{"/notify", `{"topics":["t"],"message":1}`, ""},
		{"/notify", `{"topics":["t","tpyo"],"message":1}`, `tpyo\" has no members`},
		{"/notify", `{"topics":["tpyo"],"delay":60,"message":1}`, "has no members"},
		{"/notify", `{"topics":["a","b"],"ephemeral":true,"message":1}`, "have no members"},
	} {
		if got := n.ok("POST", c[0], c[1]).Body; strings.Contains(got, `"warnings"`) != (c[2] != "") || !strings.Contains(got, c[2]) {
			t.Errorf("%s %s got %s", c[0], c[1], got)
		}
	}
}
