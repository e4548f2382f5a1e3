package broadcast

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"herald/internal/notify"
	"herald/internal/queue/due"
)

// A broadcast to small topics takes only three writes to Redis: one accepts it, one delivers it to the users, and one
// finishes its job. The accepting node reads the topics' members first. accept.lua stores them as the job's page (its
// next recipients), and leases the job to that node. An ordinary job also has a stored page and a lease just before it
// delivers. So edits, recalls and takeovers by another node work the same way for both types of job.
//
// The other nodes are not told about the job, because that would be another write. They check the queue of jobs when a
// node has died.

// readSinglePage reads all members of the audience's topics, and returns the fields and values that store them as a
// job's only page of recipients. It returns nil if the topics are large or Redis is slow. In that case, the job reads
// the members later.
func (b *Broadcasts) readSinglePage(ctx context.Context, to *notify.Audience) []any {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget/4) // leave most of the timeout for storing the job
	defer cancel()

	members := &memberReader{b: b, keys: b.memberKeys(to.Topics)}
	users, more, err := members.next(ctx, smallTopic)
	if err != nil || more {
		return nil
	}

	j := job{r: &record{audience: *to}}
	j.setPage(members, users, more)
	if j.r.page == "" {
		return nil
	}

	return j.changes
}

// startLeased starts delivering a broadcast in the background, after accept.lua has leased its job to this node.
func (b *Broadcasts) startLeased(ctx context.Context, req acceptance, at, token string) {
	fields := map[string]string{"at": at, "begun": at}
	for pair := range slices.Chunk(slices.Concat(req.fields, req.firstPage), 2) {
		fields[fmt.Sprint(pair[0])] = fmt.Sprint(pair[1])
	}

	j := &job{b: b, id: req.id, token: token}
	if err := j.load(fields); err != nil {
		j.endLease(ctx)
		return
	}
	j.r.last = true

	started := b.leased.start(func(ctx context.Context) {
		req.awaitRoom()
		j.serveLeased(ctx)
	})
	if !started {
		j.endLease(ctx)
	}
}

// serveLeased makes a single attempt to deliver the broadcast to the job's stored recipients. It ignores an error,
// because a node's job runner then retries the job, and logs the reason if it fails again.
func (j *job) serveLeased(ctx context.Context) {
	_ = j.servePage(ctx)

	j.endLease(ctx)
}

// endLease stores the job's progress, and leaves any remaining work to the nodes' runners.
func (j *job) endLease(ctx context.Context) {
	result, err := j.storeProgress(ctx, "0")
	if err != nil || result.outcome != "finished" {
		j.b.wake(time.Now())
	}
}

// maxLeased is how many jobs a node may serve directly after accepting them, outside its job runner. Such jobs do not
// renew their leases, so there must be few enough for each to finish before its lease ends.
const maxLeased = 2 * concurrentJobs

// leasedJobs tracks the goroutines of the jobs that are served outside the runner.
type leasedJobs struct {
	all sync.WaitGroup

	mu      sync.Mutex
	working context.Context // guarded by mu; nil while no job may start
	running int             // guarded by mu
}

// run lets jobs start until ctx ends, and then gives the running ones due.Grace to finish.
func (l *leasedJobs) run(ctx context.Context) {
	working, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()

	l.mu.Lock()
	l.working = working
	l.mu.Unlock()

	<-ctx.Done()

	l.mu.Lock()
	l.working = nil
	l.mu.Unlock()

	timer := time.AfterFunc(due.Grace, abort)
	defer timer.Stop()

	l.all.Wait()
}

// start calls work in a goroutine. It returns false if too many are running, or the node is stopping.
func (l *leasedJobs) start(work func(context.Context)) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	ctx := l.working
	if ctx == nil || l.running == maxLeased {
		return false
	}

	l.running++
	l.all.Go(func() { // run waits for this goroutine
		work(ctx)

		l.mu.Lock()
		defer l.mu.Unlock()

		l.running--
	})

	return true
}
