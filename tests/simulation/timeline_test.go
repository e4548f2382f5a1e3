package simulation

import (
	"slices"
	"strings"
)

// judgeTimelines checks sentence 5: each row agrees with what was received, and gives a true reason.
func (j *judge) judgeTimelines(r *rest) {
	if !j.calm(r) {
		return
	}

	for _, user := range everyone {
		j.judgeSummary(user, r)
	}

	j.judgeSharedOutcomes(r)

	for _, n := range j.notices {
		rows, ok := r.Timelines[n.user]
		if !ok || n.stored == no || n.born.To.After(r.Looked.From) {
			continue
		}

		i := n.rowIn(rows)
		if i < 0 {
			if n.inBell(r.Looked) == yes && n.Group == "" {
				j.blame("timeline lacks", n, "has no row at %s", clock(r.Looked.To))
			}
			continue
		}

		if !j.causeFits(n, rows[i].Cause, r.Looked) {
			j.blame("timeline's cause ("+rows[i].Cause+")", n, "has that cause at %s", clock(r.Looked.To))
		}

		if n.lentID(r.Looked) {
			continue
		}

		for _, channel := range channels {
			o := rows[i].Channels[channel]
			if !j.outcomeFits(n, channel, o, r) {
				j.blame("timeline ("+o.State+" "+o.Reason+")", n, "has for %s at %s: %s", channel, clock(r.Looked.To), o.Detail)
				continue
			}

			if channel == "email" && o.State == "sent" {
				j.judgeSent(n, o, r)
			}

			j.judgeForecast(n, channel, o, r)
			j.judgeFloodWindow(n, channel, o, r)
			j.judgeOwnCount(n, channel, o, r)
		}
	}
}

// rowIn returns the index of n's row, or -1. A newer row may show n too, under the id of an event that was recalled.
func (n *notice) rowIn(rows []row) int {
	found := -1

	for i, r := range rows {
		if n.describedBy(r) && (found < 0 || r.ID < rows[found].ID) {
			found = i
		}
	}

	return found
}

func (n *notice) describedBy(r row) bool {
	switch {
	case r.ID == 0:
		return false
	case n.serial != 0:
		return r.ID == n.serial
	case n.Group != "" && r.Broadcast == "":
		return false // after a recall, an item has the id of one event and the title of another
	case n.broadcast != "":
		return r.Broadcast == n.broadcast
	default:
		return r.shows(n.id)
	}
}

func (j *judge) causeFits(n *notice, cause string, s span) bool {
	if cause == "replaced" && len(n.followers(s.To)) > 0 {
		return true
	}

	// A group's item keeps the id of its newest event, even if that one is recalled.
	if n.Group != "" && n.was(s, "recalled") != no {
		return true
	}

	if cause == "trimmed" && j.forgetsRemoval(n, s) {
		return true
	}

	if cause == "too_old" {
		return j.Retention == shortRetention && s.To.Sub(n.born.From) > 7*day-earlySlack
	}

	if slices.Contains(gone, cause) {
		return n.was(s, cause) != no
	}

	if n.NoBell {
		return cause == "email_only" && n.inBell(s) != no
	}

	// Of one that has expired, it is still true that she had it.
	had := slices.Contains([]string{"delivered", "read", "archived"}, cause)
	if n.inBell(s) == no && (!had || n.was(s, "expired") == no) {
		return false
	}

	switch cause {
	case "read", "archived":
		return n.was(s, cause) != no
	case "delivered":
		unmarked := n.was(s, "read", "archived") != yes || n.was(s, "expired") != no // its marks end with it

		return n.was(s, "acked", "received", "seen", "read", "unread") != no && unmarked
	case "offline", "quiet_hours", "user_paused", "opened_later", "unacknowledged", "connection_lost", "gateway_restarted":
		return n.was(s, "acked", "received", "read", "archived") != yes
	default:
		return false
	}
}

// lentID reports whether n's row may describe an earlier event, which its item has shown since n was recalled.
func (n *notice) lentID(s span) bool {
	return n.was(s, "recalled") != no && slices.ContainsFunc(n.peers, func(o *notice) bool { return o.joinedBy(n) != no })
}

// outcomeFits checks that an event has its own outcome, or that of the message that showed it.
func (j *judge) outcomeFits(n *notice, channel string, o outcome, r *rest) bool {
	// A group keeps no outcomes for the events that it only counts.
	if n.buried(r.Looked.To) && (o.State == "" || o.Reason == "replaced") {
		return true
	}

	resends := n.resendsOn(channel, r.Looked)
	for _, again := range resends {
		if o.State != "" && j.outcomeIsTrue(again, channel, o, r) {
			return true
		}

		// The resend of a later event may leave n out.
		if o.State == "skipped" && j.outcomeIsTrue(n.asResend(channel, again.born), channel, o, r) {
			return true
		}
	}

	switch {
	case o.State == "":
		return !n.asksFor(channel) || n.inBell(r.Looked) != yes
	case o.State == "sent":
		return j.mayBeSent(n, channel, o, r)
	case o.State == "skipped" && j.headedWebhook(n, channel, r):
		return o.Reason == "cancelled" || j.outcomeIsTrue(n, channel, o, r)
	case o.State == "skipped":
		resent := func(again *notice) bool { // and not only quoted by another event's message
			index := j.shown(n, channel, span{again.born.From, r.From})
			return index >= 0 && again.stored == yes && slices.Contains(j.causes[line{index, n.id}], again)
		}

		return n.asksFor(channel) && !slices.ContainsFunc(resends, resent) && j.outcomeIsTrue(n, channel, o, r)
	}

	// A message that waits or has failed may be that of any event in the item.
	members := append([]*notice{n}, n.peers...)
	for _, follower := range n.followers(r.Looked.To) {
		members = append(members, follower.resends...)
	}

	return slices.ContainsFunc(members, func(member *notice) bool {
		return member.asksFor(channel) && !member.born.From.After(r.Looked.To) && j.outcomeIsTrue(member, channel, o, r)
	})
}

// headedWebhook reports whether n, without being owed, may have headed the webhook of earlier events while that had to
// wait. Its row was pending then, so it needs an end.
func (j *judge) headedWebhook(n *notice, channel string, r *rest) bool {
	life := span{n.born.From, r.To}
	if channel != "webhook" || n.asksFor(channel) || !j.delayed(channel, life) {
		return false
	}

	return slices.ContainsFunc(n.peers, func(o *notice) bool {
		due := j.earliest(o, channel)
		covers := func(p *notice) bool {
			return p.born.To.Before(due) && j.doubt(p, channel, span{due, r.To}) == ""
		}

		return o.asksFor(channel) && due.Before(r.To) && !slices.ContainsFunc(n.followers(due), covers)
	})
}

func (j *judge) mayBeSent(n *notice, channel string, o outcome, r *rest) bool {
	for i, m := range j.Messages {
		if m.User != n.user || m.Channel != channel || m.At.After(r.Looked.To) {
			continue
		}

		if j.carries(i, n) || (j.mayCount(i, n) && strings.Contains(o.Detail, "count")) {
			return true
		}
	}

	return false
}

// shown returns the index of the first message within s that names n, or -1.
func (j *judge) shown(n *notice, channel string, s span) int {
	return slices.IndexFunc(j.Messages, func(m message) bool {
		return m.User == n.user && m.Channel == channel && m.Traces.names(n.id) && s.overlaps(span{m.At, m.At})
	})
}

// judgeSharedOutcomes checks that a bounce fails all events of its e-mail, or none. A receipt ends with
// its notification (docs/receipts.md), so one that is gone keeps its outcome.
func (j *judge) judgeSharedOutcomes(r *rest) {
	for index, m := range j.Messages {
		if m.Channel != "email" || m.At.After(r.From) || !j.did(bounce, span{m.At, r.From}) {
			continue
		}

		byState := map[string]*notice{}

		for _, n := range slices.Concat(j.items[index]...) {
			only := j.shown(n, "email", span{j.Start, m.At}) == index && j.shown(n, "email", span{m.At.Add(1), r.Looked.To}) < 0

			i := n.rowIn(r.Timelines[n.user])
			if i >= 0 && only && len(n.resendsOn("email", r.Looked)) == 0 && n.inBell(r.Looked) == yes {
				byState[r.Timelines[n.user][i].Channels["email"].State] = n
			}
		}

		if byState["sent"] != nil && byState["failed"] != nil {
			j.blame("timeline's bounce", byState["sent"], "is sent at %s, but %s of the same email has failed", clock(r.To), byState["failed"])
		}
	}
}

func (j *judge) outcomeIsTrue(n *notice, channel string, o outcome, r *rest) bool {
	life := span{n.born.From, r.Looked.To}
	arrived := j.arrival(n, channel, "")

	if o.State == "sent" {
		return arrived.Before(life.To)
	}

	ever := func(condition func(person) bool) bool { return j.held(n.user, life, condition) != no }
	bounced := channel == "email" && (j.did(bounce, life) || ever(func(p person) bool { return p.Rejected }))

	// What has arrived is sent, unless it bounced, or a kill came before the record.
	// A later message may quote an event that was skipped, and one of a fallback and its resend may still wait.
	index := j.shown(n, channel, span{arrived, arrived})
	quoted := len(n.peers) > 0 && j.doubt(n, channel, span{n.firstCheck(channel), arrived}) != ""
	shared := len(j.causes[line{index, n.id}]) > 1 && (n.isResend() || len(n.resends) > 0)

	if arrived.Before(r.From) && index >= 0 && !quoted && !shared && !j.mayRepeat(arrived) && !j.unconfirmed(channel, arrived) {
		return o.State == "failed" && (bounced || (o.Reason == "given_up" && j.outlivedInOutage(n, channel, r)))
	}

	switch o.State {
	case "pending":
		// Once it is excused, an urgent event no longer takes its digest or group past quiet hours.
		waitsWithOthers := o.foreseesSkip() && j.quiet(n.user, r.span) != no

		return waitsWithOthers || j.mayBePending(n, channel, o.Reason, r)

	case "failed":
		if o.Reason == "given_up" {
			return j.givenUp(n, channel, life.To)
		}

		if channel == "email" && (n.Files == blockedFile || j.mayHaveLostFiles(n, life.To)) {
			return true
		}

		return bounced || j.did(endDevice, life) || ever(func(p person) bool { return p.Ended })

	default:
		excused := j.excuses(n, channel, life)

		switch o.Reason {
		case "gone":
			return n.was(life, gone...) != no
		case "read":
			return excused["read"] != no || min(excused["replaced"], n.was(life, "below the read position")) != no
		case "cancelled":
			return len(excused.atLeast(maybe)) > 0
		default:
			return excused[o.Reason] != no
		}
	}
}

func (j *judge) mayBePending(n *notice, channel, reason string, r *rest) bool {
	deadline := j.deadline(n, channel)
	if deadline != nil && !deadline.From.After(r.From) {
		return false
	}

	life := span{n.waitBegan(channel).From, r.Looked.To}

	switch reason {
	case "digest":
		return j.collected(n, channel) != no || j.changedAfter(n.user, r)
	case "quiet_hours":
		return j.quiet(n.user, span{life.From, later(life.To, j.ready(n, channel))}) != no
	case "user_paused":
		return j.mayHaveMetPause(n, channel, later(life.To, j.ready(n, channel)).Add(day)) || j.changedAfter(n.user, r)
	case "retrying", "paused":
		return j.down(channel, span{j.Start, life.To}) || j.throttled(channel, life) || j.appMayDelay(n.user, channel, life)
	default:
		return true
	}
}

// changedAfter reports whether the user's settings changed after r, which a forecast could not know.
func (j *judge) changedAfter(user string, r *rest) bool {
	return len(j.settings(user, span{r.To, never})) > 1
}
