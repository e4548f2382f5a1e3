package live_test

import (
	"bufio"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"herald/internal/live"
	"herald/internal/notify"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestWhatIsPublic(t *testing.T) {
	p, err := live.ParsePublic(" lot:*, status ,")
	if err != nil {
		t.Fatal(err)
	}

	for about, want := range map[string]bool{"lot:1": true, "lot:": true, "status": true, "status:2": false, "lot": false, "a lot:1": false} {
		if p.Has(notify.Thing{About: about}) != want || p.Has(notify.Thing{About: about, Workspace: "acme"}) {
			t.Errorf("%q: want %t, and false in a workspace", about, want)
		}
	}

	for _, list := range []string{"*", "status, *", "**", "lot:*:price", `"lot:*"`, "lot:* status", "a\x01", strings.Repeat("a", 256)} {
		if _, err := live.ParsePublic(list); err == nil {
			t.Errorf("%q is accepted", list)
		}
	}
}

func TestAVisitorGetsOnlyPublicResources(t *testing.T) {
	onEachRedis(t, func(t *testing.T, g *apptest.Gateway) {
		call(t, g, "POST", "/live/access", `{"about":"secret","allow":["ana"]}`)
		call(t, g, "POST", "/live/access", `{"about":"lot:1","allow":["ana"],"viewers":true}`)
		post(t, g, "secret", `"message":1`)
		post(t, g, "lot:1", `"message":100`)

		guest := dialURL(t, g.URL+"/ws?visitor&token="+gatewaytest.UserToken("ana"))
		if hello := guest.hello; !hello.Visitor || strings.Contains(hello.text, "userId") || strings.Contains(hello.text, "ticket") {
			t.Fatal(hello.text)
		}

		guest.send(`{"type":"watch","about":"lot:1","workspace":"acme"}`)
		if !guest.next("live").Denied || !guest.watch("secret").Denied {
			t.Fatal("a private resource is not denied")
		}

		for _, frame := range []string{`{"type":"ack","upTo":1}`, `{"type":"read","upTo":1}`, `{"type":"token","token":"a"}`} {
			guest.send("%s", frame)
			guest.next("error")
		}

		ana, bo := open(t, g, "ana"), open(t, g, "bo")
		ana.watch("lot:1")

		for _, p := range []*page{guest, bo} {
			if got := p.watch("lot:1"); string(got.Message) != "100" || got.ExpiresIn != (24*time.Hour).Milliseconds() {
				t.Fatal(got.text)
			}
		}
		if got := call(t, g, "GET", "/live?about=lot:1", "").Viewers.Users; fmt.Sprint(got) != "[ana]" {
			t.Errorf("the viewers are %v", got)
		}

		call(t, g, "POST", "/notify", `{"userId":"ana","message":"for the user"}`)
		call(t, g, "POST", "/live/access", `{"about":"lot:1","deny":["ana","bo"]}`)
		seq := post(t, g, "lot:1", `"message":110`).Seq

		for _, p := range []*page{ana, bo} {
			if got := p.next("live"); got.Seq != seq {
				t.Fatalf("after a denial: %s", got.text)
			}
		}
		if _, text, _ := guest.conn.Read(t.Context()); !strings.Contains(string(text), `"message":110`) {
			t.Fatalf("the visitor's next frame is %s", text)
		}

		call(t, g, "DELETE", "/live?about=lot:1", "")

		for _, p := range []*page{guest, ana, bo} {
			if got := p.next("live"); got.Seq != 0 || got.Denied {
				t.Fatalf("after the deletion: %s", got.text)
			}
		}
	}, public)
}

func TestAVisitorsRequests(t *testing.T) {
	t.Parallel()

	g, closed := apptest.Start(t, public), apptest.Start(t)

	for _, path := range []string{"/ws", "/events", "/poll"} {
		if got := closed.Do("GET", path+"?visitor", ""); got.Status != http.StatusForbidden {
			t.Errorf("%s without the setting: %d", path, got.Status)
		}
		if got := g.Do("GET", path+"?visitor&watch=status&watch=secret", ""); got.Status != http.StatusForbidden || !strings.Contains(got.Body, "secret") {
			t.Errorf("%s with a private name: %d %s", path, got.Status, got.Body)
		}
	}

	for path, want := range map[string]int{
		"/poll?wait=0": 401, "/poll?wait=0&visitor=false": 401, "/inbox?visitor": 401,
		"/poll?wait=0&visitor&token=wrong&heraldUser=bo":         200,
		"/events?visitor&watch=status&workspace=acme":            403,
		"/events?visitor&raw":                                    400,
		"/events?visitor&raw&watch=status&watch=lot:1":           400,
		"/poll?visitor&raw&watch=status":                         400,
		"/events?visitor&watch=":                                 400,
		"/events?visitor&watch=lot:" + strings.Repeat("a", 252):  400,
		"/events?visitor" + strings.Repeat("&watch=status", 201): 400,
	} {
		if got := g.Do("GET", path, ""); got.Status != want {
			t.Errorf("%.60s: %d %s, want %d", path, got.Status, got.Body, want)
		}
	}

	for _, method := range []string{"GET", "OPTIONS"} {
		header := g.Do(method, "/poll?visitor&wait=0", "", "Origin: https://elsewhere.example").Header
		if header.Get("Access-Control-Allow-Origin") != "*" || header.Get("Access-Control-Allow-Credentials") != "" {
			t.Errorf("%s from another origin: %v", method, header)
		}
	}
}

func TestVisitorsCannotCrowdOutUsers(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t, public, "HERALD_MAX_CONNECTIONS=10", "HERALD_MAX_CONNECTIONS_PER_ADDRESS=3", "HERALD_TRUSTED_PROXIES=127.0.0.1")

	connect := func(address string) (status int) {
		options := &websocket.DialOptions{HTTPHeader: http.Header{"X-Forwarded-For": {address}}}

		conn, response, err := websocket.Dial(t.Context(), g.URL+"/ws?visitor", options) //nolint:bodyclose // Dial closes it
		if err == nil {
			t.Cleanup(func() { _ = conn.CloseNow() })
			(&page{t: t, conn: conn}).next("hello")
		}

		return response.StatusCode
	}

	for i, step := range []struct {
		address string
		status  int
	}{
		{"2001:db8::1", 101}, {"2001:db8::2", 101}, {"2001:db8::3", 101}, {"2001:db8::4", 503},
		{"192.0.2.1", 101}, {"192.0.2.1", 101}, {"192.0.2.1", 101}, {"192.0.2.2", 101}, {"192.0.2.2", 101},
		{"192.0.2.3", 503},
	} {
		if got := connect(step.address); got != step.status {
			t.Fatalf("visitor %d from %s: %d", i+1, step.address, got)
		}
	}

	open(t, g, "ana")
	open(t, g, "bo")
}

func TestVisitorsHaveTheirOwnRateOfConnects(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t, public, "HERALD_CONNECT_RATE=1/1h")
	visit(t, g)

	if got := g.Do("GET", "/ws?visitor", ""); got.Status != http.StatusServiceUnavailable {
		t.Errorf("the second visitor: %d", got.Status)
	}

	open(t, g, "ana")
}

func TestAnAddressHolds2000EmptyResources(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t, public)
	post(t, g, "lot:real", `"message":1`)

	var pages []*page
	for i := range 2000 {
		if i%200 == 0 {
			pages = append(pages, visit(t, g))
		}
		pages[i/200].watch(fmt.Sprint("lot:", i))
	}

	late := visit(t, g)
	late.send(`{"type":"watch","about":"lot:further"}`)

	for _, about := range []string{"lot:real", "lot:7"} {
		if got := late.watch(about); got.About != about {
			t.Fatalf("a watch of %s was answered by %s", about, got.text)
		}
	}

	open(t, g, "ana").watch("lot:of a user")

	post(t, g, "lot:0", `"message":"no longer empty"`)
	if got := late.next("live"); got.About != "lot:further" || got.Denied {
		t.Fatal(got.text)
	}
}

// rawStream returns a function that returns the next event of a stream, without comments and retry times.
func rawStream(t *testing.T, url, lastEventID string) func() string {
	t.Helper()

	request, _ := http.NewRequestWithContext(t.Context(), "GET", url, nil)
	if lastEventID != "" {
		request.Header.Set("Last-Event-ID", lastEventID)
	}

	response, err := (&http.Client{Timeout: time.Minute}).Do(request)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatal(response, err)
	}
	t.Cleanup(func() { _ = response.Body.Close() })

	lines := bufio.NewScanner(response.Body)

	return func() string {
		var event []string

		for lines.Scan() && (lines.Text() != "" || event == nil) {
			if line := lines.Text(); line != "" && line[0] != ':' && !strings.HasPrefix(line, "retry:") {
				event = append(event, line)
			}
		}

		return strings.Join(event, "|")
	}
}

func TestARawStreamHasOnlyTheText(t *testing.T) {
	t.Parallel()

	const replace = "event: replace|data: "

	g := apptest.Start(t, public)
	call(t, g, "POST", "/live/access", `{"about":"answer","workspace":"acme","allow":["ana"],"viewers":true}`)

	url := g.URL + "/events?raw&watch=answer&workspace=acme&token=" + gatewaytest.UserToken("ana")
	send := func(fields string) string {
		return fmt.Sprint(post(t, g, "answer", `"workspace":"acme",`+fields).Seq)
	}
	expect := func(next func() string, events ...string) {
		t.Helper()

		for _, want := range events {
			if got := next(); got != want {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
	}

	page := rawStream(t, url, "")
	call(t, g, "POST", "/notify", `{"userId":"ana","message":"a notification"}`)

	first := send(`"append":[" a",7,"b"]`)
	second := send(`"append":["c\r\nid: 1\n\nd\re"]`)
	secondEvent := "id: " + second + "|data: c|data: id: 1|data: |data: d|data: e"

	expect(page, replace, "id: "+first+"|data:  ab", secondEvent)
	expect(rawStream(t, url+"&since=1", first), secondEvent)
	expect(rawStream(t, url+"&since="+first, ""), secondEvent)

	whole := send(`"message":"whole","ttl":1`)
	expect(page, replace, "id: "+whole+"|data: whole", replace, "id: 0|data: ")

	again := send(`"message":"again"`)
	expect(page, replace, "id: "+again+"|data: again")

	call(t, g, "POST", "/live/access", `{"about":"answer","workspace":"acme","deny":["ana"]}`)
	expect(page, replace, "id: 0|data: ")

	call(t, g, "DELETE", "/users/ana", "")
	if !await.Within(time.Minute, func() bool { return strings.HasPrefix(page(), "event: bye") }) {
		t.Error("the stream outlasts its user")
	}
}

func TestAVisitorPaysForInventedNamesAndForLongLists(t *testing.T) {
	t.Parallel()

	for name, prefix := range map[string]string{"invented names": "lot:invented", "long lists": "lot:"} {
		g := apptest.Start(t, public, "HERALD_USER_REQUEST_LIMIT=10/1h")

		var entries []string
		for i := range 10 {
			for range 8 {
				post(t, g, fmt.Sprint("lot:", i), fmt.Sprintf(`"append":["%060000d"]`, 0))
			}
			entries = append(entries, fmt.Sprintf(`{"about":"%s%d","answered":true,"seq":1}`, prefix, i))
		}

		request, _ := http.NewRequestWithContext(t.Context(), "POST", g.URL+"/events?visitor", strings.NewReader(`{"watch":[`+strings.Join(entries, ",")+`]}`))
		request.Header.Set("Content-Type", "application/json")

		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}

		frames := map[string]int{"invented names": 10, "long lists": 80}[name]
		for lines := bufio.NewReader(response.Body); frames > 0 && err == nil; {
			var line string

			line, err = lines.ReadString('\n')
			if line == "event: live\n" {
				frames--
			}
		}
		_ = response.Body.Close()

		if got := g.Do("GET", "/poll?visitor&wait=0", ""); got.Status != http.StatusTooManyRequests {
			t.Errorf("after %s: %d", name, got.Status)
		}
	}
}

func TestARawStreamOfAnEmptyResourceStaysSilentAfterALostSubscription(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	g := apptest.Start(t, "REDIS_URL="+server.URL(), public)

	page := rawStream(t, g.URL+"/events?visitor&raw&watch=status", "")
	witness := visit(t, g)
	witness.watch("status")

	server.Client().ClientKillByFilter(t.Context(), "TYPE", "pubsub")
	witness.next("live")

	seq := post(t, g, "status", `"append":["up"]`).Seq
	if got, want := page()+" "+page(), fmt.Sprintf("event: replace|data:  id: %d|data: up", seq); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
