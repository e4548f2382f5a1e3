package site

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
)

// PublicURL is the prefix of the links in emails.
const PublicURL = "https://notify.example.com"

const (
	mobileApp     = "app"
	signingSecret = "whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u"
)

// Message is a message that a user or the backend received. Badge-only and silent pushes are not recorded.
type Message struct {
	At      time.Time // in simulated time
	Channel string    // "email", "webpush", "mobile", "sms" or "webhook" (only notification.unacked)
	To      string    // the email address or the device; for "sms" and "webhook", the user's id
	Text    string    // the decoded content: an email's subject, text and HTML, or else the JSON

	// The remaining fields are set only for an email.
	Subject string
	Plain   string // the text part
	HTML    string // the HTML part
	Header  mail.Header
	Raw     string // the whole email, as the mail server received it

	Files       []File // the attachments
	Invitations []File // the text/calendar alternatives of the body
}

// services are the mock services that receive the gateway's messages.
type services struct {
	// Static after construction.
	t        testing.TB
	now      func() time.Time
	settings []string
	mail     *mailtest.Mock
	push     *pushtest.Service
	expo     *mobiletest.Expo

	mu sync.Mutex // held while a service handles a request
	// Guarded by mu.
	received   []Message
	down       map[string]bool              // the channels that are in an Outage
	busy       map[string]bool              // the channels that fail for individual recipients, set by Site.Busy
	second     map[string]bool              // the browsers (by device) that are not their user's first
	texted     map[string]bool              // by the ID of a message for sms
	subscribed map[string]bool              // the users who have registered a browser
	rejected   map[string]bool              // the addresses passed to RejectAddress, in lower case
	browsers   map[string]*pushtest.Browser // keyed by device, which is the push endpoint
	phones     int

	tooLarge func(body string) bool // set by LimitSMS
}

func startServices(t testing.TB, now func() time.Time) *services {
	s := &services{
		t: t, now: now,
		mail: mailtest.StartMock(t, mailtest.MockOptions{}), push: pushtest.Start(t), expo: mobiletest.NewExpo(t),
		busy: map[string]bool{}, second: map[string]bool{}, subscribed: map[string]bool{}, texted: map[string]bool{},
		down: map[string]bool{}, rejected: map[string]bool{}, browsers: map[string]*pushtest.Browser{},
	}
	s.mail.Intercept(s.serveMail)
	s.push.Intercept(s.unlessDown("webpush", s.serveWebPush))
	s.expo.Intercept(s.unlessDown("mobile", s.serveMobile))

	serveWebhook := s.unlessDown("webhook", s.serveWebhook)
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serveWebhook(w, r, nil) }))
	t.Cleanup(backend.Close)

	s.settings = []string{
		"HERALD_SMTP_URL=smtp://" + s.mail.Addr,
		"HERALD_SMTP_TLS=off",
		"HERALD_EMAIL_FROM=notify@example.com",
		"HERALD_EMAIL_RATE=off",
		"HERALD_EMAIL_APP_URL=https://app.example.com",
		"HERALD_PUBLIC_URL=" + PublicURL,
		"HERALD_PUSH_HOSTS=127.0.0.1",
		"HERALD_MOBILE_APPS_FILE=" + mobiletest.AppsFile(t, map[string]object{mobileApp: s.expo.App()}),
		"HERALD_WEBHOOK_URL=" + backend.URL,
		"HERALD_WEBHOOK_SECRET=" + signingSecret,
	}

	return s
}

func (s *services) recordLocked(m Message) {
	m.At = s.now()
	s.received = append(s.received, m)
}

// blockedFileReply rejects an email with a program, as Gmail does (https://support.google.com/mail/answer/6590).
const blockedFileReply = "552 5.7.0 This message was blocked because its content presents a potential security issue"

func isProgram(f File) bool { return strings.HasSuffix(f.Name, ".exe") }

func (s *services) serveMail(verb, to string, usual func() string) string {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch {
	case s.down["email"]:
		return "421 4.3.2 Service not available"
	case verb == "RCPT" && s.rejected[strings.ToLower(to)]:
		return "550 5.1.1 User unknown"
	case verb == "RCPT" && s.busy["email"]:
		return "450 4.2.1 Mailbox busy"
	case verb != ".":
		return usual()
	}

	reply := usual()
	all := s.mail.Messages()

	m, err := parseMail(all[len(all)-1])
	if err != nil {
		s.t.Errorf("an email to %s cannot be read: %v", to, err)
	}

	if slices.ContainsFunc(m.Files, isProgram) {
		return blockedFileReply
	}

	m.To = to
	s.recordLocked(m)

	return reply
}

// hook intercepts a request to a mock service. It can call the handler usual to send the mock's normal response.
type hook = func(w http.ResponseWriter, r *http.Request, usual http.HandlerFunc)

// unlessDown returns a hook that responds with 503 during the channel's outage, and otherwise calls serve with mu held.
func (s *services) unlessDown(channel string, serve hook) hook {
	return func(w http.ResponseWriter, r *http.Request, usual http.HandlerFunc) {
		s.mu.Lock()
		defer s.mu.Unlock()

		if s.down[channel] {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}

		serve(w, r, usual)
	}
}

func (s *services) serveWebPush(w http.ResponseWriter, r *http.Request, usual http.HandlerFunc) {
	for device, browser := range s.browsers {
		if browser.Endpoint != s.push.URL+r.URL.Path {
			continue
		}

		if s.busy["webpush"] && !s.second[device] {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}

		before := len(browser.Messages())
		usual(w, r)

		for _, m := range browser.Messages()[before:] {
			s.recordLocked(Message{Channel: "webpush", To: device, Text: m.Payload})
		}

		return
	}

	w.WriteHeader(http.StatusGone)
}

func (s *services) serveMobile(w http.ResponseWriter, r *http.Request, usual http.HandlerFunc) {
	before := len(s.expo.Pushes())
	usual(w, r)

	for _, p := range s.expo.Pushes()[before:] {
		if p.Title != "" || p.Text != "" {
			s.recordLocked(Message{Channel: "mobile", To: p.Token, Text: string(p.Body)})
		}
	}
}

func (s *services) serveWebhook(_ http.ResponseWriter, r *http.Request, _ http.HandlerFunc) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the node was killed
	}

	var event struct {
		Type string
		Data struct{ UserID string }
	}
	if err := json.Unmarshal(body, &event); err != nil {
		s.t.Errorf("a webhook cannot be read: %v\n%s", err, body)
	}

	if event.Type == "notification.unacked" {
		s.recordLocked(Message{Channel: "webhook", To: event.Data.UserID, Text: string(body)})
	}
}

// startSMS starts a mock of the application that delivers the custom channel "sms", and returns the setting that
// declares the channel.
func (s *services) startSMS() string {
	serve := s.unlessDown("sms", s.serveSMS)
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(w, r, nil) }))
	s.t.Cleanup(app.Close)

	declaration := encode(object{"name": "sms", "url": app.URL, "secret": signingSecret, "rate": "1000/1s"})
	file := filepath.Join(s.t.TempDir(), "channels.json")
	must(s.t, os.WriteFile(file, []byte("["+declaration+"]"), 0o600))

	return "HERALD_CHANNELS_FILE=" + file
}

// serveSMS drops a message whose ID it has had before, as the guide tells apps to. While the app is busy, it accepts a
// message but responds with 500.
func (s *services) serveSMS(w http.ResponseWriter, r *http.Request, _ http.HandlerFunc) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the node was killed
	}

	var request struct{ Data struct{ UserID string } }
	if err := json.Unmarshal(body, &request); err != nil {
		s.t.Errorf("a request for sms cannot be read: %v\n%s", err, body)
	}

	if s.tooLarge != nil && s.tooLarge(string(body)) {
		w.WriteHeader(http.StatusRequestEntityTooLarge)
		return
	}

	if id := r.Header.Get("Webhook-Id"); !s.texted[id] {
		s.texted[id] = true
		s.recordLocked(Message{Channel: "sms", To: request.Data.UserID, Text: string(body)})
	}

	if s.busy["sms"] {
		w.WriteHeader(http.StatusInternalServerError)
	}
}

func (s *services) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()

	f()
}

// Received returns all messages that have arrived so far, in order.
func (s *Site) Received() (all []Message) {
	s.services.locked(func() { all = slices.Clone(s.services.received) })
	return all
}

// AddBrowser registers a new Web Push subscription for the user.
func (s *Site) AddBrowser(user string) (device string) {
	s.t.Helper()

	browser := s.services.push.Subscribe()
	device = browser.Endpoint
	s.services.locked(func() {
		s.services.browsers[device] = browser
		s.services.second[device] = s.services.subscribed[user]
		s.services.subscribed[user] = true
	})
	s.requireSuccess("subscribe a browser", s.User(user, "POST", "/push/subscriptions", browser.Subscription))

	return device
}

// AddPhone registers a new iPhone with an Expo token for the user.
func (s *Site) AddPhone(user string) (device string) {
	s.t.Helper()

	s.services.locked(func() {
		s.services.phones++
		device = s.services.expo.Token(fmt.Sprint("phone", s.services.phones))
	})

	body := encode(object{"app": mobileApp, "platform": "ios", "token": device})
	s.requireSuccess("register a phone", s.User(user, "POST", "/devices", body))

	return device
}

// EndDevice makes the push service report from now on that the browser or phone is no longer registered.
func (s *Site) EndDevice(device string) {
	s.services.locked(func() { delete(s.services.browsers, device) })
	s.services.expo.KillAtOnce(device)
}

// RejectAddress makes the mail server reply to the address with 550 5.1.1 from now on.
func (s *Site) RejectAddress(address string) {
	s.services.locked(func() { s.services.rejected[strings.ToLower(address)] = true })
}

// LimitSMS makes the app respond with 413 from now on to the requests for "sms" whose body is too large.
func (s *Site) LimitSMS(tooLarge func(body string) bool) {
	s.services.locked(func() { s.services.tooLarge = tooLarge })
}

// Bounce reports a hard bounce for the address by calling POST /email/events. The gateway ignores the report unless it
// has recently emailed the address.
func (s *Site) Bounce(address string) {
	s.t.Helper()
	s.report(object{"email": address, "type": "bounce", "detail": "550 5.1.1 User unknown"})
}

// Complain reports a spam complaint, in the same way as Bounce.
func (s *Site) Complain(address string) {
	s.t.Helper()
	s.report(object{"email": address, "type": "complaint"})
}

func (s *Site) report(event object) {
	s.t.Helper()
	s.requireSuccess("report an email event", s.Backend("POST", "/email/events", encode(event)))
}

// Outage starts or ends a period in which the channel's service responds with temporary failures.
//
// Settle does not wait for a channel that is down. After the outage, a failed message arrives with the gateway's next
// retry, within RetryWithin.
func (s *Site) Outage(channel string, down bool) {
	s.settled = false
	s.services.locked(func() { s.services.down[channel] = down })
}

// Busy is like Outage, but the service fails for individual recipients instead of as a whole. For "email", every
// mailbox is reported as busy. For "webpush", only pushes to each user's first browser fail.
// For "sms", the app accepts each message, but responds with 500.
func (s *Site) Busy(channel string, busy bool) {
	s.settled = false
	s.services.locked(func() { s.services.busy[channel] = busy })
}

// RetryWithin is the gateway's longest backoff after a temporary failure.
const RetryWithin = 15 * time.Minute
