package email

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// Server is a mail server.
type Server struct {
	Roots *x509.CertPool // default: the system's

	host           string
	port           int
	implicitTLS    bool
	user, password string
}

// ParseServer reads smtp://user:password@host:port or smtps://…. Its error repeats nothing of text.
func ParseServer(text string) (Server, error) {
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || u.Scheme != "smtp" && u.Scheme != "smtps" || u.Hostname() == "" || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "" {
		return Server{}, errors.New("must be smtp://user:password@host:port or smtps://…, without a path or query; percent-encode / ? # % and spaces in the user and password")
	}
	s := Server{host: u.Hostname(), port: 587, implicitTLS: u.Scheme == "smtps", user: u.User.Username()}
	if s.implicitTLS {
		s.port = 465
	}
	if u.Port() != "" {
		if s.port, err = strconv.Atoi(u.Port()); err != nil || s.port < 1 || s.port > 65535 {
			return Server{}, errors.New("must have a port from 1 to 65535")
		}
	}
	if s.password, _ = u.User.Password(); (s.user == "") != (s.password == "") {
		return Server{}, errors.New("must have both a user and a password, or neither")
	}
	return s, nil
}

// String returns the host and port.
func (s Server) String() string { return net.JoinHostPort(s.host, strconv.Itoa(s.port)) }

const (
	dialTimeout = 15 * time.Second // up to and including the login
	sendTimeout = time.Minute      // of one message
	pingTimeout = 5 * time.Second  // of NOOP
	quitTimeout = time.Second
)

// ErrLogin means that the server did not accept the credentials.
var ErrLogin = errors.New("the login failed")

// connection belongs to one goroutine at a time.
type connection struct {
	raw    net.Conn // closing it interrupts everything
	client *mail.Client
	smtp   *smtp.Client
	used   time.Time
}

// dial connects and logs in. It sends credentials only over TLS with a verified certificate.
func (s Server) dial(ctx context.Context) (*connection, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", s.String())
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() }) // go-mail obeys ctx only until it has a socket
	conn, secure, policy := raw, &tls.Config{ServerName: s.host, RootCAs: s.Roots}, mail.TLSOpportunistic
	if s.implicitTLS {
		conn, policy = tls.Client(raw, secure), mail.NoTLS
	} else if s.user != "" {
		policy = mail.TLSMandatory
	}
	options := []mail.Option{
		mail.WithTLSPolicy(policy), mail.WithTLSConfig(secure), mail.WithTimeout(sendTimeout), mail.WithoutNoop(), mail.WithoutRset(),
		mail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) { return conn, nil }),
	}
	if s.user != "" {
		options = append(options, mail.WithUsername(s.user), mail.WithPassword(s.password), mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin))
	}
	c := &connection{raw: raw}
	if c.client, err = mail.NewClient(s.host, options...); err == nil {
		c.smtp, err = c.client.DialToSMTPClientWithContext(ctx)
	}
	if !stop() {
		err = fmt.Errorf("no response from %s: %w", s, ctx.Err())
	}
	if err == nil {
		return c, nil
	}
	_ = raw.Close()
	// go-mail has no type for this error. The server's own words are left out, because they may repeat what it was sent.
	if status := statusOf(err); status != 0 && strings.HasPrefix(err.Error(), "SMTP AUTH failed") {
		err = fmt.Errorf("%w: %w", ErrLogin, &textproto.Error{Code: status, Msg: "from " + s.String()})
	}
	return nil, err
}

// statusOf returns the SMTP reply code in an error, or 0.
func statusOf(err error) int {
	if e, ok := errors.AsType[*mail.SendError](err); ok {
		return e.ErrorCode()
	}
	if e, ok := errors.AsType[*textproto.Error](err); ok {
		return e.Code
	}
	return 0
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

// Check connects, logs in and names the sender, but sends no message. It reports whether TLS was used.
func (s Server) Check(ctx context.Context, from string) (encrypted bool, _ error) {
	c, err := s.dial(ctx)
	if err != nil {
		return false, err
	}
	defer c.quit()
	_, encrypted = c.smtp.TLSConnectionState()
	if err := c.do(ctx, dialTimeout, func() error { return cmp.Or(c.smtp.Mail("<"+from+">"), c.smtp.Reset()) }); err != nil {
		return encrypted, fmt.Errorf("the sender %s is not accepted: %w", from, err)
	}
	return encrypted, nil
}
