package e2e

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/redistest"
)

// startFlask runs flaskapp with the manual's code. sessions is "cookie" or "server".
func startFlask(t *testing.T, sessions string) *realApp {
	python := redistest.Require(t, "/usr/bin/python3")

	_, err := os.Stat("/usr/lib/python3/dist-packages/flask_login")
	if err != nil {
		redistest.Missing(t, "python3-flask-login is not installed: run `make deps`")
	}

	own, err := os.ReadFile("flaskapp/app.py")
	if err != nil {
		t.Fatal(err)
	}

	in := integrationIn(t, "login-cookies.md", "Flask-Login")

	return startRealApp(t, exec.Command(python, "-c", string(own)+in.files["app.py"]+"serve()", sessions), in)
}

// behindShippedNginx returns the address of deploy/nginx-nodes.conf in front of an app and its gateway.
func behindShippedNginx(t *testing.T, a *realApp) string {
	shipped, err := os.ReadFile("../../deploy/nginx-nodes.conf")
	if err != nil {
		t.Fatal(err)
	}

	addr := redistest.FreeAddr(t)
	conf := strings.NewReplacer(
		"127.0.0.1:8080", addr, "127.0.0.1:4000", strings.TrimPrefix(a.url, "http://"), "/var/log/nginx", t.TempDir(),
	).Replace(string(shipped))
	runNginx(t, addr, regexp.MustCompile(`127\.0\.0\.1:370\d\b`).ReplaceAllString(conf, a.g.Addr()))

	return addr
}

func TestIntegrationLoginOfFlask(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		sessions string
		nginx    bool
	}{{"cookie", false}, {"server", false}, {"server", true}} {
		t.Run(fmt.Sprint(c.sessions, "-nginx-", c.nginx), func(t *testing.T) {
			t.Parallel()
			a := startFlask(t, c.sessions)

			// The browser has another address than the gateway and nginx.
			browser := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
			a.transport = &http.Transport{DialContext: browser.DialContext}

			const agent = "Mozilla/5.0 (X11; Linux x86_64) Fuchs/1.0 (größer)"
			a.header.Set("User-Agent", agent)

			gateway, path := a.g.Addr(), "/ws"
			if c.nginx {
				gateway, path = behindShippedNginx(t, a), "/herald/ws"
				a.url = "http://" + gateway
			}

			a.post("/login", "{}")

			conn, err := browser.Dial("tcp", gateway)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()

			header := []string{a.cookie(), appPage, "User-Agent: " + agent, "X-Forwarded-For: 127.9.9.9"} // the last one is forged
			s, err := upgrade(conn, gateway, dialOptions{path: path, header: header})
			if err != nil {
				t.Fatal(err)
			}

			s.expect(t, "hello")
			a.expectSessionsUntouched(a.awaitChecks)
			a.g.Publish("ana", `{"text":"hello"}`)
			s.expect(t, "notification")

			userID := a.post("/me", "{}")
			if userID != "ana" {
				t.Fatalf("after the gateway's checks, the app's user is %q", userID)
			}

			if c.sessions == "server" { // a copy of Flask's own cookie stays valid
				a.post("/logout", "{}")
				s.expectClose(t, 4001)
			}
		})
	}
}
