package recipients

import (
	"embed"
	"strconv"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

// Lua has obey.lua for the publish script, which needs its Defaults as settings.
var Lua = &redisx.Lua{Name: "recipients", Files: luaFiles, Defaults: redisx.Settings{
	"EXACT_LENGTH": exactLength, "CYCLE": cycleDays * day,
	"HEAD_BYTES": headBytes, "HEAD_END": strconv.Itoa(headBytes - 1), "INDEXED": indexedRecord,
	"END_OF_KIND": endOfKind, "FORK_BYTE": forkByte, "FORK_BYTES": forkBytes, "NUMBER_SHIFT": numberShift, "WIDE_BASE": wideBase,
	"RECORD_NAME": PreferencesFamily.Suffix(), "NO_RECORD": noRecord, "NO_WORKSPACES": noWorkspaces, "BOUNCE_FIELD": BounceField,
}}

var (
	writeScript    = Lua.Script("preferences", "write.lua")
	contactScript  = Lua.Script("contact", "contact.lua")
	suppressScript = Lua.Script("contact", "suppress.lua")
	timeScript     = Lua.Script("preferences", "time.lua")
)

// KindOf returns a draft's kind for obey.lua, without what no pattern can reach. Only the Go API lets a kind
// be that long.
func KindOf(d *notify.Draft) string { return d.Kind[:min(len(d.Kind), notify.MaxKindBytes+1)] }

// Policy returns what obey.lua needs of the catalogue for a kind: "locked", "optIn" if it is off by default, or "".
func (c *Catalogue) Policy(kind string) string {
	switch {
	case c.Locks(kind, Inbox):
		return "locked"
	case c.offByDefault(kind, Inbox):
		return "optIn"
	}
	return ""
}
