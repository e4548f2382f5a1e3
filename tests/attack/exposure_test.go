package attack

import (
	"io"
	"net/url"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// testExposure: the admin listener's paths exist there only, and no page of the operator's browser
// reaches them under a name of its own (DNS rebinding).
func testExposure(t *testing.T, g *target) {
	var rows []row
	for _, path := range []string{
		"/metrics", "/stats.json", "/log-level", "/debug/pprof/", "/debug/pprof/heap", "/debug/vars", "/admin", "/dashboard",
		"/notify/", "/NOTIFY", "/Health", "/health/", "/ws/", "/.env", "/.git/config", "/..", "/../metrics", "/%2e%2e/metrics",
		"/assets/..%2f..%2fgo.mod", "/assets/../../etc/passwd", "/%6eotify", "//notify", "/notify;a=b", "/notify%00", "/demo/login", "/sessions/current/..",
	} {
		rows = append(rows, row{path, g.get(path, gatewaytest.BearerKey), "404 not_found"})
	}
	g.try(t, append(rows,
		row{"GET for POST", g.get("/notify", gatewaytest.BearerKey), "405 method_not_allowed"},
		row{"TRACE", g.head("TRACE", "/notify", gatewaytest.BearerKey), "405 method_not_allowed"},
		row{"CONNECT", g.head("CONNECT", "127.0.0.1:22"), "404 not_found"},
		row{"as a proxy", g.get("http://169.254.169.254/latest/meta-data/"), "404 not_found"},
	))
	for _, path := range []string{"/user", "/explain.json"} { // which show what an operator has copied from somewhere
		a := g.For(t).Admin(path + "?user=" + url.QueryEscape("<script>pasted")) // not marker: the audit log names the user
		if strings.Contains(a.Body, "<script>pasted") || a.Header.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s repeats a tag: %.300s", path, a.Body)
		}
	}
	admin, _ := url.Parse(g.AdminURL)
	for _, r := range []row{
		{"its address", "Host: " + admin.Host, "200"},
		{"localhost", "Host: localhost", "200"},
		{"no name", "Host:", "421"},
		{"a name that was rebound", "Host: evil.example", "421"},
		{"a name like its address", "Host: 127.0.0.1.evil.example", "421"},
		{"a link on a page of another site", "Host: localhost\r\nSec-Fetch-Site: cross-site\r\nSec-Fetch-Dest: document", "200"},
		{"an image on a page of another site", "Host: localhost\r\nSec-Fetch-Site: cross-site\r\nSec-Fetch-Dest: image", "403"},
		{"a frame on a page of another port", "Host: localhost\r\nSec-Fetch-Site: same-site\r\nSec-Fetch-Dest: iframe", "403"},
	} {
		t.Run("admin listener, "+r.name, func(t *testing.T) {
			t.Parallel()
			conn, err := dial(admin.Host, "127.0.0.1", 0)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = conn.Close() }()
			_, _ = io.WriteString(conn, "GET /debug/pprof/cmdline HTTP/1.1\r\nConnection: close\r\n"+gatewaytest.BearerKey+"\r\n"+r.send+"\r\n\r\n")
			if b, err := io.ReadAll(conn); !strings.HasPrefix(string(b), "HTTP/1.1 "+r.want) {
				t.Errorf("%.200s %v, want %s", b, err, r.want)
			}
		})
	}
}

// testForwarded: what a client writes in the headers of proxies counts only if a trusted proxy
// passes it on.
func testForwarded(t *testing.T, g *target) {
	page := "Origin: https://app.example.com"
	described := []string{"X-Forwarded-Proto: https", "X-Forwarded-Host: app.example.com"}
	for _, r := range []struct {
		name, from string
		header     []string
		want       string
	}{
		{"from the proxy", proxy, described, "101"},
		{"from the proxy, as Forwarded", proxy, []string{"Forwarded: for=192.0.2.1;proto=https;host=app.example.com"}, "101"},
		{"from a client", "127.0.0.10", described, "403 origin_not_allowed"},
		{"from a client, as Forwarded", "127.0.0.10", []string{"Forwarded: proto=https;host=app.example.com"}, "403 origin_not_allowed"},
		{"from a client that names the proxy", "127.0.0.10", append([]string{"X-Forwarded-For: " + proxy, "X-Real-IP: " + proxy}, described...), "403 origin_not_allowed"},
		{"a host with a line of its own", proxy, []string{"X-Forwarded-Proto: https", "X-Forwarded-Host: app.example.com\tx"}, "403 origin_not_allowed"},
	} {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			request := g.upgrade("/ws", append([]string{g.alice.Cookie(), page}, r.header...)...)
			if got := g.answers(t, g.dialFrom(t, r.from), request); got != r.want {
				t.Errorf("%s, want %s", got, r.want)
			}
		})
	}
}

// testForbiddenAddresses: a user cannot make the gateway call an address of its own network.
func testForbiddenAddresses(t *testing.T, g *target) {
	subscribe := func(endpoint string) string {
		return g.send("POST", "/push/subscriptions", `{"endpoint":"`+endpoint+`","keys":{`+
			`"p256dh":"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4","auth":"BTBZMqHH6r4Tts7J_aSIgg"}}`, bearer("alice"))
	}
	rows := []row{{"a push service", subscribe("https://fcm.googleapis.com/fcm/send/abc"), "204"}}
	for _, endpoint := range []string{
		"http://fcm.googleapis.com/x", "https://127.0.0.1/", "https://localhost/", "https://[::1]/", "https://[::ffff:127.0.0.1]/", "https://0/", "https://2130706433/",
		"https://0x7f.1/", "https://169.254.169.254/latest/meta-data/", "https://10.0.0.1/", "https://redis:6379/", "https://127.0.0.1.nip.io/",
		"https://fcm.googleapis.com.evil.example/", "https://evil.example/fcm.googleapis.com", "https://fcm.googleapis.com@127.0.0.1/", "https://127.0.0.1#fcm.googleapis.com",
		"https://fcm.googleapis.com:6379/", "https://user:pass@fcm.googleapis.com/", "https://a.b.push.apple.com/", "https://push.apple.com/",
		"gopher://fcm.googleapis.com/", "file:///etc/passwd", "//fcm.googleapis.com/", "fcm.googleapis.com/x", "https://", "", "https://fcm.googleapis.com/\\r\\nX: y",
	} {
		rows = append(rows, row{endpoint, subscribe(endpoint), "400 bad_request"})
	}
	g.try(t, rows)
}

// testSecrets sends credentials along with every kind of bad request, and lines that would be the
// log's. No answer repeats them (see target.check), and neither do log and metrics.
func testSecrets(t *testing.T, g *target) {
	lines := func(path string) string {
		return "GET " + path + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\nAuthorization: Bearer " + marker + "\r\nCookie: sid=" + marker + "\r\nUser-Agent: " + marker + "\r\n"
	}
	post := strings.Replace(lines("/notify"), "GET", "POST", 1) + "Content-Type: application/json\r\n"
	g.try(t, []row{
		{"bad credentials", lines("/ws") + "\r\n", "401 unauthorized"},
		{"foreign Origin", lines("/ws") + "Origin: http://" + marker + "\r\n\r\n", "401 unauthorized"},
		{"unknown path", lines("/"+marker) + "\r\n", "404 not_found"},
		{"a line of the log in the path", lines("/%0a%7B%22level%22:%22ERROR%22,%22msg%22:%22"+marker+"%22%7D") + "\r\n", "404 not_found"},
		{"unknown method", strings.Replace(lines("/notify"), "GET", "BREW", 1) + "\r\n", "501 method_not_implemented"},
		{"wrong method", lines("/notify") + "\r\n", "405 method_not_allowed"},
		{"bad key", post + "Content-Length: 2\r\n\r\n{}", "401 unauthorized"},
		{"bad handle", strings.Replace(lines("/sessions/"+marker), "GET", "DELETE", 1) + "\r\n", "401 unauthorized"},
		{"colours of a terminal", lines("/ws") + "X: \x1b[31m" + marker + "\r\n\r\n", "400 bad_request"},
		{"malformed header", lines("/ws") + "no colon here\r\n\r\n", "400 bad_request"},
		{"space before a colon", lines("/ws") + "X : y\r\n\r\n", "400 bad_request"},
		{"not HTTP", marker + "\r\n\r\n", "400 bad_request"},
		{"a version to come", strings.Replace(lines("/ws"), "HTTP/1.1", "HTTP/9.9", 1) + "\r\n", "400 bad_request"},
		{"bad Content-Length", post + "Content-Length: " + marker + "\r\n\r\n", "400 bad_request"},
		{"bad chunk", post + "Transfer-Encoding: chunked\r\n\r\n" + marker + "\r\n", "400 bad_request"},
		{"body too large", post + "Content-Length: 2000000\r\n\r\n", "413 too_large"},
		{"head too large", lines("/ws") + "X: " + strings.Repeat(marker, 10_000) + "\r\n\r\n", "431 header_too_large"},
		{"a kind as a metric's label", g.notify(`{"userId":"` + marker + `","kind":"` + marker + `\"} 1 #","message":"` + marker + `"}`), "200"},
	})
	t.Cleanup(func() {
		if text := g.Admin("/metrics").Body + g.Admin("/stats.json").Body; strings.Contains(text, marker) {
			t.Error("the metrics repeat what a client sent")
		}
	})
}
