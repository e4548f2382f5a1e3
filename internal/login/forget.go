package login

import (
	"context"
	"embed"
	"time"

	"herald/internal/redis/redisx"
)

// Limit: A logout or an erasure clears cached logins only through a node with HERALD_AUTH_URL. Otherwise the login
// works for up to HERALD_AUTH_TTL longer. Give all nodes that setting.

// A lookup learns its user only from the app's response, so Forget cannot find one that is under way.
// Each side therefore writes to the user's list and reads it in one script:
//
//	lookup: ask the app, list the handle, store the result under the cache's lease
//	Forget: note the time, read the handles, delete their entries and leases
//
// If the lookup lists first, Forget ends its lease. Otherwise it sees the time, and asks again.

//go:embed *.lua
var luaFiles embed.FS

var (
	lua          = &redisx.Lua{Name: "internal/login", Files: luaFiles}
	listScript   = lua.Script("session", "list.lua")
	forgetScript = lua.Script("session", "forget.lua")
)

// maxListed is how many results are cached for one user. It bounds the work of Forget.
const maxListed = 256

// listLife is longer than an entry is cached, and than a lookup takes.
func (c *Checker) listLife() int64 { return (max(c.o.TTL, longestLoad) + time.Second).Milliseconds() }

// list adds a handle to its user's list. outdated means that Forget may have been called since began.
func (c *Checker) list(ctx context.Context, userID, handle string, began time.Time) (listed, outdated bool) {
	if c.memory != nil {
		return true, c.memory.forgottenSince(userID, began)
	}

	ctx, cancel := context.WithTimeout(ctx, c.o.Budget)
	defer cancel()
	reply, err := listScript.Run(ctx, c.rdb, []string{c.listKey(userID)}, handle, c.listLife(), maxListed).Int64Slice()
	if err != nil || len(reply) != 2 {
		return false, false
	}
	ago := time.Duration(reply[1]) * time.Microsecond // an age, so no clocks are compared
	return reply[0] == 1, ago >= 0 && ago <= time.Since(began)
}

// Forget removes a user's logins from the cache, including those that any node is looking up. It works
// while Redis is out of memory, and fails with redisx.ErrUnavailable.
func (c *Checker) Forget(ctx context.Context, userID string) error {
	if c.memory != nil {
		c.memory.forget(userID) // Redis may still have the logins of an earlier release
	}

	redisCtx, cancel := context.WithTimeout(ctx, c.o.Budget)
	defer cancel()
	handles, err := forgetScript.Run(redisCtx, c.rdb, []string{c.listKey(userID)}, c.listLife()).StringSlice()
	for i := 0; err == nil && i < len(handles); i++ {
		err = c.Cache.Delete(ctx, handles[i])
	}

	return redisx.Wrap("forget logins", err)
}
