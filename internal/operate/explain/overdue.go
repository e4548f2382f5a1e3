package explain

import (
	"cmp"
	"time"

	"herald/internal/delivery"
	"herald/internal/pubsub"
)

const makeRoom = "Run gateway doctor, which says how to make room in Redis. What is overdue then follows by itself."

// whyOverdue returns an explanation if due work cannot start because Redis rejects writes, and otherwise "".
func (e *Explainer) whyOverdue(due time.Time) string {
	if due.After(time.Now()) || !e.Broker.Bus().Full() {
		return ""
	}

	// Prefer the cause that e.Problem names, because a nearly full disk also makes Redis reject writes with a maxmemory
	// error.
	cause := cmp.Or(e.Problem(), pubsub.FullCause)

	return "It has been overdue since " + clock(due) + ", because " + cause + "."
}

// withOverdue explains a pending step that a full Redis holds up.
func (e *Explainer) withOverdue(s Step) Step {
	if s.State != Pending || s.At == nil || s.Reason == delivery.Queued || s.Reason == "retrying" || s.Reason == "paused" {
		return s // messages already in a channel's queue are sent even when Redis is full
	}

	if why := e.whyOverdue(time.UnixMilli(*s.At)); why != "" {
		s.Detail = why
		s.remedy = makeRoom
		s.overdue = true
	}

	return s
}

// stillScheduled explains a scheduled notification that has not been published.
func (e *Explainer) stillScheduled(a Answer, due time.Time) Answer {
	a = a.because(Scheduled, "It is scheduled for %s, and has not been published yet.", clock(due))

	if why := e.whyOverdue(due); why != "" {
		a.Text += " " + why
		a.Advice = makeRoom
	}

	return a
}
