package web

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var updateBrowser = flag.Bool("update-browser", false, "rewrite docs/reference/browser.md")

const browserPage = "../docs/reference/browser.md"

const browserIntroduction = `<!-- Generated from the doc comments in web/client/src and web/inbox by
go test ./web -run TestBrowserReferenceIsCurrent -update-browser -->

# Browser reference

This page describes Herald's JavaScript API for your frontend. It has four sections:

| Section | What it describes | Guide |
|---|---|---|
| [The client](#the-client) | The class that connects to Herald, with its options, methods and events | [Build your own UI](../custom-ui.md) |
| [Types](#types) | The objects that the client takes and returns | |
| [The inbox](#the-inbox) | The ready-made inbox element, and the names with which you style and reword it | [Add an inbox](../inbox.md) |
| [React](#react) | The hooks and components | [React and Vue](../frameworks.md) |

The preferences panel has [its own reference](preferences-panel.md).

The descriptions use these terms:

- A [kind](../kinds.md) is your own name for a type of notification.
- A [resource](../resources.md) is what a notification is about, such as an issue or an order.
- A [workspace](../workspaces.md) is a tenant of your app.
- A [group](../groups.md) is one notification that combines several similar events.
- To [recall](../editing.md) a notification is to delete it.
`

// The introductions of sections. Links to guides belong here, because editors also show the doc comments.
const (
	clientExample = "```js\nimport { Herald } from 'herald-client';\n\nconst herald = new Herald(url, options);\n```\n\n"

	eventsIntroduction = "Listen for an event with `herald.on(type, listener)`. Your listener receives the event's value, " +
		"whose type is given under each heading."

	eventTargetMethods = "The client is also an `EventTarget`, so it has the standard methods `addEventListener()`, " +
		"`removeEventListener()` and `dispatchEvent()`. A listener that you add this way receives an event object, " +
		"with the event's value in `event.detail`."

	typesIntroduction = "The client takes and returns these objects. In TypeScript, you can import their types from " +
		"`herald-client`. The [protocol](../protocol.md) explains the fields that the client handles for you."

	inboxPropertiesIntroduction = "In these headings, `inbox` is the element, as returned by `document.querySelector('herald-inbox')`."

	customPropertiesIntroduction = "Set these CSS custom properties on the element, or on one of its ancestors, to " +
		"[change the colors and font](../inbox-customize.md)."

	slotsIntroduction = "To put your own markup in a slot, add a child to the element and set the child's `slot` " +
		"attribute to one of these names."

	inboxPartsIntroduction = "To style a part, select it with `::part()`, as in `herald-inbox::part(badge)`."

	inboxTextsIntroduction = "To replace a text, set the attribute `text-<name>`, as in `text-title=\"Updates\"`. " +
		"The inbox fills in `{n}` with a number, and `{text}` with a notification's text. Names that end in `-one` " +
		"or `-other` are plural forms. To translate all of the texts, see [add a language](../languages.md)."

	reactIntroduction = "Import these hooks and components from `herald-client/react`. For examples, see " +
		"[React and Vue](../frameworks.md)."
)

func TestBrowserReferenceIsCurrent(t *testing.T) {
	want := browserReference(t)

	if *updateBrowser {
		if err := os.MkdirAll(filepath.Dir(browserPage), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(browserPage, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	if sourceOf(t, browserPage) != want {
		t.Error("docs/reference/browser.md is out of date: run `go test ./web -run TestBrowserReferenceIsCurrent -update-browser`")
	}
}

// TestBrowserReferenceIsComplete finds the names in the code, so that one without a doc comment fails.
func TestBrowserReferenceIsComplete(t *testing.T) {
	page := browserReference(t)
	types := readAll(t, "client/dist/types")
	client := slices.Concat(types["client.d.ts"], types["emitter.d.ts"])

	var inbox []byte
	for name, body := range readAll(t, "inbox") {
		if !strings.HasPrefix(name, "preferences") { // the panel has its own page
			inbox = append(inbox, body...)
		}
	}

	for _, list := range []struct {
		heading string
		source  []byte
		pattern string
		entry   string // the pattern of a name's entry in the section
	}{
		{"Methods and properties", client, `(?m)^    (?:get )?(\w+)(?:<[^>]*>)?\(`, "(?m)^#### `herald\\.%[1]s[`(]|`%[1]s\\(\\)`"},
		{"Parts", inbox, `\[part~="([\w-]+)"\]`, tableEntry},
		{"Slots", inbox, `'slot', '', \{name: '(\w+)'`, tableEntry},
		{"Custom properties", inbox, `(--herald-[\w-]+)`, tableEntry},
		{"Texts", inbox, `(?m)^    '?([a-z-]+)'?: '`, tableEntry},
	} {
		_, section, _ := strings.Cut(page, "# "+list.heading+"\n")
		section = nextSection.Split(section, 2)[0]

		found := names(regexp.MustCompile(list.pattern), list.source, "constructor", "said")
		if len(found) < 5 {
			t.Errorf("%s: the code has only %q", list.heading, found)
		}

		for _, name := range found {
			if !regexp.MustCompile(fmt.Sprintf(list.entry, name)).MatchString(section) {
				t.Errorf("%s: no doc comment describes %s", list.heading, name)
			}
		}
	}
}

// tableEntry matches a name in the first column of a table.
const tableEntry = "(?m)^\\| [^|]*`%s`"

var nextSection = regexp.MustCompile(`\n###? `)

func browserReference(t *testing.T) string {
	t.Helper()
	types := docComments(sourceOf(t, "client/src/types.js"))
	client := docComments(sourceOf(t, "client/src/client.js"))
	emitter := docComments(sourceOf(t, "client/src/emitter.js"))
	inbox := docComments(sourceOf(t, "inbox/inbox.js"))
	element := commentWith(t, inbox, "export class HeraldInbox")
	typedef := func(name string) docComment { return commentWith(t, types, "typedef {object} "+name) }

	page := referencePage{t, browserIntroduction}

	page.section("## The client", clientExample+paragraphs(commentWith(t, client, "export class Client").text))
	page.section("### Options", typedef("Options").entries("property", "#### The `%s` option"))
	page.section("### Methods and properties", paragraphs(eventTargetMethods), members(slices.Concat(client, emitter), "#### `herald.%s`"))
	page.section("### Events", paragraphs(eventsIntroduction), typedef("Events").entries("property", "#### The `%s` event"))

	page.section("## Types", paragraphs(typesIntroduction))
	for _, name := range []string{
		"Notification", "EventGroup", "Actor", "Query", "Page", "Mute", "Hello", "Gap", "Read", "StateChange", "Clear", "Preferences",
		"LiveOptions", "LiveUpdate", "Viewers",
	} {
		page.section("### "+name, paragraphs(typedef(name).text), typedef(name).list("property"))
	}

	page.section("## The inbox", paragraphs(element.text))
	page.section("### Attributes", element.entries("attr", "#### The `%s` attribute"))
	page.section("### Properties and methods of the element", paragraphs(inboxPropertiesIntroduction), members(inbox, "#### `inbox.%s`"))
	page.section("### Events of the element", element.entries("fires", "#### The inbox's `%s` event"))
	page.section("### Custom properties", paragraphs(customPropertiesIntroduction), element.table("cssprop", "Property"))
	page.section("### Slots", paragraphs(slotsIntroduction), element.table("slot", "Slot"))
	page.section("### Parts", paragraphs(inboxPartsIntroduction), element.table("csspart", "Part"))
	page.section("### Texts", paragraphs(inboxTextsIntroduction),
		textsHeader+englishTexts(t, "inbox/words.js")+englishTexts(t, "inbox/triage-words.js"))

	page.section("## React", paragraphs(reactIntroduction))
	for _, c := range docComments(sourceOf(t, "inbox/react.js")) {
		if m := exportedFunction.FindStringSubmatch(c.code); m != nil {
			page.section("### "+m[1], "```js\n"+m[1]+m[2]+"\n```\n", c.description())
		}
	}

	return page.text
}

// A referencePage is the Markdown of a page that is being generated.
type referencePage struct {
	t    *testing.T
	text string
}

// section adds a heading and its blocks. An empty block fails the test, because its doc comments are missing.
func (p *referencePage) section(heading string, blocks ...string) {
	p.t.Helper()
	if slices.Contains(blocks, "") {
		p.t.Errorf("the doc comments have nothing for %q", heading)
	}

	p.text += "\n" + heading + "\n\n" + strings.Join(blocks, "\n")
}

func sourceOf(t *testing.T, name string) string {
	t.Helper()
	body, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	return string(body)
}

// A docComment is a JSDoc comment that starts a line, at the top level or in a class.
type docComment struct {
	text string   // before the first tag
	tags []string // without the @
	code string   // the line after the comment
}

var (
	jsDoc            = regexp.MustCompile(`(?ms)^(?:  )?/\*\*(.*?)\*/\n?([^\n]*)`)
	jsDocMargin      = regexp.MustCompile(`(?m)^ *\* ?`)
	tagIndent        = regexp.MustCompile(`(?m)^ +`)
	exportedFunction = regexp.MustCompile(`^export function (\w+)(\(.*?\)) \{`)
	publicMethod     = regexp.MustCompile(`^  (?:async )?(get )?(\w+|\[Symbol\.\w+\])(\(.*?\)) \{`)
	jsDocTag         = regexp.MustCompile(`(?s)^(\w+) (?:\{(.*?)\} )?(\[)?([\w,…-]+)\]?(?:\s(.*))?$`)
	importedType     = regexp.MustCompile(`import\('[^']*'\)\.|<Message>`)
	englishText      = regexp.MustCompile(`(?m)^    '?([a-z-]+)'?: '(.*)',$`)
	placeholder      = regexp.MustCompile(`\{\w+\}`)
	unbreakable      = regexp.MustCompile("(?:`[^`]*`|\\[[^\\]]*\\]\\(|\\S)+") // a word, code in backticks or a link
	defaultValue     = regexp.MustCompile(` = (?:\{\}|'[^']*')`)
)

func docComments(source string) (comments []docComment) {
	for _, m := range jsDoc.FindAllStringSubmatch(source, -1) {
		body := strings.TrimSpace(jsDocMargin.ReplaceAllString(m[1], ""))
		pieces := strings.Split("\n"+body, "\n@")

		c := docComment{text: strings.TrimSpace(pieces[0]), code: defaultValue.ReplaceAllString(m[2], "")}
		for _, tag := range pieces[1:] {
			c.tags = append(c.tags, strings.TrimSpace(tagIndent.ReplaceAllString(tag, "")))
		}
		comments = append(comments, c)
	}

	return comments
}

// commentWith returns the comment that has this tag, or whose code starts with these words.
func commentWith(t *testing.T, comments []docComment, words string) docComment {
	t.Helper()
	for _, c := range comments {
		if slices.Contains(c.tags, words) || strings.HasPrefix(c.code, words+" ") {
			return c
		}
	}

	t.Fatalf("no doc comment for %q", words)
	return docComment{}
}

// paragraphs returns a text's paragraphs and lists as wrapped Markdown.
func paragraphs(text string) string {
	if text == "" {
		return ""
	}

	var blocks []string
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		if !strings.HasPrefix(paragraph, "- ") {
			blocks = append(blocks, wrapped(paragraph, ""))
			continue
		}

		var items string
		for item := range strings.SplitSeq(paragraph[2:], "\n- ") {
			items += wrapped(item, "- ")
		}
		blocks = append(blocks, items)
	}

	return strings.Join(blocks, "\n")
}

// A docTag is a tag that describes a name, such as a parameter or an attribute.
type docTag struct {
	name     string // or several, joined by commas
	dataType string
	optional bool
	text     string
}

// tagsOf returns the comment's tags of one kind, such as "param".
func (c docComment) tagsOf(kind string) (tags []docTag) {
	for _, tag := range c.tags {
		if m := jsDocTag.FindStringSubmatch(tag); m != nil && m[1] == kind {
			tags = append(tags, docTag{name: m[4], dataType: importedType.ReplaceAllString(m[2], ""), optional: m[3] != "", text: m[5]})
		}
	}

	return tags
}

// item returns the tag as a list item.
func (tag docTag) item() string {
	item := "`" + tag.name + "` (`" + tag.dataType + "`"
	if tag.optional {
		item += ", optional"
	}
	item += ")"

	if tag.text != "" {
		item += ": " + tag.text
	}

	return wrapped(item, "- ")
}

// list returns an item for each tag of a kind.
func (c docComment) list(kind string) (items string) {
	for _, tag := range c.tagsOf(kind) {
		items += tag.item()
	}

	return items
}

// table returns a table with a row for each tag of a kind.
func (c docComment) table(kind, column string) string {
	var rows string
	for _, tag := range c.tagsOf(kind) {
		rows += "| `" + strings.ReplaceAll(tag.name, ",", "`, `") + "` | " + strings.ReplaceAll(tag.text, "\n", " ") + " |\n"
	}
	if rows == "" {
		return ""
	}

	return "| " + column + " | Description |\n|---|---|\n" + rows
}

// entries gives each tag of a kind its own heading, because the site's search results lead to headings.
func (c docComment) entries(kind, headingFormat string) string {
	var entries []string
	for _, tag := range c.tagsOf(kind) {
		entry := fmt.Sprintf(headingFormat, tag.name) + "\n\n" + paragraphs(tag.text)
		if tag.dataType != "" {
			entry += "\nType: `" + tag.dataType + "`\n"
		}
		entries = append(entries, entry)
	}

	return strings.Join(entries, "\n")
}

// description returns a function's text, followed by the parameters that the comment describes.
func (c docComment) description() string {
	var items string
	for _, tag := range c.tagsOf("param") {
		if tag.text != "" {
			items += tag.item()
		}
	}
	if items == "" {
		return paragraphs(c.text)
	}

	return paragraphs(c.text) + "\nParameters:\n\n" + items
}

// members gives each described public method and getter of a class its own heading.
func members(comments []docComment, headingFormat string) string {
	var entries []string
	for _, c := range comments {
		m := publicMethod.FindStringSubmatch(c.code)
		if m == nil || c.text == "" || slices.Contains(c.tags, "protected") {
			continue
		}

		name := m[2]
		if m[1] == "" {
			name += m[3]
		}
		heading := strings.Replace(fmt.Sprintf(headingFormat, name), ".[", "[", 1) // a symbol follows no dot
		entries = append(entries, heading+"\n\n"+c.description())
	}

	return strings.Join(entries, "\n")
}

const textsHeader = "| Name | English text |\n|---|---|\n"

// englishTexts returns a table row for each text in a file's `en` table.
func englishTexts(t *testing.T, file string) (rows string) {
	t.Helper()
	_, table, _ := strings.Cut(sourceOf(t, file), "  en: {\n")
	table, _, _ = strings.Cut(table, "\n  },")

	for _, m := range englishText.FindAllStringSubmatch(table, -1) {
		rows += textRow(m[1], m[2])
	}

	return rows
}

// textRow returns the table row for a text. The quotes show leading and trailing spaces. Placeholders are in code
// font, because the site would read bare braces as HTML attributes.
func textRow(name, english string) string {
	return "| `" + name + "` | \"" + placeholder.ReplaceAllString(english, "`$0`") + "\" |\n"
}

// wrapped breaks a paragraph or a list item into lines of at most 100 columns.
func wrapped(text, bullet string) string {
	var done string
	line := bullet

	for i, word := range unbreakable.FindAllString(strings.Join(strings.Fields(text), " "), -1) {
		switch {
		case i == 0:
			line += word
		case len(line)+1+len(word) > 100:
			done += line + "\n"
			line = strings.Repeat(" ", len(bullet)) + word
		default:
			line += " " + word
		}
	}

	return done + line + "\n"
}
