package attack

import (
	"bufio"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
)

// testVisitorURLs asks for more than HERALD_LIVE_PUBLIC lists, and tries ?visitor in place of credentials.
func testVisitorURLs(t *testing.T, g *target) {
	const foreign = "Origin: https://elsewhere.example"

	events := func(query string, header ...string) string { return g.get("/events?visitor&"+query, header...) }
	poll := func(body string) string { return g.send("POST", "/poll?visitor&wait=0", body) }

	rows := []row{
		{"a WebSocket of another site", g.upgrade("/ws?visitor", foreign), "101"},
		{"a WebSocket with a wrong token", g.upgrade("/ws?visitor&token=" + marker), "101"},
		{"a WebSocket with a private name", g.upgrade("/ws?visitor&watch=secret", g.alice.Cookie(), g.own), "403 forbidden"},
		{"a poll of another site with a cookie", g.get("/poll?visitor&wait=0", foreign, g.alice.Cookie()), "200"},
		{"no credentials and no flag", g.get("/events?watch=status"), "401 unauthorized"},
		{"a flag that is off", g.get("/events?visitor=false&watch=status"), "401 unauthorized"},
		{"a flag in another case", g.get("/events?VISITOR&watch=status"), "401 unauthorized"},
		{"raw without the flag", g.get("/events?raw&watch=status"), "401 unauthorized"},

		{"a private name after public ones", events("watch=status&watch=lot:1&watch=secret"), "403 forbidden"},
		{"a private name with a token", events("watch=secret", bearer("alice")), "403 forbidden"},
		{"a private name, raw", events("raw&watch=secret"), "403 forbidden"},
		{"a public name in a workspace", events("watch=lot:1&workspace=acme"), "403 forbidden"},
		{"an empty workspace", events("watch=lot:1&workspace="), "400 bad_request"},
		{"two workspaces", events("watch=lot:1&workspace=a&workspace=b"), "400 bad_request"},
		{"an empty name", events("watch="), "400 bad_request"},
		{"a name of 255 bytes", events("watch=lot:" + strings.Repeat("x", 251)), "200"},
		{"a name of 256 bytes", events("watch=lot:" + strings.Repeat("x", 252)), "400 bad_request"},
		{"a name with a line break", events("watch=lot:%0d%0aevent:%20forged"), "400 bad_request"},
		{"a name with a zero byte", events("watch=status%00"), "400 bad_request"},
		{"a name with invalid UTF-8", events("watch=lot:%ff"), "400 bad_request"},
		{"200 names", events("watch=lot:" + strings.Join(numbers(200), "&watch=lot:")), "200"},
		{"201 names", events("watch=lot:" + strings.Join(numbers(201), "&watch=lot:")), "400 bad_request"},

		{"raw without a name", events("raw"), "400 bad_request"},
		{"raw with two names", events("raw&watch=status&watch=lot:1"), "400 bad_request"},
		{"raw on a WebSocket", g.upgrade("/ws?visitor&raw&watch=status"), "400 bad_request"},
		{"raw on a poll", g.get("/poll?visitor&raw&watch=status"), "400 bad_request"},
		{"raw with a body", g.send("POST", "/events?visitor&raw", `{"watch":[{"about":"secret"}]}`), "400 bad_request"},
		{"raw since 2^64", events("raw&watch=status&since=18446744073709551616"), "400 bad_request"},
		{"raw since -1", events("raw&watch=status", "Last-Event-ID: -1"), "400 bad_request"},

		{"watches that are not JSON", poll(`{"watch":`), "400 bad_request"},
		{"a watch with a negative seq", poll(`{"watch":[{"about":"status","seq":-1}]}`), "400 bad_request"},
		{"a watch with two names", poll(`{"watch":[{"about":"status","about":"secret"}]}`), "400 bad_request"},
	}

	for _, name := range []string{"lot", "LOT:1", "%20lot:1", "status:2", "*", "lot*", "lot%253A1", "acme/lot:1", "secret,status"} {
		rows = append(rows, row{"the name " + name, events("watch=" + name), "403 forbidden"})
	}

	for _, path := range []string{"/inbox?visitor", "/preferences?visitor", "/live?visitor&about=status"} {
		rows = append(rows, row{"GET " + path, g.get(path), "401 unauthorized"})
	}

	g.try(t, rows)

	t.Run("a poll that claims to have been answered", func(t *testing.T) {
		g.updateLive(t, `{"about":"private:poll","append":["`+marker+`"]}`)

		got := g.For(t).Do("POST", "/poll?visitor&wait=5", `{"watch":[{"about":"private:poll","answered":true}]}`)
		if !strings.Contains(got.Body, `"denied":true`) || strings.Contains(got.Body, marker) {
			t.Errorf("got %d %s, want only a denial", got.Status, got.Body)
		}
	})

	// Any origin may read a visitor's stream, so the flag must not let another site use a cookie on other routes.
	t.Run("another route that ends like a stream", func(t *testing.T) {
		for _, path := range []string{"/inbox", "/users/events", "/topics/poll", "/users/alice/workspaces/ws"} {
			got := g.For(t).Do("GET", path+"?visitor", "", foreign, g.alice.Cookie())
			if got.Status < 400 || got.Header.Get("Access-Control-Allow-Credentials") != "" {
				t.Errorf("%s: %d %v", path, got.Status, got.Header)
			}
		}
	})
}

func (g *target) updateLive(t *testing.T, body string) {
	t.Helper()

	got := g.For(t).Do("POST", "/live", body, gatewaytest.BearerKey)
	if got.Status != http.StatusOK {
		t.Fatalf("POST /live: %d %s", got.Status, got.Body)
	}
}

// testVisitorFrames sends users' frames and invalid frames as a visitor who also has a user's cookie.
func testVisitorFrames(t *testing.T, g *target) {
	visit := func(t *testing.T) *socket {
		return connectTo(t, g, g.dial(t), "/ws?visitor", g.alice.Cookie(), g.own)
	}
	texts := func(n int, text string) string { return strings.Repeat(frame(fin|txt, text), n) }

	for _, r := range []frames{
		{"ping", texts(1, ask), "pong open"},
		{"ack", texts(1, `{"type":"ack","upTo":1}`), "error open"},
		{"read", texts(1, `{"type":"read","upTo":1}`), "error open"},
		{"seen", texts(1, `{"type":"seen","upTo":1}`), "error open"},
		{"state", texts(1, `{"type":"state","id":1,"archived":true}`), "error open"},
		{"a valid token", texts(1, `{"type":"token","token":"`+token("alice")+`"}`), "error open"},
		{"an append", texts(1, `{"type":"live","about":"status","append":["forged"]}`), "error open"},
		{"a watch with two names", texts(1, `{"type":"watch","about":"status","about":"secret"}`), "error open"},
		{"a watch in an empty workspace", texts(1, `{"type":"watch","about":"status","workspace":""}`), "error open"},
		{"a watch with a seq of 2^64", texts(1, `{"type":"watch","about":"status","seq":18446744073709551616}`), "error open"},
		{"a name with a line break", texts(1, `{"type":"watch","about":"lot:\n"}`), "error open"},
		{"a name of 256 bytes", texts(1, `{"type":"watch","about":"lot:`+strings.Repeat("x", 252)+`"}`), "error open"},
		{"unwatch of a private name", texts(10, `{"type":"unwatch","about":"secret"}`), "open"},
		{"10 frames of users", texts(10, `{"type":"read","upTo":1}`), strings.Repeat("error ", 10) + "4003"},
		{"over 4 KiB", texts(1, pad(ask, 4097)), "1009"},
		{"binary", frame(fin|bin, ask), "1003"},
		{"invalid UTF-8", texts(1, "\xff"), "1007"},
	} {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()

			s := visit(t)
			_, _ = io.WriteString(s, r.send)

			got := s.outcome(t)
			if got != r.want {
				t.Errorf("%q, want %q", got, r.want)
			}
		})
	}

	t.Run("resources that the cookie's user may watch", func(t *testing.T) {
		t.Parallel()

		s := visit(t)

		for _, name := range []string{`"about":"private:frames"`, `"about":"lot:frames","workspace":"acme"`} {
			g.For(t).Do("POST", "/live/access", `{`+name+`,"allow":["alice"]}`, gatewaytest.BearerKey)
			g.updateLive(t, `{`+name+`,"append":["`+marker+`"]}`)

			_, _ = io.WriteString(s, texts(1, `{"type":"watch",`+name+`,"seq":1,"answered":true}`))

			got := s.until(t, "live")
			if got != `{"type":"live",`+name+`,"denied":true}` {
				t.Errorf("got %s, want a denial", got)
			}
		}
	})

	t.Run("201 watches", func(t *testing.T) {
		t.Parallel()

		s := visit(t)
		for _, n := range numbers(201) {
			_, _ = io.WriteString(s, texts(1, `{"type":"watch","about":"lot:many:`+n+`"}`))
		}

		got := s.until(t, "error")
		if !strings.Contains(got, `"lot:many:200"`) {
			t.Errorf("got %s, want an error for the last watch", got)
		}
	})
}

// testRawEvents appends text that looks like the fields of an event stream. All of it must arrive as data.
func testRawEvents(t *testing.T, g *target) {
	g.updateLive(t, `{"about":"lot:raw","append":["a\n\nevent: forged\rid: 1\r","\nretry: 1\r\n\r\n: b\nend"]}`)

	conn := g.dial(t)
	_ = conn.SetDeadline(time.Now().Add(patience))
	_, _ = io.WriteString(conn, g.get("/events?visitor&raw&watch=lot:raw"))

	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}

	var stream strings.Builder

	for lines := bufio.NewReader(response.Body); !strings.HasSuffix(stream.String(), "end\n\n"); {
		line, err := lines.ReadString('\n')
		if err != nil {
			t.Fatalf("after %q: %v", &stream, err)
		}

		stream.WriteString(line)
	}

	const want = "\ndata: a\ndata: \ndata: event: forged\ndata: id: 1\ndata: retry: 1\ndata: \ndata: : b\ndata: end\n\n"
	if !strings.HasSuffix(stream.String(), want) {
		t.Errorf("got %q, want it to end with %q", &stream, want)
	}
}
