package simulation

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"herald/tests/model/site"
)

// The limits of a life with setup.Limits.
const (
	floodCount  = 2
	floodPeriod = time.Hour
)

var limitSettings = []string{fmt.Sprintf("HERALD_FLOOD_LIMIT=%d/%s", floodCount, floodPeriod), "HERALD_WORKSPACE_LIMIT=20/1m"}

// shareFairly adds the limits, the shared pause and discards to a life. It has its own random numbers, so that the rest
// of a seed's life does not depend on it.
func (g *generator) shareFairly(seed uint64) {
	g.Rand = rand.New(rand.NewPCG(seed, 1))

	g.Limits = seed%2 == 0
	g.ShortLog = seed%4 == 2

	if g.Limits && len(g.events) < maxEvents-20 {
		g.insertLoop()
	}

	if g.Limits && g.chance(25) && len(g.events) < maxEvents-20 {
		g.eveningScene()
	}

	if g.ShortLog {
		g.insertAfter(pick(g, g.events...).ID, g.IntN(6), step{Do: fillLog, User: pick(g, g.users...)})
	}

	for _, s := range slices.Clone(g.Steps) {
		if s.Do == throttle && g.chance(50) {
			g.holdInstead(s)
		}
	}

	if g.chance(25) {
		g.insertDiscard()
	}
}

func (g *generator) indexOf(id int) int {
	return slices.IndexFunc(g.Steps, func(s step) bool { return s.ID == id })
}

// insertAfter puts a step behind the one with an ID and so many more, and returns its own ID.
func (g *generator) insertAfter(id, more int, s step) int {
	s.ID = len(g.Steps) + 1
	g.Steps = slices.Insert(g.Steps, min(g.indexOf(id)+1+more, len(g.Steps)), s)

	return s.ID
}

// holdInstead turns a throttle into the shared pause, which may last for days.
func (g *generator) holdInstead(s step) {
	at := g.indexOf(s.ID)
	g.Steps[at].How = "hold"

	if g.chance(50) {
		untilRepair := slices.IndexFunc(g.Steps[at+1:], func(s step) bool { return s.Do == repair })
		g.insertAfter(s.ID, untilRepair, step{Do: wait, Wait: pick(g, 2*day, 4*day)})
	}
}

// insertLoop repeats one of the life's events more often than the limit allows. A discard may cover just the loop.
func (g *generator) insertLoop() {
	original := pick(g, g.events...)
	repeat := step{Do: publish, Event: original.Event}
	pause := step{Do: wait, Wait: 2 * spanMargin}

	first := g.insertAfter(original.ID, 0, repeat)
	last := first

	for range floodCount + g.IntN(6) {
		last = g.insertAfter(last, 0, repeat)
	}

	if g.chance(40) {
		g.insertAfter(original.ID, 0, pause)
		later := g.insertAfter(g.insertAfter(last, 0, pause), 0, repeat)

		g.insertAfter(later, g.IntN(6), step{
			Do: discard, How: "span", Target: first, Last: last, Kind: repeat.Event.Kind, Workspace: repeat.Event.Workspace,
		})
	}
}

// eveningScene has a loop shortly before quiet hours, which outlast some of its events.
func (g *generator) eveningScene() {
	g.undo()

	g.base = event{Users: g.users[:1], Kind: kinds[1], TTL: pick(g, 90*time.Minute, 3*time.Hour)}
	g.base.Fallback = fallback{After: 2 * time.Minute, Unless: "read", Via: []string{"email"}}
	g.patch(step{Do: prefer, User: g.users[0]}, "quietHours", g.hours(1), g.base)

	for range floodCount + 2 {
		g.publish(g.base)
	}

	g.mayOverflow(g.base)
	g.add(step{Do: wait, Wait: 3 * time.Minute})
}

// insertDiscard aims at a publish, some steps after it.
func (g *generator) insertDiscard() {
	target := pick(g, g.events...)

	s := step{Do: discard, How: pick(g, "", "", "since", "allKinds", "allWorkspaces")}
	s.Target = target.ID
	s.Kind = target.Event.Kind
	s.Workspace = target.Event.Workspace

	g.insertAfter(target.ID, g.IntN(12), s)
}

// publishWithinLimit sends a publish. One that its workspace's limit rejects is then for nobody, so that the judge
// finds any trace of it.
func (p *player) publishWithinLimit(e *entry, path, body string, key []string) (response site.Response, limited bool) {
	p.say("POST %s %.600s", path, abridged(body))

	response = p.request(func() site.Response {
		response := p.site.Backend("POST", path, body, key...)

		limited = p.Limits && e.Event.Workspace != "" && response.Status == http.StatusTooManyRequests
		if limited {
			response.Status = http.StatusOK
		}

		return response
	})

	if limited {
		p.say("its workspace is over the limit")
		e.Event.Users = nil
		e.Event.Topics = nil
	}

	return response, limited
}

// floodLimited reports whether the flood limit applies to n's message.
func (h *history) floodLimited(n *notice, channel string) bool {
	limited := h.Limits && (channel == "email" || channel == "sms")

	return limited && !n.isResend() && n.Urgency != "high" && !h.locked(n.Kind, channel)
}

// mayFlood reports whether the flood limit may hold back n's message, because its user has had enough of its flow.
func (h *history) mayFlood(n *notice, channel string) bool {
	if !h.floodLimited(n, channel) {
		return false
	}

	if _, known := n.floods[channel]; !known {
		n.floods[channel] = h.mayReachLimit(n, channel)
	}

	return n.floods[channel]
}

func (h *history) mayReachLimit(n *notice, channel string) bool {
	flow := h.flowOf(n)
	if len(flow) <= floodCount {
		return false
	}

	// An attempt that fails counts too, but is not among the messages.
	began := n.waitBegan(channel).From
	life := span{began.Add(-floodPeriod), never}
	rejected := h.held(n.user, life, func(p person) bool { return p.Rejected }) != no || h.hasBlockedFile(n.user)

	if rejected || h.down(channel, life) || h.did(kill, life) {
		return true
	}

	var others []time.Time

	for _, m := range h.Messages {
		if m.User != n.user || m.Channel != channel {
			continue
		}

		// Nothing holds n after its only message.
		if m.Traces.names(n.id) && n.Group == "" && !h.did(resend, life) {
			break
		}

		if slices.ContainsFunc(flow, m.Traces.names) {
			others = append(others, m.At)
		}
	}

	for i := 0; i+floodCount <= len(others); i++ {
		periodEnds := others[i].Add(floodPeriod + lateSlack)
		if periodEnds.After(others[i+floodCount-1]) && periodEnds.After(began) {
			return true
		}
	}

	return false
}

// flowOf returns the events whose messages may count toward the same limit as n's.
func (h *history) flowOf(n *notice) []int {
	var ids []int

	for _, e := range h.entriesOf(publish) {
		addressed := e.Event.Topics != nil || slices.Contains(e.Event.Users, n.user)
		if addressed && e.Event.Workspace == n.Workspace && e.Event.Kind == n.Kind {
			ids = append(ids, e.ID)
		}
	}

	return ids
}

// mayBeSingle reports whether n's message may be due by itself, by its fallback or the reader's schedule.
func (h *history) mayBeSingle(n *notice, channel string) bool {
	immediate := func(p person) bool { return channel == "email" && p.schedule(n.event) != "" }

	return n.stepVia(channel).Digest == 0 || h.held(n.user, span{n.born.From, never}, immediate) != no
}

// judgeFloodLimit checks that a reader gets no more messages of a flow within a period than the limit allows on each
// channel. It covers single messages, per-resource digests, emails with files and emails that continue a digest. What
// exceeds it waits for the whole period.
func (j *judge) judgeFloodLimit() {
	type flow struct{ user, channel, workspace, kind string }
	type burst struct {
		flow
		end time.Time
	}

	limited := map[flow][]time.Time{}
	bursts := map[burst]int{}

	for i, m := range j.Messages {
		if !j.ofOneFlow(i) || j.mayRepeat(m.At) || j.unconfirmed(m.Channel, m.At) {
			continue
		}

		n := j.items[i][0][0]
		own := flow{m.User, m.Channel, n.Workspace, n.Kind}

		if j.limitCovers(i) {
			limited[own] = slices.DeleteFunc(limited[own], func(at time.Time) bool { return m.At.Sub(at) > floodPeriod-lateSlack })
			limited[own] = append(limited[own], m.At)

			if len(limited[own]) > floodCount {
				j.blame("flood", n, "came at %s, after %d others of its flow within the limit's period", clock(m.At), len(limited[own])-1)
			}
		}

		// After a long wait, any email may be the combined digest. But only one of those within a rest is.
		if len(j.items[i]) == 1 && len(n.peers) == 0 && n.stepVia(m.Channel).Digest == 0 {
			key := burst{own, j.settledAfter(m.At)}
			bursts[key]++

			if bursts[key] > floodCount+1 {
				j.blame("flood", n, "came at %s, after %d others of its flow", clock(m.At), bursts[key]-1)
			}
		}
	}
}

// ofOneFlow reports whether a message's events are of one flow, and none is exempt from the flood limit.
func (j *judge) ofOneFlow(index int) bool {
	events := slices.Concat(j.items[index]...)
	channel := j.Messages[index].Channel
	if len(events) == 0 {
		return false
	}

	return !slices.ContainsFunc(events, func(n *notice) bool {
		resent := slices.ContainsFunc(j.causes[line{index, n.id}], (*notice).isResend)
		otherFlow := n.Kind != events[0].Kind || n.Workspace != events[0].Workspace

		return otherFlow || resent || n.urgent() != no || !j.floodLimited(n, channel)
	})
}

// limitCovers reports whether a message cannot be a combined digest, which the flood limit exempts. A continued digest
// is exempt only if it continues the email about a pause, or goes early for an item that would expire. An email
// with files counts even after a pause.
func (j *judge) limitCovers(index int) bool {
	m := j.Messages[index]
	events := slices.Concat(j.items[index]...)

	if m.Continues || len(m.Files) > 0 {
		writing := j.onItsWay(m, j.Start)

		expires := func(n *notice) bool {
			return n.user == m.User && n.NoBell && n.inBell(writing) != no && j.mayExpireWaiting(n, m.At)
		}

		wasHeld := func(n *notice) bool { return !n.hasFiles() && j.mayHaveMetPause(n, m.Channel, m.At) }

		return !slices.ContainsFunc(j.notices, expires) && !slices.ContainsFunc(events, wasHeld)
	}

	scheduled := func(n *notice) bool { return slices.Max(j.schedules(n, span{n.born.From, m.At})) > 0 }
	if m.Paused || (m.Channel == "email" && slices.ContainsFunc(events, scheduled)) {
		return false
	}

	return !slices.ContainsFunc(j.notices, func(n *notice) bool { return j.mayCloseCombined(n, index) })
}

// mayCloseCombined reports whether n may have ended the window of a combined digest by the time of a message.
func (j *judge) mayCloseCombined(n *notice, index int) bool {
	m := j.Messages[index]
	channel := m.Channel
	first := j.items[index][0][0]

	if n.user != m.User || n.stored == no || !n.asksFor(channel) || j.window(n, channel) != j.window(first, channel) {
		return false
	}

	if len(j.delaysLike(n, channel, "digest")) == 0 || j.endedBy(n, channel) != "" {
		return false
	}

	// A window has ended with the email that showed n, unless that was a resend or its group's. It has by n's deadline.
	writing := j.onItsWay(m, j.Start)
	sent := j.shown(n, channel, span{n.born.From, writing.From}) >= 0 && len(n.peers)+len(n.resends) == 0
	deadline := j.deadline(n, channel)

	if sent || (deadline != nil && deadline.Looked.To.Before(writing.From)) {
		return false
	}

	// The digest would have had n, unless n was excused, has an email of its own, or another email took it along.
	ownEmail := channel == "email" && n.hasFiles()
	absent := !j.carries(index, n) && !j.full(index) && len(n.peers) == 0 && !ownEmail
	if absent && j.doubt(n, channel, span{n.firstCheck(channel), m.At}) == "" {
		return false
	}

	due := j.reached(j.clockEnds(n, channel))
	after := func(d time.Duration) bool { return !m.At.Before(due.Add(d)) }

	switch {
	case n.stepVia(channel).Digest > 0 && !n.ownsWindow(channel) && after(n.stepVia(channel).Digest):
		return true
	case j.summarizes(channel) && j.dueInQuietHours(n, channel) != no && after(0):
		return true
	case j.mayFlood(n, channel) && after(floodPeriod):
		return true
	default:
		return after(0) && j.mayExpireWaiting(n, m.At)
	}
}

// expiryLead is how long before its end a notification is sent that would otherwise expire while it waits.
const expiryLead = 3 * time.Minute

// mayExpireWaiting reports whether n may have had to go at t, because it would have expired if it had waited any longer.
func (h *history) mayExpireWaiting(n *notice, t time.Time) bool {
	soon := span{t, t.Add(expiryLead)}
	beforeQuietHours := n.mayExpire() && h.quiet(n.user, span{n.born.From, soon.To}) != no

	return n.was(soon, "expired", "ttl ended") != no || beforeQuietHours
}

// mayBeContinued reports whether an email by the end of r may have left n for a further one. A digest always
// leaves a notification with files.
func (j *judge) mayBeContinued(n *notice, r *rest) bool {
	if n.hasFiles() {
		return true
	}

	waiting := span{n.due("email").From, r.Looked.To}

	return n.mustBeComplete() && slices.ContainsFunc(j.Messages, func(m message) bool {
		return m.User == n.user && m.Follows > 0 && waiting.overlaps(span{m.At, m.At})
	})
}

// mayHoldBack reports whether n has not come by r, and its flow may have been at the limit within the period before.
func (j *judge) mayHoldBack(n *notice, channel string, r *rest) bool {
	recently := span{r.From.Add(-2 * floodPeriod), r.Looked.To}
	inFlow := func(o *notice) bool { return o.Kind == n.Kind && o.Workspace == n.Workspace }
	count := 0

	for i, m := range j.Messages {
		recent := m.User == n.user && m.Channel == channel && recently.overlaps(span{m.At, m.At})
		if recent && slices.ContainsFunc(slices.Concat(j.items[i]...), inFlow) {
			count++
		}
	}

	if j.hasBlockedFile(n.user) { // whose email counts too
		count++
	}

	return count >= floodCount && j.timesShown(n, channel, r) <= len(n.resendsOn(channel, r.Looked))
}

// timesShown returns how many messages have named n by the end of r, including those of its resends.
func (j *judge) timesShown(n *notice, channel string, r *rest) int {
	life := span{n.born.From, r.Looked.To}
	count := 0

	for _, m := range j.Messages {
		if m.User == n.user && m.Channel == channel && m.Traces.names(n.id) && life.overlaps(span{m.At, m.At}) {
			count++
		}
	}

	return count
}

// judgeFloodWindow checks that the flood limit only delays a message that could go out now, and does not let it expire.
func (j *judge) judgeFloodWindow(n *notice, channel string, o outcome, r *rest) {
	expires := strings.Contains(o.Detail, "has reached the limit") && strings.Contains(o.Detail, "because it expires")
	life := span{n.born.From, r.Looked.To}

	if expires && max(j.quiet(n.user, life), j.paused(n.user, life)) == no && len(j.settings(n.user, life)) == 1 && !j.delayed(channel, life) {
		j.blame("flood window", n, "has at %s: %s", clock(r.To), o.Detail)
	}
}

// judgeOwnCount checks that a message waits for the flood limit only if its own channel has had enough of the flow.
func (j *judge) judgeOwnCount(n *notice, channel string, o outcome, r *rest) {
	if o.State != "pending" || !strings.Contains(o.Detail, "has reached the limit") || len(n.peers) > 0 {
		return
	}

	others := 0
	for _, p := range j.notices {
		inFlow := p != n && p.user == n.user && p.stored != no && p.Kind == n.Kind && p.Workspace == n.Workspace
		if inFlow && (p.asksFor(channel) || len(p.resends) > 0) {
			others++
		}
	}

	if others < floodCount {
		j.blame("flood count", n, "has only %d others of its flow on %s, but has at %s: %s", others, channel, clock(r.To), o.Detail)
	}
}
