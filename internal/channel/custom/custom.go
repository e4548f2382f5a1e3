// Package custom implements custom channels, through which the app itself delivers messages, for example to Slack or as
// text messages. Herald decides whether and when to contact a user, and posts the message to the app. Read custom.go
// first.
//
// Unlike a webhook, a custom channel is addressed to a person, and uses the shared delivery queue. So it obeys
// preferences and quiet hours, and one message that has to wait delays no other.
package custom

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"herald/internal/delivery"
	"herald/internal/net/fetch"
	"herald/internal/net/signature"
	"herald/internal/notify"
	"herald/internal/notify/via"
)

const (
	timeout    = 10 * time.Second
	concurrent = 64

	throttledDelay = 10 * time.Second // the delay after a 429 without Retry-After
	firstRetry     = 5 * time.Second  // the queue lengthens this delay for further retries
)

// Users provides the data that a message needs in addition to its notifications.
type Users interface {
	// Link reports whether the app's backend has linked the user to the channel, so that the user gets its messages. It
	// also returns the user's locale for the channel, or "" if there is none.
	Link(ctx context.Context, userID, channel string) (locale string, linked bool, _ error)
	// AppURL returns the base for a workspace's relative URLs, or nil if there is none. workspace may be "".
	AppURL(ctx context.Context, workspace string) (*url.URL, error)
}

// Channel implements delivery.Channel. It is safe for concurrent use.
type Channel struct {
	spec   via.Spec
	limits delivery.Limits
	users  Users
	poster *fetch.Poster

	declared atomic.Pointer[Declaration]
}

// New returns the channel that d declares. If rateInMemory is true, the rate limit is counted in this process instead
// of in Redis.
func New(d Declaration, users Users, rateInMemory bool) *Channel {
	c := &Channel{
		spec:   via.Of(d.Name),
		limits: delivery.Limits{Rate: d.Rate, Concurrent: concurrent, RateInMemory: rateInMemory},
		users:  users,
		poster: fetch.NewPoster(fetch.PostOptions{Timeout: timeout, Most: concurrent}),
	}
	c.spec.Short = d.MaxLength > 0
	c.Update(d)

	return c
}

// Update replaces the channel's declaration. The new one must have the same Fingerprint.
func (c *Channel) Update(d Declaration) { c.declared.Store(&d) }

// Close closes idle connections.
func (c *Channel) Close() { c.poster.Close() }

// Spec implements delivery.Channel.
func (c *Channel) Spec() via.Spec { return c.spec }

// Limits implements delivery.Limited.
func (c *Channel) Limits() delivery.Limits { return c.limits }

// Label implements delivery.Labelled.
func (c *Channel) Label() any { return c.declared.Load().Label }

// HasReceiver implements delivery.Addressed.
func (c *Channel) HasReceiver(ctx context.Context, userID string) (bool, error) {
	if c.declared.Load().Everyone {
		return true, nil
	}

	_, linked, err := c.users.Link(ctx, userID, c.spec.Name)

	return linked, err
}

// Send implements delivery.Channel.
func (c *Channel) Send(ctx context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	d := c.declared.Load()

	locale, linked, err := c.users.Link(ctx, m.UserID, d.Name)
	if err != nil || !(linked || d.Everyone) {
		return nil, err
	}

	workspace := notify.LabelsOf(m.Frame).Workspace // all notifications of a digest have the same one

	app, err := c.users.AppURL(ctx, workspace)
	if err != nil {
		return nil, err
	}

	now := time.Now()
	body, listing := encode(d, m, locale, app, now)
	response, err := c.poster.Post(ctx, d.URL, signature.Header(d.Secrets, d.Name+"_"+m.EventID(), now, body), body)

	o := outcomeOf(response)
	if err != nil {
		o = outcomeOfError(ctx, err)
	}
	o.Listing = listing
	o.Workspace = workspace

	return []delivery.Outcome{o}, nil
}

func outcomeOf(response fetch.Answer) delivery.Outcome {
	o := delivery.Outcome{Status: response.Status}

	switch status := response.Status; {
	case status >= 200 && status < 300:
		o.Result = delivery.Sent

	case status == http.StatusGone:
		o.Result = delivery.Gone

	case status == http.StatusBadRequest: // many apps also respond to a bad signature with 400
		o.Result = delivery.Refused
		o.Blame = delivery.Unclear
		o.PerWorkspace = true

	case status == http.StatusRequestEntityTooLarge, status == http.StatusUnprocessableEntity:
		o.Result = delivery.Refused

	case status == http.StatusTooManyRequests:
		o.Result = delivery.Retry
		o.Throttled = true
		o.RetryAfter = cmp.Or(response.RetryAfter, throttledDelay)

	case status < 500, status == http.StatusBadGateway, status == http.StatusServiceUnavailable:
		o.Result = delivery.Pause
		o.Blame = delivery.TheService
		// Delay this message no longer than the channel can pause (delivery.MaxPause). The channel finds out that the
		// app has recovered only by sending a message, and this message may be the only one in the queue.
		o.RetryAfter = min(response.RetryAfter, delivery.MaxPause)

	default:
		o.Result = delivery.Retry
		o.RetryAfter = max(response.RetryAfter, firstRetry)
	}

	return o
}

// outcomeOfError returns the outcome of a request that got no response.
func outcomeOfError(ctx context.Context, err error) delivery.Outcome {
	if ctx.Err() != nil { // this node is shutting down
		return delivery.Outcome{Result: delivery.Retry, RetryAfter: time.Second}
	}

	_, isDNS := errors.AsType[*net.DNSError](err)
	_, isCertificate := errors.AsType[*tls.CertificateVerificationError](err)
	operation, isNetwork := errors.AsType[*net.OpError](err)
	timedOut, isTimeout := errors.AsType[net.Error](err)

	// Outcome.Detail appears in /health, so it must not reveal the app's host name.
	cannotConnect := func(why string) delivery.Outcome {
		return delivery.Outcome{Result: delivery.Pause, Blame: delivery.TheService, Detail: "cannot connect to your app: " + why}
	}

	switch {
	case isDNS:
		return cannotConnect("its host name cannot be resolved")

	case isCertificate:
		return cannotConnect("its certificate has expired, is for another host, or is not from a trusted certificate authority")

	case isNetwork && operation.Op == "dial":
		return cannotConnect(operation.Err.Error())

	case isTimeout && timedOut.Timeout():
		return delivery.Outcome{Result: delivery.Retry, RetryAfter: firstRetry, Detail: fmt.Sprint("your app did not respond within ", timeout)}
	}

	// The connection was lost, and the cause is uncertain. Probably the app is down and a proxy dropped the connection,
	// but this particular message may also have crashed the app.
	return delivery.Outcome{Result: delivery.Pause, Blame: delivery.ProbablyTheService, Detail: "the connection to your app was lost: " + err.Error()}
}
