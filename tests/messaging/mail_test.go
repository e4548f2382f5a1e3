package messaging_test

import (
	"fmt"
	"io"
	"mime/quotedprintable"
	"net/mail"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
)

// mailSite is a gateway whose mail server takes nothing until release is called, so every e-mail waits.
type mailSite struct {
	site
	server *mailtest.Mock
}

func startMailSite(t *testing.T) mailSite {
	t.Parallel()

	server := mailtest.StartMock(t, mailtest.MockOptions{})
	server.Apply(mailtest.Rule{Verb: "CONNECT", Reply: "421 4.3.2 try again later"}, "")
	g := apptest.Start(t, "HERALD_SMTP_URL=smtp://"+server.Addr, "HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=https://notify.example.com")

	return mailSite{site{Gateway: g, t: t}, server}
}

func (s mailSite) release() { s.server.Apply(mailtest.Rule{}, "") }

// releaseAfterRefusal lets one more attempt fail first. An attempt writes its e-mail before it connects, so one that
// is on its way lacks the latest changes.
func (s mailSite) releaseAfterRefusal() {
	s.t.Helper()

	var refused atomic.Bool
	s.server.Intercept(func(_, _ string, usual func() string) string {
		defer refused.Store(true)
		return usual()
	})

	await.True(s.t, "another attempt", refused.Load)
	s.release()
}

const (
	byEmail  = `,"fallback":{"after":1,"via":["email"]}`
	inDigest = `,"fallback":{"after":1,"via":["email"],"digest":"1s"}`
)

// comment publishes the text "text-<ref>" about a thing that has the user's name.
func (s mailSite) comment(userID string, ref int, more string) string {
	s.t.Helper()

	s.call("PUT", "/users/"+userID+"/contact", `{"email":"`+userID+`@example.com"}`)

	return s.publish(fmt.Sprint("text-", ref), fmt.Sprintf(`"userId":%q,"about":%[1]q,"ref":%d%s`, userID, ref, more))
}

func (s site) awaitTimeline(userID, part string) {
	s.t.Helper()

	await.True(s.t, userID+"'s timeline has "+part, func() bool {
		return strings.Contains(s.call("GET", "/users/"+userID+"/timeline", ""), part)
	})
}

// mailsTo waits for n e-mails to a user, and returns all.
func (s mailSite) mailsTo(userID string, n int) (list []*mail.Message) {
	s.t.Helper()

	await.True(s.t, fmt.Sprint(n, " emails to ", userID), func() bool {
		list = nil
		for _, text := range s.server.Messages() {
			m, err := mail.ReadMessage(strings.NewReader(text))
			if err == nil && m.Header.Get("To") == "<"+userID+"@example.com>" {
				list = append(list, m)
			}
		}

		return len(list) >= n
	})

	return list
}

// quotes checks which texts a user's e-mails have, once they have as many as wanted.
func (s mailSite) quotes(userID, want string) {
	s.t.Helper()

	var texts []string
	for n := 1; len(texts) < len(strings.Fields(want)); n++ {
		body, _ := io.ReadAll(quotedprintable.NewReader(s.mailsTo(userID, n)[n-1].Body))
		texts = append(texts, regexp.MustCompile(`text-(\d|new)\b`).FindAllString(string(body), -1)...)
		slices.Sort(texts)
		texts = slices.Compact(texts)
	}

	if got := strings.ReplaceAll(strings.Join(texts, " "), "text-", ""); got != want {
		s.t.Errorf("the emails to %s quote %q, want %q", userID, got, want)
	}
}

func TestWaitingEmailsFollowTheirResource(t *testing.T) {
	s := startMailSite(t)
	const edit = `{"message":"text-new"}`

	for _, userID := range []string{"recalled", "edited", "muted", "read"} {
		s.comment(userID, 1, byEmail)
	}
	for ref := 1; ref <= 3; ref++ {
		s.comment("digest", ref, inDigest)
		s.comment("group", ref, `,"group":{"key":"comments"}`+byEmail)
	}
	s.awaitTimeline("recalled", `"reason":"paused","detail"`)

	s.call("DELETE", "/notifications?about=recalled", "", `"recalled":1`)
	s.call("PATCH", "/notifications?about=edited&ref=1", edit, `"updated":1`)
	s.call("PUT", "/users/muted/inbox/mutes/muted", "")
	s.call("POST", "/users/read/inbox/read", `{"about":"read"}`)
	for _, about := range []string{"digest", "group"} {
		s.call("DELETE", "/notifications?ref=1&about="+about, "", `"recalled":1`)
		s.call("PATCH", "/notifications?ref=2&about="+about, edit, `"updated":1`)
	}
	s.releaseAfterRefusal()

	s.quotes("edited", "new")
	s.quotes("digest", "3 new")
	s.quotes("group", "3 new")

	s.awaitTimeline("muted", "Not sent, because the user had muted the resource that it is about")
	for _, userID := range []string{"recalled", "muted", "read"} {
		await.True(t, userID+" is skipped", func() bool {
			return regexp.MustCompile(`"state":"skipped","at":\d+`).MatchString(s.call("GET", "/users/"+userID+"/timeline", ""))
		})
		if len(s.mailsTo(userID, 0)) > 0 {
			t.Errorf("%s got an email", userID)
		}
	}
}

func TestEveryQuotedEventCanBeChanged(t *testing.T) {
	s := startMailSite(t)
	wanted := map[string]string{}

	for count := 6; count <= 8; count++ {
		for _, method := range []string{"DELETE", "PATCH"} {
			userID := fmt.Sprint(strings.ToLower(method), count)
			oldest := count - 5 // that an e-mail quotes

			var path string
			for ref := 1; ref <= count; ref++ {
				// With a fallback, the group would keep this event too if the next one came a second later.
				fallback := byEmail
				if ref > 1 && ref < oldest {
					fallback = ""
				}

				var receipt gatewaytest.Receipt
				response := s.comment(userID, ref, fmt.Sprintf(`,"group":{"key":"comments","actor":{"id":"u%d"}}%s`, ref, fallback))
				gatewaytest.Answer{Body: response}.Decode(t, &receipt)

				if ref == oldest {
					path = fmt.Sprint("/users/", userID, "/notifications/", receipt.ID)
				} else if ref > oldest {
					wanted[userID] += fmt.Sprint(" ", ref)
				}
			}

			if method == "DELETE" {
				s.call(method, path+"?only=event", "")
				if oldest > 1 { // the first event takes its place
					wanted[userID] = " 1" + wanted[userID]
				}
			} else {
				s.call(method, path, `{"message":"text-new"}`)
				wanted[userID] += " new"
			}
		}
	}
	s.releaseAfterRefusal()

	for userID, want := range wanted {
		s.quotes(userID, want[1:])
	}
}

func TestEmailsAboutOneResourceFormAThread(t *testing.T) {
	s := startMailSite(t)
	s.release()

	for ref, more := range []string{byEmail, `,"group":{"key":"a"}` + byEmail, `,"collapseKey":"b"` + byEmail, `,"workspace":"acme"` + byEmail} {
		s.comment("ana", ref, more)
	}
	s.comment("ana", 4, inDigest)
	s.comment("ana", 5, inDigest)
	s.comment("bo", 6, `,"kind":"other"`+byEmail)
	s.publish("text-7", `"userId":"bo","about":"ana"`+byEmail)
	s.quotes("ana", "0 1 2 3 4 5")

	subjects := map[string][]string{} // by thread
	for _, m := range slices.Concat(s.mailsTo("ana", 5), s.mailsTo("bo", 2)) {
		root := m.Header.Get("References")
		if !regexp.MustCompile(`^<thread\.[0-9a-f]+@example.com>$`).MatchString(root) || m.Header.Get("In-Reply-To") != root {
			t.Fatal(m.Header)
		}
		subjects[root] = append(subjects[root], m.Header.Get("Subject"))
	}

	for _, thread := range subjects {
		alone := slices.Contains([]string{"text-3", "text-6", "text-7"}, thread[0])
		if len(subjects) != 4 || alone != (len(thread) == 1) {
			t.Fatal(subjects)
		}
	}
}
