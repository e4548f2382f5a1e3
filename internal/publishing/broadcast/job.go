package broadcast

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/queue/due"
	"herald/internal/recipients/topics"
	"herald/internal/redis/redisx"
)

// Every stored copy goes through the publish script, which also notes it in the user's slot. That makes each step
// safe to retry, and finds the copy for an edit or a recall.
//
// A job for topics visits the members in pages of 1,000, and any node can continue it. It yields to direct
// publishes: it stores at most 64 copies per script, and takes at most a third of a busy node's Redis time. It keeps
// its recipients' ids for the retention.

// A job visits the members in the order of their ids, a page at a time. The page is stored before anybody
// in it gets a copy, and the node that continues a job repeats that page. So whatever a node that has lost
// its lease still publishes has been published, or tombstoned by a recall, before the next job begins.

const (
	pageSize = 1000
	// fewUsers are each a page of their own, which keeps the zset in Redis's compact encoding.
	fewUsers = 20

	retryPause = 250 * time.Millisecond
)

var errLost = errors.New("another node has taken over a broadcast")

// job is a broadcast to topics whose lease this node has.
type job struct {
	b  *Broadcasts
	id string

	// Owned by Next, Renew and Release, which never overlap.
	token string
	fresh bool // claim has just read the record

	// Owned by Work and Next, which alternate.
	r       *record
	members *memberReader // nil until the first page is read
	changes []any         // fields and values that Next stores
	served  []string      // the page of users with a copy that it stores
	revised int64         // copies that this node has brought up to the revision
	yields  bool          // it has had its turn, in case all slots of the runner are taken

	followers []*job // that share its steps; only their records and progress are used

	lost  atomic.Bool
	until atomic.Pointer[time.Time] // no other node has the job before this time
}

// claim implements due.Claim.
func (b *Broadcasts) claim(ctx context.Context, _, most int) (jobs []due.Job, more bool, _ error) {
	token, reply, err := b.eval(ctx, claimScript, []string{b.dueKey()}, most, b.o.Lease.Milliseconds())
	if err != nil || len(reply) == 0 {
		return nil, false, err
	}
	if at, ok := due.Time(reply[0], b.now()); ok {
		b.runner.Note(0, at)
	}
	pacing, cancel := context.WithTimeout(ctx, b.o.Lease/4) // the claimed jobs' leases are not renewed yet
	defer cancel()
	for _, id := range reply[1:] { // one after another, so that scheduled ones begin in their order
		j := &job{b: b, id: id, token: token}
		held, err := j.Next(ctx)
		if err != nil {
			return jobs, false, err
		}
		if j.fresh = held; held {
			jobs = append(jobs, j)
		} else {
			b.paceEphemeral(pacing)
		}
	}
	return jobs, len(reply)-1 == most, nil
}

// paceEphemeral follows a first step that has ended its job. That may have been a scheduled ephemeral broadcast, whose
// size is unknown, so it counts as the largest. The step has already run, so an error changes nothing.
func (b *Broadcasts) paceEphemeral(ctx context.Context) {
	const largestAudience = (notify.MaxRecipients + notify.MaxTopics) * notify.MaxUserIDBytes

	release, err := b.broker.Bus().Reserve(ctx, notify.MaxMessageBytes+largestAudience)
	if err == nil {
		release()
	}
}

// Next implements due.Job.
func (j *job) Next(ctx context.Context) (more bool, err error) {
	if j.fresh {
		j.fresh = false
		return true, nil
	}

	pause := ""
	if j.yields && j.b.runner.Full() {
		pause = "0" // to the back of the queue, so that a small job does not wait for the end of a large one
	}

	result, err := j.storeProgress(ctx, pause)
	if err != nil || result.outcome != "held" {
		j.b.runner.Visit(0, time.Now()) // other jobs may have waited for this one
		return false, err
	}
	if len(result.fields) == 0 {
		return true, nil
	}

	j.followers = nil
	err = j.load(result.fields)

	return err == nil, err
}

// load replaces the job's record.
func (j *job) load(fields map[string]string) error {
	r, err := parseRecord(j.id, fields)
	if err != nil {
		return err
	}

	j.r = j.b.withDefaultFallback(r)

	return nil
}

func (b *Broadcasts) withDefaultFallback(r *record) *record {
	if b.o.FallbackOf != nil {
		r.draft.Fallback = b.o.FallbackOf(&r.draft)
	}

	return r
}

// Renew implements due.Renewer.
func (j *job) Renew(ctx context.Context) {
	result, err := j.step(ctx, "", progress{id: j.id, rev: j.r.rev})
	if err == nil && result.outcome != "held" {
		j.lost.Store(true)
	}
}

// Release implements due.Job. It follows an error of Work, or comes when the node stops.
func (j *job) Release(ctx context.Context) {
	_, _ = j.step(ctx, "0", progress{id: j.id, rev: j.r.rev}) // or the lease ends by itself
	j.b.nodes.Signal()
}

// set changes a field of the stored record, with the following Next.
func (j *job) set(field string, value any) { j.changes = append(j.changes, field, value) }

// Work implements due.Job. A job that cannot go on says why, keeps its lease, and tries again.
func (j *job) Work(ctx context.Context) error {
	r, paused := j.r, ""
	switch err := j.work(ctx); {
	case err == nil:
	case ctx.Err() != nil, j.lost.Load():
		return err
	case errors.Is(err, errMemory), redisx.Full(err):
		paused = ReasonMemory
	default:
		paused = ReasonUnavailable
		j.b.warn(ctx, "a broadcast is paused", err)
	}
	switch {
	case paused != r.paused:
		r.paused = paused
		j.set("paused", paused)
		j.b.countPause(paused)
	case paused != "":
		j.yields = true
		j.b.counts.retries.Add(1)
		redisx.Sleep(ctx, retryPause)
	}
	return nil
}

func (b *Broadcasts) countPause(reason string) {
	switch reason {
	case ReasonMemory:
		b.counts.full.Add(1)
	case ReasonUnavailable:
		b.counts.unavailable.Add(1)
	}
}

// work serves the stored page, if there is one, and prepares the next. Edits and recalls come before further
// members, so they only need to visit those who have an older revision.
func (j *job) work(ctx context.Context) error {
	if len(j.followers) > 0 && j.serveTogether(ctx) {
		return nil
	}
	j.followers = nil

	r := j.r
	switch {
	case r.page != "":
		if err := j.servePage(ctx); err != nil || r.sent || r.applied != r.rev {
			return err
		}
	case r.applied != r.rev:
		return j.fixPage(ctx)
	}
	if r.cursor == "" && j.openTogether(ctx) {
		return nil
	}

	return j.openPage(ctx)
}

// openPage reads the next members.
func (j *job) openPage(ctx context.Context) error {
	users, more, err := j.nextMembers(ctx)
	if err != nil {
		return err
	}

	j.setPage(j.members, users, more)
	if j.r.page == "" {
		j.noteEnd()
	}

	return nil
}

// setPage makes the next page of what a reader has returned.
func (j *job) setPage(from *memberReader, users []string, more bool) {
	r := j.r
	if r.cursor == "" {
		r.members = from.all
		r.largest = from.largest - int64(len(r.audience.Except))
		j.changes = append(j.changes, "members", r.members, "largest", r.largest)
	}

	if len(users) > 0 {
		r.cursor = users[len(users)-1]
	}
	r.page = strings.Join(j.notExcepted(users), "\n")
	r.last = !more
	j.changes = append(j.changes, "cursor", r.cursor, "page", r.page)
}

func (j *job) notExcepted(users []string) []string {
	return slices.DeleteFunc(slices.Clone(users), j.r.audience.Excludes)
}

// nextMembers returns the members after the cursor, and whether more may follow.
func (j *job) nextMembers(ctx context.Context) (users []string, more bool, _ error) {
	if j.members == nil {
		j.members = &memberReader{b: j.b, keys: j.b.memberKeys(j.r.audience.Topics), after: j.r.cursor}
	}

	err := j.b.readRecipients(ctx, j.r, j.members.keys, func(keys []string) (err error) {
		if !slices.Equal(keys, j.members.keys) {
			j.members = &memberReader{b: j.b, keys: keys, after: j.r.cursor}
		}

		users, more, err = j.members.next(ctx, pageSize)

		return err
	})
	if err != nil {
		j.members = nil // it may be ahead of the cursor
	}

	return users, more, err
}

// noteEnd lets the following jobs begin once the last page is served.
func (j *job) noteEnd() {
	if j.r.sent = j.r.last; j.r.sent {
		j.set("sent", 1)
	}
}

// servePage gives each member of the stored page a copy. After a recall it only finds out who has one, and
// makes sure that nobody else gets one. After an error the page has the members who are left.
func (j *job) servePage(ctx context.Context) error {
	r, users := j.r, split(j.r.page)
	if err := j.prepareRecall(ctx); err != nil {
		return err
	}
	steps := slices.Collect(slices.Chunk(users, stepSize(&r.draft)))
	receipts := make([][]broker.Receipt, len(steps))
	left := max(int64(len(users)), r.largest-r.delivered-r.skipped-r.failed)
	done, err := overlapped(len(steps), func(i int) (err error) {
		if j.lost.Load() {
			return errLost
		}
		receipts[i], err = j.serve(ctx, steps[i], left-int64(i*len(steps[0])))
		return err
	})
	for i, some := range steps[:done] { // a later step that succeeded is counted when it is repeated
		j.count(some, receipts[i])
		users = users[len(some):]
	}
	if left := strings.Join(users, "\n"); left != r.page {
		j.setUnserved(left)
	}
	if err == nil {
		j.noteEnd()
	}
	return err
}

// prepareRecall makes sure that a recall will find the copies of the stored pages.
func (j *job) prepareRecall(ctx context.Context) error {
	for _, each := range j.withFollowers() {
		if err := each.renewResourceIndexIfLate(ctx); err != nil {
			return err
		}
	}

	if j.b.broker.Single() {
		return nil
	}

	return j.b.broker.AwaitReplicas(ctx, Slot()) // or a failover could keep the copies and lose the page
}

// setUnserved notes what is left of the page, and the counts so far.
func (j *job) setUnserved(page string) {
	r := j.r
	r.page = page
	j.yields = true
	j.changes = append(j.changes, "page", page, "delivered", r.delivered, "skipped", r.skipped, "failed", r.failed)
}

// count notes the result of one step of servePage.
func (j *job) count(users []string, receipts []broker.Receipt) {
	for i, receipt := range receipts {
		if receipt.ID != 0 {
			j.served = append(j.served, users[i])
		}
		j.r.add(receipt)
	}
}

// fixPage brings the next page of copies up to the record's revision.
func (j *job) fixPage(ctx context.Context) error {
	r := j.r
	from, most := "-", int64(1)
	if r.fixing == r.rev && r.fixed != "" {
		from = topics.After(r.fixed)
	} else {
		j.revised = 0
	}
	if r.delivered <= fewUsers {
		most = fewUsers
	}
	pages, err := j.b.readPages(ctx, r, &redis.ZRangeBy{Min: from, Max: "+", Count: most})
	if err != nil {
		return err
	}
	if len(pages) == 0 {
		r.applied = r.rev
		j.set("applied", r.applied)
		return nil
	}
	users := split(strings.Join(pages, "\n"))
	left := max(int64(len(users)), r.delivered-j.revised)
	for some := range slices.Chunk(users, stepSize(&r.draft)) {
		if j.lost.Load() {
			return errLost
		}
		if err := j.fix(ctx, some, left); err != nil {
			return err
		}
		left -= int64(len(some))
	}
	if !j.b.broker.Single() { // or a member's shard could fail over and lose what the job's shard calls done
		if err := j.b.broker.AwaitReplicas(ctx, redisx.AllSlots); err != nil {
			return err
		}
	}
	j.revised += int64(len(users))
	r.fixing, r.fixed, j.yields = r.rev, users[len(users)-1], true
	j.changes = append(j.changes, "fixing", r.fixing, "fixed", r.fixed)
	return nil
}

// fix edits or recalls the copies of some users, who are the first of left.
func (j *job) fix(ctx context.Context, users []string, left int64) error {
	within, cancel := j.b.budget(ctx)
	defer cancel()
	keys, scores := make([]string, len(users)), make([]*redis.FloatCmd, len(users))
	for i, user := range users {
		keys[i] = j.b.copiesKey(user)
	}
	redisx.PipelineEach(within, j.b.rdb, keys, func(p redisx.Pipeline, i int) { scores[i] = p.ZScore(within, keys[i], j.id) })
	var list []revision
	for i, score := range scores {
		if err := score.Err(); err != nil && !errors.Is(err, redis.Nil) && !foreign(err) {
			return redisx.Unavailable("find the copies of a broadcast", err)
		}
		list = append(list, revision{users[i], copyID(score.Val()), j.r})
	}
	size := len(j.r.draft.Message)
	if j.r.recalled {
		size = 0
	}
	return j.b.paced(ctx, len(users), left, size, func() error {
		// Redis rejects a change after its deadline, so a node that was suspended cannot undo a later edit.
		leased, cancel := context.WithDeadline(ctx, *j.until.Load())
		defer cancel()
		return j.b.revise(leased, list)
	})
}
