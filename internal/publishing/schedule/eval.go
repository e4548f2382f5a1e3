package schedule

import (
	"context"
	"slices"
	"time"

	"herald/internal/redis/redisx"
)

// verdict is the answer of a script: its name, Redis's time, and more.
type verdict struct {
	parts []string // at least two, without err
	err   error    // redisx.ErrUnavailable
}

// together groups the indexes of keys for the runs of a script. On a Redis Cluster a group has one slot. Equal keys
// stay together, but a group takes no new key once it has limit indexes.
func (s *Scheduler) together(keys []string, limit int) (groups [][]int) {
	slots := map[int]int{} // slot → its newest group
	groupOf := map[string]int{}
	for i, key := range keys {
		slot := 0
		if s.clustered {
			slot = redisx.Slot(key)
		}
		g, ok := groupOf[key]
		if !ok {
			g, ok = slots[slot]
			ok = ok && len(groups[g]) < limit
		}
		if !ok {
			g = len(groups)
			slots[slot], groups = g, append(groups, nil)
		}
		groupOf[key] = g
		groups[g] = append(groups[g], i)
	}
	return groups
}

// eval runs a script for each call, and learns Redis's time from the answers. If it is durable, it
// fails unless Options.Replicas have what the scripts, and on a single server those before them, wrote.
func (s *Scheduler) eval(ctx context.Context, script *redisx.Script, calls []redisx.Call, durable bool) []verdict {
	sent := time.Now()
	answers := redisx.RunEach(ctx, s.rdb, script.Script, calls)
	var written []string
	verdicts := make([]verdict, len(calls))
	for i, cmd := range answers {
		v, err := cmd.StringSlice()
		if err == nil && len(v) < 2 {
			err = unexpected(len(v))
		}
		if err == nil {
			s.clock.LearnText(v[1], sent)
		}
		if err != nil {
			err = redisx.Unavailable("schedule", err)
		}
		verdicts[i] = verdict{v, err}
		if verdicts[i].wrote() {
			written = append(written, calls[i].Keys[0])
		}
	}

	if durable && s.o.Replicas.Delay() > 0 {
		unconfirmed := s.o.Replicas.AwaitKeys(ctx, written)
		for i := range verdicts {
			if verdicts[i].wrote() {
				verdicts[i].err = unconfirmed
			}
		}
	}

	return verdicts
}

func (v verdict) wrote() bool {
	return v.err == nil && slices.Contains([]string{"placed", "stored", "recorded", "settled"}, v.parts[0])
}
