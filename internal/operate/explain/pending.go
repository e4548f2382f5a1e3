package explain

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// This file finds a user's pending fallbacks (the emails, push notifications and webhooks that follow a notification),
// and asks package sendpolicy to predict what will happen to them. A fallback moves from a delayed queue to a digest
// window, and then to its channel's queue. Finally, its outcome is recorded in the notification's receipt and in the
// user's journal. Those places are read in the same order, so that a fallback that moves on between two reads is still
// found.

// searchedNewest limits the search for fallbacks that are not due yet: each request searches for the fallbacks of this
// many of the user's newest notifications.
const searchedNewest = 200

// findNewest searches for the pending fallbacks of the user's newest notifications. Those fallbacks can affect what
// happens to the notifications that the request asks about.
func (e *Explainer) findNewest(ctx context.Context, f *facts) error {
	log, err := e.Broker.Boxes().StoredBefore(ctx, f.userID, notify.MaxID, searchedNewest, listed*pageBytes)
	if err != nil {
		return err
	}

	f.searchedAll = !log.Full
	published := map[notify.ID]int64{}

	for _, m := range log.Entries {
		if time.Since(time.UnixMilli(int64(m.ID))) > notify.MaxFallback {
			f.searchedAll = true
			break
		}

		group := &inbox.Group{}
		if sendpolicy.InGroup(m.JSON) {
			group, err = e.Broker.Boxes().Group(ctx, f.userID, m.ID)
		}
		if err != nil {
			return err
		}

		series, err := e.seriesOf(ctx, f.userID, m.JSON, m.ID)
		if err != nil {
			return err
		}

		if series != nil {
			f.seriesFirst[m.ID] = series.First
		}

		at, _ := notify.PublishedAt(m.JSON)
		f.addPlanners(published, m.ID, at, group)
	}

	err = e.findPlans(ctx, f, published)

	// Count at most half of the search timeout as used, because the request may still need to search for the fallbacks
	// of an older notification.
	f.searchTime = min(f.searchTime, search/2)

	return err
}

// addPlanners adds to the map published the notifications whose entries in the fallback queue are needed to explain the
// notification id. These are id itself, and the events of its group that have added an entry to that queue (the group's
// planners). Each is mapped to its publish time. Notifications whose entries were already searched for are left out.
// The argument at is the publish time of id in Unix ms, or 0 if that is unknown.
func (f *facts) addPlanners(published map[notify.ID]int64, id notify.ID, at int64, group *inbox.Group) {
	for _, planner := range group.Plans.Planners {
		f.origins[planner] = group.Plans.Origin
	}

	for _, planner := range append([]notify.ID{id}, group.Plans.Planners...) {
		if !f.searched[planner] {
			published[planner] = min(int64(planner), cmp.Or(at, int64(id)))
		}
	}
}

// findPlans searches the delayed queues for the fallbacks of the notifications in published, and updates f.forecasts.
// published maps each notification to its publish time in Unix ms.
func (e *Explainer) findPlans(ctx context.Context, f *facts, published map[notify.ID]int64) error {
	// Queue entries are found by the time at which they were added. Start the search a little early, because a publish
	// time may have been taken from a notification's ID, which can be later than the real time.
	before := time.Second
	after := time.Duration(0)
	if redisx.Clustered(e.Redis) {
		// On a Redis Cluster, the queue entry is added before the notification is stored, and its time may come from
		// another server's clock. So search a wider span.
		before = inbox.PublishTime
		after = time.Second
	}

	var spans []delayed.Span
	for id, at := range published {
		if !f.searched[id] {
			f.searched[id] = true
			from := min(at, int64(cmp.Or(f.seriesFirst[id], id)))
			spans = append(spans, delayed.Span{From: from - before.Milliseconds(), To: at + after.Milliseconds()})
		}
	}
	if len(spans) == 0 && f.forecasts != nil {
		return nil
	}

	clear(f.readAhead) // receipts must be read after the queues

	known := len(f.planned)
	e.searchQueues(ctx, f, spans)

	if len(f.planned) > known || f.forecasts == nil {
		if err := e.forecast(ctx, f); err != nil {
			return err
		}
	}

	return e.readJournal(ctx, f)
}

func (e *Explainer) searchQueues(ctx context.Context, f *facts, spans []delayed.Span) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, search-f.searchTime)
	defer cancel()

	keys := broker.Fallbacks(e.Keys)
	for _, lane := range via.Lanes {
		entries, err := keys.In(lane).Find(ctx, e.Redis, f.userID, spans)
		f.incomplete = f.incomplete || err != nil

		f.planned = append(f.planned, entries...)
	}

	compare := func(a, b delayed.Entry) int {
		return cmp.Or(cmp.Compare(a.Added, b.Added), cmp.Compare(a.Text, b.Text))
	}
	slices.SortFunc(f.planned, compare)
	f.planned = slices.CompactFunc(f.planned, func(a, b delayed.Entry) bool { return compare(a, b) == 0 })

	f.searchTime += time.Since(began)
}

// forecast predicts what will happen to the user's pending messages, and stores the result in f.forecasts. A message
// that moves on between two reads is found twice. Its later stage is the one that counts, so the later stages are
// passed to Forecast first.
func (e *Explainer) forecast(ctx context.Context, f *facts) error {
	planned, err := e.pendingEntries(ctx, f, e.thinSeries(ctx, f, f.planned, sendpolicy.EntryDue), sendpolicy.EntryDue)
	if err != nil {
		return err
	}

	windows, err := e.pendingWindows(ctx, f)
	if err != nil {
		return err
	}

	within, cancel := context.WithTimeout(ctx, search) // the queues may be on a shard that is down
	defer cancel()

	entries, err := delivery.Waiting(within, e.Redis, e.Keys, f.userID)
	f.incomplete = f.incomplete || err != nil || len(entries) >= delivery.MaxWaiting

	slices.SortStableFunc(entries, func(a, b delayed.Entry) int { // the order in which they will be sent
		return cmp.Or(cmp.Compare(a.Added, b.Added), cmp.Compare(a.Text, b.Text))
	})

	waiting, err := e.pendingEntries(ctx, f, e.thinSeries(ctx, f, entries, sendpolicy.EntryTurn), sendpolicy.EntryTurn)
	if err != nil {
		return err
	}

	f.forecasts, err = e.factLoader(f).Forecast(ctx, f.choice.Now(), slices.Concat(waiting, windows, planned)...)

	return err
}

func (e *Explainer) pendingEntries(ctx context.Context, f *facts, entries []delayed.Entry, trigger sendpolicy.Trigger) ([]*sendpolicy.PendingMessage, error) {
	var pending []*sendpolicy.PendingMessage

	for _, stored := range entries {
		entry, ok := sendpolicy.ParseEntry(stored.Text)
		if !ok {
			// Skip the queue entries that are not fallbacks, such as a digest's timer.
			continue
		}

		id, err := e.Broker.FallbackID(ctx, stored, entry.Reference)
		if id == 0 {
			f.incomplete = f.incomplete || (err != nil && !errors.Is(err, broker.ErrNotYet))
			continue
		}

		candidates, err := e.entryCandidates(ctx, f, sendpolicy.DecisionScope{Trigger: trigger, UserID: f.userID, Entry: entry, ID: id})
		if err != nil {
			return nil, err
		}

		for _, c := range candidates {
			m := &sendpolicy.PendingMessage{Candidates: []*sendpolicy.Candidate{c}}
			if trigger == sendpolicy.EntryDue {
				m.Due = time.UnixMilli(stored.Added).Add(entry.After)
			}
			pending = append(pending, m)
		}
	}

	return pending, nil
}

func (e *Explainer) entryCandidates(ctx context.Context, f *facts, scope sendpolicy.DecisionScope) (_ []*sendpolicy.Candidate, err error) {
	var group *inbox.Group
	if scope.Entry.Grouped {
		group, err = e.Broker.Boxes().Group(ctx, f.userID, cmp.Or(f.origins[scope.ID], scope.ID))
	}
	if err != nil {
		return nil, err
	}

	var channels []via.Spec
	for _, name := range scope.Entry.Via {
		channels = append(channels, via.Of(name))
	}

	return e.factLoader(f).EntryCandidates(ctx, scope, group, channels...)
}

func (e *Explainer) pendingWindows(ctx context.Context, f *facts) (pending []*sendpolicy.PendingMessage, _ error) {
	if e.Digests == nil {
		return nil, nil
	}

	windows, err := e.Digests.Live(ctx, f.userID)
	for _, w := range windows {
		members, err := e.Digests.Members(ctx, w.Window)
		if err != nil {
			return nil, err
		}

		candidates, err := e.factLoader(f).WindowCandidates(ctx, sendpolicy.DecisionScope{UserID: f.userID, Channel: via.Of(w.Channel), Window: w.ID}, members, w.Groups)
		if err != nil {
			return nil, err
		}

		pending = append(pending, &sendpolicy.PendingMessage{Candidates: candidates, Window: w})
	}

	return pending, err
}

// forecastStored predicts what will happen to a message that is recorded as waiting, but was found in no queue and no
// digest window. An example is a webhook that waits in the webhook outbox.
func (e *Explainer) forecastStored(ctx context.Context, f *facts, t *trail, channel string) (sendpolicy.Forecast, error) {
	unless, err := e.storedUnless(ctx, f, t, channel)
	if err != nil {
		return sendpolicy.Forecast{}, err
	}

	scope := sendpolicy.DecisionScope{Trigger: sendpolicy.EntryTurn, UserID: f.userID, Channel: via.Of(channel), ID: t.id}
	scope.Entry.Unless = unless
	scope.Entry.Urgency = notify.UrgencyOf(t.JSON)

	m := &sendpolicy.PendingMessage{Candidates: []*sendpolicy.Candidate{scope.Single(t.Notification, t.gone == "")}}
	forecasts, err := e.factLoader(f).Forecast(ctx, f.choice.Now(), m)

	return forecasts[t.id][channel], err
}

// storedUnless returns the condition, such as "read", under which a waiting message would still be canceled. It is for
// the messages that forecastStored handles, which have no queue entry to read the condition from.
func (e *Explainer) storedUnless(ctx context.Context, f *facts, t *trail, channel string) (string, error) {
	_, resent := t.resends[channel]
	if resent || e.Digests == nil {
		return notify.FallbackRead, nil
	}

	event := t.event()
	switch {
	case event != nil && event.Window(channel) >= firstID:
		// The event has joined a digest window, which may have closed. The comparison with firstID rules out a sendpolicy.OutboxMark, which is
		// stored in the same field as a window's ID, but is always lower.
		return event.UnlessVia(channel), nil
	case event != nil && event.Planner != 0:
		return sendpolicy.WithoutAcks(event.UnlessVia(channel)), nil
	}

	_, member, err := e.Digests.WindowOf(ctx, f.userID, channel, t.id)
	entry, _ := sendpolicy.ParseEntry(member.Code)
	if member.Origin() != 0 {
		return notify.FallbackRead, err
	}

	return cmp.Or(entry.Unless, sendpolicy.StoredUnless(t.Notification, channel)), err
}

func (e *Explainer) factLoader(f *facts) *sendpolicy.FactLoader {
	s := &sendpolicy.FactLoader{
		Inbox: e.Broker.Boxes(), Preferences: e.Broker.Preferences(), Workspaces: e.Workspaces, Flood: e.Flood,
		Kept: e.Kept, LogLength: e.LogLength, QuietSummary: e.QuietSummary, Channels: e.Channels, Windows: e.Digests,
		Served: func(ctx context.Context, name string) (bool, error) {
			return !e.channelFacts(ctx, f, name).unserved, nil
		},
		NoReceiver: func(ctx context.Context, name string) bool { return e.channelFacts(ctx, f, name).noReceiver },
	}
	if e.Preferences != nil && e.Digests != nil {
		s.Fetch = f.fetch
	}
	if e.Sending != nil {
		s.Discarded = e.Sending.Discarded
		s.Stops = e.Sending
	}
	if e.Broadcasts != nil {
		s.InAudience = e.Broadcasts.Reaches
	}

	return s
}
