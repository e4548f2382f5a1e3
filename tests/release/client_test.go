package release

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// npmPackage returns the directory of the browser client in a release or the checkout, and its entry
// points: the files that package.json exports under each name.
func npmPackage(t *testing.T, root string) (dir string, exports map[string]any) {
	t.Helper()
	dir = filepath.Join(root, "web/client")
	var manifest struct{ Exports map[string]any }
	if err := json.Unmarshal([]byte(readFile(t, dir, "package.json")), &manifest); err != nil {
		t.Fatal(err)
	}
	return dir, manifest.Exports
}

// install puts a copy of the package in a project's node_modules. edit changes each declaration file.
func install(t *testing.T, project, name, dir string, edit func(string) string) {
	t.Helper()
	to := filepath.Join(project, "node_modules", name)
	writeFile(t, filepath.Join(to, "package.json"), strings.Replace(readFile(t, dir, "package.json"), "herald-client", name, 1))
	err := fs.WalkDir(os.DirFS(dir), "dist", func(file string, entry fs.DirEntry, err error) error {
		if strings.HasSuffix(file, ".d.ts") {
			writeFile(t, filepath.Join(to, file), edit(readFile(t, dir, file)))
		} else if strings.HasSuffix(file, ".js") {
			writeFile(t, filepath.Join(to, file), readFile(t, dir, file))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// link makes a package that `make deps` has installed a part of the project.
func link(t *testing.T, project, from, name string) string {
	t.Helper()
	installed, err := filepath.Abs(filepath.Join(top, from, "node_modules", name))
	if err == nil {
		_, err = os.Stat(installed)
	}
	if err != nil {
		redistest.Missing(t, name+" is not installed: run `make deps`")
	}
	if err := os.Symlink(installed, filepath.Join(project, "node_modules", name)); err != nil {
		t.Fatal(err)
	}
	return installed
}

// modules returns the entry points that have types, such as "./core", and the files of these types.
func modules(exports map[string]any) map[string]string {
	types := map[string]string{}
	for name, target := range exports {
		if conditions, ok := target.(map[string]any); ok {
			types[name], _ = conditions["types"].(string)
		}
	}
	return types
}

// The npm package has each entry point, export, method and property of a release.
func TestClientExports(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) { compareClientExports(t, r, false) })
}

// The module for React loads only where React is installed.
func TestIntegrationClientExports(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) { compareClientExports(t, r, true) })
}

func compareClientExports(t *testing.T, r gatewaytest.Release, withReact bool) {
	node := redistest.Require(t, "node")
	_, exports := npmPackage(t, r.Dir(t))
	observe := func(root string) map[string]any {
		dir, has := npmPackage(t, root)
		project := t.TempDir()
		install(t, project, "herald-client", dir, strings.Clone)
		if withReact {
			link(t, project, "tests/e2e/node", "react")
		} else {
			delete(exports, "./react")
		}
		writeFile(t, filepath.Join(project, "exports.mjs"), readFile(t, "testdata/client/exports.mjs"))
		cmd := exec.CommandContext(t.Context(), node, "exports.mjs")
		for name := range modules(exports) {
			cmd.Args = append(cmd.Args, path.Join("herald-client", name))
		}
		cmd.Dir = project
		files := map[string]any{}
		for name, target := range has {
			if file, ok := target.(string); ok {
				files[name] = readFile(t, dir, file) != ""
			}
		}
		return map[string]any{"files": files, "modules": decode(string(output(t, cmd)))}
	}
	requireKept(t, r, "herald-client", observe(r.Dir(t)), observe(top))
}

var (
	// hiddenMember matches what makes TypeScript compare a class by its name, and no app can use.
	hiddenMember = regexp.MustCompile(`(?m)^\s*(#private;|protected .*;)$`)
	declaration  = regexp.MustCompile(`(?m)^export (?:declare )?(type|interface|class|function|const) (\w+)`)
	reexport     = regexp.MustCompile(`(?m)^export (?:type )?(?:\*|\{(.*)\}) from '(.+)\.js';`)
)

// declarations returns the kind of each name that a declaration file exports.
func declarations(t *testing.T, file string) map[string]string {
	t.Helper()
	text, kinds := readFile(t, file), map[string]string{}
	for _, m := range reexport.FindAllStringSubmatch(text, -1) {
		for name, kind := range declarations(t, filepath.Join(filepath.Dir(file), m[2]+".d.ts")) {
			if m[1] == "" || slices.Contains(word.FindAllString(m[1], -1), name) {
				kinds[name] = kind
			}
		}
	}
	for _, m := range declaration.FindAllStringSubmatch(text, -1) {
		kinds[m[2]] = m[1]
	}
	return kinds
}

// TypeScript that compiles with a release's types compiles with today's. The old inbox and React types
// import the client by the package's name, and so get today's client, as an app would pass it.
func TestClientTypes(t *testing.T) { lastRelease(t, compareClientTypes) }

func compareClientTypes(t *testing.T, r gatewaytest.Release) {
	node, project := redistest.Require(t, "node"), t.TempDir()
	old, exports := npmPackage(t, r.Dir(t))
	today, _ := npmPackage(t, top)
	for name, dir := range map[string]string{"released": old, "herald-client": today} {
		install(t, project, name, dir, func(text string) string { return hiddenMember.ReplaceAllString(text, "") })
	}
	link(t, project, "web/client", "@types")
	tsc := filepath.Join(link(t, project, "web/client", "typescript"), "bin/tsc")

	lines := []string{`import type {Keeps, Replaces} from './compatible.js';`}
	for entry, types := range modules(exports) {
		for name, kind := range declarations(t, filepath.Join(old, types)) {
			was, is := fmt.Sprintf("import(%q).%s", path.Join("released", entry), name), fmt.Sprintf("import(%q).%s", path.Join("herald-client", entry), name)
			if kind == "type" || kind == "interface" {
				lines = append(lines, fmt.Sprintf("true satisfies Keeps<%s, %s>;", was, is))
				continue
			}
			if name == "followTray" { // the old one takes the old client; see below
				continue
			}
			lines = append(lines, fmt.Sprintf("true satisfies Replaces<typeof %s, typeof %s>;", was, is))
			if kind == "class" && name != "Push" { // the old one takes the old client; see below
				lines = append(lines, fmt.Sprintf("(args: ConstructorParameters<typeof %s>): ConstructorParameters<typeof %s> => args;", was, is))
			}
		}
	}
	lines = append(lines, `import {Herald} from 'herald-client'; import {Push} from 'herald-client/push';`,
		`(options: ConstructorParameters<typeof import("released/push").Push>[1]) => new Push(new Herald<{text: string}>('/ws'), options);`)
	lines = append(lines, `import {followTray} from 'herald-client/push';`, `(): void => followTray(new Herald<{text: string}>('/ws'));`)
	writeFile(t, filepath.Join(project, "app.ts"), strings.Join(lines, "\n"))
	writeFile(t, filepath.Join(project, "compatible.ts"), readFile(t, "testdata/client/compatible.ts"))
	cmd := exec.CommandContext(t.Context(), node, tsc, "--noEmit", "--strict", "--skipLibCheck", "--target", "es2022", "--module", "esnext",
		"--moduleResolution", "bundler", "--lib", "es2022,dom", "app.ts")
	cmd.Dir = project
	if out, err := cmd.CombinedOutput(); err != nil {
		if len(out) == 0 {
			t.Fatalf("tsc: %v", err)
		}
		reportDifferences(t, r, typeErrors(string(out), lines)...)
	}
}

// typeError matches one error of tsc with its indented details.
var typeError = regexp.MustCompile(`(?m)^.+(\n .*)*`)

// typeErrors splits the output of tsc into its errors. Each begins with the line of app.ts that has caused it.
func typeErrors(out string, lines []string) []string {
	list := typeError.FindAllString(out, -1)
	for i, text := range list {
		var number int
		if _, err := fmt.Sscanf(text, "app.ts(%d,", &number); err == nil {
			list[i] = lines[number-1] + "\n" + text
		}
	}
	return list
}

// A break that excuses one error must not hide the next.
func TestEachTypeErrorIsADifferenceOfItsOwn(t *testing.T) {
	got := typeErrors("app.ts(2,6): error A\n  detail\napp.ts(1,6): error B\nerror C\n", []string{"one", "two"})
	want := []string{"two\napp.ts(2,6): error A\n  detail", "one\napp.ts(1,6): error B", "error C"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
