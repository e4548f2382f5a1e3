package sendpolicy

import (
	"context"
	"errors"
	"fmt"
	"slices"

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

// Pending calls visit for each of the candidate's items that may still get a message. It ignores preferences and
// addresses, which can change until then. reached names the receivers that have the item's message already.
func (s *FactLoader) Pending(ctx context.Context, c *Candidate, visit func(it *Item, reached []string)) error {
	items := slices.DeleteFunc(slices.Clone(c.items), func(it *Item) bool { return !it.needed() })
	for _, it := range items {
		it.lockedChannel = s.Preferences.Catalogue().Locks(it.Kind, it.Channel.Name)
	}

	err := errors.Join(s.loadStopped(ctx, items), s.loadDiscards(ctx, items))
	if err != nil {
		return err
	}

	for _, it := range items {
		isAwaited := it.due || it.pending
		if c.Trigger == Resent { // it only shows a group's other events
			isAwaited = it.ID == c.ID
		}

		if isAwaited && it.needed() {
			visit(it, c.reached(it))
		}
	}

	return nil
}

func (c *Candidate) reached(it *Item) (receivers []string) {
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

	return receivers
}
