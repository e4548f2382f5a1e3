// Package delivery defines the channels that reach a user who does not have a notification, such as
// Web Push and webhooks. A message passes Decide, its channel's Queue, Decide again, a Gate and the
// Channel. Package fallback leads it there, and records the outcome.
//
// A new channel is a package below internal/channel. It calls via.Register, implements Channel, and passes the
// tests of internal/testing/channeltest.
//
// Only nodes that have a channel claim from its queue, and no more than its rate admits. The queue is
// a single key, so that its scripts work during a slot migration; an index beside
// it finds a user's items. Resends have a second such key (Partition).
// The items of one claim are checked together, just before they are sent, and share their writes (redisx.Batch).
// A pause is per node, because its cause may be that node's settings.
package delivery

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"herald/internal/base/mailaddr"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/limiter"
)

// Channel sends messages to users. It must be safe for concurrent use.
type Channel interface {
	// Spec returns the channel's name and traits, as via.Register returned them.
	Spec() via.Spec

	// Send sends one message to one user. It returns an outcome for each of the user's receivers, such
	// as browsers, and none if the user has no receiver. An error means that the whole call should be
	// retried soon. A message may be sent more than once. Send must return soon after ctx ends.
	Send(ctx context.Context, m Message) ([]Outcome, error)
}

// Limited is a Channel that can take only so much. Its queue does all the waiting, so Send makes one
// attempt at once; but see Message.AwaitRate.
type Limited interface {
	Limits() Limits
}

// Addressed is a Channel that can tell without sending whether a user has a receiver. Nothing is queued for
// a user who has none.
type Addressed interface {
	HasReceiver(ctx context.Context, userID string) (bool, error)
}

// Labelled is a Channel that has a name for the preferences panel: a string, or strings by language. The panel has its own
// names for the built-in channels.
type Labelled interface {
	Label() any
}

// Suppressor is a Channel that stops using a dead address. Suppress is called for each outcome that still has
// DeadAddress after the Gate.
type Suppressor interface {
	Suppress(ctx context.Context, userID string, o Outcome)
}

// Limits say how fast a channel is given messages. The zero value works.
type Limits struct {
	Rate       limiter.Limit // of all nodes together; default: none
	Concurrent int           // calls of Send at the same time on one node; default 256

	RateInMemory bool // see limiter.Options.InMemory
}

// Message is a notification for one user.
type Message struct {
	UserID   string
	ID       notify.ID
	Frame    string // the notification as clients get it, in JSON
	Urgency  notify.Urgency
	TTL      time.Duration // until the notification expires; 0: never
	Receiver string        // if set, only this receiver gets the message, because its result was Retry
	Resend   int64         // tells the resends of a notification apart, and is the same in each attempt; 0: it is not one

	// Digest is set if the message is about all that a window has collected. ID and Frame are then those of
	// its newest notification.
	Digest *Digest

	// Groups is set if the message shows events of groups.
	Groups *Groups

	// Contact is the one with which an e-mail has just been checked. If it is nil, the channel looks it up.
	Contact *Contact

	// Source is the same for the messages of one flow and broadcast, which a service may all reject for their content.
	// Optional.
	Source string

	queue *Queue // that is sending it, if any

	// doubtedSince is when the message was queued, if some node has doubted a rejection of it. Otherwise it is zero.
	doubtedSince time.Time
}

// AwaitRate must precede each further submission of a message within one call of Send. It returns when the channel's
// rate has admitted it, and fails if ctx ends or sending is paused.
func (m Message) AwaitRate(ctx context.Context) error {
	if m.queue == nil {
		return nil
	}

	return m.queue.awaitRate(ctx)
}

// Contact says how e-mail reaches a user, who has none if Email is empty.
type Contact struct {
	Email, Locale string
	LinkKey       string         // signs the user's unsubscribe links
	Zone          *time.Location // optional
}

// ErrNoContact means that a user's contact was removed after an e-mail had been checked.
var ErrNoContact = errors.New("the contact has been removed")

// Groups has what the frames of a message do not tell about their groups.
type Groups struct {
	// Event is the id of the event whose message Frame has. A group's item may get several messages, if they are about
	// different events.
	Event notify.ID
	// Origin is the id of the group's first event. It is set for a push whose collapse key other groups may have too.
	Origin notify.ID
	// Earlier has the events to list below a frame, newest first, by its index in Digest.Frames or else at 0.
	Earlier map[int][]GroupEvent
	// NoActor says, by the same index, that a frame's own event has no actor. Its first actor is then an earlier event's.
	NoActor map[int]bool
}

// GroupEvent is an event of a group that a later one has replaced.
type GroupEvent struct {
	Frame    string // the group's item as it was after the event
	HasActor bool   // the frame's first actor is the event's

	Important bool // see DigestItem
}

// PushKey returns what a push shares with the earlier ones that it replaces, given its frame's collapse key.
func (m Message) PushKey(collapseKey string) string {
	if m.Groups == nil || m.Groups.Origin == 0 {
		return collapseKey
	}

	return collapseKey + " " + strconv.FormatInt(int64(m.Groups.Origin), 10)
}

// About returns the id that tells a single message from the user's others: that of its event, or else ID.
func (m Message) About() notify.ID {
	if m.Groups != nil && m.Groups.Event != 0 {
		return m.Groups.Event
	}

	return m.ID
}

// Digest is what a user has still not dealt with when a window closes.
type Digest struct {
	Window notify.ID // identifies the window among the user's on this channel; the same in every attempt
	Frames []string  // 1 to MaxDigest; newest first, or in PriorityOrder if there are more
	Count  int       // of all its notifications, also those beyond Frames

	Items []DigestItem // those of Frames, and then the rest; optional

	OneThing bool   // they are all about the same thing
	Schedule string // "daily" or "weekly", if the reader's schedule has collected them

	Continued   bool // it has the notifications for which an earlier digest had no room
	MayContinue bool // a further email will have every notification for which this one has no room

	Pause PauseStage
}

// PauseStage says whether a digest has the email that a user's pause has held, and whether that pause is over.
type PauseStage int

// The values of PauseStage.
const (
	NoPause PauseStage = iota
	DuringPause
	AfterPause
)

const (
	// MaxDigest is the most notifications that a digest lists.
	MaxDigest = 50
	// MaxPauseDigest replaces MaxDigest for an email about a pause. Its size limit usually applies first.
	MaxPauseDigest = 300
)

// Content is what the publisher has sent.
type Content struct {
	Kind        string
	CollapseKey string
	Workspace   string
	Broadcast   string
	Group       json.RawMessage // nil without one
	Message     json.RawMessage
}

// ScopedKey returns what the notification shares with the ones that it replaces: its collapse key and its workspace. It
// is "" without a collapse key. A group's key covers its workspace already.
func (c Content) ScopedKey() string {
	if c.CollapseKey == "" || c.Workspace == "" || c.Group != nil {
		return c.CollapseKey
	}

	return c.CollapseKey + "\x00" + c.Workspace
}

// SeriesOf returns the notify.SeriesName of a frame, or "" if its publisher has set no collapse key.
func SeriesOf(frame string) string {
	head, _, _ := strings.Cut(frame, `,"message":`)
	if !strings.Contains(head, `"collapseKey":`) {
		return ""
	}

	c, err := Message{Frame: head + "}"}.Content()
	if err != nil || c.Group != nil {
		return ""
	}

	return notify.SeriesName(c.Workspace, c.CollapseKey)
}

// Content decodes the message's frame.
func (m Message) Content() (c Content, _ error) {
	if err := json.Unmarshal([]byte(m.Frame), &c); err != nil {
		return c, fmt.Errorf("a frame of the notification history: %w", err)
	}
	return c, nil
}

// Result says what a receiver did with a message.
type Result int

// The results.
const (
	Sent    Result = iota // the receiver has accepted it, or a queued channel has stored it
	Gone                  // the receiver no longer exists, and the channel has forgotten it
	Refused               // the receiver will never accept this message
	Retry                 // the receiver is busy or did not respond
	Pause                 // the service takes no message for now: the channel waits on this node, and the message is kept
)

// Pending reports whether the message needs another attempt.
func (r Result) Pending() bool { return r == Retry || r == Pause }

// Outcome is what happened to a message at one receiver.
type Outcome struct {
	// Receiver identifies it among those of the user, without white space or '{'. It appears in receipts,
	// so it must not be a secret. It is empty if the channel has only one receiver for a user.
	Receiver    string
	Host        string // of the service that got the request; optional
	Result      Result
	Status      int           // of the service's response; 0 without one
	RetryAfter  time.Duration // with Retry or Pause: the delay that is asked for; 0: the queue decides
	Blame       Blame         // with a failure; see Gate.Observe
	Pace        Pace          // with Pause and without RetryAfter; default: from 2 s to a minute
	Untried     bool          // it shares the failure of another attempt, so it counts as postponed
	Throttled   bool          // with Retry: the service works, and asks only this message to wait for RetryAfter
	Blameless   bool          // with Retry: the service is at fault, so a queue does not count the attempt as a failure
	Detail      string        // the service's words, without addresses or secrets; optional
	Address     string        // the Fingerprint of where it went, if the user's address can change; optional
	DeadAddress bool          // with Refused: no other message would reach this address either
	// Inconclusive is, with DeadAddress, the Message.EventID if the address counts as dead only once another message
	// has failed too.
	Inconclusive string

	// RisksLockout is set with Pause if further attempts could lock the account, so Gate.Resume keeps the pause.
	RisksLockout bool

	// PerWorkspace is set with Refused and Unclear if each workspace may have its own account behind the channel.
	// Workspace is then the message's, or "" for none or several.
	PerWorkspace bool
	Workspace    string

	Listing *Listing // with Sent: set if the message has only counted some notifications

	source  string // Message.Source
	doubted bool   // a Gate has not accepted a refusal as final

	doubtedSince time.Time // Message.doubtedSince
}

// Fingerprint tells whether a user's address has changed, without keeping the address.
func Fingerprint(userID, address string) string {
	sum := sha256.Sum256([]byte(userID + "\n" + strings.ToLower(address)))
	return hex.EncodeToString(sum[:6])
}

// Fingerprints returns the Fingerprint of each spelling of an address.
func Fingerprints(userID, address string) (fingerprints []string) {
	for _, spelling := range mailaddr.Spellings(address) {
		fingerprints = append(fingerprints, Fingerprint(userID, spelling))
	}

	return fingerprints
}

// These begin no other id of a webhook event.
const (
	eventPrefix  = "unacked_"
	digestPrefix = "digest_"
)

// EventID returns the id by which a receiver recognizes a repeat of the message, also if a digest lists
// less by then.
func (m Message) EventID() string {
	if m.Digest != nil {
		return digestPrefix + strings.TrimPrefix(EventID(m.UserID, m.Digest.Window), eventPrefix)
	}
	if m.Resend != 0 {
		return EventID(m.UserID, m.About()) + resendInfix + strconv.FormatInt(m.Resend, 10)
	}
	return EventID(m.UserID, m.About())
}

const resendInfix = "_resend_"

// ResendRequested is the detail of the note in a journal with which a resend begins. Its reason is Queued.
const ResendRequested = "resend"

// ResendOf returns the Message.Resend of a Message.EventID.
func ResendOf(eventID string) int64 {
	_, number, _ := strings.Cut(eventID, resendInfix)
	resend, _ := strconv.ParseInt(number, 10, 64)
	return resend
}

// ParseDigestID returns the window that the Message.EventID of a digest is about.
func ParseDigestID(text string) (window notify.ID, ok bool) {
	rest, isDigest := strings.CutPrefix(text, digestPrefix)
	window, ok = ParseEventID(eventPrefix + rest)
	return window, ok && isDigest
}

// EventID returns the id by which a receiver recognizes a repeated message. It has only letters,
// digits and '_'.
func EventID(userID string, id notify.ID) string {
	user := sha256.Sum256([]byte(userID))
	return eventPrefix + hex.EncodeToString(user[:12]) + "_" + strconv.FormatInt(int64(id), 10)
}

// ParseEventID returns the notification that an EventID is about.
func ParseEventID(text string) (id notify.ID, ok bool) {
	rest, ok := strings.CutPrefix(text, eventPrefix)
	rest, _, _ = strings.Cut(rest, resendInfix)
	_, number, _ := strings.Cut(rest, "_")
	id, err := notify.ParseID(number)
	return id, ok && err == nil
}
