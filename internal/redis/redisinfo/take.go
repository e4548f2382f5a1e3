package redisinfo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// TakeOptions configures Take. The zero value works.
type TakeOptions struct {
	Budget     time.Duration // the longest that one round trip may take; default 300 ms
	Probes     int           // round trips that are timed; default 3
	Subscriber string        // client name of the subscription whose buffer is reported; default none
}

func (o TakeOptions) withDefaults() TakeOptions {
	if o.Budget <= 0 {
		o.Budget = 300 * time.Millisecond
	}
	if o.Probes <= 0 {
		o.Probes = 3
	}
	return o
}

// Take makes a Report: Probes short round trips, then one for everything else. It fails if
// Redis does not answer within the budget or cannot work (loading, or blocked by a
// script). Sections that Redis refuses are left out. rdb must respect the context's
// deadline (ContextTimeoutEnabled), or the budget has no effect. Of a Redis Cluster it asks each
// primary, all at the same time, and fails if none answers.
func Take(ctx context.Context, rdb redisx.Commands, o TakeOptions) (Report, error) {
	o = o.withDefaults()
	if redisx.Clustered(rdb) {
		return takeCluster(ctx, rdb, o)
	}
	return takeServer(ctx, rdb, o)
}

func takeServer(ctx context.Context, rdb redisx.Commands, o TakeOptions) (Report, error) {
	r := Report{At: time.Now()}
	if err := r.probe(ctx, rdb, o); err != nil {
		return Report{}, fmt.Errorf("inspect Redis: %w", err)
	}
	if err := r.ask(ctx, rdb, o); err != nil {
		return Report{}, fmt.Errorf("inspect Redis: %w", err)
	}
	return r, nil
}

// Ping returns the duration of one round trip, on a Redis Cluster to the first server that
// answers.
func Ping(ctx context.Context, rdb redisx.Commands, budget time.Duration) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, budget)
	defer cancel()
	began := time.Now()
	err := rdb.Ping(ctx).Err() // redisx.SendOnce asks further primaries if one is slow
	if refused(err) {
		err = nil // it answered
	}
	return time.Since(began), err
}

// probe times round trips of TIME, and takes the clock from the shortest.
func (r *Report) probe(ctx context.Context, rdb redisx.Commands, o TakeOptions) error {
	var took []time.Duration
	for range o.Probes {
		d, clock, err := askTime(ctx, rdb, o.Budget)
		if refused(err) {
			r.refuse("TIME")
			d, err = Ping(ctx, rdb, o.Budget)
		} else if err == nil && (len(took) == 0 || d < slices.Min(took)) {
			r.Clock = &clock
		}
		if err != nil {
			return err
		}
		took = append(took, d)
	}
	slices.Sort(took)
	r.RoundTrip, r.Slowest, r.Probes = took[len(took)/2], took[len(took)-1], len(took)
	return nil
}

// askTime assumes that Redis read its clock half-way through the round trip.
func askTime(ctx context.Context, rdb redisx.Commands, budget time.Duration) (took, clock time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, budget)
	defer cancel()
	began := time.Now()
	theirs, err := rdb.Time(ctx).Result()
	took = time.Since(began)
	// Without the monotonic part, which would hide a step of this node's clock.
	return took, theirs.Sub(began.Round(0).Add(took / 2)), err
}

// slowLogPage is how many entries are read: they carry arguments, so a full log can be
// large.
const slowLogPage = 32

var configNames = []string{
	"appendfsync", "save", "slowlog-log-slower-than", "client-output-buffer-limit", "notify-keyspace-events",
	"min-replicas-to-write", "cluster-require-full-coverage",
	"rocksdb.write_options.disable_wal", "rocksdb.write_options.sync", "lua-strict-key-accessing",
}

// ask reads everything but the time, in one round trip.
func (r *Report) ask(ctx context.Context, rdb redisx.Commands, o TakeOptions) error {
	ctx, cancel := context.WithTimeout(ctx, o.Budget)
	defer cancel()
	pipe := redisx.NewPipeline(rdb)
	info := pipe.Info(ctx)
	configs := make([]*redis.MapStringStringCmd, len(configNames))
	for i, name := range configNames { // one by one: several at once need Redis 7.0
		configs[i] = pipe.ConfigGet(ctx, name)
	}
	known := redis.NewSliceCmd(ctx, append([]any{"COMMAND", "INFO"}, needed...)...)
	_ = pipe.Process(ctx, known) // queues it: cannot fail
	slow := pipe.SlowLogGet(ctx, slowLogPage)
	clients := redis.NewStringCmd(ctx, "CLIENT", "LIST", "TYPE", "pubsub")
	_ = pipe.Process(ctx, clients)
	_, _ = pipe.Exec(ctx) // each command has its own error

	configErr := configs[0].Err()
	r.isManaged = refused(configErr) && !redis.HasErrorPrefix(configErr, "NOPERM")

	for _, c := range []struct {
		name string
		cmd  redis.Cmder
		take func()
	}{
		{"INFO", info, func() { r.Info = parseInfo(info.Val()) }},
		{"CONFIG GET", configs[0], func() { r.Config = parseConfig(configs) }},
		{"COMMAND INFO", known, func() { r.Missing = missing(known.Val()) }},
		{"SLOWLOG GET", slow, func() { r.SlowLog = slowLog(slow.Val()) }},
		{"CLIENT LIST", clients, func() { r.Subscribers = parseSubscribers(clients.Val(), o.Subscriber) }},
	} {
		switch err := c.cmd.Err(); {
		case err == nil:
			c.take()
		case refused(err):
			r.refuse(c.name)
		default:
			return fmt.Errorf("%s: %w", c.name, err)
		}
	}
	return nil
}

func (r *Report) refuse(command string) {
	if !slices.Contains(r.Refused, command) {
		r.Refused = append(r.Refused, command)
	}
}

// cannotWork are prefixes of Redis's errors about the server's state, not the command.
var cannotWork = []string{"LOADING", "BUSY", "MASTERDOWN", "NOAUTH", "WRONGPASS", "CLUSTERDOWN"}

// refused reports whether Redis refused the command: not permitted, renamed, unknown, or
// with other arguments in this version.
func refused(err error) bool {
	var reply redis.Error
	if !errors.As(err, &reply) {
		return false
	}
	return !slices.ContainsFunc(cannotWork, func(p string) bool { return strings.HasPrefix(reply.Error(), p) })
}
