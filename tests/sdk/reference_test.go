package sdk_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// Each SDK has a page in docs/reference, which is generated from its doc comments. A reader for each language turns
// the source into entries, and referencepage_test.go lays them out.

var update = flag.Bool("update", false, "write the SDKs' pages in docs/reference")

// An entry is a method, a function or a type. Its texts are Markdown.
type entry struct {
	Name string
	Doc  string

	Signature  *signature // nil for a type
	Parameters []member
	Result     *member  // nil if nothing is returned, or if Doc describes it
	Types      []string // that the signature names, if no table links to them
	Example    string

	Definition string // of a type without fields
	Fields     []member
	Methods    []member // of another type than the client
}

// A signature is in parts, so that a long one can have a line for each parameter.
type signature struct {
	Start      string
	Parameters []string
	End        string
}

// A member is a parameter, a field, a method or a result.
type member struct{ Name, Type, Doc string }

// A reference is the page of one SDK.
type reference struct {
	page         string
	source       string
	test         string
	fence        string
	indent       string
	introduction string
	aboutTypes   string
}

var typeScriptReference = reference{
	page:   "reference/sdk-typescript",
	source: "web/client/src/server",
	test:   "TestIntegrationTypeScriptReferenceIsCurrent",
	fence:  "ts",
	indent: "  ",
	introduction: `# TypeScript SDK reference

This page describes every method and type of Herald's backend SDK for TypeScript and JavaScript. To
get started, [install the npm package](../install.md#install-the-npm-package) and read
[the SDK guide](../backend.md).

~~~ts
import {
  Herald, HeraldError, userToken, verifyWebhook,
} from 'herald-client/server';
~~~

In the examples, ~herald~ is a [client](#herald). The last argument of every method can have a
~signal~ that [cancels the call](#calloptions). Methods that return an ~AsyncGenerator~ fetch
further pages as you loop with ~for await~.`,
	aboutTypes: "You can import these types from `herald-client/server`. A question mark marks an optional field.",
}

var pythonReference = reference{
	page:   "reference/sdk-python",
	source: "sdk/python",
	test:   "TestPythonReferenceIsCurrent",
	fence:  "python",
	indent: "    ",
	introduction: `# Python SDK reference

This page describes every method and type of Herald's SDK for Python. To get started,
[install the package](../install.md#install-the-python-package) and read
[the SDK guide](../backend.md).

~~~python
from herald_sdk import Herald, HeraldError, user_token, verify_webhook
~~~

In the examples, ~herald~ is a [client](#herald). Calls block, so use ~asyncio.to_thread~ in async
code. Methods that return an ~Iterator~ fetch further pages as you loop.`,
	aboutTypes: "You can import these types from `herald_sdk.schema`. Those with fields are a `TypedDict`, so you " +
		"pass and receive ordinary dictionaries. A question mark marks a key that can be absent.",
}

var goReference = reference{
	page:   "reference/sdk-go",
	source: "sdk",
	test:   "TestGoReferenceIsCurrent",
	fence:  "go",
	indent: "\t",
	introduction: `# Go SDK reference

This page describes every method and type of Herald's SDK for Go. To get started,
[install the module](../install.md#install-the-go-module) and read [the SDK guide](../backend.md).

~~~go
import "herald/sdk"
~~~

In the examples, ~herald~ is a [client](#new) and ~ctx~ is a context. Canceling the context ends a
call. Wherever a method takes a ~userID~, pass the user's ID in your app.`,
	aboutTypes: "A field that isn't set has its zero value.",
}

var references = []reference{typeScriptReference, pythonReference, goReference}

func TestIntegrationTypeScriptReferenceIsCurrent(t *testing.T) {
	t.Parallel()

	installed(t, "../../site/node_modules/typedoc")
	typeScriptReference.check(t, entriesFrom(t, redistest.Require(t, "node"), "describe-typescript.js"))
}

func TestPythonReferenceIsCurrent(t *testing.T) {
	t.Parallel()

	pythonReference.check(t, entriesFrom(t, python(t), "describe_python.py"))
}

func TestGoReferenceIsCurrent(t *testing.T) {
	t.Parallel()

	goReference.check(t, goEntries("../../sdk"))
}

// entriesFrom runs a script of site/.
func entriesFrom(t *testing.T, interpreter, script string) []entry {
	t.Helper()

	site := &project{t: t, dir: "../../site"}

	return convert[[]entry](json.RawMessage(site.run(interpreter, script)))
}

// check fails if an entry lacks a description, or if the page differs from the entries.
func (r reference) check(t *testing.T, entries []entry) {
	t.Helper()

	for _, fault := range faultsOf(entries) {
		t.Errorf("%s: %s", r.source, fault)
	}

	want := r.render(entries)
	if *update {
		if err := os.WriteFile("../../docs/"+r.page+".md", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	if page(r.page) != want {
		t.Errorf("docs/%s.md is out of date: run %s", r.page, r.command())
	}
}

func (r reference) command() string { return "go test ./tests/sdk -run " + r.test + " -update" }

// faultsOf returns what would be missing from a page.
func faultsOf(entries []entry) (faults []string) {
	for _, e := range entries {
		if e.Doc == "" {
			faults = append(faults, e.Name+" has no description")
		}

		if e.Result != nil && e.Result.Doc == "" {
			faults = append(faults, e.Name+" does not say what it returns")
		}

		if e.Signature != nil && !hasSection(e) {
			faults = append(faults, e.Name+" is in none of the sections in tests/sdk/referencepage_test.go")
		}

		for _, m := range slices.Concat(e.Parameters, e.Fields, e.Methods) {
			if m.Doc == "" {
				faults = append(faults, fmt.Sprintf("%s does not describe %s", e.Name, m.Name))
			}
		}
	}

	return faults
}

func TestMissingDescriptionsAreFound(t *testing.T) {
	for want, e := range map[string]entry{
		"":                                     {Name: "notify_batch", Doc: "Sends.", Signature: &signature{}},
		"Group has no description":             {Name: "Group"},
		"Group does not describe key":          {Name: "Group", Doc: "A group.", Fields: []member{{Name: "key"}}},
		"mute does not describe about":         {Name: "mute", Doc: "Mutes.", Parameters: []member{{Name: "about"}}},
		"notify does not say what it returns":  {Name: "notify", Doc: "Sends.", Result: &member{Type: "Receipt"}},
		"newMethod is in none of the sections": {Name: "newMethod", Doc: "Works.", Signature: &signature{}},
	} {
		got := strings.Join(faultsOf([]entry{e}), "\n")

		got, _, _ = strings.Cut(got, " in tests/")
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

var exampleInReference = regexp.MustCompile("(?s)" + regexp.QuoteMeta(exampleLabel) + "\n\n```.*?\n```\n")

// TestExamplesOfTheReferences runs the examples of the doc comments as TestGuides runs those of the guides.
func TestExamplesOfTheReferences(t *testing.T) {
	t.Parallel()

	runInEveryLanguage(t, func(p guideProgram, t *testing.T) string {
		i := slices.IndexFunc(references, func(r reference) bool { return r.fence == p.fence })
		examples := strings.Join(exampleInReference.FindAllString(page(references[i].page), -1), "")

		blocks := gatewaytest.CodeBlocks(examples, p.fence)
		if len(blocks) < 15 {
			t.Fatalf("the page has only %d examples", len(blocks))
		}

		source := p.head
		for n, code := range blocks {
			if p.fence == "go" { // an Example function returns nothing
				code = "func() {\n" + code + "}()\nreturn nil\n"
			}

			source += fmt.Sprintf(p.each, fmt.Sprint("example ", n+1), "  "+strings.ReplaceAll(code, "\n", "\n  "))
		}

		return source + p.tail
	})
}
