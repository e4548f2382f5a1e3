package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// notOffered tells a program's author what tests/release does not guard.
const notOffered = "Fields and methods that internal types gain after release 0.7.0 are not offered to programs."

var notPublic = regexp.MustCompile(`^(internal|tests|examples|scripts)/`)

// publicPackages returns the files of the packages that other modules can import, by directory.
func publicPackages(t *testing.T) map[string][]*ast.File {
	t.Helper()

	byDir := map[string][]*ast.File{}
	for _, f := range sources(t) {
		if notPublic.MatchString(f.Path) {
			continue
		}

		parsed := parseWithComments(t, f.Path, document(t, f.Path))
		if parsed.Name.Name != "main" {
			dir := path.Dir(f.Path)
			byDir[dir] = append(byDir[dir], parsed)
		}
	}

	return byDir
}

func parseWithComments(t *testing.T, name, source string) *ast.File {
	t.Helper()

	parsed, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	return parsed
}

func TestPackagesWithInternalTypesSayOnceWhatIsOffered(t *testing.T) {
	t.Parallel()

	for dir, files := range publicPackages(t) {
		if !saysWhatIsOffered(files...) {
			t.Errorf("%s: if its API names an internal type, its package comment, and no other, must say: %s", dir, notOffered)
		}
	}
}

func TestUnmarkedSignaturesAreFound(t *testing.T) {
	const header = "package p\nimport \"herald/internal/store/inbox\"\n"
	const sentence = "// " + notOffered + "\n"

	for declaration, internal := range map[string]bool{
		"func Open() *inbox.Boxes":                               true,
		"func (*Broker) Keep(inbox.Options)":                     true,
		"type Options struct{ Boxes *inbox.Boxes }":              true,
		"type Page = inbox.Page":                                 true,
		"type (Page = inbox.Page)":                               true,
		"var Default inbox.Page":                                 true,
		"func Open() { inbox.New() }":                            false,
		"func (*broker) Keep(inbox.Options)":                     false,
		"type Options struct{ boxes *inbox.Boxes; ID time.Day }": false,
		"const MaxPage = inbox.MaxPage":                          false,
	} {
		for start, want := range map[string]bool{
			header:                       !internal,
			sentence + header:            true,
			header + sentence:            false,
			sentence + header + sentence: false,
		} {
			source := start + declaration

			if got := saysWhatIsOffered(parseWithComments(t, "p.go", source)); got != want {
				t.Errorf("got %t for:\n%s", got, source)
			}
		}
	}
}

// saysWhatIsOffered reports whether a package has notOffered once, in its package comment, or neither has nor needs it.
func saysWhatIsOffered(files ...*ast.File) bool {
	var inPackageComment, total int
	for _, f := range files {
		inPackageComment += countNotOffered(f.Doc)
		for _, comment := range f.Comments {
			total += countNotOffered(comment)
		}
	}

	if total == 0 {
		return !slices.ContainsFunc(files, exposesInternalType)
	}

	return total == 1 && inPackageComment == 1
}

func countNotOffered(comment *ast.CommentGroup) int {
	text := strings.Join(strings.Fields(comment.Text()), " ")

	return strings.Count(text, notOffered)
}

// exposesInternalType reports whether an exported declaration names an internal type. It removes the others from f.
func exposesInternalType(f *ast.File) bool {
	internal := internalImports(f)
	ast.FileExports(f)

	return slices.ContainsFunc(f.Decls, func(declaration ast.Decl) bool {
		return usesPackage(signaturesOf(declaration), internal)
	})
}

// internalImports returns the names that internal packages have in a file.
func internalImports(f *ast.File) (names []string) {
	for _, spec := range f.Imports {
		importPath := strings.Trim(spec.Path.Value, `"`)

		switch {
		case !strings.HasPrefix(importPath, module+"internal/"):
		case spec.Name != nil:
			names = append(names, spec.Name.Name)
		default:
			names = append(names, path.Base(importPath))
		}
	}

	return names
}

// signaturesOf returns the types that a declaration writes out.
func signaturesOf(declaration ast.Decl) (signatures []ast.Expr) {
	switch d := declaration.(type) {
	case *ast.FuncDecl:
		if d.Recv != nil && !hasExportedName(d.Recv.List[0].Type) {
			return nil
		}

		return []ast.Expr{d.Type}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			if typeSpec, ok := spec.(*ast.TypeSpec); ok {
				signatures = append(signatures, typeSpec.Type)
			}
			if value, ok := spec.(*ast.ValueSpec); ok && value.Type != nil {
				signatures = append(signatures, value.Type)
			}
		}

		return signatures
	}

	return nil
}

func hasExportedName(receiver ast.Expr) bool {
	for node := range ast.Preorder(receiver) {
		if name, ok := node.(*ast.Ident); ok {
			return name.IsExported()
		}
	}

	return false
}

func usesPackage(expressions []ast.Expr, packages []string) bool {
	for _, expression := range expressions {
		for node := range ast.Preorder(expression) {
			selector, ok := node.(*ast.SelectorExpr)
			if !ok {
				continue
			}

			if name, ok := selector.X.(*ast.Ident); ok && slices.Contains(packages, name.Name) {
				return true
			}
		}
	}

	return false
}
