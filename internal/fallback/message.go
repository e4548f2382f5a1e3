package fallback

import (
	"context"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
	"herald/internal/queue/delayed"
	"herald/internal/recipients"
)

// message is what goes to one user on one channel: a single notification, or the digest of a window.
type message struct {
	f         *Fallback
	ch        *channel
	entry     delayed.Entry // stands for it in the channel's queue
	overdue   time.Duration
	window    notify.ID             // of a digest
	receivers []string              // that have not got it yet; everyReceiver before the first attempt
	items     []*sendpolicy.Verdict // those that are needed, newest first
	unlisted  [][]notify.ID         // see setAsideUnlisted
	following []*sendpolicy.Verdict // see setAsideUnlisted and splitIfTooLarge

	empty bool // the user has no receiver, so the channel need not be asked

	state     digests.State // of a digest
	scheduled bool          // it is a daily or weekly digest, of which many are due at once
}

// everyReceiver stands for all receivers before the first attempt.
var everyReceiver = []string{""}

func (m *message) record(ctx context.Context, d delivery.Decision) {
	m.f.record(ctx, m.items, outcome{Decision: d, receivers: m.receivers})
}

// content returns what the channel gets.
func (m *message) content() delivery.Message {
	newest := m.items[0]
	c := delivery.Message{UserID: m.entry.UserID, ID: newest.InboxID, Frame: newest.Frame, Urgency: newest.Urgency, TTL: newest.Receipt.TTL}

	c.Source = m.flow().String() + newest.Broadcast

	if m.hasContact() {
		c.Contact = new(newest.Recipient.Contact.ForDelivery(newest.Recipient.Zone()))
	}

	if m.window != 0 && !newest.Alone {
		return m.withDigest(c)
	}

	c.Resend = newest.Resend
	if newest.Event != nil {
		c.Groups = delivery.GroupsOf(digestItem(newest))
		c.Groups.Event = newest.ID
	}

	return c
}

// withDigest lists all items. A digest is as urgent as the most urgent one, and lasts as long as the one that lasts longest.
func (m *message) withDigest(c delivery.Message) delivery.Message {
	newest := m.items[0]

	lines := make([]delivery.DigestItem, len(m.items))
	for i, v := range m.items {
		lines[i] = digestItem(v)
	}

	limit := delivery.MaxDigest
	if m.state.Pause != digests.NoPause || m.afterPausedDays() {
		limit = delivery.MaxPauseDigest
	}

	c.Digest, c.Groups = delivery.NewLimitedDigest(lines, limit)
	c.Groups.Event = newest.ID
	c.Digest.Window = m.window
	c.Digest.Continued = m.state.Continued || m.state.Part > 0
	c.Digest.MayContinue = m.mayContinue()
	c.Digest.Pause = m.pauseStage()
	c.Digest.Schedule = m.schedule()
	c.Digest.OneThing = newest.Labels.About != ""

	for _, it := range m.items {
		if it.Labels.Thing() != newest.Labels.Thing() {
			c.Digest.OneThing = false
		}
		if it.Urgency == notify.UrgencyHigh || c.Urgency == notify.UrgencyLow {
			c.Urgency = it.Urgency
		}
		if ttl := it.Receipt.TTL; c.TTL != 0 && (ttl == 0 || ttl > c.TTL) {
			c.TTL = ttl
		}
	}

	return c
}

func digestItem(v *sendpolicy.Verdict) delivery.DigestItem {
	return delivery.DigestItem{
		Frame: v.Frame, Important: v.Important(), Complete: v.Complete, Earlier: v.Earlier, NoActor: v.Event != nil && !v.Event.HasActor,
	}
}

// afterPausedDays reports whether the message has what paused days have held. That goes out at the user's next digest
// time, in the window of a daily or weekly digest.
func (m *message) afterPausedDays() bool {
	return m.scheduled && slices.ContainsFunc(m.items, func(v *sendpolicy.Verdict) bool { return v.WaitedForPausedDays(m.state.Hour) })
}

// pauseStage returns delivery.Digest.Pause.
func (m *message) pauseStage() delivery.PauseStage {
	switch {
	case m.state.Pause == digests.NoPause && !m.state.Summary && !m.afterPausedDays():
		return delivery.NoPause
	case m.items[0].Recipient.PauseEnd().IsZero():
		return delivery.AfterPause
	default:
		return delivery.DuringPause
	}
}

// setOrigin keeps a group's push from replacing that of another group with its key. The push of a key that was never
// split keeps the tag that older releases give it.
func (m *message) setOrigin(ctx context.Context, c delivery.Message) error {
	v := m.items[0]
	if v.Event == nil || m.window != 0 || m.empty || !m.ch.Several {
		return nil
	}

	content, err := c.Content()
	if err != nil {
		return err
	}

	split, err := m.f.windows.WasSplit(ctx, c.UserID, content.CollapseKey)
	if split {
		c.Groups.Origin = v.Group.Plans.Origin
	}

	return err
}

// hasContact reports whether the message is an e-mail whose address has been read already.
func (m *message) hasContact() bool {
	newest := m.items[0]

	return newest.Channel.StoredAddress && newest.Recipient.Contact.Email != ""
}

// schedule returns delivery.Digest.Schedule. A Monday's digest that has both daily and weekly kinds is a daily one.
func (m *message) schedule() string {
	if !m.scheduled {
		return ""
	}

	for _, schedule := range []string{recipients.Daily, recipients.Weekly} {
		if slices.ContainsFunc(m.items, func(it *sendpolicy.Verdict) bool { return it.Schedule() == schedule }) {
			return schedule
		}
	}

	return "" // the reader has changed it since
}

// ranked returns the entry with the best rank of the items.
func (m *message) ranked(ctx context.Context) delivery.Item {
	rank := delivery.RankOf(notify.UrgencyLow, true)
	for _, it := range m.items {
		rank = min(rank, m.rankOf(ctx, it))
	}

	queued := delivery.Item{Entry: m.entry, Rank: rank, Flow: new(m.flow())}
	if m.ch.turn != nil {
		queued.Lane = m.ch.turn.Lane
	}

	return queued
}

// flow returns the message's. A digest about several workspaces counts as having none.
func (m *message) flow() delivery.Source {
	flow := m.items[0].Source()
	if m.window == 0 || m.items[0].Alone {
		return flow
	}

	if slices.ContainsFunc(m.items, func(v *sendpolicy.Verdict) bool { return v.Labels.Workspace != flow.Workspace }) {
		return delivery.Source{Digest: true}
	}

	return delivery.Source{Workspace: flow.Workspace, Digest: true}
}

func (m *message) rankOf(ctx context.Context, it *sendpolicy.Verdict) delivery.Rank {
	if m.scheduled || it.Broadcast == "" {
		return delivery.RankOf(it.Urgency, m.scheduled)
	}

	hasFew := m.f.d.HasFewRecipients
	if hasFew != nil && hasFew(ctx, it.Broadcast) {
		return delivery.RankOfFew(it.Urgency)
	}

	return delivery.RankOf(it.Urgency, true)
}

// postpone puts the message aside until the quiet hours end, or the app returns the user's preferences.
func (m *message) postpone(ctx context.Context) error {
	m.noteWait(ctx)

	if slices.ContainsFunc(m.items, awaitsApp) {
		return m.awaitApp(ctx)
	}

	m.record(ctx, m.items[0].Decision)

	return m.f.postpone(ctx, m.ch, m.ranked(ctx), m.overdue)
}

// ready reports whether send may be called.
func (m *message) ready() bool {
	return len(m.items) == 0 || m.empty || m.ch.takes(m.overdue)
}

// queue puts the message into the channel's queue. If the user has no receiver it reports false, and the message is
// ready instead.
func (m *message) queue(ctx context.Context) (queued bool, _ error) {
	if !m.hasContact() {
		has, err := m.ch.queue.HasReceiver(ctx, m.entry.UserID)
		m.empty = !has
		if m.empty || err != nil {
			return false, err
		}
	}

	m.noteWait(ctx)
	m.record(ctx, waitsForTurn) // first, because the turn may come at once
	return true, m.ch.queue.Add(ctx, m.ranked(ctx))
}

var waitsForTurn = delivery.Decision{Action: delivery.Wait, Reason: delivery.Queued}

// result is what came of a message.
type result struct {
	reached bool // a receiver has accepted or refused it, or it was passed on
	later   []retry
}

// retry is a part of a fallback that is sent later.
type retry struct {
	via      string
	receiver string // see sendpolicy.QueueEntry
	after    time.Duration
}

// send makes an attempt for one of m.receivers, and records it.
func (m *message) send(ctx context.Context, receiver string) (r result, err error) {
	// A retry for one receiver stands in for a message to all only if no attempt has reached any.
	decisive := slices.DeleteFunc(slices.Clone(m.items), func(it *sendpolicy.Verdict) bool { return receiver != "" && !it.Unsent })

	locked, err := m.claimWaits(ctx)
	if locked {
		locked, err = m.lockGroups(ctx, decisive)
	}
	if err != nil {
		return r, err
	}
	if !locked {
		return result{later: []retry{{m.ch.Name, receiver, retryPause}}}, nil
	}
	defer func() {
		sent := slices.DeleteFunc(decisive, func(v *sendpolicy.Verdict) bool { return slices.Contains(m.following, v) })
		m.unlockGroups(ctx, sent, r.reached, receiver != "" || err != nil || len(r.later) > 0)
		m.unlockGroups(ctx, m.following, false, true)
	}()

	if m.ch.Queued { // first, because the channel may report an attempt at once
		m.record(ctx, waitsForTurn)
		m.noteHeads(ctx)
	}

	content := m.content()
	content.Receiver = receiver
	if err := m.setOrigin(ctx, content); err != nil {
		return r, err
	}

	o := outcome{receivers: []string{receiver}, failing: m.ch.failingTime(m.overdue)}

	if email := sendpolicy.FloodKeyOf(m.items); email != "" && !m.empty {
		if m.ch.turn != nil { // so the oldest go first, as the timeline has forecast
			m.ch.turn.AwaitEarlier(ctx)
		}

		admitted, err := m.f.sources.Flood.Count(ctx, m.entry.UserID, email)
		if err != nil {
			return r, err
		}
		if !admitted { // another e-mail has just taken the last place, as the next verdict will know
			return result{later: []retry{{m.ch.Name, receiver, retryPause}}}, nil
		}

		defer func() {
			if !o.accepted() || m.f.while.Erased(ctx, m.f.rdb, m.entry.UserID, m.f.budget) {
				m.f.sources.Flood.Refund(ctx, m.entry.UserID, email)
			}
		}()
	}

	o.began = time.Now()
	if !m.empty {
		if o.attempts, err = m.ch.Send(ctx, content); err != nil {
			return r, err
		}
	}
	if len(o.attempts) == 0 {
		o.Decision = delivery.Decision{Action: delivery.Skip, Reason: delivery.NoReceiver}
	}

	m.setAsideUnlisted(o.attempts)
	m.splitIfTooLarge(o.attempts)
	m.f.record(ctx, m.items, o)

	if o.Reason == delivery.NoReceiver && receiver != "" && len(decisive) > 0 { // a group's earlier events have no record of it
		if has, err := m.ch.queue.HasReceiver(ctx, m.entry.UserID); err == nil && !has {
			m.f.record(ctx, decisive, outcome{Decision: o.Decision, receivers: everyReceiver})
		}
	}

	for _, a := range o.attempts {
		r.reached = r.reached || a.Result == delivery.Sent || a.Result == delivery.Refused
		if a.Result.Pending() {
			r.later = append(r.later, retry{m.ch.Name, a.Receiver, a.RetryDelay(o.failing)})
		}
	}
	if r.reached && (receiver != "" || len(r.later) > 0) {
		m.noteReached(ctx)
	}
	return r, nil
}

var givenUpOn = delivery.Decision{Action: delivery.Skip, Reason: delivery.GivenUp}
