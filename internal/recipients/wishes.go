package recipients

import (
	"maps"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// WishesFor returns what the choice says about a notification on a channel. The choice must have been read for
// these labels.
func (c *Choice) WishesFor(l notify.Labels, channel string, urgency notify.Urgency) delivery.Wishes {
	w := delivery.Wishes{Muted: c.forbids(l, Inbox), TurnedOff: c.forbids(l, channel)}
	if w.Muted == "" && c.MutesThing(l) {
		w.Muted = delivery.ThingMute
	}
	if w.Quiet = urgency != notify.UrgencyHigh && c.QuietAt(c.now); w.Quiet {
		w.QuietUntil = c.QuietUntil(c.now)
	}
	return w
}

// forbids returns who has turned a notification's kind off on a channel, "" if it is on. The first that has an opinion
// decides: the catalogue's lock, the workspace's preferences, the general ones, the catalogue's default.
func (c *Choice) forbids(l notify.Labels, channel string) delivery.Party {
	if c.catalogue.Locks(l.Kind, channel) {
		return ""
	}

	if w := c.workspaces[l.Workspace]; w != nil {
		on, chosen := w.switchFor(l.Kind, channel)

		switch {
		case chosen && !on:
			return delivery.InWorkspace
		case chosen && (channel != Email || c.honorsOptIn(w, l.Kind)):
			return ""
		}
	}

	switch on, chosen := c.switchFor(l.Kind, channel); {
	case chosen && !on:
		return delivery.User
	case !chosen && c.catalogue.offByDefault(l.Kind, channel):
		return delivery.Catalogue
	}

	return ""
}

// UnsubscribedFrom returns the pattern of the unsubscribe from a kind or an entry that has a kind's e-mail off, or "".
func (d *Document) UnsubscribedFrom(kind string) string {
	pattern := decidingPattern(d.Channels, kind, Email)
	if !slices.Contains(d.Unsubscribed, pattern) {
		return ""
	}

	return pattern
}

// coveringUnsubscribe returns the narrowest pattern in d.Unsubscribed that covers a kind or a pattern, or "". An opt-in
// is an exception to a wider unsubscribe, and so is any email switch for an entry of the kinds file. Other switches are
// not, or a backend could get past an unsubscribe by turning a kind off and then on.
func (d *Document) coveringUnsubscribe(narrow string, kinds *Catalogue) (unsubscribe string) {
	if len(d.Unsubscribed) == 0 {
		return ""
	}

	for _, pattern := range widestFirst(slices.Collect(maps.Keys(d.Channels))) {
		on, named := d.Channels[pattern][Email]

		switch {
		case !named || !covers(pattern, narrow):
		case slices.Contains(d.Unsubscribed, pattern):
			unsubscribe = pattern
		case on || kinds.EntryOf(pattern).Kind == pattern:
			unsubscribe = ""
		}
	}

	return unsubscribe
}

// honorsOptIn reports whether a workspace's opt-in for a kind counts. One that is wider than an unsubscribe does not.
func (c *Choice) honorsOptIn(workspace *Document, kind string) bool {
	unsubscribe := c.coveringUnsubscribe(kind, c.catalogue)

	return unsubscribe == "" || covers(unsubscribe, decidingPattern(workspace.Channels, kind, Email))
}

// Wishes returns what fetched preferences say about a notification at a time.
func (p *Preferences) Wishes(kind string, urgency notify.Urgency, now time.Time) (w delivery.Wishes) {
	d := notify.Draft{Kind: kind, Urgency: urgency}
	if _ = p.mark(&d, now); d.Skip != 0 { // invalid quiet hours count as none
		w.Muted = delivery.Backend
	}
	if w.Quiet = d.Quiet; w.Quiet {
		w.QuietUntil = p.QuietUntil(now)
	}
	return w
}

// WhySkipped returns the reason for the history: the text of skip, with " by <party>" after a mute. A draft's own Skip
// comes from HERALD_RECIPIENTS_URL. The publish script does not say whether a user has also turned off a kind that is
// off by default, so that counts as the catalogue's choice.
func (s *Store) WhySkipped(d *notify.Draft, skip notify.Skip) string {
	by := delivery.User
	switch {
	case skip == notify.SkipMutedThing:
		by = delivery.ThingMute
	case skip == notify.SkipMutedInWorkspace:
		by = delivery.InWorkspace
	case skip != notify.SkipMuted:
		return skip.String()
	case d.Skip == skip:
		by = delivery.Backend
	case s.Catalogue().offByDefault(d.Kind, Inbox):
		by = delivery.Catalogue
	}
	return skip.String() + " by " + string(by)
}
