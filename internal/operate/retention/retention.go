// Package retention remembers how much history a deployment keeps, and decides when any is deleted early
// (decide.go). An Enforcer carries that out. An Extender applies a change to what is stored: a publish does that for
// its user, but the keys of users who get nothing new would expire as planned.
//
// Only a node's explicit value shortens history; an import never does. A node without a setting uses
// the remembered value, or the default if that is higher. A backup file has both values, and running
// nodes write them again if Redis loses them. A Cluster stores them on two shards, so that nodes can
// start while one is down.
//
// A shorter retention hides notifications until it deletes them. They are not listed, replayed or
// counted, but keep their marks and edits, and recalls, edits and fallbacks still reach them. Only the
// time that nodes run counts towards the wait.
//
// For auto, clients' buffers and a low disk are no shortage. If the server hides its limit, auto waits
// until writes are rejected, and deletes the oldest day that has data. Beyond that it deletes at most a
// tenth of the notifications a day. Counts and open inboxes follow a deletion, the timeline names the
// shortage, and the webhook notification.expired reports what was unread. With a fixed retention, the
// doctor extrapolates the memory from the last week of up to 1,000 inboxes.
package retention

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/redis/janitor"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua             = &redisx.Lua{Name: "retention", Files: luaFiles, Uses: []*redisx.Lua{inbox.Lua}, Defaults: inbox.Lua.Defaults}
	extendScript    = lua.Script("sweep", "extend.lua")
	extendJobScript = lua.Script("sweep", "extendjob.lua")

	extendScoresScript = lua.Script("sweep", "extendscores.lua")
)

// Options configures an Extender.
type Options struct {
	Inbox inbox.Options // of which the keys, the retention, the length, the budget and the logger matter
	// Settle is how long nodes with the earlier retention may go on writing. Default: 10 minutes.
	Settle time.Duration
	// Clean is janitor.Reclaimer.CleanAll. It is called after the retention or the length was lowered. Optional.
	Clean func(context.Context) error
	// Lowered says that Clean is needed, whatever Redis has on record.
	Lowered bool
}

// Extender makes stored keys last for this node's retention.
type Extender struct {
	// Static after construction.
	rdb        redisx.Commands
	o          Options
	keys       inbox.Keys
	needed     int64 // how long a log must last after its newest entry, ms
	jobLife    time.Duration
	logs, jobs *redisx.Script
	scored     *redisx.Script

	scanned atomic.Bool // no log is left from before this node's start
}

// doneKey: string; the retention in ms that all logs have been extended to. Lives for doneLife, after which
// the next node that starts checks the logs again.
func doneKey(keys redisx.Keyspace) string { return doneFamily.Key(keys) }

const (
	doneLife   = 30 * 24 * time.Hour
	retryAfter = 5 * time.Second
)

// New returns an Extender. rdb must obey contexts.
func New(rdb redisx.Commands, o Options) *Extender {
	if o.Settle <= 0 {
		o.Settle = 10 * time.Minute
	}
	o.Inbox.Log = cmp.Or(o.Inbox.Log, slog.New(slog.DiscardHandler))
	s := o.Inbox.Settings()

	return &Extender{
		rdb: rdb, o: o, keys: inbox.Keys{Keyspace: o.Inbox.Keys}, needed: s["RETENTION"].(int64),
		jobLife: time.Duration(s["KEEP_LOG"].(int64))*time.Millisecond + time.Hour,
		logs:    extendScript.With(s), jobs: extendJobScript.With(s), scored: extendScoresScript.With(s),
	}
}

// Run extends all keys, unless that has been done for this retention. It does so twice, because during a
// rolling restart other nodes still write the earlier one. It returns when ctx ends or, without
// Options.Clean, when it is done.
func (e *Extender) Run(ctx context.Context) {
	var done int64
	known := e.retry(ctx, func(ctx context.Context) (err error) {
		done, err = e.done(ctx)
		return err
	})
	if !known {
		return
	}

	var shortening sync.WaitGroup
	defer shortening.Wait()
	if e.o.Clean != nil {
		shortening.Go(func() { e.shorten(ctx, done) })
	}

	if done < e.needed {
		e.retry(ctx, e.extendAll)
	}
	e.scanned.Store(true)

	if done < e.needed {
		redisx.Sleep(ctx, e.o.Settle)
		e.retry(ctx, e.extendAll)
	}
	if done != e.needed {
		e.retry(ctx, e.record)
	}
}

// retry calls f until it succeeds, and reports false if ctx ends first.
func (e *Extender) retry(ctx context.Context, f func(context.Context) error) bool {
	for failures := 1; ctx.Err() == nil; failures++ {
		err := f(ctx)
		if err == nil {
			return true
		}
		if failures == 12 { // a short outage is reported elsewhere
			e.o.Inbox.Log.Warn("cannot extend stored notifications to HERALD_LOG_RETENTION; still trying", "error", err)
		}
		redisx.Sleep(ctx, retryAfter)
	}

	return false
}

func (e *Extender) done(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, e.o.Inbox.Budget)
	defer cancel()
	done, err := e.rdb.Get(ctx, doneKey(e.keys.Keyspace)).Int64()
	if errors.Is(err, redis.Nil) {
		err = nil
	}
	return done, err
}

func (e *Extender) record(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, e.o.Inbox.Budget)
	defer cancel()
	return redisx.Insist(ctx, e.rdb, redisx.SetAndRenew(ctx, e.rdb, doneKey(e.keys.Keyspace), e.needed, doneLife))
}

func (e *Extender) extendAll(ctx context.Context) error {
	extended := 0
	o := janitor.Options{Budget: e.o.Inbox.Budget}

	err := janitor.Scan(ctx, e.rdb, e.keys.Prefix+"*", o, func(keys []string) error {
		var userIDs []string
		var jobCalls, scoredCalls []redisx.Call
		for _, key := range keys {
			if userID, _, ok := e.keys.CutUserKey(key); ok && key == e.keys.Log(userID) {
				userIDs = append(userIDs, userID)
			} else if isJob(e.keys.Keyspace, key) {
				jobCalls = append(jobCalls, redisx.Call{Keys: []string{key, key + ":pages"}})
			} else if f, prefix := keyschema.Find(key); f != nil && f.Ends == keyschema.WithScores && prefix == e.keys.Prefix {
				scoredCalls = append(scoredCalls, redisx.Call{Keys: []string{key}, Args: []any{f.Life.Milliseconds()}})
			}
		}

		logs, logsErr := e.extendLogs(ctx, userIDs)
		records, err := e.extendJobs(ctx, jobCalls)
		_, scoredErr := e.extend(ctx, e.scored, scoredCalls)
		extended += logs + records

		return cmp.Or(logsErr, err, scoredErr)
	})
	if extended > 0 {
		e.o.Inbox.Log.Info("extended stored notifications to HERALD_LOG_RETENTION", "logs_and_broadcasts", extended)
	}

	return err
}

// isJob reports whether a key has the form of a broadcast's record, in any slot.
func isJob(space redisx.Keyspace, key string) bool {
	rest, ok := strings.CutPrefix(key, space.Key("broadcast:{"))

	return ok && strings.Count(rest, ":") == 1
}

// extendJobs extends the records of broadcasts, and with them the list of the finished ones.
func (e *Extender) extendJobs(ctx context.Context, calls []redisx.Call) (extended int, _ error) {
	extended, err := e.extend(ctx, e.jobs, calls)
	if extended == 0 {
		return 0, err
	}

	ctx, cancel := context.WithTimeout(ctx, e.o.Inbox.Budget)
	defer cancel()

	return extended, cmp.Or(err, redisx.Renew(ctx, e.rdb, e.keys.Key("broadcast:{jobs}:finished"), e.jobLife).Err())
}

// Sweep is a janitor.Chore. It covers nodes that kept the earlier retention for longer than Options.Settle.
func (e *Extender) Sweep(ctx context.Context, userIDs []string) (janitor.Removed, error) {
	_, err := e.extendLogs(ctx, userIDs)

	return nil, err
}

// BeforeRead extends the keys of users whom the first scan may not have reached. Until then their logs can have
// notifications that had ended, without their marks.
func (e *Extender) BeforeRead(ctx context.Context, userIDs ...string) {
	if !e.scanned.Load() {
		_, _ = e.extendLogs(ctx, userIDs) // the read fails too, and reports it
	}
}

func (e *Extender) extendLogs(ctx context.Context, userIDs []string) (extended int, _ error) {
	families := keyschema.OfUsers((*keyschema.Family).FollowsLog)

	calls := make([]redisx.Call, len(userIDs))
	for i, userID := range userIDs {
		keys := []string{e.keys.Log(userID), e.keys.State(userID)}
		for _, f := range families {
			keys = append(keys, f.Of(e.keys.Keyspace, userID))
		}

		calls[i].Keys = keys
	}

	return e.extend(ctx, e.logs, calls)
}

func (e *Extender) extend(ctx context.Context, script *redisx.Script, calls []redisx.Call) (extended int, _ error) {
	ctx, cancel := context.WithTimeout(ctx, e.o.Inbox.Budget)
	defer cancel()

	for _, reply := range redisx.RunEach(ctx, e.rdb, script.Script, calls) {
		n, err := reply.Int()
		if err != nil {
			return extended, redisx.Unavailable("extend the retention", err)
		}
		extended += n
	}

	return extended, nil
}
