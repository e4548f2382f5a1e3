package rules

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// declaration is a kind of thing that only some places may declare.
type declaration string

const (
	aRoute      declaration = "a route or its handler"
	aMetric     declaration = "a metric"
	anEraseStep declaration = "an erase step"
)

// homes lists the folders and files that may have each declaration. internal/server/admin is the operators' listener,
// which is no part of the API. The other files of server only mount routes.
var homes = map[declaration][]string{
	aRoute:      {"internal/server/api/", "internal/server/routes.go", "internal/server/admin/", "internal/server/mount.go", "internal/server/request.go", "internal/server/bodylimit.go"},
	aMetric:     {"internal/server/api/", "internal/server/admin/"},
	anEraseStep: {"internal/server/api/"},
}

func TestRoutesAreDeclaredInTwoPlaces(t *testing.T) {
	seen := map[declaration]bool{}
	for _, f := range sources(t) {
		if slices.Contains([]string{"loadtest", "sdk", "internal/testing"}, f.Package()) { // clients and mocks
			continue
		}
		for _, d := range f.Declares {
			seen[d] = true
			if !slices.ContainsFunc(homes[d], func(home string) bool { return strings.HasPrefix(f.Path, home) }) {
				t.Errorf("%s declares %s, which belongs in %s", f.Path, d, homes[d][0])
			}
		}
	}
	if len(seen) != len(homes) {
		t.Errorf("found only %v", seen)
	}
}

// addsRoute matches the functions that add a route without a module: the server's, net/http's and Fiber's.
var addsRoute = regexp.MustCompile(`^on$|\.HandleFunc$|\bmux\.Handle$|\bapp\.(Get|Post|Put|Patch|Delete|Add|All)$`)

// declarations returns what a file declares. local has the paths of its imports, by name.
func declarations(f *ast.File, local map[string]string) (found []declaration) {
	ofModule := func(e ast.Expr) string {
		if sel, ok := e.(*ast.SelectorExpr); ok {
			if x, ok := sel.X.(*ast.Ident); ok && local[x.Name] == module+"internal/server/api/module" {
				return sel.Sel.Name
			}
		}
		return ""
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			if addsRoute.MatchString(types.ExprString(n.Fun)) {
				found = append(found, aRoute)
			}
		case *ast.SelectorExpr:
			switch ofModule(n) {
			case "Route", "Handler", "Request":
				found = append(found, aRoute)
			case "NewMetric":
				found = append(found, aMetric)
			}
		case *ast.CompositeLit:
			for _, e := range n.Elts {
				if field, ok := e.(*ast.KeyValueExpr); ok {
					if key, ok := field.Key.(*ast.Ident); ok && key.Name == "Erase" {
						found = append(found, anEraseStep)
					}
				}
			}
		case *ast.AssignStmt:
			for _, e := range n.Lhs {
				if field, ok := e.(*ast.SelectorExpr); ok && field.Sel.Name == "Erase" {
					found = append(found, anEraseStep)
				}
			}
		}
		return true
	})
	slices.Sort(found)
	return slices.Compact(found)
}

func TestDeclarationsAreFound(t *testing.T) {
	for src, want := range map[string][]declaration{
		`var r = on("GET /users/:user", nil)`:     {aRoute},
		`var r = m.Route{Pattern: pattern}`:       {aRoute},
		`func handle(m.Request) {}`:               {aRoute},
		`var n = m.NewMetric("n_total", "Help.")`: {aMetric},
		`var x = m.Module{Erase: erase}`:          {anEraseStep},
		`func f(x m.Module) { x.Erase = erase }`:  {anEraseStep},
		`var x = m.Module{Run: run}`:              nil,
		`var r = s.app.Get("/path", handle)`:      {aRoute},
		`var span = start("POST /notify")`:        nil,
	} {
		f, err := parseFile("a/b.go", "b.go", `package p; import m "herald/internal/server/api/module"; `+src)
		if err != nil || !slices.Equal(f.Declares, want) {
			t.Errorf("%s declares %q, want %q (%v)", src, f.Declares, want, err)
		}
	}
}
