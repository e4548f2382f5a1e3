// Package webhook tells a backend what happens to its users and their notifications, by the
// Standard Webhooks specification (https://www.standardwebhooks.com).
//
// Send stores an event in an outbox, which sends the events of a user in order and at least once.
// The receiver recognizes a repeated one by its webhook-id.
package webhook

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/plainjson"
	"herald/internal/delivery"
	"herald/internal/delivery/outbox"
	"herald/internal/net/fetch"
	"herald/internal/net/signature"
	"herald/internal/net/tracing"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// The types of events.
const (
	Unacked = "notification.unacked" // no device has acknowledged a notification in time
	Read    = "notification.read"    // the user has read notifications; see ScriptEvents
	Expired = "notification.expired" // notifications have expired unread; see ScriptEvents
	Action  = "notification.action"  // the user has taken an action of a notification; see ScriptEvents
	Online  = "user.online"
	Offline = "user.offline"
	Bounced = "contact.bounced" // the user's e-mail address is suppressed from now on
)

// Types are all types of events.
var Types = []string{Unacked, Read, Expired, Action, Online, Offline, Bounced}

// Event is one thing that has happened to a user.
type Event struct {
	Type   string // one of Types
	UserID string
	ID     string         // sent as webhook-id, and the same if the event is sent again: letters, digits, '-' and '_'. Default: random
	Time   time.Time      // default: now
	Data   map[string]any // members of data beside userId; optional
	While  string         // a Redis key of the user, without which the event is not stored; optional

	// Workspace is the workspace of an Unacked event's notification; optional. When events compete for the endpoint or
	// for room in the queue, each workspace gets its share.
	Workspace string
}

// source returns the event's outbox.Item.Source.
func (e *Event) source() string {
	switch e.Type {
	case Unacked:
		return Unacked + " " + e.Workspace
	case Offline:
		return Online
	default:
		return e.Type
	}
}

// Options configures a Sender. URL and Secrets are required.
type Options struct {
	URL     string   // http or https; it is trusted, so it may be in a private network
	Secrets []Secret // each signs; two or more while they rotate. See SetSecrets
	Events  []string // types that are sent; default: Unacked
	Outbox  outbox.Options
	Tracer  *tracing.Tracer // of events about traced notifications; default: none is traced

	// FallbacksHeld reports that no Unacked event may be sent for now. It must be true whenever Outbox.Held is. Optional.
	FallbacksHeld func() bool
	// Troubled is called when Report may have another Trouble. It must not block. Optional.
	Troubled func()
	// Tried is called after each attempt to send an event, and when one is given up or dropped. The event stays in
	// the outbox meanwhile. It must return soon after ctx ends. Optional.
	Tried func(ctx context.Context, a Attempt)
	// Refresh is called before an attempt at a digest, or at an Unacked event that has waited, with the event's ID and
	// frame. It returns the message as it is now, or false if the event must be dropped (fallback.Fallback.Refresh).
	// Optional.
	Refresh func(ctx context.Context, userID, eventID, frame string) (delivery.Message, bool, error)
}

// Attempt is what became of an event.
type Attempt struct {
	UserID, ID string // of the event
	Status     int    // of the receiver's answer, by HTTP; 0 without one
	Sent       bool   // the receiver has the event
	GivenUp    bool   // there is no further attempt

	Listed string // if a digest has only counted some notifications: the ids of the others, with spaces between them

	Dropped bool // with GivenUp: the cause is that the queue was full
}

// idPrefix begins each webhook-id.
const idPrefix = "msg_"

// timeout is that of one attempt. The specification advises 15 to 30 s.
const timeout = 25 * time.Second

// statusError is an answer that refuses an event.
type statusError int

func (s statusError) Error() string { return fmt.Sprintf("responded with status %d", int(s)) }

// Sender sends events to one endpoint. It is safe for concurrent use. A nil Sender sends nothing.
type Sender struct {
	// Static after construction.
	o      Options
	log    *slog.Logger
	outbox *outbox.Outbox
	aside  *outbox.Outbox // has only Unacked events; see aside.go
	poster *fetch.Poster
	gate   *delivery.Gate

	secrets atomic.Pointer[[]Secret]

	limited  atomic.Pointer[time.Time] // the first 429 after the last success
	failures redisx.Throttle           // of log lines
	warned   atomic.Bool               // the log's last word is that the endpoint fails
}

// New returns a Sender. Call Run to send. rdb must not retry.
func New(rdb redisx.Commands, o Options) *Sender {
	if len(o.Events) == 0 {
		o.Events = []string{Unacked}
	}
	o.Outbox.Log = cmp.Or(o.Outbox.Log, slog.New(slog.DiscardHandler))
	if o.Tried == nil {
		o.Tried = func(context.Context, Attempt) {}
	}
	if o.FallbacksHeld == nil {
		o.FallbacksHeld = func() bool { return false }
	}
	o.Outbox.Receiver = o.URL
	o.Outbox.OnPauseChange = o.Troubled
	o.Outbox.Timeout = cmp.Or(o.Outbox.Timeout, time.Hour) // the request has its own, and Tried may wait for Redis
	o.Outbox.OnGiveUp = func(it outbox.Item, reason error) {
		if reason == errTooLarge { // post has reported it, with more time for a long digest
			return
		}

		status, _ := errors.AsType[statusError](reason)
		ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(o.Outbox.Budget, time.Second)) // Send may be waiting
		defer cancel()
		o.Tried(ctx, Attempt{
			UserID: it.UserID, ID: strings.TrimPrefix(it.ID, idPrefix), Status: int(status),
			GivenUp: true, Dropped: errors.Is(reason, outbox.ErrFull),
		})
	}
	s := &Sender{o: o, log: o.Outbox.Log, poster: fetch.NewPoster(fetch.PostOptions{Timeout: timeout, Most: 128})}
	s.gate = delivery.NewGate(delivery.GateOptions{Name: "the webhook endpoint", Log: s.log, Changed: o.Troubled})
	s.failures.Every = time.Minute
	s.SetSecrets(o.Secrets)
	s.outbox = outbox.New(rdb, "webhook", s.postOrSetAside, o.Outbox)
	s.aside = s.outbox.Lane("2", s.postFromAside, o.FallbacksHeld)
	return s
}

// SetSecrets replaces Options.Secrets, for the attempts that begin after it.
func (s *Sender) SetSecrets(secrets []Secret) { s.secrets.Store(&secrets) }

// Run sends events until ctx ends.
func (s *Sender) Run(ctx context.Context) {
	if s != nil {
		defer s.poster.Close()

		var running sync.WaitGroup
		running.Go(func() { s.aside.Run(ctx) })
		s.outbox.Run(ctx)
		running.Wait()
	}
}

// Look makes Run look for events that other nodes have left. It never blocks.
func (s *Sender) Look() {
	if s != nil {
		s.outbox.Look()
		s.aside.Look()
	}
}

// Resume retries the events that are waiting, even if the endpoint is disabled or has asked for a pause. Call it on
// every node. It never blocks.
func (s *Sender) Resume() {
	if s != nil {
		s.gate.ResumeAll()
		s.outbox.Resume()
	}
}

// Wants reports whether events of a type are sent.
func (s *Sender) Wants(kind string) bool { return s != nil && slices.Contains(s.o.Events, kind) }

// Send stores an event, which then is sent at least once, or reported as given up.
// It ignores types that are not wanted. It fails with redisx.ErrUnavailable.
func (s *Sender) Send(ctx context.Context, e Event) error {
	if !s.Wants(e.Type) {
		return nil
	}
	if e.ID == "" {
		e.ID = rand.Text()
	}
	if e.Time.IsZero() {
		e.Time = time.Now()
	}
	body, err := e.encode()
	if err != nil {
		return fmt.Errorf("encode a webhook: %w", err)
	}

	queue, err := s.queueOf(ctx, e)
	if err != nil {
		return err
	}

	return queue.Add(ctx, outbox.Item{UserID: e.UserID, ID: idPrefix + e.ID, Body: body, While: e.While, Source: e.source()})
}

// Forget removes the events of a user that are not sent yet. It fails with redisx.ErrUnavailable.
func (s *Sender) Forget(ctx context.Context, userID string) error {
	if s == nil {
		return nil
	}
	return errors.Join(s.outbox.Forget(ctx, userID), s.aside.Forget(ctx, userID))
}

// encode returns the body that is signed and sent.
func (e *Event) encode() ([]byte, error) {
	data := map[string]any{}
	maps.Copy(data, e.Data)
	data["userId"] = e.UserID
	return plainjson.Marshal(struct {
		Type      string         `json:"type"`
		Timestamp string         `json:"timestamp"`
		Data      map[string]any `json:"data"`
	}{e.Type, e.Time.UTC().Format(time.RFC3339Nano), data})
}

// Presence sends user.online or user.offline. It is presence.Options.Report.
func (s *Sender) Presence(ctx context.Context, userID string, online bool, n int) error {
	kind := Offline
	if online {
		kind = Online
	}
	user := sha256.Sum256([]byte(userID))
	return s.Send(ctx, Event{Type: kind, UserID: userID, ID: "presence_" + hex.EncodeToString(user[:12]) + "_" + strconv.Itoa(n)})
}

// post makes one attempt to send an event.
func (s *Sender) post(ctx context.Context, it outbox.Item) outbox.Outcome {
	var wanted bool
	var err error
	if it, wanted, err = s.current(ctx, it); err != nil {
		return outbox.Untried(err, time.Second)
	} else if !wanted {
		return outbox.Drop
	}
	if wait := s.gate.Admit(); wait > 0 {
		return outbox.Untried(errDisabled, wait)
	}
	answer, sent, err := s.postInParts(ctx, it.ID, it.Body)
	if err != nil && ctx.Err() == context.Canceled { // this node stops
		s.gate.Abandon()
		return outbox.Retry(err, 0)
	}
	s.observe(it, err, answer)
	id := strings.TrimPrefix(it.ID, idPrefix)
	if err == errTooLarge {
		// These come first, because the failure applies to all of a digest's notifications that are still waiting.
		for _, n := range sent {
			s.o.Tried(ctx, Attempt{UserID: it.UserID, ID: delivery.EventID(it.UserID, n), Status: http.StatusOK, Sent: true})
		}
		s.o.Tried(ctx, Attempt{UserID: it.UserID, ID: id, Status: answer.Status, GivenUp: true})

		return outbox.GiveUp(err)
	}

	s.o.Tried(ctx, Attempt{UserID: it.UserID, ID: id, Status: answer.Status, Sent: err == nil, Listed: listedIn(id, it.Body)})
	if err != nil {
		return afterFailure(err, answer, s.limitedFor())
	}
	return outbox.Done
}

// postBody signs and sends one request. A response other than 2xx is a statusError.
func (s *Sender) postBody(ctx context.Context, id string, body []byte) (fetch.Answer, error) {
	header := signature.Header(*s.secrets.Load(), id, time.Now(), body)
	span := s.trace(body)
	if span != nil {
		header.Set("traceparent", span.TraceParent())
	}

	answer, err := s.poster.Post(ctx, s.o.URL, header, body)
	if err == nil && (answer.Status < 200 || answer.Status > 299) {
		err = statusError(answer.Status)
	}
	span.End(err)

	return answer, err
}

// trace begins the span of an attempt, nil unless the event is about a traced notification.
func (s *Sender) trace(body []byte) *tracing.Span {
	if s.o.Tracer == nil {
		return nil
	}
	return s.o.Tracer.Step(tracing.Webhook, notify.TraceParentOf(string(body)), time.Now())
}
