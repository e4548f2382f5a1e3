package simulation

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
)

const catalogue = `[
	{"kind": "comment.*", "label": "Comments"},
	{"kind": "mention", "label": "Mentions", "ignoreMutes": true},
	{"kind": "billing.*", "label": "Billing", "locked": true, "lockedChannels": ["email"]},
	{"kind": "security", "label": "Security", "locked": true},
	{"kind": "receipt", "label": "Receipts", "lockedChannels": ["email", "webpush"]},
	{"kind": "tips", "label": "Tips", "default": {"email": false, "webpush": false}},
	{"kind": "news", "label": "News", "default": {"inbox": false}}
]`

var defaults = preferences{Channels: map[string]map[string]bool{
	"tips": {"email": false, "webpush": false},
	"news": {"inbox": false},
}}

func (s setup) locked(kind, channel string) bool {
	switch {
	case !s.Catalogue:
		return false
	case kind == "billing.due":
		return channel == "inbox" || channel == "email" || (s.LockedSMS && (channel == "sms" || channel == "webpush"))
	case kind == "security":
		return channel == "inbox"
	default:
		return kind == "receipt" && (channel == "email" || channel == "webpush")
	}
}

func (s setup) ignoresMutes(kind string) bool {
	return s.locked(kind, "inbox") || (s.Catalogue && kind == "mention")
}

const fallbackRules = "comment.*=10m:read:email+webpush:1h,mention=2m:acked:email+mobile+webhook"

var fallbackByKind = map[string][]fallback{
	"comment.new": {{After: 10 * time.Minute, Unless: "read", Via: []string{"email", "webpush"}, Digest: time.Hour}},
	"mention":     {{After: 2 * time.Minute, Unless: "acked", Via: []string{"email", "mobile", "webhook"}}},
}

const rulesWithSteps = "comment.*=2m:seen:webpush+sms/10m:read:email:1h,mention=2m:acked:email+mobile+webhook+sms"

var stepsByKind = map[string][]fallback{
	"comment.new": {
		{After: 2 * time.Minute, Unless: "seen", Via: []string{"webpush", "sms"}},
		{After: 10 * time.Minute, Unless: "read", Via: []string{"email"}, Digest: time.Hour},
	},
	"mention": {{After: 2 * time.Minute, Unless: "acked", Via: []string{"email", "mobile", "webhook", "sms"}}},
}

// rules returns the value of HERALD_FALLBACK, and what it means for each kind.
func (s setup) rules() (string, map[string][]fallback) {
	if s.SMS {
		return rulesWithSteps, stepsByKind
	}

	return fallbackRules, fallbackByKind
}

// stepsOf returns the steps that apply to e, with their defaults filled in. There is at least one, which may be empty.
func (s setup) stepsOf(e event) []fallback {
	steps := append([]fallback{e.Fallback}, e.MoreSteps...)

	_, byKind := s.rules()
	if e.Fallback.After == 0 && s.Rules && byKind[e.Kind] != nil {
		steps = slices.Clone(byKind[e.Kind])
	}

	if e.NoBell {
		return []fallback{stepVia(steps, "email").withoutBell()}
	}

	for i, f := range steps {
		if f.After > 0 && f.Via == nil {
			steps[i].Via = []string{"webpush", "mobile", "webhook"}
		}

		steps[i].Unless = cmp.Or(f.Unless, "acked")
	}

	return steps
}

// stepVia returns the step that names a channel, or else the first.
func stepVia(steps []fallback, channel string) fallback {
	for _, f := range steps {
		if slices.Contains(f.Via, channel) {
			return f
		}
	}

	return steps[0]
}

// None of these zones changes its offset.
var zones = map[string]*time.Location{
	"":           time.UTC,
	"UTC":        time.UTC,
	"Asia/Tokyo": time.FixedZone("", 9*3600),
	"-05:00":     time.FixedZone("", -5*3600),
}

// A person is what a user has chosen, and where she can be reached.
type person struct {
	General    preferences
	Workspaces map[string]preferences
	App        preferences
	AppFails   bool            // the app does not return her preferences, so App has those that were last fetched
	Fetched    time.Time       // when that was, if AppFails; zero if the gateway has none
	Mutes      map[string]bool // by thingOf

	// Unsubscribes are those that no later step was meant to end.
	Unsubscribes []scope
	// OffInPanel means that she has unsubscribed by turning off all email herself. Narrower switches still apply.
	OffInPanel bool
	// HasUnsubscribed stays true when the player can no longer tell which of them are left.
	HasUnsubscribed bool

	Address    string
	Zone       string // of her contact
	Suppressed bool
	Rejected   bool
	Devices    map[string]string // the channel of each working device
	Ended      bool              // a push service has dropped one of her devices
}

func thingOf(workspace, about string) string { return workspace + " " + about }

// A scope selects e-mail. An empty field selects all.
type scope struct{ Kind, Workspace string }

func (s scope) covers(kind, workspace string) bool {
	return matchesAny([]string{cmp.Or(s.Kind, "*")}, kind) && cmp.Or(s.Workspace, workspace) == workspace
}

type preferences struct {
	Muted         []string
	Channels      map[string]map[string]bool
	EmailSchedule map[string]string
	DigestAt      string
	Timezone      string
	QuietHours    quietHours
	Linked        map[string]*link
	PausedUntil   string
	PausedDays    []string
	Unsubscribed  []string
}

type link struct{ Locale string }

func (p person) linked() bool { return p.General.Linked["sms"] != nil }

func preferencesIn(body string) preferences {
	var p preferences
	_ = json.Unmarshal([]byte(body), &p) // the generator has encoded it

	return p
}

type quietHours struct{ From, To, Timezone string }

func (q quietHours) lackZone() bool { return q.From != "" && q.Timezone == "" }

func (p person) clone() person {
	p.Unsubscribes = slices.Clone(p.Unsubscribes)
	p.Mutes = maps.Collect(maps.All(p.Mutes))
	p.Devices = maps.Collect(maps.All(p.Devices))

	return p
}

// wants follows docs/reference/preference-precedence.md: a lock, the workspace, the general preferences, the default.
func (p person) wants(s setup, kind, workspace, channel string) bool {
	if s.locked(kind, channel) {
		return true
	}

	layers := []preferences{p.Workspaces[workspace], p.General}
	if s.Catalogue {
		layers = append(layers, defaults)
	}

	for _, layer := range layers {
		if channel == "inbox" && matchesAny(layer.Muted, kind) {
			return false
		}

		for _, pattern := range patternsOf(kind) {
			if on, ok := layer.Channels[pattern][channel]; ok {
				return on
			}

			// A workspace's wider patterns do not reach into a general unsubscribe.
			if channel == "email" && slices.Contains(p.General.Unsubscribed, pattern) {
				break
			}
		}
	}

	return true
}

func (p person) muted(s setup, e event) bool {
	if p.Mutes[thingOf(e.Workspace, e.About)] && !s.ignoresMutes(e.Kind) {
		return true
	}

	return matchesAny(p.App.Muted, e.Kind) || !p.wants(s, e.Kind, e.Workspace, "inbox")
}

// schedule returns immediate, an interval, daily, weekly, or "" if she has chosen none.
func (p person) schedule(e event) string {
	for _, layer := range []preferences{p.Workspaces[e.Workspace], p.General} {
		for _, pattern := range patternsOf(e.Kind) {
			if schedule, ok := layer.EmailSchedule[pattern]; ok {
				return schedule
			}
		}
	}

	return ""
}

// nextDigest returns the time of her first daily or weekly digest after t.
func (p person) nextDigest(schedule string, t time.Time) time.Time {
	next := nextTime(cmp.Or(p.General.DigestAt, "09:00"), p.digestZone(), t)

	for schedule == "weekly" && next.Weekday() != time.Monday {
		next = next.Add(day)
	}

	return next
}

func (p person) digestZone() *time.Location {
	return zones[cmp.Or(p.Zone, p.General.QuietHours.Timezone, p.General.Timezone, p.App.QuietHours.Timezone)]
}

// onOwnClock returns when her clock shows the date and hour that t has in its zone.
func (p person) onOwnClock(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), 0, 0, p.digestZone())
}

// receivers returns where a message on the channel would go.
func (p person) receivers(user, channel string) []string {
	if channel == "webhook" || (channel == "sms" && p.linked()) {
		return []string{user}
	}

	if channel == "email" && p.Address != "" {
		return []string{p.Address}
	}

	var devices []string
	for _, device := range slices.Sorted(maps.Keys(p.Devices)) {
		if p.Devices[device] == channel {
			devices = append(devices, device)
		}
	}

	return devices
}

// during says whether s lies in the quiet hours. Without a zone of their own, they use the user's.
func (q quietHours) during(s span, zone *time.Location) verdict {
	if q.From == "" {
		return no
	}

	if q.Timezone != "" {
		zone = zones[q.Timezone]
	}

	begins := nextTime(q.From, zone, s.From.Add(-earlySlack))
	ends := nextTime(q.To, zone, s.From.Add(-earlySlack))

	if earlier(begins, ends).Before(s.To.Add(earlySlack)) {
		return maybe
	}

	return verdictOf(ends.Before(begins))
}

// nextTime returns when a clock in the zone next says a time such as "09:00".
func nextTime(clock string, zone *time.Location, after time.Time) time.Time {
	parsed, _ := time.Parse("15:04", clock)
	local := after.In(zone)

	next := time.Date(local.Year(), local.Month(), local.Day(), parsed.Hour(), parsed.Minute(), 0, 0, zone)
	if !next.After(after) {
		next = next.Add(day)
	}

	return next
}

// patternsOf returns the patterns in use that match a kind, the strongest first.
func patternsOf(kind string) []string {
	prefix, _, ok := strings.Cut(kind, ".")
	if ok {
		return []string{kind, prefix + ".*", "*"}
	}

	return []string{kind, "*"}
}

func matchesAny(patterns []string, kind string) bool {
	return slices.ContainsFunc(patternsOf(kind), func(p string) bool { return slices.Contains(patterns, p) })
}
