package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"herald/internal/app"
	"herald/internal/testing/redistest"
)

// printScript returns the output of "gateway script" and its exit code.
func printScript(t *testing.T, args ...string) (string, int) {
	t.Helper()
	var c cli
	cfg := app.NewConfig(c.program())
	if err := cfg.Read(append([]string{"script"}, args...), nil); err != nil || cfg.Command != "script" {
		t.Fatalf("command %q, %v", cfg.Command, err)
	}
	var out strings.Builder
	code := c.Script.run(&out)
	return out.String(), code
}

func TestScriptCommand(t *testing.T) {
	list, code := printScript(t)
	names := strings.Fields(list)
	if code != 0 || !slices.IsSorted(names) {
		t.Errorf("exit code %d, names %q", code, names)
	}
	for _, name := range []string{"broker/publish", "inbox/mark", "limiter/costs", "sessions/use", "outbox/store", "schedule/claim"} {
		if !slices.Contains(names, name) {
			t.Errorf("%s is not among %q", name, names)
		}
	}
	text, code := printScript(t, "broker/publish")
	if code != 0 || !strings.Contains(text, "seq > 1000 ") || strings.Count(text, "local function append(") != 1 || strings.Contains(text, "--#") {
		t.Errorf("exit code %d, script:\n%s", code, text)
	}
	if lines := strings.Count(text, "\n"); lines > 400 || strings.Contains(text, "openInbox") {
		t.Errorf("the common script has %d lines, or the code of collapse keys", lines)
	}
	if text, code := printScript(t, "publish"); code != 2 || text != "" {
		t.Errorf("an unknown name: exit code %d, output %q", code, text)
	}
}

// TestLuacheck finds, among other things, a missing include or setting: it leaves an undefined variable.
func TestLuacheck(t *testing.T) {
	luacheck, dir := redistest.Require(t, "luacheck"), t.TempDir()
	args := []string{"--config", "../../.luacheckrc", "--no-color", "--quiet"}
	list, _ := printScript(t)
	for name := range strings.FieldsSeq(list) {
		text, _ := printScript(t, name)
		file := filepath.Join(dir, strings.ReplaceAll(name, "/", "-")+".lua")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, file)
	}
	if out, err := exec.Command(luacheck, args...).CombinedOutput(); err != nil {
		t.Errorf("luacheck: %v; the line numbers are those of \"gateway script NAME\"\n%s", err, out)
	}
}
