package fallback

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// task is a fallback's entry that this node has claimed.
type task struct {
	sendpolicy.QueueEntry
	claimed  delayed.Entry
	channels []*channel // those of Via that this node knows

	// Set by decide.
	id        notify.ID // of the notification that Reference means
	item      notify.ID // id, or the item of its group
	decided   time.Time
	awaitsAck bool // see awaitsAck
}

// newTask parses an entry, and adds those of the channels that it names.
func newTask(e delayed.Entry, channels []*channel) (t task, ok bool) {
	t.claimed = e
	t.QueueEntry, ok = sendpolicy.ParseEntry(e.Text)

	for _, ch := range channels {
		if slices.Contains(t.Via, ch.Name) {
			t.channels = append(t.channels, ch)
		}
	}

	return t, ok
}

func (t *task) overdue() time.Duration { return t.claimed.Age - t.After }

// hasTurn reports whether the entry comes from a channel's queue.
func (t *task) hasTurn() bool { return len(t.channels) == 1 && t.channels[0].turn != nil }

// inOrder reports whether the entry takes turns with its user's others.
func (t *task) inOrder() bool { return t.Digest == 0 && anyInLine(t.channels) }

// tooLate reports whether it is time to give up.
func (t *task) tooLate() bool {
	return t.overdue() >= delivery.LongestWait || (t.hasTurn() && t.channels[0].givesUp(t.overdue()))
}

// foreign reports whether the entry names a channel that this node does not know.
func (t *task) foreign() bool {
	return slices.ContainsFunc(t.Via, func(name string) bool { return named(t.channels, name) == nil })
}

func (t *task) retryAfter(delay time.Duration) []delayed.Next {
	return []delayed.Next{{Text: t.claimed.Text, After: delay}}
}

// handle is delayed.Handle.
func (f *Fallback) handle(ctx context.Context, e delayed.Entry) []delayed.Next {
	return f.handleOn(ctx, e, f.channels)
}

// handleOn handles an entry on those of the channels that it names.
func (f *Fallback) handleOn(ctx context.Context, e delayed.Entry, channels []*channel) []delayed.Next {
	if w, ok := sendpolicy.ParseTimer(e); ok {
		return f.handleTimer(ctx, e, w, named(channels, w.Channel))
	}
	if name, ok := strings.CutPrefix(e.Text, via.UrgeMark); ok {
		e.Leave()
		return f.handleUrge(ctx, e, name)
	}

	t, ok := newTask(e, channels)
	var next []delayed.Next

	switch {
	case !ok:
		return nil
	case t.tooLate():
		f.giveUp(ctx, &t)
	case t.foreign():
		next = f.splitForeign(ctx, &t)
	default:
		next = f.handleTask(ctx, &t)
	}

	if len(next) == 0 {
		f.d.Broker.DropFallback(ctx, e.UserID, t.Reference)
	}

	return next
}

// splitForeign replaces an entry by one for the channels that this node knows, and one that leaves the others to a node
// that has them.
func (f *Fallback) splitForeign(ctx context.Context, t *task) []delayed.Next {
	t.claimed.Leave()
	if len(t.channels) == 0 {
		return t.retryAfter(unknownPause)
	}

	id, err := f.d.Broker.FallbackID(ctx, t.claimed, t.Reference)
	if err != nil {
		f.warnDelayed(err)
		return t.retryAfter(retryPause)
	}
	if id == 0 {
		return nil
	}

	known, others := t.QueueEntry, t.QueueEntry
	known.Via = slices.DeleteFunc(slices.Clone(t.Via), func(name string) bool { return named(t.channels, name) == nil })
	others.Via = slices.DeleteFunc(slices.Clone(t.Via), func(name string) bool { return named(t.channels, name) != nil })
	others.Reference = broker.KnownReference(t.claimed, id)

	return []delayed.Next{{Text: known.Text()}, {Text: others.Text(), After: unknownPause}}
}

func (f *Fallback) handleTask(ctx context.Context, t *task) []delayed.Next {
	var verdicts []*sendpolicy.Verdict
	decide := func() (err error) {
		verdicts, err = f.decide(ctx, t)
		return err
	}

	var err error
	if t.inOrder() {
		err = f.persist(ctx, decide)
	} else {
		t.claimed.Leave()
		err = decide()
	}

	needed, _ := sendpolicy.Split(verdicts)
	if len(needed) > 0 && t.hasTurn() && t.channels[0].turn.Unclaimed() { // a review may only end the entry
		return t.retryAfter(retryPause)
	}

	if err == nil && t.awaitsAck {
		return t.retryAfter(ackTime)
	}

	var later []retry
	if err == nil {
		verdicts, later, err = f.sharePlaces(ctx, t, verdicts)
	}
	if err == nil {
		err = f.joinWindows(ctx, t, verdicts)
	}
	if err != nil {
		f.warnDelayed(err)
		return t.retryAfter(retryPause)
	}

	t.Digest = 0 // what is left is sent at once, also when it is retried

	var next []delayed.Next
	for _, r := range append(f.reach(ctx, t, verdicts), later...) {
		if f.retryInOrder(ctx, t, verdicts, r) {
			continue
		}

		again := t.QueueEntry
		again.Via = []string{r.via}
		again.Receiver = r.receiver
		if len(next) > 0 { // the first entry drops the reference when it is done
			again.Reference = broker.KnownReference(t.claimed, t.id)
		}

		next = append(next, delayed.Next{Text: again.Text(), After: r.after})
	}

	return next
}

// decide returns the verdicts on all channels of an entry. There are none if its notification was never published, or if
// the events of its group were recalled or have had their message.
func (f *Fallback) decide(ctx context.Context, t *task) (_ []*sendpolicy.Verdict, err error) {
	t.id, err = f.d.Broker.FallbackID(ctx, t.claimed, t.Reference)
	if err != nil || t.id == 0 {
		return nil, err
	}

	g, err := f.followGroup(ctx, t)
	if err != nil {
		return nil, err
	}

	t.decided = time.Now()
	t.item = t.id
	if g != nil && g.ID != 0 {
		t.item = g.ID
		t.awaitsAck = awaitsAck(t, g)
	}

	if t.inOrder() {
		if err := t.claimed.Rank(ctx, int64(t.item)); err != nil {
			return nil, err
		}
	}

	return f.decideOn(ctx, t, g, t.channels...)
}

func (f *Fallback) decideOn(ctx context.Context, t *task, g *inbox.Group, channels ...*channel) ([]*sendpolicy.Verdict, error) {
	specs := make([]via.Spec, len(channels))
	for i, ch := range channels {
		specs[i] = ch.Spec
	}

	scope := sendpolicy.DecisionScope{Trigger: sendpolicy.EntryDue, UserID: t.claimed.UserID, Entry: t.QueueEntry, ID: t.id}
	if t.hasTurn() {
		scope.Trigger = sendpolicy.EntryTurn
	}

	cases, err := f.sources.EntryCandidates(ctx, scope, g, specs...)
	if err != nil {
		return nil, err
	}

	for _, c := range cases {
		c.Stopped = named(channels, c.Channel.Name).queue.Stopped()
	}

	verdicts, err := f.sources.Decide(ctx, cases...)
	if err != nil {
		return nil, err
	}

	verdicts = withoutSentByTwin(verdicts, t.claimed)

	return verdicts, f.failOutlived(ctx, verdicts, []string{t.Receiver}, digests.State{})
}

// persist calls try until it succeeds, for up to lineTimeout. The entry stays in line meanwhile, so no
// later event of the user overtakes it. A notification that has no id yet holds nothing back, and
// neither does a message that meets a pause.
func (f *Fallback) persist(ctx context.Context, try func() error) error {
	for began := time.Now(); ; {
		err := try()
		if err == nil || errors.Is(err, broker.ErrNotYet) || errors.Is(err, delivery.ErrNotNow) || time.Since(began) > lineTimeout {
			return err
		}
		f.warnDelayed(err)
		if !redisx.Sleep(ctx, retryPause) {
			return err
		}
	}
}

func (f *Fallback) warnDelayed(err error) {
	isUsual := errors.Is(err, broker.ErrNotYet) || errors.Is(err, delivery.ErrNotNow) ||
		errors.Is(err, delivery.ErrBeingEdited)
	if !isUsual && f.failures.Allow() {
		f.log.Warn("fallbacks are delayed", "error", err)
	}
}

// giveUp records that a receiver was busy for too long, or that a queued channel has not taken the message.
func (f *Fallback) giveUp(ctx context.Context, t *task) {
	f.countGivenUp(1, "user", t.claimed.UserID)

	verdicts, _ := f.decide(ctx, t) // after an error there is nothing to record
	needed, skipped := sendpolicy.Split(verdicts)

	f.recordSkipped(ctx, skipped, []string{t.Receiver})
	for _, v := range needed {
		f.single(t, v).record(ctx, givenUpOn)
	}

	f.endSkipped(ctx, t.claimed, verdicts)
}
