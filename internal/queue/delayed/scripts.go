package delayed

import (
	"embed"

	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var lua = &redisx.Lua{Name: "delayed", Files: luaFiles, Defaults: redisx.Settings{"INDEX_LIFE": indexLife.Milliseconds()}}

var (
	addScript    = lua.Script("delayed", "add.lua")
	takeScript   = lua.Script("delayed", "take.lua")
	settleScript = lua.Script("delayed", "settle.lua")
	removeScript = lua.Script("delayed", "remove.lua").Variadic()
	forgetScript = lua.Script("delayed", "forget.lua")

	datedScript   = lua.Script("delayed", "dated.lua")
	lookupScript  = lua.Script("delayed", "lookup.lua")
	reindexScript = lua.Script("delayed", "reindex.lua")
)
