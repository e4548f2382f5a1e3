package recipients

import (
	"context"
	"slices"
)

// UpdateForBackend applies a backend's request body to the general preferences, or to a workspace's. apply is
// Document.Replace or Document.Patch. Both keep the user's unsubscribes, and a replacement also keeps the user's own
// entries. It fails like Update and UpdateWorkspace.
func (s *Store) UpdateForBackend(ctx context.Context, userID, workspace string, body []byte, apply func(*Document, []byte) error) (Document, error) {
	change := func(d *Document, general *Choice) error {
		stored := d.clone()
		d.intent.ignoresOptIn = func(pattern string) bool { return general.ignoresOptIn(&stored, pattern) }

		err := apply(d, body)
		if err != nil {
			return err
		}

		d.ByBackend()

		if d.replaced {
			d.dropOptIns(&stored, general)

			return d.keepUserEntries(&stored)
		}

		isRemoved := func(pattern string) bool { return d.emailSwitch(pattern) == nil }
		if slices.ContainsFunc(stored.unsubscribes(), isRemoved) {
			d.intent.warning = keptUnsubscribeWarning
		}

		return nil
	}

	if workspace == "" {
		return s.Update(ctx, userID, func(d *Document) error { return change(d, s.choiceOf(d.clone())) })
	}

	return s.apply(ctx, workspaceUpdate{userID, workspace, choosing, func(d *Document, readGeneral generalReader) error {
		record, err := readGeneral()
		if err != nil {
			return err
		}
		general, _ := documentOf(record) // a damaged document has no unsubscribes

		return change(d, s.choiceOf(general))
	}})
}
