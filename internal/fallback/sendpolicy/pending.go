package sendpolicy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"herald/internal/inbox"
)

// MessageName tells a user's messages apart. It stays the same while a message moves between queues and digests.
// Exports and package sendcontrol store it.
func (it *Item) MessageName() string {
	name := fmt.Sprint(it.Channel.Name, "/", int64(it.publishID()))
	if it.Resend != 0 {
		name += fmt.Sprint("/", it.Resend)
	}

	return name
}

// loadStopped marks the items whose messages the repair after a restore has stopped. A resend has a name of its own, so
// it is not affected.
func (s *FactLoader) loadStopped(ctx context.Context, items []*Item) (err error) {
	if s.Stops == nil {
		return nil
	}

	for _, it := range items {
		it.Stopped, err = s.Stops.Stopped(ctx, it.UserID, it.publishID(), it.MessageName())
		if err != nil {
			return err
		}
	}

	return nil
}

// Pending returns the candidate's items that may still get a message, oldest first. It ignores preferences and
// addresses, which can change until then.
func (s *FactLoader) Pending(ctx context.Context, c *Candidate) ([]*Item, error) {
	items := slices.DeleteFunc(slices.Clone(c.items), func(it *Item) bool { return !it.needed() })
	for _, it := range items {
		it.lockedChannel = s.Preferences.Catalogue().Locks(it.Kind, it.Channel.Name)
	}

	err := errors.Join(s.loadStopped(ctx, items), s.loadDiscards(ctx, items))
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(items, func(it *Item) bool {
		isAwaited := it.due || it.pending
		if c.Trigger == Resent { // a resend merely shows the group's other events
			isAwaited = it.ID == c.ID
		}

		return !isAwaited || !it.needed()
	}), nil
}

// Progress names the receivers that have an item's message already.
func (c *Candidate) Progress(it *Item) string {
	var receivers []string
	for _, d := range it.Receipt.Deliveries {
		if d.Via() == c.Channel.Name && d.Outcome == inbox.DeliverySent && d.At > it.Resend {
			receivers = append(receivers, "to "+d.Subscription)
		}
	}

	// A group's earlier events have no delivery records.
	if it.Event != nil && it.Resend == 0 && !c.Channel.Queued && !c.group.Owes(it.Event, c.Channel.Name) {
		receivers = append(receivers, "with its group")
	}

	slices.Sort(receivers)

	return strings.Join(receivers, ", ")
}
