package simulation

import (
	"slices"
	"time"
)

// A failure is an entry of GET /failures.
type failure struct {
	UserID       string
	Notification int64
	Channel      string

	Notifications []int64 // of a digest
}

// covers reports whether a failure is that of a notification, or of its digest.
func (f failure) covers(n *notice, channel string) bool {
	return f.UserID == n.user && f.Channel == channel && (f.Notification == n.serial || slices.Contains(f.Notifications, n.serial))
}

func (p *player) failures() []failure {
	all := []failure{}

	for before := ""; ; {
		var page struct {
			Failures []failure
			Next     string
		}
		p.get("/failures"+query("limit", "100", "before", before), &page)

		all = append(all, page.Failures...)
		before = page.Next

		if before == "" {
			return all
		}
	}
}

// outlivedInOutage reports whether no node ran from before a message of n's group was due until the retention had removed
// n. The gateway then cannot tell that n has gone out early (docs/reference/queues.md).
func (j *judge) outlivedInOutage(n *notice, channel string, r *rest) bool {
	pruned := n.born.add(7 * day)

	return j.Retention == shortRetention && slices.ContainsFunc(j.entriesOf(restart), func(e *entry) bool {
		waits := func(o *notice) bool { return o.asksFor(channel) && j.ready(o, channel).After(e.From) }

		return e.overlaps(pruned) && e.To.Before(r.To) && slices.ContainsFunc(append([]*notice{n}, n.peers...), waits)
	})
}

// judgePruned checks that a message is listed as failed if the retention has removed its notification after it was
// due (docs/reference/queues.md). The list keeps a failure only for the retention period.
func (j *judge) judgePruned(n *notice, channel string) {
	if j.Failures == nil || j.Retention != shortRetention || n.serial == 0 || n.TTL != 0 || n.Group != "" || n.isResend() {
		return
	}

	pruned := n.born.To.Add(7 * day)
	end := j.Rests[len(j.Rests)-1].To

	listed := end.After(pruned.Add(day)) && end.Before(pruned.Add(6*day))
	due := j.doneBy(n.due(channel).To).Before(pruned.Add(-time.Hour))

	if !listed || !due || n.stored != yes || j.arrival(n, channel, "").Before(never) {
		return
	}

	excused := j.excuses(n, channel, span{n.born.From, end})
	delete(excused, "expired")

	isListed := slices.ContainsFunc(j.Failures, func(f failure) bool { return f.covers(n, channel) })

	if len(excused.atLeast(maybe)) == 0 && !isListed {
		j.blame("failure not listed", n, "never came by %s, and is not among the failures at %s", channel, clock(end))
	}
}
