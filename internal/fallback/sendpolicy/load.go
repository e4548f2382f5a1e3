package sendpolicy

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/recipients"
	"herald/internal/recipients/workspaces"
)

// Inbox is the part of inbox.Boxes that a decision reads.
type Inbox interface {
	Notification(ctx context.Context, userID string, id notify.ID) (n inbox.Notification, found bool, err error)
	Group(ctx context.Context, userID string, id notify.ID) (*inbox.Group, error)
	Series(ctx context.Context, userID, name string, id notify.ID) (*inbox.Series, error)
	Retention() time.Duration
}

// Preferences is the part of recipients.Store that a decision reads.
type Preferences interface {
	Catalogue() *recipients.Catalogue
	ReadUser(ctx context.Context, userID string, withContact bool, labels ...notify.Labels) (recipients.Choice, recipients.Contact, error)
}

// FactLoader reads the facts for a decision from the stores. It returns the stores' errors unchanged.
type FactLoader struct {
	Inbox       Inbox
	Preferences Preferences
	Served      func(ctx context.Context, channel string) (bool, error)

	// The remaining fields are optional.
	Kept         func() time.Duration // how long notifications are kept now; default: the retention
	LogLength    func() int           // how many notifications a user's history holds
	QuietSummary bool                 // HERALD_QUIET_SUMMARY: send pushes held by quiet hours as one digest
	Channels     []delivery.Channel   // the channels that this node has configured
	Workspaces   *workspaces.Store
	Discarded    func(ctx context.Context, frame string, locked bool) (bool, error)
	Stops        *sendcontrol.Store
	Flood        *sendcontrol.FloodLimit
	InAudience   func(ctx context.Context, userID, broadcastID string) (bool, error)
	// NoReceiver reports whether the user has no device or address on a channel. Only forecasts need it, because the
	// sender finds that out when it tries to send.
	NoReceiver func(ctx context.Context, channel string) bool

	// Fetch returns the user's preferences from the app's backend. Windows must be set with it.
	Fetch   func(ctx context.Context, userID string) (recipients.Preferences, error)
	Windows *digests.Store
}

// Decide loads the facts of one user's candidates, and returns their verdicts.
func (s *FactLoader) Decide(ctx context.Context, candidates ...*Candidate) ([]*Verdict, error) {
	if err := s.Load(ctx, candidates...); err != nil {
		return nil, err
	}

	var verdicts []*Verdict
	for _, c := range candidates {
		verdicts = append(verdicts, c.Decide()...)
	}

	return verdicts, nil
}

// Load completes the facts of one user's candidates. Once an item is known to be skipped, no further store is asked
// about it.
func (s *FactLoader) Load(ctx context.Context, candidates ...*Candidate) error {
	for _, c := range candidates {
		c.Channel.QuietDigest = c.Channel.QuietDigest || (s.QuietSummary && c.Channel.Several)

		if err := s.loadServed(ctx, c); err != nil {
			return err
		}

		isShort := func(ch delivery.Channel) bool { return ch.Spec().Name == c.Channel.Name && ch.Spec().Short }

		for _, it := range c.items {
			it.lockedChannel = s.Preferences.Catalogue().Locks(it.Kind, it.Channel.Name)

			if it.required && slices.ContainsFunc(s.Channels, isShort) {
				it.Alone = true
				it.Ordered = true
			}
		}
	}

	for _, load := range []func(context.Context, []*Item) error{s.loadStopped, s.loadDiscards, s.loadAudience, s.loadRecipient} {
		items := neededItems(candidates...)
		if len(items) == 0 {
			return nil
		}

		if err := load(ctx, items); err != nil {
			return err
		}
	}

	if err := s.loadRecentMessages(ctx, candidates); err != nil {
		return err
	}

	if err := s.loadWorkspaces(ctx, candidates); err != nil {
		return err
	}

	for _, c := range candidates {
		if err := s.loadForgotten(ctx, c); err != nil {
			return err
		}

		if err := s.loadOrder(ctx, c); err != nil {
			return err
		}
	}

	return nil
}

// neededItems returns the items that have no reason to be skipped so far. It leaves out every candidate whose due items
// are all skipped.
func neededItems(candidates ...*Candidate) []*Item {
	var items []*Item
	for _, c := range candidates {
		if !slices.ContainsFunc(c.items, func(it *Item) bool { return it.due && it.needed() }) {
			continue
		}

		for _, it := range c.items {
			if it.needed() {
				items = append(items, it)
			}
		}
	}

	return items
}

// loadServed checks that some node has the channel configured. It does not check a digest or a webhook's retry, because
// the channel has already accepted those messages.
func (s *FactLoader) loadServed(ctx context.Context, c *Candidate) error {
	items := neededItems(c)
	if len(items) == 0 || c.Trigger == WindowCloses || c.Trigger == OutboxRetry {
		return nil
	}

	served, err := s.Served(ctx, c.Channel.Name)
	for _, it := range items {
		it.Unserved = !served
	}

	return err
}

// loadDiscards marks the items whose pending messages the operator has discarded. A discard never applies to a resent
// item. If one event of a group is resent, a discard still applies to the other events that the message would show.
func (s *FactLoader) loadDiscards(ctx context.Context, items []*Item) (err error) {
	for _, it := range items {
		if s.Discarded == nil || (it.Resend != 0 && it.due) {
			continue
		}

		it.Discarded, err = s.Discarded(ctx, it.Frame, it.isLockedEmail())
		if err != nil {
			return err
		}
	}

	return nil
}

// Discards reports whether the operator has discarded the messages of a stored notification on a channel.
func (s *FactLoader) Discards(ctx context.Context, frame string, channel via.Spec) (bool, error) {
	it := &Item{Channel: channel, Frame: frame}
	it.lockedChannel = s.Preferences.Catalogue().Locks(notify.LabelsOf(frame).Kind, channel.Name)

	err := s.loadDiscards(ctx, []*Item{it})

	return it.Discarded, err
}

// loadForgotten handles a large group, which has dropped its oldest events and only counts them. It works out how many
// of those events the operator has discarded, so that the message does not count them.
func (s *FactLoader) loadForgotten(ctx context.Context, c *Candidate) (failed error) {
	if s.Discarded == nil || c.Trigger == Resent || c.group == nil || c.group.Forgotten == 0 {
		return nil
	}

	c.discarded = inbox.DiscardedEvents{Forgotten: map[string]int{}}
	counted := map[string]bool{}

	for _, it := range c.items {
		if it.Discarded {
			c.discarded.Held = append(c.discarded.Held, it.Event)
		}
		if counted[it.Kind] || (!it.Discarded && !it.needed()) {
			continue
		}
		counted[it.Kind] = true

		n := c.group.CountForgotten(it.Kind, func(published int64) bool {
			discarded, err := s.Discarded(ctx, sendcontrol.FrameAt(it.Labels, published), it.isLockedEmail())
			failed = cmp.Or(failed, err)

			return discarded
		})
		if n > 0 {
			c.discarded.Forgotten[it.Kind] = n
		}
	}

	return failed
}

func (s *FactLoader) loadAudience(ctx context.Context, items []*Item) (err error) {
	reaches := map[string]bool{"": true}

	for _, it := range items {
		if strings.Contains(it.Frame, `"broadcast":`) {
			// Ignore a damaged frame here. The channel reports it when it sends the message.
			content, _ := delivery.Message{Frame: it.Frame}.Content()
			it.Broadcast = content.Broadcast
		}
		if s.InAudience == nil {
			continue
		}

		if _, known := reaches[it.Broadcast]; !known {
			reaches[it.Broadcast], err = s.InAudience(ctx, it.UserID, it.Broadcast)
		}
		if err != nil {
			return err
		}

		it.LeftTopic = !reaches[it.Broadcast]
	}

	return nil
}

func (s *FactLoader) loadRecipient(ctx context.Context, items []*Item) error {
	// The app may be slow, so ask it before reading what is stored.
	recipient := s.FetchRecipient(ctx, items[0].UserID)
	if err := ctx.Err(); err != nil {
		return err
	}

	labels := make([]notify.Labels, len(items))
	for i, it := range items {
		labels[i] = it.Labels
	}

	// Daily and weekly digests need the contact too, for its time zone.
	needsContact := func(it *Item) bool { return it.Channel.StoredAddress || it.Channel.Scheduled }

	choice, contact, err := s.Preferences.ReadUser(ctx, items[0].UserID, slices.ContainsFunc(items, needsContact), labels...)
	// The days on which the user pauses email also depend on the contact's time zone.
	if err == nil && len(choice.PausedDays) > 0 && !slices.ContainsFunc(items, needsContact) {
		choice, contact, err = s.Preferences.ReadUser(ctx, items[0].UserID, true, labels...)
	}
	if err != nil {
		return err
	}

	recipient.Choice = &choice
	recipient.Contact = contact
	recipient.Retention = s.Inbox.Retention()
	recipient.Kept = s.KeptFor()

	if len(choice.PausedDays) > 0 || slices.ContainsFunc(items, needsContact) {
		s.LoadZone(ctx, items[0].UserID, recipient)
	}

	now := choice.Now()
	if time.Since(now).Abs() < 2*time.Second { // Redis's time has only whole seconds, so prefer ours if the clocks agree
		now = time.Now()
	}
	recipient.read = cmp.Or(now, time.Now()) // the zero Choice has no clock

	kinds := s.Preferences.Catalogue()
	for _, it := range items {
		it.locked = kinds.Locks(it.Kind, it.Channel.Name) || kinds.Locks(it.Kind, recipients.Inbox)
		it.applyPreferences(recipient)
		it.ends = recipients.EndOf(it.ID, it.Receipt.TTL, recipient.Retention, now)
		it.NoReceiver = s.NoReceiver != nil && s.NoReceiver(ctx, it.Channel.Name)
	}

	return nil
}

// IsOld reports whether a notification is in the last quarter of the time for which it is kept, or past that time.
func (s *FactLoader) IsOld(id notify.ID) bool {
	return time.Since(time.UnixMilli(int64(id))) > s.OldAge()
}

// OldAge returns the age from which IsOld is true.
func (s *FactLoader) OldAge() time.Duration { return s.KeptFor() / 4 * 3 }

// KeptFor returns how long notifications are kept now.
func (s *FactLoader) KeptFor() time.Duration {
	if s.Kept == nil {
		return s.Inbox.Retention()
	}

	return s.Kept()
}

// loadWorkspaces finds out which candidates belong to a registered workspace, because each such workspace gets separate
// digests. On a custom channel, every workspace does. It looks up only the candidates that may join a digest
// window. All events of a group have the same workspace.
func (s *FactLoader) loadWorkspaces(ctx context.Context, candidates []*Candidate) error {
	names := map[string]string{"": ""}

	for _, c := range candidates {
		mayJoin := func(it *Item) bool {
			collected := c.Trigger == EntryDue && (c.Entry.Digest > 0 || it.schedulePeriod() > 0 || c.Channel.QuietDigest)
			mayBeHeld := it.Recipient != nil && (it.Recipient.Choice.HasPause() || c.State.Pause != digests.NoPause)

			return it.Recipient != nil && (collected || mayBeHeld || it.AwaitsApp || c.mayFlood(len(candidates)-1))
		}

		i := slices.IndexFunc(c.items, mayJoin)
		if i < 0 || s.Workspaces == nil {
			continue
		}

		id := c.items[i].Labels.Workspace
		if c.Channel.Custom {
			c.workspace = id
			continue
		}

		if _, known := names[id]; !known {
			registered, err := s.Workspaces.Get(ctx, id)
			if err != nil {
				return err
			}
			names[id] = registered.Name
		}

		if names[id] != "" {
			c.workspace = id
		}
	}

	return nil
}
