package app_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const quietAllDay = `{"quietHours":{"from":"00:00","to":"24:00"}}`

// quietUser publishes through one gateway, and has pages on another, or the same.
type quietUser struct {
	t          *testing.T
	name       string
	writes, on *apptest.Gateway
	markers    int
}

func (u *quietUser) call(method, path, body string) {
	u.t.Helper()
	expectAnswer(u.t, u.writes.Backend(method, "/users/"+u.name+path, body), 200, "")
}

func (u *quietUser) publish(fields string) (id int64) {
	u.t.Helper()
	var got struct{ ID int64 }
	u.writes.Backend("POST", "/notify", fmt.Sprintf(`{"userId":%q,%s}`, u.name, fields)).Decode(u.t, &got)
	return got.ID
}

// settle returns when the pages have got whatever was sent to them before.
func (u *quietUser) settle(pages ...*apptest.Page) {
	u.t.Helper()
	u.markers++
	marker := fmt.Sprint(-u.markers)
	u.publish(`"ephemeral":true,"urgency":"high","message":` + marker)
	for _, p := range pages {
		await.True(u.t, "the marker", func() bool {
			frames := p.Frames("notification")
			return len(frames) > 0 && string(frames[len(frames)-1].Message) == marker
		})
	}
}

// open returns a page that is live.
func (u *quietUser) open(transport, query string) *apptest.Page {
	u.t.Helper()
	p := u.on.Open(u.name, transport, query)
	u.awaitLive()
	return p
}

func (u *quietUser) awaitLive() {
	u.t.Helper()
	await.True(u.t, "live connections", func() bool { return u.on.AllLive(u.name) })
}

func (u *quietUser) shows(want string, pages ...*apptest.Page) {
	u.t.Helper()
	for i, p := range pages {
		var got string
		if !await.Within(10*time.Second, func() bool {
			messages, unread := p.Shows()
			got = fmt.Sprint(messages, unread)
			return got == want
		}) {
			u.t.Fatalf("page %d shows %s, want %s", i, got, want)
		}
	}
}

func TestQuietHoursHoldBackOnlyForClientsThatDoNotAsk(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	a, b := apptest.Start(t, "REDIS_URL="+server.URL()), apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_ROUTING=user")
	for _, transport := range []string{"ws", "events", "poll"} {
		u := &quietUser{t: t, name: transport, writes: a, on: b}
		u.call("PUT", "/preferences", quietAllDay)
		plain := u.open(transport, "")
		asks := a.Open(u.name, transport, "&quiet=1")
		u.publish(`"message":1`)
		u.shows("[1] 1", asks)
		if frames := asks.Frames("notification"); !frames[0].Quiet {
			t.Errorf("%s: %+v is not flagged as quiet", transport, frames[0])
		}
		if transport != "poll" { // the next poll would resume
			u.settle(plain)
		}
		u.shows("[] 0", plain)
		u.call("PUT", "/preferences", `{}`)
		u.shows("[1] 1", plain)
		u.publish(`"message":2`)
		u.shows("[1 2] 2", plain, asks)
	}
	expectAnswer(t, a.Do("GET", "/poll?quiet=perhaps&token="+gatewaytest.UserToken("ana"), ""), 400, "quiet")
}

func TestAConnectWithATicketMayAskForQuietNotifications(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)
	u := &quietUser{t: t, name: "ana", writes: g, on: g}
	u.call("PUT", "/preferences", quietAllDay)
	ticket := u.open("events", "").Frames("hello")[0].Ticket
	conn, _, err := websocket.Dial(t.Context(), g.URL+"/ws?quiet=true", &websocket.DialOptions{
		Subprotocols: []string{"herald.v1", "ticket." + ticket}, HTTPHeader: http.Header{"Origin": {g.URL}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.CloseNow()
	u.awaitLive()
	u.publish(`"message":1`)
	u.publish(`"ephemeral":true,"urgency":"high","message":2`)
	for _, want := range []string{`"hello"`, `"quiet":true,"message":1`} {
		if _, frame, err := conn.Read(t.Context()); !strings.Contains(string(frame), want) {
			t.Fatalf("%s (%v), want %s", frame, err, want)
		}
	}
}

func TestHeldNotificationsArriveWhenTheQuietHoursEnd(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	g := apptest.Start(t, "REDIS_URL="+server.URL())
	u := &quietUser{t: t, name: "ana", writes: g, on: g}
	page := u.open("ws", "")
	end := time.Now().UTC().Truncate(time.Minute).Add(time.Hour)
	hours := fmt.Sprintf(`{"quietHours":{"from":%q,"to":%q,"timezone":"UTC"}}`, end.Add(-2*time.Hour).Format("15:04"), end.Format("15:04"))
	u.call("PUT", "/preferences", hours)
	u.publish(`"message":1`)
	u.settle(page)
	u.shows("[] 0", page)
	clock.Set(time.Until(end) - time.Second)
	u.call("PUT", "/preferences", hours) // the node learns how little time is left
	u.shows("[1] 1", page)
}

func TestHeldNotificationsArriveWhenFetchedQuietHoursAreSwitchedOff(t *testing.T) {
	t.Parallel()
	for name, ttl := range map[string]string{"the app says so": "1h", "the cache expires": "1s"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var off atomic.Bool
			backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				fmt.Fprint(w, map[bool]string{false: quietAllDay, true: `{}`}[off.Load()])
			}))
			t.Cleanup(backend.Close)
			settings := []string{"REDIS_URL=" + redistest.Start(t).URL(), "HERALD_RECIPIENTS_URL=" + backend.URL + "/{userId}",
				"HERALD_RECIPIENTS_TTL=" + ttl, "HERALD_RECIPIENTS_TIMEOUT=10s"}
			u := &quietUser{t: t, name: "ana", writes: apptest.Start(t, settings...), on: apptest.Start(t, settings...)}
			page := u.open("events", "")
			u.publish(`"message":1`)
			u.settle(page)
			u.shows("[] 0", page)
			if off.Store(true); ttl == "1h" {
				u.call("DELETE", "/preferences/cache", "")
			}
			u.shows("[1] 1", page)
		})
	}
}

func TestPagesAgreeWithTheInboxInQuietHours(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "REDIS_URL="+redistest.Start(t).URL())
	for name, key := range map[string]string{"collapse": `"collapseKey":"k"`, "group": `"group":{"key":"k"}`} {
		u := &quietUser{t: t, name: name, writes: g, on: g}
		plain, asks := u.open("ws", ""), u.open("events", "&quiet=1")
		both := func(wantPlain, wantAsks string) {
			t.Helper()
			u.settle(plain, asks)
			u.shows(wantPlain, plain)
			u.shows(wantAsks, asks)
		}
		u.publish(key + `,"message":1`)
		u.call("PUT", "/preferences", quietAllDay)
		u.publish(key + `,"message":2`)
		u.publish(key + `,"message":3`)
		both("[1] 1", "[3] 1")
		u.call("PUT", "/preferences", `{}`)
		u.shows("[3] 1", plain)
		u.awaitLive()

		u.call("PUT", "/preferences", quietAllDay)
		u.call("DELETE", fmt.Sprint("/notifications/", u.publish(key+`,"message":4`), "?only=group"), "")
		both("[] 0", "[] 0") // with its replacement, the old item goes too

		u.call("PATCH", fmt.Sprint("/notifications/", u.publish(`"message":5`)), `{"message":6}`)
		both("[] 0", "[6] 1")
		u.publish(`"urgency":"high","message":7`) // it cannot overtake what waits
		u.shows("[6 7] 2", plain, asks)
	}
}
