package server

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"herald/auth"
	"herald/internal/testing/await"
	"herald/limiter"
)

// A revoked API key must not publish on the connections that it has.
func TestABusyBackendNeedsItsKeyForEveryRequest(t *testing.T) {
	h := newTestServer(t)
	b := busyBackend(t, h)
	b.published(plainRequest("u"))
	keys, err := auth.ParseAPIKeys([]string{"other:fedcba9876543210"})
	if err != nil {
		t.Fatal(err)
	}
	h.Auth.SetKeys(keys)
	b.send(plainRequest("u"))
	if resp, body := b.answer(); resp.StatusCode != 401 {
		t.Errorf("%d %s", resp.StatusCode, body)
	}
}

var varying = regexp.MustCompile(`Date: .*|[0-9]+`)

// raw returns an answer as it was sent, apart from its numbers and date.
func (b *backend) raw() string {
	b.t.Helper()
	var head strings.Builder
	length := 0
	for !strings.HasSuffix(head.String(), "\r\n\r\n") {
		line, err := b.in.ReadString('\n')
		if err != nil {
			b.t.Fatal(err)
		}
		_, _ = fmt.Sscanf(line, "Content-Length: %d", &length)
		head.WriteString(line)
	}
	body := make([]byte, length)
	if _, err := io.ReadFull(b.in, body); err != nil {
		b.t.Fatal(err)
	}
	return varying.ReplaceAllString(head.String()+string(body), "0")
}

// The answers to busy backends have one form, however they are made.
func TestAnswersAreThoseOfFasthttpByteForByte(t *testing.T) {
	for name, limit := range map[string]limiter.Limit{"unlimited": {}, "limited": {N: 31, Per: time.Hour}} {
		t.Run(name, func(t *testing.T) {
			h := newTestServer(t, func(p *testOptions) { p.publishes = limit })
			busy, denied := busyBackend(t, h), 0
			for n := range 16 {
				text := plainRequest("u")
				if n%4 == 1 {
					text = request("", `{"userId":"v","ephemeral":true,"message":"`+strings.Repeat("x", n)+`"}`)
				}
				fresh := newBackend(t, h)
				fresh.send(text)
				busy.send(text)
				want, got := fresh.raw(), busy.raw()
				if got != want {
					t.Fatalf("%q\nwant %q", got, want)
				}
				denied += strings.Count(got, "Retry-After")
			}
			if h.bulkReturned() > 0 || denied > 0 != (limit.N > 0) {
				t.Errorf("returned: %d, denied: %d", h.bulkReturned(), denied)
			}
			_ = busy.conn.Close()
			await.True(t, "the connection has ended", func() bool { return h.inBulk() == 0 })
		})
	}
}

// A retry may arrive on another connection, which fasthttp serves.
func TestAKeyMeansTheSameOnEveryConnection(t *testing.T) {
	h := newTestServer(t)
	busy := busyBackend(t, h)
	keyed := func(key, message string) string {
		return request("Idempotency-Key: "+key+"\r\n", `{"userId":"u","message":`+message+`}`)
	}
	for key, order := range map[string][2]*backend{"a": {busy, newBackend(t, h)}, "b": {newBackend(t, h), busy}} {
		order[0].send(keyed(key, "1"))
		_, first := order[0].answer()
		order[1].send(keyed(key, "1"))
		if resp, again := order[1].answer(); again != first || resp.Header.Get("Idempotency-Replay") != "true" {
			t.Errorf("key %s: first %s, then %d %s", key, first, resp.StatusCode, again)
		}
		busy.send(keyed(key, "2"))
		if resp, body := busy.answer(); resp.StatusCode != 422 {
			t.Errorf("key %s with another body: %d %s", key, resp.StatusCode, body)
		}
	}
	if n := h.bulkReturned(); n != 0 {
		t.Errorf("%d connections have left the event loop", n)
	}
}
