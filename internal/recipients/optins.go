package recipients

import (
	"context"
	"slices"
	"strings"
)

// A user's preferences for a workspace override their general preferences. But a user who turns a channel off in the
// general preferences expects it to stop everywhere, so that write also removes the matching opt-ins from all
// workspaces. An opt-in that the user makes in a workspace afterwards overrides the general preferences as usual.

// turnedOff is a channel that has been turned off for a pattern.
type turnedOff struct {
	pattern, channel string
	// unsubscribed means that the user has unsubscribed from the pattern. A workspace's opt-in for a wider pattern does
	// not override an unsubscribe (see Choice.forbids).
	unsubscribed bool
	stillOn      []string // narrower patterns that are still on in the general preferences

	byBackend        bool
	keepsUsersOptIns bool // a backend's PUT or an import has turned the channel off
}

// attribute returns off with who has set the entry in d.
func (d *Document) attribute(off turnedOff, entry string) turnedOff {
	isUnsubscribe := off.channel == Email && slices.Contains(d.unsubscribes(), off.pattern)

	off.byBackend = !d.intent.isByUser() && !isUnsubscribe && !slices.Contains(d.intent.claimed, entry)
	off.keepsUsersOptIns = off.byBackend && (d.replaced || d.intent.method == ByImport)

	return off
}

// turnedOffSince returns the switches that are explicitly off in d but were not in before, widest pattern first.
func (d *Document) turnedOffSince(before *Document) (list []turnedOff) {
	for pattern, switches := range d.Channels {
		for channel, on := range switches {
			was, named := before.Channels[pattern][channel]
			wasMuted := channel == Inbox && slices.Contains(before.Muted, pattern)

			if !on && (was || !named) && !wasMuted {
				unsubscribed := channel == Email && slices.Contains(d.Unsubscribed, pattern)
				off := turnedOff{pattern: pattern, channel: channel, unsubscribed: unsubscribed, stillOn: d.onWithin(pattern, channel)}
				list = append(list, d.attribute(off, switchEntry(pattern, channel)))
			}
		}
	}

	for _, pattern := range d.Muted {
		if !slices.Contains(before.Muted, pattern) {
			list = append(list, d.attribute(turnedOff{pattern: pattern, channel: Inbox}, mutedEntry(pattern)))
		}
	}

	// Sort the widest patterns first. If clearOptIn handled a narrow pattern first, it might turn that pattern off in a
	// workspace, as an exception to a wider opt-in there. Handling the wide pattern would then remove that opt-in, and
	// leave a needless exception behind.
	slices.SortFunc(list, func(a, b turnedOff) int { return patternRank(a.pattern) - patternRank(b.pattern) })

	return list
}

// onWithin returns the patterns within wide for which the document turns a channel on.
func (d *Document) onWithin(wide, channel string) (patterns []string) {
	if channel == Inbox && slices.Contains(d.Muted, wide) {
		return nil
	}

	for pattern, switches := range d.Channels {
		if switches[channel] && covers(wide, pattern) {
			patterns = append(patterns, pattern)
		}
	}

	return patterns
}

// covers reports whether the pattern wide matches every kind that narrow matches.
func covers(wide, narrow string) bool {
	prefix, open := strings.CutSuffix(wide, "*")

	return wide == narrow || (open && strings.HasPrefix(strings.TrimSuffix(narrow, "*"), prefix))
}

// closest returns the most specific pattern that covers narrow and has a switch for the channel, or "".
func (d *Document) closest(narrow, channel string) (closest string) {
	best := -1
	for pattern, switches := range d.Channels {
		_, named := switches[channel]
		if named && covers(pattern, narrow) && patternRank(pattern) > best {
			closest, best = pattern, patternRank(pattern)
		}
	}

	return closest
}

// clearOptIn updates d, a workspace's document, when the user turns a channel off in their general preferences. The
// argument off names the channel and the pattern. clearOptIn removes the opt-ins in d that would keep the channel on,
// and reports whether d has changed.
func (d *Document) clearOptIn(off turnedOff) (changed bool) {
	isOn := func(pattern string) bool { return d.Channels[d.closest(pattern, off.channel)][off.channel] }
	isKept := func(pattern string) bool {
		return off.keepsUsersOptIns && d.isUserEntry(switchEntry(pattern, off.channel))
	}
	onInBoth := slices.DeleteFunc(slices.Clone(off.stillOn), func(pattern string) bool { return !isOn(pattern) })

	for pattern, switches := range d.Channels {
		staysSpared := off.channel == Email && d.isExempt(pattern, false) && slices.ContainsFunc(off.stillOn, func(on string) bool { return covers(on, pattern) })
		if switches[off.channel] && covers(off.pattern, pattern) && !staysSpared && !isKept(pattern) {
			d.unset(pattern, off.channel)
			changed = true
		}
	}

	if off.unsubscribed || !isOn(off.pattern) || isKept(d.closest(off.pattern, off.channel)) {
		return changed
	}

	// The channel is still on because of an opt-in for a wider pattern. That opt-in also covers other kinds, so keep
	// it, and add an exception for off.pattern.
	excepted := d.clone()
	excepted.set(off.pattern, off.channel, false)
	if off.byBackend {
		excepted.intent.method = ByBackend
	}

	for _, pattern := range onInBoth {
		excepted.set(pattern, off.channel, true)
	}

	if excepted.checkSize() == nil {
		*d = excepted
		return true
	}

	// The exception does not fit, and a document over the size limit could be neither patched nor imported. So remove
	// the wider opt-ins.
	for isOn(off.pattern) {
		d.unset(d.closest(off.pattern, off.channel), off.channel)
	}

	return true
}

// patternRank returns how specific a pattern is; a higher rank is more specific. It is the value that rank returns for
// any kind that the pattern matches.
func patternRank(pattern string) int { return rank(pattern, strings.TrimSuffix(pattern, "*")) }

// clearOptIns calls clearOptIn for all of a user's workspaces, and returns the email switches that it has changed.
func (s *Store) clearOptIns(ctx context.Context, userID string, list []turnedOff) (switchChanges, error) {
	return s.clearOptInsWhere(ctx, userID, list, func(string) bool { return true })
}

func (s *Store) clearOptInsWhere(ctx context.Context, userID string, list []turnedOff, selected func(workspace string) bool) (switchChanges, error) {
	if len(list) == 0 {
		return nil, nil
	}

	return s.sweep(ctx, userID, func(workspace string, d *Document) (changed bool) {
		if !selected(workspace) {
			return false
		}

		for _, off := range list {
			changed = d.clearOptIn(off) || changed
		}

		return changed
	})
}

// sweep calls remove for each of a user's workspace documents, and stores the ones that it reports as changed.
func (s *Store) sweep(ctx context.Context, userID string, remove func(workspace string, d *Document) bool) (switchChanges, error) {
	documents, err := s.GetWorkspaces(ctx, userID)
	if err != nil {
		return nil, err
	}

	var affected []string
	for workspace, d := range documents {
		if remove(workspace, &d) {
			affected = append(affected, workspace)
		}
	}

	return s.updateWorkspaces(ctx, userID, affected, optingOut, func(workspace string, d *Document) error {
		remove(workspace, d)
		return nil
	})
}
