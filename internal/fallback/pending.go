package fallback

import (
	"context"
	"slices"

	"herald/internal/delivery"
	"herald/internal/delivery/unsent"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
)

// Lister lists the messages that are still to be sent, wherever they wait. Listing changes nothing.
type Lister struct {
	f     *Fallback
	visit unsent.Visit
}

// NewLister returns a Lister. It adds the custom channels that f lacks, because a command rarely has the gateways'
// settings. So f must not be running.
func (f *Fallback) NewLister(ctx context.Context, visit unsent.Visit) (*Lister, error) {
	unknown, err := delivery.UnknownChannels(ctx, f.rdb, f.keys)

	for _, name := range unknown {
		if named(f.channels, name) == nil {
			queue := delivery.NewQueue(f.rdb, via.Of(name), nil, nil, delivery.QueueOptions{Keys: f.keys, Budget: f.budget})
			f.channels = append(f.channels, &channel{Spec: via.Of(name), queue: queue})
		}
	}

	return &Lister{f, visit}, err
}

// Queued lists the messages that wait for their fallback's delay, for their turn or for a retry.
func (l *Lister) Queued(ctx context.Context) error {
	list := func(e delayed.Entry) error { return unsent.SkipDamage(l.entry(ctx, e)) }

	keys := broker.Fallbacks(l.f.keys)
	for _, lane := range via.Lanes {
		err := keys.In(lane).Each(ctx, l.f.rdb, list)
		if err != nil {
			return err
		}
	}

	for _, ch := range l.f.channels {
		err := ch.queue.Each(ctx, list)
		if err != nil {
			return err
		}
	}

	return nil
}

// Postponed lists the messages in one of a user's keys that delivery.Partition.PostponedKey names.
func (l *Lister) Postponed(ctx context.Context, userID, key string) error {
	return delayed.EachInRange(ctx, l.f.rdb.ZRange, key, func(member string) error {
		_, it := delivery.ParsePostponed(userID, member)

		return l.entry(ctx, it.Entry)
	})
}

// Digested lists the messages in a user's digest windows.
func (l *Lister) Digested(ctx context.Context, userID string) error {
	windows, err := l.f.windows.Live(ctx, userID)

	for _, w := range windows {
		s := l.summary(userID, w.Channel)
		if s.ch == nil || err != nil {
			continue
		}

		s.window = w.ID
		s.state = w.State
		s.repeats = w.Waiting != nil && !slices.Equal(w.Waiting, everyReceiver)
		err = s.gather(ctx, w.Groups)
	}

	return err
}

// Stored lists what a message is about that a queued channel has stored. The arguments are those of Refresh.
func (l *Lister) Stored(ctx context.Context, channel, userID, eventID, frame string) error {
	s := l.summary(userID, channel)

	id, isSingle := delivery.ParseEventID(eventID)
	if isSingle {
		return s.gatherOne(ctx, id, delivery.ResendOf(eventID), frame)
	}

	s.window, s.repeats = delivery.ParseDigestID(eventID)

	return s.gather(ctx, nil)
}

func (l *Lister) summary(userID, channel string) *summary {
	s := l.f.newSummary(delayed.Entry{UserID: userID}, named(l.f.channels, channel), 0)
	s.list = l.candidates

	return s
}

// entry ignores the timers of digests, because Digested finds their windows.
func (l *Lister) entry(ctx context.Context, e delayed.Entry) error {
	t, ok := newTask(e, l.f.channels)
	if !ok {
		return nil
	}

	e.Age = inbox.PublishTime // no publish is under way

	id, err := l.f.d.Broker.FallbackID(ctx, e, t.Reference)
	if err != nil || id == 0 {
		return err
	}

	var group *inbox.Group
	if t.Grouped {
		group, err = l.f.boxes.PlannedGroup(ctx, e.UserID, id)
	}

	if err != nil {
		return err
	}

	var specs []via.Spec
	for _, ch := range t.channels {
		specs = append(specs, ch.Spec)
	}

	scope := sendpolicy.DecisionScope{UserID: e.UserID, Entry: t.QueueEntry, ID: id}

	candidates, err := l.f.sources.EntryCandidates(ctx, scope, group, specs...)
	if err != nil {
		return err
	}

	return l.candidates(ctx, candidates)
}

func (l *Lister) candidates(ctx context.Context, candidates []*sendpolicy.Candidate) error {
	for _, c := range candidates {
		items, err := l.f.sources.Pending(ctx, c)
		if err != nil {
			return err
		}

		for _, it := range items {
			l.visit(unsent.Item{
				Kind: unsent.Message, UserID: it.UserID, ID: it.MessageName(), Progress: c.Progress(it),
				Created: max(int64(it.ID), it.Resend), Channel: it.Channel.Name, Failures: len(waitingReceivers(it)),
				Stop: func(ctx context.Context) error { return l.f.stop(ctx, it) },
			})
		}

		err = l.countedEvents(ctx, c, items)
		if err != nil {
			return err
		}
	}

	return nil
}

// countedEvents lists the events that a long group only counts, and that lie between its pending ones. A backup may
// still store them, and must not take them for sent.
func (l *Lister) countedEvents(ctx context.Context, c *sendpolicy.Candidate, pending []*sendpolicy.Item) error {
	if len(pending) < 2 || pending[0].Event.Recent { // only a group has several items
		return nil
	}

	oldest, newest := pending[0], pending[len(pending)-1]

	ids, err := l.f.boxes.CountedEvents(ctx, oldest.UserID, oldest.InboxID)
	for _, id := range ids {
		if oldest.Event.ID < id && id < newest.Event.ID {
			name := (&sendpolicy.Item{ID: id, Channel: oldest.Channel}).MessageName()
			l.visit(unsent.Item{Kind: unsent.Message, UserID: oldest.UserID, ID: name, Progress: c.Progress(oldest)})
		}
	}

	return err
}

// waitingReceivers returns the records of the receivers that wait for a retry. If there was no attempt, it returns one
// empty record, which stands for all receivers.
func waitingReceivers(it *sendpolicy.Item) (receivers []inbox.Delivery) {
	for _, d := range it.Receipt.Deliveries {
		if d.Via() == it.Channel.Name && d.Outcome == inbox.DeliveryWaiting {
			receivers = append(receivers, d)
		}
	}

	if receivers == nil {
		return []inbox.Delivery{{}}
	}

	return receivers
}

// stop records the failure first, so that no crash leaves a message stopped but unlisted.
func (f *Fallback) stop(ctx context.Context, it *sendpolicy.Item) error {
	err := f.d.WriteThrough(ctx, it.UserID, func() {
		for _, receiver := range waitingReceivers(it) {
			d := inbox.Delivery{Subscription: receiver.Subscription, Host: receiver.Host, Outcome: inbox.DeliveryGivenUp, Detail: delivery.StoppedByRepair}
			f.report(ctx, it.Channel.Name, it.UserID, it.ID, it.Resend, inbox.Record{Delivery: d}, nil)
		}
	})
	if err != nil {
		return err
	}

	return f.sources.Stops.Stop(ctx, it.UserID, it.MessageName(), f.boxes.Stored())
}
