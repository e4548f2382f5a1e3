package pubsub

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// Each node publishes a canary every second and resubscribes after two silent seconds, or later if
// HERALD_REDIS_TIMEOUT is longer than a second. It also writes a key, because a replica accepts PUBLISH. The canary
// keeps the estimate of Redis's clock current, which gives each publish its deadline. After a loss of data, every
// module drops what it has cached.

// publishCanary publishes the canary until ctx ends.
func (b *Bus) publishCanary(ctx context.Context) {
	wakeup.Every(ctx, b.o.CanaryEvery, func() {
		b.publishCanaryOnce(ctx)
		if b.afterCanary != nil {
			b.afterCanary()
		}
	})
}

// publishCanaryOnce publishes the canary, and finds out whether Redis takes writes: a replica
// takes a PUBLISH, and announces it to none of the primary's subscribers. It also asks for
// Redis's time, so that even the first publish of a node has a deadline.
//
// On a cluster it does so with each primary, at the same time. The node is ready while one of
// them serves its users.
func (b *Bus) publishCanaryOnce(ctx context.Context) {
	name, examine := b.routes.canary, b.examinationDue()
	if b.only != nil {
		trouble, known := b.write(ctx, b.only, b.canaryTag(0), name, examine)
		if known {
			b.report(trouble)
		}
		return
	}
	brief, cancel := context.WithTimeout(ctx, b.o.Budget/4)
	shards := b.servers.All(brief)
	cancel()
	// Those that answered last time come first.
	slices.SortStableFunc(shards, func(x, y *Server) int { return order(x.trouble.Load()) - order(y.trouble.Load()) })
	var all sync.WaitGroup
	all.Go(func() { b.agreement.renew(ctx) })
	if b.sharded != nil {
		b.sharded.found(shards)
	}
	for i, s := range shards {
		all.Go(func() {
			channel := name
			if i >= announcers {
				channel = ""
			}
			if trouble, known := b.write(ctx, s, b.canaryHere(ctx, s), channel, examine); known {
				s.report(b.o.Log, trouble)
			}
		})
	}
	all.Wait()
	if ctx.Err() == nil {
		b.findSick(ctx, shards)
		b.report(cmp.Or(b.rejectsTopology(ctx, shards), common(shards)))
		b.setClock(shards)
	}
}

// rejectsTopology returns the trouble of a cluster whose shards are unknown because its servers reject
// the question; otherwise nil.
func (b *Bus) rejectsTopology(ctx context.Context, shards []*Server) *Trouble {
	if len(shards) > 0 {
		return nil
	}
	ctx, cancel := b.budget(ctx)
	defer cancel()
	if _, err := redisx.Primaries(ctx, b.rdb); redisx.IsReply(err) {
		return diagnose(err, true)
	}
	return nil
}

// setClock chooses the clock by which an id can be ahead of time.
func (b *Bus) setClock(shards []*Server) {
	now, latest := time.Now(), int64(0)
	for _, s := range shards {
		if ms, known := s.clock.At(now); known && ms > latest {
			latest = ms
			b.clock.Store(s.clock)
		}
	}
}

// announcers is how many servers of a cluster announce the canary. Each passes it on to all,
// so one is enough, unless it has just died.
const announcers = 2

func order(t *Trouble) int {
	if t == nil || t.full {
		return 0
	}
	return 1
}

// common returns the trouble of a cluster: nil while one of its servers has none.
func common(shards []*Server) *Trouble {
	worst := &Trouble{Cause: "no server of the Redis Cluster responds", silent: true, logged: true}
	for _, s := range shards {
		switch t := s.trouble.Load(); {
		case t == nil:
			return nil
		case !worst.full:
			worst = t
		}
	}
	return worst
}

// canaryHere returns the tag of a key of the canary that a server of a cluster has; "" if none was
// found, because it has few slots.
func (b *Bus) canaryHere(ctx context.Context, s *Server) string {
	owns := func(tag string) bool {
		of, err := b.servers.Of(ctx, b.canaryKey(tag))
		return err == nil && of == s
	}
	if tag := s.canaryTag.Load(); tag != nil && owns(*tag) {
		return *tag
	}
	for i := range 1000 {
		if tag := b.canaryTag(i); owns(tag) {
			s.canaryTag.Store(&tag)
			return tag
		}
	}
	s.canaryTag.Store(nil)
	return ""
}

// write writes the canary's key with that tag, publishes the canary if name is its channel, and returns the
// trouble that the answers mean. known is false if the node stops.
func (b *Bus) write(ctx context.Context, s *Server, tag, name string, examine bool) (trouble *Trouble, known bool) {
	// While Redis is silent, a canary is in flight all the time; see redisx.Silence.
	ctx, cancel := context.WithTimeout(ctx, max(b.o.Budget, b.o.CanaryEvery))
	defer cancel()
	sent := time.Now()
	var now *redis.TimeCmd
	wrote, announced := &redis.StatusCmd{}, &redis.IntCmd{}
	s.silence.Sent()
	_, err := redisx.Pipelined(ctx, s.rdb, func(p redisx.Pipeline) error {
		now = p.Time(ctx)
		if tag != "" {
			wrote = p.Set(ctx, b.canaryKey(tag), "1", canaryTTL)
		}
		if name != "" {
			announced = p.Publish(ctx, name, "1")
		}
		if tag := s.canaryTag.Load(); tag != nil && b.sharded.on() {
			p.SPublish(ctx, b.names.shardedChannel(*tag), "1") // shardConn notices if it does not come
		}
		return nil
	})
	s.silence.Ended(err)
	if now.Err() == nil {
		s.clock.Learn(now.Val().UnixMilli(), sent)
	}
	trouble = judge(now.Err(), wrote.Err(), announced.Err(), b.only == nil)
	s.doubted = s.doubted || examine
	if trouble == nil || trouble.full {
		trouble = cmp.Or(b.unfitness(ctx, s, tag), trouble)
	}
	return trouble, !errors.Is(ctx.Err(), context.Canceled)
}

// judge returns the trouble that a canary's answers mean.
func judge(asked, wrote, announced error, clustered bool) *Trouble {
	switch {
	case clustered && redisx.Moving(wrote): // the next canary has another key
	case wrote != nil && !redisx.Full(wrote) && !redis.HasErrorPrefix(wrote, "NOPERM"): // an ACL that leaves the canary's key out says nothing
		return diagnose(wrote, clustered)
	case announced != nil:
		return diagnose(announced, clustered)
	case asked != nil && !redisx.IsReply(asked):
		return diagnose(asked, clustered)
	case redisx.Full(wrote):
		return &Trouble{Cause: FullCause, Reads: true, full: true}
	}
	return nil
}

// report records what a canary found on one server of a cluster, and logs a change.
func (s *Server) report(log *slog.Logger, now *Trouble) {
	before := s.trouble.Swap(now)
	log = log.With("server", s.addr())
	switch {
	case now == nil && before != nil:
		log.Info("a server of the Redis Cluster serves its users again", "cause", before.Cause)
	case now != nil && (before == nil || before.Cause != now.Cause):
		log.Warn("a server of the Redis Cluster does not serve its users", "cause", now.Cause)
	}
}

// canaryTag is what stands between the braces of a canary's key. A cluster's servers each have
// one of these keys.
func (b *Bus) canaryTag(i int) string {
	if i == 0 {
		return canaryMark + b.o.Node
	}
	return canaryMark + b.o.Node + canaryMark + strconv.Itoa(i)
}
