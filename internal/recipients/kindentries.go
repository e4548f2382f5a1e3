package recipients

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"

	"herald/internal/notify"
)

// The unsubscribe page shows kinds by their labels in the kinds file, so a choice on that page covers a whole entry of
// the file, such as "billing.*". The choice is stored under the entry's pattern, which all releases obey. That pattern
// also matches nested entries, such as "billing.invoice", which the user did not mean to change. So the previous value
// of each nested entry is stored under that entry's own pattern (see exemptions.go).

// EntryOf returns the most specific entry of the kinds file that covers a kind or a pattern, ignoring "*". It is zero
// if there is none.
func (c *Catalogue) EntryOf(kind string) (entry Kind) {
	for _, k := range c.Kinds() {
		closer := entry.Kind == "" || patternRank(k.Kind) > patternRank(entry.Kind)
		if k.Kind != everyKind && covers(k.Kind, kind) && closer {
			entry = k
		}
	}

	return entry
}

// IsPrefix reports whether the entry ends with a wildcard, and so covers more than one kind.
func (k Kind) IsPrefix() bool { return strings.HasSuffix(k.Kind, "*") }

// nestedIn returns the patterns of the other entries that an entry's pattern covers, in the order of the kinds file.
// Nothing counts as nested in "*", because that is meant to cover every entry.
func (c *Catalogue) nestedIn(entry string) (patterns []string) {
	for _, k := range c.Kinds() {
		if entry != everyKind && k.Kind != entry && covers(entry, k.Kind) {
			patterns = append(patterns, k.Kind)
		}
	}

	return patterns
}

// widestFirst sorts patterns so that each comes after the patterns that cover it.
func widestFirst(patterns []string) []string {
	slices.SortStableFunc(patterns, func(a, b string) int { return patternRank(a) - patternRank(b) })

	return patterns
}

// optInsOf returns the patterns for which d turns email on, among those covered by the given entry of the kinds file.
// It leaves out the patterns that belong to a more specific entry.
func (c *Catalogue) optInsOf(d *Document, entry string) []string {
	return slices.DeleteFunc(d.onWithin(entry, Email), func(pattern string) bool { return c.EntryOf(pattern).Kind != entry })
}

// removeOptIns removes the opt-ins that optInsOf returns, and reports whether there were any.
func (c *Catalogue) removeOptIns(d *Document, entry string) bool {
	patterns := c.optInsOf(d, entry)
	for _, pattern := range patterns {
		d.unset(pattern, Email)
	}

	return len(patterns) > 0
}

// withDocument returns a copy of the choice that has d as a workspace's document, or as the general document if
// workspace is "".
func (c *Choice) withDocument(workspace string, d *Document) *Choice {
	changed := *c
	if workspace == "" {
		changed.Document = *d
	} else {
		changed.workspaces = map[string]*Document{workspace: d}
	}

	return &changed
}

// turnOffEntry turns off email for an entry of the kinds file in d, and leaves the entries nested in it unchanged. d is
// the user's document for workspace, or the general one if workspace is "". before and after hold the general
// preferences before and after the unsubscribe. It fails if d gets too large.
func turnOffEntry(d *Document, workspace, entry string, before, after *Choice) error {
	before = before.withDocument(workspace, new(d.clone()))

	before.catalogue.removeOptIns(d, entry)

	if d.intent.repeats == entry || workspace == "" { // the user is unsubscribing in this very document
		d.unsubscribeFrom(entry)
	} else if on, _ := d.switchFor(entry, Email); on {
		// Turn email off explicitly, because release 0.8.0 would let this workspace's opt-in for a wider pattern
		// override the unsubscribe in the general preferences.
		d.set(entry, Email, false)
	}

	for _, nested := range widestFirst(before.catalogue.nestedIn(entry)) {
		l := notify.Labels{Kind: nested, Workspace: workspace}
		was := before.forbids(l, Email) == ""
		is := after.withDocument(workspace, d).forbids(l, Email) == ""

		d.addExemption(exemption{Pattern: nested, Entry: entry})
		if is != was {
			d.set(nested, Email, was)
		}
	}

	return d.checkSize()
}

// unsubscribeFromEntry turns off email for an entry of the kinds file, in the user's general preferences and in all
// workspaces. It returns the switches that it has changed. If any document would get too large, it changes none.
func (s *Store) unsubscribeFromEntry(ctx context.Context, userID, entry string) (switchChanges, error) {
	before, err := s.ReadWhole(ctx, userID)
	if err != nil {
		return nil, err
	}

	general := before.clone()
	err = turnOffEntry(&general, "", entry, before, before)
	if err != nil {
		return nil, err
	}
	after := before.withDocument("", &general)

	var affected []string
	for workspace, d := range before.workspaces {
		stopped := d.clone()
		err = turnOffEntry(&stopped, workspace, entry, before, after)
		if err != nil {
			return nil, err
		}

		if !reflect.DeepEqual(stopped.Channels, d.Channels) {
			affected = append(affected, workspace)
		}
	}

	in := writeIntent{method: ByLink, repeats: entry}
	in.changes, err = s.updateWorkspaces(ctx, userID, affected, optingOut, func(workspace string, d *Document) error {
		return turnOffEntry(d, workspace, entry, before, after)
	})
	if err != nil {
		return nil, err
	}

	// Pass the purpose restoring, which makes s.update leave the workspaces' preferences alone. With any other purpose,
	// s.update would clear the workspaces' opt-ins for all patterns that this kinds-file entry covers. That includes
	// the entries nested in it, which must stay unchanged.
	d, err := s.update(ctx, userID, restoring, func(d *Document) error {
		d.intent = in

		return turnOffEntry(d, "", entry, before, before)
	})
	if err != nil {
		return nil, err
	}

	// Check the workspaces again, because a PUT or an import may have stored an opt-in before the write above.
	_, err = s.sweep(ctx, userID, func(_ string, d *Document) bool { return before.catalogue.removeOptIns(d, entry) })

	return d.intent.changes, err
}

// unsubscribeFromEntryIn is like unsubscribeFromEntry, but for only one workspace.
func (s *Store) unsubscribeFromEntryIn(ctx context.Context, userID, entry, workspace string) (switchChanges, error) {
	c, err := s.choiceFor(ctx, userID, SentEmail{Workspace: workspace})
	if err != nil {
		return nil, err
	}

	d, err := s.updateWorkspace(ctx, userID, workspace, optingOut, func(d *Document) error {
		d.intent = writeIntent{method: ByLink, repeats: entry}

		return turnOffEntry(d, workspace, entry, &c, &c)
	})

	return d.intent.changes, err
}

// keepExceptions is called when d replaces the whole document before. It copies the old document's email switches for
// patterns nested in a kinds-file entry from which the user has unsubscribed, unless d sets them differently. Without
// those switches, unsubscribing from "billing.*" would also turn off a nested entry such as "billing.invoice".
func (d *Document) keepExceptions(before *Document) {
	replacement := d.clone()

	for pattern, switches := range before.Channels {
		was, named := switches[Email]
		is, chosen := replacement.switchFor(pattern, Email)
		inside := slices.ContainsFunc(before.Unsubscribed, func(entry string) bool {
			return entry != everyKind && entry != pattern && covers(entry, pattern)
		})

		if named && inside && (!chosen || is == was) {
			d.set(pattern, Email, was)
		}
	}
}

// makeEntryDaily gives an entry of the kinds file a daily email schedule. d must be the document for the workspace
// m.scheduledIn(). Kinds whose email is already no more frequent than daily keep their schedule, and so do the entries
// nested in this one.
func (c *Choice) makeEntryDaily(d *Document, m SentEmail, entry string) {
	workspace := m.scheduledIn()
	before := c.withDocument(workspace, new(d.clone()))

	patterns := append(c.catalogue.nestedIn(entry), entry)
	patterns = slices.AppendSeq(patterns, maps.Keys(before.EmailSchedule))
	patterns = slices.AppendSeq(patterns, maps.Keys(d.EmailSchedule))

	for _, pattern := range widestFirst(patterns) {
		if !covers(entry, pattern) {
			continue
		}

		l := notify.Labels{Kind: pattern, Workspace: workspace}
		want := before.chosenSchedule(l)
		if c.catalogue.EntryOf(pattern).Kind == entry && m.moreOftenThanDaily(want) {
			want = Daily
		}

		if c.catalogue.EntryOf(pattern).Kind != entry {
			d.addExemption(exemption{Pattern: pattern, Entry: entry, Schedule: true})
		}

		switch {
		case want == c.withDocument(workspace, d).chosenSchedule(l):
		case want == "":
			d.keepAsPublished(pattern)
		default:
			d.setSchedule(pattern, want)
		}
	}
}
