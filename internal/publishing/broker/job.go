package broker

import (
	"cmp"
	"context"
	"time"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Job is one publish and its result. It must not be copied or changed while it runs. After that its memory
// can be used for another one.
type Job struct {
	Drafts      []notify.Draft
	Idempotency Idempotency

	// AdmitKey puts a job of one draft under the condition of Options.Admit: the script calls admit with
	// this key before it stores anything. "" limits nothing. Set it only if Admits is true.
	AdmitKey string

	Receipts  []Receipt // one for each draft; nil after an error
	Replayed  bool      // the receipts are those of an earlier job with the same idempotency key
	Admission Admission // a job that was denied has no error, and its receipt is zero

	// Of PublishTickets and PublishCopies.
	guards []guard
	script *redisx.Script

	requests []*request // of the last run

	// Memory for the usual job.
	whole   request
	list    [1]*request
	receipt [1]Receipt
}

// request holds drafts that are published in order: all of a job's drafts, or one user's on a Redis Cluster.
// A piece of a request (pieces.go) is a request too.
type request struct {
	// Static once queued.
	script     *redisx.Script // of its job, without features
	drafts     []notify.Draft
	places     []int      // of the drafts in their job; nil if they are all of them
	references [][]string // of the drafts' steps on a Redis Cluster; may be nil
	guards     []guard    // nil, or one for each draft, which is then published on its own
	record     string     // key of the idempotency record; "": none
	print      string     // Idempotency.Print
	commits    bool       // the record is one of Idempotency.First
	admitKey   string
	untraced   bool      // another request of its job reports the span of this round trip
	weight     int       // of the drafts
	deadline   time.Time // of the publisher's context; zero: none

	// Written by the publisher.
	done     int // how many drafts its pieces have published
	repeated int // how many of those an earlier attempt had published

	// Of a piece. A replay extends it back to the first draft, and to as many as the idempotency record has.
	offset      int       // drafts of its request before it
	allReceipts []Receipt // of its request

	// Written by the batch's sender.
	receipts  []Receipt // as many as drafts
	replayed  bool
	added     int // how many drafts it has published after the repeated ones, even if no replica has confirmed them
	admission Admission
	err       error
	trims     []<-chan struct{} // see startTrims
	split     bool              // a request of its batch gets its result later
}

// Do runs a job as Publish describes it.
func (b *Broker) Do(ctx context.Context, j *Job) error {
	j.Receipts, j.Replayed, j.Admission, j.requests = nil, false, Admission{}, nil
	if len(j.Drafts) == 0 {
		j.Receipts = []Receipt{}
		return nil
	}
	only := b.shards.Only()
	if b.plansAhead(j) {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, plannedFor)
		defer cancel()
	}
	if b.needsRoom(j) {
		release, err := b.reserve(ctx, j)
		if err != nil {
			return err
		}
		defer release()
	}
	if only == nil {
		return b.doParts(ctx, j)
	}
	if err := cmp.Or(b.boxes.PlanExpiry(ctx, j.Drafts)...); err != nil {
		return err
	}
	requests := b.whole(j)
	only.publish(ctx, requests, len(j.Drafts) > 1, requests[0].weight)
	b.awaitTrims(ctx, requests...)
	return j.finish()
}

// Added returns the drafts that the job's last run has published, also if it has then failed. It leaves out the drafts
// that an earlier attempt with the same idempotency key had published.
func (j *Job) Added() (drafts []*notify.Draft) {
	for _, r := range j.requests {
		for i := r.repeated; i < min(r.repeated+r.added, len(r.drafts)); i++ {
			place := i
			if r.places != nil {
				place = r.places[i]
			}
			drafts = append(drafts, &j.Drafts[place])
		}
	}

	return drafts
}

// plannedFor is how long a job may take for which something is stored beforehand: pending scheduled entries,
// a fallback's reference or an expiry check. Those give up on it after inbox.PublishTime.
const plannedFor = inbox.PublishTime - 2*time.Second

func (b *Broker) plansAhead(j *Job) bool {
	for i := range j.Drafts {
		if d := &j.Drafts[i]; b.boxes.PlansExpiry(d) || planned(d) && b.shards.Only() == nil {
			return true
		}
	}
	return j.Idempotency.First
}

// Admits reports whether a job can have an AdmitKey. All keys must be on one server, and limited
// publishes need Options.Admit.
func (b *Broker) Admits(limited bool) bool {
	return (!limited || b.o.Admit != "") && b.shards.Only() != nil
}

// whole returns a job as a list of one request.
func (b *Broker) whole(j *Job) []*request {
	j.receipt[0] = Receipt{}
	j.whole = request{drafts: j.Drafts, guards: j.guards, admitKey: j.AdmitKey, weight: weigh(j.Drafts), receipts: j.receipt[:]}
	if len(j.Drafts) != 1 {
		j.whole.receipts = make([]Receipt, len(j.Drafts))
	}
	b.complete(&j.whole, j)
	j.list[0] = &j.whole
	j.requests = j.list[:]
	return j.requests
}

// complete chooses the script of a job's request, and makes it run once for its idempotency key, if there is one.
func (b *Broker) complete(r *request, j *Job) {
	r.print = j.Idempotency.Print
	if idem := j.Idempotency; idem.Key != "" {
		r.record, r.commits = b.RecordKey(idem, r.drafts[0].UserID), idem.First
	}
	switch {
	case j.script != nil:
		r.script = j.script
	case len(r.drafts) > 1 || r.commits:
		r.script = manyScript
	default:
		r.script = publishScript
	}
}

// finish makes the result of the job's one request its own.
func (j *Job) finish() error {
	r := &j.whole
	r.conclude()

	if j.Admission = r.admission; r.err == nil {
		j.Receipts, j.Replayed = r.receipts, r.replayed
	}
	return r.err
}
