package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// lockOrderFile has the lock order as the last section of its package comment.
const lockOrderFile = "hub/doc.go"

// Every mutex of the lock order exists.
func TestLockOrderNamesMutexes(t *testing.T) {
	_, order, _ := strings.Cut(document(t, lockOrderFile), "\n// # Lock order\n")
	named := regexp.MustCompile(`(\w+)\.(\w+)`).FindAllStringSubmatch(order, -1)
	if len(named) < 2 {
		t.Fatalf("the lock order of %s names %d mutexes", lockOrderFile, len(named))
	}
	mutexes := map[string]bool{}
	eachFile(t, func(f *ast.File) {
		ast.Inspect(f, func(n ast.Node) bool {
			spec, ok := n.(*ast.TypeSpec)
			if !ok {
				return true
			}
			if s, ok := spec.Type.(*ast.StructType); ok {
				for _, field := range s.Fields.List {
					if sel, ok := field.Type.(*ast.SelectorExpr); ok && strings.HasSuffix(sel.Sel.Name, "Mutex") {
						for _, name := range field.Names {
							mutexes[spec.Name.Name+"."+name.Name] = true
						}
					}
				}
			}
			return true
		})
	})
	for _, m := range named {
		if name := m[1] + "." + m[2]; !mutexes[name] {
			t.Errorf("%s: the lock order names %s, which is no mutex of the code", lockOrderFile, name)
		}
	}
}

// eachFile visits the files of the program, without the load generator and test helpers.
func eachFile(t *testing.T, visit func(*ast.File)) {
	t.Helper()
	for _, f := range sources(t) {
		if p := f.Package(); p == "loadtest" || strings.HasPrefix(p, "internal/testing") || p == "scripts" {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), filepath.Join(top, f.Path), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		visit(parsed)
	}
}
