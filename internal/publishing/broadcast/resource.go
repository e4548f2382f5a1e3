package broadcast

import (
	"context"
	"errors"
	"slices"
	"time"

	"herald/internal/inbox/resources"
	"herald/internal/notify"
)

// addToResourceIndex records that a broadcast is about a resource, so that a recall of the resource finds it. The index
// names the broadcast instead of its recipients, because the broadcast keeps its own list of them.
func (b *Broadcasts) addToResourceIndex(ctx context.Context, id string, resource notify.Thing, ref string, at time.Time) error {
	if resource.About == "" {
		return nil
	}

	return b.things.Add(ctx, []resources.Entry{{Resource: resource, BroadcastID: id, Ref: ref, At: at}})[0]
}

// renewResourceIndexIfLate renews a slow broadcast's entry in the resource index, so that the entry lives as long as
// the last notifications that the job delivers. A fast job needs no renewal, because an entry outlives the retention by
// an hour.
func (j *job) renewResourceIndexIfLate(ctx context.Context) error {
	if j.b.now()-j.r.at < (30 * time.Minute).Milliseconds() {
		return nil
	}

	return j.b.addToResourceIndex(ctx, j.id, j.r.thing, j.r.ref, time.Time{})
}

// ChangeSelected edits or recalls each of the given broadcasts that matches sel, as Edit and Recall do, and returns
// how many it has changed. If a user's copy of a broadcast is an event in a group, a recall removes only that event,
// and not the whole group. The reason is that the recall may reach some users after ChangeSelected has returned, and
// their groups may have gained newer events by then. It fails with redisx.ErrUnavailable.
func (b *Broadcasts) ChangeSelected(ctx context.Context, ids []string, sel *notify.Selection, message []byte) (changed int, _ error) {
	revisions := map[string]int64{}

	for some := range slices.Chunk(ids, listBatch) {
		records, err := b.read(ctx, statusFields, some...)
		if err != nil {
			return changed, err
		}

		for _, r := range records {
			labels := notify.Labels{Kind: r.kind, Workspace: r.thing.Workspace, About: r.thing.About, Ref: r.ref}
			if !sel.Matches(labels) {
				continue
			}
			if r.recalled {
				if r.finished == 0 { // an earlier attempt has begun the recall, so wait for it
					revisions[r.id] = r.rev
				}
				continue
			}

			rev, err := b.beginChange(ctx, r.id, message, "event")
			if errors.Is(err, ErrNotFound) {
				continue
			}
			if err != nil {
				return changed, err
			}

			revisions[r.id] = rev
			changed++
		}
	}

	until := time.Now().Add(changeWait)
	for id, rev := range revisions {
		if _, err := b.awaitChange(ctx, id, rev, until); err != nil && !errors.Is(err, ErrNotFound) {
			return changed, err
		}
	}

	return changed, nil
}
