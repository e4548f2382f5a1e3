package scripts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// A test suite or a supervisor stops the process that it has started, so that process must be the gateway.
func TestRunBecomesTheGateway(t *testing.T) {
	dir := t.TempDir()

	for name, script := range map[string]string{
		"go":      `[ "$1" != run ] || "$GATEWAY_PROGRAM" doctor`,
		"gateway": `echo $$ "$@"`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\nexit\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.CommandContext(t.Context(), "./run.sh", "doctor")
	cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "GATEWAY_PROGRAM="+dir+"/gateway")

	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}

	if want := fmt.Sprintln(cmd.Process.Pid, "doctor"); string(out) != want {
		t.Errorf("the gateway printed %q as its process and arguments, want %q", out, want)
	}
}
