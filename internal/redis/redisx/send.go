package redisx

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"
)

// Send sends EVALSHA commands in one round trip, and again if Redis lacks their scripts. Each command then
// has its reply or error.
func Send(ctx context.Context, server Commands, cmds ...*redis.Cmd) {
	for ; len(cmds) > 0; cmds = Unknown(cmds, Itself) {
		RoundTrip(ctx, server, cmds)
	}
}

// RoundTrip sends commands once, on one connection, and leaves the replies and errors in them.
func RoundTrip(ctx context.Context, server Commands, cmds []*redis.Cmd) {
	if len(cmds) == 1 {
		_ = server.Process(ctx, cmds[0])
		return
	}
	_, _ = Pipelined(ctx, server, func(p Pipeline) error {
		for _, cmd := range cmds {
			_ = p.Process(ctx, cmd)
		}
		return nil
	})
}

// Unknown returns the items whose EVALSHA has not run because Redis lacks the script, and prepares their
// commands to be sent again: the first one of each script now carries the text, which NewScript must have
// got. That command may be redirected before Redis learns the script, so repeat until nothing is left.
func Unknown[T any](items []T, command func(T) *redis.Cmd) (again []T) {
	var carried []string
	for _, item := range items {
		cmd := command(item)
		if cmd.Err() == nil || !redis.HasErrorPrefix(cmd.Err(), "NOSCRIPT") || cmd.Name() != "evalsha" {
			continue
		}
		args := cmd.Args()
		if hash, _ := args[1].(string); !slices.Contains(carried, hash) {
			script, ok := registered(hash)
			if !ok {
				continue
			}
			args[0], args[1], carried = "eval", script.text, append(carried, hash)
		}
		cmd.SetErr(nil)
		again = append(again, item)
	}
	return again
}

// Itself is the argument of Unknown for items that are commands.
func Itself(cmd *redis.Cmd) *redis.Cmd { return cmd }
