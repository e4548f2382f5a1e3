// Package gitea_test runs examples/gitea with a real Gitea, and compares Herald's e-mails with Gitea's own.
package gitea_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"html"
	"io"
	"mime"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/await"
)

// Ana owns the private repository and opened issue 1. Bo, Cy and Dee have access, and Cy watches. Eve has no access.
func TestIntegrationGitea(t *testing.T) {
	e := start(t)

	t.Run("EmailsMatchGiteas", e.emailsMatch)
	t.Run("EditAndDeletionReachPendingEmail", e.editAndDelete)
	t.Run("WebhookIsVerifiedAndPublishesOnce", e.redeliver)
	t.Run("BellKnowsGiteasLogin", e.bell)
	t.Run("OneClickMutesTheIssueButNoMention", e.oneClick)
}

func (e example) emailsMatch(t *testing.T) {
	rich, err := os.ReadFile("testdata/comment.txt")
	must(t, err)

	readersOf := map[comment][]string{}
	post := func(author string, issue int, text string, readers ...string) comment {
		c := e.comment(t, author, issue, text)
		readersOf[c] = readers
		e.emails(t, "gitea", c, readers...)
		e.emails(t, "herald", c, readers...)

		return c
	}

	first := post("bo", 1, string(rich), "ana", "cy", "dee")
	reply := post("cy", 1, "Code such as `@dee` mentions nobody. Grüße & 谢谢!", "ana", "bo")

	e.gitea(t, "ana", "POST", issues, object{"title": "Cart is slow", "assignees": []string{"dee"}})
	other := post("bo", 2, "An assignee gets this.", "ana", "cy", "dee")

	e.gitea(t, "cy", "DELETE", issues+"/2/subscriptions/cy", nil)
	post("bo", 2, "Cy has unsubscribed.", "ana", "dee")
	post("bo", 2, "A mention still reaches @Cy but not @nobody.", "ana", "cy", "dee")

	e.gitea(t, "ana", "POST", "/repos/ana/shop/contents/fix.txt", object{"content": "Zml4", "new_branch": "fix"})
	e.gitea(t, "ana", "POST", "/repos/ana/shop/pulls", object{"title": "Fix the login", "head": "fix", "base": "main"})
	post("bo", 3, "This pull request looks good, @dee.", "ana", "cy", "dee")

	e.gitea(t, "ana", "DELETE", "/repos/ana/shop/collaborators/dee", nil)
	post("bo", 2, "Now @dee has lost access.", "ana")

	// Reading all again finds e-mails to wrong readers that came after the expected ones.
	await.True(t, "all email is sent", func() bool { return e.queued(t) == 0 })
	for c, readers := range readersOf {
		ours := e.emails(t, "herald", c, readers...)
		for i, theirs := range e.emails(t, "gitea", c, readers...) {
			compare(t, theirs, ours[i])
		}
	}

	for _, sender := range []string{"gitea", "herald"} {
		thread := func(c comment) string { return e.emails(t, sender, c, readersOf[c]...)[0].thread }
		if thread(first) == "" || thread(first) != thread(reply) || thread(first) == thread(other) {
			t.Errorf("%s's threads: %q and %q for issue 1, %q for issue 2", sender, thread(first), thread(reply), thread(other))
		}
	}

	if inbox := e.inbox(t, "eve"); strings.Contains(inbox, "Login fails") {
		t.Errorf("Eve has a private comment: %s", inbox)
	}
}

var (
	// The comment, with a line about a mention before it, ends at the footer.
	giteasComment = regexp.MustCompile(`(?s)<body>(.*)---`)
	markup        = regexp.MustCompile(`<div style="display:\s*none[^<]*|<[^>]*>|[☑☐\x{fe0e}]`)
	link          = regexp.MustCompile(`href="[^"]*"`)
)

// words returns the visible text, without the hidden preview and check boxes.
func words(source string) string {
	text := html.UnescapeString(markup.ReplaceAllString(source, " "))

	return strings.Join(strings.Fields(text), " ")
}

func compare(t *testing.T, theirs, ours email) {
	t.Helper()
	author, err := new(mime.WordDecoder).DecodeHeader(theirs.From.Name)
	must(t, err)

	if ours.From.Name != author+" (Herald)" {
		t.Errorf("author %q, Gitea has %q", ours.From.Name, author)
	}
	if ours.Subject != theirs.Subject {
		t.Errorf("subject %q, Gitea has %q", ours.Subject, theirs.Subject)
	}

	for name := range theirs.header {
		isFilter := name == "List-Id" || name == "List-Archive" || strings.HasPrefix(name, "X-Gitea-")
		if isFilter && !strings.Contains(name, "Recipient") && ours.header.Get(name) != theirs.header.Get(name) {
			t.Errorf("%s: %q, Gitea has %q", name, ours.header.Get(name), theirs.header.Get(name))
		}
	}

	match := giteasComment.FindStringSubmatch(theirs.HTML)
	if match == nil || words(match[1]) == "" {
		t.Fatalf("no comment in Gitea's email: %s", theirs.HTML)
	}
	if !strings.Contains(words(ours.HTML), words(match[1])) {
		t.Errorf("words %q, Gitea has %q", words(ours.HTML), words(match[1]))
	}

	for _, href := range link.FindAllString(theirs.HTML, -1) {
		if !strings.Contains(ours.HTML, href) {
			t.Errorf("Gitea's %s is missing from %s", href, ours.HTML)
		}
	}
}

func (e example) editAndDelete(t *testing.T) {
	readers := []string{"ana", "cy"}

	e.gateway(t, "POST", "/sending/pause")
	deleted := e.comment(t, "bo", 1, "The password is swordfish.")
	edited := e.comment(t, "bo", 1, "We ship on **Fryday**.")
	await.True(t, "both comments are queued", func() bool {
		return strings.Count(string(e.gateway(t, "GET", "/users/2/timeline?limit=2")), `"reason":"paused"`) >= 2 && e.queued(t) >= len(readers)
	})

	e.gitea(t, "bo", "DELETE", deleted.path(), nil)
	e.gitea(t, "bo", "PATCH", edited.path(), object{"body": "We ship on **Friday**."})
	for _, reader := range readers {
		await.True(t, "both changes have reached "+reader, func() bool {
			inbox := e.inbox(t, reader)

			return strings.Contains(inbox, "Friday") && !strings.Contains(inbox, "swordfish")
		})
	}

	e.gateway(t, "POST", "/sending/resume")
	await.True(t, "all email is sent", func() bool { return e.queued(t) == 0 })

	for _, m := range e.emails(t, "herald", edited, readers...) {
		if !strings.Contains(m.HTML, ">Friday</b>") || strings.Contains(m.HTML+m.Text, "Fryday") {
			t.Errorf("Herald's email is not corrected: %s", m.HTML)
		}
	}
	for _, m := range e.emails(t, "gitea", edited, readers...) {
		if !strings.Contains(m.HTML, "Fryday") {
			t.Errorf("Gitea's email lacks the typo: %s", m.HTML)
		}
	}

	e.emails(t, "gitea", deleted, readers...)
	e.emails(t, "herald", deleted) // to nobody
}

func (e example) redeliver(t *testing.T) {
	c := e.comment(t, "bo", 1, "Only once.")
	e.emails(t, "herald", c, "ana", "cy")
	issue := e.gitea(t, "bo", "GET", issues+"/1", nil)

	for _, delivery := range []struct {
		action, secret string
		status         int
	}{
		{"deleted", "another secret", http.StatusUnauthorized},
		{"created", webhookSecret, http.StatusOK},
	} {
		body := fmt.Appendf(nil, `{"action":%q,"comment":{"id":%d},"issue":%s,"repository":{"full_name":"ana/shop","html_url":%q}}`,
			delivery.action, c.ID, issue, e.giteaURL+"/ana/shop")
		mac := hmac.New(sha256.New, []byte(delivery.secret))
		mac.Write(body)
		header := http.Header{"X-Gitea-Signature": {hex.EncodeToString(mac.Sum(nil))}}

		status, response := send(t, "POST", e.bridgeURL, header, body)
		if status != delivery.status {
			t.Errorf("%+v: got %d %s", delivery, status, response)
		}
		if inbox := e.inbox(t, "ana"); strings.Count(inbox, "Bo Björk: Only once.") != 1 {
			t.Errorf("%+v: want the comment once in %s", delivery, inbox)
		}
	}
}

func (e example) bell(t *testing.T) {
	jar, err := cookiejar.New(nil)
	must(t, err)

	browser := &http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}
	read := func(res *http.Response, err error) string {
		must(t, err)
		defer res.Body.Close()

		body, err := io.ReadAll(res.Body)
		must(t, err)

		return string(body)
	}

	read(browser.Get(e.giteaURL + "/user/login"))
	if inbox := read(browser.Get(e.gatewayURL + "/inbox")); !strings.Contains(inbox, "401") {
		t.Errorf("a visitor gets %s", inbox)
	}

	read(browser.PostForm(e.giteaURL+"/user/login", url.Values{"user_name": {"ana"}, "password": {password}}))
	if page := read(browser.Get(e.giteaURL + "/ana/shop/issues/1")); !strings.Contains(page, `viewing="issue:1"`) {
		t.Errorf("the issue has no bell: %.2000s", page)
	}
	if inbox := read(browser.Get(e.gatewayURL + "/inbox")); !strings.Contains(inbox, "has lost access") {
		t.Errorf("Ana's bell has %s", inbox)
	}
}

func (e example) oneClick(t *testing.T) {
	hers := e.emails(t, "herald", e.comment(t, "bo", 1, "One too many."), "ana", "cy")[0]
	link := decode[http.Header](t, e.mailbox(t, "/message/"+hers.ID+"/headers")).Get("List-Unsubscribe")

	res, err := http.PostForm(strings.Trim(link, "<>"), url.Values{"List-Unsubscribe": {"One-Click"}})
	must(t, err)
	must(t, res.Body.Close())
	http.DefaultClient.CloseIdleConnections()

	muted := e.comment(t, "bo", 1, "Ana has muted this.")
	e.emails(t, "herald", e.comment(t, "bo", 1, "But not this, @ana."), "ana", "cy")
	e.emails(t, "herald", e.comment(t, "bo", 2, "Nor another issue."), "ana")
	e.emails(t, "herald", muted, "cy")
}
