package simulation

import (
	"encoding/json"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
)

const (
	// Due times are compared with this tolerance, for the rounding of clocks and timers.
	earlySlack = 100 * time.Millisecond
	lateSlack  = 2 * time.Second

	// takeover is how long the work of a node that has ended may wait for another.
	takeover = 2 * time.Minute
)

var never = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

// A span is the time within which something happened.
type span struct{ From, To time.Time }

func (s span) overlaps(o span) bool { return !s.From.After(o.To) && !o.From.After(s.To) }

func (s span) add(d time.Duration) span { return span{s.From.Add(d), s.To.Add(d)} }

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// A verdict says whether something held throughout a span (yes), or at no time in it (no). So max
// is "or", and min is "and".
type verdict int

const (
	no verdict = iota
	maybe
	yes
)

func verdictOf(b bool) verdict {
	if b {
		return yes
	}
	return no
}

func agreed(verdicts []verdict) verdict {
	for _, v := range verdicts {
		if v != verdicts[0] {
			return maybe
		}
	}

	return verdicts[0]
}

func (v verdict) allows(b bool) bool { return v == maybe || v == verdictOf(b) }

// A history is all that the judge knows: what was done and when, and what people received and saw.
type history struct {
	setup
	Entries  []entry
	People   map[string][]change
	Rests    []rest
	Messages []message
	Failures []failure // at the end; nil if the player has not asked
	Script   []string  // what was done and received, for a person to read

	byAction map[action][]*entry // see entriesOf
}

// An entry is a step that took effect.
type entry struct {
	step
	span

	Receipts  map[string]receipt // of a publish to users
	Broadcast string
	Since     time.Time // of a discard; zero without one
	Before    time.Time // likewise
	Items     []item    // what a mark or an item's recall was aimed at, as the bell listed it just before
	Warned    bool
	Finished  bool // the response to a broadcast's edit or recall says that all copies have followed
	Refused   bool // a resend got 404, or a write of preferences got 400
	Referred  bool // the response to a write of preferences names the route for resubscribing
	Unsure    bool // a first attempt got 503, so the response may not tell what happened

	Listed    map[string][]string // by user: the scheduled IDs with a publish's scheduleKey, just after it
	Cancelled int                 // the response to cancelReminder
}

type receipt struct {
	UserID    string
	ID        int64
	Skipped   string
	Scheduled string
}

// A change gives a person new settings.
type change struct {
	span
	person
	Step step

	Refused  bool // the write got 400
	Referred bool // see entry
}

// A rest is a wait until the gateway had done all that was due, and what everybody saw afterwards.
type rest struct {
	span
	Looked    span
	Bells     map[string][]item
	Timelines map[string][]row
	Summaries map[string]summary
}

type message struct {
	At      time.Time
	Channel string
	User    string
	To      string
	Traces  traces
	Whole   string // with an e-mail's headers
	layout

	// These are set only for an email.
	From        string
	Subject     string
	ReplyTo     string
	Files       []string // see attachmentLabels
	Invitations []string // see invitationLabels
}

// An item is an entry of GET /inbox.
type item struct {
	ID        int64
	Kind      string
	Workspace string
	About     string
	Read      *bool // only if it was marked by itself
	Archived  bool
	Quiet     bool
	Message   json.RawMessage
	Action    string
	Traces    traces
	Group     struct {
		Key        string
		Count      int
		ActorCount int
		Actors     json.RawMessage
	}
}

func (i item) read() bool { return i.Read != nil && *i.Read }

func (i item) hasButtons() bool { return strings.Contains(string(i.Message), `"actions"`) }

// A row is an entry of the timeline.
type row struct {
	ID        int64
	Broadcast string
	Title     string
	Cause     string
	Note      string
	Kind      string
	Workspace string
	Advice    string
	Channels  map[string]outcome
}

func (r row) shows(event int) bool {
	return strings.HasPrefix(r.Title, "note-"+strconv.Itoa(event)+".")
}

type outcome struct {
	State     string
	Reason    string
	Detail    string
	At        int64 // Unix ms, or 0
	Receivers map[string]struct{}
}

// A summary is the timeline's finding about a user's e-mail.
type summary struct{ Reason, Text string }

// troubles is the key in byAction of the outages, throttles and repairs.
const troubles action = "troubles"

// entriesOf returns the entries of one action, in order. The judge asks so often that it has an index.
func (h *history) entriesOf(do action) []*entry {
	if h.byAction == nil { // the player's history, which still grows
		return h.index()[do]
	}

	return h.byAction[do]
}

func (h *history) index() map[action][]*entry {
	byAction := map[action][]*entry{}

	for i := range h.Entries {
		e := &h.Entries[i]
		byAction[e.Do] = append(byAction[e.Do], e)

		if e.Do == outage || e.Do == throttle || e.Do == repair {
			byAction[troubles] = append(byAction[troubles], e)
		}
	}

	return byAction
}

// did reports whether such a step was taken within s.
func (h *history) did(do action, s span) bool {
	return slices.ContainsFunc(h.entriesOf(do), func(e *entry) bool { return e.overlaps(s) })
}

// calm reports whether no work of a node that has ended can have been left over after r.
func (h *history) calm(r *rest) bool {
	recently := span{r.From.Add(-takeover), r.To}

	return !h.did(kill, recently) && !h.did(restart, recently)
}

// throttled reports whether a pause or a low rate held the channel's queue at some time in s.
func (h *history) throttled(channel string, s span) bool {
	return h.unrepaired(s, func(e *entry) bool { return e.Do == throttle && e.throttles(channel) })
}

// throttles reports whether a throttle applies to a channel.
func (s step) throttles(channel string) bool {
	return s.How != "rate" || channel == "email"
}

// delayed reports whether a message may have had to wait in its channel's queue beyond the end of s.
// A failure of the app counts for all users here, but not for deadlines.
func (h *history) delayed(channel string, s span) bool {
	waitsForApp := func(user string) bool { return h.appMayDelay(user, channel, s) }

	return h.backlogged(channel, s) || slices.ContainsFunc(everyone, waitsForApp)
}

// backlogged is delayed for the troubles that concern a whole channel.
func (h *history) backlogged(channel string, s span) bool {
	return h.throttled(channel, s) || h.down(channel, span{s.From.Add(-maxBackoff), s.To})
}

// uptime returns for how much of s a node ran.
func (h *history) uptime(s span) time.Duration {
	up := s.To.Sub(s.From)

	for _, e := range h.Entries {
		if e.Do == restart && e.overlaps(s) {
			up -= earlier(e.To, s.To).Sub(later(e.From, s.From))
		}
	}

	return up
}

// restAfter returns the first rest by whose end all that was due at t had been done, or nil.
func (h *history) restAfter(t time.Time) *rest {
	for i := range h.Rests {
		r := &h.Rests[i]
		if !r.From.Before(t) && h.calm(r) {
			return r
		}
	}

	return nil
}

// doneBy returns when background work that was due at t had certainly been done.
func (h *history) doneBy(t time.Time) time.Time {
	r := h.restAfter(t)
	if r == nil {
		return never
	}

	return r.To
}

// settledAfter returns the end of the rest in which, or before which, something happened at t.
func (h *history) settledAfter(t time.Time) time.Time {
	for i := range h.Rests {
		r := &h.Rests[i]
		if !r.Looked.To.Before(t) && h.calm(r) {
			return r.Looked.To
		}
	}

	return never
}

// reached returns when the clock first said t or more: it skips the times within a jump, except
// for the first seconds, which the site may spend on coming to rest.
func (h *history) reached(t time.Time) time.Time {
	for _, e := range h.entriesOf(wait) {
		if t.After(e.To.Add(30*time.Second-e.Wait)) && t.Before(e.From.Add(e.Wait)) {
			return e.From.Add(e.Wait)
		}
	}

	return t
}

// awake returns the parts of s that no jump of the clock has skipped.
func (h *history) awake(s span) []span {
	var parts []span

	for _, e := range h.entriesOf(wait) {
		skipped := span{e.To.Add(30*time.Second - e.Wait), e.From.Add(e.Wait)}
		if !skipped.From.Before(skipped.To) || !skipped.overlaps(s) {
			continue
		}

		if s.From.Before(skipped.From) {
			parts = append(parts, span{s.From, skipped.From})
		}

		s.From = skipped.To
	}

	if !s.From.After(s.To) {
		parts = append(parts, s)
	}

	return parts
}

// onItsWay returns the span in which it was decided to send m, if that was not before t. Nothing is
// on its way across a rest, because a message that waits is checked again when its turn comes.
func (h *history) onItsWay(m message, t time.Time) span {
	for _, r := range h.Rests {
		if r.To.Before(m.At) {
			t = later(t, r.From)
		}
	}

	return span{earlier(h.reached(t), m.At), m.At}
}

// mayRepeat reports whether a node may have been killed before it had recorded what it sent at t.
func (h *history) mayRepeat(t time.Time) bool {
	return h.did(kill, span{t, h.doneBy(t)})
}

// down reports whether the channel's service was unavailable at some time in s.
func (h *history) down(channel string, s span) bool {
	return h.unrepaired(s, func(e *entry) bool { return e.Do == outage && e.Channel == channel })
}

// unconfirmed reports whether a message that arrived at t was a text to which the app has responded with 500. For the
// gateway, that attempt has failed.
func (h *history) unconfirmed(channel string, t time.Time) bool {
	return channel == "sms" && h.down(channel, span{t, t})
}

// unrepaired reports whether a trouble had begun, and was not yet repaired, at some time in s.
func (h *history) unrepaired(s span, trouble func(*entry) bool) bool {
	found := false

	for _, e := range h.entriesOf(troubles) {
		switch {
		case trouble(e) && !e.From.After(s.To):
			found = true
		case e.Do == repair && e.To.Before(s.From):
			found = false
		}
	}

	return found
}

// settings returns all settings that the user may have had at some time in s.
func (h *history) settings(user string, s span) []person {
	changes := h.People[user]

	// Her changes are in order, so only the last one before s counts.
	first := sort.Search(len(changes), func(i int) bool { return changes[i].To.After(s.From) })

	found := []person{{}}
	if first > 0 {
		found = changes[first-1].during(s)
	}

	for i := first; i < len(changes) && !changes[i].From.After(s.To); i++ {
		found = append(found, changes[i].during(s)...)
	}

	return found
}

// held says whether the user's settings met a condition during s.
func (h *history) held(user string, s span, condition func(person) bool) verdict {
	var verdicts []verdict
	for _, p := range h.settings(user, s) {
		verdicts = append(verdicts, verdictOf(condition(p)))
	}

	return agreed(verdicts)
}

func (h *history) quiet(user string, s span) verdict {
	var verdicts []verdict
	for _, p := range h.settings(user, s) {
		zone := p.digestZone()
		verdicts = append(verdicts, max(p.General.QuietHours.during(s, zone), p.App.QuietHours.during(s, zone)))
	}

	return agreed(verdicts)
}

// publishOf returns the entry of an event, or the zero value.
func (h *history) publishOf(event int) entry {
	for i := range h.Entries {
		if h.Entries[i].Do == publish && h.Entries[i].ID == event {
			return h.Entries[i]
		}
	}

	return entry{}
}

// idOf returns the id of a user's copy of an event, or 0 if no receipt, bell or timeline has told it.
func (h *history) idOf(event int, user string) int64 {
	e := h.publishOf(event)
	if id := e.Receipts[user].ID; id != 0 {
		return id
	}

	for _, r := range h.Rests {
		// After a recall, an item has the id of one event and the title of another.
		if r.To.Before(e.From) || (e.Event.Group != "" && h.recalledWithin(span{e.From, r.To})) {
			continue
		}

		for _, i := range r.Bells[user] {
			if i.Traces.shows(event) {
				return i.ID
			}
		}

		for _, row := range r.Timelines[user] {
			ofBroadcast := e.Broadcast != "" && row.Broadcast == e.Broadcast
			if row.ID != 0 && (ofBroadcast || row.shows(event)) {
				return row.ID
			}
		}
	}

	return 0
}

func (h *history) recalledWithin(s span) bool { return h.did(recall, s) || h.did(remove, s) }
