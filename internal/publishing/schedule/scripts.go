package schedule

import (
	"embed"

	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var lua = &redisx.Lua{Name: "schedule", Files: luaFiles}

var (
	addScript      = lua.Script("schedule", "add.lua")
	placeScript    = lua.Script("schedule", "place.lua")
	storeScript    = lua.Script("schedule", "store.lua")
	recordScript   = lua.Script("schedule", "record.lua")
	unrecordScript = lua.Script("schedule", "unrecord.lua")
	settleScript   = lua.Script("schedule", "settle.lua")
	listScript     = lua.Script("schedule", "list.lua")
	claimScript    = lua.Script("schedule", "claim.lua")
	releaseScript  = lua.Script("schedule", "release.lua")
	indexScript    = lua.Script("schedule", "index.lua")
	eraseScript    = lua.Script("schedule", "erase.lua")
)
