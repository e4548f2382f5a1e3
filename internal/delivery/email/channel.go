package email

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net/mail"
	"net/textproto"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	gomail "github.com/wneessen/go-mail"

	"herald/internal/delivery"
	"herald/internal/redisx"
	"herald/internal/via"
)

// Contact says how to reach a user, who has none if Email is empty.
type Contact struct {
	Email, Locale string
	LinkKey       string // signs the user's unsubscribe links
}

// Contacts looks up a user's contact.
type Contacts func(ctx context.Context, userID string) (Contact, error)

// Options configures a Channel. Server and From are required.
type Options struct {
	Server Server
	From   *mail.Address

	PublicURL   *url.URL // of the gateway; default: messages have no link to unsubscribe
	AppURL      *url.URL // see Letter
	Connections int      // the most that are open; default 4
	// Admit counts a message against the send rate, or returns how long it must wait. Default: no limit.
	Admit func(context.Context) (wait time.Duration)
	Log   *slog.Logger // default: nothing is logged
}

// Channel implements delivery.Channel. It never reports delivery.Gone: addresses belong to the backend, and a
// misconfigured relay that rejects every recipient must not delete them.
type Channel struct {
	o        Options
	contacts Contacts
	template atomic.Pointer[Template]
	slots    chan struct{} // one for each message that is being sent
	senders  atomic.Int64  // calls of attempt
	pool     pool

	longestWait time.Duration

	rejections, broken redisx.Throttle // of log lines
}

// Stats counts attempts by their result.
type Stats struct {
	Sent, Refused uint64
	Deferred      uint64 // by a 4xx reply
	Failed        uint64 // the connection, the login or the sender
	Postponed     uint64 // not tried, because of a pause, the rate or busy connections

	Connections, FailedLogins uint64
	Paused                    bool // the server has not worked since the last pause began
}

const (
	// retryAfter is the first delay of a retry. Package fallback lengthens it as the message gets older.
	retryAfter = time.Second
	// longestWait is how long a message waits for its turn. After that it is handed back, so that it is not
	// sent to a user who has read it meanwhile.
	longestWait = 3 * time.Second
	// mostWaiting is how many messages wait so. Each holds a handler of the fallbacks, which other channels need too.
	mostWaiting = 128
)

// New returns a Channel with the default template. The caller must call Close.
func New(contacts Contacts, o Options) *Channel {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	c := &Channel{o: o, contacts: contacts, longestWait: longestWait, slots: make(chan struct{}, cmp.Or(o.Connections, 4))}
	c.pool = pool{server: o.Server, log: o.Log, now: time.Now, dialing: make(chan struct{}, 1)}
	c.template.Store(standard)
	return c
}

// SetTemplate replaces the template for later messages.
func (c *Channel) SetTemplate(t *Template) { c.template.Store(t) }

// Run closes unused connections until ctx ends.
func (c *Channel) Run(ctx context.Context) {
	for {
		select {
		case <-time.After(idleTime):
			c.pool.closeIdle(idleTime)
		case <-ctx.Done():
			return
		}
	}
}

// Close closes the connections. No Send may be running.
func (c *Channel) Close() { c.pool.closeIdle(0) }

// Stats returns the counts since New.
func (c *Channel) Stats() (s Stats) {
	c.pool.count(func(now *Stats) { s = *now; s.Paused = c.pool.pause != 0 })
	return s
}

// Spec implements delivery.Channel.
func (*Channel) Spec() via.Spec { return Via }

// Send implements delivery.Channel.
func (c *Channel) Send(ctx context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	to, err := c.contacts(ctx, m.UserID)
	if err != nil || to.Email == "" {
		return nil, err
	}
	o := c.attempt(ctx, m, to)
	if o.Host = c.o.Server.host; o.Result == delivery.Retry {
		o.RetryAfter = max(o.RetryAfter, retryAfter)
	}
	return []delivery.Outcome{o}, nil
}

func (c *Channel) attempt(ctx context.Context, m delivery.Message, to Contact) delivery.Outcome {
	defer c.senders.Add(-1)
	if c.senders.Add(1) > int64(mostWaiting+cap(c.slots)) {
		return c.later(0, &c.pool.stats.Postponed)
	}
	turn, cancel := context.WithTimeout(ctx, c.longestWait)
	defer cancel()
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-turn.Done():
		return c.later(0, &c.pool.stats.Postponed)
	}
	if rest, _ := c.pool.paused(); rest > 0 || ctx.Err() != nil {
		return c.later(0, &c.pool.stats.Postponed)
	}
	if wait := c.awaitRate(ctx, turn); wait > 0 {
		return c.later(wait, &c.pool.stats.Postponed)
	}
	msg, err := c.compose(m, to)
	if err != nil {
		c.o.Log.Error("an e-mail cannot be made", "user", m.UserID, "error", err)
		c.pool.count(func(s *Stats) { s.Refused++ })
		return delivery.Outcome{Result: delivery.Refused}
	}
	conn, err := c.pool.get(ctx)
	if errors.Is(err, errPaused) {
		return c.later(0, &c.pool.stats.Postponed)
	} else if err != nil {
		return c.later(0, &c.pool.stats.Failed)
	}
	err = conn.do(ctx, sendTimeout, func() error { return conn.client.SendWithSMTPClient(conn.smtp, msg) })
	return c.judge(conn, m.UserID, err)
}

// awaitRate returns 0 once the rate admits a message, or the time to wait if that is beyond turn.
func (c *Channel) awaitRate(ctx, turn context.Context) time.Duration {
	for c.o.Admit != nil {
		wait := c.o.Admit(ctx)
		if deadline, _ := turn.Deadline(); wait == 0 || wait > time.Until(deadline) {
			return wait
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return wait
		}
	}
	return 0
}

// later adds to a counter of the pool's Stats, and asks for a retry after the wait and any pause.
func (c *Channel) later(wait time.Duration, counter *uint64) delivery.Outcome {
	c.pool.count(func(*Stats) { *counter++ })
	o := delivery.Outcome{Result: delivery.Retry, RetryAfter: wait, Untried: counter == &c.pool.stats.Postponed}
	if rest, status := c.pool.paused(); rest > 0 {
		o.RetryAfter, o.Status, o.Untried = max(wait, rest), status, false
	}
	return o
}

// Reply codes (RFC 5321, 4.2.3; RFC 4954, 6).
const statusOK, statusClosing, statusNeedsLogin = 250, 421, 530

// judge classifies the result of sending, and keeps the connection if it is still usable.
func (c *Channel) judge(conn *connection, userID string, err error) delivery.Outcome {
	if err == nil {
		c.pool.put(conn)
		c.pool.count(func(s *Stats) { s.Sent++ })
		return delivery.Outcome{Result: delivery.Sent, Status: statusOK}
	}
	status, step := statusOf(err), gomail.ErrAmbiguous
	if e, ok := errors.AsType[*gomail.SendError](err); ok {
		step = e.Reason
	}
	switch {
	case status == statusNeedsLogin || status >= 500 && step == gomail.ErrSMTPMailFrom: // the settings are at fault, not the message
		if conn.quit(); step != gomail.ErrSMTPMailFrom { // the error would name the recipient
			err = &textproto.Error{Code: status, Msg: "the server requires a login"}
		}
		c.pool.fail(err)
		return c.later(0, &c.pool.stats.Failed)
	case status == 0 || status == statusClosing || step == gomail.ErrSMTPData: // go-mail does not reset after DATA
		_ = conn.raw.Close()
	default:
		c.pool.put(conn)
	}
	if c.rejections.Allow() { // without the server's words, which usually repeat the address
		c.o.Log.Warn("the mail server did not take an e-mail", "user", userID, "step", step.String(), "status", status)
	}
	switch {
	case status >= 500:
		c.pool.count(func(s *Stats) { s.Refused++ })
		return delivery.Outcome{Result: delivery.Refused, Status: status}
	case status == 0:
		return c.later(0, &c.pool.stats.Failed)
	}
	c.pool.count(func(s *Stats) { s.Deferred++ })
	return delivery.Outcome{Result: delivery.Retry, Status: status}
}

// compose makes the message. Its Message-ID is the same in every attempt, on every node.
func (c *Channel) compose(m delivery.Message, to Contact) (*gomail.Msg, error) {
	l := Letter{Frames: []string{m.Frame}, Locale: to.Locale, Sender: c.o.From.Name, AppURL: c.o.AppURL}
	about := fmt.Sprint("notification ", m.ID)
	if d := m.Digest; d != nil {
		l.Frames, l.Count, about = d.Frames, d.Count, fmt.Sprint("digest ", d.Window)
	}
	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	if c.o.PublicURL != nil {
		l.UnsubscribeURL = unsubscribeURL(c.o.PublicURL, m.UserID, to.LinkKey)
		msg.SetGenHeaderPreformatted(gomail.HeaderListUnsubscribe, "<"+l.UnsubscribeURL+">") // some providers miss a folded one
		msg.SetGenHeader(gomail.HeaderListUnsubscribePost, "List-Unsubscribe=One-Click")
	}
	r, err := c.template.Load().Render(l)
	if err != nil { // the operator's template may fail on a message that its author did not expect
		if c.broken.Allow() {
			c.o.Log.Warn("the e-mail template failed, so the default is used", "error", err)
		}
		if r, err = Render(l); err != nil {
			return nil, err
		}
	}
	msg.FromMailAddress(c.o.From)
	msg.ToMailAddress(&mail.Address{Address: to.Email})
	id := sha256.Sum256([]byte(about + " " + m.UserID))
	msg.SetMessageIDWithValue(hex.EncodeToString(id[:16]) + c.o.From.Address[strings.LastIndexByte(c.o.From.Address, '@'):])
	// The word joiner keeps mail programs from decoding a publisher's text as an encoded word (RFC 2047).
	msg.Subject(strings.ReplaceAll(r.Subject, "=?", "=\u2060?"))
	msg.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no out-of-office replies
	msg.SetGenHeader(gomail.HeaderContentLang, wordsFor(to.Locale).Lang)
	msg.SetBodyString(gomail.TypeTextPlain, r.Text)
	msg.AddAlternativeString(gomail.TypeTextHTML, r.HTML)
	return msg, nil
}
