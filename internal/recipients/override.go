package recipients

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"herald/internal/notify"
)

const overrideWarning = "this turns email on for a user who had %s: do that only if the user asks for it"

// UpdateForBackend applies a backend's request body to the general preferences, or to a workspace's. apply is
// Document.Replace or Document.Patch. A replacement keeps the user's own entries and unsubscribes. It returns warnings
// if a patch overrides an unsubscribe. It fails like Update and UpdateWorkspace.
func (s *Store) UpdateForBackend(
	ctx context.Context, userID, workspace string, body []byte, apply func(*Document, []byte) error,
) (_ Document, warnings []string, _ error) {
	var old, general Document
	change := func(d *Document) error {
		old = d.clone()

		err := apply(d, body)
		if err == nil && d.replaced {
			d.dropOptIns(&old, &general)
			err = d.keepUserEntries(&old)
		}

		d.ByBackend()

		return err
	}

	before := Choice{catalogue: s.Catalogue()}
	after := before

	if workspace == "" {
		d, err := s.Update(ctx, userID, change)
		if err != nil {
			return Document{}, nil, err
		}
		before.Document, after.Document = old, d

		return d, overrideWarnings(&before, &after, "", nil), nil
	}

	d, err := s.apply(ctx, workspaceUpdate{userID, workspace, choosing, func(d *Document, readGeneral generalReader) error {
		record, err := readGeneral()
		if err != nil {
			return err
		}
		general, _ = documentOf(record) // a damaged document has no unsubscribes

		return change(d)
	}})
	if err != nil {
		return Document{}, nil, err
	}

	before.Document, after.Document = general, general
	before.workspaces = map[string]*Document{workspace: &old}
	after.workspaces = map[string]*Document{workspace: &d}

	// An opt-in in a workspace overrides an unsubscribe in the general preferences, but does not remove it. If the
	// backend retries a patch, the documents before and after are equal, although the override is still in effect.
	// So also pass the switches from the body, to give the retry the same warning.
	var patch struct{ Channels channelsPatch }
	if !d.replaced {
		_ = json.Unmarshal(body, &patch) // cannot fail, because apply has validated the body
	}

	return d, overrideWarnings(&before, &after, workspace, patch.Channels), nil
}

// overrideWarnings returns a warning for each unsubscribe that a write overrides. A write overrides an unsubscribe if
// it turns on email for a kind that the unsubscribe covers. If that email was on already, there is a warning only if
// the request explicitly turns it on again. The argument named holds the switches in the request.
func overrideWarnings(before, after *Choice, workspace string, named channelsPatch) (warnings []string) {
	// There is no list of all kinds to test, so test each pattern in the documents as if it were a kind. That is
	// enough, because every real kind behaves like the most specific pattern that matches it.
	kinds := map[string]Switches{}
	for _, d := range []*Document{&before.Document, &after.Document, before.Workspace(workspace), after.Workspace(workspace)} {
		maps.Copy(kinds, d.Channels)
	}

	for kind := range kinds {
		l := notify.Labels{Kind: kind, Workspace: workspace}
		wasOff := before.forbids(l, Email) != ""
		namedOn := sameSwitch(named[kind][Email], new(true))
		if after.forbids(l, Email) != "" || (!wasOff && !namedOn) {
			continue
		}

		for _, what := range before.unsubscribesFrom(l) {
			warnings = append(warnings, fmt.Sprintf(overrideWarning, what))
		}
	}

	slices.Sort(warnings)
	warnings = slices.Compact(warnings)

	return warnings[:min(len(warnings), maxWarnings)]
}

// unsubscribesFrom describes each unsubscribe that covers a notification, as the end of the sentence "a user who had
// …".
func (c *Choice) unsubscribesFrom(l notify.Labels) (list []string) {
	for _, pattern := range c.unsubscribes() {
		if pattern == everyKind {
			list = append(list, "unsubscribed from all email or reported spam")
		} else if Matches(pattern, l.Kind) {
			list = append(list, fmt.Sprintf("unsubscribed from the kind %q", pattern))
		}
	}

	if c.Workspace(l.Workspace).unsubscribed() {
		list = append(list, "unsubscribed from this workspace")
	} else if pattern := c.Workspace(l.Workspace).UnsubscribedFrom(l.Kind); pattern != "" {
		list = append(list, fmt.Sprintf("unsubscribed from the kind %q in this workspace", pattern))
	}

	return list
}

// unsubscribes returns the patterns from which the user has unsubscribed. It adds "*" to d.Unsubscribed if the user has
// unsubscribed from all email, because the general document records that as a switch instead.
func (d *Document) unsubscribes() []string {
	if d.unsubscribed() && !slices.Contains(d.Unsubscribed, everyKind) {
		return append([]string{everyKind}, d.Unsubscribed...)
	}

	return d.Unsubscribed
}
