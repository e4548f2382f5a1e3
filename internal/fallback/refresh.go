package fallback

import (
	"context"
	"fmt"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/queue/delayed"
)

// Refresh checks a message again that a queued channel has stored, and returns it as it is now. ok is false
// if it must not be sent any more. eventID is the message's EventID, and frame its Frame.
//
// An ack alone no longer cancels a single message. After an error the channel must try again later.
func (f *Fallback) Refresh(ctx context.Context, name, userID, eventID, frame string) (m delivery.Message, ok bool, err error) {
	ch := named(f.channels, name)
	if ch == nil {
		return m, false, fmt.Errorf("fallback: there is no channel %q", name)
	}
	window, isDigest := delivery.ParseDigestID(eventID)
	s := f.newSummary(delayed.Entry{UserID: userID}, ch, 0)
	if isDigest {
		s.window, s.repeats = window, true
		err = s.gather(ctx, nil)
	} else {
		id, _ := delivery.ParseEventID(eventID)
		err = s.gatherOne(ctx, id, delivery.ResendOf(eventID), frame)
	}
	if err != nil {
		return m, false, err
	}
	for _, it := range s.skipped {
		if isDigest {
			f.dropped.Set(droppedKey(name, userID, it.ID), true)
		}
	}
	if f.recordSkipped(ctx, s.skipped, everyReceiver); len(s.items) == 0 {
		return m, false, nil
	}

	slices.SortFunc(s.items, sendpolicy.NewestFirst)

	if err := s.claimStored(ctx); err != nil {
		return m, false, err
	}

	if !isDigest && s.items[0].Waiter != nil {
		f.followed.Set(headKey(name, userID, eventID, 0), delivery.EventID(userID, s.items[0].ID))
	}

	for _, v := range s.items {
		if v.Group != nil {
			f.noteLeftOutHead(v, eventID)
		}
	}

	return s.content(), true, nil
}

// noteLeftOutHead tells Tried whether an attempt leaves out the event that led a group when its message was stored.
func (f *Fallback) noteLeftOutHead(v *sendpolicy.Verdict, eventID string) {
	head, single := delivery.ParseEventID(eventID)
	if !single {
		_, head = v.Group.Plans.LastSent(digestHeadChannel(v.Channel.Name))
	}

	recalled := single && v.Group.Forgotten == 0 && v.Group.Event(head) == nil
	leftOut := slices.ContainsFunc(v.LeftOut, func(it *sendpolicy.Item) bool { return it.ID == head })

	f.dropped.Set(headKey(v.Channel.Name, v.UserID, eventID, head), recalled || leftOut)
}

// droppedFor is longer than an attempt takes from Refresh to Tried.
const droppedFor = 10 * time.Minute

// droppedKey does not contain the user's id, which must not outlast an erasure.
func droppedKey(channel, userID string, id notify.ID) string {
	return delivery.Fingerprint(userID, fmt.Sprint(channel, " ", id))
}

// headKey is droppedKey for the event that leads a group in a message. If head is 0, it is for the whole message.
func headKey(channel, userID, eventID string, head notify.ID) string {
	return droppedKey(channel+" "+eventID, userID, head)
}

// gatherOne is gather for a single notification, or for the events of a group that its message was about.
func (s *summary) gatherOne(ctx context.Context, id notify.ID, resend int64, frame string) error {
	scope := sendpolicy.DecisionScope{Trigger: sendpolicy.OutboxRetry, UserID: s.entry.UserID, ID: id}
	scope.Entry.Unless = notify.FallbackRead
	scope.Entry.Resend = resend

	if resend == 0 {
		scope.Entry.Series = delivery.SeriesOf(frame)
	}

	var group *inbox.Group
	if sendpolicy.InGroup(frame) && resend == 0 {
		g, err := s.f.groupOf(ctx, scope.UserID, id, frame)
		if err != nil {
			return err
		}
		if g.ID != 0 {
			group = g
		}
	}

	cases, err := s.f.sources.EntryCandidates(ctx, scope, group, s.ch.Spec)
	if err != nil {
		return err
	}

	return s.add(ctx, cases)
}

// groupOf returns the group that has had an event, also if it has forgotten or recalled that one.
func (f *Fallback) groupOf(ctx context.Context, userID string, id notify.ID, frame string) (*inbox.Group, error) {
	content, _ := delivery.Message{Frame: frame}.Content()
	for {
		g, err := f.boxes.Group(ctx, userID, id)
		if err != nil || g.ID != 0 {
			return g, err
		}

		newest, err := f.windows.Newest(ctx, userID, content.CollapseKey, id)
		if err != nil || newest <= id {
			return g, err
		}
		id = newest // it too may be replaced before it is read
	}
}
