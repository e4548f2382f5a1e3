package redisx

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
)

// luaOf returns a package with these files: name, text, name, text, ….
func luaOf(name string, defaults Settings, files ...string) *Lua {
	fsys := fstest.MapFS{}
	for i := 0; i < len(files); i += 2 {
		fsys[files[i]] = &fstest.MapFile{Data: []byte(files[i+1])}
	}
	return &Lua{Name: name, Files: fsys, Defaults: defaults}
}

func runScript(t *testing.T, s *Script) string {
	t.Helper()
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr()})
	defer rdb.Close()
	v, err := s.Run(t.Context(), rdb, nil).Result()
	if err != nil {
		t.Fatalf("%v in\n%s", err, s.Text)
	}
	return fmt.Sprint(v)
}

func TestAFileIsIncludedOnce(t *testing.T) {
	l := luaOf("app", Settings{"ON": true, "OFF": false}, "main.lua", `
--#include lib/b.lua
--#include missing.lua if OFF
--#include a.lua lib/b.lua lib/a.lua if ON
return trace`, "a.lua", "--#include lib/a.lua\ntrace = trace .. 'app/a '")
	l.Uses = []*Lua{luaOf("lib", nil, "a.lua", "local trace = 'a ' -- no newline", "b.lua", "--#include a.lua\ntrace = trace .. 'b '\n")}
	if got, want := runScript(t, l.Script("test", "main.lua")), "a b app/a "; got != want {
		t.Errorf("ran %q, want %q", got, want)
	}
}

func TestADeferredFileRunsOnceAtItsFirstCall(t *testing.T) {
	l := luaOf("deferring", nil, "main.lua", `
--#include trace.lua
--#defer swap swap.lua
--#defer unused unused.lua
--#include helper.lua
note('start')
note(table.concat({ swap('a', 'b') }))
note(table.concat({ swap('c', helper()) }))
return trace`,
		"trace.lua", "local trace = ''\nlocal function note(word) trace = trace .. word .. ' ' end",
		"helper.lua", "local function helper() return 'd' end",
		"swap.lua", "--#include trace.lua helper.lua\nnote('loaded')\nlocal function swap(x, y) return y, x, helper() end",
		"unused.lua", "note('unused')\nlocal function unused() end")

	if got, want := runScript(t, l.Script("test", "main.lua")), "start loaded bad dcd "; got != want {
		t.Errorf("ran %q, want %q", got, want)
	}
}

func TestSettingsAreValuesNotText(t *testing.T) {
	l := luaOf("settings", Settings{"TEXT": "", "N": 1, "ON": false, "CODE": "local function f() return 'default' end"}, "main.lua", `
--#settings TEXT N ON
--#settings N
--#insert CODE
return { TEXT, 1 -N + 2 * N, tostring(ON), 'N --#settings X', f() }`)
	s := l.Script("test", "main.lua")
	var all []byte
	for c := range 256 {
		all = append(all, byte(c), '1') // a digit must not become part of an escape
	}
	other := s.With(Settings{"TEXT": string(all), "N": int64(1) << 45, "ON": true, "CODE": "local function f() return 'own' end -- a comment"})
	if got, want := runScript(t, other), fmt.Sprint([]any{string(all), int64(1)<<45 + 1, true, "N --#settings X", "own"}); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := runScript(t, s), "[ 2 false N --#settings X default]"; got != want {
		t.Errorf("with the defaults: %q, want %q", got, want)
	}
	if one := s.With(Settings{"TEXT": 1}); one != s.With(Settings{"TEXT": 1}) || one.SHA == s.With(Settings{"TEXT": "1"}).SHA {
		t.Error("equal settings, and only those, must share a script")
	}
	if got, want := runScript(t, s.With(Settings{"N": -3})), "[ -2 false N --#settings X default]"; got != want {
		t.Errorf("with a negative number: %q, want %q", got, want)
	}
	if Scripts()["settings/main"] != s.Text {
		t.Errorf("the script is\n%s\nand is listed as\n%s", s.Text, Scripts()["settings/main"])
	}
	if name := callName(redis.NewCmd(t.Context(), "evalsha", other.SHA, 0)); name != "test" {
		t.Errorf("counted as %q", name)
	}
}

func TestMistakesInDirectivesPanic(t *testing.T) {
	for text, want := range map[string]string{
		"--#include none.lua": "none.lua", "--#defer a.lua": "a function and a file", "--#settings NONE": "NONE", "--#insert NONE": "NONE",
		"--#settings RATIO": "float64", "--#require a.lua": "require", "--#keys a if NONE": "NONE", "--#settings limit": "capital",
		"do\n  --#include a.lua\nend": "before the code", "--#fields a:list": "a:list", "--#fields a a:bool": "another type",
		"--#settings OFF\nif OFF then\nelse\nend": "else", "--#settings OFF\nif OFF then\n  end": "no line",
	} {
		t.Run(text, func(t *testing.T) {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("panic %q, want one about %s", got, want)
				}
			}()
			luaOf("wrong", Settings{"RATIO": 0.5, "OFF": false}, "main.lua", text).Script("test", "main.lua")
		})
	}
}

func TestWhatASettingTurnsOffIsLeftOut(t *testing.T) {
	s := luaOf("parts", Settings{"OFF": false}, "main.lua", `
--#settings OFF
local trace = ''
if OFF and trace then
  if trace then
    trace = 'unused '
  end
end
if OFF and trace or true then
  trace = trace .. 'or '
end
if OFF then trace = 'line ' end
return trace .. 'end'`).Script("test", "main.lua")
	if got := runScript(t, s); got != "or end" || strings.Contains(s.Text, "unused") {
		t.Errorf("got %q from\n%s", got, s.Text)
	}
	if got := runScript(t, s.With(Settings{"OFF": true})); got != "line end" {
		t.Errorf("with the setting: %q", got)
	}
}

func TestKeysAndArgumentsGoByName(t *testing.T) {
	s := luaOf("named", Settings{"OFF": false}, "main.lua", `
--#include other.lua
--#keys second first
--#keys unused if OFF
--#fields on:bool n:number
--#args step:number
local reply = { #KEYS }
local row
for i = 1, rowCount do
  row = rowAt(i, row)
  reply[i + 1] = row.first .. row.second .. row.text .. tostring(row.on) .. type(row.n) .. row.n + step
end
return reply`, "other.lua", "--#keys first\n--#fields text").Script("test", "main.lua")
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr()})
	defer rdb.Close()
	call, rows := Values{"step": "10"}, []Values{
		{"first": "a", "second": "b", "text": "c", "on": Flag(true), "n": "1"},
		{"first": "d", "second": "e", "text": "", "on": Flag(false), "n": "2"},
	}
	sent := Command(t.Context(), s, call, rows...)
	Send(t.Context(), rdb, sent) // Redis lacks the script
	for _, cmd := range []*redis.Cmd{sent, Run(t.Context(), rdb, s, call, rows...)} {
		if got, want := fmt.Sprint(cmd.Val()), "[4 abctruenumber11 defalsenumber12]"; got != want {
			t.Errorf("got %s, want %s; %v", got, want, cmd.Err())
		}
	}
}

func TestOptionalColumnsAreSentOnlyIfARowHasThem(t *testing.T) {
	s := luaOf("optional", Settings{"CODE": "local function f()\nreturn 'left over'\nend"}, "main.lua", `
--#keys extra? main
--#fields text? on:bool?
local function load()
  --#insert CODE
  return f
end
local reply, row = #KEYS .. ' ' .. #ARGV, nil
for i = 1, rowCount do
  row = rowAt(i, row)
  reply = reply .. ' ' .. row.main .. (row.extra or '-') .. (row.text or '-') .. (row.on and '+' or '-')
  row.on, row.text = true, load()()
end
return reply`).Script("test", "main.lua")
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr()})
	defer rdb.Close()
	none, all := Values{"main": "m", "extra": "", "text": "", "on": ""}, Values{"main": "m", "extra": "e", "text": "t", "on": "1"}
	for want, rows := range map[string][]Values{
		"1 0 m---": {none}, "2 0 m--- m---": {none, none}, "2 2 met+": {all}, "6 6 m--- met+ m---": {none, all, none},
	} {
		if got, err := Run(t.Context(), rdb, s, nil, rows...).Text(); got != want {
			t.Errorf("got %q, want %q; %v", got, want, err)
		}
	}
}

func TestAnUnknownScriptIsSentOnce(t *testing.T) {
	one, other := NewScript("test", "return 'one'"), NewScript("test", "return 'other'")
	var cmds []*redis.Cmd
	for _, hash := range []string{one.Hash(), one.Hash(), other.Hash(), strings.Repeat("0", 40)} {
		cmds = append(cmds, redis.NewCmd(t.Context(), "evalsha", hash, 0))
	}
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr()})
	defer rdb.Close()
	Send(t.Context(), rdb, cmds...)
	for i, want := range []string{"eval one", "evalsha one", "eval other", "evalsha <nil>"} {
		if got := fmt.Sprint(cmds[i].Name(), " ", cmds[i].Val()); got != want || (cmds[i].Err() != nil) != (i == 3) {
			t.Errorf("command %d: %s, want %s; %v", i, got, want, cmds[i].Err())
		}
	}
}
