package app_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"herald/internal/channel/email/bounce"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

func TestBouncedEmailIsResentToTheCorrectedAddress(t *testing.T) {
	t.Parallel()
	for provider := range bounce.Providers {
		t.Run(provider, func(t *testing.T) {
			t.Parallel()
			sample, err := os.ReadFile("../channel/email/bounce/testdata/" + provider + ".json")
			if err != nil {
				t.Fatal(err)
			}

			repairBounce(t, func(g *apptest.Gateway, at time.Time) gatewaytest.Answer {
				dates := strings.NewReplacer("2026-03-01T12:00:00Z", at.Format(time.RFC3339Nano), "1772366400", fmt.Sprint(at.Unix()))
				return postAsProvider(g, provider, dates.Replace(string(sample)))
			})
		})
	}

	t.Run("neutral", func(t *testing.T) {
		t.Parallel()
		repairBounce(t, func(g *apptest.Gateway, _ time.Time) gatewaytest.Answer {
			return g.Backend("POST", "/email/events", `{"email":"Ana <ANA@example.com>","type":"bounce","detail":"550 <ana@example.com>: no such user"}`)
		})
	})
}

func repairBounce(t *testing.T, report func(g *apptest.Gateway, at time.Time) gatewaytest.Answer) {
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr, withProviderSecret, "REDIS_URL="+redistest.Start(t).URL())...)
	const timeline, contact = "/users/ana/timeline", "/users/ana/contact"

	expectCount := func(path, text string, want int) {
		t.Helper()
		body := succeed(t, g, "GET", path, "").Body
		if strings.Count(body, text) != want {
			t.Fatalf("%s should have %s %d times: %s", path, text, want, body)
		}
	}
	awaitEmailState := func(id int64, state string) {
		t.Helper()
		await.True(t, "the email is "+state, func() bool { return emailStateOf(t, g, id) == state })
	}
	publish := func(message string) int64 {
		var receipt struct{ ID int64 }
		succeed(t, g, "POST", "/notify", `{"userId":"ana","message":"`+message+`","fallback":{"after":1,"via":["email"]}}`).Decode(t, &receipt)
		return receipt.ID
	}

	succeed(t, g, "PUT", contact, `{"email":"ana@example.com"}`)
	first := publish("First")
	awaitEmailState(first, "sent")

	at := time.Now()
	for range 2 {
		expectAnswer(t, report(g, at), 200, `{"ok":true}`)
		expectCount("/failures", "***@example.com", 1)
	}
	awaitEmailState(first, "failed")
	expectAnswer(t, g.Backend("GET", timeline, ""), 200, "no such user")
	expectCount(contact, `"bounced"`, 1)

	awaitEmailState(publish("Second"), "skipped")
	expectCount("/failures", `"userId"`, 1)

	succeed(t, g, "PUT", contact, `{"email":"ana@example.org"}`)
	succeed(t, g, "POST", fmt.Sprintf("/users/ana/notifications/%d/resend", first), `{"via":["email"]}`)
	awaitEmailState(first, "sent")

	// The provider repeats the event about the former address.
	expectAnswer(t, report(g, at), 200, "")
	awaitEmailState(first, "sent")
	expectCount(contact, `"bounced"`, 0)
	expectCount("/users/ana/inbox", `"First"`, 1)

	mails := mock.Messages()
	if len(mails) != 2 || !strings.Contains(mails[1], "ana@example.org") || !strings.Contains(mails[1], "First") {
		t.Errorf("the emails are %q", mails)
	}
}

func emailStateOf(t *testing.T, g *apptest.Gateway, id int64) string {
	t.Helper()
	var timeline struct {
		Notifications []struct {
			ID       int64
			Channels map[string]struct{ State string }
		}
	}
	succeed(t, g, "GET", "/users/ana/timeline", "").Decode(t, &timeline)

	for _, entry := range timeline.Notifications {
		if entry.ID == id {
			return entry.Channels["email"].State
		}
	}

	return ""
}
