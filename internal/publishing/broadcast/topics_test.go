package broadcast_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"herald/internal/publishing/broadcast"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestEachMemberGetsOneCopy_Race(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, other node) {
		n.members("add", "project:7", "ana", "bo", "cy", "gone", "auth0|é x")
		n.members("add", "team", "bo", "di", "muted")
		n.members("remove", "project:7", "gone")
		n.ok("PUT", "/users/muted/preferences", `{"muted":["comment.*"]}`)
		bo := other.connect("bo")

		id := n.send(`{"topics":["team","project:7","empty"],"except":["ana"],"kind":"comment.new","workspace":"acme","ttl":60,"message":"hi"}`)
		if got := bo.gets("notification", `"hi"`); got.Broadcast != id || got.Kind != "comment.new" || got.Workspace != "acme" || got.ID == 0 || got.ExpiresAt == 0 {
			t.Errorf("bo's frame is %+v", got)
		}
		if s := other.reach(id, broadcast.Done); s.Delivered != 4 || s.Skipped != 1 || s.Members != 7 {
			t.Errorf("the status is %+v", s)
		}
		for _, user := range []string{"bo", "cy", "di", "auth0|é x"} {
			n.has(user, `"hi"`)
		}
		for _, user := range []string{"ana", "gone", "muted", "stranger"} {
			n.has(user)
		}
		if s := n.reach(n.send(`{"topics":["empty"],"message":1}`), broadcast.Done); s.Delivered != 0 {
			t.Errorf("an empty topic has %+v", s)
		}
	})
}

func TestJobsThatShareATopicKeepTheirOrder(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, other node) {
		n.members("add", "large", append(names("u", 150), "zoe")...)
		n.members("add", "small", "zoe")
		var want []string
		var last string
		for i, topics := range slices.Repeat([]string{`"large"`, `"large","small"`, `"small"`, `"small","large"`}, 2) {
			last = []node{n, other}[i%2].send(fmt.Sprintf(`{"topics":[%s],"message":%d}`, topics, i))
			want = append(want, strconv.Itoa(i))
		}
		n.reach(last, broadcast.Done)
		n.has("zoe", want...)
	})
}

func TestAKeyMakesOneBroadcast(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, other node) {
		n.members("add", "t", "ana")
		const key, body = "Idempotency-Key: k", `{"topics":["t"],"message":1}`
		id := n.send(body, key)
		if a := other.ok("POST", "/notify", body, key); !strings.Contains(a.Body, id) || a.Header.Get("Idempotency-Replay") != "true" {
			t.Errorf("the retry got %s %v", a.Body, a.Header)
		}
		n.ok("POST", "/notify", `{"userId":"bo","message":1}`, "Idempotency-Key: direct")
		for body, key := range map[string]string{`{"topics":["t"],"message":2}`: key, `{"userId":"ana","message":1}`: key, body: "Idempotency-Key: direct"} {
			if a := other.Backend("POST", "/notify", body, key); a.Status != 422 {
				t.Errorf("%s with %s got %d %s", body, key, a.Status, a.Body)
			}
		}
		n.reach(n.send(`{"topics":["t"],"message":"last"}`), broadcast.Done)
		n.has("ana", `1`, `"last"`)
	})
}

func TestEditAndRecallReachEveryCopy_Race(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, other node) {
		n.members("add", "dash", "-")
		dash := n.send(`{"topics":["dash"],"message":1}`)
		n.reach(dash, broadcast.Done)
		n.ok("PATCH", "/broadcasts/"+dash, `{"message":2}`)
		n.reach(dash, broadcast.Done)
		n.has("-", `2`)

		n.members("add", "t", "ana", "bo")
		ana := other.connect("ana")
		id := n.send(`{"topics":["t"],"message":"old"}`)
		first := ana.gets("notification", `"old"`)
		n.reach(id, broadcast.Done)
		n.members("remove", "t", "bo")
		n.members("add", "t", "late")

		other.ok("PATCH", "/broadcasts/"+id, `{"message":"new"}`)
		if got := ana.gets("update", `"new"`); got.ID != first.ID || got.Rev != 2 {
			t.Errorf("the update is %+v", got)
		}
		n.reach(id, broadcast.Done)
		n.has("bo", `"new"`)
		n.has("late")

		other.ok("DELETE", "/broadcasts/"+id, "")
		ana.gets("recall", "")
		if s := n.reach(id, broadcast.Recalled); s.Delivered != 2 {
			t.Errorf("the status is %+v", s)
		}
		n.has("bo")
		n.ok("DELETE", "/broadcasts/"+id, "")
		for _, request := range [][3]string{{"PATCH", id, `{"message":1}`}, {"GET", "due"}, {"DELETE", strings.Repeat("0", len(id))}} {
			if a := n.Backend(request[0], "/broadcasts/"+request[1], request[2]); a.Status != 404 {
				t.Errorf("%v got %d", request, a.Status)
			}
		}
	})
}

func TestAScheduledJobReadsItsMembersWhenItIsDue(t *testing.T) {
	t.Parallel()
	redis, clock := redistest.StartWithClock(t)
	n := start(t, "REDIS_URL="+redis.URL())
	n.members("add", "t", "early")
	edited, cancelled := n.send(`{"topics":["t"],"delay":"1h","message":"old"}`), n.send(`{"topics":["t"],"delay":"1h","message":"cancelled"}`)
	everyone := n.send(`{"everyone":true,"delay":"61m","message":"all"}`)
	n.reach(n.send(`{"topics":["t"],"message":"now"}`), broadcast.Done)
	n.members("remove", "t", "early")
	n.members("add", "t", "late")
	n.ok("PATCH", "/broadcasts/"+edited, `{"message":"new"}`)
	n.ok("DELETE", "/broadcasts/"+cancelled, "")
	if a, b := n.status(edited), n.status(cancelled); a.State != broadcast.Scheduled || b.State != broadcast.Recalled {
		t.Errorf("before their time: %+v and %+v", a, b)
	}
	if list := n.ok("GET", "/broadcasts", "").Body; !strings.Contains(list, edited) || strings.Contains(list, cancelled) {
		t.Errorf("the list is %s", list)
	}
	n.has("early", `"now"`)

	n.Stop()
	clock.Set(2 * time.Hour)
	n = start(t, "REDIS_URL="+redis.URL())
	n.reach(edited, broadcast.Done)
	n.reach(everyone, broadcast.Done)
	await.True(t, "the node has heard of it", func() bool { return len(n.inbox("early")) == 2 })
	n.has("early", `"now"`, `"all"`)
	n.has("late", `"new"`, `"all"`)
}

// halfway starts a job for users that pauses after some of them, because Redis is nearly full.
func halfway(t *testing.T, users []string) (n node, redis *redistest.Server, id, message string) {
	redis = redistest.StartAlone(t)
	n = start(t, "REDIS_URL="+redis.URL())
	n.members("add", "t", users...)
	message = strconv.Quote(strings.Repeat("x", 4000))

	// Jobs pause at 90%. That leaves enough for the messages and the clients' buffers, but not for the users' keys too.
	room := len(users)*4200 + 1_200_000
	redistest.SetMaxMemory(t, redis.Client(), (redistest.StoredBytes(t, redis.Client())+room)/9*10)

	id = n.send(`{"topics":["t"],"message":` + message + `}`)
	if s := n.reach(id, broadcast.Paused); !strings.Contains(s.Reason, "maxmemory") || s.Delivered < 10 || s.Delivered > 1500 {
		t.Fatalf("the status is %+v", s)
	}
	return n, redis, id, message
}

func logs(t *testing.T, redis *redistest.Server) (all, entries int64) {
	rdb := redis.Client()
	for _, key := range rdb.Keys(t.Context(), "user:*:log").Val() {
		all, entries = all+1, entries+rdb.XLen(t.Context(), key).Val()
	}
	return all, entries
}

func TestAJobPausesBeforeRedisIsFullAndResumes(t *testing.T) {
	t.Parallel()
	users := names("u", 2500)
	n, redis, id, message := halfway(t, users)
	n.ok("POST", "/notify", `{"userId":"urgent","message":1}`)
	behind := n.send(`{"topics":["t"],"except":["u00000"],"message":2}`)
	redis.Client().ConfigSet(t.Context(), "maxmemory", "1mb") // the job must not creep on
	served, _ := logs(t, redis)
	for _, user := range []string{"u00001", users[served], "u01999", "u02499"} { // served, in the stored page, and later
		n.ok("DELETE", "/users/"+user, "")
	}
	n.Stop()

	redis.Client().ConfigSet(t.Context(), "maxmemory", "0")
	n = start(t, "REDIS_URL="+redis.URL())
	n.reach(behind, broadcast.Done)
	if s := n.status(id); s.State != broadcast.Done || s.Delivered != 2497 {
		t.Errorf("the status is %+v", s)
	}
	if all, entries := logs(t, redis); all != 2497 || entries != 2*2496 {
		t.Errorf("%d logs have %d entries", all, entries)
	}
	n.has("u02000", message, `2`)
	for _, key := range redis.Client().Keys(t.Context(), "broadcast:*:pages").Val() {
		pages := strings.Join(redis.Client().ZRange(t.Context(), key, 0, -1).Val(), "\n")
		if strings.Contains(pages, "u00001") || strings.Contains(pages, "u01999") || !strings.Contains(pages, "u00002\nu00003") {
			t.Errorf("%s names an erased user, or has lost others", key)
		}
	}
}

func TestARunningJobCanBeEdited_Race(t *testing.T) {
	users := names("u", 2500)
	n, redis, id, _ := halfway(t, users)
	n.ok("PATCH", "/broadcasts/"+id, `{"message":"new"}`)
	redis.Client().ConfigSet(t.Context(), "maxmemory", "0")
	n.reach(id, broadcast.Done)
	for i := 0; i < len(users); i += 49 {
		n.has(users[i], `"new"`)
	}
	if got := n.inbox(users[2499])[0]; got.Rev != 0 {
		t.Errorf("a copy made after the edit has revision %d", got.Rev)
	}
}

func TestARunningJobCanBeRecalledInAFullRedis(t *testing.T) {
	n, redis, id, _ := halfway(t, names("u", 2500))
	redis.Client().ConfigSet(t.Context(), "maxmemory", "1mb") // before counting: the job must not creep on
	had, _ := logs(t, redis)
	n.ok("DELETE", "/broadcasts/"+id, "")
	if s := n.reach(id, broadcast.Recalled); s.Delivered != had || s.Skipped != 0 {
		t.Errorf("the status is %+v, after %d copies", s, had)
	}
	if _, entries := logs(t, redis); entries != 0 {
		t.Errorf("%d copies are left", entries)
	}
}

func TestAJobWaitsOnlyForThoseThatShareATopic(t *testing.T) {
	t.Parallel()
	redis := redistest.StartAlone(t)
	n := start(t, "REDIS_URL="+redis.URL(), "HERALD_BROADCAST_BACKLOG=3")
	n.members("add", "other", "ana")
	redis.Client().Set(t.Context(), "topic:{stuck}:members", "not a zset", 0)
	stuck := n.send(`{"topics":["stuck"],"message":1}`)
	if s := n.reach(stuck, broadcast.Paused); s.Reason == "" {
		t.Errorf("the status is %+v", s)
	}
	n.reach(n.send(`{"topics":["other"],"message":2}`), broadcast.Done)
	n.send(`{"topics":["stuck","other"],"message":3}`)
	last := n.send(`{"topics":["other"],"message":4}`)
	if a := n.Backend("POST", "/notify", `{"topics":["free"],"message":5}`); a.Status != 429 || a.Header.Get("Retry-After") == "" {
		t.Errorf("beyond the backlog: %d %s", a.Status, a.Body)
	}
	n.has("ana", `2`)

	redis.Client().Del(t.Context(), "topic:{stuck}:members", "broadcast:{jobs}:"+stuck) // a job that is lost blocks nothing either
	n.reach(last, broadcast.Done)
	n.has("ana", `2`, `3`, `4`)
	if left := redis.Client().Exists(t.Context(), "broadcast:{jobs}:due", "broadcast:{jobs}:open", "broadcast:{jobs}:lines").Val(); left != 0 {
		t.Errorf("%d keys of the queue are left", left)
	}
}

func TestAForeignKeyFailsOneMember(t *testing.T) {
	t.Parallel()
	redis := redistest.Start(t)
	n := start(t, "REDIS_URL="+redis.URL())
	n.members("add", "t", "ana", "bad", "cy")
	redis.Client().Set(t.Context(), "user:{bad}:log", "x", 0)
	if s := n.reach(n.send(`{"topics":["t"],"message":1}`), broadcast.Done); s.Delivered != 2 || s.Failed != 1 {
		t.Errorf("the status is %+v", s)
	}
	n.has("cy", `1`)
}

func TestBadBroadcastsChangeNothing(t *testing.T) {
	t.Parallel()
	n := start(t, "HERALD_API_KEYS=backend:0123456789abcdef-backend,direct:0123456789abcdef-direct:publish,wide:0123456789abcdef-wide:broadcast")
	n.members("add", "t", "ana")
	for fields, want := range map[string]string{
		`"topics":[]`:                  "topics must be an array of 1 to 100",
		`"topics":"t"`:                 "topics must be an array",
		`"topics":["t",""]`:            "topics[1]",
		`"topics":["t"],"except":[{}]`: "except",
		`"topics":[` + strings.Repeat(`"t",`, 100) + `"t"]`: "topics must be an array of 1 to 100",
		`"topics":["t"],"userId":"ana"`:                     "topics cannot be combined with userId",
		`"everyone":true,"userIds":["ana"]`:                 "everyone cannot be combined with userIds",
		`"everyone":true,"topics":["t"]`:                    "everyone cannot be combined with topics",
		`"everyone":false`:                                  "userId is required",
		`"userId":"ana","except":["bo"]`:                    "except needs topics or everyone",
		`"everyone":true,"workspace":"w"`:                   "workspace cannot be combined with everyone",
		`"everyone":true,"fallback":{"after":60}`:           "fallback cannot be combined with everyone",
		`"topics":["t"],"broadcast":"x"`:                    "broadcast is not a known field",
	} {
		if a := n.Backend("POST", "/notify", `{"message":1,`+fields+`}`); a.Status != 400 || !strings.Contains(a.Body, want) {
			t.Errorf("%.60s got %d %s", fields, a.Status, a.Body)
		}
	}
	const body = `{"topics":["t"],"message":1}`
	if a := n.Backend("POST", "/notify?wait=ack", body); a.Status != 400 {
		t.Errorf("wait got %d", a.Status)
	}
	if a := n.ok("POST", "/notify/batch", `{"notifications":[`+body+`]}`); !strings.Contains(a.Body, "notifications[0].topics is only supported") {
		t.Errorf("a batch got %s", a.Body)
	}
	for key, body := range map[string]string{"direct": body, "wide": `{"userId":"ana","message":1}`} {
		if a := n.Do("POST", "/notify", body, "Authorization: Bearer 0123456789abcdef-"+key); a.Status != 403 {
			t.Errorf("the key %s got %d for %s", key, a.Status, body)
		}
	}
	if a := n.Do("POST", "/notify", `{"topics":["t"],"message":2}`, "Authorization: Bearer 0123456789abcdef-wide"); a.Status != 200 {
		t.Errorf("the scope broadcast got %d %s", a.Status, a.Body)
	}
	await.True(t, "ana has a copy", func() bool { return len(n.inbox("ana")) > 0 })
	n.has("ana", `2`)
}

func TestABroadcastCostsOneOfTheLimit(t *testing.T) {
	t.Parallel()
	n := start(t, "HERALD_PUBLISH_LIMIT=2/1h")
	n.members("add", "t", names("u", 10)...)
	n.send(`{"topics":["t"],"message":1}`)
	n.send(`{"everyone":true,"message":1}`)
	if a := n.Backend("POST", "/notify", `{"topics":["t"],"message":1}`); a.Status != 429 {
		t.Errorf("the third got %d", a.Status)
	}
}

func TestEachCopyHasItsFallbackAndJoinsItsGroup(t *testing.T) {
	t.Parallel()
	for _, topology := range []redistest.Topology{redistest.OneServer, redistest.Sharded} {
		calls := make(chan string, 100)
		backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "notification.unacked") {
				calls <- string(body)
			}
		}))
		t.Cleanup(backend.Close)
		n := start(t, "REDIS_URL="+redistest.StartTopology(t, topology).URL(), "HERALD_FALLBACK=ruled=1s:acked:webhook",
			"HERALD_WEBHOOK_URL="+backend.URL, "HERALD_WEBHOOK_SECRET=whsec_0123456789abcdef0123456789abcdef")
		n.members("add", "t", "ana", "bo")
		n.ok("POST", "/notify", `{"userId":"ana","group":{"key":"g"},"message":"direct"}`)
		n.send(`{"topics":["t"],"fallback":{"after":1,"via":["webhook"]},"message":"own"}`)
		n.send(`{"topics":["t"],"kind":"ruled","message":"ruled"}`)
		id := n.send(`{"topics":["t"],"fallback":{"after":1},"group":{"key":"g"},"message":"grouped"}`)
		if s := n.reach(id, broadcast.Done); s.Delivered != 2 {
			t.Fatalf("the status is %+v", s)
		}
		n.has("ana", `"own"`, `"ruled"`, `"grouped"`)
		await.True(t, "six webhooks arrive", func() bool { return len(calls) == 6 })
		all := ""
		for range 6 {
			all += <-calls
		}
		for text, want := range map[string]int{`"ana"`: 3, `"own"`: 2, `"grouped"`: 2, `"count":2`: 1, id: 2} {
			if got := strings.Count(all, text); got != want {
				t.Errorf("%s is in %d webhooks, want %d: %s", text, got, want, all)
			}
		}
	}
}
