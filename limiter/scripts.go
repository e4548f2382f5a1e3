package limiter

import (
	"embed"
	"time"

	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var lua = &redisx.Lua{Name: "limiter", Files: luaFiles, Defaults: Limit{N: 1000, Per: time.Minute}.settings()}

var (
	windowScript = lua.Script("limit", "costs.lua")
	ledgerScript = windowScript.Variant("blocks", redisx.Settings{"BLOCKS": true, "LIFE": 505_000})
	eachScript   = lua.Script("limit", "each.lua")
	cancelScript = lua.Script("limit", "cancel.lua")
	admitScript  = lua.Script("limit", "admit.lua") // part of another package's script
)

func (l Limit) settings() redisx.Settings {
	return redisx.Settings{"LIMIT": l.N, "WINDOW": l.Per.Microseconds(), "BLOCKS": false, "TIMED": false}
}
