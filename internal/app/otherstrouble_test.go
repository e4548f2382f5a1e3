package app_test

import (
	"encoding/json"
	"fmt"
	"net/mail"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/mailtest"
)

func readMail(t *testing.T, text string) mail.Header {
	t.Helper()

	message, err := mail.ReadMessage(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}

	return message.Header
}

func TestRejectedWorkspaceNameStopsNoEmail(t *testing.T) {
	t.Parallel()

	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	mock.RejectContent(`From: "Odd"`, "501 5.1.7 Bad sender address syntax")
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr)...)

	send := func(userID, workspace string, total int) string {
		succeed(t, g, "PUT", "/users/"+userID+"/contact", `{"email":"`+userID+`@example.com"}`)
		succeed(t, g, "POST", "/notify", fmt.Sprintf(`{"userId":%q,"workspace":%q,"message":"Hi","fallback":{"after":1,"via":["email"]}}`, userID, workspace))

		return readMail(t, awaitMails(t, mock, total)[total-1]).Get("From")
	}

	succeed(t, g, "PUT", "/workspaces/odd", `{"name":"Odd"}`)
	succeed(t, g, "PUT", "/workspaces/beta", `{"name":"Beta"}`)

	if from := send("ana", "odd", 1); from != `"Acme, Inc." <notify@example.com>` {
		t.Errorf("the rejected workspace's email is from %s", from)
	}
	if from := send("bo", "beta", 2); from != `"Beta" <notify@example.com>` {
		t.Errorf("the other workspace's email is from %s", from)
	}
	await.True(t, "the reply in the timeline", func() bool {
		return strings.Contains(g.Backend("GET", "/users/ana/timeline", "").Body, "501 5.1.7")
	})

	succeed(t, g, "PUT", "/workspaces/odd", `{"name":"Even"}`)
	if from := send("cy", "odd", 3); from != `"Even" <notify@example.com>` {
		t.Errorf("after the correction, the email is from %s", from)
	}
}

func TestOnlySendGridsReportAboutOurEmailUnsubscribes(t *testing.T) {
	t.Parallel()

	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	const own = `HERALD_EMAIL_HEADERS=X-SMTPAPI: {"category":["app"],"unique_args":{"env":"live"}}`
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr, withProviderSecret, own)...)

	publishMail(g, "ana", "news")
	headers := readMail(t, awaitMails(t, mock, 1)[0])["X-Smtpapi"]

	var sent struct {
		Category []string
		Args     map[string]any `json:"unique_args"`
	}
	err := json.Unmarshal([]byte(headers[0]), &sent)
	if err != nil || len(headers) != 1 || len(sent.Category) != 1 || sent.Args["env"] != "live" {
		t.Fatalf("%q, %v", headers, err)
	}

	report := func(event map[string]any, want bool) {
		t.Helper()

		event["event"] = "spamreport"
		event["email"] = "ana@example.com"
		body, _ := json.Marshal([]any{event})
		expectAnswer(t, postAsProvider(g, "sendgrid", string(body)), 200, "")

		unsubscribed := strings.Contains(g.Backend("GET", "/users/ana/preferences", "").Body, `"email":false`)
		if unsubscribed != want {
			t.Fatalf("%s: unsubscribed %t", body, unsubscribed)
		}
	}

	report(map[string]any{"marketing_campaign_id": 7}, false)
	report(map[string]any{"env": "live"}, false)
	report(sent.Args, true)
}

func TestHeaderThatCannotBeTaggedIsReported(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		header, secret string
		warns          bool
	}{
		{`category=app`, withProviderSecret, true},
		{`{"unique_args":["live"]}`, withProviderSecret, true},
		{`{"unique_args":{"env":"live"}}`, withProviderSecret, false},
		{`category=app`, "HERALD_EMAIL_EVENTS_SECRET=", false},
	} {
		settings := mailSettings("smtp://127.0.0.1:1", c.secret, "HERALD_EMAIL_HEADERS=X-SMTPAPI: "+c.header)

		found := fmt.Sprint(mailConfig(t, settings).Findings())
		if strings.Contains(found, "X-SMTPAPI") != c.warns {
			t.Errorf("%s with %s: the findings are %s", c.header, c.secret, found)
		}
	}
}

func TestBounceAboutTheSendersMailboxSuppressesNobody(t *testing.T) {
	t.Parallel()

	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr)...)

	publishMail(g, "ana", "news")
	awaitMails(t, mock, 1)

	succeed(t, g, "POST", "/email/events", `{"email":"ana@example.com","type":"bounce","detail":"550 5.1.1 <notify@example.com>: User unknown"}`)
	if isSuppressed(g, "ana") {
		t.Error("the recipient is suppressed")
	}
}
