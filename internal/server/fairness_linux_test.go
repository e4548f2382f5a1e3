package server

import (
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
)

func TestOnlyPipelinedRequestsOfClientsAreSlowedDown(t *testing.T) {
	t.Parallel()
	const get = "GET /herald.js HTTP/1.1\r\nHost: x\r\n\r\n"
	for name, c := range map[string]struct {
		request           string
		together          int
		delayed, arrivals uint64
	}{
		"a browser":                {get, 1, 0, 6},
		"a client that pipelines":  {get, 3, 4, 6},
		"a user who pipelines":     {"GET /push/key HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer " + gatewaytest.UserToken("u") + "\r\n\r\n", 3, 4, 6},
		"a backend that pipelines": {plainRequest("u"), 3, 0, 1},
		"a guessed API key":        {strings.Replace(plainRequest("u"), secret, "fedcba9876543210", 1), 3, 4, 6},
	} {
		t.Run(name, func(t *testing.T) {
			h := newTestServer(t)
			before := h.Arrivals()
			b := newBackend(t, h)
			for range 6 / c.together {
				b.send(strings.Repeat(c.request, c.together))
				for range c.together {
					b.answer()
				}
			}
			if delayed, arrivals := h.Counters().Pipelined, h.Arrivals()-before; delayed != c.delayed || arrivals != c.arrivals {
				t.Errorf("%d answers delayed and %d arrivals, want %d and %d", delayed, arrivals, c.delayed, c.arrivals)
			}
		})
	}
}

func TestOrdinaryRequestsAreNotDelayed(t *testing.T) {
	for name, c := range map[string]struct {
		request, answer int
		pipelined       bool
		want            time.Duration
	}{
		"a browser loads a script": {2000, 100_000, false, 0},
		"the largest head":         {maxHead, 100, false, 8 * time.Millisecond},
		"pipelined, tiny":          {20, 20, true, time.Millisecond},
		"pipelined":                {1000, 4000, true, 20 * time.Millisecond},
		"pipelined, huge":          {20, 1 << 20, true, 100 * time.Millisecond},
	} {
		if got := answerDelay(c.request, c.answer, c.pipelined); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
