package rules

import (
	"regexp"
	"slices"
	"strings"
	"testing"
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
