package messaging_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/recipients"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

type timelineRow struct {
	ID                                         int64
	Workspace, About, Ref, Cause, Text, Advice string
	Channels                                   struct {
		Email struct {
			State, Reason, Detail string
			At                    int64
		}
	}
}

func startTimelineSite(t *testing.T, settings ...string) mailSite {
	t.Parallel()

	mock, server := mailtest.StartMock(t, mailtest.MockOptions{}), redistest.Start(t)
	g := apptest.Start(t, append([]string{"REDIS_URL=" + server.URL(), "HERALD_SMTP_URL=smtp://" + mock.Addr,
		"HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=https://notify.example.com"}, settings...)...)

	return mailSite{site: site{g, t, server.Client()}, server: mock}
}

func (s site) timeline(userID string) []timelineRow {
	var page struct{ Notifications []timelineRow }
	s.Backend("GET", "/users/"+userID+"/timeline?limit=100", "").Decode(s.t, &page)

	return page.Notifications
}

// settled returns a user's only row, once no fallback of it is about to be due.
func (s site) settled(userID string) timelineRow {
	var rows []timelineRow
	await.True(s.t, userID+"'s fallback", func() bool {
		rows = s.timeline(userID)
		return len(rows) == 1 && !slices.Contains([]string{"planned", "queued"}, rows[0].Channels.Email.Reason)
	})

	return rows[0]
}

// admin returns what a page of the dashboard reads.
func (s site) admin(path string) string {
	request, _ := http.NewRequest("GET", s.AdminURL+path, nil) // the URL is valid
	request.Header.Set("Herald-Key", gatewaytest.Key)
	request.Close = true

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	if err != nil {
		s.t.Fatal(err)
	}

	return string(body)
}

// follow sends the requests that advice names.
func (s site) follow(advice string) {
	for _, request := range regexp.MustCompile(`send (PATCH|DELETE|POST) (\S+)(?: with (\{\S+\}))?`).FindAllStringSubmatch(advice, -1) {
		s.call(request[1], request[2], request[3])
	}
}

const inAnHour = `,"fallback":{"after":3600,"via":["email"]}`

func TestTimelineAgreesOnPreferences(t *testing.T) {
	cases, _, settings := loadWishes(t)
	s := startTimelineSite(t, append(settings, "HERALD_EMAIL_RATE=off")...)
	parties := map[string]string{
		"catalogue": `because .* off by default`, "user": `because the user's preferences ha`,
		"workspace": `because the user's preferences for its workspace`, "thing": `because the user ha. muted the resource`,
	}

	fields := map[string]string{}
	for i, c := range cases {
		for userID, fallback := range map[string]string{fmt.Sprint("due", i): byEmail, fmt.Sprint("planned", i): inAnHour} {
			s.call("PUT", "/users/"+userID+"/contact", `{"email":"`+userID+`@example.com","timezone":"Asia/Kolkata"}`)
			fields[userID] = c.store(s.site, userID)
			hour := time.Now().UTC().Add(12 * time.Hour).Format("15:04") // no digest is due during the test
			s.call("PATCH", "/users/"+userID+"/preferences", `{"digestAt":"`+hour+`"}`)
			s.publish("x", fields[userID]+fallback)
		}
	}

	for i, c := range cases {
		due, planned := fmt.Sprint("due", i), fmt.Sprint("planned", i)

		for userID, row := range map[string]timelineRow{due: s.settled(due), planned: s.timeline(planned)[0]} {
			email := row.Channels.Email
			said, want := email.Detail, `^(At .* accepted|The fallback is due at [^.]*\.$)`

			switch {
			case c.Want.InboxOffBy != "":
				said, want = row.Text, parties[c.Want.InboxOffBy]
			case c.Want.EmailOffBy != "":
				want = parties[c.Want.EmailOffBy]
			case c.Want.Schedule == "daily" || c.Want.Schedule == "weekly":
				want = "the user's " + c.Want.Schedule + " digest, which is due at .*" + time.UnixMilli(email.At).UTC().Format("15:04:05") + ".*Asia/Kolkata"
			}
			if !regexp.MustCompile(want).MatchString(said) || row.Workspace != c.Workspace || row.About != "issue:17" {
				t.Errorf("%s: %s has %+v, want %q", c.Name, userID, row, want)
			}

			if userID == planned && c.Want.InboxOffBy+c.Want.EmailOffBy != "" {
				s.follow(row.Advice)
				body := s.publish("x", fields[userID]+inAnHour)
				if strings.Contains(body, "skipped") {
					t.Errorf("%s: after %q the publish returns %s", c.Name, row.Advice, body)
				}
				if c.Want.EmailOffBy != "" && strings.Contains(s.timeline(userID)[0].Channels.Email.Detail, "skipped") {
					t.Errorf("%s: email is still off after %q", c.Name, row.Advice)
				}
			}
		}
	}
}

func TestAdviceEndsAnUnsubscribe(t *testing.T) {
	s := startTimelineSite(t)

	for userID, scope := range map[string]recipients.UnsubscribeScope{"kind": {Kind: "comment.new"}, "workspace": {Workspace: "acme"}} {
		const labels = `,"kind":"comment.new","workspace":"acme"`
		if _, err := s.preferences().UnsubscribeFrom(t.Context(), userID, scope); err != nil {
			t.Fatal(err)
		}
		s.comment(userID, 1, labels+byEmail)

		row := s.settled(userID)
		if row.Channels.Email.Reason != "turned_off" || !strings.Contains(row.Advice, "has unsubscribed from this "+userID) {
			t.Fatalf("%+v", row)
		}

		s.follow(row.Advice)
		s.comment(userID, 2, labels+byEmail)
		s.quotes(userID, "2")
	}
}

func TestRowsKeepTheirResourceAfterTheUserHasLeft(t *testing.T) {
	const labels = `"userId":"ana","workspace":"acme","about":"issue:17"`
	s := startTimelineSite(t)
	s.server.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 no such user"}, "")

	s.call("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	s.publish("x", labels+byEmail)
	s.awaitTimeline("ana", `"state":"failed"`)

	for range 3 {
		s.publish("x", labels+`,"group":{"key":"k"}`)
	}

	var later struct{ Scheduled string }
	_ = json.Unmarshal([]byte(s.publish("x", labels+`,"delay":3600`)), &later)
	s.call("DELETE", "/scheduled/"+later.Scheduled, "")
	s.publish("x", labels+`,"delay":3600`)
	s.call("DELETE", "/users/ana/workspaces/acme", "")

	var causes []string
	for _, row := range s.timeline("ana") {
		causes = append(causes, row.Cause)
		if row.Workspace != "acme" || row.About != "issue:17" {
			t.Errorf("%+v", row)
		}
	}

	slices.Sort(causes)
	if got := strings.Join(causes, " "); got != "cancelled cancelled recalled recalled replaced replaced" {
		t.Errorf("the causes are %s", got)
	}

	if body := s.admin("/failures.json"); !strings.Contains(body, `"workspace":"acme","about":"issue:17"`) {
		t.Errorf("the failures are %s", body)
	}
}

func TestUserWithAnyStoredDataIsKnown(t *testing.T) {
	s := startTimelineSite(t)

	for i, request := range [][3]string{
		{"PUT", "/users/$/contact", `{"email":"a@example.com"}`},
		{"PUT", "/users/$/preferences", `{"emailSchedule":{"*":"daily"}}`},
		{"PUT", "/users/$/preferences/workspaces/acme", `{"muted":["*"]}`},
		{"PUT", "/users/$/inbox/mutes/issue:17", ""},
		{"POST", "/topics/news/members", `{"add":["$"]}`},
		{"POST", "/notify", `{"userId":"$","message":"x","delay":3600}`},
	} {
		userID := fmt.Sprint("user", i)
		for range 2 { // a report stores nothing
			if report := s.admin("/explain.json?user=" + userID); !strings.Contains(report, `"known":false`) {
				t.Errorf("before %v: %s", request, report)
			}
		}

		a := s.Backend(request[0], strings.ReplaceAll(request[1], "$", userID), strings.ReplaceAll(request[2], "$", userID))
		if report := s.admin("/explain.json?user=" + userID); !strings.Contains(report, `"known":true`) {
			t.Errorf("after %v, with the response %s: %s", request, a.Body, report)
		}
	}

	if report := s.admin("/explain.json?user=user2"); !strings.Contains(report, `"workspacePreferences":{"acme":{"muted":["*"]}}`) {
		t.Errorf("the report is %s", report)
	}
}
