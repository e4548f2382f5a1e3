package custom_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"herald/internal/operate/explain"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
)

const (
	secret      = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
	otherSecret = "whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD"
)

// message is a request as the app has received it.
type message struct {
	ID     string
	Status int // of the response
	Type   string
	Data   struct {
		Channel, UserID, Workspace, Locale, Urgency, Title, Text, URL string

		Count         int
		Notifications []json.RawMessage
	}
}

// app is a backend that delivers the channels sms, to linked users, and status, to everyone.
type app struct {
	t    *testing.T
	g    *apptest.Gateway
	mail *mailtest.Mock
	url  string
	file string

	mu       sync.Mutex
	secret   string
	respond  func(message, http.Header) int
	received []message
}

func newApp(t *testing.T) *app {
	a := &app{t: t, secret: secret, file: t.TempDir() + "/channels.json", mail: mailtest.StartMock(t, mailtest.MockOptions{})}

	server := httptest.NewServer(a)
	t.Cleanup(server.Close)

	a.url = server.URL
	a.declare(secret)

	return a
}

// startApp also starts a gateway, on which Ana has an address and is linked to sms.
func startApp(t *testing.T, settings ...string) *app {
	t.Parallel()

	a := newApp(t)
	a.g = apptest.Start(t, a.settings(settings...)...)
	a.call("PUT", "/users/ana/contact", `{"email":"ana@example.com","locale":"fr"}`)
	a.call("PATCH", "/users/ana/preferences", `{"linked":{"sms":{}}}`)

	return a
}

func (a *app) declare(secret string) {
	file := fmt.Sprintf(`[{"name":"sms","label":{"en":"Text message"},"url":%q,"secret":%q,"rate":"1000/1s"},`+
		`{"name":"status","url":%[1]q,"secret":%[2]q,"everyone":true}]`, a.url, secret)

	if err := os.WriteFile(a.file, []byte(file), 0o600); err != nil {
		a.t.Fatal(err)
	}
}

func (a *app) settings(more ...string) []string {
	return append([]string{
		"HERALD_CHANNELS_FILE=" + a.file, "HERALD_SMTP_URL=smtp://" + a.mail.Addr, "HERALD_EMAIL_FROM=notify@example.com",
		"HERALD_PUBLIC_URL=https://notify.example.com", "HERALD_EMAIL_APP_URL=https://app.example",
	}, more...)
}

func (a *app) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()

	body, _ := io.ReadAll(r.Body)
	verifier, _ := standardwebhooks.NewWebhook(a.secret)

	m := message{ID: r.Header.Get("webhook-id"), Status: http.StatusNoContent}
	if verifier.Verify(body, r.Header) != nil || json.Unmarshal(body, &m) != nil {
		m.Status = http.StatusUnauthorized
	} else if a.respond != nil {
		m.Status = a.respond(m, w.Header())
	}

	a.received = append(a.received, m)
	w.WriteHeader(m.Status)
}

func (a *app) respondWith(respond func(message, http.Header) int) {
	a.mu.Lock()
	defer a.mu.Unlock()

	a.respond = respond
}

func (a *app) messages() []message {
	a.mu.Lock()
	defer a.mu.Unlock()

	return slices.Clone(a.received)
}

func (a *app) await(n int) []message {
	a.t.Helper()
	await.True(a.t, fmt.Sprint(n, " requests"), func() bool { return len(a.messages()) >= n })

	return a.messages()
}

func (a *app) call(method, path, body string) gatewaytest.Answer {
	a.t.Helper()

	answer := a.g.Backend(method, path, body)
	if answer.Status >= 300 {
		a.t.Fatalf("%s %s %s: %d %s", method, path, body, answer.Status, answer.Body)
	}

	return answer
}

// page sends a request as Ana's browser does.
func (a *app) page(method, path, body string) gatewaytest.Answer {
	return a.g.Do(method, path, body, "Authorization: Bearer "+gatewaytest.UserToken("ana"))
}

const viaSMS = `"fallback":{"after":1,"unless":"read","via":["sms"]}`

// notify returns the id of a notification for a user.
func (a *app) notify(userID, fields string) string {
	a.t.Helper()

	if !strings.Contains(fields, `"message"`) {
		fields += `,"message":"Hello"`
	}

	return regexp.MustCompile(`\d{13,}`).FindString(a.call("POST", "/notify", fmt.Sprintf(`{"userId":%q,%s}`, userID, fields)).Body)
}

func (a *app) timeline(userID, id string) explain.Answer {
	var line explain.Timeline
	a.call("GET", "/users/"+userID+"/timeline?notification="+id, "").Decode(a.t, &line)

	return line.Notifications[0]
}

// awaitStep waits until the timeline gives a reason for a channel.
func (a *app) awaitStep(userID, id, channel, reason string) (step explain.Step) {
	a.t.Helper()

	await.True(a.t, channel+" to be "+reason, func() bool {
		step = (*a.timeline(userID, id).Channels)[channel]

		return step.Reason == reason
	})

	return step
}
