package limiter

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// windowKey: zset of one subject's admissions; score is the time in µs by Redis's clock,
// member is <sum>:<cost>[:<skew>][@<score>] as window.lua says, or the ledger of ledger.lua. Lives for one
// window after the newest entry, with a ledger for a block's life longer.
func windowKey(scope, subject string) string {
	return "ratelimit:" + scope + ":" + redisx.Escape(subject)
}

// verdict is the script's decision on one cost.
type verdict struct {
	clock     time.Time     // Redis's
	wait      time.Duration // 0: admitted
	remaining int
	reset     time.Duration
}

// window calls the script for one limiter.
type window struct {
	rdb     redis.Scripter
	script  *redisx.Script         // costs.lua
	limit   any                    // ARGV[1]
	length  any                    // ARGV[2]
	servers *redisx.Shards[server] // nil if rdb is no client, but only a Scripter
}

// server is what requests for keys of one Redis server share.
type server struct {
	rdb    redisx.Commands
	group  redisx.Group[*request] // of Options.Merge only
	outage outage                 // on a Redis Cluster only
}

func newWindow(rdb redis.Scripter, limit Limit) *window {
	w := &window{rdb: rdb, script: windowScript, limit: strconv.Itoa(limit.N), length: strconv.FormatInt(limit.Per.Microseconds(), 10)}
	if client, ok := rdb.(redisx.Commands); ok {
		w.servers = redisx.NewShards(client, w.newServer)
	}
	return w
}

func (w *window) newServer(rdb redisx.Commands) *server {
	s := &server{rdb: rdb}
	s.group = redisx.Group[*request]{MaxItems: maxCosts, Alone: 1, Ideal: 32, Send: func(ctx context.Context, items []*request) { w.send(ctx, s.rdb, items) }}
	return s
}

// maxCosts bounds the costs of one run of the script, and so how long it keeps Redis's
// other clients waiting.
const maxCosts = 256

// request is one cost of a merged call.
type request struct {
	key   string
	cost  int
	reply replies // of this cost alone
	err   error
}

// merged is ask for one cost. Costs of concurrent callers for one key share a run of the
// script, and those for several keys a round trip.
func (w *window) merged(ctx context.Context, key string, cost int) (replies, error) {
	r := &request{key: key, cost: cost}
	s, err := w.servers.Of(ctx, key)
	if err == nil {
		err = s.group.Do(ctx, r)
	}
	if err != nil {
		return nil, fmt.Errorf("ask window: %w", err)
	}
	if redisx.Moving(r.err) {
		return w.ask(ctx, key, cost) // the cluster's client follows the slot
	}
	return r.reply, r.err
}

// send implements redisx.Group's Send. The order of arrival is kept within each key.
func (w *window) send(ctx context.Context, rdb redisx.Commands, items []*request) {
	keys, byKey := []string{}, map[string][]*request{}
	for _, r := range items {
		if byKey[r.key] == nil {
			keys = append(keys, r.key)
		}
		byKey[r.key] = append(byKey[r.key], r)
	}
	cmds := make([]*redis.Cmd, len(keys))
	for i, key := range keys {
		cmds[i] = redis.NewCmd(ctx, "evalsha", w.script.SHA, 1, key, w.limit, w.length, costs(byKey[key]))
	}
	redisx.Send(ctx, rdb, cmds...)
	for i, key := range keys {
		r, err := parse(cmds[i], len(byKey[key]))
		distribute(byKey[key], r, err)
	}
}

// distribute gives each request its part of the reply, or the error.
func distribute(same []*request, r replies, err error) {
	for i, q := range same {
		if q.err = err; err == nil {
			q.reply = replies{r[0], r[1+3*i], r[2+3*i], r[3+3*i]}
		}
	}
}

// costs returns the costs as ARGV[3] of the script.
func costs(requests []*request) string {
	text := make([]byte, 0, 4*len(requests))
	for _, r := range requests {
		if len(text) > 0 {
			text = append(text, ',')
		}
		text = strconv.AppendInt(text, int64(r.cost), 10)
	}
	return string(text)
}

// ask runs the script for one cost: one round trip, or two if Redis does not have the script yet. After an
// error the cost may still have been counted, because only the reply may have been lost.
func (w *window) ask(ctx context.Context, key string, cost int) (replies, error) {
	return parse(w.script.Run(ctx, w.rdb, []string{key}, w.limit, w.length, strconv.Itoa(cost)), 1)
}

// parse reads the reply to n costs.
func parse(cmd *redis.Cmd, n int) (replies, error) {
	r, err := cmd.Int64Slice()
	if err != nil {
		return nil, fmt.Errorf("ask window: %w", err)
	}
	if len(r) != 1+3*n {
		return nil, fmt.Errorf("ask window: %d numbers for %d costs", len(r), n)
	}
	return r, nil
}

// replies is the reply of the script: the clock, then three numbers for each cost.
type replies []int64

func (r replies) verdict(i int) verdict {
	return verdict{
		clock:     time.UnixMicro(r[0]),
		wait:      time.Duration(r[1+3*i]) * time.Microsecond,
		remaining: int(r[2+3*i]),
		reset:     time.Duration(r[3+3*i]) * time.Microsecond,
	}
}
