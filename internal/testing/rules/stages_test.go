package rules

import (
	"errors"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// firstGroups returns the words of a pattern's first group, in all of its matches in a file.
func firstGroups(t *testing.T, file, pattern string) (words []string) {
	t.Helper()

	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(document(t, file), -1) {
		words = append(words, strings.Fields(strings.ReplaceAll(match[1], ",", ""))...)
	}

	if len(words) == 0 {
		t.Fatalf("%s has nothing that matches %s", file, pattern)
	}

	return words
}

// A step that a list lacks would never run, and a listed name without a step would pass.
func TestEveryStageAndScenarioIsListed(t *testing.T) {
	for _, c := range []struct{ script, listedIn, list string }{
		{".ci/run", ".ci/run", `run_steps '(.*)'`},
		{".ci/run", ".github/workflows/pull.yml", `stage: \[(.*)\]`},
		{".ci/run", "CONTRIBUTING.md", "(?m)^\\| `([a-z]+)` \\|"},
		{"scripts/chaos.sh", "scripts/chaos.sh", `(?m)^on_\w+='(.*)'`},
	} {
		defined := firstGroups(t, c.script, `(?m)^\t([a-z-]+)\) `)
		listed := firstGroups(t, c.listedIn, c.list)

		if !slices.Equal(listed, defined) {
			t.Errorf("%s lists %q, but %s defines %q", c.listedIn, listed, c.script, defined)
		}
	}
}

func TestFuzzingFitsItsWorkflow(t *testing.T) {
	const workflow = ".github/workflows/fuzz.yml"
	const compiling = 30 * time.Second // of a target

	each, err1 := time.ParseDuration(firstGroups(t, workflow, `FUZZTIME=(\w+)`)[0])
	timeout, err2 := time.ParseDuration(firstGroups(t, workflow, `timeout-minutes: (\d+)`)[0] + "m")
	targets, err3 := exec.CommandContext(t.Context(), "grep", "-rh", "--include=*_test.go", "--exclude-dir=node_modules", "^func Fuzz", top).Output()
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}

	count := strings.Count(string(targets), "\n")
	if needed := time.Duration(count) * (each + compiling); needed > timeout {
		t.Errorf("%d targets need %v, and %s allows %v: lower its FUZZTIME", count, needed, workflow, timeout)
	}
}
