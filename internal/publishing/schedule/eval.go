package schedule

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// verdict is the answer of a script: its name, Redis's time, and more.
type verdict struct {
	parts []string // at least two, without err
	err   error    // redisx.ErrUnavailable
}

// together returns the indexes of keys that one script may have: all on a single server, those
// of one slot on a Redis Cluster.
func (s *Scheduler) together(keys []string) (groups [][]int) {
	slots := map[int]int{} // slot → its group
	for i, key := range keys {
		slot := 0
		if s.clustered {
			slot = redisx.Slot(key)
		}
		g, ok := slots[slot]
		if !ok {
			g = len(groups)
			slots[slot], groups = g, append(groups, nil)
		}
		groups[g] = append(groups[g], i)
	}
	return groups
}

// eval runs a script for each call, and learns Redis's time from the answers. If it is durable, it
// fails unless Options.WaitReplicas replicas have what the scripts, and on a single server those
// before them, wrote.
func (s *Scheduler) eval(ctx context.Context, script *redisx.Script, calls []redisx.Call, durable bool) []verdict {
	sent := time.Now()
	var answers []*redis.Cmd
	var wait error
	if s.o.WaitReplicas == 0 || !durable {
		answers = redisx.RunEach(ctx, s.rdb, script.Script, calls)
	} else {
		answers, wait = s.evalAndWait(ctx, script, calls)
	}
	verdicts := make([]verdict, len(calls))
	for i, cmd := range answers {
		v, err := cmd.StringSlice()
		if err == nil && len(v) < 2 {
			err = unexpected(len(v))
		}
		if err == nil {
			s.clock.LearnText(v[1], sent)
		}
		if err == nil && slices.Contains([]string{"placed", "stored", "recorded", "settled"}, v[0]) { // something was written
			err = wait
		}
		if err != nil {
			err = redisx.Unavailable("schedule", err)
		}
		verdicts[i] = verdict{v, err}
	}
	return verdicts
}

// evalAndWait runs the scripts for each primary on one connection, because WAIT counts the replicas
// that have the writes of the same connection.
func (s *Scheduler) evalAndWait(ctx context.Context, script *redisx.Script, calls []redisx.Call) (answers []*redis.Cmd, failed error) {
	keys := make([]string, len(calls))
	for i, c := range calls {
		keys[i] = c.Keys[0]
	}
	answers = make([]*redis.Cmd, len(calls))
	waits := make([]error, len(calls))
	redisx.EachShard(ctx, s.rdb, keys, func(indexes []int) {
		var wait *redis.Cmd
		_, _ = redisx.Pipelined(ctx, redisx.Primary(ctx, s.rdb, keys[indexes[0]]), func(p redisx.Pipeline) error {
			for _, i := range indexes {
				answers[i] = script.Eval(ctx, p, calls[i].Keys, calls[i].Args...)
			}
			wait = p.Do(ctx, "WAIT", s.o.WaitReplicas, s.o.WaitTimeout.Milliseconds())
			return nil
		})
		waits[indexes[0]] = redisx.Confirmed(wait, s.o.WaitReplicas)
	})
	return answers, errors.Join(waits...)
}
