package email

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/mail"
	"net/url"
	"sync/atomic"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/delivery"
	"herald/internal/delivery/display"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

// Contact says how to reach a user, who has none if Email is empty.
type Contact = delivery.Contact

// Contacts looks up a user's contact.
type Contacts func(ctx context.Context, userID string) (Contact, error)

// Options configures a Channel. Server and From are required.
type Options struct {
	Server Server
	From   *mail.Address // see ParseSender

	ReplyTo *mail.Address // see ParseReplyTo; default: replies go to From
	Headers string        // see ParseHeaders; optional

	PublicURL   *url.URL // of the gateway; default: messages have no link to unsubscribe
	AppURL      *url.URL // see Letter
	NoAppURL    string   // what becomes of relative URLs if AppURL is missing or a guess; logged once an hour
	Brand       Brand
	Connections int           // the most that are open; default 4
	Rate        limiter.Limit // of all nodes together; default: none
	// RateInMemory counts Rate in this process, for a deployment of one node.
	RateInMemory bool
	// ConfiguredAppURL is AppURL if the operator has set it, and nil if that is a guess. See the function AppURL.
	ConfiguredAppURL *url.URL
	// Locked reports whether users cannot unsubscribe from a kind. Default: they can from all.
	Locked func(kind string) bool
	// Mutable reports whether muting a notification's thing would stop such e-mails. Default: it would.
	Mutable func(notify.Labels) bool
	// OneClick returns LinkDetails.OneClick for an e-mail with these kinds. Default: Everything.
	OneClick func(kinds []string) UnsubscribeChoice
	// KindLabel returns what a reader's settings call a kind, or "". Default: footers name no kind.
	KindLabel func(kind, locale string) string
	// Workspaces gives e-mails their workspace's name and look. Default: none is registered.
	Workspaces Workspaces
	// Zone returns the time zone of a user whose contact has none. Default: UTC.
	Zone func(ctx context.Context, userID string) *time.Location
	Log  *slog.Logger // default: nothing is logged

	Contents      Contents // default: e-mails show only messages
	NoAuthorNames bool     // From never has a Content's FromName
	// Sent is called when the server has accepted an email with attachments, unless it is a resend. It is optional.
	Sent func(ctx context.Context, userID, frame string) error

	Tracker Tracker // default: bounces have no effect
}

// Channel implements delivery.Channel. It never reports delivery.Gone: addresses belong to the backend, and a
// misconfigured relay that rejects every recipient must not delete them.
type Channel struct {
	o        Options
	contacts Contacts
	template atomic.Pointer[Template]
	dialing  chan struct{}           // held during a dial
	refusal  atomic.Pointer[Failure] // of the last dial that has failed
	pool     pool
	rejected *rejectedSenders

	connections, failedLogins    atomic.Uint64
	unreachable                  atomic.Bool     // the last dial failed before the login
	broken, rejections, relative redisx.Throttle // of log lines
	untracked, debranded         redisx.Throttle
}

// New returns a Channel with the default template. The caller must call Close.
func New(contacts Contacts, o Options) *Channel {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	c := &Channel{o: o, contacts: contacts, dialing: make(chan struct{}, 1), pool: pool{now: time.Now}}
	c.rejected = &rejectedSenders{now: time.Now}
	c.rejected.forgetAll()
	c.template.Store(standard)
	c.relative.Every = time.Hour
	return c
}

// SetTemplate replaces the template for later messages.
func (c *Channel) SetTemplate(t *Template) { c.template.Store(t) }

// Run closes unused connections until ctx ends.
func (c *Channel) Run(ctx context.Context) {
	sweep := time.NewTicker(idleTime)
	defer sweep.Stop()
	for wakeup.Next(ctx, sweep.C) {
		c.pool.closeIdle(idleTime)
	}
}

// Close closes the connections. No Send may be running.
func (c *Channel) Close() { c.pool.closeIdle(0) }

// Resume implements delivery.Resumer. Emails try their workspace's address again, even if the server has rejected it.
func (c *Channel) Resume() { c.rejected.forgetAll() }

// Stats counts what a channel's delivery.Report does not.
type Stats struct{ Connections, FailedLogins uint64 }

// Stats returns the counts since New.
func (c *Channel) Stats() Stats { return Stats{c.connections.Load(), c.failedLogins.Load()} }

// Spec implements delivery.Channel.
func (*Channel) Spec() via.Spec { return Via }

// Limits implements delivery.Limited.
func (c *Channel) Limits() delivery.Limits {
	return delivery.Limits{Rate: c.o.Rate, RateInMemory: c.o.RateInMemory, Concurrent: cmp.Or(c.o.Connections, 4)}
}

// Send implements delivery.Channel.
func (c *Channel) Send(ctx context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	known := c.refusal.Load()
	to, err := c.contactFor(ctx, m)
	if err != nil || to.Email == "" {
		return nil, err
	}
	o := c.trackedAttempt(ctx, m, to, known)
	if o.Detail == beingEdited {
		return nil, delivery.ErrBeingEdited
	}

	o.Host, o.Address = c.o.Server.host, delivery.Fingerprint(m.UserID, to.Email)
	return []delivery.Outcome{o}, nil
}

func (c *Channel) contactFor(ctx context.Context, m delivery.Message) (Contact, error) {
	if m.Contact != nil {
		return *m.Contact, nil
	}

	return c.contacts(ctx, m.UserID)
}

// interrupted is the outcome when the caller has given up, which says nothing about the server.
var interrupted = delivery.Outcome{Result: delivery.Retry, RetryAfter: retryAfter}

// beingEdited is the detail of an outcome that Send turns into delivery.ErrBeingEdited.
const beingEdited = "\nbeing edited" // a server's reply has no line break

// notComposed returns the outcome for an error of compose.
func (c *Channel) notComposed(m delivery.Message, to Contact, err error) delivery.Outcome {
	if errors.Is(err, errUnavailable) {
		return interrupted
	}

	if errors.Is(err, delivery.ErrBeingEdited) {
		return delivery.Outcome{Result: delivery.Retry, Detail: beingEdited}
	}

	detail := display.OneLine(mask(err.Error(), to.Email), maxReply)
	c.o.Log.Error("an email cannot be composed", "user", mask(m.UserID, ""), "error", detail)

	return delivery.Outcome{Result: delivery.Refused, Detail: detail}
}

// transmit returns nil if the server accepts the e-mail. untried means that the failure is another attempt's.
func (c *Channel) transmit(ctx context.Context, e envelope, known *Failure) (_ *Failure, untried bool) {
	// Servers end connections that are idle, old or have sent enough. MAIL finds that out as well as NOOP,
	// of which Exim allows only ten.
	if conn := c.pool.take(); conn != nil {
		f := conn.send(ctx, e, reuseTimeout)
		c.pool.release(ctx, conn, f)
		if f == nil || f.step != namingSender {
			return f, false
		}
	}

	conn, f, untried := c.dial(ctx, known)
	if f != nil {
		return f, untried
	}

	f = conn.send(ctx, e, sendTimeout)
	c.pool.release(ctx, conn, f)

	return f, false
}

// outcome translates the end of an attempt. f is nil if the message was accepted.
func (c *Channel) outcome(ctx context.Context, m delivery.Message, f *Failure) delivery.Outcome {
	if f == nil {
		return delivery.Outcome{Result: delivery.Sent, Status: statusOK}
	} else if ctx.Err() != nil {
		return interrupted
	}
	o := f.outcome(c.o.Server.Token == nil)
	if o.DeadAddress && f.cause.Inconclusive() {
		o.Inconclusive = m.EventID()
	}
	if f.Blame != delivery.TheService && c.rejections.Allow() { // the gate logs the others
		c.o.Log.Warn("the mail server did not accept an email", "server", c.o.Server.String(), "user", mask(m.UserID, ""), "status", f.Status, "error", f.text)
	}
	return o
}

// Reconnect implements delivery.Reconnector. It never repeats a rejected login, which could lock the account.
func (c *Channel) Reconnect(ctx context.Context) bool {
	if !c.unreachable.Load() {
		return false
	}

	conn, f, _ := c.dial(ctx, c.refusal.Load())
	if f != nil {
		return false
	}

	conn.quit()

	return true
}

// dial returns a new connection. Attempts that are under way share a failure, so that a wrong password is tried once
// and not for each message.
func (c *Channel) dial(ctx context.Context, known *Failure) (_ *connection, _ *Failure, shared bool) {
	select {
	case c.dialing <- struct{}{}:
		defer func() { <-c.dialing }()
	case <-ctx.Done():
		return nil, failure(connecting, ctx.Err(), envelope{}), false
	}
	if f := c.refusal.Load(); f != known {
		return nil, f, true
	}
	conn, f := c.o.Server.dial(ctx, c.o.From.Address)
	c.unreachable.Store(f != nil && f.step != loggingIn)
	if f == nil {
		c.connections.Add(1)
		return conn, nil, false
	}
	if ctx.Err() == nil {
		c.refusal.Store(f)
	}
	if f.Login() {
		c.failedLogins.Add(1)
	}
	return nil, f, false
}
