package foreign

import (
	"embed"

	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var lua = &redisx.Lua{Name: "sessions/foreign", Files: luaFiles}

var (
	readScript  = lua.Script("session", "read.lua")
	probeScript = lua.Script("session-probe", "probe.lua")
)
