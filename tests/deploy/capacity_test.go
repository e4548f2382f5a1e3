package deploy

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"syscall"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// installation is a file of deploy/, installed as its guide says.
type installation struct {
	nodes int

	// start returns Herald's URL behind the proxy, and the app's, if the proxy also serves the app.
	start func(t *testing.T, app string, nodes []string) (heraldURL, appURL string)
}

var installations = map[string]installation{
	"nginx-nodes.conf": {3, func(t *testing.T, app string, nodes []string) (string, string) {
		d := newDebianNginx(t)
		d.follow("real-time.md")
		n := d.start(nodeAddresses(app, nodes)...)

		return n.URL() + "/herald", n.URL()
	}},
	"nginx-site.conf": {1, func(t *testing.T, app string, nodes []string) (string, string) {
		site := redistest.FreeAddr(t)
		d := newDebianNginx(t)
		d.write("conf.d/app.conf", "server { listen "+site+"; location / { proxy_pass http://"+app+"; } }")
		d.follow("proxies.md")

		return d.start("127.0.0.1:3000", nodes[0]).URL(), "http://" + site
	}},
	"nginx.conf": {3, func(t *testing.T, _ string, nodes []string) (string, string) {
		return startNginx(t, nodes...).URL(), "" // Compose sets its limit on open files
	}},
	"haproxy.cfg": {3, otherProxy(startHAProxy)},
	"Caddyfile":   {3, otherProxy(startCaddy)},
	"traefik.yml": {3, otherProxy(startTraefik)},
}

func otherProxy(start proxyStarter) func(*testing.T, string, []string) (string, string) {
	return func(t *testing.T, _ string, nodes []string) (string, string) {
		addr := redistest.FreeAddr(t)
		start(t, addr, nodes...)

		return "http://" + addr, ""
	}
}

// This test runs alone, and one file at a time. Each file needs thousands of ports and open files, and so many
// connects would delay the clients of other tests.
func TestIntegrationProxiesServe3000PagesWhileANodeHangs(t *testing.T) {
	for _, file := range slices.Sorted(maps.Keys(installations)) {
		t.Run(file, func(t *testing.T) {
			requireOpenFiles(t, 16384)
			settings := patientSettings(redistest.Start(t).URL(), "HERALD_TRUSTED_PROXIES=127.0.0.1")

			var nodes []*gatewaytest.Gateway
			var addrs []string
			for range installations[file].nodes {
				g := gatewaytest.Start(t, settings...)
				nodes, addrs = append(nodes, g), append(addrs, g.Addr())
			}

			app := backend(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "the app") })
			heraldURL, appURL := installations[file].start(t, app, addrs)
			expectApp := func() {
				t.Helper()
				if appURL == "" {
					return
				}
				if a := do(t, client(t, "127.0.0.1"), "GET", appURL, "", nil); a.Body != "the app" {
					t.Fatalf("the app's visitors get %d %s", a.Status, a.Body)
				}
			}

			pages := openPages(t, heraldURL)
			expectApp()

			if nodes[0].Metric("herald_connections") == 0 {
				t.Fatal("the node that is going to hang has no pages")
			}
			nodes[0].Pause()
			expectApp()

			if len(nodes) == 1 {
				nodes[0].Continue()
			}

			pages.notifyAll(t)
			pages.awaitNotification(t)
			expectApp()
		})
	}
}

func requireOpenFiles(t *testing.T, count uint64) {
	t.Helper()

	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil || limit.Max < count {
		redistest.Missing(t, fmt.Sprint("the hard limit on open files is below ", count))
	}
}
