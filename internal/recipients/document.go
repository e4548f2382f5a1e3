package recipients

import (
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// Inbox is the channel that stands for the notification itself. Without it nothing is stored, so no
// fallback follows either.
const Inbox = "inbox"

// Document is a user's stored preferences. The zero value has none.
type Document struct {
	Preferences
	Channels map[string]Switches `json:"channels,omitempty"` // by pattern

	EmailSchedule map[string]string `json:"emailSchedule,omitempty"` // by pattern: Immediate, an interval, Daily or Weekly
	DigestAt      string            `json:"digestAt,omitempty"`      // HH:MM; "": DefaultDigestAt
	// Unsubscribed has the patterns whose e-mail stays off until it is turned on by name (optout.go). For the general
	// preferences, that for every kind is not listed.
	Unsubscribed []string `json:"unsubscribed,omitempty"`

	Timezone string `json:"timezone,omitempty"` // see DigestZone

	PausedUntil time.Time `json:"pausedUntil,omitzero"` // in whole seconds
	PausedDays  []string  `json:"pausedDays,omitempty"` // in the zone of the user's digests

	Linked map[string]Link `json:"linked,omitempty"` // by custom channel

	revocable bool // if e-mail is off for every kind, that is no unsubscribe (optout.go)
	scoped    bool // it is for one workspace, and so has neither quiet hours nor DigestAt

	// asPublished has the patterns whose Immediate only exempts them from a wider schedule, so that their fallback's
	// digest still applies. Release 0.8.0 ignores it.
	asPublished []string
	spared      []exemption // release 0.9.0 drops it, so that their values count as chosen

	// userEntries has the sorted names of the entries that the user has set (authorship.go). Copies of the document
	// share it.
	userEntries []string

	// Whether the last patch has named these fields. A replacement keeps those that it leaves out.
	namesSchedule, namesDigestAt, namesLinked, namesPausedUntil, namesPausedDays, namesTimezone bool

	extendsPause bool // see CheckPause
	replaced     bool // Replace has made it

	intent writeIntent // of the write that is under way (unsubscriberecord.go)
}

// Switches turns channels on or off, by name. It has no opinion on the others.
type Switches map[string]bool

// Empty reports whether the user has no preferences.
func (d *Document) Empty() bool {
	hasSwitches := len(d.Muted) > 0 || len(d.Channels) > 0
	hasTimes := d.QuietHours != nil || d.HasPause() || d.Timezone != ""

	return !hasSwitches && !hasTimes && !d.HasNewFields() && len(d.Linked) == 0
}

// HasNewFields reports whether the document has something that release 0.6.0 would drop.
func (d *Document) HasNewFields() bool {
	return len(d.EmailSchedule) > 0 || d.DigestAt != "" || len(d.Unsubscribed) > 0
}

// TurnOff turns a channel off for all kinds, including those for which a narrower pattern had turned it on.
func (d *Document) TurnOff(channel string) {
	for pattern := range d.Channels {
		d.unset(pattern, channel)
	}
	d.set(everyKind, channel, false)
}

func (d *Document) set(pattern, channel string, on bool) {
	if d.Channels == nil {
		d.Channels = map[string]Switches{}
	}
	if d.Channels[pattern] == nil {
		d.Channels[pattern] = Switches{}
	}
	d.Channels[pattern][channel] = on
	if pattern == everyKind && channel == Email {
		d.revocable = false
	}
}

func (d *Document) unset(pattern, channel string) {
	delete(d.Channels[pattern], channel)
	if len(d.Channels[pattern]) == 0 {
		delete(d.Channels, pattern)
	}
}

const everyKind = "*"

// rank returns how closely a pattern matches a kind: 0 if it does not, more for a longer prefix, and most
// for the kind's own name.
func rank(pattern, kind string) int {
	prefix, open := strings.CutSuffix(pattern, "*")
	switch {
	case open && strings.HasPrefix(kind, prefix):
		return len(prefix) + 1
	case !open && pattern == kind:
		return len(kind) + 2
	}
	return 0
}

// switchOf returns what the closest pattern that names a channel says about it. ok is false if none does.
func switchOf(patterns map[string]Switches, kind, channel string) (on, ok bool) {
	best := 0
	for pattern, switches := range patterns {
		if r := rank(pattern, kind); r > best {
			if value, named := switches[channel]; named {
				best, on = r, value
			}
		}
	}
	return on, best > 0
}

// switchFor is switchOf for the document's own choices, including Muted.
func (d *Document) switchFor(kind, channel string) (on, chosen bool) {
	if channel == Inbox && d.mutes(kind) {
		return false, true
	}

	return switchOf(d.Channels, kind, channel)
}

// Choice is what a user wants at one moment: mutes and a workspace's preferences, over the general document, over
// the catalogue's defaults.
type Choice struct {
	Document
	catalogue *Catalogue
	now       time.Time // by Redis's clock, as in the publish script

	// Among those of the notifications for which it was read.
	muted      []Mute
	workspaces map[string]*Document
}

// MutesThing reports whether a notification is skipped because of what it is about.
func (c *Choice) MutesThing(l notify.Labels) bool {
	return c.catalogue.ObeysMutes(l) && slices.ContainsFunc(c.muted, func(m Mute) bool { return m.Thing == l.Thing() })
}

// Mark sets Skip or Quiet of a draft as the publish script would (obey.lua).
func (c *Choice) Mark(d *notify.Draft) {
	switch by := c.forbids(d.Labels(), Inbox); {
	case d.Skip != 0:
	case by == delivery.InWorkspace:
		d.Skip = notify.SkipMutedInWorkspace
	case by != "":
		d.Skip = notify.SkipMuted
	case c.MutesThing(d.Labels()):
		d.Skip = notify.SkipMutedThing
	case d.Urgency == notify.UrgencyHigh || c.SilentUntil().IsZero():
	default:
		d.Quiet = true
	}
}

// inboxPatterns returns patterns of which the closest match alone decides about the inbox.
func (d *Document) inboxPatterns() map[string]bool {
	patterns := map[string]bool{}
	for pattern, switches := range d.Channels {
		if on, ok := switches[Inbox]; ok {
			patterns[pattern] = on
		}
	}
	maps.DeleteFunc(patterns, func(pattern string, _ bool) bool { // muted wins over all that it covers
		return slices.ContainsFunc(d.Muted, func(muted string) bool {
			return strings.HasSuffix(muted, "*") && rank(muted, strings.TrimSuffix(pattern, "*")) > 0
		})
	})
	for _, muted := range d.Muted {
		patterns[muted] = false
	}
	return patterns
}
