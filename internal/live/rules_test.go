package live_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"herald/internal/live"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) { gatewaytest.Main(m, apptest.FasthttpGoroutines()...) }

func TestPageFollowsAResource(t *testing.T) {
	onEachRedis(t, func(t *testing.T, g *apptest.Gateway) {
		ana := open(t, g, "ana")
		if got := ana.watch("ticket:17"); !got.Denied || got.RetryIn != 0 {
			t.Fatalf("without a grant: %+v", got)
		}

		call(t, g, "POST", "/live/access", `{"about":"ticket:17","allow":["ana"],"ttl":600}`)
		call(t, g, "POST", "/live/access", `{"about":"ticket:17","allow":["ana"],"ttl":5}`)

		if got := ana.watch("ticket:17"); got.Denied || got.Seq != 0 || got.Message != nil || got.ExpiresIn < 500_000 {
			t.Fatalf("with a grant that must not be shortened: %+v", got)
		}

		call(t, g, "POST", "/live", `{"about":"ticket:17","workspace":"acme","message":"another resource"}`)

		prev := int64(0)
		for _, step := range []struct {
			version, message string
			stale            bool
		}{
			{"9007199254740991", "null", false},
			{"9007199254740991", `"equal"`, true},
			{"null", `{"a": 1}`, false},
			{"0", `"lower than the kept version"`, true},
			{"9007199254740992", "0", false},
		} {
			response := call(t, g, "POST", "/live", fmt.Sprintf(`{"about":"ticket:17","version":%s,"message":%s}`, step.version, step.message))
			if response.Stale != step.stale || (response.Seq > prev) == step.stale {
				t.Fatalf("%+v: %+v after %d", step, response, prev)
			}
			if step.stale {
				continue
			}

			if got := ana.next("live"); got.Seq != response.Seq || got.Prev != prev || string(got.Message) != step.message || got.ExpiresIn != 0 {
				t.Fatalf("%+v: the page got %+v", step, got)
			}
			prev = response.Seq
		}

		if got := call(t, g, "GET", "/live?about=ticket:17", ""); got.Seq != prev || string(got.Message) != "0" {
			t.Errorf("GET: %+v", got)
		}
	})
}

func TestEachDenialEndsAccessAndRefusesGrants(t *testing.T) {
	onEachRedis(t, func(t *testing.T, g *apptest.Gateway) {
		for i, denial := range []struct {
			method, path, body string
			coversOthers       bool
		}{
			{"POST", "/live/access", `{"about":"NAME","workspace":"acme","allow":["NAME"],"deny":["NAME"]}`, false},
			{"DELETE", "/live?about=NAME&workspace=acme", "", false},
			{"DELETE", "/users/NAME/live", "", true},
			{"DELETE", "/users/NAME/live?workspace=acme", "", true},
			{"DELETE", "/users/NAME/workspaces/acme", "", true},
			{"DELETE", "/users/NAME", "", true},
		} {
			name := fmt.Sprint("name", i)
			grant := func(about string) []string {
				return call(t, g, "POST", "/live/access", fmt.Sprintf(`{"about":%q,"workspace":"acme","allow":[%q]}`, about, name)).Refused
			}
			watch := func(about string) reply {
				p := open(t, g, name)
				p.send(`{"type":"watch","about":%q,"workspace":"acme"}`, about)

				return p.next("live")
			}

			if refused := grant(name); len(refused) > 0 || watch(name).Denied {
				t.Fatalf("%s: no access before the denial", denial.path)
			}

			call(t, g, denial.method, strings.ReplaceAll(denial.path, "NAME", name), strings.ReplaceAll(denial.body, "NAME", name))

			if refused, got := grant(name), watch(name); !slices.Equal(refused, []string{name}) || !got.Denied || got.RetryIn == 0 {
				t.Errorf("%s: refused %v, and the watch got %+v", denial.path, refused, got)
			}
			if refused, got := grant("new"), watch("new"); (len(refused) > 0) != denial.coversOthers || (got.RetryIn > 0) != denial.coversOthers {
				t.Errorf("%s: for a new resource, refused %v, and the watch got %+v", denial.path, refused, got)
			}
		}
	})
}

func TestViewersJoinAndAreDenied(t *testing.T) {
	onEachRedis(t, func(t *testing.T, g *apptest.Gateway) {
		call(t, g, "POST", "/live/access", `{"about":"board","allow":["ana","bo"],"viewers":true}`)
		call(t, g, "POST", "/live/access", `{"about":"board","allow":["hidden"]}`)

		ana, bo := open(t, g, "ana"), open(t, g, "bo")
		open(t, g, "hidden").watch("board")
		open(t, g, "ana").watch("board")
		ana.watch("board")

		if got := ana.next("viewers"); got.Count != 1 || !slices.Equal(got.Users, []string{"ana"}) {
			t.Fatalf("alone: %+v", got)
		}

		bo.watch("board")
		if got := ana.next("viewers"); got.Count != 2 || !slices.Equal(got.Users, []string{"ana", "bo"}) {
			t.Fatalf("with bo: %+v", got)
		}

		call(t, g, "POST", "/live/access", `{"about":"board","deny":["bo"]}`)
		if got := bo.next("live"); !got.Denied {
			t.Errorf("bo got %+v", got)
		}
		if got := ana.next("viewers"); got.Count != 1 {
			t.Errorf("after the denial: %+v", got)
		}
	})
}

func TestGrantEndsAndViewerLeaves(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t)
	call(t, g, "POST", "/live/access", `{"about":"board","allow":["ana"],"viewers":true,"ttl":3}`)

	ana := open(t, g, "ana")
	if !ana.watch("board").Denied { // it may have ended already on a busy machine
		if got := ana.next("live"); !got.Denied || got.RetryIn != 0 {
			t.Errorf("at the grant's end: %+v", got)
		}
	}

	await.True(t, "the viewer has left", func() bool { return len(call(t, g, "GET", "/live?about=board", "").Viewers.Users) == 0 })
}

func TestSlowReaderEndsWithTheNewestUpdateOfEachResource(t *testing.T) {
	t.Parallel()

	for _, loop := range []string{"on", "off"} {
		g := apptest.Start(t, "HERALD_EVENT_LOOP="+loop, public)
		ana := open(t, g, "ana")
		newest := map[string]int64{}

		for round := range 4 {
			for i := range 50 {
				about := fmt.Sprint("ticket:", i)
				newest[about] = call(t, g, "POST", "/live", fmt.Sprintf(`{"about":%q,"message":%q}`, about, strings.Repeat("x", 16<<10-2))).Seq

				if round == 0 {
					call(t, g, "POST", "/live/access", fmt.Sprintf(`{"about":%q,"allow":["ana"]}`, about))
					ana.send(`{"type":"watch","about":%q}`, about)
				}
			}
		}

		frames := 0
		for ; len(newest) > 0; frames++ {
			if got := ana.next("live"); got.Seq == newest[got.About] {
				delete(newest, got.About)
			}
		}
		if frames == 200 {
			t.Error("no update was skipped")
		}

		for i := range 150 {
			ana.watch(fmt.Sprint("lot:", i))
		}

		for range 11 { // more than the invalid frames that close a connection
			ana.send(`{"type":"watch","about":"one more"}`)
			if got := ana.next("error"); !strings.Contains(got.Error, "200") || got.About != "one more" {
				t.Fatalf("the 201st watch: %+v", got)
			}
		}
	}
}

func TestPollHasAllAnswersAndThenOnlyChanges(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t, "HERALD_USER_CONNECT_LIMIT=1/1m")
	poll := func(entries []string) (r reply) {
		body := `{"watch":[` + strings.Join(entries, ",") + `]}`
		g.Do("POST", "/poll?wait=0", body, "Authorization: Bearer "+gatewaytest.UserToken("ana")).Decode(t, &r)

		return r
	}

	var first, later []string
	for i := range 50 {
		name := fmt.Sprintf(`"about":"%0128d","workspace":"%s"`, i, strings.Repeat("é", 64))
		call(t, g, "POST", "/live/access", `{`+name+`,"allow":["ana"]}`)
		seq := call(t, g, "POST", "/live", `{`+name+`,"message":1}`).Seq

		first = append(first, `{`+name+`}`)
		later = append(later, fmt.Sprintf(`{%s,"seq":%d,"answered":true}`, name, seq-int64(i/49)))
	}

	await.True(t, "one poll has 50 answers", func() bool { return len(poll(first).Frames) == 50 })
	await.True(t, "a later poll has only the update that it lacks", func() bool { return len(poll(later).Frames) == 1 })
}

func TestLimitsRejectUpdatesAndGrantsButNoDenial(t *testing.T) {
	onEachRedis(t, checkLimits, "HERALD_LIVE_LIMIT=3/1h")
}

// A backend that keeps its connections open is served in batches.
func TestConcurrentUpdatesGetExactlyTheLimit(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t, "REDIS_URL="+redistest.Start(t).URL(), "HERALD_LIVE_LIMIT=100/1h")
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 16}}
	t.Cleanup(client.CloseIdleConnections)

	var remaining, seqs sync.Map
	var accepted, limited atomic.Int32
	var senders sync.WaitGroup

	for range 16 {
		senders.Go(func() {
			for range 10 {
				request, _ := http.NewRequestWithContext(t.Context(), "POST", g.URL+"/live", strings.NewReader(`{"about":"a","message":1}`))
				request.Header.Set("Content-Type", "application/json")
				request.Header.Set("Authorization", strings.TrimPrefix(gatewaytest.BearerKey, "Authorization: "))

				response, err := client.Do(request)
				if err != nil {
					t.Error(err)
					return
				}

				body, _ := io.ReadAll(response.Body)
				_ = response.Body.Close()

				if response.StatusCode == http.StatusTooManyRequests && response.Header.Get("Retry-After") != "" {
					limited.Add(1)
					continue
				}

				_, sameRemaining := remaining.LoadOrStore(response.Header.Get("X-RateLimit-Remaining"), true)
				_, sameSeq := seqs.LoadOrStore(string(body), true)
				if response.StatusCode == http.StatusOK && !sameRemaining && !sameSeq {
					accepted.Add(1)
				}
			}
		})
	}
	senders.Wait()

	if accepted.Load() != 100 || limited.Load() != 60 {
		t.Errorf("%d were accepted with a seq and a count of their own, and %d limited", accepted.Load(), limited.Load())
	}
}

func checkLimits(t *testing.T, g *apptest.Gateway) {
	call(t, g, "POST", "/live/access", `{"about":"a","allow":["ana","bo"]}`)
	call(t, g, "POST", "/live", `{"about":"a","message":1}`)

	for _, request := range []struct {
		path, body string
		status     int
		names      string
	}{
		{"/live", `{"about":"a","message":2}`, 429, "HERALD_LIVE_LIMIT"},
		{"/live/access", `{"about":"a","allow":["cy"],"deny":["bo"]}`, 429, "HERALD_LIVE_LIMIT"},
		{"/live/access", `{"about":"a","deny":["ana"]}`, 200, `"refused":[]`},
		{"/notify", `{"userId":"ana","message":1}`, 200, "ok"},
		{"/live", `{"about":"a","message":"` + strings.Repeat("x", 64<<10-1) + `"}`, 413, "65536"},
		{"/live", `{"about":"a","append":["` + strings.Repeat("x", 64<<10-3) + `"]}`, 413, "65536"},
		{"/live", `{"about":"a","append":["` + strings.Repeat("x", 64<<10-4) + `"]}`, 429, "HERALD_LIVE_LIMIT"},
		{"/live", `{"about":"` + strings.Repeat("x", 255) + `","message":1}`, 429, "HERALD_LIVE_LIMIT"},
		{"/live", `{"about":"` + strings.Repeat("x", 256) + `","message":1}`, 400, "255"},
		{"/live", `{"about":"a","append":[]}`, 400, "one or more"},
		{"/live", `{"about":"a","append":"text"}`, 400, "array"},
		{"/live", `{"about":"a","append":[1],"message":null}`, 400, "either"},
		{"/live", `{"about":"a","append":[1],"version":1}`, 400, "version"},
		{"/live", `{"about":"a","message":1,"id":"x"}`, 400, "needs append"},
		{"/live", `{"about":"a","append":[1],"id":"` + strings.Repeat("x", 129) + `"}`, 400, "128"},
		{"/live", `{"about":"a"}`, 400, "message"},
		{"/live", `{"about":"a","message":1,"version":9007199254740993}`, 400, "version"},
		{"/live", `{"about":"a","message":1,"ttl":"31d"}`, 400, "ttl"},
		{"/live", `{"about":"a","message":1,"userId":"ana"}`, 400, "userId"},
		{"/live/access", `{"about":"a","allow":["ana"],"ttl":"25h"}`, 400, "ttl"},
		{"/live/access", `{"about":"a","allow":[]}`, 400, "allow"},
	} {
		got := g.Backend("POST", request.path, request.body)
		if got.Status != request.status || !strings.Contains(got.Body, request.names) {
			t.Errorf("%s %.80s: %d %s", request.path, request.body, got.Status, got.Body)
		}
	}

	if !open(t, g, "bo").watch("a").Denied {
		t.Error("the denial beside a limited grant had no effect")
	}
}

func TestLiveDataKeepsToATenthOfTheMemory(t *testing.T) {
	t.Parallel()

	const maxMemory = 20 << 20

	server := redistest.StartAlone(t, "--maxmemory", fmt.Sprint(maxMemory))
	rdb := server.Client()
	g, other := apptest.Start(t, "REDIS_URL="+server.URL()), apptest.Start(t, "REDIS_URL="+server.URL())

	update := func(g *apptest.Gateway, about int) gatewaytest.Answer {
		return g.Backend("POST", "/live", fmt.Sprintf(`{"about":%d,"message":%q}`, about, strings.Repeat("x", 16<<10-2)))
	}

	count := 0
	for count < 1000 && update(g, count).Status == http.StatusOK {
		count++
	}

	if got := update(g, count); got.Status != http.StatusTooManyRequests || !strings.Contains(got.Body, "backlog_full") {
		t.Errorf("a new resource: %d %s", got.Status, got.Body)
	}
	await.True(t, "another node rejects a new resource", func() bool {
		count++
		return update(other, count).Status == http.StatusTooManyRequests
	})

	used := int64(0)
	for _, key := range rdb.Keys(t.Context(), "live:*").Val() {
		used += rdb.MemoryUsage(t.Context(), key, 0).Val()
	}
	if used > maxMemory/10 || used < maxMemory/20 {
		t.Errorf("%d updates take %d bytes", count, used)
	}

	if got := update(g, 0); got.Status != http.StatusOK {
		t.Errorf("an existing resource: %d %s", got.Status, got.Body)
	}

	call(t, g, "POST", "/live/access", `{"about":0,"allow":["ana"],"viewers":true}`)

	// A denial works in a full Redis, and makes room.
	redistest.SetMaxMemory(t, rdb, 100<<10)
	open(t, g, "ana").watch("0")
	call(t, g, "POST", "/live/access", `{"about":0,"deny":["bo"]}`)
	call(t, g, "DELETE", "/users/ana/live", "")
	for about := range 20 {
		call(t, g, "DELETE", fmt.Sprint("/live?about=", about), "")
	}

	redistest.SetMaxMemory(t, rdb, maxMemory)
	await.True(t, "a new resource fits", func() bool { return update(g, 5000).Status == http.StatusOK })

	for _, key := range rdb.Keys(t.Context(), "*live*").Val() {
		if rdb.PTTL(t.Context(), key).Val() == -1 {
			t.Errorf("%s never expires", key)
		}
	}
}

func TestGrantsKeepToATenthOfTheMemory(t *testing.T) {
	t.Parallel()

	const maxMemory = 30 << 20

	for _, workspace := range []string{"acme", strings.Repeat("w", 80)} {
		server := redistest.StartAlone(t, "--maxmemory", fmt.Sprint(maxMemory))
		g := apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_LIVE_LIMIT=off")

		// Deleting a resource leaves its entries in the users' indexes.
		status := http.StatusOK
		for round := 0; round < 60 && status == http.StatusOK; round++ {
			var users []string
			for i := range 500 {
				users = append(users, fmt.Sprintf(`"user-%d-%d"`, round, i))
			}

			status = g.Backend("POST", "/live/access", fmt.Sprintf(`{"about":%d,"workspace":%q,"allow":[%s]}`, round, workspace, strings.Join(users, ","))).Status
			call(t, g, "DELETE", fmt.Sprintf("/live?about=%d&workspace=%s", round, workspace), "")
		}

		used, err := liveBytes(t, server)
		if err != nil || status != http.StatusTooManyRequests || used > maxMemory/10 {
			t.Errorf("%s: status %d with %d bytes: %v", workspace, status, used, err)
		}
	}
}

func TestGrantsForNamesOfDifferentLengthsKeepToATenthOfTheMemory(t *testing.T) {
	t.Parallel()

	const maxMemory = 30 << 20

	server := redistest.StartAlone(t, "--maxmemory", fmt.Sprint(maxMemory))
	g := apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_LIVE_LIMIT=off")

	status := http.StatusOK
	for round := 0; round < 100 && status == http.StatusOK; round++ {
		var users []string
		for i := range 100 {
			users = append(users, fmt.Sprintf(`"user-%d-%d"`, round, i))
		}

		for _, name := range []string{fmt.Sprintf(`"%0128d","ttl":"1h"`, round), fmt.Sprintf(`"%d","ttl":"2h"`, round)} {
			status = g.Backend("POST", "/live/access", fmt.Sprintf(`{"about":%s,"allow":[%s]}`, name, strings.Join(users, ","))).Status
		}
	}

	used, err := liveBytes(t, server)
	if err != nil || status != http.StatusTooManyRequests || used > maxMemory/10 {
		t.Errorf("status %d with %d bytes: %v", status, used, err)
	}
}

func liveBytes(t *testing.T, server *redistest.Server) (int64, error) {
	return server.Client().Eval(t.Context(), `local sum = 0
		for _, key in ipairs(redis.call('KEYS', '*live*')) do sum = sum + redis.call('MEMORY', 'USAGE', key) end
		return sum`, nil).Int64()
}

func TestRemoveAllEndsGrantsAndKeepsOtherData(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	g := apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_KEY_PREFIX=app:")

	call(t, g, "POST", "/live/access", `{"about":"a","allow":["olive"]}`)
	call(t, g, "POST", "/live", `{"about":"a","message":1}`)
	call(t, g, "POST", "/notify", `{"userId":"olive","message":"kept"}`)

	err := live.RemoveAll(t.Context(), server.Client())
	if err != nil {
		t.Fatal(err)
	}

	if !open(t, g, "olive").watch("a").Denied || call(t, g, "GET", "/live?about=a", "").Seq != 0 {
		t.Error("live data is left")
	}
	if inbox := g.Backend("GET", "/users/olive/inbox", "").Body; !strings.Contains(inbox, "kept") {
		t.Errorf("the inbox: %s", inbox)
	}
}

// A Redis Cluster can lose a message without telling the subscriber. Here the denial is written without one.
func TestDenialThatANodeNeverHeardStopsUpdates(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	rdb := server.Client()
	g := apptest.Start(t, "REDIS_URL="+server.URL())

	call(t, g, "POST", "/live/access", `{"about":"a","allow":["ana","bo"]}`)
	ana, bo := open(t, g, "ana"), open(t, g, "bo")
	ana.watch("a")
	bo.watch("a")

	err := rdb.Eval(t.Context(), `redis.call('ZREM', KEYS[1], string.sub(redis.sha1hex('ana'), 1, 24))
		return redis.call('ZINCRBY', KEYS[1], 1, '!epoch')`, []string{"live:{/a}:grants"}).Err()
	if err != nil {
		t.Fatal(err)
	}

	seq := call(t, g, "POST", "/live", `{"about":"a","message":"secret"}`).Seq
	if got := ana.next("live"); !got.Denied {
		t.Errorf("the denied page got %+v", got)
	}
	if got := bo.next("live"); got.Seq != seq {
		t.Errorf("the other page got %+v", got)
	}
}

func TestNoUserIDNamesAResource(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t)
	call(t, g, "POST", "/live/access", `{"about":"a","allow":["ana"]}`)
	ana, impostor := open(t, g, "ana"), open(t, g, "!live:/a")
	ana.watch("a")

	call(t, g, "POST", "/live", `{"about":"a","message":"update"}`)
	call(t, g, "POST", "/notify", `{"userId":"!live:/a","message":"notification"}`)

	if got := impostor.next("notification"); string(got.Message) != `"notification"` {
		t.Errorf("the user got %+v", got)
	}
	if got := ana.next("live"); string(got.Message) != `"update"` {
		t.Errorf("the page got %+v", got)
	}
}
