package broker

import (
	"context"

	"github.com/redis/go-redis/v9"

	"herald/internal/store/inbox"
	"herald/internal/store/pubsub"
	"herald/notify"
)

// This file forwards to packages inbox and pubsub, whose comments have the details. It is for programs that import
// this package: Herald calls those packages directly, through Broker.Boxes and Broker.Bus. Add nothing here.

// The types of an inbox.
type (
	Page            = inbox.Page            // a range of a user's log
	Item            = inbox.Item            // a notification with its marks
	State           = inbox.State           // the position of a user's stream, and its counts
	Changes         = inbox.Changes         // what has changed while a client was offline
	Filter          = inbox.Filter          // selects items
	Query           = inbox.Query           // which page List returns
	Listing         = inbox.Listing         // a page of an inbox
	Counts          = inbox.Counts          // unread notifications by kind and workspace
	Notification    = inbox.Notification    // one notification and who has it
	Holder          = inbox.Holder          // a device that has a notification
	Delivery        = inbox.Delivery        // what became of a fallback's message to one receiver
	DeliveryOutcome = inbox.DeliveryOutcome // the result of a Delivery
	Absence         = inbox.Absence         // why a notification is missing, and since when
	Missing         = inbox.Missing         // the reason in an Absence
	Events          = inbox.Events          // tells the backend what happens to notifications
)

// MaxPage is the most entries that one read of the log returns.
const MaxPage = inbox.MaxPage

// The outcomes of a Delivery.
const (
	DeliverySent    = inbox.DeliverySent
	DeliveryWaiting = inbox.DeliveryWaiting
	DeliveryRefused = inbox.DeliveryRefused
	DeliveryExpired = inbox.DeliveryExpired
	DeliveryGivenUp = inbox.DeliveryGivenUp
)

// The reasons of an Absence.
const (
	NoLog       = inbox.NoLog
	NeverStored = inbox.NeverStored
	Expired     = inbox.Expired
	Trimmed     = inbox.Trimmed
	Outlived    = inbox.Outlived
	Recalled    = inbox.Recalled
	Replaced    = inbox.Replaced
)

// Device names a client in acknowledgements, by its session's handle.
func Device(session string) string { return inbox.Device(session) }

// StateKey returns a Redis key that a user with notifications has until Erase.
func (b *Broker) StateKey(userID string) string { return b.stateKey(userID) }

// After reads the entries after an id: at most limit (≤ MaxPage), until their frames have that many bytes.
func (b *Broker) After(ctx context.Context, userID string, after notify.ID, limit, bytes int) (Page, error) {
	return b.boxes.After(ctx, userID, after, limit, bytes)
}

// Before is After for the entries before an id, newest first.
func (b *Broker) Before(ctx context.Context, userID string, before notify.ID, limit, bytes int) (Page, error) {
	return b.boxes.Before(ctx, userID, before, limit, bytes)
}

// List returns a page of the user's inbox.
func (b *Broker) List(ctx context.Context, userID string, q Query) (Listing, error) {
	return b.boxes.List(ctx, userID, q)
}

// Counts counts the user's unread notifications. sel may be nil.
func (b *Broker) Counts(ctx context.Context, userID string, sel *notify.Selection) (Counts, error) {
	return b.boxes.Counts(ctx, userID, sel)
}

// State reads the position of the user's stream.
func (b *Broker) State(ctx context.Context, userID string) (State, error) {
	return b.boxes.State(ctx, userID)
}

// StateEach is State for several users. An element is nil if only State can tell.
func (b *Broker) StateEach(ctx context.Context, userIDs []string) ([]*State, error) {
	return b.boxes.StateEach(ctx, userIDs)
}

// Changes returns what has changed since a time, of the notifications up to had.
func (b *Broker) Changes(ctx context.Context, userID string, had, since notify.ID) (Changes, error) {
	return b.boxes.Changes(ctx, userID, had, since)
}

// MarkRead moves the user's read position forward, and tells the user's devices.
func (b *Broker) MarkRead(ctx context.Context, userID, device string, upTo notify.ID) (State, error) {
	return b.boxes.Apply(ctx, inbox.Change{UserID: userID, Device: device, Kind: inbox.ReadUpTo, UpTo: upTo})
}

// MarkSelectedRead marks the n selected notifications up to an id as read, and tells the user's devices.
// After an error some may be read.
func (b *Broker) MarkSelectedRead(ctx context.Context, userID, device string, upTo notify.ID, sel *notify.Selection) (_ State, n int, _ error) {
	return b.boxes.MarkSelectedRead(ctx, inbox.Change{UserID: userID, Device: device, UpTo: upTo}, sel)
}

// MarkSeen moves the user's seen position forward, and tells the user's devices.
func (b *Broker) MarkSeen(ctx context.Context, userID string, upTo notify.ID) (State, error) {
	return b.boxes.Apply(ctx, inbox.Change{UserID: userID, Kind: inbox.SeenUpTo, UpTo: upTo})
}

// Mark marks notifications as read or unread, archived or not.
func (b *Broker) Mark(ctx context.Context, userID, device string, m notify.MarkRequest) (State, error) {
	return b.boxes.Apply(ctx, inbox.Change{UserID: userID, Device: device, Kind: inbox.MarkEach, Marks: m})
}

// Act records the one action that a user takes on a notification, marks it as read, and tells the user's devices.
func (b *Broker) Act(ctx context.Context, userID, device string, id notify.ID, action string) (State, error) {
	return b.boxes.Act(ctx, userID, device, id, action)
}

// Recall removes a notification, and tells the user's devices.
func (b *Broker) Recall(ctx context.Context, userID string, id notify.ID) (found bool, err error) {
	return b.boxes.Recall(ctx, userID, id)
}

// Update replaces a notification's message. It returns the new revision, 0 if there is no such notification.
func (b *Broker) Update(ctx context.Context, userID string, id notify.ID, message []byte) (revision int, err error) {
	return b.boxes.Update(ctx, userID, id, message)
}

// Acknowledge is AcknowledgeRange for everything up to an id.
func (b *Broker) Acknowledge(ctx context.Context, userID, device string, upTo notify.ID) error {
	return b.boxes.Acknowledge(ctx, userID, device, upTo)
}

// AcknowledgeRange records that a device has these notifications, and returns the last id that counts.
func (b *Broker) AcknowledgeRange(ctx context.Context, userID, device string, ack notify.Ack) (notify.ID, error) {
	return b.boxes.AcknowledgeRange(ctx, userID, device, ack)
}

// PostAck is AcknowledgeRange without waiting, for an ack that ends at or before a notification that was
// delivered. done is called once, in another goroutine, and must not block. After an error, retry with
// AcknowledgeRange.
func (b *Broker) PostAck(userID, device string, ack notify.Ack, done func(error)) {
	b.boxes.PostAck(userID, device, ack, done)
}

// Acknowledged reports whether a device of the user has acknowledged a notification.
func (b *Broker) Acknowledged(ctx context.Context, userID string, id notify.ID) (bool, error) {
	return b.boxes.Acknowledged(ctx, userID, id)
}

// Positions returns the newest notification that each device of the user has acknowledged.
func (b *Broker) Positions(ctx context.Context, userID string) (map[string]notify.ID, error) {
	return b.boxes.Positions(ctx, userID)
}

// Notification returns a notification and who has it.
func (b *Broker) Notification(ctx context.Context, userID string, id notify.ID) (n Notification, found bool, err error) {
	return b.boxes.Notification(ctx, userID, id)
}

// Reached records what became of the messages of a notification's fallback.
func (b *Broker) Reached(ctx context.Context, userID string, id notify.ID, deliveries ...Delivery) error {
	return b.boxes.Reached(ctx, userID, id, deliveries...)
}

// Absence finds out why a user's log does not have a notification.
func (b *Broker) Absence(ctx context.Context, userID string, id notify.ID) (Absence, error) {
	return b.boxes.Absence(ctx, userID, id)
}

// Owners scans all logs for users who have a notification with this id.
func (b *Broker) Owners(ctx context.Context, id notify.ID, most int) (userIDs []string, complete bool) {
	return b.boxes.Owners(ctx, id, most)
}

// Erase removes a user's log, and everything that belongs to it.
func (b *Broker) Erase(ctx context.Context, userID string) error { return b.boxes.Erase(ctx, userID) }

// PlansExpiry reports whether a draft must be published by Publish or PublishTickets, because its
// expiry is reported.
func (b *Broker) PlansExpiry(d *notify.Draft) bool { return b.boxes.PlansExpiry(d) }

// ReportExpired tells the backend what has expired unread, until ctx ends. It needs Options.ExpiryEvents.
func (b *Broker) ReportExpired(ctx context.Context) { b.boxes.ReportExpired(ctx) }

// LookForExpired makes ReportExpired check what other nodes have published. It never blocks.
func (b *Broker) LookForExpired() { b.boxes.LookForExpired() }

// ForgetExpiries removes the planned checks of a user's inbox.
func (b *Broker) ForgetExpiries(ctx context.Context, userID string) error {
	return b.boxes.ForgetExpiries(ctx, userID)
}

// FollowGroup returns the newest item of the group whose fallback the event first has planned. From then on,
// the group's next event plans another. It fails with ErrUnavailable.
func (b *Broker) FollowGroup(ctx context.Context, userID string, first notify.ID) (inbox.Newest, error) {
	return b.boxes.Follow(ctx, userID, first)
}

// The types of a subscription.
type (
	// Handlers are called by Listen, all on its receive loop. None may block.
	Handlers = pubsub.Handlers
	// Routing says which messages Redis sends to a node.
	Routing = pubsub.Routing
	// SickShard is a part of a Redis Cluster that does not serve its users on this node.
	SickShard = pubsub.SickShard
	// Subscriber opens the connections that Listen subscribes on.
	Subscriber = pubsub.Subscriber
	// SubscriptionStats counts what came over the subscription.
	SubscriptionStats = pubsub.SubscriptionStats
	// Trouble is why Redis cannot serve this node.
	Trouble = pubsub.Trouble
	// Users are the users with a socket on this node (hub.Hub).
	Users = pubsub.Users
)

// The routing modes.
const (
	RoutePattern = pubsub.RoutePattern // the messages for all users
	RouteUser    = pubsub.RouteUser    // only those for users with a socket on the node
	RouteAuto    = pubsub.RouteAuto    // whichever of the two costs less
)

// NewSubscriber returns a subscriber whose connections are configured by a copy of o.
func NewSubscriber(o *redis.Options) *Subscriber { return pubsub.NewSubscriber(o) }

// SubscriberName is the client name, in CLIENT LIST, of the connection on which a node subscribes.
func SubscriberName(node string) string { return pubsub.SubscriberName(node) }

// Listen keeps this node subscribed until ctx ends. It panics if a required handler is missing.
func (b *Broker) Listen(ctx context.Context, sub *Subscriber, h Handlers) { b.bus.Listen(ctx, sub, h) }

// Follow returns when messages for the user reach this node, or fails with ErrUnavailable. Call
// it after the user's socket has joined Users, and before the log is read.
func (b *Broker) Follow(ctx context.Context, userID string) error { return b.bus.Follow(ctx, userID) }

// FollowEach is Follow for several users at once.
func (b *Broker) FollowEach(ctx context.Context, userIDs []string) error {
	return b.bus.FollowEach(ctx, userIDs)
}

// Hears reports whether this node's canary came back within the last three intervals.
func (b *Broker) Hears() bool { return b.bus.Hears() }

// HearsSome is Hears, but also true for a while if only the sharded channels of a cluster are heard.
func (b *Broker) HearsSome() bool { return b.bus.HearsSome() }

// SubscriptionStats returns the counts so far.
func (b *Broker) SubscriptionStats() SubscriptionStats { return b.bus.SubscriptionStats() }

// Trouble returns what the last canary found, nil if all is well.
func (b *Broker) Trouble() *Trouble { return b.bus.Trouble() }

// Cause returns why this node does not hear its subscription, "" if nothing is known.
func (b *Broker) Cause() string { return b.bus.Cause() }

// SickShards returns what the last canary found on a Redis Cluster, nil if all is well.
func (b *Broker) SickShards() []SickShard { return b.bus.SickShards() }
