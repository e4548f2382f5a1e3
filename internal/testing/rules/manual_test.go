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

// The site's sidebar is made from the table of contents, so a page that it lacks would be hard to find.
func TestTheTableOfContentsHasEveryPage(t *testing.T) {
	contents := document(t, "docs/README.md")

	for _, name := range documents {
		page, isPage := strings.CutPrefix(name, "docs/")
		row := regexp.MustCompile(`(?m)^\| \[[^]]+\]\(` + regexp.QuoteMeta(page) + `\)`)

		if isPage && page != "README.md" && !row.MatchString(contents) {
			t.Errorf("docs/README.md has no row for %s", page)
		}
	}
}

var (
	untestedCommand = regexp.MustCompile("[^>]\n```sh\n")
	generatedBy     = regexp.MustCompile(`\A<!--[^>]*\b(go test|make) [^>]+-->\n`)
)

// A reference page is written by hand, or begins with a comment that says how to generate it again. The tests of the
// documented commands don't read these pages.
func TestReferencePagesNameTheirCommand(t *testing.T) {
	for _, name := range documents {
		if path.Dir(name) != "docs/reference" {
			continue
		}

		text := document(t, name)
		isGenerated := strings.HasPrefix(text, "<!--")

		if isGenerated && !generatedBy.MatchString(text) {
			t.Errorf("%s must begin with a comment that names the command which writes it", name)
		}

		if !isGenerated && untestedCommand.MatchString(text) {
			t.Errorf("%s has a shell block that no test runs: move it to a guide, or mark it as not run", name)
		}
	}
}

// Gateways of earlier releases are still running, and their messages name these pages.
func TestPagesThatReleasedMessagesNameExist(t *testing.T) {
	for _, page := range []string{
		"bounces.md", "data.md", "email.md#bounces-and-complaints", "email.md#oauth", "login.md#jwts",
		"operating.md#users-cannot-connect", "protocol.md", "redis.md", "scale.md#move-to-a-cluster", "troubleshooting.md",
	} {
		if !resolves("docs/README.md", page) {
			t.Errorf("%s does not exist: keep it, with a link to the new place", page)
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
