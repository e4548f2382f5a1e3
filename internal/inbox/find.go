package inbox

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// storedEntry is an index entry whose notification is not marked as removed.
type storedEntry struct {
	indexEntry
	read bool
}

// indexQuery holds the options of Boxes.indexed.
type indexQuery struct {
	withEmailOnly bool // add the email-only notifications, some of which may be gone
	fresh         bool // build the index again, so that it lists no removed notifications
}

// indexed returns all of a user's stored notifications, oldest first, including archived and hidden ones. The result
// may also list some that were removed after they were indexed.
func (b *Boxes) indexed(ctx context.Context, userID string, q indexQuery) (*snapshot, []storedEntry, error) {
	s := &snapshot{b: b, userID: userID, counts: true, hidden: true}
	if _, err := s.send(ctx, &trip{}); err != nil {
		return nil, nil, err
	}

	x, marks, err := s.loadIndex(ctx, q.fresh)
	if err != nil {
		return nil, nil, err
	}

	var entries []storedEntry
	for _, e := range x.entries {
		if item, there := s.item(e, &marks); there || (q.withEmailOnly && e.ends == emailOnlyEnds) {
			entries = append(entries, storedEntry{indexEntry: e, read: item.Read})
		}
	}

	return s, entries, nil
}

// Match is a notification, or an event of a group, that Find has found.
type Match struct {
	ID    notify.ID
	Event bool // the match is one event of a group, and not the whole item
	Copy  bool // the notification is the user's copy of a broadcast, and is about a resource
	// Rest means that the selection also includes all of the old events that the group counts but no longer stores. It
	// is set only together with Event.
	Rest bool

	Origin notify.ID // the first event of the match's group; set only if the selection has a ref
}

// FindResult is the result of Find.
type FindResult struct {
	Matches []Match // oldest first

	// MissedBefore is nonzero if the recall or edit may miss some selected events. A large notification group drops its
	// older events and keeps only their count, so those events cannot be edited, and only some can be recalled. All
	// of the missed events are older than this ID.
	MissedBefore notify.ID
}

// Find returns the notifications and group events that match sel, for a recall or an edit. If sel has a ref or kinds,
// Find tests each event of a notification group separately. It leaves out whatever was published after until, which is
// a time on this process's clock. A match may have been removed already, in which case the method that changes it
// reports that it was not found.
func (b *Boxes) Find(ctx context.Context, userID string, sel *notify.Selection, until time.Time) (found FindResult, _ error) {
	entries, at, err := b.candidates(ctx, userID, sel.About)
	if err != nil {
		return found, err
	}

	// Convert until to Redis's clock, which the log's timestamps use. A timestamp that is ahead of Redis's clock must
	// have been written before the clock was set back, so it counts as earlier than until.
	age := at.sent.Sub(until)
	last := at.redis - age.Milliseconds()
	inTime := func(published int64) bool { return published <= last || published > at.redis }

	byEvent := sel.Ref != "" || len(sel.Kinds) > 0
	wholeResource := notify.Selection{Workspace: sel.Workspace, About: sel.About, Exact: sel.Exact}

	for _, e := range entries {
		// A notification's ID is never less than its publishing time in Unix ms. So only a notification whose ID is
		// above last can have been published after until.
		mayBeLater := age > 0 && int64(e.id) > last

		switch {
		case !wholeResource.Matches(e.all()):
		case mayBeLater || (e.grouped && byEvent):
			g, err := b.readGroup(ctx, &operation{b: b, userID: userID, id: e.id, withTraces: sel.Ref != ""})
			if err != nil {
				return found, err
			}
			found.addEvents(g, sel, inTime)
		case sel.Matches(e.all()):
			found.Matches = append(found.Matches, Match{ID: e.id, Copy: e.copied})
		}
	}

	return found, nil
}

// addEvents adds the selected events of a group to the result. inTime reports whether an event that was published at a
// time, in Unix ms, is old enough to be selected.
func (f *FindResult) addEvents(g *Group, sel *notify.Selection, inTime func(published int64) bool) {
	var (
		matches   []Match
		origin    notify.ID
		allTraced bool
	)

	if sel.Ref != "" {
		origin = g.Plans.Origin // the group may drop a stored event before the caller recalls it
		matches, allTraced = g.tracedMatches(sel)
		matches = slices.DeleteFunc(matches, func(m Match) bool { return !inTime(int64(m.ID)) })
	}

	lastGap, counted := notify.MaxID, 0

	for i, e := range g.Events {
		// A withdrawn event is still counted, and still names its actor, so a ref selects it.
		published, _ := notify.PublishedAt(e.JSON)
		if (!e.Withdrawn || sel.Ref != "") && inTime(published) && sel.Matches(notify.LabelsOf(e.JSON)) {
			matches = append(matches, Match{ID: e.ID, Event: true, Copy: describe(e.JSON).copied, Origin: origin})
		}

		// Each event records the group's count at that point. If the count rose by more than one at this event, the
		// group has dropped events that were published around the same time. They normally precede this event, but
		// after a recall they may follow it. So use the next stored event's ID as the upper bound of their IDs.
		if e.tally.Count > counted+1 {
			lastGap = notify.MaxID
			if i+1 < len(g.Events) {
				lastGap = g.Events[i+1].ID
			}
		}
		counted = e.tally.Count
	}

	// rest is true if the selection includes every event that the group has dropped, and mayBeRest is true if it may
	// include some of them.
	rest, mayBeRest := sel.Ref == "" && len(sel.Kinds) == 0, g.Forgotten > 0
	if kinds, _ := g.kindsOfForgotten(); kinds != nil {
		others := slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return sel.Includes("", kind) })
		rest, mayBeRest = sel.Ref == "" && len(others) == 0, len(others) < len(kinds)
	}

	for i := range matches {
		matches[i].Rest = rest && g.Forgotten > 0
	}
	slices.SortFunc(matches, func(a, b Match) int { return cmp.Compare(a.ID, b.ID) })
	f.Matches = append(f.Matches, matches...)

	reached := len(matches) > 0 && (sel.Ref != "" || (rest && len(matches) == len(g.Events)))
	if mayBeRest && !reached && !allTraced {
		f.MissedBefore = max(f.MissedBefore, lastGap)
	}
}

// RecallMatch is like RecallEvent, but for an event that Find has returned. If Find has selected the event by its ref,
// RecallMatch removes it even if its group only counts it.
func (b *Boxes) RecallMatch(ctx context.Context, userID string, m Match) (found bool, _ *Rewound, _ error) {
	return b.recall(ctx, &operation{b: b, userID: userID, id: m.ID, upTo: m.Origin, onlyEvent: true})
}

// RecallEventAndRest is like RecallEvent, but removes the group's inbox item as soon as the group has no stored event
// left. RecallEvent would keep the item while the group still counts old events that it no longer stores.
func (b *Boxes) RecallEventAndRest(ctx context.Context, userID string, id notify.ID) (found bool, _ error) {
	found, _, err := b.recall(ctx, &operation{b: b, userID: userID, id: id, onlyEvent: true, wholeGroup: true})

	return found, err
}

// Edit is like Boxes.UpdateMessage, but for a Match.
func (b *Boxes) Edit(ctx context.Context, userID string, m Match, message []byte) (found bool, _ error) {
	reply, err := b.change(ctx, "update", b.scripts.update, &operation{b: b, userID: userID, id: m.ID, message: string(message), isCopy: m.Event})

	return err == nil && reply[0] == "1", err
}

// NewestAbout returns the frame of the newest notification about each of the given resources. It stops after about 512
// KiB of frames.
func (b *Boxes) NewestAbout(ctx context.Context, userID string, resources []notify.Thing) (map[notify.Thing]string, error) {
	return b.newestAbout(ctx, userID, resources, false)
}

// newestAbout starts again with a fresh index if the page has room left. The stored index has then named a notification
// that was removed later.
func (b *Boxes) newestAbout(
	ctx context.Context, userID string, resources []notify.Thing, fresh bool,
) (map[notify.Thing]string, error) {
	s, entries, err := b.indexed(ctx, userID, indexQuery{fresh: fresh})
	if err != nil {
		return nil, err
	}

	wanted := map[notify.Thing]bool{}
	for _, resource := range resources {
		wanted[resource] = true
	}

	var ids []notify.ID
	for _, e := range slices.Backward(entries) {
		if resource := e.all().Thing(); wanted[resource] && e.id >= s.horizon() {
			ids = append(ids, e.id)
			delete(wanted, resource)
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}

	page, err := s.page(ctx, cursor{only: ids}, len(ids), listBytes)
	if err == nil && !page.Full && !fresh {
		return b.newestAbout(ctx, userID, resources, true)
	}

	frames := map[notify.Thing]string{}
	for _, entry := range page.Entries {
		frames[notify.LabelsOf(entry.JSON).Thing()] = entry.JSON
	}

	return frames, err
}

// concurrentChanges is how many changes ChangeEach runs at once.
const concurrentChanges = 8

// ChangeEach calls change for each match, several at a time, and returns how many calls reported true. It stops at the
// first error. No call is still running when it returns.
func ChangeEach(ctx context.Context, matches []Match, change func(Match) (bool, error)) (int, error) {
	var changed atomic.Int64
	all, ctx := errgroup.WithContext(ctx)
	all.SetLimit(concurrentChanges)

	// Change a group's events one at a time, oldest first. A group's inbox item shows its newest remaining event, so in
	// any other order it would briefly show events that are about to be recalled too.
	if slices.ContainsFunc(matches, func(m Match) bool { return m.Event }) {
		all.SetLimit(1)
	}

	for _, m := range matches {
		all.Go(func() error {
			if ctx.Err() != nil { // check here, because change does not stop for a canceled context
				return redisx.Unavailable("change notifications", ctx.Err())
			}

			counts, err := change(m)
			if counts {
				changed.Add(1)
			}

			return err
		})
	}
	err := all.Wait()

	return int(changed.Load()), err
}
