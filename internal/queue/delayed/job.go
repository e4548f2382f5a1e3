package delayed

import (
	"context"
	"strings"
	"time"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// job is an entry that this node has claimed. It is a due.Job with one step.
type job struct {
	q      *Queue
	shard  int
	stored string // the entry as it is in Redis
	entry  Entry

	handled bool
	next    []Next // what the handler returned
}

// newJob parses an entry. now is Redis's time, Unix ms.
func (q *Queue) newJob(shard int, stored string, now int64) *job {
	added, user, text := cut(stored)
	userID, _ := redisx.Unescape(user)
	e := Entry{UserID: userID, Text: text, Added: added, Age: time.Duration(now-added) * time.Millisecond}
	return &job{q: q, shard: shard, stored: stored, entry: e}
}

func (j *job) Next(ctx context.Context) (more bool, _ error) {
	if j.handled {
		j.settle(ctx, j.next)
	}
	return !j.handled, nil
}

func (j *job) Work(ctx context.Context) error {
	j.next, j.handled = j.q.handle(ctx, j.entry), true
	return nil
}

func (j *job) Renew(ctx context.Context) {
	owner := ""
	if j.entry.place.inLine() {
		owner = j.q.node
	}
	_ = j.replace(ctx, owner, []Next{{j.entry.Text, j.q.o.Lease}})
}

func (j *job) Release(ctx context.Context) { j.settle(ctx, []Next{{j.entry.Text, 0}}) }

// settle ends the job and stores what follows it.
func (j *job) settle(ctx context.Context, next []Next) {
	j.q.finish(ctx, j.entry, func(ctx context.Context) error { return j.replace(ctx, "", next) }, j.stored)
	var successors []Dated // an erasure that is scanning may miss these
	for _, n := range next {
		if n.Text != j.entry.Text {
			successors = append(successors, Dated{UserID: j.entry.UserID, Added: j.entry.Added, Text: n.Text})
		}
	}
	if q := j.q; len(successors) > 0 && q.o.While.Erased(ctx, q.rdb, j.entry.UserID, q.o.Budget) {
		ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
		defer cancel()
		_ = q.keys.ForgetDated(ctx, q.rdb, j.entry.UserID, successors) // at worst they end when they are due
	}
}

// finish calls store until Redis responds, because the stored entries must not be handled again. Once ctx
// has ended it makes one last attempt. Then e leaves its line.
func (q *Queue) finish(ctx context.Context, e Entry, store func(context.Context) error, stored ...string) {
	if q.runner.Persist(ctx, func() error { return store(ctx) }) != nil {
		q.abandoned.Store(true)
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), due.Grace)
		defer cancel()
		_ = store(ctx) // at worst another node repeats the whole entries
	}
	e.Leave()
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, text := range stored {
		delete(q.ours, text)
	}
}

func (j *job) replace(ctx context.Context, owner string, next []Next) error {
	q := j.q
	if len(next) == 0 {
		return q.runIndexed(ctx, removeScript, j.shard, j.stored).Err()
	}

	args, head := []any{j.stored, owner}, strings.Join(strings.SplitN(j.stored, " ", 3)[:2], " ")
	for _, n := range next {
		args = append(args, n.After.Milliseconds(), head+" "+n.Text)
		q.runner.Note(j.shard, time.Now().Add(n.After))
	}

	if owner == "" {
		return q.runIndexed(ctx, settleScript, j.shard, args...).Err()
	}

	keys := []string{q.keys.dueKey(j.shard), q.keys.ownerKey(j.shard)} // a renewal leaves the index as it is
	return q.runScript(ctx, settleScript, keys, args...).Err()
}
