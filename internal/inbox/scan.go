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
}

type scannedEntry struct {
	id     notify.ID
	source string
	// kinds is set only for a notification group whose events have several kinds. It lists the hashes of those kinds,
	// except for the kind in the group's frame.
	kinds string
	// current means that the entry has not expired, and is younger than SparedFor. For an email-only entry, it means
	// instead that the entry has not expired and its email is still pending.
	current bool
}

func (b *Boxes) scan(ctx context.Context, userID string) (log scannedLog, _ error) {
	state := redis.NewSliceCmd(ctx, "hmget", b.keys.State(userID), "last", "changed")
	first := &trip{cmds: []redis.Cmder{state}, timed: true}
	if _, err := b.read(ctx, userID, first); err != nil {
		return log, err
	}
	if len(state.Val()) != 2 {
		return log, errReply
	}

	now := notify.ID(first.now.Val().UnixMilli())
	log.last = cmp.Or(idIn(state.Val()[0]), now) // the state key may have been lost
	log.changed = idIn(state.Val()[1])

	hasGroups := false

	for from := notify.ID(0); ; {
		count := b.reads.fitting(userID, listBytes)
		t := &trip{bytes: count * b.reads.frameSize(userID)}
		t.addRange(ctx, "xrange", b.keys.Log(userID), int64(from), int64(log.last), "count", count)

		entries, err := b.read(ctx, userID, t)
		b.reads.learn(userID, entries)

		for _, e := range entries {
			from = e.id + 1

			ends := idIn(e.ends)
			if ends == emailOnlyEnds {
				ends = idIn(expiresAt(e.frame))
				log.emailOnly = append(log.emailOnly, scannedEntry{id: e.id, source: sourceOf(e.frame), current: ends == 0 || ends > now})
				continue
			}

			current := int64(now-e.id) < SparedFor.Milliseconds() && (ends == 0 || ends > now)
			log.entries = append(log.entries, scannedEntry{id: e.id, source: sourceOf(e.frame), current: current})
			hasGroups = hasGroups || strings.Contains(headOf(e.frame), `,"group":{`)
		}

		if len(entries) == count {
			continue
		}
		if err == nil && len(log.emailOnly) > 0 {
			err = b.scanOutcomes(ctx, userID, log)
		}
		if err == nil && hasGroups {
			err = b.scanGroups(ctx, userID, log)
		}

		return log, err
	}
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

// onlySource returns the source that all entries share, or "" if they have several.
func onlySource(entries []scannedEntry) string {
	if len(entries) == 0 || slices.ContainsFunc(entries, func(e scannedEntry) bool { return e.source != entries[0].source || e.kinds != "" }) {
		return ""
	}

	return entries[0].source
}
