package rules

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
)

const (
	hiddenStep     = "the condition does not use this call or assignment: give it its own line"
	mixedOperators = "&& and || are mixed: add parentheses"
	manyValues     = "three or more values are assigned at once: assign one per line"
)

func TestNewFilesArePlainGo(t *testing.T) {
	exempt := strings.Split(document(t, "scripts/lint/exempt-go.txt"), "\n")

	err := fs.WalkDir(os.DirFS(top), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		if entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == ".git") {
			return fs.SkipDir
		}

		if !strings.HasSuffix(path, ".go") || slices.Contains(exempt, path) {
			return nil
		}

		for _, finding := range denseConstructs(t, path, document(t, path)) {
			t.Error(finding)
		}

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestDenseConstructsAreFound(t *testing.T) {
	for statement, want := range map[string]string{
		"if record(); ok {}":                    hiddenStep,
		"if x := f(); ok {}":                    hiddenStep,
		"if x := f(); other.x {}":               hiddenStep,
		"if g.last = 0; g.left() == 0 {}":       hiddenStep,
		"if n++; ok {}":                         hiddenStep,
		"if ok {} else if c <- 1; done {}":      hiddenStep,
		"if n, err := f(); err != nil {}":       "",
		"if g.n++; g.n > 1 {}":                  "",
		"if r := f(); r.header.Get(k) != v {} ": "",
		"_ = a && b || c":                       mixedOperators,
		"_ = a || b && c":                       mixedOperators,
		"_ = (a && b) || c":                     "",
		"_ = a && (b || c) && d":                "",
		"a, b, c := 1, 2, 3":                    manyValues,
		"var a, b, c = 1, 2, 3":                 manyValues,
		"a, b = b, a":                           "",
		"before, after, found := cut()":         "",
	} {
		findings := denseConstructs(t, "a.go", "package p; func f() { "+statement+" }")

		_, got, _ := strings.Cut(strings.Join(findings, "\n"), ": ")
		if got != want {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
}

// denseConstructs returns "file:line:column: advice" for each construct that plain Go avoids.
func denseConstructs(t *testing.T, name, source string) (findings []string) {
	t.Helper()

	files := token.NewFileSet()
	parsed, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	for node := range ast.Preorder(parsed) {
		if advice := adviceFor(node); advice != "" {
			findings = append(findings, fmt.Sprintf("%s: %s", files.Position(node.Pos()), advice))
		}
	}

	return findings
}

func adviceFor(node ast.Node) string {
	switch node := node.(type) {
	case *ast.IfStmt:
		if node.Init != nil && !usesAny(node.Cond, assigned(node.Init)) {
			return hiddenStep
		}
	case *ast.BinaryExpr:
		if node.Op == token.LOR && (isAnd(node.X) || isAnd(node.Y)) {
			return mixedOperators
		}
	case *ast.AssignStmt:
		if len(node.Rhs) >= 3 {
			return manyValues
		}
	case *ast.ValueSpec:
		if len(node.Values) >= 3 {
			return manyValues
		}
	}

	return ""
}

func isAnd(expr ast.Expr) bool {
	binary, ok := expr.(*ast.BinaryExpr)
	return ok && binary.Op == token.LAND
}

// assigned returns what a statement assigns to, as source text.
func assigned(statement ast.Stmt) (targets []string) {
	switch statement := statement.(type) {
	case *ast.AssignStmt:
		for _, target := range statement.Lhs {
			targets = append(targets, types.ExprString(target))
		}
	case *ast.IncDecStmt:
		targets = append(targets, types.ExprString(statement.X))
	}

	return targets
}

func usesAny(condition ast.Expr, targets []string) bool {
	fields := map[ast.Node]bool{} // the x of other.x is not the variable x

	for node := range ast.Preorder(condition) {
		if selector, ok := node.(*ast.SelectorExpr); ok {
			fields[selector.Sel] = true
		}

		expr, ok := node.(ast.Expr)
		if ok && !fields[node] && slices.Contains(targets, types.ExprString(expr)) {
			return true
		}
	}

	return false
}
