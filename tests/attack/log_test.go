package attack

import (
	"encoding/json"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// TestRequestLog: each request gets one line with its true status and address. The request log turns
// the bulk paths off, so the gateways of TestAttacks run without it.
func TestRequestLog(t *testing.T) {
	inBothModes(t, func(t *testing.T, mode string) {
		for _, format := range []string{"json", "text"} {
			t.Run(format, func(t *testing.T) {
				g := newTarget(t, mode, "HERALD_LOG_REQUESTS=on", "HERALD_LOG_FORMAT="+format)
				for i, r := range logInjections(g) {
					t.Run(r.name, func(t *testing.T) {
						conn := g.dial(t)
						if got := g.answers(t, conn, r.send); got != r.want {
							t.Errorf("answered %q, want %q", got, r.want)
						}
						g.flushLog(t, i)
						client := conn.LocalAddr().(*net.TCPAddr).IP.String()
						if got := g.loggedStatuses(format, client); !slices.Equal(got, []string{r.want[:3]}) {
							t.Errorf("logged %q, want one line with %.3s", got, r.want)
						}
					})
				}
				g.checkLog(t, format)
			})
		}
	})
}

// logInjections have the marker everywhere but in the path, which is logged.
func logInjections(g *target) []row {
	secrets := []string{"Authorization: Bearer " + marker, "Cookie: sid=" + marker, "User-Agent: " + marker, "Referer: /?token=" + marker, "traceparent: " + marker}
	rows := []row{
		{"raw controls of Unicode", g.get("/\u009b31m\u0085\u202e"), "404 not_found"},
		{"an escape in the method", g.head("G\x1b[31mET", "/"), "400 bad_request"},
		{"an unknown method", g.head("BREW", "/", secrets...), "501 method_not_implemented"},
		{"a password in the target", g.get("http://user:" + marker + "@x/y"), "400 bad_request"}, // RFC 9110, 4.2.4
		{"a secret in a fragment", g.get("/x#token=" + marker), "404 not_found"},
		{"a forged address", g.get("/x", "X-Forwarded-For: 192.0.2.1"), "404 not_found"},
		{"a bad token", g.upgrade("/ws?token=" + marker), "401 unauthorized"},
		{"a WebSocket", g.upgrade("/ws", g.alice.Cookie(), g.own), "101"},
		{"an event stream", g.get("/events?x="+marker, g.bob.Cookie(), g.own), "200"},
		{"a notification", g.notify(`{"userId":"carol","message":"` + marker + `"}`), "200"},
		{"not HTTP", marker + "\r\n\r\n", "400 bad_request"},
		{"a malformed header", g.get("/", "X: \x1b[31m"+marker), "400 bad_request"},
		{"a head too large", g.get("/", "X: "+strings.Repeat(marker, 6000)), "431 header_too_large"},
		{"a body too large", g.head("POST", "/notify", gatewaytest.BearerKey, "Content-Length: 2000000"), "413 too_large"},
	}
	for name, path := range map[string]string{
		"a line of JSON":          "\n" + `{"time":"0","level":"ERROR","msg":"forged"}` + "\n",
		"a line of text":          "\ntime=0 level=ERROR msg=forged\n",
		"a field of JSON":         `","msg":"forged`,
		"a field of text":         ` msg=forged`,
		"a quoted field of text":  `\" msg="forged`,
		"a carriage return":       "\rx",
		"NUL and backspace":       "\x00\b",
		"DEL":                     "\x7f",
		"escapes of a terminal":   "\x1b[2J\x1b]0;x\a\u009b2J",
		"line breaks of Unicode":  "\u0085\u2028\u2029",
		"right-to-left override":  "\u202e",
		"invalid UTF-8":           "\xff\x9b\xc0\x8a",
		"a character that is cut": strings.Repeat("é", 2000),
	} {
		rows = append(rows, row{name, g.get("/"+url.PathEscape(path)+"?token="+marker, secrets...), "404 not_found"})
	}
	return rows
}

// flushLog waits until the lines of all answered requests have arrived. n must differ in each call.
func (g *target) flushLog(t *testing.T, n int) {
	t.Helper()
	path := fmt.Sprintf("/flush/%d/log", n)
	g.For(t).Do("GET", path, "")
	await.True(t, "the line of "+path, func() bool { return strings.Contains(g.Log(), path) })
}

// loggedStatuses returns the status of each logged request from an address.
func (g *target) loggedStatuses(format, client string) (statuses []string) {
	for line := range strings.Lines(g.Log()) {
		if entry := parseLogLine(format, line); entry["msg"] == "request" && entry["client"] == client {
			statuses = append(statuses, fmt.Sprint(entry["status"]))
		}
	}
	return statuses
}

var textField = regexp.MustCompile(`([\w.]+)=("(?:[^"\\]|\\.)*"|[^\s"=]+)\s`)

// parseLogLine returns the fields of a line, or nil if it is malformed. Text values keep their quotes.
func parseLogLine(format, line string) (entry map[string]any) {
	if format == "json" {
		_ = json.Unmarshal([]byte(line), &entry)
	} else if textField.ReplaceAllString(line, "") == "" {
		entry = map[string]any{}
		for _, m := range textField.FindAllStringSubmatch(line, -1) {
			entry[m[1]] = m[2]
		}
	}
	return entry
}

// checkLog checks that the log has no forged line, no raw control character and no secret.
func (g *target) checkLog(t *testing.T, format string) {
	t.Helper()
	control := func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) }
	log := g.Log()
	for line := range strings.Lines(log) {
		if entry := parseLogLine(format, line); entry["time"] == nil || strings.Contains(fmt.Sprint(entry["msg"]), "forged") {
			t.Errorf("a line of the log is not the gateway's: %q", line)
		}
		if !utf8.ValidString(line) || strings.ContainsFunc(strings.TrimSuffix(line, "\n"), control) {
			t.Errorf("a line of the log has a raw control character: %q", line)
		}
	}
	for _, secret := range append(g.secrets(), marker) {
		if strings.Contains(log, secret) {
			t.Errorf("the log repeats %q", secret)
		}
	}
}
