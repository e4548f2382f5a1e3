package live

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// checkFrames judges the frames that a page has received since the last call. checkUpdates must have run.
func (m *model) checkFrames(p *page) {
	for _, f := range p.received {
		var problem string

		switch {
		case f.Denied:
			problem = m.judgeDenied(p, f)
		case m.forbids(p.user, f.resource, f.watchedSince, f.at):
			problem = "the user has had no grant since the watch began"
		case f.Type == "viewers":
			problem = m.judgeViewers(p, f)
		default:
			problem = m.judgeUpdate(p, f)
		}

		if problem != "" {
			m.violate("%s got %s: %s", p, f, problem)
		}
	}

	p.received = nil
}

func (m *model) judgeDenied(p *page, f frame) string {
	a := m.accessOf(p.user, f.resource)
	d := m.lastDenial(p.user, f.resource)

	if a.allowed && !a.expiring {
		return "the user has a grant"
	}

	if f.isPublic() && !f.fromOldNode {
		return "nobody is denied a public resource"
	}

	if d == nil || p.user == visitor || f.at.Sub(d.began) > refusalPeriod-time.Second {
		return ""
	}

	endedTheGrant := len(a.withdrawn) > 0 && a.withdrawn[len(a.withdrawn)-1].denial == d
	if f.RetryIn <= 0 && (endedTheGrant || f.watchedSince.After(d.ended)) {
		return "grants are refused, so it needs retryIn"
	}

	return ""
}

func (m *model) judgeUpdate(p *page, f frame) string {
	messages := f.messages()
	newest := max(f.Seq, f.Last)
	continues := f.Append != nil && !f.Reset

	switch {
	case p.user == visitor && f.ExpiresIn > 0 && time.Duration(f.ExpiresIn)*time.Millisecond < 23*time.Hour:
		return "without a grant, expiresIn is a day"
	case f.Seq == 0 && messages == nil:
		return "" // this proves nothing, so the client reports it as missed
	case f.ExpiresIn > 0 && !continues && newest < m.storedBefore(f.resource, f.watchedSince):
		return "a newer update was stored before the watch began"
	case messages == nil:
		return m.judgeEmptyAnswer(f)
	}

	u := m.updates[messages[0].Update]

	switch {
	case u.resource != f.resource || u.stale || u.seq != f.Seq:
		return fmt.Sprintf("that message went to %s, and got seq %d and stale=%t", u.resource, u.seq, u.stale)
	case !slices.Equal(messages, u.messages()) || len(f.Append) != u.appended:
		return fmt.Sprintf("the messages are not those of update %d, which appended %d", u.index, u.appended)
	case f.fromOldNode && u.appended > 0:
		return "an old node must not show an append"
	case m.forbids(p.user, f.resource, u.began, f.at):
		return "it was published after a denial had returned"
	case f.unwanted && u.began.After(p.settled):
		return "the page does not watch that"
	case f.Seq != f.had && !f.missed() && u.prev != f.had:
		return fmt.Sprintf("missed is false, but the page has skipped seq %d", u.prev)
	case f.Prev != u.prev:
		return fmt.Sprintf("the seq before it is %d", u.prev)
	case newest < f.had && !m.takenBack[revision{f.resource, f.had}]:
		return fmt.Sprintf("the page already had the newer seq %d", f.had)
	case f.Reset:
		return m.judgeReset(f, u)
	case continues && f.Prev == 0:
		return "the first frame of a list needs reset"
	case continues && f.Prev != f.had && !f.leftover:
		return fmt.Sprintf("it skips or repeats an append, because the page had seq %d", f.had)
	}

	return ""
}

// judgeEmptyAnswer judges a frame that has a seq but no message, which says that the page is up to date.
func (m *model) judgeEmptyAnswer(f frame) string {
	if f.Seq == f.had || f.named || f.leftover {
		return ""
	}

	u := m.stored[revision{f.resource, f.Seq}]
	if f.fromOldNode && u != nil && u.appended > 0 { // it sees the seq of a list, but must not show an append
		return ""
	}

	return fmt.Sprintf("the message is missing, but the page had seq %d", f.had)
}

// judgeReset judges the first frame of a whole list, which carries the update first.
func (m *model) judgeReset(f frame, first *update) string {
	last := m.stored[revision{f.resource, f.Last}]
	if last == nil {
		return "no update has the seq in last"
	}

	stored := last.list
	isAnswerToAll := f.askedForAll && f.ExpiresIn > 0

	switch {
	case !stored.hasAppends():
		return "a lone plain update needs no reset"
	case stored.kept()[0] != first:
		return fmt.Sprintf("the list began with seq %d at that time", stored.kept()[0].seq)
	case f.Trimmed != stored.isTrimmed():
		return fmt.Sprintf("trimmed must be %t", stored.isTrimmed())
	case stored.continues(f.had) && !isAnswerToAll:
		return fmt.Sprintf("the list has all that follows the page's seq %d", f.had)
	}

	return ""
}

// missed is what the browser client passes to its handler.
func (f frame) missed() bool { return f.had == 0 || f.Prev != f.had }

func (m *model) judgeViewers(p *page, f frame) string {
	if !m.accessOf(p.user, f.resource).everViewer {
		return "the user's grant does not include viewers"
	}

	if distinct := slices.Compact(slices.Sorted(slices.Values(f.Users))); f.Count != len(distinct) || f.Count != len(f.Users) {
		return "each user must count once"
	}

	if f.tooOften {
		return "viewers come more than once a second"
	}

	for _, user := range f.Users {
		if !m.accessOf(user, f.resource).everViewer {
			return user + " must not be listed"
		}
	}

	for _, user := range f.hadViewers {
		if m.steadyViewers[accessKey{user, f.resource}] && !slices.Contains(f.Users, user) {
			return user + " was listed, and has not left"
		}
	}

	return ""
}

// unmet lists what a page must still receive. checkUpdates must have run.
func (m *model) unmet(p *page, final bool) (list []string) {
	for r, w := range p.watches {
		a := m.accessOf(p.user, r)
		stored := m.lists[r]

		switch {
		case a.expiring && !final, w.denied:
		case a.expiring || !m.mayWatch(p, r):
			list = append(list, fmt.Sprintf("%s was not told that %s is denied", p, r))
		case !w.answered:
			list = append(list, fmt.Sprintf("%s has no answer to its watch of %s", p, r))
		case m.expiring[r] && !final:
		case p.connection.old && (stored.hasAppends() || m.expiring[r]): // its node does not hear of appends
		case w.seq != stored.newest():
			list = append(list, fmt.Sprintf("%s has seq %d of %s, but the newest is %d", p, w.seq, r, stored.newest()))
		case !stored.isShownBy(w.list):
			list = append(list, fmt.Sprintf("%s shows %v of %s, want %s", p, w.list, r, stored.state()))
		}
	}

	for _, id := range m.notifications[p.user] {
		if !p.notifications[id] {
			list = append(list, fmt.Sprintf("%s lacks notification %d", p, id))
		}
	}

	if p.awaitsPong {
		list = append(list, fmt.Sprintf("%s has no pong", p))
	}

	return list
}

// mayWatch reports whether a page has access at present. An old node knows no public resources.
func (m *model) mayWatch(p *page, r resource) bool {
	return m.accessOf(p.user, r).allowed || (r.isPublic() && !p.connection.old)
}

// viewers returns the sorted users who must be listed for each resource in the end.
func (m *model) viewers(pages []*page) map[resource][]string {
	listed := map[resource][]string{}

	for _, p := range pages {
		for r := range p.watches {
			if m.isViewer(p, r) && !slices.Contains(listed[r], p.user) {
				listed[r] = append(listed[r], p.user)
			}
		}
	}

	for users := range maps.Values(listed) {
		slices.Sort(users)
	}

	return listed
}

func (m *model) isViewer(p *page, r resource) bool {
	a := m.accessOf(p.user, r)

	return a.allowed && a.viewers && !p.watches[r].denied
}

func (m *model) wrongViewers(pages []*page) (list []string) {
	listed := m.viewers(pages)

	for _, p := range pages {
		for r, w := range p.watches {
			got := slices.Sorted(slices.Values(w.viewers))
			if m.isViewer(p, r) && !slices.Equal(got, listed[r]) {
				list = append(list, fmt.Sprintf("%s shows the viewers %v of %s, want %v", p, got, r, listed[r]))
			}
		}
	}

	return list
}

func summary(problems []string) string {
	const most = 12

	text := strings.Join(problems[:min(len(problems), most)], "\n")
	if len(problems) > most {
		text += fmt.Sprintf("\nand %d more", len(problems)-most)
	}

	return text
}
