package recipients

import "time"

// The methods in this file serve a user's timeline (package explain), which shows how the user's preferences affect
// their notifications.

// At returns a copy of c that evaluates the same preferences at a later time.
func (c *Choice) At(at time.Time) *Choice {
	later := *c
	if at.After(c.now) {
		later.now = at
	}

	return &later
}

// Workspace returns the user's preferences for a workspace, or an empty document if there are none. c must have been
// loaded for that workspace, or the result is always empty.
func (c *Choice) Workspace(workspace string) *Document {
	if d := c.workspaces[workspace]; d != nil {
		return d
	}

	return &Document{scoped: true}
}

// PatternFor returns the narrowest valid pattern that matches a kind: the kind itself, or else "*".
func PatternFor(kind string) string {
	if checkPattern(kind) != nil {
		return everyKind
	}

	return kind
}

// Matches reports whether a pattern matches a kind.
func Matches(pattern, kind string) bool { return rank(pattern, kind) > 0 }

// StopsEmail reports whether a document turns email off for some kinds, and whether it does so for all kinds that are
// not locked. Turning off the whole inbox also stops all email.
func (d *Document) StopsEmail() (some, all bool) {
	offForAll := func(channel string) bool {
		on, named := d.Channels[everyKind][channel]

		return named && !on && len(d.onWithin(everyKind, channel)) == 0
	}
	all = offForAll(Email) || offForAll(Inbox) || d.mutes("")

	return all || anyOff(d.Channels, Email), all
}
