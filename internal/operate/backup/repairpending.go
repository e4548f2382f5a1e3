package backup

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"herald/internal/base/plural"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/delivery/unsent"
	"herald/internal/notify"
	"herald/internal/operate/explain"
)

// An export for a repair lists what is pending in the replaced data. Whatever is pending only in the restored data has
// been sent, canceled or made needless since the backup, so the repair stops it. Due times cannot tell that: a pause
// holds messages that are due, and a recall ends messages that are not.

// Lister calls visit for all that is pending in the data. It must change nothing.
type Lister func(ctx context.Context, visit unsent.Visit) error

type pendingRecord struct {
	Type string `json:"type"`
	unsent.Name
	Progress string `json:"progress"`
}

// pendingEnd follows the last pendingRecord. A file without it says nothing about what is pending.
type pendingEnd struct {
	Type string `json:"type"`
}

var (
	pendingKind = kind{
		name: "pending", noun: "pending item", optional: true,
		owner: noOwner, key: noKey, warnings: noWarnings,
		parse: func(l *line) any {
			return pendingRecord{Kind: unsent.Kind(l.text("kind")), UserID: l.text("userId"), ID: l.text("id"), Progress: l.text("progress")}
		},
	}
	pendingEndKind = kind{
		name: "pendingEnd", noun: "complete list", optional: true,
		owner: noOwner, key: noKey, warnings: noWarnings,
		parse: func(*line) any { return pendingEnd{} },
	}
)

// exportPending writes the pending records. If the data is too damaged for that, the users' choices are still
// exported. Flush reports errors of the writer.
func (e *exporter) exportPending(ctx context.Context) {
	err := e.ListPending(ctx, func(it unsent.Item) {
		_ = e.write(pendingKind, "", pendingRecord{pendingKind.name, it.Name, it.Progress})
	})
	if err != nil {
		e.Skipped++
		e.Damaged = append(e.Damaged, fmt.Sprint("the list of what is pending, so a repair stops no message: ", err))

		return
	}

	_ = e.write(pendingEndKind, "", pendingEnd{pendingEndKind.name})
	delete(e.Summary, pendingEndKind.name)
}

// Stops are the pending items that a repair stops.
type Stops struct {
	// Lost has the items that were pending in the replaced data, and that the restored data will not send.
	Lost []unsent.Name

	items []unsent.Item
}

// PlanStops compares what is pending in the restored data with the file. It writes nothing. It must not be called if
// Repair.Doubt is set.
func (r *Repair) PlanStops(ctx context.Context, list Lister, keepScheduled bool) (*Stops, error) {
	stops := &Stops{}
	lost := maps.Clone(r.pending)
	seen := map[unsent.Name]bool{}

	erased := map[string]bool{}
	for _, userID := range r.Erased {
		erased[userID] = true
	}

	err := list(ctx, func(it unsent.Item) {
		if seen[it.Name] || erased[it.UserID] || it.Created > r.since {
			return
		}

		seen[it.Name] = true
		progress, inFile := r.pending[it.Name]

		// A gateway on the restored data goes on with a broadcast even during a pause, so its progress proves nothing.
		continued := it.Kind == unsent.Broadcast && it.Progress != "" && r.Started

		if it.Stop == nil || (inFile && (progress == it.Progress || continued)) || (keepScheduled && isScheduled(it)) {
			delete(lost, it.Name)
			return
		}

		stops.items = append(stops.items, it)
		if it.Kind == unsent.Message { // it is listed as failed
			delete(lost, it.Name)
		}
	})

	// Once a gateway has sent from the restored data, an item may be missing there because it has gone out.
	if !r.Started || r.paused {
		stops.Lost = slices.SortedFunc(maps.Keys(lost), func(a, b unsent.Name) int {
			return cmp.Or(cmp.Compare(b.Kind, a.Kind), cmp.Compare(a.UserID, b.UserID), cmp.Compare(a.ID, b.ID))
		})
	}

	return stops, err
}

func isScheduled(it unsent.Item) bool {
	return it.Kind == unsent.Scheduled || (it.Kind == unsent.Broadcast && it.Progress == "")
}

// concurrentStops lets many stops share one write to the disk.
const concurrentStops = 32

// Stop stops the items. It is safe to repeat.
func (r *Repair) Stop(ctx context.Context, stops *Stops) error {
	b := r.b

	err := sendcontrol.New(b.rdb, b.o.Keys, b.o.Budget, nil).BeginStops(ctx, notify.ID(r.since))
	if err != nil {
		return err
	}

	group, stopping := errgroup.WithContext(ctx)
	group.SetLimit(concurrentStops)

	for i, it := range stops.items {
		if i%batch == 0 && i > 0 {
			b.o.Progress(Progress{Phase: "stopping", Done: int64(i), Total: int64(len(stops.items)), Records: int64(i)})
		}

		group.Go(func() error { return it.Stop(stopping) })
	}

	return group.Wait()
}

// Describe returns sentences that count the items.
func (s *Stops) Describe(dryRun bool) []string {
	var messages, unlisted, scheduled int64

	others := map[unsent.Kind]int64{}
	failures := map[string]int64{} // by channel

	for _, it := range s.items {
		switch {
		case it.Kind == unsent.Message:
			failures[it.Channel] += int64(it.Failures)
		case isScheduled(it):
			scheduled++
		default:
			others[it.Kind]++
		}
	}

	for _, n := range failures {
		messages += n
		unlisted += max(0, n-explain.FailuresKept)
	}

	listed, dropped := "Listed", "Dropped"
	if dryRun {
		listed, dropped = "Would list", "Would drop"
	}

	sentences := []string{
		fmt.Sprintf("%s %s as failed. Such messages were sent or canceled after the backup, and go out only if you resend them. "+
			"The list of failures holds %d for each channel, and %d exceed that.",
			listed, plural.Count(messages, "message"), explain.FailuresKept, unlisted),
		fmt.Sprintf("%s %s that the replaced data lacks.", dropped, plural.Count(scheduled, "scheduled notification")),
	}

	if len(others) > 0 {
		sentences = append(sentences, fmt.Sprintf("%s %s and the rest of %s, which went out after the backup.",
			dropped, plural.Count(others[unsent.Webhook], "other webhook"), plural.Count(others[unsent.Broadcast], "unfinished broadcast")))
	}

	return sentences
}
