package app_test

import (
	"fmt"
	"net/mail"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/mailtest"
)

func TestReplyDecidesWhichRejectionSuppresses(t *testing.T) {
	t.Parallel()

	for reply, suppressedAfter := range map[string]int{
		"550 5.4.1 Recipient address rejected: Access denied":            1,
		"550 5.1.2 <{to}>: Recipient address rejected: Domain not found": 2,
		"550 5.4.4 Unable to route":                                      2,
		"550 Rejected":                                                   2,
		"550 5.7.1 No such user":                                         1,
		"550 Rejected under the company's policies":                      3,
		"550 5.2.1 The user is receiving mail too quickly":               3,
	} {
		t.Run(reply, func(t *testing.T) {
			t.Parallel()
			mock := mailtest.StartMock(t, mailtest.MockOptions{})
			mock.Apply(mailtest.Rule{Verb: "RCPT", Reply: reply}, "")
			g := apptest.Start(t, mailSettings("smtp://"+mock.Addr)...)

			for n := 1; n <= min(2, suppressedAfter); n++ {
				publishMail(g, "ana", "news")
				awaitOccurrences(t, g, "/failures", `"userId"`, n)

				if got := isSuppressed(g, "ana"); got != (n == suppressedAfter) {
					t.Errorf("suppressed after %d emails: %t", n, got)
				}
			}
		})
	}
}

func TestNewslettersEventsLeaveOurEmailAlone(t *testing.T) {
	t.Parallel()

	// Each has a block and a complaint.
	for provider, bodies := range map[string][2]string{
		"ses": {
			`{"eventType":"Bounce","mail":{"source":"$from"},"bounce":{"bounceType":"Permanent","bouncedRecipients":[{"emailAddress":"$to","status":"5.7.1"}]}}`,
			`{"eventType":"Complaint","mail":{"source":"b@example.com","commonHeaders":{"from":["$from"]}},"complaint":{"complainedRecipients":[{"emailAddress":"$to"}]}}`,
		},
		"postmark": {
			`{"RecordType":"Bounce","Type":"Blocked","Email":"$to","From":"$from"}`,
			`{"RecordType":"SpamComplaint","Email":"$to","From":"$from"}`,
		},
		"sendgrid": {
			`[{"event":"bounce","type":"blocked","email":"$to","smtp-id":"$id"}]`,
			`[{"event":"spamreport","email":"$to","smtp-id":"$id"}]`,
		},
		"mailgun": {
			`{"event-data":{"event":"failed","severity":"permanent","reason":"espblock","recipient":"$to","envelope":{"sender":"$from"}}}`,
			`{"event-data":{"event":"complained","recipient":"$to","message":{"headers":{"from":"$from"}}}}`,
		},
		"resend": {
			`{"type":"email.bounced","data":{"to":["$to"],"from":"$from","bounce":{"type":"Transient"}}}`,
			`{"type":"email.complained","data":{"to":["$to"],"from":"$from"}}`,
		},
	} {
		t.Run(provider, func(t *testing.T) {
			t.Parallel()
			mock := mailtest.StartMock(t, mailtest.MockOptions{})
			g := apptest.Start(t, mailSettings("smtp://"+mock.Addr, withProviderSecret)...)

			publishMail(g, "ana", "news")
			awaitOccurrences(t, g, "/users/ana/timeline", `"state":"sent"`, 1)

			sent, err := mail.ReadMessage(strings.NewReader(mock.Messages()[0]))
			if err != nil {
				t.Fatal(err)
			}

			report := func(from, messageID string, want bool) {
				t.Helper()
				for _, body := range bodies {
					body = strings.NewReplacer("$to", "ana@example.com", "$from", from, "$id", messageID).Replace(body)
					expectAnswer(t, postAsProvider(g, provider, body), 200, "")
				}

				failed := strings.Contains(g.Backend("GET", "/failures", "").Body, `"userId"`)
				unsubscribed := strings.Contains(g.Backend("GET", "/users/ana/preferences", "").Body, `"email":false`)
				if failed != want || unsubscribed != want {
					t.Errorf("from %s: failed %t, unsubscribed %t", from, failed, unsubscribed)
				}
			}

			report("Acme, Inc. <news@example.com>", fmt.Sprintf("<%032x@example.com>", 1), false)
			report("Acme @ work <Notify@Example.com>", sent.Header.Get("Message-ID"), true)
		})
	}
}
