package transport

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyRequestsThatAreCostlyToParseAreReadSlowly(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		reads                  int
		network, parsing, want time.Duration // the first two for each read
	}{
		"a TLS handshake":             {4, ms, 5 * ms, 0},
		"a large body on a slow line": {700, 10 * ms, time.Microsecond, 0},
		"a head that is parsed again": {109, 0, ms / 4, 500 * ms},
		"a process that was paused":   {6, 0, time.Second, 20 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			var p pacer
			var paused time.Duration
			for range c.reads {
				began := time.Now()
				p.beforeRead()
				paused += time.Since(began)
				time.Sleep(c.network)
				p.afterRead(true)
				time.Sleep(c.parsing)
			}
			if paused != c.want {
				t.Errorf("%s: pauses of %v, want %v", name, paused, c.want)
			}
		})
	}
}

func TestRequestsAsLargeAsTheBufferCountAsPipelined(t *testing.T) {
	a, _ := accept(t, listen(t, "127.0.0.1:0"), "111222333")
	for i, want := range []bool{false, true} {
		if _, err := a.Read(make([]byte, 3)); err != nil || EndRequest(a) != want {
			t.Fatalf("request %d: %v; want pipelined to be %v", i, err, want)
		}
	}
}
