package app_test

import (
	"fmt"
	"net/mail"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/operate/explain"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
)

var httpOrPrivate = regexp.MustCompile(`GET|POST|PUT|PATCH|DELETE|/users|@|Hello`)

// heads waits until the summary has a reason, and its text all parts except those that begin with "!".
func (v visitor) heads(reason string, parts ...string) {
	v.t.Helper()

	var found explain.Finding
	wrong := func(part string) bool {
		part, unwanted := strings.CutPrefix(part, "!")
		return strings.Contains(found.Text, part) == unwanted
	}
	if !await.Within(time.Minute, func() bool {
		found = timelineOf(v.t, v.g, v.name, "").Summary.Email
		return found.Reason == reason && !slices.ContainsFunc(parts, wrong)
	}) {
		v.t.Fatalf("%s: %+v\nwant %s %q", v.name, found, reason, parts)
	}

	if httpOrPrivate.MatchString(found.Text + found.Advice) {
		v.t.Errorf("%s: the summary has HTTP, an address or a title: %+v", v.name, found)
	}
	for _, query := range []string{"?limit=1", "?before=1000000000000", "?notification=5"} {
		if other := timelineOf(v.t, v.g, v.name, query).Summary.Email; other.Reason != reason {
			v.t.Errorf("%s: with %s the summary is %+v, want %s", v.name, query, other, reason)
		}
	}
	if other := v.report().Summary.Email; other.Reason != reason {
		v.t.Errorf("%s: explain.json has %+v, want %s", v.name, other, reason)
	}
}

// headersTo waits for a user's nth e-mail, counted from 1.
func (v visitor) headersTo(server *mailtest.Mock, n int) mail.Header {
	v.t.Helper()

	var headers []mail.Header
	await.True(v.t, "the email", func() bool {
		headers = nil
		for _, text := range server.Messages() {
			m, err := mail.ReadMessage(strings.NewReader(text))
			if err == nil && strings.Contains(m.Header.Get("To"), "<"+v.name+"@") {
				headers = append(headers, m.Header)
			}
		}

		return len(headers) >= n
	})

	return headers[n-1]
}

// followsUnsubscribeLink posts to the link of an e-mail, as a mail program does.
func (v visitor) followsUnsubscribeLink(h mail.Header, form string) {
	v.t.Helper()

	link, err := url.Parse(strings.Trim(h.Get("List-Unsubscribe"), "<>"))
	if err != nil {
		v.t.Fatal(err)
	}
	if r := v.g.Do("POST", link.RequestURI(), form, "Content-Type: application/x-www-form-urlencoded"); r.Status != 200 {
		v.t.Fatalf("the link responds with %d: %s", r.Status, r.Body)
	}
}

func TestTheSummaryNamesWhyNoEmailCame(t *testing.T) {
	t.Parallel()

	server := mailtest.StartMock(t, mailtest.MockOptions{})
	kinds := filepath.Join(t.TempDir(), "kinds.json")
	if err := os.WriteFile(kinds, []byte(`[{"kind":"tips","default":{"email":false}}]`), 0o600); err != nil {
		t.Fatal(err)
	}

	g := apptest.Start(t, mailSettings("smtp://"+server.Addr, "HERALD_EMAIL_RATE=off", "HERALD_KINDS_FILE="+kinds, "HERALD_PUBLIC_URL=https://herald.example.com")...)
	succeed(t, g, "PUT", "/workspaces/w1", `{"name":"Acme"}`)

	const email, oneClick = `"email"`, "List-Unsubscribe=One-Click"
	today := func() string { return time.Now().UTC().Format("2 January") }

	for name, story := range map[string]func(v visitor){
		"nobody": func(v visitor) {
			v.do("DELETE", "/users/$/contact", "")
			v.heads("no_receiver", "!skipped")
			v.fallsBack(email, "")
			v.heads("no_receiver", "1 was skipped")
			v.do("PUT", "/users/$/contact", `{"email":"$@example.com"}`)
			v.heads("ok", "1 was not emailed")
		},
		"inapp": func(v visitor) {
			v.heads("ok", "no recent notifications")
			v.send(`"userId":"$"`)
			v.heads("no_fallback")
			v.fallsBack(email, "")
			v.heads("ok", "accepted the last email", "1 was published without an email fallback")
			for range 25 {
				v.send(`"userId":"$"`)
			}
			v.heads("no_fallback", "accepted the last email")
		},
		"bounce": func(v visitor) {
			server.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 {to}: no such user"}, "bounce@")
			v.fallsBack(email, "")
			v.heads("suppressed", "bounced on "+today())
			v.fallsBack(email, "")
			v.heads("suppressed", "1 was skipped since")

			row := timelineOf(v.t, g, v.name, "").Notifications[0]
			if !strings.Contains(row.Advice, "PUT /users") || !strings.HasPrefix(row.PlainAdvice, "Correct the address, and resend it.") {
				v.t.Errorf("the advice is %q, and plainly %q", row.Advice, row.PlainAdvice)
			}

			v.do("PUT", "/users/$/contact", `{"email":"right@example.com"}`)
			v.heads("ok", "2 were not emailed")
		},
		"crowded": func(v visitor) {
			server.Apply(mailtest.Rule{Verb: "RCPT", Reply: "552 5.2.2 mailbox full"}, "crowded@")
			v.fallsBack(email, "")
			v.heads("failed", "mailbox full")
			for range 25 {
				v.send(`"userId":"$"`)
			}
			v.heads("failed", "mailbox full")
			server.Apply(mailtest.Rule{}, "")
			v.fallsBack(email, "")
			v.heads("ok", "accepted the last email")
		},
		"busy": func(v visitor) {
			server.Apply(mailtest.Rule{Verb: "RCPT", Reply: "451 4.2.0 try later"}, "busy@")
			v.fallsBack(email, "")
			v.heads("failed", "will be retried")
		},
		"all": func(v visitor) {
			v.fallsBack(email, "")
			v.followsUnsubscribeLink(v.headersTo(server, 1), oneClick)
			for range 22 {
				v.fallsBack(email, "")
			}
			v.heads("turned_off", "Unsubscribed from all email on "+today()+", by the link. 22 were skipped since.")
			v.do("POST", "/users/$/resubscribe", "")
			v.heads("ok", "!Unsubscribed")

			await.True(v.t, "the repair", func() bool { return len(timelineOf(v.t, g, v.name, "").Repairs) == 1 })
		},
		"tenant": func(v visitor) {
			v.fallsBack(email, `,"workspace":"w1"`)
			v.followsUnsubscribeLink(v.headersTo(server, 1), oneClick)
			v.fallsBack(email, `,"workspace":"w1"`)
			v.heads("turned_off", "Unsubscribed from the workspace Acme on "+today()+", by the link. 1 was skipped since.")

			if row := timelineOf(v.t, g, v.name, "").Notifications[0]; row.WorkspaceName != "Acme" {
				v.t.Errorf("the row names the workspace %q", row.WorkspaceName)
			}
		},
		"kind": func(v visitor) {
			v.fallsBack(email, "")
			v.followsUnsubscribeLink(v.headersTo(server, 1), "only=kind")
			v.fallsBack(email, "")
			v.heads("turned_off", "Unsubscribed from the kind news on "+today()+", by the link. 1 was skipped since.")
		},
		"spam": func(v visitor) {
			v.fallsBack(email, "")
			v.heads("ok", "accepted")
			v.do("POST", "/email/events", `{"email":"$@example.com","type":"complaint"}`)
			v.heads("turned_off", "all email on "+today()+", by reporting an email as spam")
		},
		"mixed": func(v visitor) {
			v.do("POST", "/notify", `{"userId":"$","kind":"tips","message":"Hello","fallback":{"after":1,"via":["email"]}}`)
			v.heads("turned_off", "the kind tips by default", "1 was skipped")

			server.Apply(mailtest.Rule{Verb: "RCPT", Reply: "552 5.2.2 mailbox full"}, "mixed@")
			v.fallsBack(email, "")
			v.heads("failed", "The last email failed")
		},
		"switch": func(v visitor) {
			v.do("PATCH", "/users/$/preferences", `{"channels":{"news":{"email":false}}}`)
			v.fallsBack(email, "")
			v.heads("turned_off", "the kind news", "1 was skipped")
			v.do("PATCH", "/users/$/preferences", `{"channels":{"news":{"email":true}}}`)
			v.heads("ok")
		},
		"mute": func(v visitor) {
			v.do("PATCH", "/users/$/preferences", `{"muted":["news"]}`)
			v.fallsBack(email, "")
			v.heads("turned_off", "muted for the kind news")
			v.do("PATCH", "/users/$/preferences", `{"muted":[]}`)
			v.heads("ok")
		},
		"daily": func(v visitor) {
			at := time.Now().UTC().Add(12 * time.Hour).Format("15:00")
			v.do("PATCH", "/users/$/preferences", `{"emailSchedule":{"*":"daily"},"digestAt":"`+at+`"}`)
			v.heads("scheduled", "gets email once a day", "Nothing is waiting")
			v.fallsBack(email, "")
			v.fallsBack(email, "")
			v.heads("scheduled", "once a day", "at "+at+" UTC", "2 notifications are waiting")
		},
		"quiet": func(v visitor) {
			from, to := time.Now().UTC().Add(-time.Hour).Format("15:04"), time.Now().UTC().Add(3*time.Hour).Format("15:04")
			v.do("PATCH", "/users/$/preferences", fmt.Sprintf(`{"quietHours":{"from":%q,"to":%q,"timezone":"UTC"}}`, from, to))
			v.fallsBack(email, "")
			v.heads("scheduled", "quiet hours", to)
		},
		"reader": func(v visitor) {
			v.send(`"userId":"$","fallback":{"after":"1h","via":["email"]}`)
			id := v.send(`"userId":"$","fallback":{"after":"1h","via":["email"]}`)
			v.heads("scheduled", "2 notifications are waiting")
			v.g.Do("POST", "/inbox/read", `{"upTo":`+id+`}`, "Authorization: Bearer "+gatewaytest.UserToken(v.name))
			v.heads("seen_in_app", "last 2", "!your application")

			id = v.send(`"userId":"$","fallback":{"after":"1h","via":["email"]}`)
			v.do("POST", "/users/$/inbox/read", `{"upTo":`+id+`}`)
			v.heads("seen_in_app", "last 3", "1 was marked as read by your application")
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := visitor{t, g, name}
			v.do("PUT", "/users/$/contact", `{"email":"$@example.com"}`)
			story(v)
		})
	}
}

func TestTheSummarySaysThatNobodyGetsEmail(t *testing.T) {
	t.Parallel()

	server := mailtest.StartMock(t, mailtest.MockOptions{})
	for says, settings := range map[string][]string{
		"No gateway has a mail server": nil,
		"paused all sending":           mailSettings("smtp://"+server.Addr, "HERALD_SENDING=paused"),
	} {
		v := visitor{t, apptest.Start(t, settings...), "ana"}
		v.heads("no_receiver")
		v.do("PUT", "/users/$/contact", `{"email":"$@example.com"}`)
		v.heads("paused", says)
	}
}

func TestTheTimelineShowsOnlyTheMessageIDThatArrived(t *testing.T) {
	t.Parallel()

	server := mailtest.StartMock(t, mailtest.MockOptions{})
	g := apptest.Start(t, mailSettings("smtp://"+server.Addr, "HERALD_EMAIL_RATE=off")...)
	shown := func(v visitor, id string) string {
		v.reads(id, "email=sent")
		return (*timelineOf(t, g, v.name, "?notification="+id).Notifications[0].Channels)["email"].MessageID
	}

	single := visitor{t, g, "single"}
	digest := visitor{t, g, "digest"}
	group := visitor{t, g, "group"}
	for _, v := range []visitor{single, digest, group} {
		v.do("PUT", "/users/$/contact", `{"email":"$@example.com"}`)
	}

	id := single.fallsBack(`"email"`, "")
	for n := 1; n <= 2; n++ {
		arrived := single.headersTo(server, n).Get("Message-ID")
		await.True(t, "the Message-ID "+arrived, func() bool { return shown(single, id) == arrived })
		if n == 1 {
			single.do("POST", "/users/$/notifications/"+id+"/resend", `{"via":["email"]}`)
		}
	}

	// Each notification has the Message-ID of the e-mail that shows its title.
	const later, collected = `"fallback":{"after":"1s","via":["email"]}`, `"fallback":{"after":1,"digest":"1s","via":["email"]}`
	const grouped = `"group":{"key":"q3"},`
	ids := map[string]string{}
	for title, fields := range map[string]string{
		"Alpha": collected, "Bravo": collected,
		"Charlie": `"kind":"mention",` + grouped + collected, "Delta": `"kind":"comment",` + grouped + collected,
		"Echo": `"kind":"mention","workspace":"w",` + grouped + later, "Foxtrot": `"kind":"comment","workspace":"w",` + grouped + later,
	} {
		ids[title] = regexp.MustCompile(`\d{13,}`).FindString(g.Backend("POST", "/notify", `{"userId":"digest","message":{"title":"`+title+`"},`+fields+`}`).Body)
	}

	for title, id := range ids {
		got := shown(digest, id)
		isIt := func(text string) bool {
			m, err := mail.ReadMessage(strings.NewReader(text))
			return err == nil && m.Header.Get("Message-ID") == got && strings.Contains(text, title)
		}
		if !slices.ContainsFunc(server.Messages(), isIt) {
			t.Errorf("the row of %s has %q, which is not its email", title, got)
		}
	}

	for n := 1; n <= 2; n++ {
		id = group.fallsBack(`"email"`, `,"group":{"key":"likes"}`)
		if got, arrived := shown(group, id), group.headersTo(server, n).Get("Message-ID"); got != arrived {
			t.Errorf("event %d of a group has %q, want %q", n, got, arrived)
		}
	}
}

func TestTheRowsOfAGroupShareANumberAcrossPages(t *testing.T) {
	t.Parallel()

	v := visitor{t, apptest.Start(t), "ana"}
	for range 2 {
		v.send(`"userId":"$","collapseKey":"score"`)
	}
	for range 30 {
		v.send(`"userId":"$","group":{"key":"likes"}`)
	}

	first := timelineOf(t, v.g, v.name, "")
	rows := append(first.Notifications, timelineOf(t, v.g, v.name, fmt.Sprint("?before=", *first.Next)).Notifications...)
	if len(rows) != 32 || rows[0].Group == 0 || rows[0].GroupCount != 30 {
		t.Fatalf("%d rows, the first: %+v", len(rows), rows[0])
	}

	for i, row := range rows {
		if (i < 30 && row.Group != rows[0].Group) || (i >= 30 && row.Group != 0) {
			t.Errorf("row %d is of the group %d", i, row.Group)
		}
	}
}
