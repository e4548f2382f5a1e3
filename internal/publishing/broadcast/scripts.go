package broadcast

import (
	"context"
	"embed"
	"errors"
	"maps"
	"time"

	"herald/internal/inbox"
	"herald/internal/inbox/resources"
	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var lua = &redisx.Lua{Name: "broadcast", Files: luaFiles, Uses: []*redisx.Lua{inbox.Lua, resources.Lua}, Defaults: defaults()}

var (
	acceptScript = lua.Script("broadcast", "accept.lua")
	claimScript  = lua.Script("broadcast", "claim.lua")
	stepScript   = lua.Script("broadcast", "step.lua")
	changeScript = lua.Script("broadcast", "change.lua")
	reviveScript = lua.Script("broadcast", "revive.lua")
	unsentScript = lua.Script("broadcast", "unsent.lua")
	eraseScript  = lua.Script("broadcast", "erase.lua")
	exceptScript = lua.Script("broadcast", "except.lua")

	moveBeginScript = lua.Script("broadcast", "movebegin.lua")
	moveReadScript  = lua.Script("broadcast", "moveread.lua")
	moveWriteScript = lua.Script("broadcast", "movewrite.lua")
	moveEndScript   = lua.Script("broadcast", "moveend.lua")
)

func settings(o Options, retention time.Duration) redisx.Settings {
	return redisx.Settings{
		"KEEP": (retention + time.Hour).Milliseconds(), "KEY_LIFE": o.KeyLife.Milliseconds(), "LEASE": o.Lease.Milliseconds(),
		"BACKLOG": o.Backlog, "MAX_LIVE": MaxAnnouncements, "MAX_FINISHED": maxFinished, "CHANNEL": channel(o.Keys),
		"TOPICS": modeTopics, "EVERYONE": modeEveryone, "SHARES": shares, "OVERLAP": overlap,
		"SINGLE": true, "CLUSTER": false,
	}
}

func defaults() redisx.Settings {
	all := maps.Clone(resources.Lua.Defaults)
	maps.Copy(all, settings(Options{}, 0))

	return all
}

// currentSettings follow the retention.
func (b *Broadcasts) currentSettings() redisx.Settings {
	all := settings(b.o, b.retention())
	all["SINGLE"] = b.broker.Single()
	all["CLUSTER"] = !b.broker.Single()
	for _, name := range []string{"RETENTION", "KEEP_BESIDE_LOG"} { // of things/lists.lua
		all[name] = b.broker.Boxes().Limit(name)
	}

	return all
}

// retention is for how long copies are stored. It can change.
func (b *Broadcasts) retention() time.Duration { return b.broker.Boxes().Stored() }

var errReply = errors.New("unexpected reply")

// eval runs a script that replies with a verdict, Redis's time and more, and returns all but the time.
func (b *Broadcasts) eval(ctx context.Context, script *redisx.Script, keys []string, args ...any) (verdict string, rest []string, _ error) {
	reply, err := b.evalTimed(ctx, script, keys, args...)
	if err != nil {
		return "", nil, err
	}

	return reply[0], reply[2:], nil
}

// evalTimed is eval that returns the whole reply.
func (b *Broadcasts) evalTimed(ctx context.Context, script *redisx.Script, keys []string, args ...any) ([]string, error) {
	sent := time.Now()
	reply, err := b.runScript(ctx, script, keys, args...)
	if err != nil {
		return nil, err
	}

	b.clock.LearnText(reply[1], sent)

	return reply, nil
}

// runScript is evalTimed for any slot, whose server may have another time.
func (b *Broadcasts) runScript(ctx context.Context, script *redisx.Script, keys []string, args ...any) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget+redisx.AnswerTime)
	defer cancel()
	reply, err := script.With(b.currentSettings()).Run(ctx, b.rdb, keys, args...).StringSlice()
	if err == nil && len(reply) < 2 {
		err = errReply
	}
	if err != nil {
		return nil, redisx.Unavailable("broadcast", err)
	}
	return reply, nil
}
