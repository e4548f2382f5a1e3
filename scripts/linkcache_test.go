package scripts

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/testing/redistest"
)

// linking builds a program with linkcache.sh and a cache of its own.
type linking struct {
	t          *testing.T
	dir, cache string
}

func newLinking(t *testing.T) linking {
	redistest.Require(t, "go")
	l := linking{t, t.TempDir(), t.TempDir()}
	write(t, l.dir, "go.mod", "module m\n\ngo 1.26\n")
	write(t, l.dir, "tool.sh", `case "$*" in */link\ -o*) echo linked >&2 ;; esac; exec "$@"`)
	return l
}

// run builds and runs a program that prints a word, and reports whether the linker ran.
func (l linking) run(word string, flags ...string) (printed string, linked bool) {
	l.t.Helper()
	script, err := filepath.Abs("linkcache.sh")
	if err != nil {
		l.t.Fatal(err)
	}
	write(l.t, l.dir, "main.go", "package main\nvar word = \""+word+"\"\nfunc main() { print(word) }\n")
	program := filepath.Join(l.t.TempDir(), "m")
	toolexec := "-toolexec=env 'XDG_CACHE_HOME=" + l.cache + "' '" + script + "' sh '" + l.dir + "/tool.sh'"
	build := exec.CommandContext(l.t.Context(), "go", append([]string{"build", "-o", program, toolexec}, flags...)...)
	build.Dir = l.dir
	log, err := build.CombinedOutput()
	if err != nil {
		l.t.Fatalf("%v\n%s", err, log)
	}
	out, err := exec.CommandContext(l.t.Context(), program).CombinedOutput()
	if err != nil {
		l.t.Fatalf("%v\n%s", err, out)
	}
	return string(out), strings.Contains(string(log), "linked")
}

func TestAProgramIsLinkedAgainOnlyAfterAChange(t *testing.T) {
	t.Parallel()
	l := newLinking(t)
	for _, step := range []struct {
		name, word string
		flags      []string
		want       string
		links      bool
	}{
		{"the first build", "one", nil, "one", true},
		{"no change", "one", nil, "one", false},
		{"other source", "two", nil, "two", true},
		{"other flags", "two", []string{"-ldflags=-buildid=mine -X main.word=three"}, "three", true},
		{"other flags with the same build ID", "two", []string{"-ldflags=-buildid=mine -X main.word=four"}, "four", true},
		{"the first source again", "one", nil, "one", false},
	} {
		if got, linked := l.run(step.word, step.flags...); got != step.want || linked != step.links {
			t.Errorf("%s: the program prints %q, and linked is %t", step.name, got, linked)
		}
	}
}

func TestTheCacheOfProgramsIsBounded(t *testing.T) {
	t.Parallel()
	l := newLinking(t)
	kept := filepath.Join(l.cache, "herald", "linked")
	for i := range 200 {
		write(t, kept, strings.Repeat("x", i+1), "")
	}
	l.run("one")
	if files, err := os.ReadDir(kept); err != nil || len(files) != 150 {
		t.Errorf("%d files are kept (%v)", len(files), err)
	}
	if _, linked := l.run("one"); linked {
		t.Error("the newest program was not kept")
	}
}

func TestABuildSucceedsWithoutACacheOfPrograms(t *testing.T) {
	t.Parallel()
	l := newLinking(t)
	write(t, l.cache, "herald", "a file in place of the directory")
	if got, _ := l.run("one"); got != "one" {
		t.Errorf("the program prints %q", got)
	}
}

// A crash can leave a file empty, and a shell would run that as a test that passes.
func TestAnEmptyProgramInTheCacheIsLinkedAgain(t *testing.T) {
	t.Parallel()
	l := newLinking(t)
	l.run("one")
	kept, _ := filepath.Glob(filepath.Join(l.cache, "herald", "linked", "*"))
	if len(kept) != 1 {
		t.Fatalf("the cache has %q", kept)
	}
	if err := os.Truncate(kept[0], 0); err != nil {
		t.Fatal(err)
	}
	if got, linked := l.run("one"); got != "one" || !linked {
		t.Errorf("the program prints %q, and linked is %t", got, linked)
	}
}
