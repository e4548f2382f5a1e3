package sdk_test

import (
	"cmp"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// goEntries reads what go doc shows of a package. It leaves out the methods of types other than Client and
// LiveWriter, which only implement standard interfaces.
func goEntries(dir string) []entry {
	positions := token.NewFileSet()

	var files []*ast.File
	for _, name := range must(filepath.Glob(dir + "/*.go")) {
		files = append(files, must(parser.ParseFile(positions, name, nil, parser.ParseComments)))
	}

	pkg := must(doc.NewFromFiles(positions, files, "herald/sdk"))
	entries := []entry{{Name: "Overview", Doc: goMarkdown(pkg.Doc)}}
	functions := slices.Clone(pkg.Funcs)

	for _, declared := range pkg.Types {
		entries = append(entries, goType(declared))

		functions = append(functions, declared.Funcs...)
		if declared.Name == "Client" {
			functions = append(functions, declared.Methods...)
		}
	}

	for _, function := range functions {
		entries = append(entries, goFunction(function, pkg, positions))
	}

	return entries
}

func goType(declared *doc.Type) entry {
	e := entry{Name: declared.Name, Doc: goMarkdown(declared.Doc)}
	definition := declared.Decl.Specs[0].(*ast.TypeSpec).Type

	structure, ok := definition.(*ast.StructType)
	if !ok {
		e.Definition = "type " + e.Name + " " + types.ExprString(definition)
		return e
	}

	for _, field := range structure.Fields.List {
		fieldType := types.ExprString(field.Type)
		name := cmp.Or(namesOf(field), fieldType) // an embedded field has its type's name

		e.Fields = append(e.Fields, member{Name: name, Type: fieldType, Doc: goMarkdown(field.Doc.Text())})
	}

	if e.Name == "LiveWriter" {
		for _, method := range slices.Backward(declared.Methods) { // Write before Close
			e.Methods = append(e.Methods, member{Name: method.Name, Type: types.ExprString(method.Decl.Type), Doc: goMarkdown(method.Doc)})
		}
	}

	return e
}

func goFunction(function *doc.Func, pkg *doc.Package, positions *token.FileSet) entry {
	s := &signature{Start: "func " + function.Name + "("}
	if function.Recv != "" {
		s.Start = "func (c " + function.Recv + ") " + function.Name + "("
	}

	for _, field := range function.Decl.Type.Params.List {
		s.Parameters = append(s.Parameters, namesOf(field)+" "+types.ExprString(field.Type))
	}

	var results []string
	for _, field := range function.Decl.Type.Results.List {
		results = append(results, types.ExprString(field.Type))
	}

	s.End = ") " + results[0]
	if len(results) > 1 {
		s.End = ") (" + strings.Join(results, ", ") + ")"
	}

	e := entry{Name: function.Name, Doc: goMarkdown(function.Doc), Signature: s}

	for _, name := range identifier.FindAllString(types.ExprString(function.Decl.Type), -1) {
		isDeclared := slices.ContainsFunc(pkg.Types, func(declared *doc.Type) bool { return declared.Name == name })
		if isDeclared && !slices.Contains(e.Types, name) {
			e.Types = append(e.Types, name)
		}
	}

	if len(function.Examples) > 0 {
		e.Example = bodyText(function.Examples[0].Code, positions)
	}

	return e
}

func namesOf(field *ast.Field) string {
	var names []string
	for _, name := range field.Names {
		names = append(names, name.Name)
	}

	return strings.Join(names, ", ")
}

// bodyText returns the source between a block's braces, with one tab less on each line.
func bodyText(block ast.Node, positions *token.FileSet) string {
	start := positions.Position(block.Pos())
	end := positions.Position(block.End())
	source := must(os.ReadFile(start.Filename))[start.Offset+1 : end.Offset-1]

	return strings.TrimSpace(strings.ReplaceAll(string(source), "\n\t", "\n"))
}

var (
	// goCode matches a string, a doc link, a variable of the environment, or a call.
	goCode  = regexp.MustCompile(`"[^"]*"|\[\*?[\w.]+\]|\b[A-Z]+(?:_[A-Z]+)+\b|sdk\.\w+\(.*?\)`)
	docLink = regexp.MustCompile(`^\[\*?(?:Client\.)?(.*)\]$`)

	// Only a parameter's name starts a sentence in lower case.
	parameter = regexp.MustCompile(`(\n\n|\.\s)([a-z]\w*)(\sis\s)`)
)

// goMarkdown puts the code in a doc comment into backticks.
func goMarkdown(comment string) string {
	text := goCode.ReplaceAllStringFunc(strings.TrimSpace(comment), func(code string) string {
		return "`" + docLink.ReplaceAllString(code, "$1") + "`"
	})
	text = parameter.ReplaceAllString(text, "$1`$2`$3")

	return strings.ReplaceAll(text, "\n# ", "\n#### ")
}
