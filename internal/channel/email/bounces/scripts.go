package bounces

import (
	"embed"

	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua = &redisx.Lua{Name: "bounces", Files: luaFiles}

	// noteScript is run with EVAL instead of EVALSHA. It runs inside pipelines, which cannot load a script and retry
	// after a NOSCRIPT error.
	noteScript = lua.Script("note", "note.lua").Variadic()
)
