package bounces

import (
	"embed"

	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua = &redisx.Lua{Name: "bounces", Files: luaFiles, Defaults: redisx.Settings{"LIFE": noteTTL.Milliseconds()}}

	// noteScript is sent as text, because a pipeline cannot load a script after NOSCRIPT.
	noteScript = lua.Script("note", "note.lua").Variadic()
)
