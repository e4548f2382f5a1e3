package fallback

import (
	"cmp"
	"context"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// Survey describes the messages that wait in a channel's queue, which all nodes share.
type Survey struct {
	Waiting int64         // all messages, including resends and messages that wait for a retry
	Oldest  time.Duration // how long the oldest waiting message has been ready to send
	Flows   []FlowSurvey  // by source, largest first; if there are many, small ones may be missing
}

// FlowSurvey describes the waiting messages of one source, that is, of one workspace and kind.
type FlowSurvey struct {
	Workspace, Kind string // "" if the notifications have none
	Digest          bool   // the messages are the workspace's digests
	Waiting         int64
	Oldest, Newest  time.Time // when the first and the last message were stored

	first *delayed.Entry
}

// Survey describes a channel's queue. It fails with redisx.ErrUnavailable, and panics for an unknown channel.
func (f *Fallback) Survey(ctx context.Context, channel string) (s Survey, err error) {
	queue := named(f.channels, channel).queue

	s.Waiting, err = queue.Count(ctx)
	if err != nil || s.Waiting == 0 {
		return s, err
	}

	backlogs, err := queue.Backlogs(ctx)
	if err != nil {
		return s, err
	}

	sources := map[delivery.Source]FlowSurvey{}
	for _, backlog := range backlogs {
		// If the queue entry is a digest's timer, ParseEntry fails and leaves entry.After at zero.
		entry, _ := sendpolicy.ParseEntry(backlog.Oldest.Text)
		held := max(entry.After, time.Duration(backlog.Ready-backlog.Oldest.Added)*time.Millisecond)
		s.Oldest = max(s.Oldest, backlog.Oldest.Age-held)

		if backlog.Source != nil {
			sources[*backlog.Source] = sources[*backlog.Source].with(backlog)
		}
	}

	for _, source := range sources {
		s.Flows = append(s.Flows, source)
	}

	slices.SortFunc(s.Flows, func(a, b FlowSurvey) int {
		return cmp.Or(cmp.Compare(b.Waiting, a.Waiting), cmp.Compare(a.Workspace, b.Workspace), cmp.Compare(a.Kind, b.Kind))
	})

	return s, nil
}

func (s FlowSurvey) with(backlog delivery.SourceBacklog) FlowSurvey {
	s.Workspace = backlog.Source.Workspace
	s.Kind = backlog.Source.Kind
	s.Digest = backlog.Source.Digest
	s.Waiting += backlog.Waiting

	if added := time.UnixMilli(backlog.Oldest.Added); s.Oldest.IsZero() || added.Before(s.Oldest) {
		s.Oldest = added
		s.first = &backlog.Oldest
	}
	if added := time.UnixMilli(backlog.Newest.Added); added.After(s.Newest) {
		s.Newest = added
	}

	return s
}

// Since returns when the oldest queued message of a source was published. A discard selects messages by this publish
// time. The publish time can be earlier than s.Oldest, because each user's copy of a broadcast is stored some time
// after the broadcast is published. If the notification cannot be read, Since returns s.Oldest.
func (f *Fallback) Since(ctx context.Context, s FlowSurvey) time.Time {
	if s.first == nil {
		return s.Oldest
	}

	entry, _ := sendpolicy.ParseEntry(s.first.Text)
	// FallbackID can fail only if it has to look up the notification's ID in Redis. An entry that has reached a
	// channel's queue needs no such lookup.
	id, _ := f.d.Broker.FallbackID(ctx, *s.first, entry.Reference)

	g, err := f.boxes.Group(ctx, s.first.UserID, id)
	if err != nil || g.Event(id) == nil {
		return s.Oldest
	}

	return time.UnixMilli(sendcontrol.PublishedAt(g.Event(id).JSON))
}

// ageInterval is how often watchAges measures the age of the oldest message in each non-empty queue.
const ageInterval = 5 * time.Second

// watchAges keeps the result of Oldest current until ctx ends.
func (f *Fallback) watchAges(ctx context.Context) {
	for redisx.Sleep(ctx, ageInterval) {
		for _, ch := range f.channels {
			if ch.queue.Len() == 0 {
				ch.oldest.Store(0)
				continue
			}

			if survey, err := f.Survey(ctx, ch.Name); err == nil { // the queue itself logs failures of Redis
				ch.oldest.Store(int64(survey.Oldest))
			}
		}
	}
}

// Oldest returns Survey.Oldest for each channel that is configured on this node. The values are a few seconds old.
func (f *Fallback) Oldest() map[string]time.Duration {
	ages := map[string]time.Duration{}
	for _, ch := range f.channels {
		if ch.here {
			ages[ch.Name] = time.Duration(ch.oldest.Load())
		}
	}

	return ages
}

// sourceOf looks up the source (workspace and kind) of a message that quiet hours have postponed, because the source is
// not stored with a postponed message. A digest gets the workspace of its first notification. The result is nil if the
// notification is gone or Redis fails.
func (f *Fallback) sourceOf(ctx context.Context, e delayed.Entry) *delivery.Source {
	var id notify.ID

	w, isDigest := sendpolicy.ParseTimer(e)
	if isDigest {
		id = w.ID
	} else if entry, ok := sendpolicy.ParseEntry(e.Text); ok {
		// FallbackID can fail only if it has to look up the notification's ID in Redis. An entry that has reached a
		// channel's queue needs no such lookup.
		id, _ = f.d.Broker.FallbackID(ctx, e, entry.Reference)
	}

	g, err := f.boxes.Group(ctx, e.UserID, id)
	if err != nil || g.ID == 0 {
		return nil
	}

	source := delivery.SourceOf(notify.LabelsOf(g.JSON))
	if isDigest {
		return &delivery.Source{Workspace: source.Workspace, Digest: true}
	}

	if event := g.Event(id); event != nil {
		source.Kind = event.Kind
	}

	return &source
}
