package inbox

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
)

// scannedLog holds what trimming needs to know about a user's notification log. It covers the entries up to the ID
// last, which was the newest when the scan began.
type scannedLog struct {
	entries       []scannedEntry // oldest first, without email-only entries
	emailOnly     []scannedEntry // oldest first
	last, changed notify.ID

	index   index // has both kinds of entries
	now     int64 // by Redis's clock, Unix ms
	counted bool  // the user has counters by source
}

type scannedEntry struct {
	id     notify.ID
	source string // the workspace, a line break and the kind
	// kinds is set only for a notification group whose events have several kinds. It lists the hashes of those kinds,
	// except for the kind in the group's frame.
	kinds string
	// current means that the entry has not expired, and is younger than SparedFor. For an email-only entry, it means
	// instead that the entry has not expired and its email is still pending.
	current bool
}

func (b *Boxes) scan(ctx context.Context, userID string) (scannedLog, error) {
	log, err := b.listEntries(ctx, userID)
	if err != nil {
		return log, err
	}

	for _, e := range log.index.entries {
		entry := scannedEntry{id: e.id, source: e.Workspace + "\n" + e.Kind}
		if e.ends == emailOnlyEnds {
			log.emailOnly = append(log.emailOnly, entry)
			continue
		}

		entry.current = log.now-int64(e.id) < SparedFor.Milliseconds() && (e.ends == 0 || e.ends > log.now)
		log.entries = append(log.entries, entry)
	}

	if len(log.emailOnly) > 0 {
		err = b.scanEmailOnly(ctx, userID, log)
	}
	if err == nil {
		err = b.scanGroups(ctx, userID, log)
	}

	return log, err
}

// listEntries begins a scan with an index that lists exactly the log's entries. The stored index saves reading the
// older ones. It may list removed entries, so it is used only if its number of entries turns out right.
func (b *Boxes) listEntries(ctx context.Context, userID string) (log scannedLog, _ error) {
	// The length comes first, so that a publish between the commands cannot make up for a removed entry.
	length := redis.NewIntCmd(ctx, "xlen", b.keys.Log(userID))
	state := redis.NewSliceCmd(ctx, "hmget", b.keys.State(userID), "last", "changed", sourcesField)
	holes := redis.NewZSliceCmd(ctx, "zrangebyscore", b.keys.Changes(userID), firstHole, afterHoles-1, "withscores")
	t := &trip{cmds: []redis.Cmder{length, state, holes}, timed: true}
	t.addRange(ctx, "xrange", b.keys.Log(userID), "-", "+", "count", 1)

	oldest, err := b.read(ctx, userID, t)
	if err != nil {
		return log, err
	}
	if len(state.Val()) != 3 {
		return log, errReply
	}

	log.now = t.now.Val().UnixMilli()
	log.last = cmp.Or(idIn(state.Val()[0]), notify.ID(log.now)) // the state key may have been lost
	log.changed = idIn(state.Val()[1])
	log.counted = state.Val()[2] != nil
	if len(oldest) == 0 {
		return log, nil
	}

	stored, err := b.storedIndex(ctx, userID)
	if err != nil {
		return log, err
	}
	stored.forget(0, oldest[0].id-1)
	for _, hole := range holesIn(holes.Val()) {
		stored.forget(hole.Prev, hole.ID)
	}

	complete := func(x index) error {
		err := b.extendIndex(ctx, userID, &x, oldest[0].id, log.last)
		x.forget(log.last, notify.MaxID)
		x.upTo = log.last
		log.index = x

		return err
	}

	err = complete(stored)
	if err == nil && stored.upTo > 0 && len(log.index.entries) != int(length.Val()) {
		err = complete(index{})
	}

	return log, err
}

// scanGroups sets the kinds field of each log entry that shows a notification group. An entry's source has only the
// kind of the group's newest event. So without this field, a mention whose group was later joined by a comment would
// count only as a comment, and a flood of comments could push it out of the log.
func (b *Boxes) scanGroups(ctx context.Context, userID string, log scannedLog) error {
	members := redis.NewStringSliceCmd(ctx, "zrangebyscore", b.keys.Changes(userID), GroupScore(0), GroupScore(log.last))
	if _, err := b.read(ctx, userID, &trip{cmds: []redis.Cmder{members}}); err != nil {
		return err
	}

	histories := map[string]string{} // each group's events (see earlier.lua), keyed by "h" and the item's ID
	for _, member := range members.Val() {
		item, events, _ := strings.Cut(member, " ")
		histories[item] = events
	}

	for i, e := range log.entries {
		_, own, _ := strings.Cut(e.source, "\n")
		others := map[string]bool{}

		for _, event := range eventPattern.FindAllStringSubmatch(histories["h"+idText(e.id)], -1) {
			if note := strings.Fields(event[3]); len(note) > 0 && note[0] != shortDigest([]byte(own)) {
				others[note[0]] = true
			}
		}

		log.entries[i].kinds = strings.Join(slices.Sorted(maps.Keys(others)), " ")
	}

	return nil
}

// divide splits the log's entries into those to keep and the IDs of those to remove. The argument length is the log's
// length limit. It keeps that many of the newest entries, and the older ones that Spared selects. If Spared has not
// used up its quota, divide also keeps older notification groups that have events of several kinds. To select those, it
// treats each combination of kinds as a separate source.
func (log scannedLog) divide(length int) (kept []scannedEntry, excess []notify.ID) {
	flows := make([]string, len(log.entries))
	mixed := make([][2]string, len(log.entries))

	for i, e := range log.entries {
		if e.current {
			flows[i] = e.source
		}
		if e.current && e.kinds != "" {
			mixed[i] = [2]string{e.source, e.kinds}
		}
	}

	spared := Spared(flows, length)
	for _, c := range candidatesIn(mixed, length) {
		if len(spared) < sparedWhenCrowded(length) {
			spared[c.index] = true
		}
	}

	for i, e := range log.entries {
		if spared[i] || i >= len(log.entries)-length {
			kept = append(kept, e)
		} else {
			excess = append(excess, e.id)
		}
	}

	return kept, excess
}

func idsBetween(entries []scannedEntry, from, upTo notify.ID) (ids []notify.ID) {
	for _, e := range entries {
		if from <= e.id && e.id <= upTo {
			ids = append(ids, e.id)
		}
	}

	return ids
}

// onlySource returns the source that all entries share, in the form of flow.lua, or "" if they have several.
func (b *Boxes) onlySource(ctx context.Context, userID string, entries []scannedEntry) (string, error) {
	if len(entries) == 0 || slices.ContainsFunc(entries, func(e scannedEntry) bool { return e.source != entries[0].source || e.kinds != "" }) {
		return "", nil
	}

	t := &trip{}
	t.addRange(ctx, "xrevrange", b.keys.Log(userID), int64(entries[len(entries)-1].id), int64(entries[0].id), "count", 1)

	newest, err := b.read(ctx, userID, t)
	if len(newest) == 0 {
		return "", err
	}

	return sourceOf(newest[0].frame), nil
}
