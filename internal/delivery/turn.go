package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"herald/internal/queue/delayed"
	"herald/internal/queue/due"
)

// Turn is an item that this node has claimed. Its handler must not call Send concurrently.
type Turn struct {
	Item
	// Failing is the sum of the delays that have followed its failed attempts. The time in which it waited
	// for its turn or for the end of a pause is not part of that.
	Failing time.Duration
	// MayRecur is for the handler to set if the item may be added again while it waits. Unless an attempt fails, its
	// member then stays the same, at the price that a delay takes it out of its flow.
	MayRecur bool

	q       *Queue
	member  string // as it is in Redis
	place   string // its score while it waited
	bucket  int    // of its flow; 0 without one
	tagged  bool   // the member has the bucket
	excused int    // how many of the item's earlier turns were paused or blameless

	result   turnResult
	nextRank Rank          // of the items that replace it
	counted  bool          // it no longer holds a share of the rate
	begun    chan struct{} // closed with that; nil unless it is claimed
	deferred bool          // the attempt has failed because of its recipient

	unclaimed bool  // see Queue.Review
	resumable bool  // Queue.Resume ends the delay after this turn
	resumes   int64 // Queue.resumes when it was claimed
}

// turnResult is what came of a turn. With several attempts or receivers, the greatest value counts.
type turnResult int

const (
	turnUnused    turnResult = iota // the handler has not called Send, or the message was being edited
	turnHeld                        // a pause or the rate has prevented the attempt
	turnTried                       // if the attempt has failed, that counts against the message
	turnBlameless                   // the attempt has failed, and the service is at fault
	turnPaused                      // the attempt has caused a pause, or has met one
)

// ID tells the item from others with the same entry. It stays the same if a node dies during the turn.
func (t *Turn) ID() string { return t.member }

// Send is Queue.Send for the item's message.
func (t *Turn) Send(ctx context.Context, m Message) ([]Outcome, error) {
	if t.unclaimed {
		return nil, ErrNotNow
	}

	if t.Rank == doubtedRank {
		m.doubtedSince = time.Now().Add(-t.Age)
	}

	outcomes, err := t.q.send(ctx, m, t.count)
	t.result = max(t.result, resultOf(outcomes, err))

	if slices.ContainsFunc(outcomes, func(o Outcome) bool { return o.doubted }) {
		t.nextRank = doubtedRank
	}

	for _, o := range outcomes {
		t.deferred = t.deferred || (isDeferral(o) && !t.q.spec.Queued)

		// A delay that a provider has set for one message is kept. A custom channel's app is the operator's own.
		if o.Result == Pause || o.Blameless || (o.Result == Retry && t.q.spec.Custom) {
			t.resumable = true
		}

		if o.Result == Pause && o.Blame == ProbablyTheService {
			t.q.rotations[t.Lane].setSuspect(t.place)
		} else if o.Result == Pause {
			t.q.rotations[t.Lane].setSuspect("")
		}
	}

	return outcomes, err
}

func resultOf(outcomes []Outcome, err error) turnResult {
	switch {
	case slices.ContainsFunc(outcomes, func(o Outcome) bool { return o.Result == Pause }):
		return turnPaused
	case slices.ContainsFunc(outcomes, func(o Outcome) bool { return o.Blameless }):
		return turnBlameless
	case errors.Is(err, ErrNotNow):
		return turnHeld
	case errors.Is(err, ErrBeingEdited):
		return turnUnused
	default:
		return turnTried
	}
}

// count ends the turn's hold on a share of the rate.
func (t *Turn) count() {
	if !t.counted {
		t.counted = true
		t.q.uncounted.Add(-1)

		if t.begun != nil {
			close(t.begun)
		}
	}
}

// AwaitEarlier returns when this node has begun to send the user's earlier items that it has claimed, or has ended them.
// It gives up after a moment.
func (t *Turn) AwaitEarlier(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, t.q.o.Budget)
	defer cancel()

	for _, claimed := range t.q.ours.Range {
		if other := claimed.(*Turn); other.UserID == t.UserID && other.member < t.member {
			select {
			case <-other.begun:
			case <-ctx.Done():
			}
		}
	}
}

// successor returns the member that follows the turn's, and when it is due.
func (t *Turn) successor(n delayed.Next) (member string, after time.Duration) {
	next := Turn{Item: t.Item, Failing: t.Failing, bucket: t.bucket, tagged: t.tagged, excused: t.excused}
	next.Text = n.Text

	switch t.result {
	case turnUnused:
		next.tagged = t.tagged || (n.After > 0 && !t.MayRecur)
		return next.encode(), n.After
	case turnTried:
		next.tagged = true
		next.Failing += n.After

		if t.deferred { // it rejoins the end of its flow, whose bucket ends with the period
			lastPlace := t.placedAt() - t.placedAt()%period + period - 2
			next.Ready = min(t.Added+(t.Age+n.After).Milliseconds(), lastPlace)
		}

		return next.encode(), n.After
	case turnBlameless, turnPaused:
		next.tagged = true
		next.excused++
	}

	facts := RetryFacts{RetryAfter: n.After, result: t.result, blamelessTurns: next.excused, pauseLeft: t.q.gate.pauseLeft()}
	return next.encode(), RetryDelay(facts)
}

// job runs a Turn. It is a due.Job with one step.
type job struct {
	*Turn
	handled bool
	next    []delayed.Next
}

func (j *job) Next(ctx context.Context) (more bool, _ error) {
	if j.handled {
		j.finish(ctx, j.next)
	}
	return !j.handled, nil
}

func (j *job) Work(ctx context.Context) error {
	j.awaitOrder(ctx)
	j.next, j.handled = j.q.handle(ctx, j.Turn), true
	return nil
}

func (j *job) Renew(ctx context.Context) {
	_ = j.q.settle(ctx, j.Turn, []any{j.q.lease.Milliseconds(), j.member}) // the next call tries again
}

func (j *job) Release(ctx context.Context) { j.finish(ctx, []delayed.Next{{Text: j.Text}}) }

// finish replaces the item. It waits for Redis, because a message that was sent must not be sent again.
func (j *job) finish(ctx context.Context, next []delayed.Next) {
	q := j.q
	defer q.ours.Delete(j.member)

	uncounted := !j.counted
	j.count()
	j.Rank = j.nextRank

	var args []any
	soonest := LongestWait
	for _, n := range next {
		member, after := j.successor(n)
		soonest = min(soonest, after)

		switch {
		case after == 0:
			args = append(args, "="+j.place, member)
		case j.resumable:
			args = append(args, fmt.Sprint("~", after.Milliseconds()), member)
		default:
			args = append(args, after.Milliseconds(), member)
		}
	}

	err := q.runner.Persist(ctx, func() error { return q.settle(ctx, j.Turn, args) })
	if err != nil {
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), due.Grace)
		defer cancel()
		_ = q.settle(last, j.Turn, args) // at worst another node repeats it
	}

	if j.resumable && j.resumes != q.resumes.Load() { // Resume has missed the item, because it was claimed
		q.requestWake()
	}

	for lane := range NumPartitions {
		if uncounted && q.backlog[lane].Load() { // another item can have its share of the rate
			q.runner.Visit(int(lane), time.Now())
		}
	}
	if soonest < LongestWait {
		q.runner.Visit(int(j.Lane), time.Now().Add(soonest))
	}
}
