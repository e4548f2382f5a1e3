package deploy

import (
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// eachProxy runs a test for each configuration that has one gateway. start returns the proxy's address.
func eachProxy(t *testing.T, test func(t *testing.T, start func(gateway string) string)) {
	t.Helper()
	for _, name := range append(slices.Sorted(maps.Keys(otherProxies)), "nginx") {
		t.Run(name, func(t *testing.T) {
			redistest.Require(t, name)
			test(t, func(gateway string) string {
				if name == "nginx" {
					return startSite(t, gateway).Addr
				}
				addr := redistest.FreeAddr(t)
				otherProxies[name](t, addr, gateway)
				return addr
			})
		})
	}
}

// Each publish comes on a new connection, as from a PHP backend, and many are in flight at once.
func TestProxiesReuseConnections(t *testing.T) {
	t.Parallel()
	const rounds, atOnce = 12, 16
	eachProxy(t, func(t *testing.T, start func(string) string) {
		var from record[string]
		var complete [rounds]chan struct{} // closed when all requests of a round have arrived
		for i := range complete {
			complete[i] = make(chan struct{})
		}
		var mu sync.Mutex
		addr := start(backend(t, func(_ http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPost {
				return
			}
			_, _ = io.Copy(io.Discard, r.Body)
			mu.Lock()
			n := len(from.all())
			from.add(r.RemoteAddr)
			mu.Unlock()
			if n%atOnce == atOnce-1 {
				close(complete[n/atOnce])
			}
			select {
			case <-complete[n/atOnce]:
			case <-r.Context().Done():
			}
		}))
		web := client(t, "127.0.0.1")
		for range rounds {
			var all sync.WaitGroup
			for range atOnce {
				all.Go(func() {
					resp, err := web.Post("http://"+addr+"/notify", "application/json", strings.NewReader("{}"))
					if err != nil {
						t.Error(err)
						return
					}
					_ = resp.Body.Close()
				})
			}
			if all.Wait(); t.Failed() {
				return
			}
		}
		// A proxy may respond before it has returned the connection to its pool.
		if conns := len(slices.Compact(slices.Sorted(slices.Values(from.all())))); len(from.all()) != rounds*atOnce || conns > rounds*atOnce/2 {
			t.Errorf("%d of %d requests arrived, on %d connections", len(from.all()), rounds*atOnce, conns)
		}
	})
}

// A proxy cannot tell whether a gateway that closes a reused connection has published.
func TestProxiesDoNotRetryAPublishOnAReusedConnection(t *testing.T) {
	t.Parallel()
	eachProxy(t, func(t *testing.T, start func(string) string) {
		var fatal record[string]
		addr := start(backend(t, func(_ http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); string(body) == "fatal" {
				fatal.add(r.RemoteAddr)
				panic(http.ErrAbortHandler)
			}
		}))
		web := client(t, "127.0.0.1")
		for range 8 {
			do(t, web, "POST", "http://"+addr+"/notify", "{}", nil)
		}
		if resp, err := web.Post("http://"+addr+"/notify", "text/plain", strings.NewReader("fatal")); err == nil {
			_ = resp.Body.Close()
		}
		if n := len(fatal.all()); n != 1 {
			t.Errorf("the publish reached the gateway %d times", n)
		}
	})
}

// The gateway reads a publisher's connection in another way, and a proxy reuses it for anything.
func TestStreamsOpenOnConnectionsThatHavePublished(t *testing.T) {
	t.Parallel()
	redis := redistest.Start(t)
	eachProxy(t, func(t *testing.T, start func(string) string) {
		g := gatewaytest.Start(t, patientSettings(redis.URL(), "HERALD_TRUSTED_PROXIES=127.0.0.1")...)
		s := &site{nginx: &nginx{Addr: start(g.Addr())}}
		publish := func() {
			for range 8 {
				if a := s.publish(t, `{"userId":"7","message":"m0"}`); a.Status != 200 {
					t.Fatalf("publish: %d %s", a.Status, a.Body)
				}
			}
		}
		publish()
		conn, status := s.join(t, client(t, "127.0.0.1"), "42", nil)
		if conn == nil {
			t.Fatalf("the upgrade gets %d", status)
		}
		publish()
		awaitEvents(t, s)
		if f := next(t, conn); string(f.Message) != `"m1"` {
			t.Errorf("got %s %s", f.Type, f.Message)
		}
		publish()
	})
}
