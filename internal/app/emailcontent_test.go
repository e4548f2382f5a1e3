package app_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/notify"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// contentSite is a gateway with the readers ana and cy, whose e-mail waits until deliver.
type contentSite struct {
	*apptest.Gateway
	t       *testing.T
	rdb     *redis.Client
	mailbox *mailtest.Server
	read    int
}

func startContentSite(t *testing.T, topology redistest.Topology) *contentSite {
	server := redistest.StartTopology(t, topology)
	s := &contentSite{t: t, rdb: server.Client(), mailbox: mailtest.Start(t, mailtest.Plain)}
	s.Gateway = apptest.Start(t, mailSettings(s.mailbox.URL, "REDIS_URL="+server.URL(), "HERALD_FALLBACK=*=1s:read:email",
		"HERALD_EMAIL_APP_URL=https://app.example.com", "HERALD_EMAIL_HEADER_PREFIXES=X-App-")...)

	s.call("PUT /users/ana/contact", `{"email":"ana@example.com"}`)
	s.call("PUT /users/cy/contact", `{"email":"cy@example.com"}`)
	s.call("POST /topics/t/members", `{"add":["ana","cy"]}`)
	s.call("POST /sending/pause", "")

	return s
}

func onEachTopology(t *testing.T, test func(*contentSite)) {
	t.Parallel()

	for name, topology := range map[string]redistest.Topology{"one server": redistest.OneServer, "Cluster": redistest.Sharded} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(startContentSite(t, topology))
		})
	}
}

func (s *contentSite) call(route, body string) string {
	s.t.Helper()
	method, path, _ := strings.Cut(route, " ")

	return succeed(s.t, s.Gateway, method, path, body).Body
}

// expect checks that a text matches each pattern, or after "!" that it does not.
func (s *contentSite) expect(text string, patterns ...string) {
	s.t.Helper()

	for _, pattern := range patterns {
		bare, negated := strings.CutPrefix(pattern, "!")
		if regexp.MustCompile(bare).MatchString(text) == negated {
			s.t.Errorf("want %s in %.1500s", pattern, text)
		}
	}
}

// deliver returns the next n e-mails by reader, each with its headers and both parts.
func (s *contentSite) deliver(n int) map[string]string {
	s.t.Helper()
	s.call("POST /sending/resume", "")

	mails := map[string]string{}
	for _, summary := range s.mailbox.Await(s.read + n)[s.read:] {
		m := s.mailbox.Read(summary)
		mails[strings.TrimSuffix(summary.To[0].Address, "@example.com")] += fmt.Sprint(m.Header, m.Text, m.HTML)
	}

	s.read += n
	s.call("POST /sending/pause", "")

	return mails
}

func (s *contentSite) expectHashes(n int) []string {
	s.t.Helper()

	keys := s.rdb.Keys(s.t.Context(), "email1:{*").Val()
	if len(keys) != n {
		s.t.Fatalf("want %d of %q", n, keys)
	}

	return keys
}

const (
	toBoth      = `"userIds":["ana","cy"]`
	anasValues  = `,"readers":{"ana":{"subject":"Secret hers","replyTo":"secret-ana@example.com","headers":{"x-app-why":"secret mention"}}}`
	editedEmail = `{"message":"Short","email":{"html":"Corrected"}}`
)

func commentFor(audience, ref, readers string) string {
	return `{` + audience + `,"about":"a","ref":"` + ref + `","message":"Short","email":{"subject":"Secret subject","html":"<b>Secret body</b>",` +
		`"fromName":"Secret Bo","replyTo":"secret-all@example.com","headers":{"X-App-Why":"secret watch"}` + readers + `}}`
}

var firstID = regexp.MustCompile(`[0-9a-f]{13,}`)

func TestEachRecipientGetsTheCommentWithTheirOwnValues(t *testing.T) {
	onEachTopology(t, func(s *contentSite) {
		receipt := s.call("POST /notify", commentFor(toBoth, "1", anasValues))
		s.expect(receipt, "!warnings")
		anas := "/users/ana/notifications/" + firstID.FindString(receipt)
		key := s.expectHashes(1)[0]

		mails := s.deliver(2)
		s.expect(mails["ana"], `"Secret Bo \(Acme, Inc.\)" <notify@`, "<b>Secret body</b>", "Secret hers", "secret-ana@", "secret mention", "!secret-all|watch|Short")
		s.expect(mails["cy"], "Secret subject", "secret-all@", "secret watch", "!hers|secret-ana|mention")

		s.rdb.Del(s.t.Context(), key)
		s.call("POST /notify", commentFor(`"userId":"ana","delay":"30d","fallback":{"after":"2d","via":["email"]}`, "2", anasValues))
		if life := s.rdb.TTL(s.t.Context(), s.expectHashes(1)[0]).Val(); life.Round(time.Hour) != (30+2+16)*24*time.Hour {
			s.t.Errorf("it is kept for %v", life)
		}

		for _, path := range []string{anas, "/users/ana/inbox", "/users/ana/timeline", "/users/ana/scheduled", "/users/ana/export"} {
			s.expect(s.call("GET "+path, ""), "![Ss]ecret")
		}

		await.True(s.t, "the receipt", func() bool { return strings.Contains(s.call("GET "+anas, ""), `"sent"`) })
		s.call("POST "+anas+"/resend", `{"via":["email"]}`)
		s.expect(s.deliver(1)["ana"], "Short", "!Secret")
		await.True(s.t, "the timeline tells", func() bool {
			return strings.Contains(s.call("GET /users/ana/timeline", ""), "no longer stored")
		})
	})
}

func TestNoEditedOrRecalledWordIsMailed(t *testing.T) {
	onEachTopology(t, func(s *contentSite) {
		anas := "PATCH /users/ana/notifications/" + firstID.FindString(s.call("POST /notify", commentFor(toBoth, "one", anasValues)))
		s.expect(s.call(anas, `{"message":"Short"}`), "are dropped")

		mails := s.deliver(2)
		s.expect(mails["ana"], "Short", "secret-ana@", "!Secret (body|hers|subject)")
		s.expect(mails["cy"], "Secret body")

		anas = "PATCH /users/ana/notifications/" + firstID.FindString(s.call("POST /notify", commentFor(toBoth, "all", anasValues)))
		s.call(anas, `{"message":"Short","email":{"html":"Secret body of hers"}}`)
		s.call("POST /notify/batch", `{"notifications":[`+commentFor(toBoth+`,"delay":2`, "all", "")+`]}`)
		s.call("POST /notify", commentFor(`"topics":["t"]`, "all", ""))
		s.expect(s.call("PATCH /notifications?about=a&ref=all", editedEmail), "!warnings")

		broadcast := "/broadcasts/" + firstID.FindString(s.call("POST /notify", commentFor(`"topics":["t"]`, "by id", "")))
		await.True(s.t, "its end", func() bool { return strings.Contains(s.call("GET "+broadcast, ""), `"done"`) })
		s.expect(s.call("PATCH "+broadcast, editedEmail), "!warnings")

		for _, mails := range s.deliver(8) {
			s.expect(mails, `(?s)(\nCorrected.*){4}`, "Secret Bo", "!Secret (body|hers|subject)")
		}

		s.expectHashes(5)
		s.call("DELETE "+broadcast, "")
		s.call("DELETE /notifications?about=a&ref=all", "")
		s.expectHashes(1)
	})
}

// An edit replaces the body first, and reaches the copies of a broadcast only one after another.
func TestAnEmailThatOvertakesEditsHasTheNewestBody(t *testing.T) {
	t.Parallel()
	s := startContentSite(t, redistest.OneServer)

	s.call("POST /notify", commentFor(`"topics":["t"]`, "1", ""))
	id := strings.Trim(strings.TrimPrefix(s.expectHashes(1)[0], "email1:"), "{}")
	bodies := emailcontent.New(s.rdb, emailcontent.Options{Budget: time.Minute, Warnings: func(*notify.Email, []byte) []string { return nil }})

	editOnlyBody := func(text string) {
		edit := notify.Edit{Message: []byte(`"` + text + `"`), Email: &notify.Email{HTML: text + " body"}}
		if _, err := bodies.Edit(t.Context(), edit, "", id); err != nil {
			t.Fatal(err)
		}
	}

	editOnlyBody("Second")
	editOnlyBody("Third")

	for _, mail := range s.deliver(2) {
		s.expect(mail, "Third body", "!Second|Secret (body|subject)")
	}

	// The write of an edit that has timed out may reach Redis after a later edit. Its words must not come back.
	s.call("DELETE /notifications?about=a", "")
	s.call("POST /notify", commentFor(toBoth, "2", ""))
	id = strings.Trim(strings.TrimPrefix(s.expectHashes(1)[0], "email1:"), "{}")

	s.call("PATCH /notifications?about=a&ref=2", `{"message":"Final","email":{"html":"Final body"}}`)
	editOnlyBody("Late")

	for _, mail := range s.deliver(2) {
		s.expect(mail, "Final", "!Late body")
	}
}

func TestReplaysAndErasuresLeaveNoContent(t *testing.T) {
	onEachTopology(t, func(s *contentSite) {
		for i, audience := range []string{toBoth, `"userId":"ana","delay":600`, `"userId":"ana"`} {
			for attempt, ref := range []string{"1", "1", "another"} {
				a := s.Backend("POST", "/notify", commentFor(audience, ref, anasValues), fmt.Sprint("Idempotency-Key: ", i))
				s.expect(fmt.Sprint(a.Status), []string{"200", "200", "422"}[attempt])
				s.expectHashes(i + 1)
			}
		}

		s.call("DELETE /users/ana", "")
		s.expect(fmt.Sprint(s.rdb.HKeys(s.t.Context(), s.expectHashes(1)[0]).Val(), s.rdb.Keys(s.t.Context(), "*{ana}*").Val()), "!ana")
		s.expect(s.deliver(1)["cy"], "Secret body")
	})
}

func TestFullRedisStillSendsReplaysAndDeletesContent(t *testing.T) {
	t.Parallel()
	s := startContentSite(t, redistest.OneServer)

	publish := func(key string) string {
		return fmt.Sprint(s.Backend("POST", "/notify", commentFor(toBoth, "1", anasValues), "Idempotency-Key: "+key).Status)
	}

	s.expect(publish("first"), "200")
	await.True(t, "both wait", func() bool { return strings.Contains(s.call("GET /sending", ""), `"waiting":2`) })
	redistest.SetMaxMemory(t, s.rdb, 1)

	s.expect(publish("second"), "503")
	s.expect(publish("first"), "200")
	s.expect(s.deliver(2)["ana"], "Secret body")

	s.call("DELETE /users/ana", "")
	s.call("DELETE /notifications?about=a", "")
	s.expectHashes(0)
}

func TestMistakesInEmailAreNamed(t *testing.T) {
	t.Parallel()
	s := &contentSite{t: t, Gateway: apptest.Start(t)}

	for fields, want := range map[string]string{
		`"everyone":true,"email":{}`:                        "400.*everyone",
		`"userId":1,"ephemeral":true,"email":{}`:            "400.*ephemeral",
		`"topics":["t"],"email":{"readers":{"1":{}}}`:       "400.*email.readers.*topics",
		`"userId":1,"email":{"readers":{"2":{}}}`:           "400.*email.readers.2 is not a recipient",
		`"userId":1,"email":{"replyTo":"a\r\nb"}`:           "400.*email.replyTo must be one address",
		`"userId":1,"email":{"headers":{"X-SMTPAPI":"{}"}}`: "400.*HERALD_EMAIL_HEADER_PREFIXES",
		`"userId":1,"email":{"reply_to":"a@example.com"}`:   "400.*email.reply_to must be spelled replyTo",
		`"userId":1,"email":"a@example.com"`:                "400.*email must be a JSON object",
		`"userId":1,"emailId":"a"`:                          "400.*not a known field",
		`"userId":1,"email":{"html":"\ud83d","text":null}`:  "200.*no email is sent",

		`"userId":1,"email":{"html":"` + strings.Repeat("a", 256<<10) + `"}`:  "200.*is cut",
		`"userId":1,"email":{"html":"a` + strings.Repeat("a", 256<<10) + `"}`: "200.*is cut",
	} {
		a := s.Backend("POST", "/notify", `{"message":1,`+fields+`}`)
		s.expect(fmt.Sprint(a.Status, a.Body), want)
	}

	batch := `{"notifications":[{"userId":1,"message":1,"email":{"replyTo":"a"}},{"userId":1,"message":1,"email":{}}]}`
	s.expect(s.call("POST /notify/batch", batch), `notifications\[0\].email.replyTo.*"ok":true,"id"`)
}

func TestExamplesOfTheContentGuide(t *testing.T) {
	t.Parallel()
	s := startContentSite(t, redistest.OneServer)

	page, err := os.ReadFile("../../docs/email-content.md")
	if err != nil {
		t.Fatal(err)
	}

	// requestUnder returns the body of the first request under a heading.
	requestUnder := func(heading string) string {
		_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
		_, body, found := strings.Cut(strings.Join(gatewaytest.CodeBlocks(section, "sh"), ""), " -d '")
		if !found {
			t.Fatalf("the guide has no request under %q", heading)
		}

		body, _, _ = strings.Cut(body, "'")

		return body
	}

	s.expect(s.call("POST /notify", strings.Replace(requestUnder("Let users reply by email"), "10m", "1s", 1)), "!warnings")
	s.expect(s.call("PATCH /notifications?about=issue:17&ref=comment:9", requestUnder("Edit or delete a comment")), "!warnings")
	s.expect(s.deliver(2)["ana"], "<b>wait</b>", `reply\+k3y@`, "!ship")
}

func TestProvidersBounceQuotesNoValueOfTheEmail(t *testing.T) {
	t.Parallel()
	s := startContentSite(t, redistest.OneServer)

	anas := "/users/ana/notifications/" + firstID.FindString(s.call("POST /notify", commentFor(toBoth, "1", anasValues)))
	s.deliver(2)
	s.call("POST /email/events", `{"email":"ana@example.com","type":"bounce","detail":"550 5.1.1 no such user (Subject: Secret hers)"}`)

	for _, path := range []string{anas, "/users/ana/timeline", "/users/ana/contact"} {
		s.expect(s.call("GET "+path, ""), "![Ss]ecret")
	}

	s.expect(s.call("GET /users/ana/timeline", ""), "550 5.1.1 no such user")
}
