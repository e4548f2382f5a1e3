package retention

import (
	"context"
	"slices"
	"strings"
	"time"

	"herald/internal/redis/box"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

// nearlyFullPercent is the share of maxmemory above which a primary may be the cause of a rejected write.
const nearlyFullPercent = 90

// readFacts returns the facts about the whole deployment. Facts.Nodes holds only the other nodes, and Facts.Waited is
// not set. It also merges this node's copy of the Record with the stored one.
func (k *Enforcer) readFacts(ctx context.Context) (Facts, pendingChange, error) {
	s := k.o.Store

	record, err := k.readRecord(ctx)
	k.record = record
	f := Facts{Kept: record.Policy().OrDefault()}
	if err != nil {
		return f, pendingChange{}, err
	}

	f.Nodes, err = k.o.Nodes(ctx)
	if err != nil {
		return f, pendingChange{}, err
	}

	slices.SortFunc(f.Nodes, func(a, b Node) int { return strings.Compare(a.Name, b.Name) })
	for i, node := range f.Nodes {
		f.Nodes[i].Policy = node.Policy.Or(f.Kept) // fill in the settings that the node was not given
	}

	f.Now, err = s.now(ctx, s.Redis)
	if err != nil {
		return f, pendingChange{}, err
	}

	p, err := s.readPending(ctx)

	return f, p, err
}

func (k *Enforcer) readRecord(ctx context.Context) (Record, error) {
	if k.o.Self == nil {
		return k.record, nil // this is a command-line tool, which has just loaded the record
	}

	return k.o.Store.Sync(ctx, k.record)
}

func (s Store) now(ctx context.Context, server redisx.Commands) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	return server.Time(ctx).Result()
}

// readMemory reads the memory use of a Redis primary. This node knows whether Redis has just rejected one of its
// writes, but not which primary did. If p hides its memory limit, such a rejection is attributed to p only if the
// argument alone is true, as it is when there is no other primary.
func (k *Enforcer) readMemory(ctx context.Context, p janitor.Primary, alone bool) Memory {
	read := p.Memory(ctx)

	m := Memory{Used: read.Used, Data: k.dataOf(ctx, read), Limit: read.Limit, Evicts: read.Evicts, LowDisk: read.Limit == box.NoMemory}
	if m.LowDisk || (m.Limit > 0 && !m.above(read.Used, nearlyFullPercent)) {
		return m
	}

	// Also count the rejections that this node has seen. Close to the limit, a publish can be rejected while the small
	// command with which p.Rejects probes is still accepted.
	hasRejected := k.o.Rejecting != nil && k.o.Rejecting() && (m.Limit > 0 || alone)
	m.Rejects = hasRejected || p.Rejects(ctx)

	return m
}

// dataOf returns the size of a primary's data without its share of the email attachments and live data. Those have
// limits of their own, and must not shorten anybody's history.
func (k *Enforcer) dataOf(ctx context.Context, m janitor.Memory) int64 {
	if m.Limit == 0 || m.Data <= m.Limit/100*targetPercent {
		return m.Data
	}

	var files, live int64
	if k.o.FileBytes != nil {
		files, _ = k.o.FileBytes(ctx) // 0 after an error
	}
	if k.o.LiveBytes != nil {
		live = k.o.LiveBytes(ctx)
	}
	if files+live == 0 {
		return m.Data
	}

	primaries, _ := k.o.Janitor.Primaries(ctx)
	count := int64(max(1, len(primaries)))
	tenth := m.Limit / 100 * janitor.FilesPercent

	return m.Data - min(files/count, janitor.WithReserves(tenth)) - min(live/count, tenth)
}

// primaryDecision is a Decision for one primary, together with the measurements that it was based on.
type primaryDecision struct {
	Decision
	primary   janitor.Primary
	evictable EvictableHistory
	total     int64
}

// decideFor decides whether to delete history on one Redis primary. f.Memory must describe that primary. If the
// decision is to delete now or soon, decideFor measures how much history may be deleted, and decides again with that
// result.
func (k *Enforcer) decideFor(ctx context.Context, p janitor.Primary, f Facts) (primaryDecision, error) {
	j := primaryDecision{Decision: Decide(f), primary: p}

	evicts := !j.UpTo.IsZero()
	willEvict := j.NeedsMemory && j.In > 0
	if !evicts && !willEvict {
		return j, nil
	}

	var err error
	f.Evictable, j.total, err = k.measureEvictable(ctx, p, f)
	if err != nil {
		return primaryDecision{}, err
	}

	j.evictable = f.Evictable
	j.Decision = Decide(f)

	return j, nil
}

// evict deletes history as j requires. It returns the time up to which it has deleted, or the zero time.
func (k *Enforcer) evict(ctx context.Context, j primaryDecision) (time.Time, error) {
	if j.Target == 0 {
		if err := k.spendAllowance(ctx, j.primary, j.evictable, j.total); err != nil {
			return time.Time{}, err
		}
	}

	e := eviction{Enforcer: k, primary: j.primary, decision: j.Decision}
	err := e.run(ctx)
	if e.cutoff == 0 {
		return time.Time{}, err
	}

	return time.UnixMilli(e.cutoff), err
}
