package app_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
)

func TestTimelineSaysWhatAFullDigestOnlyCounted(t *testing.T) {
	t.Parallel()

	kinds := t.TempDir() + "/kinds.json"
	if err := os.WriteFile(kinds, []byte(`[{"kind":"security","locked":true,"lockedChannels":["email"]}]`), 0o600); err != nil {
		t.Fatal(err)
	}

	backend := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(backend.Close)

	server := mailtest.Start(t, mailtest.Plain)
	g := apptest.Start(t, mailSettings(server.URL, "HERALD_KINDS_FILE="+kinds, "HERALD_WEBHOOK_URL="+backend.URL,
		"HERALD_WEBHOOK_SECRET=whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=")...)
	g.MixKinds()
	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)

	publish := func(fields, digest string) (id string) {
		body := fmt.Sprintf(`{"userId":"ana",%s,"fallback":{"after":1,"via":["email","webhook"],"digest":%q}}`, fields, digest)

		return regexp.MustCompile(`\d{13,}`).FindString(succeed(t, g, "POST", "/notify", body).Body)
	}

	counted := map[string]bool{}
	counted[publish(`"kind":"job","message":"Oldest"`, "1h")] = true
	counted[publish(`"kind":"job","message":"Old group","group":{"key":"old"}`, "1h")] = true
	counted[publish(`"kind":"security","message":"Locked"`, "1h")] = false
	counted[publish(`"kind":"job","message":"Urgent","urgency":"high"`, "1h")] = false
	publish(`"kind":"mention","message":"Mentioned","group":{"key":"thread"}`, "1h")
	counted[publish(`"kind":"job","message":"Reply","group":{"key":"thread"}`, "1h")] = false

	for i := range 55 {
		publish(fmt.Sprintf(`"kind":"job","message":"Job %d"`, i), "1h")
	}

	gatewaytest.AwaitNotDue(t, g, 2) // one window for each channel
	publish(`"kind":"job","message":"Closes the window"`, "1s")

	text := server.Read(server.Await(1)[0]).Text
	if !regexp.MustCompile(`(?s)Urgent.*Locked.*Mentioned.*Job 54.*and 11 more`).MatchString(text) {
		t.Error(text)
	}

	for id, want := range counted {
		for _, channel := range []string{"email", "webhook"} {
			detail := awaitSentDetail(t, g, id, channel)
			if strings.Contains(detail, "only counted") != want {
				t.Errorf("%s by %s: %s", id, channel, detail)
			}
		}
	}
}

func TestTimelineSaysWhichEventsAGroupsEmailOnlyCounted(t *testing.T) {
	t.Parallel()

	server := mailtest.Start(t, mailtest.Plain)
	g := apptest.Start(t, mailSettings(server.URL)...)
	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	succeed(t, g, "POST", "/sending/pause", "")

	var ids []string
	for i := range 7 {
		body := fmt.Sprintf(`{"userId":"ana","message":"Comment %d","group":{"key":"thread"},"fallback":{"after":1,"via":["email"]}}`, i)
		ids = append(ids, regexp.MustCompile(`\d{13,}`).FindString(succeed(t, g, "POST", "/notify", body).Body))
	}

	succeed(t, g, "POST", "/sending/resume", "")
	text := server.Read(server.Await(1)[0]).Text
	if !strings.Contains(text, "and 1 more") {
		t.Fatal(text)
	}

	for i, id := range ids {
		detail := awaitSentDetail(t, g, id, "email")
		if strings.Contains(detail, "only counted") == strings.Contains(text, fmt.Sprint("Comment ", i)) {
			t.Errorf("comment %d has %q, and the email is:\n%s", i, detail, text)
		}
	}
}

func TestAnEventThatAResendOnlyCountedDoesNotShareALaterEmail(t *testing.T) {
	t.Parallel()

	server := mailtest.Start(t, mailtest.Plain)
	g := apptest.Start(t, mailSettings(server.URL)...)
	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)

	publish := func(message, fallback string) (id string) {
		body := fmt.Sprintf(`{"userId":"ana","message":%q,"group":{"key":"thread"},"fallback":%s}`, message, fallback)

		return regexp.MustCompile(`\d{13,}`).FindString(succeed(t, g, "POST", "/notify", body).Body)
	}

	const byPush = `{"after":"1h","via":["webpush"]}`
	oldest := publish("Oldest", byPush)
	for i := range 5 {
		publish(fmt.Sprint("Comment ", i), byPush)
	}

	newest := publish("Newest", `{"after":2,"via":["email"]}`)
	succeed(t, g, "POST", "/users/ana/notifications/"+newest+"/resend", `{"via":["email"]}`)
	awaitChannel(t, g, "email", "2 sent, 0 waiting, 0 failed, paused false", "")

	for _, email := range server.Await(2) {
		if text := server.Read(email).Text; strings.Contains(text, "Oldest") {
			t.Fatal(text)
		}
	}

	if detail := awaitSentDetail(t, g, oldest, "email"); !strings.Contains(detail, "only counted") {
		t.Error(detail)
	}
}

func awaitSentDetail(t *testing.T, g *apptest.Gateway, id, channel string) string {
	t.Helper()

	var detail string
	await.True(t, id+" by "+channel, func() bool {
		steps := *timelineOf(t, g, "ana", "?notification="+id).Notifications[0].Channels
		detail = steps[channel].Detail

		return steps[channel].Reason == "sent"
	})

	return detail
}
