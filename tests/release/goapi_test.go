package release

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"

	"herald/internal/testing/gatewaytest"
)

// Programs that import the public packages still compile.
func TestGoAPI(t *testing.T) { lastRelease(t, compareGoAPI) }

// publicPackages are the packages that the manual shows. No other package's API is promised.
var publicPackages = []string{"./sdk", "./limiter", "./sessions", "./patterns/cache", "./patterns/lock", "./patterns/idempotent"}

func compareGoAPI(t *testing.T, r gatewaytest.Release) {
	args := append([]string{"-export", "-json=ImportPath,Export"}, publicPackages...)

	today := exec.Command("go", append([]string{"list"}, args...)...)
	today.Dir = top

	reportDifferences(t, r, incompatible(load(t, r.Go(t, "list", args...)), load(t, today))...)
}

// load reads the packages that go list -export has compiled.
func load(t *testing.T, list *exec.Cmd) (packages []*types.Package) {
	t.Helper()
	files := map[string]string{}
	from := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(files[path]) })
	for listed := json.NewDecoder(bytes.NewReader(output(t, list))); listed.More(); {
		var p struct{ ImportPath, Export string }
		if err := listed.Decode(&p); err != nil {
			t.Fatal(err)
		}
		files[p.ImportPath] = p.Export
		pkg, err := from.Import(p.ImportPath)
		if err != nil {
			t.Fatal(err)
		}
		packages = append(packages, pkg)
	}
	return packages
}

// incompatible returns the changes that break what the old packages offer.
func incompatible(old, today []*types.Package) (list []string) {
	for _, change := range apidiff.Changes(merge(old), merge(today)).Changes {
		if !change.Compatible {
			list = append(list, change.Message)
		}
	}
	return list
}

type sources map[string]string // by import path

func (s sources) Import(path string) (*types.Package, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", "package p\n"+s[path], 0)
	if err != nil {
		return nil, err
	}
	return (&types.Config{Importer: s, IgnoreFuncBodies: true}).Check(path, files, []*ast.File{file}, nil)
}

// api returns the package herald/p.
func (s sources) api(t *testing.T) []*types.Package {
	t.Helper()
	p, err := s.Import("herald/p")
	if err != nil {
		t.Fatal(err)
	}
	return []*types.Package{p}
}

func TestWhatBreaksTheGoAPI(t *testing.T) {
	const old = `
		type Options struct{ N int; Keys keys }
		type keys struct{ Prefix string }
		type Store interface{ Get(Options) error }
		type Cache[T any] struct{ v T }
		func (c *Cache[T]) Load(o Options) T { return c.v }
		func New[T any](s Store) *Cache[T] { return nil }
		const Limit = 10`
	const forwarding = `
		import q "herald/internal/q"
		type Options = q.Options
		type Store = q.Store
		type Cache[T any] = q.Cache[T]
		func New[T any](s Store) *Cache[T] { return q.New[T](s) }
		const Limit = q.Limit`
	for _, c := range []struct{ from, to, want string }{
		{"N int", "N, M int", ""},
		{"const Limit", "func More() {}; const Limit", ""},
		{"N int", "N int64", "changed from int to int64"},
		{"N int", "N int; f func()", "old is comparable, new is not"},
		{"Prefix string", "prefix string", "Prefix: removed"},
		{"error }", "error; Put() }", "Put: added"},
		{"Load(o Options)", "Load(o *Options)", "Load: changed"},
		{"= 10", "= 11", "value changed"},
	} {
		changed := strings.Replace(old, c.from, c.to, 1)
		for where, today := range map[string]sources{"in place": {"herald/p": changed}, "behind aliases": {"herald/p": forwarding, "herald/internal/q": changed}} {
			got := strings.Join(incompatible(sources{"herald/p": old}.api(t), today.api(t)), "\n")
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("%s, %s: got %q, want %q", c.to, where, got, c.want)
			}
		}
	}
}

// A program cannot name an internal type, but it can use the fields and methods of one that an option exposes.
func TestAnExposedInternalTypeMayMoveButNotShrink(t *testing.T) {
	const internal = `
		type Log struct{ Length int }
		func (*Log) Last() Event { return Event{} }
		type Event struct{ Why string }
		func (Event) Kept() bool { return true }
		type Pauser interface{ Pause(Event) }
		func New() *Log { return nil }`
	at := func(path, text string) sources {
		return sources{path: text, "herald/p": `import q "` + path + `"; type Options struct{ Past *q.Log; Pauser q.Pauser }`}
	}
	for _, c := range []struct{ from, to, want string }{
		{"Length int", "Length int", ""},
		{"Event", "Entry", ""},
		{"func New()", "func Open()", ""},
		{"Length int", "length int", "Length: removed"},
		{"Last()", "Newest()", "Last: removed"},
		{"Why string", "Why int", "Why: changed from string to int"},
		{"Kept()", "kept()", "Kept: removed"},
		{"Pause(Event)", "Pause(Event, int)", "Pause: changed"},
	} {
		for _, path := range []string{"herald/internal/q", "herald/internal/moved/q"} {
			today := at(path, strings.ReplaceAll(internal, c.from, c.to))
			got := strings.Join(incompatible(at("herald/internal/q", internal).api(t), today.api(t)), "\n")
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("%s in %s: got %q, want %q", c.to, path, got, c.want)
			}
		}
	}
}
