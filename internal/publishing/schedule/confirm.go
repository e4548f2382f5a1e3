package schedule

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"herald/internal/redis/redisx"
)

// pendingFor is how long entries of AddPending wait for their commit key. It is far
// longer than a publish may take, and a repeated AddPending begins it again.
const pendingFor = 10 * time.Second

// ErrIncomplete means that a large request has stopped after some of its entries were confirmed.
var ErrIncomplete = fmt.Errorf("stopped partway: %w", redisx.ErrUnconfirmed)

// AddPending is Add for entries that must be delivered only if another write to Redis
// happens. That write creates the key commit in the same step. Until Confirm the entries
// are pending: they are listed and can be cancelled, but are not delivered. If Confirm is
// never called, the worker of any node resolves them after ten seconds: an entry whose
// commit key exists is delivered when it is due, any other is removed. The commit key must
// live for Options.RecordLife; an entry that is older by then is delivered.
func (s *Scheduler) AddPending(ctx context.Context, items []Item, f Fence, commit string) ([]Placed, error) {
	return s.add(ctx, items, f, commit)
}

// Confirm resolves pending entries at once: it makes them ordinary entries if the commit
// key exists, and removes them if it does not. Call it when the other write has succeeded, or
// can't happen any more. If Redis is down, it logs that, and the worker resolves them in the same
// way.
func (s *Scheduler) Confirm(ctx context.Context, list []Placed, commit string) {
	ctx, cancel := s.budget(ctx)
	defer cancel()
	there, err := s.rdb.Exists(ctx, commit).Result()
	removed := 0
	if err == nil {
		removed, err = s.settle(ctx, list, there == 1)
	}
	s.takenBack(removed)
	if err != nil {
		if s.unconfirmed.Allow() {
			s.o.Log.Warn("pending notifications were not confirmed; they are resolved later", "error", err, "within", pendingFor)
		}
		return
	}
	s.expectEach(list)
}

// settle makes pending entries ordinary ones, or removes them, and returns how many it removed.
func (s *Scheduler) settle(ctx context.Context, list []Placed, keep bool) (removed int, failed error) {
	users, hashes := make([]string, len(list)), make([]string, len(list))
	for i, p := range list {
		_, users[i], _ = ParseID(p.ID)
		hashes[i] = s.userKey(users[i])
	}

	// The newest entry goes first, and replaces the request's others with its scheduleKey. In the opposite order, each
	// of them would read all later ones.
	var groups [][]int
	size := perRun(list)
	for _, group := range s.together(hashes, size) {
		slices.Reverse(group)
		groups = slices.AppendSeq(groups, slices.Chunk(group, size))
	}

	calls := make([]redisx.Call, len(groups))
	for i, group := range groups {
		var keys []string
		var ids []any
		for _, j := range group {
			keys = append(keys, hashes[j])
			ids = append(ids, list[j].ID)
		}

		keys, keyed := s.appendKeyed(keys, len(group), func(k int) (string, keyScore) { return users[group[k]], list[group[k]].score })
		calls[i] = redisx.Call{Keys: keys, Args: append([]any{keep, keyed}, ids...)}
	}

	var gone []string
	verdicts := s.eval(ctx, settleScript, calls, keep && anyKeyed(list))
	for _, v := range verdicts {
		failed = cmp.Or(failed, v.err)
		gone = append(gone, v.parts[min(2, len(v.parts)):]...)
	}

	if failed != nil && !s.clustered && slices.ContainsFunc(verdicts, verdict.wrote) {
		failed = fmt.Errorf("%w: %w", ErrIncomplete, failed)
	}

	if keep {
		s.removeReplaced(ctx, gone, list)
		if failed == nil {
			s.reschedule(ctx, list, func(p Placed) int64 { return p.At.UnixMilli() })
		}

		return 0, failed
	}

	removed = len(gone)
	list = slices.DeleteFunc(slices.Clone(list), func(p Placed) bool { return !slices.Contains(gone, p.ID) })
	dues := s.duesOf(ctx, list)
	redisx.PipelineEach(ctx, s.rdb, dues, func(p redisx.Pipeline, i int) { p.ZRem(ctx, dues[i], list[i].ID) })
	return removed, failed
}

// takenBack counts and logs pending entries that were removed, because the other half of
// their request was not published.
func (s *Scheduler) takenBack(n int) {
	if n == 0 {
		return
	}
	s.counts.takenBack.Add(uint64(n))
	if s.removed.Allow() {
		s.o.Log.Warn("removed scheduled notifications of a request that failed", "entries", n)
	}
}
