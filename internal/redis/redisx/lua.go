package redisx

import (
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"
)

// The scripts of broker and internal/inbox declare their keys and arguments that way, and Go supplies each by
// its name, in internal/publishing/broker/values.go and internal/inbox/operation.go. The other packages' scripts index KEYS and
// ARGV, so their Go callers must keep the order that the comment at the top of each file lists.
//
// A row is one notification, ack or mark. A single server gets a batch as the rows of one run, and a Cluster one
// run per user, with the same functions.
//
// Scripts also run on Kvrocks, where GETRANGE returns nil for a missing key, trimming takes no ~, and XDEL and
// trimming must stay outside MULTI, where 2.14 trims the wrong entries. On the embedded Redis a table indexed by a
// large integer allocates an array of that size.

// Lua is the Lua source of one package. A file begins with directives, which are comments on a line of
// their own:
//
//	--#include steps.lua        a file of this package, unless the script already has it
//	--#include inbox/frame.lua  the same for a file of redisx, or of a package in Uses
//	--#settings LIMIT WINDOW    in this file, these names are replaced by the values of the Settings
//	--#keys log state           each row has these keys
//	--#fields user ttl:number   each row has these arguments
//	--#args sharded:bool        the whole call has these arguments, as local variables
//
// A script with keys gets rowCount, and rowAt(i), which returns a table for a row that was passed to Command or
// Run. Go supplies each value by its name (Named), so these directives are the only list of them. A value
// is a string, unless its name ends with :number or :bool.
//
// A key or field that ends with ? is optional: if Go supplies "", it is nil or false. One that no row of a call
// has is not sent, which saves about a fifth of what a command costs. Redis gets a script for each such choice.
//
// Redis creates a script's functions anew in every run, so a script should contain only what it needs. A
// directive that ends with "if NAME" applies only if that setting is true. Likewise a statement "if NAME then"
// or "if NAME and … then", without else, is left out if the setting is false.
//
// If few runs call a function, a script can create it and its helpers at the first call instead:
//
//	--#defer renew upkeep.lua   includes the file, of which only the function renew is visible afterwards
//
// Files that it includes in turn are deferred with it, unless the script has them already. So include a file with
// shared variables, such as the clock, before.
//
// One directive may stand anywhere:
//
//	--#insert ADMIT             Lua that another package supplies, as the setting of that name
type Lua struct {
	Name     string // begins the names of its scripts, and the paths by which other packages include its files
	Files    fs.FS
	Uses     []*Lua
	Defaults Settings // for every setting that its scripts need

	read sync.Map // file → []sourceLine
	made sync.Map // call, file and settings as text → *Script
}

//go:embed *.lua
var luaFiles embed.FS

var lua = &Lua{Name: "redisx", Files: luaFiles}

// Settings are values that are fixed for a script, by name: strings, integers and booleans. A name is in capitals.
type Settings map[string]any

// Script is an assembled script. It never changes. Command and Run send a form of it that suits their rows.
type Script struct {
	*redis.Script
	Text, SHA string // as EVAL and EVALSHA take them

	lua        *Lua
	call, file string
	names
	body    string   // Text without the unpacking and the inserts
	inserts []string // as in assembly
	forms   sync.Map // form → func() *redis.Script

	follower *follower // the only field of a result of Following
}

// assembled has the scripts that Scripts returns, by name.
var assembled sync.Map

// Script assembles a file with the default settings and adds it to Scripts. call is the name under which
// Connector.Calls counts it. A missing file or setting is a programming error, so Script panics.
func (l *Lua) Script(call, file string) *Script {
	s := (&Script{lua: l, call: call, file: file}).With(nil)
	assembled.Store(s.name(), s)
	return s
}

func (s *Script) name() string { return s.lua.Name + "/" + strings.TrimSuffix(s.file, ".lua") }

// With returns the script with these settings in place of their defaults. Callers with equal settings
// share it, and so its forms.
func (s *Script) With(settings Settings) *Script {
	key := fmt.Sprintf("%q %q %#v", s.call, s.file, settings)
	made, ok := s.lua.made.Load(key)
	if !ok {
		made, _ = s.lua.made.LoadOrStore(key, s.assemble(settings))
	}
	return made.(*Script)
}

func (s *Script) assemble(settings Settings) *Script {
	a := assembly{settings: Settings{}, included: map[string]bool{}}
	maps.Copy(a.settings, s.lua.Defaults)
	maps.Copy(a.settings, settings)
	a.include(s.lua, s.file)
	made := &Script{lua: s.lua, call: s.call, file: s.file, names: a.names, body: a.text.String(), inserts: a.inserts}
	made.Text = made.text(form{})
	made.Script = NewScript(s.call, made.Text)
	made.SHA = made.Hash()
	return made
}

// Variant is With, and adds the result to Scripts with a plus and this suffix after its name.
func (s *Script) Variant(suffix string, settings Settings) *Script {
	v := s.With(settings)
	assembled.Store(s.name()+"+"+suffix, v)
	return v
}

// Scripts returns the text of each script of the program with its default settings, by a name such as
// "broker/publish". One with rows is in its form for several rows that use every column.
func Scripts() map[string]string {
	texts := map[string]string{}
	for name, s := range assembled.Range {
		texts[name.(string)] = s.(*Script).text(form{})
	}
	return texts
}
