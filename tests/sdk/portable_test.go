package sdk_test

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const (
	portableFile    = "../../docs/openapi-portable.yaml"
	portableCommand = "go test ./tests/sdk -run PortableDescriptionIsCurrent -update"
)

func TestPortableDescriptionIsCurrent(t *testing.T) {
	t.Parallel()

	want := portableDescription(must(os.ReadFile("../../docs/openapi.yaml")))
	if *update {
		if err := os.WriteFile(portableFile, want, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	if !bytes.Equal(must(os.ReadFile(portableFile)), want) {
		t.Errorf("docs/openapi-portable.yaml is out of date: run %s", portableCommand)
	}
}

// portableDescription rewrites the forms that common generators reject. docs/other-languages.md lists the changes.
func portableDescription(source []byte) []byte {
	root := parseYAML(source)
	renamed := renameComponents(field(root, "components"))

	schemas := field(field(root, "components"), "schemas")
	nameProperty(schemas, "GroupEvent", "actor", "GroupEventActor")
	nameProperty(schemas, "Email", "readers", "EmailReaders")

	eachMapping(root, func(m *yaml.Node) {
		if ref := field(m, "$ref"); ref != nil && renamed[ref.Value] != "" {
			ref.Value = renamed[ref.Value]
		}

		keepOneType(m)
		typeBooleanConst(m)
		simplifyAlternatives(m)
		flattenDiscriminator(m)
	})

	eachMapping(root, func(m *yaml.Node) { omitUnsetFields(m, schemas) })

	out := bytes.NewBufferString("# Generated from openapi.yaml by `" + portableCommand + "`.\n# Do not edit.\n")
	encoder := yaml.NewEncoder(out)
	encoder.SetIndent(2)

	if err := encoder.Encode(root); err != nil {
		panic(err)
	}

	return out.Bytes()
}

// renameComponents gives a suffix to each component that has the name of a schema, because generators make a type of
// each. It returns the new references by the old ones.
func renameComponents(components *yaml.Node) map[string]string {
	renamed := map[string]string{}

	for section, suffix := range map[string]string{"parameters": "Parameter", "requestBodies": "Body", "responses": "Response"} {
		prefix := "#/components/" + section + "/"

		for pair := range slices.Chunk(field(components, section).Content, 2) {
			name := pair[0]
			if field(field(components, "schemas"), name.Value) != nil {
				renamed[prefix+name.Value] = prefix + name.Value + suffix
				name.Value += suffix
			}
		}
	}

	return renamed
}

// nameProperty moves a property's schema to the named schemas. openapi-python-client cannot name a nullable object inside
// another one.
func nameProperty(schemas *yaml.Node, parent, property, name string) {
	inline := field(field(field(schemas, parent), "properties"), property)
	schemas.Content = append(schemas.Content, scalar(name), new(*inline))

	*inline = yaml.Node{Kind: yaml.MappingNode}
	addField(inline, "$ref", "#/components/schemas/"+name)
}

// keepOneType shortens a list of types to one, and "null" if the list has it.
func keepOneType(schema *yaml.Node) {
	types := field(schema, "type")
	if types == nil || types.Kind != yaml.SequenceNode {
		return
	}

	kept := types.Content[0]
	for _, t := range types.Content {
		if t.Value == "string" {
			kept = t
		}
	}

	types.Content = slices.DeleteFunc(types.Content, func(t *yaml.Node) bool { return t != kept && t.Value != "null" })
	if len(types.Content) == 1 {
		*types = *kept
	}

	if kept.Value == "string" {
		removeField(schema, "minimum")
		removeField(schema, "maximum")

		if format := field(schema, "format"); format != nil && format.Value == "int64" {
			removeField(schema, "format")
		}
	}
}

// omitUnsetFields marks an object's optional properties that may be null. Without the mark, oapi-codegen sends null for
// an unset field, which in a PATCH removes the value.
func omitUnsetFields(object, schemas *yaml.Node) {
	properties := field(object, "properties")
	if properties == nil {
		return
	}

	required := cmp.Or(field(object, "required"), &yaml.Node{})
	for pair := range slices.Chunk(properties.Content, 2) {
		if !hasValue(required, pair[0].Value) && allowsNull(pair[1], schemas) {
			addField(pair[1], "x-omitempty", "true")
		}
	}
}

func allowsNull(schema, schemas *yaml.Node) bool {
	if ref := field(schema, "$ref"); ref != nil {
		return allowsNull(field(schemas, path.Base(ref.Value)), schemas)
	}

	if alternatives := field(schema, "oneOf"); alternatives != nil {
		return slices.ContainsFunc(alternatives.Content, func(a *yaml.Node) bool { return allowsNull(a, schemas) })
	}

	types := field(schema, "type")

	return types != nil && (types.Value == "null" || hasValue(types, "null"))
}

func hasValue(list *yaml.Node, value string) bool {
	return slices.ContainsFunc(list.Content, func(n *yaml.Node) bool { return n.Value == value })
}

func typeBooleanConst(schema *yaml.Node) {
	value := field(schema, "const")
	if value != nil && value.Tag == "!!bool" && field(schema, "type") == nil {
		addField(schema, "type", "boolean")
	}
}

// simplifyAlternatives removes an anyOf that only adds conditions to a schema, and turns any other into a oneOf of the
// alternatives that have a type.
func simplifyAlternatives(schema *yaml.Node) {
	alternatives := field(schema, "anyOf")
	if alternatives == nil {
		return
	}

	removeField(schema, "anyOf")
	if field(schema, "properties") != nil || field(schema, "type") != nil {
		return
	}

	alternatives.Content = slices.DeleteFunc(alternatives.Content, func(a *yaml.Node) bool {
		return field(a, "$ref") == nil && field(a, "type") == nil
	})

	if len(alternatives.Content) == 1 {
		schema.Content = append(schema.Content, alternatives.Content[0].Content...)
	} else {
		schema.Content = append(schema.Content, scalar("oneOf"), alternatives)
	}
}

// flattenDiscriminator turns a choice among schemas into an open object that has the property which tells them apart.
// For a list of such choices, NSwag refers to a class that it does not write.
func flattenDiscriminator(schema *yaml.Node) {
	discriminator := field(schema, "discriminator")
	if discriminator == nil {
		return
	}

	name := field(discriminator, "propertyName").Value
	open := fmt.Sprintf("{type: object, required: [%s], properties: {%[1]s: {type: string}}, additionalProperties: true}", name)

	removeField(schema, "discriminator")
	removeField(schema, "oneOf")
	schema.Content = append(schema.Content, parseYAML([]byte(open)).Content...)
}

func parseYAML(source []byte) *yaml.Node {
	var document yaml.Node
	if err := yaml.Unmarshal(source, &document); err != nil {
		panic(err)
	}

	return document.Content[0]
}

// eachMapping visits the mappings in a node, except for those in examples.
func eachMapping(node *yaml.Node, visit func(*yaml.Node)) {
	if node.Kind == yaml.MappingNode {
		visit(node)
	}

	for i, child := range node.Content {
		isExample := node.Kind == yaml.MappingNode && i%2 == 1 && strings.HasPrefix(node.Content[i-1].Value, "example")
		if !isExample {
			eachMapping(child, visit)
		}
	}
}

func scalar(text string) *yaml.Node { return &yaml.Node{Kind: yaml.ScalarNode, Value: text} }

// field returns nil if the mapping has no such key.
func field(mapping *yaml.Node, key string) *yaml.Node {
	for pair := range slices.Chunk(mapping.Content, 2) {
		if pair[0].Value == key {
			return pair[1]
		}
	}

	return nil
}

func addField(mapping *yaml.Node, key, value string) {
	mapping.Content = append(mapping.Content, scalar(key), scalar(value))
}

func removeField(mapping *yaml.Node, key string) {
	for i := 0; i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			mapping.Content = slices.Delete(mapping.Content, i, i+2)
			return
		}
	}
}
