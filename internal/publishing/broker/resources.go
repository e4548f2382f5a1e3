package broker

import (
	"context"
	"slices"

	"herald/internal/inbox/resources"
	"herald/internal/notify"
)

// needsListing reports whether a draft's user must be added to the index of the resource that the draft is about. It is
// false for a user's copy of a broadcast, because the index lists the broadcast itself instead of its recipients.
func needsListing(d *notify.Draft) bool {
	return d.About != "" && d.Broadcast == "" && !d.Ephemeral && d.Skip == 0
}

// listUsers adds the drafts' users to their resources' indexes on a Redis Cluster. On a single server, thing.lua does
// that. It returns an error or nil for each draft, or a nil slice if there was nothing to do.
func (b *Broker) listUsers(ctx context.Context, drafts []notify.Draft) []error {
	if !slices.ContainsFunc(drafts, func(d notify.Draft) bool { return needsListing(&d) }) {
		return nil
	}

	entries := make([]resources.Entry, len(drafts))
	for i := range drafts {
		if d := &drafts[i]; needsListing(d) {
			entries[i] = resources.Entry{Resource: d.Labels().Thing(), UserID: d.UserID}
		}
	}

	return b.things.Add(ctx, entries)
}
