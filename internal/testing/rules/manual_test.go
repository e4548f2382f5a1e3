package rules

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The limits of the written pages, with their examples. docs/reference does not count.
const (
	maxPages = 26
	maxWords = 44_000
)

func TestManualStaysShort(t *testing.T) {
	pages, words := 0, 0
	for _, name := range documents {
		if path.Dir(name) == "docs" {
			pages++
			words += len(strings.Fields(document(t, name))) // as wc -w counts
		}
	}

	if pages > maxPages || words > maxWords {
		t.Errorf("docs/*.md has %d pages and %d words, and may have %d and %d. A feature has to make room: "+
			"move details to OpenAPI, --help or a comment, and delete what is said twice", pages, words, maxPages, maxWords)
	}
}

var generatedBy = regexp.MustCompile(`\A<!--[^>]*\b(go test|make) [^>]+-->\n`)

// A written page cannot escape the limits by moving to docs/reference.
func TestReferencePagesNameTheirCommand(t *testing.T) {
	for _, name := range documents {
		if path.Dir(name) == "docs/reference" && !generatedBy.MatchString(document(t, name)) {
			t.Errorf("%s must begin with a comment that names the command which writes it", name)
		}
	}
}

// mayNameOldPages are about earlier releases.
var mayNameOldPages = []string{"tests/release/", "scripts/lastrelease.sh"}

func TestEveryPageThatIsNamedExists(t *testing.T) {
	for _, name := range ownFiles(t) {
		if hasAnyPrefix(name, mayNameOldPages) {
			continue
		}

		b, err := os.ReadFile(filepath.Join(top, name))
		if errors.Is(err, fs.ErrNotExist) || slices.Contains(b, 0) {
			continue // removed and not committed yet, or no text
		}
		if err != nil {
			t.Fatal(err)
		}

		for _, page := range missingPages(string(b)) {
			t.Errorf("%s names %s, which does not exist", name, page)
		}
	}
}

// namedPage matches a page with its heading, or a whole URL, so that a page within a URL is skipped.
var namedPage = regexp.MustCompile(`https?://[^\s)"]+|\b(docs/[\w/-]+\.md\b(?:#[\w-]+)?)`)

// missingPages returns the pages and headings under docs/ that a text names and that do not exist.
func missingPages(text string) (pages []string) {
	for line := range strings.Lines(text) {
		if !strings.Contains(line, "docs/") {
			continue
		}

		for _, match := range namedPage.FindAllStringSubmatch(line, -1) {
			if page := match[1]; page != "" && !resolves("README.md", page) {
				pages = append(pages, page)
			}
		}
	}

	return pages
}

func TestMissingPagesAreFound(t *testing.T) {
	for text, want := range map[string]int{
		"see DOCS/reference/settings.md#limits.": 0,
		"see DOCS/reference/settings.md#novel.":  1,
		`read("../../DOCS/novel.md")`:            1,
		"DOCS/novel.md, DOCS/reference/novel.md": 2,
		"https://example.com/DOCS/novel.md":      0,
	} {
		text = strings.ReplaceAll(text, "DOCS", "docs") // so that this file names no missing page
		if got := missingPages(text); len(got) != want {
			t.Errorf("%s: found %q", text, got)
		}
	}
}
