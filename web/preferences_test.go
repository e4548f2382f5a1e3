package web

import (
	"bytes"
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestDocumentsListThePanelsNames: docs/preferences-panel.md has every part, custom property and text.
func TestDocumentsListThePanelsNames(t *testing.T) {
	page, err := os.ReadFile("../docs/preferences-panel.md")
	if err != nil {
		t.Fatal(err)
	}
	var source []byte
	for name, body := range readAll(t, "inbox") {
		if strings.HasPrefix(name, "preferences") || name == "theme.css" {
			source = append(source, body...)
		}
	}
	for _, pattern := range []string{`\bh\('\w+', '([\w-]+)'`, `\[part~="([\w-]+)"\]`, `(--herald-[\w-]+)`, `(?m)^  '?([a-z-]+)'?: '`} {
		found := names(regexp.MustCompile(pattern), source, "said")
		if len(found) < 5 {
			t.Errorf("%s finds only %q", pattern, found)
		}
		for _, name := range found {
			if !bytes.Contains(page, []byte("`"+name+"`")) {
				t.Errorf("docs/preferences-panel.md lacks %s", name)
			}
		}
	}
}
