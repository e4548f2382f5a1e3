package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// A fault is a broken promise. Shrinking keeps its rule.
type fault struct {
	rule   string
	user   string
	event  int
	detail string
}

func (f fault) String() string { return f.rule + ": " + f.detail }

func (f fault) sameAs(o fault) bool {
	return f.rule == o.rule && f.user == o.user && f.event == o.event
}

// A judge holds a history against the five rules of docs/reference/delivery-rules.md. It predicts no message:
// where a race or the manual leaves something open, it allows both outcomes.
type judge struct {
	*history
	notices []*notice
	faults  []fault

	items  [][][]*notice      // by message; see itemsOf
	causes map[line][]*notice // the fallbacks and resends for whose sake a message may have had an event's item

	counted map[int][]*notice // by email: what it must count; see requireCount

	// Of the debts, some must arrive and some must not. The others are open, and either is accepted.
	debts int
	open  []string // why each is

	delayLists map[debt][]string
	earliests  map[debt]time.Time
	deadlines  map[debt]*rest
}

// A debt is a fallback or resend on one channel.
type debt struct {
	*notice
	channel string
}

// A line is an event in the message with an index.
type line struct{ message, event int }

func remember[T any](known map[debt]T, d debt, find func(*notice, string) T) T {
	if _, ok := known[d]; !ok {
		known[d] = find(d.notice, d.channel)
	}

	return known[d]
}

func newJudge(growing *history) *judge {
	h := new(*growing)
	h.byAction = h.index()

	j := &judge{
		history:    h,
		notices:    noticesOf(h),
		causes:     map[line][]*notice{},
		counted:    map[int][]*notice{},
		delayLists: map[debt][]string{},
		earliests:  map[debt]time.Time{},
		deadlines:  map[debt]*rest{},
	}

	for _, m := range h.Messages {
		j.items = append(j.items, j.itemsOf(m))
	}

	return j
}

func faultsOf(h *history) []fault { return judged(h).faults }

func judged(h *history) *judge {
	j := newJudge(h)

	j.judgeReceipts()
	j.judgeResponses()
	j.judgeChoices()
	j.judgeReminders()
	j.judgeMissedRecalls()
	j.judgeFileWarnings()

	for i := range h.Rests {
		j.judgeBells(&h.Rests[i])
	}

	for i := range h.Messages {
		j.judgeMessage(i)
		j.judgeEmailValues(h.Messages[i])
		j.judgeLayout(i)
		j.judgeFiles(i)
		j.judgeWorkspace(i)
		j.judgeSender(i)
		j.judgeGroupMessage(i)
		j.judgeMessageCount(i)
		j.judgePauseSentence(i)
		j.judgeAppFailure(i)
	}

	j.eachDebt(j.judgeDebt)
	j.judgeThrottles()
	j.judgeFloodLimit()
	j.judgeHeldEmails()
	j.judgeSharedDigests()
	j.judgeFileOrder()
	j.judgeThreads()

	for _, channel := range channels {
		if h.summarizes(channel) {
			j.judgeQuietDigests(channel)
		}
	}

	for i := range h.Rests {
		j.judgeTimelines(&h.Rests[i])
	}

	j.judgeCounts()

	return j
}

// blame reports a fault, once for each rule and notice.
func (j *judge) blame(rule string, n *notice, format string, args ...any) {
	for _, f := range j.faults {
		if f.rule == rule && f.user == n.user && f.event == n.id {
			return
		}
	}

	j.faults = append(j.faults, fault{rule, n.user, n.id, n.String() + " " + fmt.Sprintf(format, args...)})
}

func clock(t time.Time) string { return t.UTC().Format("Mon 02 15:04:05.000") }

func (j *judge) eachDebt(do func(n *notice, channel string)) {
	for _, n := range j.notices {
		if n.stored == no {
			continue
		}

		for _, f := range n.steps {
			for _, channel := range f.Via {
				do(n, channel)
			}
		}

		for _, again := range n.resends {
			do(again, again.steps[0].Via[0])
		}
	}
}

// judgeDebt checks sentences 1 and 4: what nothing can have excused has arrived by its deadline.
func (j *judge) judgeDebt(n *notice, channel string) {
	j.debts++
	j.judgeLastChance(n, channel)
	j.judgeEarlyWeekly(n, channel)
	j.judgePruned(n, channel)

	r := j.deadline(n, channel)
	if r == nil {
		j.leaveOpen(n, channel, never, "no deadline")
		return
	}

	pending := span{n.firstCheck(channel), r.To}
	if doubt := j.doubt(n, channel, pending); doubt != "" {
		j.leaveOpen(n, channel, r.To, doubt)
		return
	}

	j.judgeCounted(n, channel)

	if channel == "email" {
		j.judgePushedOut(n, r)
		j.requireCount(n, r)
	}

	// An e-mail may go to any address that she had meanwhile. A push goes to each device that she kept.
	receivers := []string{""}
	if channel != "email" {
		receivers = j.keptReceivers(n.user, channel, pending)
	}

	for _, to := range receivers {
		at := j.arrival(n, channel, to)

		switch {
		case at.Equal(never):
			j.blame("lost", n, "was owed by %s at %s, and never came %s", channel, clock(r.To), to)
		case at.After(r.Looked.To):
			j.blame("late", n, "was owed by %s at %s, and came at %s", channel, clock(r.To), clock(at))
		}
	}
}

// doubt returns why n may not have been owed throughout s, or "".
func (j *judge) doubt(n *notice, channel string, s span) string {
	s.From = earlier(s.To, later(s.From, n.born.From)) // a replacement may be due before it is stored

	var excused []string
	for _, check := range j.checks(n, channel, s) {
		excused = append(excused, j.excuses(n, channel, check).atLeast(maybe)...)
	}

	switch {
	case n.stored != yes:
		return "perhaps not stored"
	case len(excused) > 0:
		return excused[0]
	case channel == "email" && j.mayBeRejectedEarly(n, s):
		return "rejected"
	case channel == "email" && n.Files == blockedFile:
		return "file rejected"
	case channel == "email" && j.mayHaveLostFiles(n, s.To):
		return "files freed"
	case j.givenUp(n, channel, s.To):
		return "given up"
	case n.onlyCounted(s.To):
		return "only counted"
	default:
		return ""
	}
}

// mayBeRejectedEarly reports whether the mail server may have rejected the email for another event of n's group
// within s. That email has brought n forward, but is not among the messages.
func (j *judge) mayBeRejectedEarly(n *notice, s span) bool {
	return slices.ContainsFunc(n.peers, func(o *notice) bool {
		if !o.asksFor("email") {
			return false
		}

		tried := span{later(s.From, j.earliest(o, "email")), earlier(s.To, j.doneBy(j.ready(o, "email")))}

		return tried.From.Before(tried.To) && j.held(n.user, tried, func(p person) bool { return p.Rejected }) != no
	})
}

// leaveOpen counts a debt that need not arrive by the end, unless any message for it would be a fault too.
func (j *judge) leaveOpen(n *notice, channel string, end time.Time, why string) {
	if j.endedBy(n, channel) != "" || (channel == "email" && n.Files == blockedFile) {
		return
	}

	from := later(j.earliest(n, channel), n.born.From)

	for _, r := range j.Rests {
		if r.To.Before(from) || r.To.After(end) {
			continue
		}

		s := span{j.reached(from), r.To}
		from = later(from, r.From)

		held := j.quiet(n.user, s) == yes && !j.passesQuietHours(n, channel, s.To)
		paused := j.paused(n.user, s) == yes && !j.passesPause(n, channel, s.To)

		waitsForApp := channel != "webhook" && j.appFails(n.user, s) == yes && n.urgent() == no

		if !held && !paused && !waitsForApp && !j.blocked(channel, s) && len(j.excuses(n, channel, s).atLeast(yes)) == 0 {
			j.open = append(j.open, why)
			return
		}
	}
}

func (j *judge) keptReceivers(user, channel string, s span) []string {
	settings := j.settings(user, s)

	return slices.DeleteFunc(settings[0].receivers(user, channel), func(to string) bool {
		return j.held(user, s, func(p person) bool { return slices.Contains(p.receivers(user, channel), to) }) != yes
	})
}

// arrival returns when the first message that stands for n reached the receiver, or any if it is "".
func (j *judge) arrival(n *notice, channel, to string) time.Time {
	counted := never

	for i, m := range j.Messages {
		if m.User != n.user || m.Channel != channel || (to != "" && m.To != to) {
			continue
		}

		if j.carries(i, n) && j.pays(i, n) {
			return m.At
		}

		if j.mayCount(i, n) {
			counted = earlier(counted, m.At)
		}
	}

	return counted
}

// pays reports whether a message may be n's: a resend and a fallback do not stand in for each other.
func (j *judge) pays(index int, n *notice) bool {
	causes := j.causes[line{index, n.id}]

	return len(causes) == 0 || slices.ContainsFunc(causes, func(o *notice) bool { return o.isResend() == n.isResend() })
}

// carries reports whether a message shows n, or may count it in its group. Only an e-mail about one group
// lists that group's earlier events, and any email says if it counts some.
func (j *judge) carries(index int, n *notice) bool {
	m := j.Messages[index]
	if m.At.Before(n.born.From) {
		return false
	}

	if m.Traces.shows(n.id) {
		return true
	}

	if m.Channel == "email" && m.Counted == 0 {
		return false
	}

	shown := func(o *notice) bool { return m.Traces.shows(o.id) }
	listsEvents := m.Channel == "email" && len(j.items[index]) == 1

	if n.buried(m.At) {
		return slices.ContainsFunc(n.peers, shown)
	}

	return !listsEvents && slices.ContainsFunc(n.followers(m.At), shown)
}

// itemsOf returns the notices that m names, with those of one group together.
func (j *judge) itemsOf(m message) [][]*notice {
	var items [][]*notice

	for _, n := range j.notices {
		if n.user != m.User || !m.Traces.names(n.id) {
			continue
		}

		i := slices.IndexFunc(items, func(item []*notice) bool { return slices.Contains(n.peers, item[0]) })
		if i < 0 {
			items = append(items, []*notice{n})
		} else {
			items[i] = append(items[i], n)
		}
	}

	return items
}

// judgeMessage checks sentence 3, and that each item of a message was owed, due, and not sent before.
func (j *judge) judgeMessage(index int) {
	m := j.Messages[index]
	items := j.items[index]

	if len(items) == 0 {
		detail := fmt.Sprintf("%s got a message by %s at %s that shows no event", m.To, m.Channel, clock(m.At))
		j.faults = append(j.faults, fault{rule: "empty", user: m.User, detail: detail})
	}

	if len(items) > 0 && len(slices.Concat(items...)) < len(m.Traces) {
		j.blame("not hers", items[0][0], "came by %s at %s with another user's event: %s", m.Channel, clock(m.At), m.Traces)
	}

	for _, item := range items {
		since, ok := j.judgeCause(index, item)
		if !ok {
			continue
		}

		for _, n := range item {
			if slices.ContainsFunc(j.causes[line{index, n.id}], (*notice).isResend) {
				n = n.asResend(m.Channel, n.born) // less excuses a resend than a fallback
			}

			j.judgeLine(index, n, j.onItsWay(m, since))
		}

		j.judgeOwnDigest(m, item[0], items)

		if j.window(item[0], m.Channel) != j.window(items[0][0], m.Channel) {
			j.blame("mixed workspaces", item[0], "came by %s in one message with %s", m.Channel, items[0][0])
		}
	}
}

// judgeCause looks for an event for whose sake the item may have been sent, and returns since when.
func (j *judge) judgeCause(index int, item []*notice) (time.Time, bool) {
	m := j.Messages[index]
	newest := item[len(item)-1]

	since := never
	rule := ""
	var objections []string

	candidates := append([]*notice{newest}, newest.peers...)
	for _, n := range item {
		candidates = append(candidates, n.resends...)
	}

	for _, n := range candidates {
		if n != newest && (!n.asksFor(m.Channel) || n.born.From.After(m.At)) {
			continue
		}

		broken, objection := j.objection(index, n)
		if broken == "" {
			since = earlier(since, j.earliest(n, m.Channel))

			for _, o := range item {
				j.causes[line{index, o.id}] = append(j.causes[line{index, o.id}], n)
			}

			continue
		}

		if rule == "" || rule == "not asked for" {
			rule = broken
		}

		objections = append(objections, fmt.Sprintf("note-%d %s", n.id, objection))
	}

	if since.Equal(never) {
		j.blame(rule, newest, "came by %s at %s, but %s", m.Channel, clock(m.At), strings.Join(objections, "; "))
	}

	return since, since.Before(never)
}

// objection returns the rule that a message breaks if it was sent for n's sake, or "".
func (j *judge) objection(index int, n *notice) (rule, detail string) {
	m := j.Messages[index]

	if n.stored == no {
		return "not hers", "was not to be stored for her"
	}

	if !n.asksFor(m.Channel) {
		return "not asked for", "has no fallback on that channel"
	}

	earliest := j.earliest(n, m.Channel)
	if m.At.Before(earliest) {
		return "early", "was not due before " + clock(earliest)
	}

	decided := j.onItsWay(m, earliest)

	if excused := j.excuses(n, m.Channel, decided).atLeast(yes); len(excused) > 0 {
		return "excused (" + excused[0] + ")", "was excused: " + strings.Join(excused, ", ")
	}

	if excuse := j.endedBy(n, m.Channel); excuse != "" {
		return "revived (" + excuse + ")", "was excused when it came due: " + excuse
	}

	if j.quiet(n.user, decided) == yes && !j.passesQuietHours(n, m.Channel, m.At) {
		return "quiet hours", "had to wait for the end of quiet hours"
	}

	if j.paused(n.user, decided) == yes && !j.passesPause(n, m.Channel, m.At) {
		return "user's pause", "was due during her pause"
	}

	if at := j.paidBefore(index, n); at.Before(never) {
		return "repeated", "had come at " + clock(at)
	}

	return "", ""
}

// paidBefore returns when an earlier message must have been n's, because resends cannot explain them all, or never.
func (j *judge) paidBefore(index int, n *notice) time.Time {
	m := j.Messages[index]
	others := map[*notice]bool{}
	count := 0

	for i, first := range j.Messages[:index] {
		same := first.User == m.User && first.Channel == m.Channel && (first.To == m.To || m.Channel == "email")
		if !same || !first.Traces.names(n.id) || first.At.Before(n.born.From) || j.mayRepeat(first.At) {
			continue
		}

		if j.mayRetryWithNewID(n, first, m) {
			continue
		}

		count++

		for _, o := range j.causes[line{i, n.id}] {
			if o != n && (o.isResend() || n.isResend()) {
				others[o] = true
			}
		}

		if count > len(others) {
			return first.At
		}
	}

	return never
}

// mayRetryWithNewID reports whether a message may be the retry of a text that the app has sent without confirming it.
// The app cannot drop that retry if a group's message now leads with another event (docs/custom-channels.md).
// An event that has joined n's group in between leaves its ID to the item, even if it is recalled.
func (j *judge) mayRetryWithNewID(n *notice, first, retry message) bool {
	joinedBetween := func(o *notice) bool { return o.born.overlaps(span{first.At, retry.At}) }
	changed := !maps.EqualFunc(first.Traces, retry.Traces, slices.Equal) || slices.ContainsFunc(n.followers(retry.At), joinedBetween)

	return changed && j.unconfirmed(first.Channel, first.At)
}

// judgeLine checks one event that a message names, which in a group need not be due itself.
func (j *judge) judgeLine(index int, n *notice, decided span) {
	m := j.Messages[index]
	came := fmt.Sprintf("came by %s at %s", m.Channel, clock(m.At))

	if n.stored == no || m.At.Before(n.born.From) {
		j.blame("not hers", n, "%s, but was not to be stored for her by then", came)
		return
	}

	if excused := j.excuses(n, m.Channel, decided).atLeast(yes); len(excused) > 0 {
		j.blame("excused line ("+excused[0]+")", n, "%s in a group, but was excused: %v", came, excused)
	}

	for _, version := range m.Traces[n.id] {
		if n.outdated(version, decided) {
			j.blame("outdated", n, "%s with the text %s", came, textOf(n.id, version))
		}
	}

	hers := j.held(n.user, decided, func(p person) bool { return slices.Contains(p.receivers(n.user, m.Channel), m.To) })
	if hers == no {
		j.blame("wrong receiver", n, "%s to %s, which was no longer hers", came, m.To)
	}
}

// schedules returns the periods of the schedules that n may have had during s, with 0 for none.
func (h *history) schedules(n *notice, s span) []time.Duration {
	var periods []time.Duration

	for _, p := range h.settings(n.user, s) {
		switch schedule := h.scheduleOf(p, n.event); schedule {
		case "daily":
			periods = append(periods, day)
		case "weekly":
			periods = append(periods, 7*day)
		default:
			interval, _ := time.ParseDuration(schedule) // 0 if it is none
			periods = append(periods, interval)
		}
	}

	if slices.Contains(periods, 7*day) && n.mayExpire() {
		periods = append(periods, day)
	}

	return periods
}

// judgeReceipts checks that a publish to users stores what they have not muted.
func (j *judge) judgeReceipts() {
	for _, n := range j.notices {
		if !n.background() && !n.stored.allows(n.receipt.ID != 0) {
			j.blame("receipt", n, "got the receipt %+v, which her settings contradict", n.receipt)
		}
	}
}
