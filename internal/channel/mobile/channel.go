// Package mobile sends pushes to phones through FCM, APNs and Expo.
//
// Devices are kept in a push.Registry, so they have one owner and end with their login, as Web Push
// subscriptions do. A device is removed only when its service says that the token is gone. Rejected credentials
// pause one app on one node (live.go), and its messages stay in the channel's queue.
package mobile

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/channel/mobile/badges"
	"herald/internal/channel/push"
	"herald/internal/delivery"
	"herald/internal/delivery/followup"
	"herald/internal/delivery/pushtext"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// Via describes the channel.
var Via = via.Register(via.Spec{
	Name: "mobile", Personal: true, Several: true, Words: &timelineWords,
	Sent:    via.Report{Label: "mobile_sent", Text: "a push notification was sent to the user's mobile devices"},
	Refused: via.Report{Label: "mobile_refused", Text: "the push notification was rejected for all of the user's mobile devices (the receipt has the status)"},
})

// Users tells what a push needs to know about its user.
type Users interface {
	badges.Inboxes
	// Locale returns the contact's language tag, or "".
	Locale(ctx context.Context, userID string) (string, error)
	// Undelivered is called when a service reports that a push which it had accepted has failed.
	Undelivered(ctx context.Context, userID string, id notify.ID, o delivery.Outcome)
}

// Options configures a Channel. The zero value works for a single node.
type Options struct {
	Keys     redisx.Keyspace
	Budget   time.Duration // timeout of one call to Redis; default 400 ms
	Log      *slog.Logger  // default: discarded
	Added    func()        // makes the other nodes call Look, without blocking; optional
	Troubled func()        // see delivery.GateOptions.Changed
	Paused   bool          // see badges.Options; messages are held by their delivery.Queue
	Held     func() bool   // likewise
	AppURL   *url.URL      // the base of relative pictures; nil leaves them out
	While    delayed.While // for Expo's tickets; optional

	firstReceipt time.Duration // from a push to the first request for its receipt; default 3 s
}

// Channel implements delivery.Channel, and keeps the devices. Until SetApps it can only list and remove them.
type Channel struct {
	// Static after construction.
	rdb     redisx.Commands
	devices push.Registry
	users   Users
	o       Options
	tickets *delayed.Queue
	badges  *badges.Badges

	apps         atomic.Pointer[appSet]
	lateFailures atomic.Uint64 // pushes that have failed after a service accepted them
	lateError    atomic.Pointer[delivery.Failure]
	failures     redisx.Throttle // of log lines
}

// lifetime is that of a device that is not renewed. Android expires a token after as many idle days.
const lifetime = 270 * 24 * time.Hour

// New returns a Channel whose devices end with the same logins as the subscriptions of browsers.
func New(rdb redisx.Commands, browsers *push.Sender, users Users, o Options) *Channel {
	o.Budget = cmp.Or(o.Budget, delayed.DefaultBudget)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	o.firstReceipt = cmp.Or(o.firstReceipt, 3*time.Second)
	c := &Channel{rdb: rdb, devices: browsers.Registry("mobile1", lifetime), users: users, o: o}
	c.apps.Store(&appSet{file: new(Apps)})
	c.tickets = c.newTicketQueue()
	c.badges = badges.New(rdb, users, c.sendBadge, badges.Options{Keys: o.Keys, Budget: o.Budget, Log: o.Log, Added: o.Added, Paused: o.Paused, Held: o.Held, Behind: Via.Name})
	return c
}

// Close closes idle connections.
func (c *Channel) Close() { c.Apps().Close() }

// Spec implements delivery.Channel.
func (*Channel) Spec() via.Spec { return Via }

// Limits implements delivery.Limited. With a limit every message goes through the channel's queue, where a
// paused app's messages are kept for delivery.LongestWait.
func (*Channel) Limits() delivery.Limits { return delivery.Limits{Concurrent: 256} }

// HasReceiver implements delivery.Addressed.
func (c *Channel) HasReceiver(ctx context.Context, userID string) (bool, error) {
	list, err := c.receivers(ctx, userID, "")
	return len(list) > 0, err
}

func (c *Channel) receivers(ctx context.Context, userID, only string) ([]Device, error) {
	list, err := c.Devices(ctx, userID)
	return slices.DeleteFunc(list, func(d Device) bool { return d.Suspended || only != "" && d.ID() != only }), err
}

// Send implements delivery.Channel.
func (c *Channel) Send(ctx context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	list, err := c.receivers(ctx, m.UserID, m.Receiver)
	if len(list) == 0 {
		return nil, err
	}
	content, err := m.Content()
	if err != nil {
		return nil, err
	}
	var locale string
	if slices.ContainsFunc(list, func(d Device) bool { return d.Locale == "" }) {
		if locale, err = c.users.Locale(ctx, m.UserID); err != nil {
			return nil, err
		}
	}
	common, text := pushOf(m, content), pushtext.Parse(content.Message, content.Group, m.Digest)
	if picture := text.Picture(c.o.AppURL); strings.HasPrefix(picture, "https:") { // phones load no others
		common.Picture = picture
	}
	if common.Badge, _, err = c.users.Unread(ctx, m.UserID); err != nil {
		return nil, err
	}
	outcomes := make([]delivery.Outcome, len(list))
	var requests sync.WaitGroup
	for i, d := range list {
		requests.Go(func() {
			p, t := common, text.In(cmp.Or(d.Locale, locale))
			p.Title, p.Text = t.Plain()
			p.URL, p.Android = t.URL, d.Platform == platformAndroid

			var listing *delivery.Listing
			if p.Items > 1 {
				p.fitLines = func(fits func(string) bool) (body string) {
					body, listing = t.FitBody(fits)
					return body
				}
			}

			outcomes[i] = c.attempt(ctx, m, d, p)
			outcomes[i].Listing = listing
		})
	}
	requests.Wait()
	return outcomes, nil
}

const (
	retryAfter = 10 * time.Second // at least, if the service names no delay; the queue lengthens it
	// rollout is how long an app that another node already has may be missing from this node's file.
	rollout = 10 * time.Minute
)

var results = map[verdict]delivery.Result{
	accepted: delivery.Sent, gone: delivery.Gone, badToken: delivery.Refused, refused: delivery.Refused,
	retry: delivery.Retry, badCredentials: delivery.Retry,
}

func (c *Channel) attempt(ctx context.Context, m delivery.Message, d Device, p Push) delivery.Outcome {
	userID := m.UserID
	o := delivery.Outcome{Receiver: d.ID(), Result: delivery.Retry, RetryAfter: retryAfter}
	a := c.apps.Load().byName[d.App]
	if a == nil {
		if o.Detail = "the app is not configured"; time.Since(time.UnixMilli(d.At)) > rollout {
			o.Result = delivery.Refused
		}
		return o
	}
	o.Host = a.host
	if wait := a.gate.AdmitMessage(userID, m.EventID()+o.Receiver); wait > 0 {
		a.counts.add(postponed)
		o.RetryAfter, o.Blameless, o.Detail = wait, true, "the app is paused"
		return o
	}
	if !p.OnlyBadge && c.takesBadge(d) {
		done := c.badges.Sending(ctx, userID, p.Badge)
		defer done()
	}
	sent := time.Now()
	r := a.send(ctx, d.Endpoint, a.withDefaults(p))
	o.Result, o.Status, o.Detail, o.RetryAfter = results[r.verdict], r.status, r.detail, r.retryAfter
	switch {
	case r.ticket != "" && !p.OnlyBadge: // a badge has no message to record a receipt for
		c.awaitReceipt(ctx, userID, ticket{d.App, d.ID(), r.ticket, p.event}, sent)
	case r.verdict == gone && !r.goneAt.IsZero() && d.At > r.goneAt.UnixMilli():
		o.Result = delivery.Refused // the app has registered the token again since
	case r.verdict == gone:
		_ = followup.Store(ctx, func(ctx context.Context) error { return c.devices.Drop(ctx, userID, d) }) // else the next push does
	case r.verdict == retry && r.retryAfter == 0:
		o.RetryAfter = retryAfter + rand.N(retryAfter/4)
	}
	return c.observe(a, userID, m.EventID(), r, o)
}
