package sendpolicy

import (
	"cmp"
	"slices"
	"time"

	"herald/internal/base/duration"
	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// forecaster holds the state of the simulation.
type forecaster struct {
	now       time.Time
	pending   []*PendingMessage
	forecasts Forecasts
	limits    SummaryLimits
	recipient *Recipient // nil if all pending messages are skipped
	flooded   []Forecast // the messages that the flood limit has held back; only At and floodKey are set
	// mixed has each group's message once for each further kind in it, with At and floodKey. The flood limit counts
	// that message under the kind whose timer the sender takes first.
	mixed  []Forecast
	recent *sendcontrol.RecentMessages // set with mixed
}

// step simulates the sender's next decision about a message, and reports whether the message is finished.
func (p *forecaster) step(m *PendingMessage) (ended bool) {
	needed := p.decide(m)
	if len(needed) == 0 {
		return !p.keepPostponed(m)
	}

	for len(needed) > 0 {
		move := NextForEntry(needed[0])
		if m.Window != nil { // a forecast assumes that the channel is free, and that no other timer runs
			move = Next(Window{State: m.Window.State, Ready: true, Locked: true}, needed, m.next)
		}

		if p.awaitsRetry(m, move) || p.apply(m, move) {
			return false
		}

		needed = move.Rest
	}

	return true
}

// decide records the forecasts of what the message's next decision skips, and returns the other verdicts.
func (p *forecaster) decide(m *PendingMessage) []*Verdict {
	var all []*Verdict

	for _, c := range m.Candidates {
		for _, v := range p.advance(m, c).Decide() {
			v.candidate = c
			all = append(all, v)
		}

		if c.Trigger == EntryDue {
			c.Trigger = EntryTurn
		}
	}

	needed, skipped := Split(all)
	for _, v := range skipped {
		p.recordForecast(m, v)
	}

	// The sender looks at a postponed message again only when the quiet hours end. A pause cannot hold it earlier.
	isQuiet := func(v *Verdict) bool { return v.unheld.Reason == delivery.QuietHours }
	if m.next.Equal(p.now) && m.Due.IsZero() && mustWait(needed) && slices.ContainsFunc(needed, isQuiet) {
		ignorePause(needed)
	}

	if m.Window != nil {
		Reconcile(m.Window.State, needed)
	}

	return needed
}

// awaitsRetry reports whether the sender will not get to a move before the retry of a failed attempt. If so, it moves
// the message's next decision to that time.
func (p *forecaster) awaitsRetry(m *PendingMessage, move Move) bool {
	mayHaveFailed := m.firstDecisionAt(p.now).Equal(p.now) || (m.Window != nil && m.Window.InSequence())
	if !mayHaveFailed || len(move.Verdicts) == 0 || (move.Kind != Send && move.Kind != Postpone) {
		return false
	}

	retry := time.UnixMilli(move.Verdicts[0].candidate.failedAttempt().RetryAt)
	if !retry.After(m.next) {
		return false
	}

	m.next = retry

	return true
}

// apply carries out a move in memory, and reports whether the message then waits for another decision.
func (p *forecaster) apply(m *PendingMessage, move Move) (waits bool) {
	switch move.Kind {
	case Join, Merge:
		for _, v := range move.Verdicts {
			p.joinWindow(m, v)
		}

		if move.Verdicts[0].HeldByPause {
			p.closePause(m.next, p.limits.Count)
		}

	case Seal:
		m.Window.Open = false
		if move.Summary {
			p.closePause(m.next, 0)
		}

	case Delay:
		m.next = m.next.Add(move.After)

		for _, v := range move.Verdicts { // only a delay by the flood limit has verdicts
			m.Window.Closes = m.next.UnixMilli()
			cmp.Or(v.candidate.digest, m).Window.Closes = m.Window.Closes
			v.candidate.flooded = v.Alone
		}

		return true

	case Postpone:
		until := slices.MaxFunc(move.Verdicts, func(a, b *Verdict) int { return a.Until.Compare(b.Until) }).Until
		if until.After(m.next) && m.next.Sub(m.firstDecisionAt(p.now)) < delivery.LongestWait {
			m.next = until
			m.quietUntil = until

			return true
		}

		// The quiet hours last all day, so the message can never be sent.
		p.conclude(m, move.Verdicts, delivery.Decision{Action: delivery.Skip, Reason: delivery.GivenUp})

	case Send, Carry:
		p.conclude(m, move.Verdicts, delivery.Decision{Action: delivery.Send})
		p.countMessage(move.Verdicts, m.next)
		p.carry(m, move)

		return move.Advances && len(move.Rest) > 0
	}

	return false
}

// conclude records the outcome of some verdicts, and takes them out of their message.
func (p *forecaster) conclude(m *PendingMessage, verdicts []*Verdict, outcome delivery.Decision) {
	for _, v := range verdicts {
		v.Decision = outcome
		p.recordForecast(m, v)
		m.remove(v.candidate)
	}
}

// carry simulates how a move's loners get a sequence of their own. It must mirror carry.lua in package digests.
func (p *forecaster) carry(m *PendingMessage, move Move) {
	if len(move.Loners) == 0 {
		return
	}

	state := digests.State{Closes: m.next.UnixMilli(), Continued: true, Summary: move.Paused}
	sequence := &PendingMessage{Window: &digests.LiveWindow{State: state}, next: m.next}
	p.pending = append(p.pending, sequence)

	for _, v := range move.Loners {
		c := v.candidate
		c.State = state
		c.digest = cmp.Or(c.digest, m.snapshot())

		m.remove(c)
		sequence.Candidates = append(sequence.Candidates, c)
	}
}

// snapshot returns a copy of the message's window and of its wait for quiet hours.
func (m *PendingMessage) snapshot() *PendingMessage {
	return &PendingMessage{Window: new(*m.Window), quietUntil: m.quietUntil}
}

func (m *PendingMessage) remove(c *Candidate) {
	m.Candidates = slices.DeleteFunc(slices.Clone(m.Candidates), func(other *Candidate) bool { return other == c })
}

// countMessage simulates how the flood limit counts a message that is sent.
func (p *forecaster) countMessage(verdicts []*Verdict, at time.Time) {
	key := FloodKeyOf(verdicts)
	if key == "" {
		return
	}

	v := verdicts[0]
	p.recent = v.candidate.recent
	p.recent.SentAt[key] = at

	for _, it := range v.Ended {
		other := sendcontrol.MessageKeyOf(v.Channel, delivery.SourceOf(it.Labels), v.ID)
		if !other.SameSource(key) {
			p.mixed = append(p.mixed, Forecast{At: at, floodKey: other})
		}
	}
}

// closePause simulates how the windows of a pause close at the given time if they hold at least minCount notifications.
func (p *forecaster) closePause(at time.Time, minCount int) {
	var windows []*PendingMessage
	count := 0

	for _, m := range p.pending {
		if m.Window != nil && m.Window.Open && m.Window.Pause == digests.UntilEnd {
			windows = append(windows, m)
			count += len(m.Candidates)
		}
	}

	if count < minCount {
		return
	}

	for _, m := range windows {
		m.Window.Summary = true
		m.Window.Closes = min(m.Window.Closes, at.Add(mergeDelay).UnixMilli())
		m.next = latest(at, m.closes())
	}
}

// orderTolerance is the gap between two due times below which the sender may take the messages in either order.
const orderTolerance = 2 * time.Second

// markMayFlood sets Forecast.MayFlood for each message that is due at about the same time as a message that the flood
// limit holds back, if both have the same workspace and kind. The sender may take the two in the opposite order, and
// would then hold back the other one. It also marks a message whose place a group of several kinds may take.
func (p *forecaster) markMayFlood() {
	for _, byChannel := range p.forecasts {
		for channel, f := range byChannel {
			isRival := func(held Forecast) bool {
				return f.floodKey.SameSource(held.floodKey) && held.At.Sub(f.At).Abs() < orderTolerance
			}

			mayTakePlace := func(group Forecast) bool {
				wait := f.At.Sub(group.At)
				inPeriod := wait > -orderTolerance && wait < p.recent.Limit.Per

				return inPeriod && f.floodKey.SameSource(group.floodKey) && !p.recent.Admits(group.floodKey, f.At)
			}

			rivaled := slices.ContainsFunc(p.flooded, isRival) || slices.ContainsFunc(p.mixed, mayTakePlace)
			f.MayFlood = f.floodKey != "" && rivaled
			byChannel[channel] = f
		}
	}
}

// keepPostponed reports whether quiet hours have kept a digest window open beyond its closing time. If so, it moves the
// window's next decision to the end of the quiet hours. New notifications can join the window until then, even if all
// notifications that are in it now are skipped.
func (p *forecaster) keepPostponed(m *PendingMessage) bool {
	if m.Window == nil || !m.closes().Before(p.now) || m.next.After(p.now) || p.recipient == nil {
		return false
	}

	m.next = p.recipient.QuietUntil()

	return m.next.After(p.now)
}

// advance returns a copy of the candidate as it will be at the message's next decision.
func (p *forecaster) advance(m *PendingMessage, c *Candidate) *Candidate {
	later := *c
	later.items = nil
	later.State.Summary = m.Window != nil && m.Window.Summary

	// Quiet hours can have postponed the message only if it is already due now. The candidate's own fallback delay must
	// have ended too, because the simulation may have put a candidate that is not due yet into an overdue digest
	// window.
	postponed := m.firstDecisionAt(p.now).Equal(p.now) && !c.dueAt.After(p.now)

	var notUrgent []notify.ID
	for _, it := range c.items {
		it = it.asOf(m.next)
		later.items = append(later.items, it)

		// An urgent event lets its group's message be sent during quiet hours. Clear the urgency in the two cases in
		// which the event can no longer do that. One is that an earlier message of the simulation has already sent or
		// skipped the event. The other is that the message is already postponed, and the event needs no message of its
		// own.
		_, concluded := p.forecasts[it.publishID()][c.Channel.Name]
		if it.Event != nil && (concluded || (!it.pending && postponed)) {
			it.due = false
			it.pending = false
			it.Urgency = notify.UrgencyLow
			notUrgent = append(notUrgent, it.Event.ID)
		}
		if it.Recipient != nil {
			it.applyPreferences(it.Recipient)
			it.AwaitsApp = false // nobody can foresee when the app will respond
		}
	}

	if c.group != nil {
		later.group = new(*c.group)
		later.group.Plans = c.group.Plans.Without(notUrgent)
	}

	return &later
}

// asOf returns a copy of the item as it will be at a later time.
func (it *Item) asOf(at time.Time) *Item {
	later := *it
	if it.Recipient != nil {
		later.Recipient = new(*it.Recipient)
		later.Recipient.Choice = it.Recipient.Choice.At(at)
		later.Gone = it.ends.After(it.Recipient.Choice.Now()) && !at.Before(it.ends)
	}

	return &later
}

// publishID returns the ID that the notification or event got when it was published. Forecasts uses it as its key.
func (it *Item) publishID() notify.ID {
	if it.Event != nil {
		return it.Event.ID
	}

	return it.ID
}

// failedAttempt returns the candidate's delivery record if its message waits for a retry or for a paused channel.
// Otherwise it returns the zero value.
func (c *Candidate) failedAttempt() inbox.Delivery {
	if len(c.items) == 0 {
		return inbox.Delivery{}
	}

	d, _ := waitingRecord(c.items[len(c.items)-1].Receipt, c.Channel.Name)
	if d.RetryAt == 0 && !d.Paused {
		return inbox.Delivery{}
	}

	return d
}

// joinWindow simulates how a candidate joins the open digest window that v.Lane selects, or opens a new window. It must
// mirror join.lua and merge.lua in package digests.
func (p *forecaster) joinWindow(m *PendingMessage, v *Verdict) {
	var windows []*digests.LiveWindow
	for _, other := range p.pending {
		if other.Window != nil && other.Window.Channel == v.candidate.Channel.Name {
			windows = append(windows, other.Window)
		}
	}

	v.Lane = v.Lane.OrShared(windows)

	c := v.candidate
	m.remove(c)
	p.noteWait(m, v)

	closes := m.next.Add(v.Lane.Length).UnixMilli()
	if v.Lane.Closes != 0 {
		closes = v.Lane.Closes
	}

	i := slices.IndexFunc(p.pending, func(other *PendingMessage) bool {
		return other.Window != nil && other.Window.Accepts(c.Channel.Name, v.Lane, m.next)
	})
	if i < 0 {
		for _, stale := range windows { // the new window replaces one that has been overdue for too long
			stale.Open = stale.Open && !stale.Accepts(c.Channel.Name, v.Lane, time.UnixMilli(stale.Closes))
		}

		opened := digests.NewLiveWindow(c.Channel.Name, v.Lane, closes)
		if m.Window == nil { // a window that a queue entry opens gets the ID of the entry's notification
			opened.ID = c.ID
		}

		i = len(p.pending)
		p.pending = append(p.pending, &PendingMessage{Window: opened})
	}

	window := p.pending[i]
	c.Window = cmp.Or(window.Window.ID, c.Window)
	c.State = window.Window.State

	if v.Alone { // keepInOrder applies only to queue entries
		c.Trigger = WindowCloses
	}

	window.Candidates = append(window.Candidates, c)
	window.Window.Closes = min(window.Window.Closes, closes)
	window.next = latest(m.next, window.closes())

	if !window.Window.InOrder || !window.next.Equal(window.quietUntil) { // those in line have waited until then
		window.quietUntil = time.Time{}
	}
}

// noteWait remembers, for a candidate's forecast, why it leaves m to wait in the lane of its verdict.
func (p *forecaster) noteWait(m *PendingMessage, v *Verdict) {
	c := v.candidate
	if m.Window != nil && v.Lane == digests.InOrder {
		c.digest = m.snapshot()
		return
	}

	c.digest = nil

	if v.HeldByPause {
		c.heldUntil = latest(c.heldUntil, v.Recipient.PauseEnd(), p.recipient.PauseEnd())
		// The message was not waiting for a pause before. It can still be held if the user's pause ends just as its
		// digest window closes. No pause is active then, so use the closing time as the end of the pause.
		if c.State.Pause == digests.NoPause {
			c.heldUntil = latest(c.heldUntil, m.closes())
		}
	}

	if v.Flooded {
		c.flooded = !c.limited()
		p.flooded = append(p.flooded, Forecast{At: m.next, floodKey: v.FloodKey})
	}

	if c.limited() { // the candidate has already waited in another digest window, so the waits add up
		c.Entry.Digest += v.Lane.Length
	} else {
		c.Entry.Digest = v.Lane.Length
	}
}

// recordForecast stores the forecast for each of a verdict's items, unless the item already has a forecast from an
// earlier message.
func (p *forecaster) recordForecast(current *PendingMessage, v *Verdict) {
	c := v.candidate
	m := cmp.Or(c.digest, current)

	for _, it := range v.Items() {
		_, known := p.forecasts[it.publishID()][c.Channel.Name]
		if known || (!it.pending && (v.Action != delivery.Send || it.Event.Planner != 0)) {
			continue
		}

		f := Forecast{
			Decision: v.Decision, At: current.next, Ends: it.ends, OnlyShown: !it.pending,
			Due: c.dueAt, Closes: m.closes(), QuietUntil: latest(m.quietUntil, current.quietUntil), Unless: it.unless, Digest: c.Entry.Digest,
			Flooded: c.flooded, floodKey: v.FloodKey, HeldUntil: c.heldUntil,
		}
		if m.Window != nil && m.Window.Pause != digests.NoPause && p.recipient != nil {
			f.HeldUntil = latest(f.HeldUntil, p.recipient.PauseEnd())
			f.Early = m.Window.Pause == digests.UntilExpiry

			if f.HeldUntil.IsZero() {
				f.HeldUntil = p.now
			}
		}
		if f.Reason == delivery.Removed && !it.ends.IsZero() {
			f.Reason = Expired
		}
		f.Final = f.Action == delivery.Skip && (f.Reason == it.Met || f.Reason == delivery.Removed || it.Discarded || it.Stopped || it.Unserved)

		if !latest(f.Due, f.Closes).After(p.now) || (c.State.InOrder && v.retryIn(p.now) > 0) {
			f.Retry = c.failedAttempt()
		}
		if m.Window != nil {
			f.Interval = m.Window.Interval
			f.InOrder = it.Alone && (m.Window.InSequence() || (c.digest != nil && c.flooded))
		}
		if m.Window != nil && !m.Window.Hour.IsZero() {
			f.Scheduled = true
			f.Schedule = c.scheduleOf(m.Window, latest(p.now, f.Due))
		}
		if f.Scheduled && f.Schedule == "" && p.recipient != nil && p.recipient.Choice.FollowsPausedDay(m.Window.Hour) {
			f.HeldUntil = latest(f.HeldUntil, p.now)
		}

		if p.forecasts[it.publishID()] == nil {
			p.forecasts[it.publishID()] = map[string]Forecast{}
		}
		p.forecasts[it.publishID()][c.Channel.Name] = f
	}
}

// scheduleOf returns the user's current schedule (daily or weekly) if that schedule would put the candidate into the
// digest window w at the given time. Otherwise it returns "". This has to be inferred, because a window does not store
// which schedule opened it.
func (c *Candidate) scheduleOf(w *digests.LiveWindow, at time.Time) string {
	for _, it := range c.items {
		if !it.due || it.schedulePeriod() < duration.Day {
			continue
		}

		if w.Closes <= at.UnixMilli() || it.asOf(at).nextDigest(it.Schedule()).Equal(w.Hour) {
			return it.Schedule()
		}
	}

	return ""
}
