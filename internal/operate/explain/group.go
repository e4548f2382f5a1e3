package explain

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/recipients"
)

// event returns the group's entry for the notification that t describes, or nil if no group stores the notification.
func (t *trail) event() *inbox.GroupEvent {
	if t.group == nil || t.group.Plans.Origin == 0 {
		return nil
	}

	return t.group.Event(t.id)
}

// resendAs returns the ID that a resend request must name for this notification to be sent, or 0 if no resend would
// send it. In a group, that is the newest event of the same kind, because resending it also sends the earlier events of
// that kind.
func (t *trail) resendAs() notify.ID {
	if t.gone != "" || ((t.Read || t.Archived) && !anySentAnyway(t.JSON)) {
		return 0
	}

	if event := t.event(); event != nil {
		for _, newest := range slices.Backward(t.group.Events) {
			if newest.Kind == event.Kind && !newest.Gone {
				return newest.ReceiptID
			}
		}
	}

	return t.id
}

// anySentAnyway reports whether any step of a frame's fallback is sent even if the user has read the notification.
func anySentAnyway(frame string) bool {
	return slices.ContainsFunc(via.Names(), func(channel string) bool { return notify.SentAnywayVia(frame, channel) })
}

// isLeftoverFromHeading reports whether a step looks pending although no message is pending for t's event. A message
// for a group is recorded under the ID of one of the group's events, called the head. The message may be sent for other
// events and leave the head out. In that case, the head's delivery record is never completed, and stays pending. This
// cannot happen on a channel with an outbox, because an outbox always records the result under the head's ID.
func (t *trail) isLeftoverFromHeading(channel string, s Step) bool {
	event := t.event()
	if event == nil || !event.Noted || t.group.Owes(event, channel) {
		return false
	}

	_, resent := t.resends[channel]
	_, forecast := t.forecasts[channel]

	return s.State == Pending && !resent && !forecast && !via.Of(channel).Queued
}

// dropInheritedSkips removes the skip decisions that t's event has inherited from a recalled event. When a group's
// newest event is recalled, the previous event takes over its ID, and with it the records stored under that ID. An
// event that had no fallback, or whose message is still pending, cannot have been skipped. So for such an event, a skip
// in t.notes must belong to the recalled event.
func (t *trail) dropInheritedSkips() {
	event := t.event()
	if event == nil || !event.Noted || event.ID == event.ReceiptID {
		return
	}

	for channel, note := range t.notes {
		_, resent := t.resends[channel]
		waits := note.Why == delivery.Queued || note.Why == delivery.QuietHours

		if !resent && !waits && (event.Planner == 0 || t.group.Owes(event, channel)) {
			delete(t.notes, channel)
		}
	}
}

// readJournal finds the newest decision for each channel (t.notes) and the newest outcome for each receiver
// (t.records). It takes them from the notification's delivery records and from the user's journal, which must be sorted
// newest first. If a message for the notification's group has shown the notification, that message's outcomes count
// too.
func (t *trail) readJournal(journal []history.Event) {
	own, shownIn := t.selectLines(journal)

	var shared []history.Event
	for _, line := range shownIn {
		shared = append(shared, sharedLines(journal, own, line)...)
	}

	// After a group's newest event is recalled, the previous event takes over its ID. Messages that were sent under
	// that ID since then were about the previous event, so drop their records.
	if reused, ok := reusedSince(own, t.id); ok && t.gone == Recalled {
		own = slices.DeleteFunc(own, func(line history.Event) bool { return !line.At.Before(reused) })
		t.Deliveries = slices.DeleteFunc(t.Deliveries, func(d inbox.Delivery) bool { return d.At >= reused.UnixMilli() })
	}

	lines := append(own, shared...)
	for i := range lines {
		lines[i].ID = t.id
	}

	t.sort(lines, t.id)
	t.dropInheritedSkips()
}

// selectLines returns two sets of lines from the user's journal. The first set, own, holds the lines about t's
// notification. The second, shownIn, holds a sendpolicy.AlsoShown line for each message of the notification's group
// that has shown the notification.
func (t *trail) selectLines(journal []history.Event) (own, shownIn []history.Event) {
	// After a group's newest event is recalled, the group's inbox item shows the previous event. That event then has
	// two IDs: its own, and the item's.
	eventID := t.id
	itemID := t.id
	if event := t.event(); event != nil {
		eventID = event.ID
		itemID = event.ReceiptID
	}

	for _, line := range journal {
		isOwn := line.ID == eventID || (line.ID == itemID && !t.isAboutRecalledEvent(journal, line))
		if isOwn && !isForOthers(line) {
			own = append(own, line)
		}

		if line.What == sendpolicy.AlsoShown && sendpolicy.LineIncludes(line, eventID) {
			shownIn = append(shownIn, line)
		}
	}

	return own, shownIn
}

// reusedSince returns the time at which the ID of a recalled event was first used for a message that showed a different
// event of the group.
func reusedSince(lines []history.Event, id notify.ID) (first time.Time, ok bool) {
	for _, line := range lines {
		isReused := line.ID == id && line.What == sendpolicy.AlsoShown && line.Kind == sendpolicy.KindRecalledHead
		if isReused && (!ok || line.At.Before(first)) {
			first = line.At
			ok = true
		}
	}

	return first, ok
}

// isAboutRecalledEvent reports whether a journal line is about a recalled event, and not about t's event. The two can
// be confused, because t's event has taken over the recalled event's ID. Skips of t's event are stored under its
// original ID, and not under the shared one. A delivery outcome under the shared ID normally belongs to t's event. The
// exception is when a sendpolicy.AlsoShown line says that the message was sent with the recalled event as its leading
// event.
func (t *trail) isAboutRecalledEvent(journal []history.Event, line history.Event) bool {
	removed := line.What == history.Channel && line.Why == delivery.Removed
	if removed || t.id == line.ID {
		return removed
	}

	// The variable before is true if the recalled event was the leading event of the last message before the journal
	// line. The variable after is true if it was the leading event of any message after that line.
	var before, after bool
	for _, shown := range slices.Backward(journal) {
		if shown.What != sendpolicy.AlsoShown || shown.ID != line.ID || shown.Ref != line.Ref {
			continue
		}

		headed := shown.Kind != sendpolicy.KindRecalledHead
		after = after || (headed && !shown.At.Before(line.At))

		if !shown.At.After(line.At) {
			before = headed
		}
	}

	if line.What != history.Channel {
		return before
	}

	waits := line.Why == delivery.Queued || line.Why == delivery.QuietHours
	_, resent := resendsOf(journal, line.ID)[line.Ref]

	return after || (!waits && !resent)
}

func isForOthers(line history.Event) bool {
	return line.What == history.Outcome && recordOf(line).Detail == sendpolicy.ForEarlierEvents
}

// Limit: A group does not store when an event was recalled. Suppose that a webhook is sent under another event's ID,
// and this event is recalled between two attempts. The timeline then shows the webhook's result for this event too,
// although the retry left it out.

// sharedLines returns the journal lines with the outcomes of a message that showed several events of a group, so that
// the caller can apply them to one of those events. The argument shown is the message's sendpolicy.AlsoShown line, and
// the argument own holds the journal lines of that one event. Outcomes are ignored if they were recorded after the
// event was skipped, or after another message was sent under the same ID.
func sharedLines(journal, own []history.Event, shown history.Event) (lines []history.Event) {
	onChannel := func(line history.Event) bool { return slices.Contains(strings.Split(line.Ref, "+"), shown.Ref) }

	if via.Of(shown.Ref).Queued {
		lines = append(lines, history.Event{At: shown.At, What: history.Channel, Ref: shown.Ref, Why: delivery.Queued})
	} else if !slices.ContainsFunc(own, onChannel) {
		// The event has no record on this channel, so the message was a resend that only quoted it as context.
		return nil
	}

	endsBefore := func(at time.Time, list []history.Event, ends func(history.Event) bool) bool {
		return slices.ContainsFunc(list, func(line history.Event) bool {
			return ends(line) && line.At.After(shown.At) && !line.At.After(at) && onChannel(line)
		})
	}
	resent := func(line history.Event) bool { return line.ID == shown.ID && line.Detail == delivery.ResendRequested }
	decided := func(line history.Event) bool { return line.What == history.Channel }

	accepted := func(line history.Event) bool {
		return line.ID == shown.ID && line.Ref == shown.Ref && line.Why == string(inbox.DeliverySent) && !line.At.Before(shown.At)
	}
	acceptedAgain := func(line history.Event) bool {
		return accepted(line) && slices.ContainsFunc(journal, func(first history.Event) bool { return accepted(first) && first.At.Before(line.At) })
	}

	// The mail server accepts an email only once, so a further AlsoShown line or acceptance must be about another email.
	mailedAgain := func(line history.Event) bool {
		return line.ID == shown.ID && shown.Ref == recipients.Email && (line.What == sendpolicy.AlsoShown || acceptedAgain(line))
	}
	superseded := func(line history.Event) bool { return resent(line) || mailedAgain(line) }

	for _, line := range journal {
		ofMessage := line.What == history.Outcome && line.ID == shown.ID && line.Ref == shown.Ref && !line.At.Before(shown.At)
		if ofMessage && !endsBefore(line.At, journal, superseded) && !endsBefore(line.At, own, decided) {
			// The marker ForEarlierEvents hides an outcome in the timeline of the group's newest event. The outcome
			// does apply to the event that is being explained, so remove the marker.
			line.Detail = strings.Replace(line.Detail, sendpolicy.ForEarlierEvents, "", 1)
			lines = append(lines, line)
		}
	}

	return lines
}

// wasRecalledFromGroup reports whether the event id was recalled from its group. That is certain if the group marks the
// event as recalled. It is also certain if the group lacks the event, and has never dropped old events to save space.
// by is the event that replaced this one as the group's inbox item.
func (e *Explainer) wasRecalledFromGroup(ctx context.Context, f *facts, id, by notify.ID) (bool, error) {
	g, err := e.groupAfter(ctx, f, by, maxReplacements)
	if err != nil || g.Plans.Origin == 0 || g.Plans.Origin > id {
		return false, err
	}

	event := g.Event(id)

	return (event == nil && g.Forgotten == 0) || (event != nil && event.Withdrawn), nil
}

// groupAfter returns the group that contains an event. If the event was replaced, it follows the chain of replacements,
// for at most the given number of lookups.
func (e *Explainer) groupAfter(ctx context.Context, f *facts, id notify.ID, lookups int) (*inbox.Group, error) {
	if g, known := f.groups[id]; known {
		return g, nil
	}

	g, err := e.Broker.Boxes().Group(ctx, f.userID, id)
	if err != nil {
		return nil, err
	}

	if g.ID == 0 && lookups > 0 {
		absent, err := e.Broker.Boxes().Absence(ctx, f.userID, id)
		f.lastGoneAt[id] = absent.At
		if absent.Why == inbox.Trimmed || absent.Why == inbox.Outlived || absent.Why == inbox.Evicted { // these have no time
			f.lastGoneAt[id] = f.choice.Now().Add(time.Second)
		}

		if err == nil && absent.Why == inbox.Replaced {
			g, err = e.groupAfter(ctx, f, absent.By, lookups-1)
			f.lastGoneAt[id] = f.lastGoneAt[absent.By]
		}
		if err != nil {
			return nil, err
		}
	}
	f.groups[id] = g

	return g, nil
}

// event explains the event for which a publish request returned id. The result is the same as that of
// Explainer.notification, unless the event was recalled from its group. The group's inbox item may then keep the ID
// while it shows an earlier event, and Explainer.notification describes that inbox item.
func (e *Explainer) event(ctx context.Context, f *facts, id notify.ID) (Answer, error) {
	item, err := e.notification(ctx, f, id)
	if err != nil || item.shows == 0 {
		return item, err
	}

	a := Answer{UserID: f.userID, ID: id, At: time.UnixMilli(int64(id)), Workspace: item.Workspace, About: item.About, Group: item.Group}
	a = a.because(Recalled, "A backend recalled it from its group.")
	a = a.noting(fmt.Sprintf("The inbox item with its id now shows the notification %d.", item.shows))

	a.Channels, _, err = e.channels(ctx, f, &trail{id: id, gone: Recalled})
	if err != nil {
		return a, err
	}

	// Every message that shows an event is recorded in the user's journal. So if the journal goes back to the time when
	// the event was published, and has no record for a channel, the event was never sent on that channel. Report it as
	// skipped because of the recall.
	for channel := range *item.Channels {
		if _, known := (*a.Channels)[channel]; !known && a.At.After(f.journalSince) {
			(*a.Channels)[channel] = skipped(channel, time.Time{}, string(Recalled), "")
		}
	}

	return a, nil
}
