package app

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/mail"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"herald/internal/app/config"
	"herald/internal/base/input"
	"herald/internal/channel/email"
	"herald/internal/channel/email/emailcontent"
	"herald/internal/delivery/display"
	"herald/internal/notify"
	"herald/internal/notify/translation"
	"herald/internal/publishing"
	"herald/internal/recipients/workspaces"
	"herald/internal/redis/redisinfo"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/limiter"
)

// emailSettings are those of package email.
type emailSettings struct {
	SMTPURL         string `name:"smtp-url" secret:"" basic:"" placeholder:"URL" help:"Names the mail server that sends your email, as \"smtp://user:password@host:587\" for STARTTLS or \"smtps://user:password@host:465\" for TLS. The gateway sends the user name and password only over TLS with a verified certificate."`
	SMTPTLS         string `name:"smtp-tls" enum:"auto,required,unverified,off" default:"auto" placeholder:"MODE" help:"Chooses how the connection to the mail server is encrypted: \"auto\", \"required\", \"unverified\" or \"off\". With \"auto\", the gateway uses TLS if the server offers it, and verifies the certificate unless the server has a loopback address. If you have set credentials, \"auto\" is the same as \"required\", which always needs TLS and a verified certificate. With \"unverified\", the gateway uses TLS but accepts any certificate."`
	SMTPCAFile      string `name:"smtp-ca-file" placeholder:"FILE" help:"Names a PEM file with the certificate authorities that the mail server's certificate is checked against, or with that certificate itself. By default, the gateway uses the system's certificate authorities."`
	SMTPTokenFile   string `name:"smtp-token-file" placeholder:"FILE" help:"Names a file with an OAuth access token, which the gateway uses instead of a password to log in to the mail server (XOAUTH2). The file is read at every login, so you can renew the token without a restart."`
	SMTPHelo        string `name:"smtp-helo" placeholder:"HOST" help:"Sets the host name with which the gateway greets the mail server (EHLO). The default is the host of HERALD_PUBLIC_URL or, if that is not set, the domain of the sender's address."`
	SMTPConnections int    `name:"smtp-connections" default:"4" help:"Limits how many connections this node opens to the mail server, from 1 to 100."`
	EmailFrom       string `basic:"" placeholder:"ADDRESS" help:"Sets the sender of your emails, such as \"Acme <notify@example.com>\"."`
	EmailReplyTo    string `placeholder:"ADDRESS" help:"Sets the address that receives replies to your emails. By default, replies go to the sender."`
	EmailHeaders    string `placeholder:"HEADERS" help:"Adds headers that your email provider needs to every email, such as \"X-PM-Message-Stream: outbound\". Each name must begin with \"X-\". Separate several headers with commas or line breaks."`
	EmailRate       string `default:"50/s" help:"Limits how many emails all nodes together send in a sliding window, so that you stay within your provider's rate limit. Set it to \"off\" for no limit."`
	EmailTemplates  string `placeholder:"DIR" help:"Names a directory with your own email templates. The files \"subject.txt\", \"body.txt\" and \"body.html\" replace those parts of the default email. A file named \"words.TAG.json\", where \"TAG\" is a language tag, adds a language or changes its wording. The gateway reloads the files when they change."`
	EmailAppURL     string `name:"email-app-url" basic:"" placeholder:"URL" help:"Sets your app's URL, which emails link to. It is the link of a notification that has none of its own, and the base for relative links. The default is the origin of HERALD_PUBLIC_URL."`
	EmailLogoURL    string `name:"email-logo-url" placeholder:"URL" help:"Sets the URL of a logo for the top of your emails, where it is shown up to 32 pixels high. Without a logo, emails show the sender's name."`
	EmailAccent     string `placeholder:"COLOR" help:"Sets the color of buttons and links in your emails, as a hex color. The default is \"#2b5fde\"."`
	PublicURL       string `name:"public-url" basic:"" placeholder:"URL" help:"Sets the URL at which users reach the gateway, which unsubscribe links need."`

	EmailAuthorNames    bool   `default:"on" placeholder:"on|off" help:"Shows a notification's \"email.fromName\" in the email's From header, as in \"Bo (Acme)\". The sender's address stays the same. This is on unless you turn it off."`
	EmailHeaderPrefixes string `placeholder:"PREFIXES" help:"Lets your backend set custom headers in a notification's \"email.headers\". List the prefixes that header names may begin with, separated by commas, such as \"X-App-\". The headers List-Id, List-Archive and List-Post are always allowed."`

	prefixes []string
	events   *emailEventSettings
	mailer   email.Options
	template *email.Template // nil: the default
}

const maxSMTPConnections = 100

// Checks implements Checker.
func (s *emailSettings) Checks(c *Config) []config.Check {
	o := &s.mailer
	return []config.Check{
		config.IfSet("HERALD_SMTP_URL", s.SMTPURL, func(v string) (err error) { o.Server, err = email.ParseServer(v); return }),
		config.IfSet("HERALD_SMTP_CA_FILE", s.SMTPCAFile, s.loadTrusted),
		config.IfSet("HERALD_SMTP_TOKEN_FILE", s.SMTPTokenFile, s.loadToken),
		config.IfSet("HERALD_SMTP_URL", s.SMTPURL, func(string) error { o.Server.Security = email.Security(s.SMTPTLS); return o.Server.Validate() }),
		config.That("HERALD_SMTP_CONNECTIONS", func() error {
			if o.Connections = s.SMTPConnections; o.Connections < 1 || o.Connections > maxSMTPConnections {
				return fmt.Errorf("must be from 1 to %d, not %d", maxSMTPConnections, o.Connections)
			}
			return nil
		}),
		config.IfSet("HERALD_EMAIL_FROM", s.EmailFrom+s.SMTPURL, func(string) (err error) { o.From, err = email.ParseSender(s.EmailFrom); return }),
		config.IfSet("HERALD_EMAIL_REPLY_TO", s.EmailReplyTo, func(v string) (err error) {
			o.ReplyTo, err = email.ParseReplyTo(v)
			return err
		}),
		config.IfSet("HERALD_EMAIL_HEADERS", s.EmailHeaders, func(v string) (err error) {
			o.Headers, err = email.ParseHeaders(v)
			return err
		}),
		config.IfSet("HERALD_EMAIL_HEADER_PREFIXES", s.EmailHeaderPrefixes, func(v string) (err error) {
			s.prefixes, err = email.ParseHeaderPrefixes(v)
			return err
		}),
		config.That("HERALD_EMAIL_RATE", func() (err error) { o.Rate, err = limiter.ParseLimit(s.EmailRate); return }),
		config.IfSet("HERALD_EMAIL_TEMPLATES", s.EmailTemplates, func(string) (err error) { s.template, err = s.readTemplate(config.ReadAgain); return }),
		config.IfSet("HERALD_PUBLIC_URL", s.PublicURL, func(v string) (err error) {
			if o.PublicURL, err = parseBaseURL(v); err == nil {
				o.AppURL = o.PublicURL.ResolveReference(&url.URL{Path: "/"})
			}
			return err
		}),
		config.IfSet("HERALD_EMAIL_APP_URL", s.EmailAppURL, func(v string) (err error) {
			o.AppURL, err = parseBaseURL(v)
			o.ConfiguredAppURL = o.AppURL
			return err
		}),
		config.IfSet("HERALD_EMAIL_LOGO_URL", s.EmailLogoURL, func(v string) (err error) { o.Brand.Logo, err = email.ParseLogo(v); return }),
		config.IfSet("HERALD_EMAIL_ACCENT", s.EmailAccent, func(v string) (err error) { o.Brand.Accent, err = email.ParseColor(v); return }),
		config.That("HERALD_SMTP_HELO", func() (err error) {
			if s.SMTPHelo != "" {
				o.Server.Hello, err = email.ParseHello(s.SMTPHelo)
			} else if o.From != nil {
				o.Server.Hello = email.DefaultHello(o.PublicURL, o.From)
			}
			return err
		}),
		config.That("", func() error {
			o.NoAppURL = s.noAppURL()
			for _, f := range append(s.findings(), s.linkFinding()) {
				if f.Level == redisinfo.Warn {
					c.Warn(f.Text + "; " + f.Advice)
				}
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
		return nil, fmt.Errorf("must be a URL such as https://example.com/herald, without credentials, a query or a fragment, of at most %d bytes", maxBaseURL)
	}
	display.ASCIIHost(u)
	return u, nil
}

func (s *emailSettings) loadTrusted(path string) error {
	text, err := input.ReadFile(path)
	if err == nil {
		text, err = input.PEM(text)
	}
	server := &s.mailer.Server
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			server.Trusted = append(server.Trusted, c)
		}
	}
	if err == nil && len(server.Trusted) == 0 {
		return errors.New("has no certificate")
	}
	return err
}

// loadToken makes every login read the file, so that none uses a token that has been replaced. While the file
// is missing or being written, the last token is used.
func (s *emailSettings) loadToken(path string) error {
	var last atomic.Value
	read := func() error {
		text, err := config.ReadAgain(path)
		token := strings.TrimSpace(string(input.Text(text)))
		if err == nil && (token == "" || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r == '"' })) {
			err = errors.New("must contain only the access token, on one line")
		} else if err == nil {
			last.Store(token)
		}
		return err
	}
	s.mailer.Server.Token = func() string { _ = read(); return last.Load().(string) }
	return read()
}

func (s *emailSettings) readTemplate(read module.ReadFile) (*email.Template, error) {
	if info, err := os.Stat(s.EmailTemplates); errors.Is(err, os.ErrNotExist) {
		return nil, errors.New("this directory does not exist")
	} else if err == nil && !info.IsDir() {
		return nil, errors.New("must be a directory, not a file")
	}

	wordFiles, _ := fs.Glob(os.DirFS(s.EmailTemplates), email.WordFiles) // the pattern is valid

	return email.ParseTemplate(func(name string) ([]byte, error) { return read(filepath.Join(s.EmailTemplates, name)) }, wordFiles...)
}

// linkFinding says whether one-click unsubscribe can work.
func (s *emailSettings) linkFinding() redisinfo.Finding {
	f := redisinfo.Finding{Name: "unsubscribe", Level: redisinfo.Warn, Advice: "set it to the https:// URL at which users reach the gateway"}
	switch u := s.mailer.PublicURL; {
	case s.SMTPURL == "":
		return redisinfo.Finding{}
	case u == nil:
		f.Text = "HERALD_PUBLIC_URL is not set, so emails have no unsubscribe link"
	case u.Scheme != "https" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback():
		f.Text = "HERALD_PUBLIC_URL is not https, which mail providers require for one-click unsubscribe"
	default:
		return redisinfo.Finding{Name: f.Name, Text: "links lead to " + u.JoinPath(email.UnsubscribePath).String()}
	}
	return f
}

// noAppURL says what becomes of relative links if the app's URL is not known; otherwise it is "". A gateway below
// a path shares its host with the app.
func (s *emailSettings) noAppURL() string {
	switch u := s.mailer.PublicURL; {
	case s.SMTPURL == "" || s.EmailAppURL != "" || u != nil && strings.Trim(u.Path, "/") != "":
		return ""
	case u == nil:
		return "HERALD_EMAIL_APP_URL is not set, so emails leave out relative links"
	}
	return "HERALD_EMAIL_APP_URL is not set, so relative links in emails lead to the gateway's host, " + s.mailer.AppURL.Host
}

// findings has one for the doctor if links may miss the app.
func (s *emailSettings) findings() (found []redisinfo.Finding) {
	if s.mailer.NoAppURL != "" {
		found = append(found, redisinfo.Finding{
			Name: "e-mail links", Level: redisinfo.Warn, Text: s.mailer.NoAppURL,
			Advice: "set it to your app's URL, also if the gateway has the same host: an email without a link of its own leads there too",
		})
	}

	if s.template != nil && s.template.IgnoresBodies() {
		found = append(found, redisinfo.Finding{
			Name: "e-mail bodies", Level: redisinfo.Warn,
			Text:   "the templates in HERALD_EMAIL_TEMPLATES ignore the bodies in email.html and email.text, and show message",
			Advice: "to send bodies, add {{with .Body}}{{.HTML}}{{end}} to each item in body.html, and {{with .Body}}{{.Text}}{{end}} in body.txt",
		})
	}

	for _, name := range misnamedWordsFiles(s.EmailTemplates) {
		found = append(found, redisinfo.Finding{
			Name: "words files", Level: redisinfo.Warn,
			Text:   "the gateway ignores " + name + " in HERALD_EMAIL_TEMPLATES",
			Advice: "if it has texts for emails, give it a name such as words.pl.json, with its own language tag",
		})
	}

	_, canTag := email.TagForSendGrid(s.mailer.Headers, "")
	if s.needsTag() && !canTag {
		found = append(found, redisinfo.Finding{
			Name: "spam reports", Level: redisinfo.Warn,
			Text:   "the gateway cannot add its tag to X-SMTPAPI in HERALD_EMAIL_HEADERS, so SendGrid's spam reports about your other mail unsubscribe users",
			Advice: "make that header a JSON object, and its unique_args too",
		})
	}

	return found
}

// needsTag reports whether e-mails need the tag by which a provider's reports about them are recognized.
func (s *emailSettings) needsTag() bool {
	return s.SMTPURL != "" && len(s.events.EmailEventsSecret) > 0
}

// warnOfEmptyEmails makes publishes say so if their e-mails have nothing to show.
func warnOfEmptyEmails(p *publishing.Publisher, log *slog.Logger) {
	p.WarnVia(email.Via.Name, log, func(d *notify.Draft) string {
		shown := translation.Parse(d.Message).In("")
		if shown.Title != "" || shown.Text != "" || d.EmailID != "" {
			return ""
		}

		return `message has no title or text, so the default email says only "New notification"`
	})
}

// warnOfRelativeURLs makes publishes say so if the links in their e-mails may miss the app.
func (s *emailSettings) warnOfRelativeURLs(p *publishing.Publisher, log *slog.Logger, registered *workspaces.Store) {
	if s.mailer.NoAppURL == "" {
		return
	}
	p.WarnVia(email.Via.Name, log, func(d *notify.Draft) string {
		field := email.RelativeURL(d.Message)
		if field == "" && d.Group != nil && email.Relative(d.Group.Actor.Avatar) {
			field = "group.actor.avatar"
		}
		if field == "" || !registered.LacksAppURL(context.Background(), d.Workspace) {
			return ""
		}
		return field + " is relative, and " + s.mailer.NoAppURL
	})
}

// locksEmail reports whether users cannot turn off a kind's email.
func (g *Gateway) locksEmail(kind string) bool {
	return g.broker.Preferences().Catalogue().Locks(kind, email.Via.Name)
}

// Module implements Feature. Contacts and unsubscribe links also work on a node that sends no e-mail.
func (s *emailSettings) Module(g *Gateway) (module.Module, error) {
	store := g.broker.Preferences()
	from := cmp.Or(s.mailer.From, &mail.Address{})

	o := s.mailer
	tagged := false
	if s.needsTag() {
		o.Headers, tagged = email.TagForSendGrid(o.Headers, from.Address)
	}

	g.emails = emailcontent.New(g.commands, emailcontent.Options{
		Keys: g.keys, Budget: g.budget,
		Validate: func(e *notify.Email) error { return email.Validate(e, s.prefixes) },
		Warnings: func(e *notify.Email, message []byte) []string {
			return email.BodyWarnings(e.HTML, e.Text, message, o.AppURL)
		},
		Locked:        g.locksEmail,
		FileLimit:     func(ctx context.Context) int64 { return g.bodies.FileLimit(ctx) },
		AwaitReplicas: g.broker.AwaitReplicas,
	})
	g.add(api.EmailContents(g.emails))

	var template atomic.Pointer[email.Template]
	template.Store(s.template)

	g.sender = from.Address
	g.bounces = g.newBounces(tagged)
	g.add(api.Bounces(g.bounces))
	g.add(api.Contacts(store))
	g.add(api.Unsubscribes(api.UnsubscribeDeps{
		Store: store, Boxes: g.broker.Boxes(), Workspaces: g.workspaceBranding,
		Sender: from.Name, Brand: s.mailer.Brand, AppURL: s.mailer.ConfiguredAppURL,
		Domain: from.Address[strings.LastIndex(from.Address, "@")+1:], Template: template.Load,
	}))

	if s.SMTPURL == "" && !g.cfg.demo {
		return module.Module{Reloads: s.reloads(template.Store)}, nil
	}

	o.From = cmp.Or(o.From, &mail.Address{Name: "Example Team"}) // only the demo may have none
	o.KindLabel = func(kind, locale string) string { return api.KindLabel(store.Catalogue(), kind, locale) }
	o.Contents = g.emails.Load
	o.Sent = g.emails.Sent
	o.NoAuthorNames = !s.EmailAuthorNames
	o.Tracker = g.bounces
	o.RateInMemory = g.alone() && o.Rate.Per <= time.Second // a longer window, such as a daily quota, must outlast a restart
	o.Log, o.Zone = g.log, store.Zone
	o.Locked = g.locksEmail
	o.Mutable = func(l notify.Labels) bool { return api.Mutable(store.Catalogue(), l) }
	o.OneClick = func(kinds []string) email.UnsubscribeChoice { return api.OneClick(store.Catalogue(), kinds) }
	o.Workspaces = g.workspaceBranding
	channel := email.New(api.ContactLookup(store), o)
	if s.template != nil {
		channel.SetTemplate(s.template)
	}

	var m module.Module
	if s.SMTPURL != "" {
		m = api.Email(channel)
	}
	m.PreviewEmail = channel.Preview
	m.Reloads = s.reloads(func(t *email.Template) {
		template.Store(t)
		channel.SetTemplate(t)
	})

	return m, nil
}

func (s *emailSettings) reloads(use func(*email.Template)) []module.Reload {
	return []module.Reload{{
		Setting: "HERALD_EMAIL_TEMPLATES", OtherFiles: s.template != nil,
		Parse: func(_ []string, read module.ReadFile) (func(), error) {
			t, err := s.readTemplate(read)
			return func() { use(t) }, err
		},
	}}
}

// sendsEmail reports whether a module that has been built so far is the e-mail channel.
func (g *Gateway) sendsEmail() bool {
	return slices.ContainsFunc(g.modules, func(m module.Module) bool { return m.Delivery != nil && m.Delivery.Spec() == email.Via })
}
