package server

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/openapi"
)

func description(t *testing.T) *openapi.Document {
	t.Helper()
	d, err := openapi.Load("../../docs/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return d
}

var (
	pathParameter = regexp.MustCompile(`:(\w+)`)
	pages         = regexp.MustCompile(`^/$|^/assets/|\.js(\.map)?$`)
)

// TestOpenAPIHasTheRoutes finds the server's routes in docs/openapi.yaml. It leaves out pages and scripts,
// and the methods HEAD and OPTIONS, which follow from the others. A test of internal/app does the same for
// the modules, and the reverse.
func TestOpenAPIHasTheRoutes(t *testing.T) {
	h, paths, found := newTestServer(t), description(t).Root.Child("paths"), 0
	for _, route := range h.app.GetRoutes(true) {
		if route.Method != "TRACE" || pages.MatchString(route.Path) { // no path has TRACE, so each responds with Allow
			continue
		}
		answer, _ := h.request("TRACE", route.Path, "")
		path := pathParameter.ReplaceAllString(route.Path, "{$1}")
		for method := range strings.SplitSeq(strings.ToLower(answer.Header.Get("Allow")), ", ") {
			if found++; method != "head" && method != "options" && !slices.Contains(paths.Child(path).Names(), method) {
				t.Errorf("docs/openapi.yaml lacks %s %s", method, path)
			}
		}
	}
	if found < 10 {
		t.Fatalf("found only %d routes", found)
	}
}

var errorCode = regexp.MustCompile(`\b[cC]ode: +"([a-z_]+)"`)

// TestOpenAPIHasTheErrors compares the document with the error codes in the source of this package and of the modules.
func TestOpenAPIHasTheErrors(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	ofModules, _ := filepath.Glob("api/*.go") // fails only for a bad pattern
	files = append(files, ofModules...)
	var used, described []string
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range errorCode.FindAllSubmatch(text, -1) {
			used = append(used, string(m[1]))
		}
	}
	for _, code := range description(t).Root.Child("components", "schemas", "Problem", "properties", "error", "enum").Elements() {
		described = append(described, code.Text())
	}
	compare(t, used, described)
}

// compare checks that the document describes exactly what there is.
func compare(t *testing.T, found, described []string) {
	t.Helper()
	if len(found) < 10 {
		t.Fatalf("found only %q", found)
	}
	for _, one := range found {
		if !slices.Contains(described, one) {
			t.Errorf("docs/openapi.yaml lacks %s", one)
		}
	}
	for _, one := range described {
		if !slices.Contains(found, one) {
			t.Errorf("docs/openapi.yaml has %s, which does not exist", one)
		}
	}
}
