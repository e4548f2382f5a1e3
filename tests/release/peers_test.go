package release

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"herald/internal/testing/await"
	"herald/internal/testing/mobiletest"
)

// patience is the timeout for everything that must happen.
const patience = 2 * time.Minute

// client is a WebSocket of a scene's user.
type client struct {
	p    *player
	conn *websocket.Conn
}

func header(lines []string) http.Header {
	h := http.Header{}
	for _, line := range lines {
		name, value, _ := strings.Cut(line, ": ")
		h.Add(name, value)
	}
	return h
}

// tryDial opens /ws with a query, and returns the status of the handshake.
func (p *player) tryDial(query string, lines ...string) (c *client, status int) {
	p.t.Helper()
	await.True(p.t, "another response than 503 to /ws", func() bool {
		conn, resp, err := websocket.DefaultDialer.DialContext(p.t.Context(), "ws://"+cmp.Or(p.other, p.g).Addr()+withParams("/ws"+query, extraParams), header(lines))
		if resp == nil {
			p.t.Fatalf("%s: /ws: %v", p.user, err)
		}
		if status = resp.StatusCode; err == nil {
			c = &client{p, conn}
			p.t.Cleanup(c.close)
			p.served = append(p.served, "GET /ws")
		}
		return status != http.StatusServiceUnavailable
	})
	return c, status
}

func (p *player) dial(query string, lines ...string) *client {
	p.t.Helper()
	c, status := p.tryDial(query, lines...)
	if c == nil {
		p.t.Fatalf("%s: /ws: %d", p.user, status)
	}
	return c
}

func (c *client) close() { _ = c.conn.Close() }

func (c *client) send(frame string) {
	c.p.t.Helper()
	if err := c.conn.WriteMessage(websocket.TextMessage, []byte(frame)); err != nil {
		c.p.t.Fatal(err)
	}
}

// next returns the next frame of one of the types, or without one of any type.
func (c *client) next(types ...any) map[string]any {
	c.p.t.Helper()
	_ = c.conn.SetReadDeadline(time.Now().Add(patience))
	for {
		_, text, err := c.conn.ReadMessage()
		if err != nil {
			c.p.t.Fatalf("%s: no frame %v: %v", c.p.user, types, err)
		}
		if frame, _ := decode(string(text)).(map[string]any); len(types) == 0 || slices.Contains(types, frame["type"]) {
			return frame
		}
	}
}

// expect records the next frame of a type.
func (c *client) expect(step, kind string) map[string]any {
	c.p.t.Helper()
	frame := c.next(kind)
	c.p.record(step, frame)
	return frame
}

// expectEnd records bye and the close code.
func (c *client) expectEnd(step string) {
	c.p.t.Helper()
	c.expect(step, "bye")
	for {
		if _, _, err := c.conn.ReadMessage(); err != nil {
			c.p.record(step+", close", err.Error())
			c.close()
			return
		}
	}
}

// resume records by type the frames that a client gets when it returns. One more notification marks
// their end.
func (p *player) resume(step, since string) {
	p.t.Helper()
	end := p.publish("after " + step)
	c := p.dial("?since="+since, p.token())
	defer c.close()
	frames := map[string]any{}
	for {
		frame := c.next()
		if brief(frame["id"]) == end {
			p.record(step, frames)
			return
		}
		kind, _ := frame["type"].(string)
		list, _ := frames[kind].([]any)
		frames[kind] = append(list, frame)
	}
}

// events records the response to GET /events, and its first server-sent events.
func (p *player) events(step, query string, n int, lines ...string) {
	p.t.Helper()
	p.eventsWithBody(step, "GET", query, "", n, lines...)
}

func (p *player) eventsWithBody(step, method, query, body string, n int, lines ...string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), patience)
	defer cancel()
	var resp *http.Response
	await.True(p.t, "another response than 503 to /events", func() bool {
		req, _ := http.NewRequestWithContext(ctx, method, p.g.URL+withParams("/events"+query, extraParams), strings.NewReader(body)) // the URL is valid
		req.Header = header(lines)

		var err error
		if resp, err = (&http.Transport{DisableKeepAlives: true}).RoundTrip(req); err != nil {
			p.t.Fatal(err)
		}
		p.t.Cleanup(func() { _ = resp.Body.Close() })
		return resp.StatusCode != http.StatusServiceUnavailable
	})
	var events []any
	event := map[string]any{}
	for lines := bufio.NewScanner(resp.Body); len(events) < n; {
		if !lines.Scan() {
			p.t.Fatalf("%s > %s: status %d, %d events: %v", p.user, step, resp.StatusCode, len(events), lines.Err())
		}
		if name, value, _ := strings.Cut(lines.Text(), ": "); name == "id" || name == "event" || name == "data" {
			event[name] = decode(value)
		} else if lines.Text() == "" && event["data"] != nil {
			events, event = append(events, event), map[string]any{}
		}
	}
	p.served = append(p.served, method+" /events")
	p.record(step, map[string]any{"headers": headers(resp.Header), "events": events})
}

const webhookSecret = "whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u"

// backend is the app: it serves preferences and logins, and receives webhooks, e-mails and pushes to phones.
type backend struct {
	URL      string
	mail     *mailbox
	phones   phones
	replaced atomic.Bool // the first gateway has ended; until then, webhooks about the users "outbox…" fail
	anyTime  atomic.Bool // the gateway's clock is moved, so its webhooks may have any timestamp
	signed   sync.Map    // by user: the body and the headers of the first webhook, as they arrived
	webhooks sync.Map    // the first one of each user and type

	channelSetting   string   // declares the custom channel
	pagerSetting     string   // also declares a channel with a maxLength
	customMessages   sync.Map // the newest customMessage by user
	customBodies     arrivals // of all custom messages
	failedMessageIDs sync.Map // by user: the ID of the last request that has failed
}

func startBackend(t *testing.T) *backend {
	b := &backend{mail: startMailbox(t), phones: startPhones(t)}
	verifier, err := standardwebhooks.NewWebhook(webhookSecret)
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /users/muting", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"muted":["offer.*"]}`)
	})
	mux.HandleFunc("GET /whoami", func(w http.ResponseWriter, _ *http.Request) {
		if !b.replaced.Load() { // later only a cached login works
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"userId":"login"}`)
		}
	})
	mux.HandleFunc("POST /events", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // the gateway has stopped
		}
		verify := verifier.Verify
		if b.anyTime.Load() {
			verify = verifier.VerifyIgnoringTimestamp
		}
		if err := verify(body, r.Header); err != nil {
			t.Errorf("webhook %s: %v", body, err)
		}
		event, _ := decode(string(body)).(map[string]any)
		data, _ := event["data"].(map[string]any)
		failsForNow := strings.HasPrefix(fmt.Sprint(data["userId"]), "outbox") && !b.replaced.Load()
		if failsForNow || data["userId"] == unreachableUser {
			b.failedMessageIDs.Store(data["userId"], r.Header.Get("webhook-id"))
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		if event["type"] == "channel.message" {
			b.customBodies.add(fmt.Sprint(data["userId"]), string(body))
			b.customMessages.Store(data["userId"], customMessage{r.Header, string(body)})
			return
		}
		signature := map[string]string{}
		for _, name := range []string{"webhook-id", "webhook-timestamp", "webhook-signature"} {
			signature[name] = r.Header.Get(name)
		}
		b.signed.LoadOrStore(data["userId"], []any{string(body), signature})
		b.webhooks.LoadOrStore([2]any{data["userId"], event["type"]}, map[string]any{"headers": headers(r.Header), "body": event})
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	b.URL = server.URL
	b.channelSetting = b.declareChannels(t, smsChannel)
	b.pagerSetting = b.declareChannels(t, smsChannel, pagerChannel)
	return b
}

// phones are the push services of the apps android, ios and expo.
type phones struct {
	fcm     *mobiletest.FCM
	apns    *mobiletest.APNs
	expo    *mobiletest.Expo
	setting string // gives a gateway these apps
}

func startPhones(t *testing.T) phones {
	p := phones{fcm: mobiletest.NewFCM(t), apns: mobiletest.NewAPNs(t), expo: mobiletest.NewExpo(t)}
	p.setting = "HERALD_MOBILE_APPS_FILE=" + mobiletest.AppsFile(t, map[string]map[string]any{"android": p.fcm.App(), "ios": p.apns.App(), "expo": p.expo.App()})
	return p
}

// webhook records the user's first webhook of a type.
func (p *player) webhook(kind string) {
	p.t.Helper()
	await.True(p.t, p.user+" > webhook "+kind, func() (ok bool) {
		p.steps["webhook "+kind], ok = p.backend.webhooks.Load([2]any{p.user, kind})
		return ok
	})
	p.served = append(p.served, "POST "+kind)
}
