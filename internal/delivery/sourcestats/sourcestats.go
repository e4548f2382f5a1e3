// Package sourcestats counts the recipients of notifications with a fallback for each source (a workspace and a kind).
// It counts at publish time, so GET /sending can show a flood of messages before they are due, no matter which queue
// they will wait in. Read counter.go first.
//
// Each node counts in memory, and periodically merges its counts into one Redis key. While Redis is unavailable the
// node keeps its counts, and a crash loses the last few seconds. If there are many sources, only the largest are kept,
// so all figures are estimates.
package sourcestats

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"herald/internal/notify"
)

// Kept is how far the counts reach back.
const Kept = 24 * time.Hour

// Source identifies the notifications of one workspace and kind. Either field is "" for notifications that lack it.
type Source struct{ Workspace, Kind string }

// OtherWorkspaces is the workspace of the source that adds up a kind's sources which are too small to be kept. No real
// workspace's ID has a tab.
const OtherWorkspaces = "\tother workspaces"

// Labels returns the labels that all of the source's notifications have.
func (f Source) Labels() notify.Labels { return notify.Labels{Workspace: f.Workspace, Kind: f.Kind} }

// Counts holds the history of each source.
type Counts map[Source]History

// add merges other into c, without modifying other.
func (c Counts) add(other Counts) {
	for source, history := range other {
		c[source] = c[source].Plus(history)
	}
}

// Largest returns, for each of the periods, the n sources that had the most recipients in that period. Every period
// ends at now. The result follows the order of periods, and lists no source twice.
func (c Counts) Largest(now int64, n int, periods ...time.Duration) (result []Source) {
	for _, period := range periods {
		sizes := map[Source]int64{}
		for source, history := range c {
			if size := history.Since(now - period.Milliseconds()); size > 0 {
				sizes[source] = size
			}
		}

		largest := slices.SortedFunc(maps.Keys(sizes), func(a, b Source) int {
			return cmp.Or(cmp.Compare(sizes[b], sizes[a]), cmp.Compare(a.Workspace, b.Workspace), cmp.Compare(a.Kind, b.Kind))
		})

		for _, source := range largest[:min(n, len(largest))] {
			if !slices.Contains(result, source) {
				result = append(result, source)
			}
		}
	}

	return result
}

// pruned is like trimmed, but first adds the sources that do not fit to their kinds' OtherWorkspaces. If that makes
// further small sources drop out, their counts are lost.
func (c Counts) pruned(now int64) Counts {
	kept := c.trimmed(now)

	for source, history := range c {
		if kept[source] == nil {
			others := Source{Workspace: OtherWorkspaces, Kind: source.Kind}
			kept[others] = kept[others].Plus(history)
		}
	}

	return kept.trimmed(now)
}

// trimmed keeps only the 32 sources with the most recipients in each of three periods: the last day, the last ten
// minutes, and the last two save intervals. It also drops spans that are older than Kept. The shortest period protects
// new sources, which would otherwise be dropped before their counts could catch up with those of older sources.
func (c Counts) trimmed(now int64) Counts {
	kept := Counts{}
	for _, source := range c.Largest(now, 32, Kept, 10*time.Minute, 2*saveInterval) {
		kept[source] = slices.DeleteFunc(slices.Clone(c[source]), func(s Span) bool { return s.To < now-Kept.Milliseconds() })
	}

	return kept
}
