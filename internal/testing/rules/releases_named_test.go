package rules

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	releaseHeading = regexp.MustCompile(`(?m)^## (\d+\.\d+\.\d+) `)
	dottedNumber   = regexp.MustCompile(`\d+(?:\.\d+)+`) // whole, so that 10.0.1.0 is no release
)

// pagesAboutReleases may name a release. CONTRIBUTING.md does so for the release guard.
var pagesAboutReleases = []string{"CHANGELOG.md", "CONTRIBUTING.md"}

// The guides describe today's product.
func TestOnlyTheChangelogNamesReleases(t *testing.T) {
	releases := map[string]bool{}
	for _, match := range releaseHeading.FindAllStringSubmatch(document(t, "CHANGELOG.md"), -1) {
		releases[match[1]] = true
	}
	if len(releases) == 0 {
		t.Fatal("CHANGELOG.md has no heading of a release")
	}

	for _, name := range documents {
		if slices.Contains(pagesAboutReleases, name) {
			continue
		}

		for i, line := range strings.Split(document(t, name), "\n") {
			for _, number := range dottedNumber.FindAllString(line, -1) {
				if releases[number] {
					t.Errorf("%s:%d names release %s: move that to CHANGELOG.md", name, i+1, number)
				}
			}
		}
	}
}
