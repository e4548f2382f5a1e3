package server

import (
	"strings"
	"testing"
)

func TestOnlyPipelinedRequestsOfClientsAreSlowedDown(t *testing.T) {
	const get = "GET /herald.js HTTP/1.1\r\nHost: x\r\n\r\n"
	for name, c := range map[string]struct {
		request           string
		together          int
		delayed, arrivals uint64
	}{
		"a browser":                {get, 1, 0, 6},
		"a client that pipelines":  {get, 3, 4, 6},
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
