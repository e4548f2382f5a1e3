// Package emailcontent stores the "email" field of publish requests, such as a subject and an HTML body. Each request
// gets one expiring hash, however many recipients it has, and its notifications hold only the hash's random ID. Package
// publishing writes the content, and the email channel loads it. Read put.go first.
//
// A publish writes three things, in this order: the indexes through which recalls, edits and erasures find the hash,
// then the hash, and then the notifications.
//
// An edit changes both the hash and the notifications' messages, without a transaction. That is safe because each body
// is stored with a checksum of the message that it belongs to. A body is sent only with that message, or with the
// originally published message, which the edit has not reached yet. An email with any other message waits briefly for
// the edit.
//
// Bodies are stored as they were published, and are sanitized when they are sent.
//
// Unless a method says otherwise, its errors are redisx.ErrUnavailable.
package emailcontent

import (
	"context"
	"embed"
	"slices"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua = &redisx.Lua{Name: "emails", Files: luaFiles, Uses: []*redisx.Lua{inbox.Lua}}

	putScript   = lua.Script("emails", "put.lua")
	listScript  = lua.Script("emails", "list.lua")
	editScript  = lua.Script("emails", "edit.lua")
	eraseScript = lua.Script("emails", "erase.lua")

	describeScript = lua.Script("emails", "describe.lua")
	stampScript    = lua.Script("emails", "stamp.lua")
)

// Options configures a Store. Budget is required. The functions are required unless the Store is only used for reading.
type Options struct {
	Keys   redisx.Keyspace
	Budget time.Duration // the timeout of one call to Redis

	// Validate and Warnings are the email channel's rules for content. The Store's methods of the same names call them.
	Validate func(*notify.Email) error
	Warnings func(e *notify.Email, message []byte) []string

	// Locked reports whether a kind's email is locked, so that users cannot turn it off.
	Locked func(kind string) bool

	// FileLimit returns how many bytes of large attachments may be stored before workspaces have to use their
	// reserves, or 0 if there is no limit.
	FileLimit func(context.Context) int64

	// AwaitReplicas returns once the replicas of the given slots have received the earlier writes.
	AwaitReplicas func(context.Context, redisx.SlotRange) error
}

// Store reads and writes email content in Redis. It is safe for concurrent use.
type Store struct {
	rdb redisx.Commands
	o   Options

	added, foundFull atomic.Int64
}

// New returns a Store.
func New(rdb redisx.Commands, o Options) *Store { return &Store{rdb: rdb, o: o} }

// command is a Redis command, together with the key that determines its shard.
type command struct {
	key string
	*redis.Cmd
}

func plain(ctx context.Context, name, key string, args ...any) command {
	return command{key, redis.NewCmd(ctx, append([]any{name, key}, args...)...)}
}

func scripted(ctx context.Context, script *redisx.Script, key string, args ...any) command {
	return command{key, redisx.Call{Keys: []string{key}, Args: args}.Command(ctx, script.Script)}
}

// send runs commands in pipelines of a limited size. Commands for different shards may run in any order.
func (s *Store) send(ctx context.Context, what string, commands ...command) error {
	const perTrip = 250

	for some := range slices.Chunk(commands, perTrip) {
		keys := make([]string, len(some))
		cmds := make([]*redis.Cmd, len(some))
		for i, c := range some {
			keys[i] = c.key
			cmds[i] = c.Cmd
		}

		within, cancel := context.WithTimeout(ctx, s.o.Budget)
		redisx.SendEach(within, s.rdb, keys, cmds)
		cancel()

		for _, cmd := range cmds {
			if err := cmd.Err(); err != nil {
				return redisx.Unavailable(what, err)
			}
		}
	}

	return nil
}

// confirm waits until the Redis replicas have received the changes to the emails with these IDs. Without a Cluster it
// does nothing: there is only one Redis primary, so the request's own wait for replicas covers these writes too.
func (s *Store) confirm(ctx context.Context, ids []string) error {
	if len(ids) == 0 || !redisx.Clustered(s.rdb) {
		return nil
	}
	if len(ids) > 1 {
		return s.o.AwaitReplicas(ctx, redisx.AllSlots)
	}

	slot := redisx.Slot(s.key(ids[0]))

	return s.o.AwaitReplicas(ctx, redisx.SlotRange{First: slot, Last: slot})
}
