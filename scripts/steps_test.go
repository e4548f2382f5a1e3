package scripts

import (
	"os/exec"
	"regexp"
	"testing"

	"herald/internal/testing/redistest"
)

func TestSteps(t *testing.T) {
	const script = `set -euo pipefail
. ./steps.sh
step() {
	echo "start $1" >&2
	[ "$1" != bad ]
	echo "end $1"
}
run_steps 'bad good' "$@"`

	const (
		bad  = "== bad FAILED N min N CPU-min\n"
		good = "== good passed N min N CPU-min\n"
	)

	cases := []struct {
		name string
		args []string
		code int
		want string
	}{
		{"one step", []string{"good"}, 0, "== good\nstart good\nend good\n" + good},
		{"a failure ends only its step", nil, 1,
			"== bad\nstart bad\n" + bad + "== good\nstart good\nend good\n" + good + "\n" + bad + good + "== total N min N CPU-min\n"},
		{"help", []string{"--help"}, 0, "usage: run [NAME...] runs some or all of: bad good\n"},
		{"an unknown name runs nothing", []string{"good", "god"}, 2, "run: \"god\" is not one of: bad good\n"},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			args := append([]string{"-c", script, "run"}, c.args...)
			cmd := exec.CommandContext(t.Context(), redistest.Require(t, "bash"), args...)
			out, _ := cmd.CombinedOutput() // the exit code is checked

			got := regexp.MustCompile(`\d+[.,]\d`).ReplaceAllString(string(out), "N")
			got = regexp.MustCompile(` +`).ReplaceAllString(got, " ")

			if code := cmd.ProcessState.ExitCode(); code != c.code || got != c.want {
				t.Errorf("exit code %d, and\n%s\nwant %d, and\n%s", code, got, c.code, c.want)
			}
		})
	}
}
