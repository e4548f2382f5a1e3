package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"strings"
	"testing"
)

// qualifiedError matches a sentinel error or an error type, and captures the name of its package.
var qualifiedError = regexp.MustCompile(`\b([a-z]\w*)\.(?:Err[A-Z]\w*|[A-Z]\w*Error)\b`)

// publicFile matches the files of the packages whose API is promised.
var publicFile = regexp.MustCompile(`^(sdk|limiter|sessions|patterns/(cache|lock|idempotent))/[^/]+$`)

// A program cannot import an internal package, so it could not pass such an error to errors.Is or errors.As.
func TestPublicCommentsPromiseNoInternalError(t *testing.T) {
	t.Parallel()

	internal := map[string]bool{}
	for _, f := range sources(t) {
		if strings.HasPrefix(f.Path, "internal/") {
			internal[path.Base(path.Dir(f.Path))] = true
		}
	}

	for _, f := range sources(t) {
		if !publicFile.MatchString(f.Path) {
			continue
		}

		for _, name := range promisedErrors(parseWithComments(t, f.Path, document(t, f.Path)), internal) {
			t.Errorf("a doc comment in %s names %s: export that error, and use the new name", f.Path, name)
		}
	}
}

func TestPromisedInternalErrorsAreFound(t *testing.T) {
	for source, want := range map[string]int{
		"// It fails with redisx.ErrUnavailable.\npackage p":                       1,
		"package p\n// It fails with a *redisx.OverloadError.\nfunc Get()":         1,
		"package p\ntype Receipt struct {\nErr error // redisx.ErrUnavailable\n}":  1,
		"package p\n// It fails with redisx.ErrUnavailable.\nfunc get()":           0,
		"package p\n// It fails with ErrUnavailable or auth.ErrScope.\nfunc Get()": 0,
	} {
		got := promisedErrors(parseWithComments(t, "p.go", source), map[string]bool{"redisx": true})
		if len(got) != want {
			t.Errorf("got %q, want %d for:\n%s", got, want, source)
		}
	}
}

// promisedErrors returns the errors of some packages that the package comment or that of an exported declaration
// names. It removes the other declarations from f.
func promisedErrors(f *ast.File, packages map[string]bool) (names []string) {
	ast.FileExports(f)

	for node := range ast.Preorder(f) {
		comment, ok := node.(*ast.CommentGroup)
		if !ok {
			continue
		}

		for _, match := range qualifiedError.FindAllStringSubmatch(comment.Text(), -1) {
			if packages[match[1]] {
				names = append(names, match[0])
			}
		}
	}

	return names
}

func parseWithComments(t *testing.T, name, source string) *ast.File {
	t.Helper()

	parsed, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	return parsed
}
