package inbox

import (
	"context"
	"crypto/sha1" //nolint:gosec // Redis's Lua has no other hash, and this one protects nothing
	"encoding/hex"
	"regexp"
	"slices"
	"strconv"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// tracePattern matches the trace that an event leaves when its group stops storing it. traces.lua documents the format.
var tracePattern = regexp.MustCompile(`^1f(\d+) (\S+) \S+ \S+ (.) [^"]*"(.*)`)

// tracedMatches returns the events that sel selects by their ref, among those that the group only counts. complete
// reports whether all of the counted events have left a trace, so that the result cannot lack any.
func (g *Group) tracedMatches(sel *notify.Selection) (matches []Match, complete bool) {
	sum := sha1.Sum([]byte(sel.Ref)) //nolint:gosec // see the import
	ref := hex.EncodeToString(sum[:6])
	recalled := idsAfter("1r", g.members) // release 0.12.0 recalls a broadcast's copy without deleting its trace
	traces := 0

	for _, member := range g.members {
		trace := tracePattern.FindStringSubmatch(member)
		if trace == nil {
			continue
		}

		id := idIn(trace[1])
		if !slices.Contains(recalled, id) {
			traces++
		}

		if trace[2] == ref && sel.Includes("", trace[4]) {
			matches = append(matches, Match{ID: id, Event: true, Copy: trace[3] == "b", Origin: g.Plans.Origin})
		}
	}

	return matches, traces >= g.Forgotten
}

// CountedEvents returns the events of a group that it no longer stores, and that have left a trace.
func (b *Boxes) CountedEvents(ctx context.Context, userID string, item notify.ID) (ids []notify.ID, _ error) {
	g, err := b.readGroup(ctx, &operation{b: b, userID: userID, id: item, withTraces: true})

	for _, member := range g.members {
		if trace := tracePattern.FindStringSubmatch(member); trace != nil {
			ids = append(ids, idIn(trace[1]))
		}
	}

	return ids, err
}

// originOfTrace returns the first event of the group that has a trace of the given event, or 0. It scans the user's
// changes in pages, because an index of the traces would nearly double their memory.
func (b *Boxes) originOfTrace(ctx context.Context, userID string, id notify.ID) (notify.ID, error) {
	for cursor := uint64(0); ; {
		pageCtx, cancel := b.budget(ctx)
		found, next, err := redisx.ZScan(pageCtx, b.rdb, b.keys.Changes(userID), cursor, "1f"+idText(id)+" *", 1000)
		cancel()

		switch {
		case err != nil:
			return 0, redisx.Unavailable("find a group's event", err)
		case len(found) > 0:
			score, _ := strconv.ParseFloat(found[1], 64) // Redis has formatted it
			return CollapsedID(score), nil
		case next == 0:
			return 0, nil
		}

		cursor = next
	}
}
