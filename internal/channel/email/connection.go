package email

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"
	"time"

	"github.com/wneessen/go-mail/smtp"

	"herald/internal/delivery"
	"herald/internal/notify"
)

const (
	dialTimeout  = 15 * time.Second // up to and including the login
	sendTimeout  = time.Minute      // of one step of a message
	reuseTimeout = 5 * time.Second  // of the first command on a connection that may have died while it was unused
	quitTimeout  = time.Second
)

// envelope is a message that is ready to be sent. Its addresses have ASCII domains.
type envelope struct {
	id       string // the same in every attempt
	from, to string
	content  []byte // nil: the server is only asked whether it accepts the addresses

	workspaces []string // the ids of those that have a name or a look to show

	app     notify.EmailFields // also those that it leaves out
	private privateValues
	missing string // see Letter.missingBodies

	files  []notify.Attachment
	sender string   // the address in From, if it is a workspace's
	names  []string // the subject, the display names and sender's domain, whose words say nothing about a reply that quotes them

	listing *delivery.Listing
}

// connection belongs to one goroutine at a time.
type connection struct {
	raw        net.Conn // closing it interrupts everything
	smtp       *smtp.Client
	used       time.Time
	rejections int // since the last accepted message
}

// dial connects and logs in. It sends credentials only over TLS with a verified certificate.
func (s Server) dial(ctx context.Context, from string) (*connection, *Failure) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", s.String())
	if err != nil {
		return nil, failure(connecting, err, envelope{})
	}
	c, at := &connection{raw: raw}, connecting
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	if err = c.greet(s); err == nil && s.hasCredentials() {
		at, err = loggingIn, c.logIn(s, cmp.Or(s.user, from))
	}
	if !stop() {
		err = fmt.Errorf("no response from %s: %w", s, ctx.Err())
	}
	if err != nil {
		_ = raw.Close()

		f := failure(at, err, envelope{})
		if at == loggingIn {
			f.Advice = s.loginAdvice(f, err)
		}

		return nil, f
	}
	return c, nil
}

// greet says EHLO and starts TLS.
func (c *connection) greet(s Server) (err error) {
	optional := cmp.Or(s.Security, Auto) == Auto && !s.hasCredentials()
	local := optional && c.raw.RemoteAddr().(*net.TCPAddr).IP.IsLoopback()
	conn, secure := c.raw, s.tlsConfig(s.hasCredentials() || !local && s.Security != Unverified)
	if s.implicitTLS {
		conn = tls.Client(conn, secure)
	}
	if c.smtp, err = smtp.NewClient(conn, s.host); err != nil {
		return err
	}
	literal, _ := ParseHello(c.raw.LocalAddr().(*net.TCPAddr).IP.String())
	if err = c.smtp.Hello(cmp.Or(s.Hello, literal)); err != nil || s.implicitTLS || s.Security == Off && !s.hasCredentials() {
		return err
	}
	if offered, _ := c.smtp.Extension("STARTTLS"); !offered && optional {
		return nil
	} else if !offered {
		return errors.New("the server does not offer STARTTLS")
	}
	err = c.smtp.StartTLS(secure)
	if _, declined := errors.AsType[*textproto.Error](err); declined && local && !c.encrypted() { // Postfix without its certificate
		return nil
	}
	return err
}

func (c *connection) encrypted() bool {
	_, ok := c.smtp.TLSConnectionState()
	return ok
}

func (c *connection) logIn(s Server, user string) error {
	_, offered := c.smtp.Extension("AUTH")
	has := func(mechanism string) bool {
		return slices.Contains(strings.Fields(strings.ToUpper(offered)), mechanism)
	}
	auth, secret := smtp.Auth(nil), s.password
	switch {
	case s.Token != nil && has("XOAUTH2"):
		secret = s.Token()
		auth = smtp.XOAuth2Auth(user, secret)
	case s.Token != nil:
		return fmt.Errorf("the server offers AUTH %q, but HERALD_SMTP_TOKEN_FILE needs XOAUTH2", offered)
	case has("PLAIN"):
		auth = smtp.PlainAuth("", user, secret, s.host, false)
	case has("LOGIN"):
		auth = smtp.LoginAuth(user, secret, s.host, false)
	case has("XOAUTH2"):
		return errOnlyOAuth
	default:
		return fmt.Errorf("the server offers AUTH %q, but a password needs PLAIN or LOGIN", offered)
	}
	err := c.smtp.Auth(auth)
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		_, first, _ := auth.Start(&smtp.ServerInfo{Name: s.host, TLS: true})
		reply.Msg = withoutSecrets(reply.Msg, secret, string(first))
	}
	return err
}

// withoutSecrets hides the words of a reply that repeat a secret or its beginning, also in Base64.
func withoutSecrets(text string, secrets ...string) string {
	const telling = 8 // bytes
	words := strings.Fields(strings.ReplaceAll(text, secrets[0], "***"))
	for _, secret := range secrets {
		for _, form := range []string{secret, base64.RawStdEncoding.EncodeToString([]byte(secret))} {
			for i, word := range words {
				if form != "" && strings.Contains(word, form[:min(len(form), telling)]) {
					words[i] = "***"
				}
			}
		}
	}
	return strings.Join(words, " ")
}

// send makes one transaction. senderTimeout bounds its first command.
func (c *connection) send(ctx context.Context, e envelope, senderTimeout time.Duration) *Failure {
	international := !isASCII(e.from + e.to)
	if offered, _ := c.smtp.Extension("SMTPUTF8"); international && !offered {
		at, reply := namingRecipient, &textproto.Error{Code: statusBadAddress, Msg: "5.6.7 the address is not ASCII, and the server does not offer SMTPUTF8"}
		if !isASCII(e.from) {
			at = namingSender
		}
		return failure(at, reply, e)
	}
	c.smtp.SkipSMTPUTF8(!international) // or a relay may bounce the message at a server without it
	path := func(address string) string { return (&mail.Address{Address: address}).String() }
	if err := c.do(ctx, senderTimeout, func() error { return c.smtp.Mail(path(e.from)) }); err != nil {
		return failure(namingSender, err, e)
	}
	if err := c.do(ctx, sendTimeout, func() error { return c.smtp.Rcpt(path(e.to)) }); err != nil {
		return failure(namingRecipient, err, e)
	}
	if e.content == nil {
		return nil
	}
	if err := c.do(ctx, sendTimeout, func() error {
		w, err := c.smtp.Data()
		if err != nil {
			return err
		}
		_, _ = w.Write(e.content) // Close fails too, with the server's reply if there is one
		return w.Close()
	}); err != nil {
		return failure(sendingContent, err, e)
	}
	c.rejections = 0
	return nil
}

// mostRejections keeps a connection below the ten errors after which Postfix delays every reply.
const mostRejections = 8

// reset reports whether the connection can take another message after a failure. If not, it closes it.
func (c *connection) reset(ctx context.Context, f *Failure) bool {
	switch c.rejections++; {
	case f.Status == 0 || f.Status == statusClosing:
		_ = c.raw.Close()
	case f.Blame == delivery.TheService || f.Blame == delivery.ProbablyTheService || c.rejections >= mostRejections || c.do(ctx, reuseTimeout, c.smtp.Reset) != nil:
		c.quit()
	default:
		return true
	}
	return false
}

// do runs commands, which end with ctx or the timeout.
func (c *connection) do(ctx context.Context, timeout time.Duration, commands func() error) error {
	defer context.AfterFunc(ctx, func() { _ = c.raw.Close() })()
	_ = c.raw.SetDeadline(time.Now().Add(timeout)) // if it is closed, the commands fail
	return commands()
}

func (c *connection) quit() {
	_ = c.do(context.Background(), quitTimeout, c.smtp.Quit)
	_ = c.raw.Close()
}
