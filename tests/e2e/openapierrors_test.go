package e2e

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// refusal is a request that gets an error which the document shows among its components.
type refusal struct {
	response, example string
	answer            func() gatewaytest.Answer
}

// TestOpenAPIErrors gets each error that operations share, and compares it with its example.
func TestOpenAPIErrors(t *testing.T) {
	t.Parallel()
	done := map[string]bool{}
	for _, r := range refusals(t) {
		response := documented().Root.Child("components", "responses", r.response)
		a := r.answer()
		want, _ := response.Child("content", "application/problem+json", "examples", r.example, "value").Value.(map[string]any)
		var got, shown map[string]any
		a.Decode(t, &got)
		gatewaytest.Answer{Body: encode(t, want)}.Decode(t, &shown)
		delete(got, "retryAfter")
		delete(shown, "retryAfter")
		if !reflect.DeepEqual(got, shown) {
			t.Errorf("%s, %s: got %s, want %v", r.response, r.example, a.Body, want)
		}
		done[r.response+r.example] = true
	}
	responses := documented().Root.Child("components", "responses")
	for _, name := range responses.Names() {
		for _, example := range responses.Child(name, "content", "application/problem+json", "examples").Names() {
			if !done[name+example] {
				t.Errorf("the example %s of %s is not tried", example, name)
			}
		}
	}
}

// refusals returns the requests in an order in which none spoils the next.
func refusals(t *testing.T) []refusal {
	r := redistest.StartAlone(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), patientWithRedis, "HERALD_API_KEYS=backend:"+gatewaytest.Key+",other:0123456789abcdef-other:presence")...)
	busy := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), patientWithRedis, "HERALD_SESSION_FORMAT=json",
		"HERALD_PUBLISH_LIMIT=1/1h", "HERALD_CONNECT_RATE=1/1m", "HERALD_DRAIN_DELAY=1h")...)
	const one, later = `{"userId":"42","message":1}`, `{"userId":"42","message":1,"delay":3600}`
	backend := func(method, path, body string, header ...string) func() gatewaytest.Answer {
		return func() gatewaytest.Answer { return g.Backend(method, path, body, header...) }
	}
	browser := func(method, path, body string, header ...string) func() gatewaytest.Answer {
		return func() gatewaytest.Answer { return g.Do(method, path, body, header...) }
	}
	const key = "Idempotency-Key: k"
	running := func() gatewaytest.Answer {
		g.Backend("POST", "/notify", later, key)
		record := fmt.Sprintf("idempotency:backend:%x", sha256.Sum256([]byte("k")))
		rdb := r.Client()
		defer rdb.Close()
		rdb.HDel(t.Context(), record, "result")
		rdb.HSet(t.Context(), record, "until", "9999999999999")
		return g.Backend("POST", "/notify", later, key)
	}
	withoutWorkspace := func() gatewaytest.Answer {
		g.Backend("POST", "/notify", `{"userId":"42","about":"issue:1","workspace":"acme","message":1}`)

		return g.Backend("DELETE", "/notifications?about=issue:1", "")
	}
	twice := func(method, path, body string, header ...string) func() gatewaytest.Answer {
		return func() gatewaytest.Answer {
			busy.Do(method, path, body, header...)
			return busy.Do(method, path, body, header...)
		}
	}
	bob := g.CreateSession("bob")
	return []refusal{
		{"BadRequest", "bad_request", backend("POST", "/notify", `{"userId":"42"}`)},
		{"BadBrowserRequest", "two_users", browser("GET", "/inbox", "", bearer("alice"), bob.Cookie(), g.Origin())},
		{"Unauthorized", "unauthorized", browser("POST", "/notify", one, "Authorization: Bearer 0123456789abcdef")},
		{"InsufficientScope", "insufficient_scope", browser("POST", "/notify/batch", one, "Authorization: Bearer 0123456789abcdef-other")},
		{"ForeignOrigin", "origin_not_allowed", browser("POST", "/inbox/read", `{"upTo":1}`, bob.Cookie())},
		{"NotFound", "not_found", backend("DELETE", "/sessions/"+strings.Repeat("0", 64), "")},
		{"TooLarge", "too_large", backend("POST", "/notify", `{"userId":"42","message":`+text(64<<10+1)+`}`)},
		{"NotJSON", "unsupported_media_type", backend("POST", "/notify", one, "Content-Type: text/plain")},
		{"NotJSON", "unsupported_encoding", backend("POST", "/notify", one, "Content-Encoding: gzip")},
		{"PublishConflict", "idempotency_in_progress", running},
		{"IdempotencyMismatch", "idempotency_mismatch", backend("POST", "/notify", one, key)},
		{"WorkspaceRequired", "workspace_required", withoutWorkspace},
		{"PublishConflict", "schedule_full", backend("POST", "/notify/batch", `{"notifications":[`+strings.Repeat(later+",", 999)+later+`]}`)},
		{"OtherError", "method_not_allowed", browser("PUT", "/notify", "")},
		{"OtherError", "method_not_implemented", browser("BREW", "/notify", "")},
		{"OtherError", "header_too_large", browser("GET", "/health", "", "Cookie: "+strings.Repeat("x", 32<<10))},
		{"ForeignSessions", "foreign_sessions", func() gatewaytest.Answer { return busy.Backend("POST", "/sessions", `{"userId":"42"}`) }},
		{"RateLimited", "rate_limited", twice("POST", "/notify", one, gatewaytest.BearerKey)},
		{"Unavailable", "overloaded", twice("GET", "/ws", "", append([]string{bearer("42")}, upgrading...)...)},
		{"Unavailable", "draining", func() gatewaytest.Answer {
			busy.Terminate()
			busy.AwaitNotReady()
			return busy.Do(http.MethodGet, "/health/ready", "")
		}},
		{"Unavailable", "unavailable", func() gatewaytest.Answer {
			r.Kill()
			return g.Backend("POST", "/notify", one)
		}},
	}
}
