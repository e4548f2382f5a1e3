package resources

import (
	"context"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

var (
	noteScript = Lua.Script("things", "note.lua")
	joinScript = Lua.Script("things", "join.lua")
)

// Entry is an addition to the index. It says that a notification about a resource is about to be stored, either for one
// user or as a broadcast.
type Entry struct {
	Resource    notify.Thing
	UserID      string // set either UserID or BroadcastID
	BroadcastID string
	Ref         string    // for a broadcast, its ref: the app's name for one event of the resource
	At          time.Time // when the notification is published; zero means now
}

// Add adds entries to the index, and returns an error or nil for each. It ignores entries without a resource. Unless
// Redis is a Cluster, the publish script indexes the notifications that it stores, so Add is not needed for them.
func (s *Store) Add(ctx context.Context, entries []Entry) []error {
	errs := make([]error, len(entries))
	scores := make([]string, len(entries))

	s.runEach(ctx, s.note, "things", errs, scores, func(i int) redisx.Values {
		e := entries[i]
		if e.Resource.About == "" || e.UserID == "" {
			return nil
		}

		return redisx.Values{"things": ofUserFamily.Of(s.keys, e.UserID), "thing": Name(e.Resource), "time": e.time()}
	})

	s.runEach(ctx, s.join, "members", errs, make([]string, len(entries)), func(i int) redisx.Values {
		e := entries[i]
		if e.Resource.About == "" || errs[i] != nil {
			return nil
		}

		members, workspaces, workspace := s.keysOf(Name(e.Resource))

		return redisx.Values{
			"members": members, "workspaces": workspaces, "workspace": workspace, "member": e.member(), "score": scores[i], "time": e.time(),
			"fraction": e.fraction(),
		}
	})

	return errs
}

func (e Entry) member() string {
	if e.UserID == "" {
		return broadcastMark + e.BroadcastID
	}

	return e.UserID
}

func (e Entry) time() string {
	if e.At.IsZero() {
		return ""
	}

	return strconv.FormatInt(e.At.UnixMilli(), 10)
}

// runEach runs a script once for each index i of errs, with the named keys and arguments that row(i) returns. It skips
// i if row returns nil. It stores the error in errs[i], and the reply in replies[i]. Each call goes to the shard that
// holds the Redis key row(i)[slot].
func (s *Store) runEach(ctx context.Context, script *redisx.Script, slot string, errs []error, replies []string, row func(i int) redisx.Values) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	var places []int
	var keys []string
	var cmds []*redis.Cmd
	for i := range errs {
		if values := row(i); values != nil {
			places = append(places, i)
			keys = append(keys, values[slot])
			cmds = append(cmds, redisx.Command(ctx, script, nil, values))
		}
	}

	redisx.EachShard(ctx, s.rdb, keys, func(indexes []int) {
		var ofShard []*redis.Cmd
		for _, n := range indexes {
			ofShard = append(ofShard, cmds[n])
		}
		redisx.Send(ctx, s.rdb, ofShard...)
	})

	for n, cmd := range cmds {
		if err := cmd.Err(); err != nil {
			errs[places[n]] = redisx.Unavailable("list a resource's user", err)
		}
		replies[places[n]], _ = cmd.Val().(string)
	}
}

// Due returns the Entry.At for a scheduled notification. It is zero if the time has passed.
func Due(when notify.When) time.Time {
	switch {
	case when.Delay > 0:
		return time.Now().Add(when.Delay)
	case when.At.After(time.Now()):
		return when.At
	}

	return time.Time{}
}
