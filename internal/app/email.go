package app

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"herald/internal/config"
	"herald/internal/delivery/email"
	"herald/internal/input"
	"herald/internal/machine"
	"herald/internal/module"
	"herald/internal/redisinfo"
	"herald/limiter"
)

var (
	metricEmailAttempts     = module.NewMetric("email_attempts_total", "Attempts to send an e-mail: sent, refused (5xx), deferred (4xx), failed (connection, login or sender) or postponed (pause or rate).", "result")
	metricEmailConnections  = module.NewMetric("email_connections_total", "Connections that this node opened to the mail server.")
	metricEmailFailedLogins = module.NewMetric("email_failed_logins_total", "Logins that the mail server rejected.")
	metricEmailPaused       = module.NewMetric("email_paused", "1 from a failed connection, login or sender until the mail server works again.")
)

// emailSettings are those of package email.
type emailSettings struct {
	SMTPURL         string `name:"smtp-url" secret:"" placeholder:"URL" help:"Mail server: smtp://user:password@host:587 (STARTTLS) or smtps://…:465. Credentials are sent only over TLS."`
	SMTPCAFile      string `name:"smtp-ca-file" placeholder:"FILE" help:"Certificate authorities of the mail server, in PEM (default: the system's)."`
	SMTPConnections int    `name:"smtp-connections" default:"4" help:"Most connections from this node to the mail server, 1 to 100."`
	EmailFrom       string `placeholder:"ADDRESS" help:"Sender of e-mails, such as Acme <notify@example.com>."`
	EmailRate       string `default:"50/s" help:"E-mails of all nodes together in a sliding window, or off."`
	EmailTemplates  string `placeholder:"DIR" help:"Directory whose subject.txt, body.txt and body.html replace those of the default e-mail. Reloaded on change."`
	EmailAppURL     string `name:"email-app-url" placeholder:"URL" help:"Your app's URL, against which relative links in e-mails are resolved (default: the origin of HERALD_PUBLIC_URL)."`
	PublicURL       string `name:"public-url" placeholder:"URL" help:"URL at which users reach the gateway, for unsubscribe links."`

	mailer   email.Options
	sendRate limiter.Limit
	template *email.Template // nil: the default
}

// Checks implements Checker.
func (s *emailSettings) Checks(c *Config) []config.Check {
	o := &s.mailer
	return []config.Check{
		config.IfSet("HERALD_SMTP_URL", s.SMTPURL, func(v string) (err error) { o.Server, err = email.ParseServer(v); return }),
		config.IfSet("HERALD_SMTP_CA_FILE", s.SMTPCAFile, s.loadRoots),
		config.That("HERALD_SMTP_CONNECTIONS", func() error {
			if o.Connections = s.SMTPConnections; o.Connections < 1 || o.Connections > 100 {
				return fmt.Errorf("must be from 1 to 100, not %d", o.Connections)
			}
			return nil
		}),
		config.That("HERALD_EMAIL_FROM", func() (err error) {
			if o.From, err = mail.ParseAddress(s.EmailFrom); err != nil && s.EmailFrom+s.SMTPURL != "" {
				return errors.New(`must be the sender of e-mails, such as notify@example.com, or a name and the address in angle brackets`)
			}
			return nil
		}),
		config.That("HERALD_EMAIL_RATE", func() (err error) { s.sendRate, err = limiter.ParseLimit(s.EmailRate); return }),
		config.IfSet("HERALD_EMAIL_TEMPLATES", s.EmailTemplates, func(string) (err error) { s.template, err = s.readTemplate(config.ReadAgain); return }),
		config.IfSet("HERALD_PUBLIC_URL", s.PublicURL, func(v string) (err error) {
			if o.PublicURL, err = parseBaseURL(v); err == nil {
				o.AppURL = o.PublicURL.ResolveReference(&url.URL{Path: "/"})
			}
			return err
		}),
		config.IfSet("HERALD_EMAIL_APP_URL", s.EmailAppURL, func(v string) (err error) { o.AppURL, err = parseBaseURL(v); return }),
		config.That("", func() error {
			if f := s.linkFinding(); f.Level == redisinfo.Warn {
				c.Warn(f.Text + "; " + f.Advice)
			}
			return nil
		}),
	}
}

// maxBaseURL leaves room for a token in a header's line of 998 bytes.
const maxBaseURL = 300

func parseBaseURL(text string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || u.User != nil || strings.ContainsAny(text, "?#<>") || len(u.String()) > maxBaseURL {
		return nil, fmt.Errorf("must be a URL such as https://example.com/herald, without credentials or a query, of at most %d bytes", maxBaseURL)
	}
	return u, nil
}

func (s *emailSettings) loadRoots(path string) error {
	text, err := os.ReadFile(path)
	if err == nil {
		text, err = input.PEM(text)
	}
	if s.mailer.Server.Roots = x509.NewCertPool(); err == nil && !s.mailer.Server.Roots.AppendCertsFromPEM(text) {
		return errors.New("has no certificate")
	}
	return err
}

func (s *emailSettings) readTemplate(read module.ReadFile) (*email.Template, error) {
	return email.ParseTemplate(func(name string) ([]byte, error) { return read(filepath.Join(s.EmailTemplates, name)) })
}

// linkFinding says whether one-click unsubscribe can work.
func (s *emailSettings) linkFinding() redisinfo.Finding {
	f := redisinfo.Finding{Name: "unsubscribe", Level: redisinfo.Warn, Advice: "set it to the https:// URL at which users reach the gateway"}
	switch u := s.mailer.PublicURL; {
	case s.SMTPURL == "":
		return redisinfo.Finding{}
	case u == nil:
		f.Text = "HERALD_PUBLIC_URL is not set, so e-mails have no unsubscribe link"
	case u.Scheme != "https" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback():
		f.Text = "HERALD_PUBLIC_URL is not https, which mail providers require for one-click unsubscribe"
	default:
		return redisinfo.Finding{Name: f.Name, Text: "links lead to " + u.JoinPath(email.UnsubscribePath).String()}
	}
	return f
}

// findings logs in to the mail server for the doctor.
func (s *emailSettings) findings() []redisinfo.Finding {
	if s.SMTPURL == "" {
		return nil
	}
	server, from := s.mailer.Server, s.mailer.From.Address
	f := redisinfo.Finding{Name: "e-mail", Text: fmt.Sprintf("%s accepts the sender %s", server, from)}
	switch encrypted, err := server.Check(context.Background(), from); {
	case errors.Is(err, email.ErrLogin):
		f.Level, f.Text, f.Advice = redisinfo.Fail, err.Error(), "correct the user and password in HERALD_SMTP_URL, and percent-encode them"
	case err != nil:
		f.Level, f.Text = redisinfo.Fail, fmt.Sprintf("%s: %v", server, err)
		f.Advice = "check HERALD_SMTP_URL and HERALD_EMAIL_FROM: port 465 needs smtps://, credentials need TLS, and a private certificate needs HERALD_SMTP_CA_FILE"
	case encrypted:
		f.Text += ", over TLS"
	case !machine.AllHere([]string{server.String()}):
		f.Level, f.Text, f.Advice = redisinfo.Warn, f.Text+", without TLS", "use smtps://, or enable STARTTLS on the server, unless the network is private"
	}
	return []redisinfo.Finding{f, s.linkFinding()}
}

// Module implements Feature. Contacts and unsubscribe links also work on a node that sends no e-mail.
func (s *emailSettings) Module(g *Gateway) (module.Module, error) {
	api := contactAPI{store: g.broker.Preferences(), sender: cmp.Or(s.mailer.From, &mail.Address{}).Name}
	if g.add(api.module()); s.SMTPURL == "" {
		return module.Module{}, nil
	}
	rate := limiter.New(g.commands, "email", s.sendRate, limiter.Options{Keys: g.keys, Log: g.log, Budget: g.budget})
	o := s.mailer
	o.Log, o.Admit = g.log, func(ctx context.Context) time.Duration { return rate.Allow(ctx, "all", 1).RetryAfter }
	channel := email.New(api.lookUp, o)
	if s.template != nil {
		channel.SetTemplate(s.template)
	}
	return module.Module{
		Delivery: channel, Run: channel.Run, Close: channel.Close,
		Reloads: []module.Reload{{
			Setting: "HERALD_EMAIL_TEMPLATES", OtherFiles: s.template != nil,
			Parse: func(_ []string, read module.ReadFile) (func(), error) {
				t, err := s.readTemplate(read)
				return func() { channel.SetTemplate(t) }, err
			},
		}},
		Metrics: func(m module.Metrics) {
			st := channel.Stats()
			module.CountEach(m, metricEmailAttempts, map[string]uint64{
				"sent": st.Sent, "refused": st.Refused, "deferred": st.Deferred, "failed": st.Failed, "postponed": st.Postponed,
			})
			m.Count(metricEmailConnections, st.Connections)
			m.Count(metricEmailFailedLogins, st.FailedLogins)
			m.Gauge(metricEmailPaused, module.OneIf(st.Paused))
		},
	}, nil
}

// sendsEmail reports whether a module that has been built so far is the e-mail channel.
func (g *Gateway) sendsEmail() bool {
	return slices.ContainsFunc(g.modules, func(m module.Module) bool { return m.Delivery != nil && m.Delivery.Spec() == email.Via })
}
