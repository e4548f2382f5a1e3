package push

import (
	"embed"

	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var lua = &redisx.Lua{Name: "push", Files: luaFiles}

var (
	ownScript     = lua.Script("push", "own.lua")
	putScript     = lua.Script("push", "put.lua")
	replaceScript = lua.Script("push", "replace.lua")
)
