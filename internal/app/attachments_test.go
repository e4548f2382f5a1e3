package app_test

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/app"
	"herald/internal/app/commands"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

const (
	alwaysByEmail = `"fallback":{"after":1,"unless":"never","via":["email"]}`
	invitation    = "BEGIN:VCALENDAR\r\nMETHOD:REQUEST\r\nBEGIN:VEVENT\r\nUID:7\r\nSUMMARY:Föhnen\r\n" +
		"DTSTAMP:20270104T090000Z\r\nDTSTART:20270301T090000Z\r\nSEQUENCE:1\r\nATTENDEE:mailto:ana@example.com\r\n" +
		"ORGANIZER:mailto:bo@example.com\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"
)

type attachment struct {
	Name    string `json:"name"`
	Type    string `json:"type,omitempty"`
	Content []byte `json:"content"`
}

func randomFile(name string, size int) attachment {
	content := make([]byte, size)
	_, _ = rand.Read(content)

	return attachment{Name: name, Content: content}
}

// withFiles returns the fields of a notification whose email has attachments.
func withFiles(files ...attachment) string {
	list, _ := json.Marshal(files)

	return `"message":"Short","email":{"subject":"Your invoice","html":"The total","replyTo":["a@example.com","Bö <b@example.com>"],` +
		`"attachments":` + string(list) + `},` + alwaysByEmail
}

func TestAnotherParserReadsTheAttachments(t *testing.T) {
	t.Parallel()

	m := newMailroom(t)
	invoice := randomFile(strings.Repeat("請求書 März; ", 11)+".pdf", 400<<10)
	invoice.Type = "application/pdf"
	files := []attachment{
		invoice,
		{"invite.ics", "text/calendar", []byte(invitation)},
		{"forwarded.eml", "message/rfc822", []byte("Subject: Hi\r\n\r\n.\r\nText\r\n")},
		{"latin.eml", "message/rfc822", []byte("Subject: H\xe9\n\nText")},
		{"lines.txt", "text/plain", []byte("one\ntwo \r\n.\n")},
	}

	if receipt := succeed(t, m.g, "POST", "/notify", `{"userId":"ana",`+withFiles(files...)+`}`); strings.Contains(receipt.Body, "warnings") {
		t.Error(receipt.Body)
	}
	raw := awaitMails(t, m.mock, 1)[0]

	parser := exec.Command(redistest.Require(t, "python3"), "testdata/mime_parts.py")
	parser.Env = append(os.Environ(), "PYTHONUTF8=1")
	parser.Stdin = strings.NewReader(raw)
	parts, err := parser.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, parts)
	}

	hash := func(i int) string { return fmt.Sprintf("%x\n", sha256.Sum256(files[i].Content))[:8] + "\n" }
	rest := string(parts)
	for _, want := range []string{
		"reply to ['a@example.com', 'b@example.com']\nmultipart/mixed e3b0c442\nmultipart/alternative e3b0c442\ntext/plain",
		"\ntext/html",
		"\ntext/calendar REQUEST base64 " + hash(1) + "application/pdf " + invoice.Name + " base64 " + hash(0),
		"application/ics invite.ics base64 " + hash(1) + "message/rfc822 forwarded.eml 8bit",
		"application/octet-stream latin.eml base64 " + hash(3) + "text/plain lines.txt base64 " + hash(4),
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("want %q in\n%s", want, parts)
		}
	}

	for line := range strings.Lines(raw) {
		if len(line) > 998 || strings.ContainsFunc(line, func(r rune) bool { return r > 127 }) {
			t.Errorf("SMTP cannot carry the line %q", line)
		}
	}
}

func TestFilesAreLabeledForMailPrograms(t *testing.T) {
	t.Parallel()

	cancellation := strings.Replace(invitation, "REQUEST", "CANCEL", 1)
	withoutMethod := strings.Replace(invitation, "METHOD:REQUEST\r\n", "", 1)

	m := newMailroom(t)
	m.notify(withFiles(
		attachment{"invite.ics", "text/calendar; method=CANCEL", []byte("\ufeff" + withoutMethod)},
		attachment{"holidays.ics", "text/calendar", []byte(withoutMethod)},
		attachment{"Rechnung März.pdf", "application/pdf", []byte("%PDF")},
	))
	raw := strings.NewReplacer("\r", "", "\n", "").Replace(awaitMails(t, m.mock, 1)[0])

	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	for _, want := range []string{
		"text/calendar; method=CANCEL; charset=UTF-8" + encode(cancellation),
		"application/ics; charset=UTF-8; name=invite.ics" + encode("\ufeff"+withoutMethod),
		"text/calendar; charset=UTF-8; name=holidays.ics" + encode(withoutMethod),
		"filename*=utf-8''Rechnung%20M%C3%A4rz.pdf",
		`application/pdf; name="=?UTF-8?b?` + encode("Rechnung März.pdf") + `?="`,
	} {
		if !strings.Contains(raw, want) {
			t.Errorf("want %q in\n%s", want, raw)
		}
	}
}

func TestWarningsAboutFilesReachEveryKindOfRequest(t *testing.T) {
	t.Parallel()

	g := newMailroom(t).g
	files := withFiles(
		attachment{"invoice.pdf", "", []byte{}},
		attachment{"invite.ics", "text/calendar; method=CANCEL", []byte(invitation)},
		attachment{"invite", "", []byte(invitation)},
	)

	for body, path := range map[string]string{
		`{"userId":"ana",` + files + `}`:                     "/notify",
		`{"userIds":["ana","cy"],` + files + `}`:             "/notify",
		`{"userId":"ana","delay":"1d",` + files + `}`:        "/notify",
		`{"topics":["t"],` + files + `}`:                     "/notify",
		`{"topics":["t"],"delay":"1d",` + files + `}`:        "/notify",
		`{"notifications":[{"userId":"ana",` + files + `}]}`: "/notify/batch",
	} {
		response := succeed(t, g, "POST", path, body).Body

		for _, want := range []string{"attachments[0] is empty", "attachments[1] has METHOD:REQUEST", "attachments[2] is a calendar file"} {
			if !strings.Contains(response, want) {
				t.Errorf("%.40s: want %q in %s", body, want, response)
			}
		}
	}
}

func TestTimelineAndExportShowFilesAndMoves(t *testing.T) {
	onEachTopology(t, func(s *contentSite) {
		reminder := func(hours string) string {
			return `{"userId":"ana","scheduleKey":"k","about":"a","ref":"` + hours + `","delay":"` + hours + `h",` +
				withFiles(attachment{"ticket-" + hours + ".pdf", "", make([]byte, 12)}) + `}`
		}

		var first, second struct {
			Scheduled string
			DeliverAt time.Time
		}
		if err := errors.Join(
			json.Unmarshal([]byte(s.call("POST /notify", reminder("48"))), &first),
			json.Unmarshal([]byte(s.call("POST /notify", reminder("72"))), &second),
		); err != nil {
			s.t.Fatal(err)
		}

		// A request with an idempotency key takes another script, and its retry is no further move.
		for range 2 {
			expectAnswer(s.t, s.Backend("POST", "/notify", reminder("96"), "Idempotency-Key: move"), 200, "")
		}

		move := `"ref":"48","cause":"replaced","text":"It was scheduled for ` + first.DeliverAt.Format(time.DateTime) +
			`[^"]+moved it to ` + second.DeliverAt.Format(time.DateTime)
		s.expect(s.call("GET /users/ana/timeline?notification="+first.Scheduled, ""), move, "!collapse key")
		s.expect(s.call("GET /users/ana/timeline", ""), `!"ref":"48"`, `"ref":"72","cause":"replaced"`, `!"ref":"96","cause"`,
			`"scheduled":.*"attachments":\[{"name":"ticket-96.pdf","bytes":12}\]`)
		s.expect(s.call("GET /users/ana/export", ""),
			`"scheduled": \[[^\]]+"attachments": \[\s+{\s+"bytes": 12,\s+"name": "ticket-96.pdf"`, "!emailId", "!ticket-48")

		s.call("POST /notify", `{"userId":"cy",`+withFiles(randomFile("invoice.pdf", 40), randomFile("terms.pdf", 7))+`}`)
		s.expect(s.call("GET /users/cy/timeline", ""), `"attachments":\[{"name":"invoice.pdf","bytes":40},{"name":"terms.pdf","bytes":7}\]`)

		for _, key := range s.expectHashes(4) {
			s.rdb.Del(s.t.Context(), key)
		}
		s.expect(s.call("GET /users/cy/timeline", ""), "attachments, which Herald has since deleted", `!"attachments":`)
	})
}

func TestMovesDoNotChangeTheEmailSummary(t *testing.T) {
	onEachTopology(t, func(s *contentSite) {
		summary := func() string {
			var timeline struct{ Summary json.RawMessage }
			if err := json.Unmarshal([]byte(s.call("GET /users/ana/timeline", "")), &timeline); err != nil {
				s.t.Fatal(err)
			}

			return string(timeline.Summary)
		}

		const reminder = `{"userId":"ana","scheduleKey":"k","message":"Soon","deliverAt":"%s"}`
		due := time.Now().Add(48 * time.Hour).UTC().Format(time.RFC3339)

		s.call("POST /notify", `{"userId":"ana","message":"Only in the app"}`)
		s.call("POST /notify", fmt.Sprintf(reminder, due))
		before := summary()

		for range 22 {
			s.call("POST /notify", fmt.Sprintf(reminder, due))
		}

		if after := summary(); after != before {
			s.t.Errorf("the summary changed from %s to %s", before, after)
		}
	})
}

func TestFilesFollowTheirBody(t *testing.T) {
	onEachTopology(t, func(s *contentSite) {
		large := withFiles(randomFile("secret-invoice.pdf", 17<<10))
		lifeOfOnly := func() time.Duration { return s.rdb.TTL(s.t.Context(), s.expectHashes(1)[0]).Val() }

		s.call("POST /notify", `{"topics":["t"],"about":"a",`+large+`}`)
		s.expect(s.deliver(2)["cy"], "Your invoice", "The total", "multipart/mixed")
		s.expect(s.call("GET /users/ana/export", ""), `"attachments": \[\s+{\s+"bytes": 17408,\s+"name": "secret-invoice.pdf"`)
		s.expect(s.call("GET /users/ana/inbox", ""), "!secret")
		if life := lifeOfOnly(); life < 15*24*time.Hour {
			s.t.Errorf("files for several recipients are kept for %v", life)
		}
		s.call("DELETE /notifications?about=a", "")
		s.expectHashes(0)

		anas := "/users/ana/notifications/" + firstID.FindString(s.call("POST /notify", `{"userId":"ana",`+large+`}`))
		s.expect(s.call("PATCH "+anas, editedEmail), "keeps the attachments")
		s.expect(s.deliver(1)["ana"], "Corrected", "multipart/mixed")
		await.True(s.t, "the files to be freed in an hour", func() bool { return lifeOfOnly() <= time.Hour })
		await.True(s.t, "the receipt", func() bool { return strings.Contains(s.call("GET "+anas, ""), `"sent"`) })

		s.rdb.Del(s.t.Context(), s.expectHashes(1)[0])
		s.call("POST "+anas+"/resend", `{"via":["email"]}`)
		s.call("POST /sending/resume", "")
		awaitOccurrences(s.t, s.Gateway, "/failures", "attachments are no longer stored", 1)

		s.call("POST /notify", `{"userId":"cy","delay":3600,`+large+`}`)
		s.expectHashes(1)
		s.call("DELETE /users/cy", "")
		s.expectHashes(0)

		if got := len(s.mailbox.List()); got != 3 {
			s.t.Errorf("%d emails have arrived", got)
		}
	})
}

func TestFilesThatReadingWouldSkipGetAWarning(t *testing.T) {
	t.Parallel()

	body := strings.Replace(withFiles(randomFile("a", 1)), `"never"`, `"read"`, 1)
	expectAnswer(t, newMailroom(t).g.Backend("POST", "/notify", `{"userId":"ana",`+body+`}`), 200, "reading the notification skips the email")
}

func TestARejectedFileFailsOnlyItsNotification(t *testing.T) {
	t.Parallel()

	for _, reply := range []string{
		"552 5.3.4 Message size exceeds fixed limit",
		"552 5.7.0 This message was blocked because its content presents a potential security issue.",
		"554 Transaction failed: Illegal filename 'daily-quota.exe'.",
		"550 5.7.1 DAILY-QUOTA.EXE is not allowed to pass",
		"554 Attachment limit exceeded",
		"550 5.7.1 message content rejected",
		"554 5.7.0 Reject, id=1-2 - BANNED",
	} {
		t.Run(reply, func(t *testing.T) {
			t.Parallel()

			const rejected = 7 // more than the run of rejections that would pause the channel

			m := newMailroom(t)
			m.mock.RejectContent("daily-quota.exe", reply)
			succeed(t, m.g, "PUT", "/workspaces/acme", `{"name":"Acme"}`)
			for range rejected {
				m.notify(`"workspace":"acme",` + withFiles(randomFile("daily-quota.exe", 9)))
			}

			awaitOccurrences(t, m.g, "/failures", `"userId"`, rejected)
			m.notify(`"message":"Another email",` + alwaysByEmail)

			if got := awaitMails(t, m.mock, 1); len(got) != 1 || !strings.Contains(got[0], "Another email") {
				t.Errorf("got %q", got)
			}

			advice := "send a link"
			if strings.HasSuffix(reply, "content rejected") { // this reply does not blame the files
				advice = "A filter rejected the content"
			}
			if timeline := m.g.Backend("GET", "/users/ana/timeline", "").Body; !strings.Contains(timeline, advice) {
				t.Errorf("the timeline lacks %q: %s", advice, timeline)
			}
			if failures := m.g.Backend("GET", "/failures", "").Body; strings.Contains(strings.ToLower(failures), "daily-quota") {
				t.Error("the file's name is private:", failures)
			}
		})
	}
}

func TestAnOutageDoesNotFailAnEmailWithFiles(t *testing.T) {
	t.Parallel()

	for _, reply := range []string{
		"554 5.7.1 Service unavailable, try again later",
		"554 5.7.1 Account suspended due to a security issue",
		"554 5.7.25 Account disabled at smtp.example.com",
	} {
		t.Run(reply, func(t *testing.T) {
			t.Parallel()

			m := newMailroom(t)
			m.mock.Apply(mailtest.Rule{Verb: ".", Reply: reply}, "")
			id := m.notify(withFiles(randomFile("invoice.pdf", 9), randomFile("From acme.com", 9), randomFile("Of 17.03.25", 9)))
			awaitOccurrences(t, m.g, "/users/ana/notifications/"+id, `"status":554`, 1)

			m.mock.Apply(mailtest.Rule{}, "")
			if got := awaitMails(t, m.mock, 1)[0]; !strings.Contains(got, "filename=invoice.pdf") {
				t.Error(got)
			}
		})
	}
}

func TestIntegrationTheFilesOfReplacedRemindersMakeRoom(t *testing.T) {
	l := newBodyLoop(t)
	redistest.SetMaxMemory(t, l.rdb, 20<<20)

	move := `{"userId":"ana","scheduleKey":"k","delay":"30d",` + withFiles(randomFile("a.pdf", 500_000)) + `}`
	await.True(t, "the limit", func() bool { return l.g.Backend("POST", "/notify", move).Status == 429 })
	await.True(t, "room for another move", func() bool { return l.g.Backend("POST", "/notify", move).Status == 200 })
}

func TestALoopOfLargeFilesLeavesRoomForOthers(t *testing.T) {
	t.Parallel()

	server, clock := redistest.StartWithClock(t)
	rdb := server.Client()
	redistest.AddBallast(t, rdb, 80<<20)

	settings := mailSettings("smtp://"+mailtest.StartMock(t, mailtest.MockOptions{}).Addr, "REDIS_URL="+server.URL(), "HERALD_LOG_RETENTION=auto")
	g := apptest.Start(t, settings...)
	limit := redistest.Fill(t, rdb, 80)

	files := `{"userId":"ana","workspace":"loop","about":"a",` + withFiles(randomFile("a.pdf", 500_000)) + `}`
	expectAnswer(t, g.Backend("POST", "/notify", files, "Idempotency-Key: first"), 200, "")

	var loop sync.WaitGroup
	for range 10 {
		loop.Go(func() {
			for range 6 {
				if a := g.Backend("POST", "/notify", files); a.Status != 200 && !strings.Contains(a.Body, `"backlog_full"`) {
					t.Errorf("the loop got %d %s", a.Status, a.Body)
				}
				if a := g.Backend("POST", "/notify", `{"userId":"bo","workspace":"other",`+withFiles(randomFile("a.ics", 16<<10))+`}`); a.Status != 200 {
					t.Errorf("the other workspace got %d %s", a.Status, a.Body)
				}
			}
		})
	}
	loop.Wait()

	stored := len(rdb.Keys(t.Context(), "email1:{*.489}").Val()) * 500_000
	if stored < limit/11 || stored > limit/9 {
		t.Errorf("files take %d of %d bytes", stored, limit)
	}
	expectAnswer(t, g.Backend("POST", "/notify", files), 429, "a tenth of Redis's maxmemory")
	expectAnswer(t, g.Backend("POST", "/notify", files, "Idempotency-Key: first"), 200, "")

	cfg, err := app.Parse(nil, gatewaytest.Settings(server.URL(), append(settings, gatewaytest.PatientWithRedis)...))
	if err != nil {
		t.Fatal(err)
	}
	if text, err := commands.Trim(t.Context(), cfg, false); err != nil || strings.Contains(text, "short of memory") {
		t.Errorf("the files count against the history: %s %v", text, err)
	}

	succeed(t, g, "DELETE", "/notifications?about=a&workspace=loop", "")
	gatewaytest.SetClock(t, g, clock, time.Minute)
	expectAnswer(t, g.Backend("POST", "/notify", files), 200, "")
}
