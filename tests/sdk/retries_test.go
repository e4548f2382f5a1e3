package sdk_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/redistest"
)

func cutResponses(s *scene) {
	s.proxy.CutReplies(5)
	users, messages := names("cut", 20), names("", 10)
	var senders sync.WaitGroup
	for _, user := range users {
		senders.Go(func() {
			for _, message := range messages {
				if r := s.try("notify", to(user, message)); r.Error != nil || (value{s.T, r.Result}).at("id").v == nil {
					s.Errorf("%v", r)
				}
			}
		})
	}
	senders.Wait()
	for _, user := range users {
		s.stored(user).is(messages)
	}
	requests := s.sent(-1)
	if keys := s.keysOf(requests); keys != 200 || len(requests) < 220 {
		s.Errorf("%d requests with %d keys", len(requests), keys)
	}
}

// keysOf counts the idempotency keys, each of which must stay with its bytes.
func (s *scene) keysOf(requests []request) int {
	s.Helper()
	bodies := map[string]string{}
	for _, r := range requests {
		if first, seen := bodies[r.key()]; r.key() == "" || seen && first != r.body {
			s.Errorf("the key %q has %s and %s", r.key(), first, r.body)
		}
		bodies[r.key()] = r.body
	}
	return len(bodies)
}

func cutChunks(s *scene) {
	s.proxy.CutReplies(5)
	s.client["chunkSize"] = 2
	users := names("cutchunk", 60)
	s.ok("notify", obj{"userIds": users, "message": 1}).at("results.*.userId").is(users)
	for _, user := range users {
		s.stored(user).is(list{1})
	}
	if requests := s.sent(-1); s.keysOf(requests) != 30 || len(requests) == 30 {
		s.Errorf("%d requests", len(requests))
	}
}

func temporaryFailures(s *scene) {
	cutJSON := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprint(w, `{"ok":tr`)
	}
	for _, failure := range []http.HandlerFunc{
		problem(408, "timeout"), problem(409, "idempotency_in_progress"), problem(429, "backlog_full"), problem(502, ""),
		problem(503, "unconfirmed"), problem(504, ""), problem(503, "draining", "Retry-After", "soon"), cutJSON,
	} {
		s.stub(failure)
		s.ok("notify", to("temporary", 1))
		if s.keysOf(s.sent(2)) != 1 {
			s.Error("the retry has another key")
		}
	}
	s.stored("temporary").is(slices.Repeat(list{1}, 8))

	for code, status := range map[string]int{"schedule_full": 409, "internal": 500} {
		s.stub(problem(status, code))
		s.fails(code, "notify", to("temporary", 2)).is(obj{"status": status, "retryable": false})
		s.sent(1)
	}

	s.stub(slices.Repeat([]http.HandlerFunc{problem(503, "unavailable")}, 100)...)
	s.client["retryFor"] = 0
	s.fails("unavailable", "notify", to("temporary", 2)).is(obj{"retryable": true, "idempotencyKey": s.sent(1)[0].key()})
	s.client["retryFor"] = 1
	s.fails("unavailable", "notify", to("temporary", 2))
	if n := len(s.sent(-1)); n > 5 { // at least 50, 100, 200 and 400 ms apart
		s.Errorf("%d attempts within a second", n)
	}
}

func retryAfter(s *scene) {
	s.stub(problem(429, "rate_limited", "Retry-After", "1"))
	s.ok("notify", to("later", 1))
	if r := s.sent(2); r[1].at.Before(r[0].at.Add(time.Second)) {
		s.Error("the retry came before Retry-After")
	}

	s.stub(problem(503, "", "Retry-After", time.Now().Add(time.Hour).UTC().Format(http.TimeFormat)))
	if wait, _ := s.fails("unexpected_response", "getPresence", "later").at("retryAfter").v.(float64); wait < 3000 || wait > 3600 {
		s.Errorf("an hour ahead is %v s", wait)
	}
	s.sent(1)

	// By default a request waits out the publish limit's minute, but not an outage of that length.
	delete(s.client, "retryFor")
	s.stub(problem(503, "overloaded", "Retry-After", "60"))
	s.fails("overloaded", "notify", to("later", 2)).is(obj{"retryAfter": 60})
	s.sent(1)
	s.stub(problem(429, "rate_limited", "Retry-After", "60"))
	s.cancelWhen(func() bool { return s.count() == 1 && s.idle() }, func() { s.fails("cancelled", "notify", to("later", 2)) })
}

// idle makes a round trip through the SDK, after which it has usually read earlier responses.
func (s *scene) idle() bool {
	return s.drive(s.Context(), call{Client: s.client, Method: "getPresence", Args: list{"idle"}, Options: obj{}}).Error == nil
}

// cancelWhen cancels the calls that run makes once the condition holds.
func (s *scene) cancelWhen(condition func() bool, run func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var waiting sync.WaitGroup
	defer func() { cancel(); waiting.Wait(); s.ctx = s.Context() }()
	waiting.Go(func() {
		await.Within(2*time.Minute, func() bool { return ctx.Err() != nil || condition() })
		cancel()
	})
	s.ctx = ctx
	run()
}

func overTheLimit(s *scene) {
	s.use(redistest.Start(s.T).URL(), "HERALD_PUBLISH_LIMIT=5/1h")
	users := names("limited", 6)
	n := obj{"userIds": users, "message": 1}
	s.client["retryFor"] = 7200
	s.fails("rate_limited", "notify", n).is(obj{"status": 429, "retryable": false, "retryAfter": nil}).at("detail").says("; lower ")
	s.fails("rate_limited", "notifyBatch", list{n}).is(obj{"retryable": false}).at("detail").says("at most 5 recipients")
	s.sent(2)

	s.client["retryFor"], s.client["chunkSize"] = 60, 4
	err := s.fails("rate_limited", "notify", n).is(obj{"retryable": true, "partial": obj{"ok": false}})
	err.at("partial.results.*.userId").is(users[:4])
	if wait, _ := err.at("retryAfter").v.(float64); wait < 3000 {
		s.Errorf("retryAfter is %v", wait)
	}
	s.sent(2)
}

func silentGateway(s *scene) {
	s.proxy.Blackhole(faultproxy.Both)
	s.client["timeout"], s.client["retryFor"] = 0.1, 0
	s.fails("network", "notify", to("silent", 1)).is(obj{"status": 0, "retryable": true})
}

func cancellation(s *scene) {
	s.client["retryFor"], s.client["chunkSize"] = 7200, 1
	served := func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprint(w, `{"ok":true,"results":[{"userId":"a","ok":true}]}`)
	}
	s.stub(served, problem(503, "overloaded", "Retry-After", "3600"))
	s.cancelWhen(func() bool { return s.count() == 2 }, func() {
		s.fails("cancelled", "notify", obj{"userIds": list{"a", "b"}, "message": 1}).
			is(obj{"idempotencyKey": s.sent(2)[0].key(), "partial": obj{"ok": false, "results": list{obj{"userId": "a"}}}})
	})
}

func safeRepeats(s *scene) {
	s.stub(problem(503, "unavailable"))
	s.fails("unavailable", "createSession", "safe", nil)
	s.sent(1)
	s.stub(problem(429, "rate_limited"))
	s.ok("createSession", "safe", nil)
	s.sent(2)
	s.stub(problem(504, ""))
	s.ok("recallNotification", "safe", 1)
	s.stub(problem(429, "rate_limited"))
	s.fails("not_found", "recallNotification", "safe", 1)
	s.sent(4)

	// A request that found no listener is retried: only a retry is still there to be cancelled.
	closed := faultproxy.Start(s.T, s.proxy.Addr)
	closed.Refuse()
	refused := obj{"url": "http://" + closed.Addr, "apiKey": "k", "retryFor": 0.3}
	s.client = obj{"url": refused["url"], "apiKey": "k", "retryFor": 7200}
	s.cancelWhen(func() bool {
		return s.drive(s.Context(), call{Client: refused, Method: "getPresence", Args: list{"safe"}, Options: obj{}}).Error != nil
	}, func() { s.fails("cancelled", "createSession", "safe", nil) })
}

// lostResponses begins each case on a reused connection, where HTTP clients may repeat a request by
// themselves.
func lostResponses(s *scene) {
	if s.language == "Deno" {
		s.Skip("Deno's fetch does repeat it, as web/client/src/server/transport.ts says")
	}
	s.ok("getPresence", "lost")
	s.proxy.DropReplies(1, "HTTP/1.1 201")
	s.fails("network", "createSession", "lost", nil)
	handle := s.ok("listSessions", "lost").is(list{obj{}}).at("0.handle").v
	s.sent(3)

	s.proxy.DropReplies(1, "HTTP/1.1 200")
	s.ok("revokeSession", handle)
	s.sent(2)
	s.fails("not_found", "revokeSession", handle)
}

func redirects(s *scene) {
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { s.Error("a redirect was followed") }))
	defer elsewhere.Close()
	for _, status := range []int{301, 302, 303, 307, 308} {
		s.stub(problem(status, "", "Location", elsewhere.URL), problem(status, "", "Location", elsewhere.URL))
		s.fails("unexpected_response", "notify", to("redirected", 1)).is(obj{"status": status, "retryable": false})
		s.fails("unexpected_response", "getPresence", "redirected")
		s.sent(2)
	}
}

func shardDown(s *scene) {
	cluster := redistest.StartCluster(s.T, 3, false)
	s.use(cluster.URL())
	users, down := names("shard", 12), cluster.Primaries[1]
	var results list
	for _, user := range users {
		result := obj{"userId": user, "ok": true, "error": nil}
		if cluster.Owner("user:{"+user+"}:log") == down {
			result["ok"], result["error"] = false, "unavailable"
		}
		results = append(results, result)
	}
	one, batch := obj{"userIds": users, "message": "one"}, list{obj{"userIds": users, "message": "batch"}}
	down.Kill()

	s.client["retryFor"] = 0
	var err value
	await.True(s.T, "the other shards serve", func() bool { // on a busy machine they may miss a deadline
		err = value{s.T, s.try("notify", one, with{"idempotencyKey": "one"}).Error}
		return contains(err.at("partial").v, obj{"ok": false, "results": results})
	})
	err.is(obj{"code": "unavailable", "status": 200, "retryable": true, "idempotencyKey": "one"})
	s.ok("queryPresence", users).says("error:unavailable")

	// The batch is retried until the shard is back.
	s.sent(-1)
	s.client["retryFor"] = 120
	replied := make(chan reply, 1)
	go func() { replied <- s.try("notifyBatch", batch) }()
	await.True(s.T, "a retry", func() bool { return s.count() >= 2 })
	down.Restart()
	r := <-replied
	if r.Error != nil {
		s.Fatal(r.Error)
	}
	value{s.T, r.Result}.at("results.0.results.*.ok").is(slices.Repeat(list{true}, len(users)))
	if s.keysOf(s.sent(-1)) != 1 {
		s.Error("the retries have several keys")
	}

	s.ok("notify", one, with{"idempotencyKey": "one"}).is(obj{"ok": true})
	for i, user := range users {
		want := list{"one", "batch"}
		if results[i].(obj)["ok"] == false {
			slices.Reverse(want)
		}
		s.stored(user).is(want)
	}
}
