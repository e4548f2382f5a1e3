package release

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/openapi"
)

// Today's OpenAPI description has everything that a release's has, and tests/e2e holds the gateway to
// it. That covers the statuses, error codes and optional fields that no scene provokes.
func TestOpenAPI(t *testing.T) { lastRelease(t, compareOpenAPI) }

func compareOpenAPI(t *testing.T, r gatewaytest.Release) {
	old := promises(loadOpenAPI(t, filepath.Join(r.Dir(t), "docs/openapi.yaml")))
	today := promises(loadOpenAPI(t, filepath.Join(top, "docs/openapi.yaml")))

	requireKept(t, r, "docs/openapi.yaml", set(old...), set(today...))
}

func loadOpenAPI(t *testing.T, file string) *openapi.Document {
	t.Helper()
	d, err := openapi.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// operations returns the requests and webhooks of a description, by method and path.
func operations(d *openapi.Document) map[string]openapi.Node {
	all := map[string]openapi.Node{}
	for _, section := range []string{"paths", "webhooks"} {
		for _, path := range d.Root.Child(section).Names() {
			for _, method := range d.Root.Child(section, path).Names() {
				if o := d.Root.Child(section, path, method); o.Child("operationId").Value != nil {
					all[strings.ToUpper(method)+" "+path] = o
				}
			}
		}
	}
	return all
}

// promises lists what clients may rely on, one line each.
func promises(d *openapi.Document) (list []string) {
	content := func(at string, n openapi.Node, fromClient bool) {
		for _, media := range n.Child("content").Names() {
			list = append(list, schemaPromises(d, at+" "+media+" ", n.Child("content", media, "schema"), fromClient)...)
		}
	}
	for name, o := range operations(d) {
		list = append(list, name+" is "+o.Child("operationId").Text()) // generated clients name their methods so
		for i, tag := range o.Child("tags").Elements() {
			list = append(list, fmt.Sprintf("%s has the tag %s in place %d", name, tag.Text(), i+1)) // and their classes after the first
		}
		for _, p := range o.Child("parameters").Elements() {
			list = append(list, fmt.Sprintf("%s takes %s in the %s", name, p.Child("name").Text(), p.Child("in").Text()))
		}
		content(name+" body", o.Child("requestBody"), strings.Contains(name, "/"))
		for _, status := range o.Child("responses").Names() {
			response := o.Child("responses", status)
			for _, header := range append(response.Child("headers").Names(), "") {
				list = append(list, name+" "+status+" "+header)
			}
			content(name+" "+status, response, false)
		}
	}
	return append(list, schemaPromises(d, "frame ", d.Root.Child("components", "schemas", "Frame"), false)...)
}

func schemaPromises(d *openapi.Document, at string, schema openapi.Node, fromClient bool) (list []string) {
	if schema.Value == nil || strings.Count(at, ".") > 8 { // a schema may refer to itself
		return nil
	}
	values := func(keyword string) []openapi.Node {
		if n := schema.Child(keyword); n.Value != nil && n.Elements() == nil {
			return []openapi.Node{n}
		}
		return schema.Child(keyword).Elements()
	}
	if kind := schema.Child("properties", "type", "const").Text(); kind != "" {
		at += "(" + kind + ")"
	}
	for _, v := range slices.Concat(values("type"), values("enum"), values("const")) {
		list = append(list, fmt.Sprint(at, " may be ", v.Value))
	}
	required := map[string]bool{}
	for _, name := range values("required") {
		required[name.Text()] = true
	}
	for _, name := range schema.Child("properties").Names() {
		list = append(list, at+"."+name)
		if fromClient && !required[name] {
			list = append(list, at+"."+name+" may be left out")
		} else if !fromClient && required[name] {
			list = append(list, at+"."+name+" is always there")
		}
		list = append(list, schemaPromises(d, at+"."+name, schema.Child("properties", name), fromClient)...)
	}
	parts := slices.Concat(values("oneOf"), values("anyOf"), values("allOf"))
	if reference := schema.Child("$ref").Text(); reference != "" {
		parts = append(parts, d.Find(reference))
	}
	for _, part := range parts {
		list = append(list, schemaPromises(d, at, part, fromClient)...)
	}
	return append(list, schemaPromises(d, at+"[]", schema.Child("items"), fromClient)...)
}
