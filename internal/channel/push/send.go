package push

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/SherClockHolmes/webpush-go"

	"herald/internal/delivery"
	"herald/internal/delivery/followup"
	"herald/internal/delivery/pushtext"
	"herald/internal/net/fetch"
	"herald/internal/notify"
)

// How responses are classified:
//
//   - 404, 410: the subscription ends
//   - 406, 408, 425, 429, 5xx, none within 10 s, WNS's channelthrottled, Apple's IdleTimeout: retried after
//     Retry-After (at most six hours), or 1 to 15 minutes
//   - 401, 403: final, but doubtful in a run
//   - any other failure, WNS's dropped, a 500 that Google calls permanent: final
//
// A digest for several busy browsers is retried after the longest of their delays.
//
// The parts of a request:
//
//   - host: by default fcm.googleapis.com, jmt17.google.com, updates.push.services.mozilla.com, .push.apple.com or
//     .notify.windows.com
//   - proxy: HTTPS_PROXY, unless the host is or resolves to a private address; a name that only the proxy can
//     resolve is passed on
//   - body: unpadded, at most 2,800 bytes, for Firefox on Android
//   - data in the body: id, kind, workspace, broadcast, group and push.data; for a digest, digest with window,
//     count, first and last
//   - TTL, Urgency: the remaining ttl, from 1 s to 28 days and by default one day; the notification's urgency
//   - Topic: a hash of the collapseKey or group with its workspace; other messages and digests have none
//   - VAPID token: one per service and six hours, shared by all nodes

// Notification is what to send. Only Message is required.
type Notification struct {
	ID          notify.ID       // a click marks it as read; 0: not stored
	Kind        string          // the publisher's type
	Message     json.RawMessage // as published
	Urgency     notify.Urgency  // whether the device wakes for it
	CollapseKey string          // replaces an earlier one with the same key
	TTL         time.Duration   // how long the push service keeps it for a device that is off; default a day, at most 28

	Workspace string          // as in the frame
	About     string          // as in the frame
	Broadcast string          // as in the frame
	Group     json.RawMessage // as in the frame

	summary *summary          // of a digest
	several *delivery.Digest  // of a digest of several notifications
	text    *pushtext.Message // see parsed
	appData map[string]string // see parsed
	locale  string            // of the browser that it is encoded for
}

// Result says what a push service did with a message.
type Result int

// The results.
const (
	Delivered Result = iota // the push service has taken it
	Gone                    // the browser has unsubscribed; the subscription is removed
	Retry                   // the push service is busy, or did not answer
	Refused                 // it will never take this message
)

func (r Result) String() string {
	return [...]string{"delivered", "gone", "retry", "refused"}[r]
}

// Outcome is what happened to a message for one subscription.
type Outcome struct {
	Subscription string // its id, which Send takes
	Host         string // of the push service
	Result       Result
	Status       int           // of the push service's answer, by HTTP; 0 without one
	RetryAfter   time.Duration // with Retry: the push service's wish; 0: none
	Err          error         // why it was not delivered; without the endpoint, which is a secret

	words string // of the response, on one line; they may quote the endpoint

	listing *delivery.Listing
}

const (
	defaultTTL = 24 * time.Hour
	maxTTL     = 28 * 24 * time.Hour
	maxReason  = 400 // bytes of a response that are logged
)

// Send sends a notification to the user's browsers, and returns an outcome for each subscription;
// none if the user has no subscription. only limits it to the subscriptions with these ids: pass
// those whose outcome was Retry. Send takes up to Options.Timeout, and some seconds more if Redis fails to
// remove a subscription that is gone. It fails, with redisx.ErrUnavailable, only before it has sent anything.
func (s *Sender) Send(ctx context.Context, userID string, n Notification, only ...string) ([]Outcome, error) {
	list, err := s.subscriptions(ctx, userID)
	if err != nil {
		return nil, err
	}
	if len(only) > 0 {
		list = slices.DeleteFunc(list, func(sub Subscription) bool { return !slices.Contains(only, idOf(sub.Endpoint)) })
	}
	if len(list) == 0 {
		return nil, nil
	}
	key, err := s.Key(ctx)
	if err != nil {
		return nil, err
	}
	n = n.parsed()
	if s.o.Locale != nil && slices.ContainsFunc(list, func(sub Subscription) bool { return sub.Locale == "" }) && n.text.NeedsLocale() {
		if n.locale, err = s.o.Locale(ctx, userID); err != nil {
			return nil, err
		}
	}
	outcomes := make([]Outcome, len(list))
	var requests sync.WaitGroup
	for i, sub := range list {
		requests.Go(func() { outcomes[i] = s.send(ctx, key, sub, n) })
	}
	requests.Wait()
	var gone []Subscription
	for i, o := range outcomes {
		if o.Result == Gone {
			gone = append(gone, list[i])
		}
	}
	_ = followup.Store(ctx, func(ctx context.Context) error { return s.drop(ctx, userID, gone) }) // else the next Send does
	return outcomes, nil
}

func (s *Sender) send(ctx context.Context, key Key, sub Subscription, n Notification) Outcome {
	o := Outcome{Subscription: idOf(sub.Endpoint), Host: hostOf(sub.Endpoint)}
	if !s.o.Hosts.allow(sub.Endpoint) { // the setting has changed
		o.Result, o.Err = Refused, errors.New("its host is not in HERALD_PUSH_HOSTS")
		return o
	}
	o.listing = n.listingFor(sub)
	resp, err := s.post(ctx, key, sub, n)
	if err != nil {
		o.Result, o.Err = Retry, fetch.WithoutAddress(err)
		return o
	}
	defer func() { _ = resp.Body.Close() }()
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxReason))
	reason := cmp.Or(string(body), resp.Header.Get("X-WNS-Error-Description"), resp.Header.Get("X-WNS-Status"))
	o.Status = resp.StatusCode
	if o.Result = resultOf(resp, reason); o.Result == Delivered {
		return o
	}
	o.Err = fmt.Errorf("status %d: %.*q", o.Status, maxReason, reason)
	if words := strings.Fields(strings.ToValidUTF8(reason, "")); len(words) > 0 {
		o.words = fmt.Sprintf("%d %.*s", o.Status, maxReason, strings.Join(words, " "))
	}
	if o.Result == Retry {
		o.RetryAfter = fetch.RetryAfter(resp.Header)
	}
	if o.Result == Refused && s.refused.Allow() {
		s.o.Log.Warn("a push service rejected a message", "host", o.Host, "error", o.Err)
	}
	return o
}

// post encrypts a message without padding, and sends it.
func (s *Sender) post(ctx context.Context, key Key, sub Subscription, n Notification) (*http.Response, error) {
	authorization, err := key.authorization(originOf(sub.Endpoint), s.o.Subject, time.Now())
	if err != nil {
		return nil, err
	}
	n.locale = cmp.Or(sub.Locale, n.locale)
	message := n.encode(sub.Origin)
	ttl := min(max(cmp.Or(n.TTL, defaultTTL), time.Second), maxTTL) // Apple and WNS reject 0
	return webpush.SendNotificationWithContext(ctx, message,
		&webpush.Subscription{Endpoint: sub.Endpoint, Keys: webpush.Keys{Auth: sub.Keys.Auth, P256dh: sub.Keys.P256dh}},
		&webpush.Options{
			HTTPClient: authorized{s.http, authorization}, RecordSize: uint32(len(message) + overhead),
			TTL: int(ttl / time.Second), Topic: n.topic(), Urgency: urgency(n.Urgency),
			VAPIDPublicKey: key.Public, VAPIDPrivateKey: key.private,
		})
}

// authorized replaces the library's token, which is a new one for each message.
type authorized struct {
	client *http.Client
	header string
}

func (a authorized) Do(r *http.Request) (*http.Response, error) {
	r.Header.Set("Authorization", a.header)
	return a.client.Do(r)
}

func urgency(u notify.Urgency) webpush.Urgency {
	switch u {
	case notify.UrgencyLow:
		return webpush.UrgencyLow
	case notify.UrgencyHigh:
		return webpush.UrgencyHigh
	}
	return webpush.UrgencyNormal
}

// resultOf reads a push service's response. WNS throttles with 406, and can report in a header that it
// has dropped a message. Apple reports a connection's timeout as a reason. Google says in the text of a 500 whether to
// retry.
func resultOf(resp *http.Response, reason string) Result {
	switch status, wns := resp.StatusCode, resp.Header.Get("X-WNS-Status"); {
	case status == http.StatusNotFound, status == http.StatusGone:
		return Gone
	case status == http.StatusInternalServerError && strings.HasPrefix(reason, "permanent internal error"):
		return Refused
	case status == http.StatusNotAcceptable, status == http.StatusRequestTimeout, status == http.StatusTooEarly,
		status == http.StatusTooManyRequests, status >= 500, wns == "channelthrottled", strings.Contains(reason, `"IdleTimeout"`):
		return Retry
	case status >= 200 && status < 300 && wns != "dropped":
		return Delivered
	}
	return Refused
}
