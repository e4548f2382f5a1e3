package release

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"net"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/await"
)

// mailbox is the least SMTP server (RFC 5321, section 3.3) that shows which e-mails a gateway sends. How it
// sends them is tested with a real server, in internal/channel/email.
type mailbox struct {
	URL      string
	newest   sync.Map // receivedEmail by recipient
	subjects arrivals
	failures sync.Map // the reply to RCPT, by recipient
}

// receivedEmail is an email with its parts' headers and decoded contents, one after the other.
type receivedEmail struct {
	header mail.Header
	parts  string
}

func partsOf(message *mail.Message) string {
	_, params, _ := mime.ParseMediaType(message.Header.Get("Content-Type")) // without a boundary there are no parts
	reader := multipart.NewReader(message.Body, params["boundary"])

	var all strings.Builder
	for part, err := reader.NextPart(); err == nil; part, err = reader.NextPart() {
		fmt.Fprintln(&all, part.Header)
		_, _ = io.Copy(&all, part)
	}

	return all.String()
}

func startMailbox(t *testing.T) *mailbox {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m := &mailbox{URL: "smtp://" + listener.Addr().String()}
	var wg sync.WaitGroup
	wg.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			wg.Go(func() { m.serve(textproto.NewConn(conn)) }) // ends with the gateway
		}
	})
	t.Cleanup(func() { _ = listener.Close(); wg.Wait() })
	return m
}

func (m *mailbox) serve(c *textproto.Conn) {
	defer c.Close()
	for reply, to := "220 ready", ""; c.PrintfLine("%s", reply) == nil; {
		line, err := c.ReadLine()
		reply = "250 ok"
		switch {
		case err != nil:
			return
		case line == "QUIT":
			reply = "221 bye"
		case strings.HasPrefix(line, "RCPT TO:"):
			to = strings.Trim(strings.TrimPrefix(line, "RCPT TO:"), "<>")
			if failure, ok := m.failures.Load(to); ok {
				reply = failure.(string)
			}
		case line == "DATA":
			_ = c.PrintfLine("354 go on") // if it fails, so does the read
			text, _ := io.ReadAll(c.DotReader())
			message, err := mail.ReadMessage(bytes.NewReader(text))
			if err != nil {
				return
			}
			m.subjects.add(to, message.Header.Get("Subject"))
			m.newest.Store(to, receivedEmail{message.Header, partsOf(message)})
		}
	}
}

// contact gives the user an e-mail address.
func (p *player) contact() {
	p.t.Helper()
	p.call("set the contact", "PUT /users/$user/contact", `{"email":"$user@example.com","locale":"de"}`, key)
}

// email records the user's next e-mail, and returns the path and query of its unsubscribe link. Its headers or parts must
// have the given strings.
func (p *player) email(step string, contents ...string) (link string) {
	p.t.Helper()
	var found any
	await.True(p.t, p.user+" > "+step, func() (ok bool) {
		found, ok = p.backend.mail.newest.LoadAndDelete(p.user + "@example.com")
		return ok
	})

	received := found.(receivedEmail)
	if whole := fmt.Sprint(received); !containsAll(whole, contents) {
		p.t.Errorf("%s > %s: want %q in %s", p.user, step, contents, whole)
	}

	h := received.header
	p.record(step, map[string]any{"headers": set(slices.Collect(maps.Keys(h))...), "subject": h.Get("Subject"), "from": h.Get("From")})
	return strings.TrimPrefix(strings.Trim(h.Get("List-Unsubscribe"), "<> "), publicURL)
}

// unsubscribeLink has an e-mail sent to the user, and returns its link.
func (p *player) unsubscribeLink() string {
	p.t.Helper()
	p.contact()
	id := p.publish("mailed", `"fallback":{"after":"1s","via":["email"]}`)
	p.await("mailed", "/users/$user/notifications/"+id, `"outcome":"sent"`)
	return p.email("e-mail")
}

// unsubscribe opens a link, and then posts to it as a mail provider does (RFC 8058).
func (p *player) unsubscribe(link string) {
	p.t.Helper()
	for method, body := range map[string]string{"GET": "", "POST": "List-Unsubscribe=One-Click"} {
		a := p.send(method+" "+link, body, "Content-Type: application/x-www-form-urlencoded")
		a.Body = "" // prose
		p.record(method+" the link", response(a))
	}
	p.call("unsubscribed", "GET /users/$user/preferences", "", key)
}
