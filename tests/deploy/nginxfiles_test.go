package deploy

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// nginxFiles start each file for nginx in front of three nodes, with a value for worker_connections. They return
// the prefix of Herald's paths.
var nginxFiles = map[string]func(t *testing.T, nodes []string, connections int) (n *nginx, prefix string){
	"nginx-nodes.conf": func(t *testing.T, nodes []string, connections int) (*nginx, string) {
		return startInConfD(t, "nginx-nodes.conf", connections, nodeAddresses(nodes[0], nodes)...), "/herald"
	},
	"nginx-site.conf": func(t *testing.T, nodes []string, connections int) (*nginx, string) {
		return startInConfD(t, "nginx-site.conf", connections, "127.0.0.1:3000", nodes[0]), ""
	},
	"nginx.conf": func(t *testing.T, nodes []string, connections int) (*nginx, string) {
		return launchNginx(t, "nginx", func(n *nginx, dir string) string {
			return substitute(t, n.confFor(t, dir, nodes), []substitution{
				{"worker_processes auto;", "worker_processes 1;", 1},
				{"worker_connections 65536;", fmt.Sprintf("worker_connections %d;", connections), 1},
			})
		}), ""
	},
}

// startInConfD only copies a file, and leaves the limit on open files as it is.
func startInConfD(t *testing.T, file string, connections int, addresses ...string) *nginx {
	t.Helper()

	d := newDebianNginx(t)
	d.write("conf.d/herald.conf", read(t, "../../deploy/"+file))

	return d.start(append(addresses, "worker_connections 768;", fmt.Sprintf("worker_connections %d;", connections))...)
}

// openStream sends a request on a connection that stays open, and returns the status, or 0 without a response.
func openStream(t *testing.T, addr, request string, timeout time.Duration) (int, net.Conn) {
	t.Helper()

	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })

	_ = conn.SetDeadline(time.Now().Add(timeout))
	_, _ = io.WriteString(conn, request+"\r\n\r\n") // after a failure there is no response either

	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return 0, conn
	}

	return resp.StatusCode, conn
}

// streamingNode returns the address of a node that keeps the responses to requests with a token open.
func streamingNode(t *testing.T) string {
	return backend(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("token") {
			keepOpen(t, w, r)
		}
	})
}

// keepOpen sends the head of a response, and returns when the client has left or the test has ended.
func keepOpen(t *testing.T, w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Accel-Buffering", "no")
	_ = http.NewResponseController(w).Flush()

	select {
	case <-r.Context().Done():
	case <-t.Context().Done():
	}
}

// A stream needs two connections. So nginx runs out of them either when it accepts a client or when it connects to a
// node, depending on whether its limit is even. With a high limit, it runs out of files.
func TestIntegrationNginxLogsItsLimitWithoutTokens(t *testing.T) {
	t.Parallel()

	for file, start := range nginxFiles {
		limits := map[int]string{40: "worker_connections are not enough", 41: "worker_connections are not enough"}
		if file != "nginx.conf" {
			limits[4096] = "open files"
		}

		for limit, want := range limits {
			for _, path := range []string{"/ws", "/events", "/inbox"} {
				t.Run(fmt.Sprint(file, " ", limit, path), func(t *testing.T) {
					node := streamingNode(t)
					n, prefix := start(t, []string{node, node, node}, limit)
					request := "GET " + prefix + path + "?token=secret HTTP/1.1\r\nHost: a\r\nReferer: http://a/?token=secret"

					// Without a free file nginx leaves a client waiting, so only the log tells that it is full.
					await.True(t, "the error log has "+want, func() bool {
						for range 1 + limit/100 {
							if status, _ := openStream(t, n.Addr, request, time.Second); status != http.StatusOK {
								break
							}
						}

						return strings.Contains(read(t, n.errorLog), want)
					})

					if log := read(t, n.errorLog) + read(t, n.accessLog); strings.Contains(log, "secret") {
						t.Errorf("a token is in nginx's logs:\n%s", log)
					}
				})
			}
		}
	}
}

// hangingNode returns the address of a node for which the kernel accepts connections, as after SIGSTOP.
func hangingNode(t *testing.T) string {
	t.Helper()

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })

	return listener.Addr().String()
}

// Each kind of request is alone here, so that none profits from what nginx has learned from another.
func TestIntegrationNginxAvoidsAHangingNode(t *testing.T) {
	t.Parallel()

	for _, file := range []string{"nginx-nodes.conf", "nginx.conf"} {
		for target, allowed := range map[string]int{"/ws?token=a": 3, "/events?token=a": 0, "/poll?token=a": 0, "/inbox": 1} {
			t.Run(file+target, func(t *testing.T) {
				t.Parallel()
				n, prefix := nginxFiles[file](t, []string{streamingNode(t), streamingNode(t), hangingNode(t)}, 768)

				timeout := helloTimeout
				if allowed == 0 {
					timeout = patience
				}

				for served, failed := 0, 0; served < 5; {
					status, conn := openStream(t, n.Addr, "GET "+prefix+target+" HTTP/1.1\r\nHost: a", timeout)
					if status == http.StatusOK {
						served++
						continue
					}

					_ = conn.Close()
					failed++
					if failed > allowed {
						t.Fatalf("%d requests were served, and %d were not, the last with status %d", served, failed, status)
					}
				}
			})
		}
	}
}

// An HTTP/3 request has no Host header, and the nginx of Debian and conda-forge is built without HTTP/3. An HTTP/1.0
// request with a whole URL leaves nginx in the same state: it knows the host, and $http_host is empty.
func TestNginxPassesTheHostOfARequestWithoutAHostHeader(t *testing.T) {
	t.Parallel()
	redistest.Require(t, "nginx")
	g := gatewaytest.Start(t, patientSettings(redistest.Start(t).URL(), "HERALD_TRUSTED_PROXIES=127.0.0.1")...)

	for file, start := range nginxFiles {
		t.Run(file, func(t *testing.T) {
			n, prefix := start(t, []string{g.Addr(), g.Addr(), g.Addr()}, 768)
			_, port, _ := net.SplitHostPort(n.Addr)
			site := "http://app.example:" + port

			for origin, want := range map[string]int{site: http.StatusOK, "http://app.example": http.StatusForbidden} {
				for _, path := range []string{"/inbox", "/events"} {
					request := "GET " + site + prefix + path + " HTTP/1.0\r\nOrigin: " + origin + "\r\n" + g.For(t).CreateSession("42").Cookie()
					if status, _ := openStream(t, n.Addr, request, patience); status != want {
						t.Errorf("%s from %s: %d, want %d", path, origin, status, want)
					}
				}
			}
		})
	}
}

// The health check before an event stream or a poll must change neither the request nor a node's refusal.
func TestNginxPassesStreamsOnWhenNoNodeIsReady(t *testing.T) {
	t.Parallel()

	node := backend(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = fmt.Fprintf(w, "%s %s %s", r.Method, r.RequestURI, body)
	})

	for file, start := range nginxFiles {
		t.Run(file, func(t *testing.T) {
			n, prefix := start(t, []string{node, node, node}, 768)

			for _, target := range []string{"/events?since=1&a=%2F", "/poll?wait=0"} {
				a := do(t, client(t, "127.0.0.1"), "POST", n.URL()+prefix+target, "watches", nil)
				if want := "POST " + target + " watches"; a.Status != http.StatusServiceUnavailable || a.Body != want {
					t.Errorf("got %d %s, want 503 %s", a.Status, a.Body, want)
				}
			}
		})
	}
}

func TestNginxEndsClosedStreams(t *testing.T) {
	t.Parallel()

	for file, start := range nginxFiles {
		for _, path := range []string{"/events", "/poll"} {
			t.Run(file+path, func(t *testing.T) {
				var ended atomic.Bool
				node := backend(t, func(w http.ResponseWriter, r *http.Request) {
					if r.URL.Path == path {
						keepOpen(t, w, r)
						ended.Store(true)
					}
				})
				n, prefix := start(t, []string{node, node, node}, 768)

				_, conn := openStream(t, n.Addr, "GET "+prefix+path+" HTTP/1.1\r\nHost: a", patience)
				_ = conn.Close()

				await.True(t, "nginx has ended the stream", ended.Load)
			})
		}
	}
}

// Debian's nginx.conf turns gzip on, and has a line for JSON that many sites enable.
func TestNginxCompressesNoInbox(t *testing.T) {
	t.Parallel()
	redistest.Require(t, "nginx")
	g := gatewaytest.Start(t, patientSettings(redistest.Start(t).URL())...)
	g.Publish("42", `"`+strings.Repeat("x", 4000)+`"`)

	for file, c := range map[string]struct {
		prefix    string
		addresses []string
	}{
		"nginx-nodes.conf": {"/herald", nodeAddresses(g.Addr(), []string{g.Addr(), g.Addr(), g.Addr()})},
		"nginx-site.conf":  {"", []string{"127.0.0.1:3000", g.Addr()}},
	} {
		t.Run(file, func(t *testing.T) {
			n := startInConfD(t, file, 768, append(c.addresses, "# gzip_types", "gzip_types")...)
			header := http.Header{"Accept-Encoding": {"gzip"}, "Authorization": {"Bearer " + gatewaytest.UserToken("42")}}

			for _, path := range []string{"/inbox", "/poll?wait=0&since=0"} {
				response := do(t, client(t, "127.0.0.1"), "GET", n.URL()+c.prefix+path, "", header)
				if !strings.Contains(response.Body, strings.Repeat("x", 4000)) {
					t.Errorf("%s has no plain message: %.100q", path, response.Body)
				}
			}
		})
	}
}
