package fallback

import (
	"context"
	"slices"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/queue/delayed"
)

// sift is delayed.Options.Sift. Most users have the notification by the time its fallback is due, and their
// entries end here. Whatever is in doubt is left to handle.
func (f *Fallback) sift(ctx context.Context, entries []delayed.Entry) []bool {
	var usual []delayed.Entry
	var references []string
	var tasks []task
	var places []int

	for i, e := range entries {
		// A group or a series outlives its first item, and a retry has a receipt to end.
		// What has no bell would look as if it were gone.
		t, ok := newTask(e, f.channels)
		if ok && t.Unless != notify.FallbackNever && !t.Grouped && t.Series == "" && t.Receiver == "" && !t.tooLate() && !t.foreign() {
			usual = append(usual, e)
			references = append(references, t.Reference)
			tasks = append(tasks, t)
			places = append(places, i)
		}
	}

	// The receipt has no frame, so only the user's having it can be trusted. The one other cause of a drop is that it is gone.
	verdicts := make([][]*sendpolicy.Verdict, len(tasks))
	dropped := f.d.Broker.DropNeedless(ctx, usual, references, func(i int, n inbox.Notification) bool {
		verdicts[i] = nil
		for _, ch := range tasks[i].channels {
			scope := sendpolicy.DecisionScope{UserID: usual[i].UserID, Channel: ch.Spec, Entry: tasks[i].QueueEntry, ID: n.Asked}
			verdicts[i] = append(verdicts[i], scope.Single(n, false).Decide()...)
		}

		return !slices.ContainsFunc(verdicts[i], func(v *sendpolicy.Verdict) bool { return v.Reason == delivery.Removed })
	})

	handled := make([]bool, len(entries))
	for i := range dropped {
		if dropped[i] {
			handled[places[i]] = true
			f.counts[needless].Add(1)
			f.recordSkipped(ctx, verdicts[i], everyReceiver)
		}
	}

	return handled
}
