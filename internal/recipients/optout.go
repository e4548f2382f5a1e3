package recipients

import (
	"cmp"
	"context"
	"slices"
	"strings"
)

// Email is the channel from which a user can unsubscribe.
const Email = "email"

// An unsubscribe is stored as "email":false for every kind, which all releases obey. That switch counts as
// one unless a backend is known to have set it: a backend may take back its own setting by leaving it out.
//
// A narrower one is "email":false for its kind, or for every kind in its workspace's document. It is also listed in
// Document.Unsubscribed.

// UnsubscribeBy turns email off for all of a user's kinds, until the user turns it on by name or is resubscribed. It
// succeeds whatever the size of the document, and in a full Redis.
func (s *Store) UnsubscribeBy(ctx context.Context, userID string, how UnsubscribeMethod) error {
	_, err := s.unsubscribe(ctx, userID, UnsubscribeScope{}, how)

	return err
}

// unsubscribe returns what it has changed. The scope must have no Thing.
func (s *Store) unsubscribe(ctx context.Context, userID string, scope UnsubscribeScope, how UnsubscribeMethod, from ...string) (switchChanges, error) {
	if strings.HasSuffix(scope.Kind, "*") && scope.Workspace != "" {
		return s.unsubscribeFromEntryIn(ctx, userID, scope.Kind, scope.Workspace)
	}
	if strings.HasSuffix(scope.Kind, "*") {
		return s.unsubscribeFromEntry(ctx, userID, scope.Kind)
	}

	pattern := cmp.Or(scope.Kind, everyKind)
	in := writeIntent{method: how, from: from, repeats: pattern}

	change := func(d *Document) error {
		d.intent = in
		if scope.Kind == "" {
			d.TurnOff(Email)
		}
		if scope != (UnsubscribeScope{}) {
			d.unsubscribeFrom(pattern)
		}

		return nil
	}

	if scope.Workspace != "" {
		d, err := s.updateWorkspace(ctx, userID, scope.Workspace, optingOut, change)

		return d.intent.changes, err
	}

	// Opt-ins in workspaces go, also those from after the last such unsubscribe.
	off := []turnedOff{{pattern: pattern, channel: Email, unsubscribed: scope.Kind != ""}}
	cleared, err := s.clearOptIns(ctx, userID, off)
	if err != nil {
		return nil, err
	}
	in.changes = cleared

	d, err := s.update(ctx, userID, optingOut, change)
	if err != nil {
		return nil, err
	}

	// Check the workspaces again, because a PUT or an import may have stored an opt-in before the write above.
	_, err = s.clearOptIns(ctx, userID, off)

	return d.intent.changes, err
}

// ByBackend notes that a backend has made the change, which it can therefore take back by leaving it out.
func (d *Document) ByBackend() {
	d.revocable = true
	d.intent.method = ByBackend
	d.intent.claimed = nil
}

func (d *Document) emailOff() bool {
	on, named := d.Channels[everyKind][Email]
	return named && !on
}

func (d *Document) unsubscribed() bool {
	if d.scoped {
		return slices.Contains(d.Unsubscribed, everyKind)
	}

	return d.emailOff() && !d.revocable
}

// unsubscribes returns the patterns from which the user has unsubscribed. It adds "*" to d.Unsubscribed if the user has
// unsubscribed from all email, because the general document records that as a switch instead.
func (d *Document) unsubscribes() []string {
	if d.unsubscribed() && !slices.Contains(d.Unsubscribed, everyKind) {
		return append([]string{everyKind}, d.Unsubscribed...)
	}

	return d.Unsubscribed
}

// unsubscribeFrom turns email off for a pattern, until the user turns it on by name or is resubscribed.
func (d *Document) unsubscribeFrom(pattern string) {
	d.set(pattern, Email, false)
	if !slices.Contains(d.Unsubscribed, pattern) {
		d.Unsubscribed = append(d.Unsubscribed, pattern)
	}
}

// keepUnsubscribe carries the unsubscribes over from the document that d replaces, unless d turns e-mail on
// for the same pattern. Narrower patterns of d still turn it on for theirs.
func (d *Document) keepUnsubscribe(before *Document) {
	if before.unsubscribed() && !d.Channels[everyKind][Email] {
		d.set(everyKind, Email, false)
	}

	patterns := slices.Concat(before.Unsubscribed, d.Unsubscribed)
	d.Unsubscribed = nil
	for _, pattern := range patterns {
		if !d.Channels[pattern][Email] {
			d.unsubscribeFrom(pattern)
		}
	}
}

// ignoresOptIn reports whether a backend must not turn email on for a pattern, because the user has unsubscribed. stored
// is the document that the backend changes: the general one of c, or a workspace's.
func (c *Choice) ignoresOptIn(stored *Document, pattern string) bool {
	refuses := func(d *Document) bool {
		return d.unsubscribed() || (!d.isExempt(pattern, false) && d.coveringUnsubscribe(pattern, c.catalogue) != "")
	}

	return !stored.Channels[pattern][Email] && (refuses(stored) || refuses(&c.Document))
}

// dropOptIns removes the opt-ins that ignoresOptIn rules out from d, which comes from a backend's PUT or an import.
func (d *Document) dropOptIns(stored *Document, general *Choice) {
	for pattern, switches := range d.Channels {
		if switches[Email] && general.ignoresOptIn(stored, pattern) {
			d.dropOptIn(pattern)
		}
	}
}

const (
	resubscribeAdvice      = "only the user's own PATCH or the resubscribe route, POST /users/:user/resubscribe, turns that email back on"
	droppedOptInWarning    = `"email":true is ignored where the user has unsubscribed: ` + resubscribeAdvice
	keptUnsubscribeWarning = "null does not remove an unsubscribe: " + resubscribeAdvice
)

func (d *Document) dropOptIn(pattern string) {
	if d.Channels[pattern][Email] {
		d.unset(pattern, Email)
		d.intent.warning = droppedOptInWarning
		d.intent.claimed = without(slices.Clone(d.intent.claimed), switchEntry(pattern, Email))
	}
}

// optsOut reports whether d mutes a pattern, turns off a switch or lacks a link, unlike the document before.
func (d *Document) optsOut(before *Document) bool {
	for pattern, switches := range d.Channels {
		for channel, on := range switches {
			if was, named := before.Channels[pattern][channel]; !on && (was || !named) {
				return true
			}
		}
	}
	for pattern, switches := range before.Channels {
		for channel, was := range switches {
			if was && !d.Channels[pattern][channel] {
				return true
			}
		}
	}
	return len(d.Linked) < len(before.Linked) || slices.ContainsFunc(d.Muted, func(pattern string) bool { return !slices.Contains(before.Muted, pattern) })
}
