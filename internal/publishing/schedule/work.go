package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// Limit: A failure delays scheduled notifications. A node that crashes delays its share by up to 3 s, and a retry
// of a request that it was scheduling gets 409 for up to 5 s. If Redis rejects a notification that is due, the
// gateway retries every minute. If a failover loses the publish, it happens again, so an open page can get it
// twice.

// Limits of a batch, which is one call of Deliver and so about one script. Redis is
// blocked while a script runs.
const (
	batchEntries = 200
	batchBytes   = 1 << 20 // entries are added until their sum reaches this
)

const (
	busyPause  = 100 * time.Millisecond // before another try for a shard that another node has claimed
	retryPause = time.Second            // before another try for entries of a server that does not answer
)

// postponement is the delay of an entry that can't be delivered.
const postponement = time.Minute

// take is a due.Claim. Its job claims the shard in its first step.
func (s *Scheduler) take(_ context.Context, shard, _ int) ([]due.Job, bool, error) {
	return []due.Job{&job{s, batch{shard: shard, down: map[string]bool{}}}}, false, nil
}

// job delivers the due entries of a shard, a batch in each step. It is no due.Renewer: each step
// extends the lease, and a delivery that hangs is meant to lose it.
type job struct {
	s *Scheduler
	batch
}

// Next claims a batch, unless another node has the shard. Without one it notes when the next entry is due.
func (j *job) Next(ctx context.Context) (more bool, _ error) {
	s, b := j.s, &j.batch
	if b.truncated && b.anyStuck() { // the ids to skip are not the first ones
		s.runner.Visit(b.shard, time.Now())
		j.Release(ctx)
		return false, nil
	}
	if err := s.claim(ctx, b); err != nil {
		return false, err
	}
	switch {
	case !b.ours:
		s.runner.Visit(b.shard, time.Now().Add(busyPause))
	case len(b.ids) == 0: // the script has released the claim
		if b.anyStuck() {
			s.runner.Visit(b.shard, time.Now().Add(retryPause))
		}
		if at, ok := due.Time(b.next, b.now); ok {
			s.runner.Note(b.shard, at)
		}
	}
	return len(b.ids) > 0, nil
}

// Work delivers the batch.
func (j *job) Work(ctx context.Context) error { return j.s.deliverBatch(ctx, &j.batch) }

// Release gives up the shard. If Redis does not respond, the end of the lease frees it.
func (j *job) Release(ctx context.Context) {
	s := j.s
	ctx, cancel := s.budget(context.WithoutCancel(ctx))
	defer cancel()
	if err := releaseScript.Run(ctx, s.rdb, s.claimKeys(j.shard), s.node, strings.Join(j.done, " ")).Err(); err != nil {
		s.o.Log.Debug("shard not released; its lease expires", "shard", j.shard, "error", err)
	}
}

// batch is a claim on a shard, and what it returned last.
type batch struct {
	shard   int
	ours    bool
	ids     []string
	lanes   map[string]lane // of the ids; nil if all are in the original one
	claimed time.Time       // when the reply arrived
	now     int64           // Redis's time of the reply, Unix ms
	next    string          // when the next entry is due, if there are no ids

	done      []string        // ids to remove with the next call
	stuck     [lanes]int      // due ids that can't be delivered now
	truncated bool            // deliverBatch has left entries, because there were too many bytes
	down      map[string]bool // parts of a Redis Cluster that did not answer
}

func (b *batch) anyStuck() bool { return b.stuck != [lanes]int{} }

// skip makes further claims leave out these entries.
func (b *batch) skip(entries []Entry) {
	for _, e := range entries {
		b.stuck[b.lanes[e.ID]]++
	}
}

// merge sets the batch to the first ids of both lanes, in the order that one zset would have. Each
// list has an id, its score, the next id, and so on.
func (b *batch) merge(lists [lanes][]string) {
	scores := map[string]float64{}
	b.ids, b.lanes = nil, map[string]lane{}
	for l, list := range lists {
		for i := 1; i < len(list); i += 2 {
			id := list[i-1]
			scores[id], _ = strconv.ParseFloat(list[i], 64) // Redis has formatted it
			b.ids, b.lanes[id] = append(b.ids, id), lane(l)
		}
	}
	slices.SortFunc(b.ids, func(x, y string) int { return cmp.Or(cmp.Compare(scores[x], scores[y]), cmp.Compare(x, y)) })
	b.ids = b.ids[:min(len(b.ids), batchEntries)] // a lane that was cut off may have earlier ids than the rest
}

// claimKeys are KEYS of claim.lua and release.lua.
func (s *Scheduler) claimKeys(shard int) []string {
	return []string{s.leaseKey(shard), s.dueKey(shard), s.newerKey(shard)}
}

func (s *Scheduler) claim(ctx context.Context, b *batch) error {
	ctx, cancel := s.budget(ctx)
	defer cancel()
	v, err := claimScript.Run(ctx, s.rdb, s.claimKeys(b.shard),
		s.node, s.o.Lease.Milliseconds(), batchEntries, b.stuck[original], b.stuck[newer], strings.Join(b.done, " ")).StringSlice()
	if err == nil && len(v) < 4 {
		err = unexpected(len(v))
	}
	if err != nil {
		return fmt.Errorf("claim: %w", err)
	}
	b.ours, b.next, b.ids, b.lanes, b.claimed, b.done = v[1] == "1", v[2], v[4:], nil, time.Now(), nil
	n, _ := strconv.Atoi(v[3])
	if b.now, err = strconv.ParseInt(v[0], 10, 64); err != nil || n > len(b.ids) {
		return fmt.Errorf("claim: %w", unexpected(len(v)))
	}
	if n > 0 {
		b.merge([lanes][]string{newer: b.ids[:n], original: b.ids[n:]})
	}
	return nil
}

// deliverBatch delivers the claimed entries that exist, up to batchBytes. On a Redis Cluster those
// of a part that does not answer are left, in their order, and the others delivered.
func (s *Scheduler) deliverBatch(ctx context.Context, b *batch) error {
	b.truncated = false
	parts := map[string][]Entry{}
	var order []string
	for _, id := range b.ids {
		at, userID, ok := ParseID(id)
		if !ok { // of another program
			b.done = append(b.done, id)
			continue
		}
		e := Entry{ID: id, At: at}
		e.Draft.UserID = userID
		part := redisx.Shard(ctx, s.rdb, s.userKey(userID))
		if _, ok := parts[part]; !ok {
			order = append(order, part)
		}
		parts[part] = append(parts[part], e)
	}
	for _, part := range order {
		if b.down[part] {
			b.skip(parts[part])
			continue
		}
		err := s.deliverPart(ctx, b, parts[part])
		if err != nil && (part == "" || ctx.Err() != nil) {
			return err
		}
		if err != nil {
			s.o.Log.Warn("scheduled notifications are delayed", "error", err)
			b.down[part] = true
			b.skip(parts[part])
		}
	}
	return nil
}

// deliverPart delivers entries. After an error they all stay due, though some may be published.
func (s *Scheduler) deliverPart(ctx context.Context, b *batch, entries []Entry) error {
	due, done, err := s.fetch(ctx, b, entries)
	if err != nil {
		return err
	}
	if len(due) > 0 {
		postponed, err := s.deliverAll(ctx, b, due)
		if err != nil {
			return fmt.Errorf("deliver: %w", err)
		}
		for _, d := range due {
			if !postponed[d.ID] {
				done = append(done, d.ID)
			}
		}
	}
	b.done = append(b.done, done...)
	return nil
}

// deliverAll delivers all entries together. If Redis refuses that, it delivers them
// one by one, so that a bad entry does not block the others, and postpones the bad ones.
func (s *Scheduler) deliverAll(ctx context.Context, b *batch, due []Due) (postponed map[string]bool, _ error) {
	err := s.deliverNow(ctx, b, due)
	if err == nil || !refused(err) {
		return nil, err
	}
	postponed = map[string]bool{}
	for i := range due {
		one := due[i : i+1]
		err := s.deliverNow(ctx, b, one)
		if refused(err) && s.postpone(ctx, b, one[0].ID, err) {
			postponed[one[0].ID], err = true, nil
		}
		if err != nil {
			return nil, err
		}
	}
	return postponed, nil
}

// refused reports whether Redis replied with an error, which an immediate retry would
// only repeat.
func refused(err error) bool {
	var reply redis.Error
	return errors.As(err, &reply)
}

func (s *Scheduler) deliverNow(ctx context.Context, b *batch, due []Due) error {
	n, err := s.deliver(ctx, due)
	s.counts.delivered.Add(uint64(n)) // also after an error: a retry does not count these again
	if err != nil {
		return err
	}
	now := b.now + time.Since(b.claimed).Milliseconds()
	for i := range due {
		s.counts.late.Observe(max(time.Duration(now-due[i].At.UnixMilli())*time.Millisecond, 0))
	}
	return nil
}

// postpone delays an entry that can't be delivered, and reports whether Redis stored the
// new time.
func (s *Scheduler) postpone(ctx context.Context, b *batch, id string, reason error) bool {
	if !s.moveTo(ctx, b, id, b.now+postponement.Milliseconds()) {
		return false
	}
	s.counts.failed.Add(1)
	s.o.Log.Error("a scheduled notification is postponed", "id", id, "for", postponement, "error", reason)
	return true
}

// moveTo changes when an id of the shard is due, Unix ms, and reports whether Redis did.
func (s *Scheduler) moveTo(ctx context.Context, b *batch, id string, at int64) bool {
	ctx, cancel := s.budget(ctx)
	defer cancel()
	return s.rdb.ZAddXX(ctx, s.dueKeys(b.shard)[b.lanes[id]], redis.Z{Score: float64(at), Member: id}).Err() == nil
}
