package app_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// awaitChannel waits until a node's /channels.json has figures for a channel, and a part of a last error.
func awaitChannel(t *testing.T, g *apptest.Gateway, name, figures, lastError string) {
	t.Helper()
	admin := *g
	admin.URL = g.AdminURL
	var a gatewaytest.Answer
	if !await.Within(time.Minute, func() bool {
		var list struct {
			Channels []struct {
				delivery.Report
				Name    string
				Waiting int
			}
		}
		a = admin.Do("GET", "/channels.json", "")
		a.Decode(t, &list)
		for _, c := range list.Channels {
			if c.Name == name && fmt.Sprintf("%d sent, %d waiting, %d failed, paused %t", c.Sent, c.Waiting, c.Failed, c.Paused) == figures {
				return lastError == "" && c.LastError == nil || lastError != "" && c.LastError != nil && strings.Contains(c.LastError.Text, lastError)
			}
		}
		return false
	}) {
		t.Fatalf("%s lacks %q with the error %q: %s", name, figures, lastError, a.Body)
	}
	if strings.Contains(a.Body, "ana.lima") || strings.Contains(a.Body, "Salary") {
		t.Errorf("an address or a title without a key: %s", a.Body)
	}
}

// Only one node has a mail server and apps, and the other one is asked.
func TestTheDashboardAddsUpTheChannelsOfAllNodes_Race(t *testing.T) {
	t.Parallel()
	var busy atomic.Bool
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if busy.Load() {
			w.Header().Set("Retry-After", "600")
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	t.Cleanup(backend.Close)
	mock, ios, browser := mailtest.StartMock(t, mailtest.MockOptions{}), mobiletest.NewAPNs(t), pushtest.Start(t).Subscribe()
	shared := []string{"REDIS_URL=" + redistest.Start(t).URL(), "HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_KEY_PREFIX=shop:",
		"HERALD_WEBHOOK_URL=" + backend.URL, "HERALD_WEBHOOK_SECRET=whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="}
	g := apptest.Start(t, append(mailSettings("smtp://"+mock.Addr, withApps(t, ios.App())), shared...)...)
	other := apptest.Start(t, shared...)
	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana.lima@example.com"}`)
	addDevice(t, g, "ana", ios.Token("ana"), "")
	g.Do("POST", "/push/subscriptions", browser.Subscription, "Authorization: Bearer "+gatewaytest.UserToken("ana"))
	publish := func(via string) {
		succeed(t, g, "POST", "/notify", `{"userId":"ana","message":{"title":"Salary"},"fallback":{"after":1,"via":[`+via+`]}}`)
	}
	const all = `"email","webpush","mobile","webhook"`
	publish(all)
	for _, name := range []string{"email", "webpush", "mobile", "webhook"} {
		awaitChannel(t, other, name, "1 sent, 0 waiting, 0 failed, paused false", "")
	}

	mock.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 <{to}>: no such user"}, "")
	browser.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTooManyRequests) })
	ios.RevokeKey()
	busy.Store(true)
	publish(all)
	awaitChannel(t, other, "email", "1 sent, 0 waiting, 1 failed, paused false", "no such user")
	awaitChannel(t, other, "webpush", "1 sent, 1 waiting, 0 failed, paused false", "status 429")
	awaitChannel(t, other, "mobile", "1 sent, 1 waiting, 0 failed, paused true", "the app ios: InvalidProviderToken")
	awaitChannel(t, other, "webhook", "1 sent, 1 waiting, 0 failed, paused true", "status 503")

	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana.lima@example.org"}`) // the first address is suppressed
	mock.Apply(mailtest.Rule{Verb: "MAIL", Reply: "454 4.7.0 daily quota exceeded"}, "")
	publish(`"email"`)
	awaitChannel(t, other, "email", "1 sent, 1 waiting, 1 failed, paused true", "daily quota exceeded")
	mock.Apply(mailtest.Rule{}, "")
	awaitChannel(t, other, "email", "2 sent, 0 waiting, 1 failed, paused false", "daily quota exceeded")
}

func TestTheDashboardShowsThePauseAndAQueuesAgeWithoutAKey(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, mailSettings("smtp://"+mailtest.StartMock(t, mailtest.MockOptions{}).Addr)...)
	admin := *g
	admin.URL = g.AdminURL

	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	succeed(t, g, "POST", "/sending/pause", "")
	succeed(t, g, "POST", "/notify", `{"userId":"ana","workspace":"acme","kind":"salary","message":1,"fallback":{"after":1,"via":["email"]}}`)

	var body string
	aged := regexp.MustCompile(`"queue":\{"waiting":1,"oldestAgeMs":[1-9]`)
	await.True(t, "the age of the queue", func() bool {
		body = admin.Do("GET", "/channels.json", "").Body
		return aged.MatchString(body)
	})

	if !strings.Contains(body, `"sendingPaused":true`) || strings.Contains(body, "acme") || strings.Contains(body, "salary") {
		t.Errorf("want the pause, and no name of a flow: %s", body)
	}
}
