package web

import (
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the generated pages of docs/reference")

const panelReference = "../docs/reference/preferences-panel.md"

const panelIntroduction = `<!-- Generated from the doc comments in web/inbox/preferences.js by
go test ./web -run TestPanelReference -update -->

# Preferences panel reference

This page lists the attributes and properties of the preferences panel, and the names with which you
style and reword it. To put the panel on a page, see
[add the preferences panel](../preferences-ui.md).
`

// The introductions of sections.
const (
	panelTerms = "A [kind](../kinds.md) is your own name for a type of notification. A [resource](../resources.md) is " +
		"what a notification is about, such as an issue, and a [workspace](../workspaces.md) is a tenant of your app."

	panelPropertiesIntroduction = "In these headings, `panel` is the element, as returned by " +
		"`document.querySelector('herald-preferences')`. The [browser reference](browser.md#the-client) describes the " +
		"client and its options."

	panelPartsIntroduction = "To style a part, select it with `::part()`, as in `herald-preferences::part(title)`."

	panelTextsIntroduction = "To replace a text, set the attribute `text-<name>`, as in `text-title=\"Notifications\"`. " +
		"The panel fills in `{name}` with the name of a kind, a workspace or a schedule, `{date}` with a date, and " +
		"`{schedule}` with an email schedule.\n\n" +
		"The translations that come with Herald were made by a language model. To write your own, see " +
		"[add a language](../languages.md)."
)

// TestPanelReference fails if the reference lacks a part, slot, custom property or text of the panel.
func TestPanelReference(t *testing.T) {
	want := panelPage(t)
	if *update {
		if err := os.WriteFile(panelReference, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	got, err := os.ReadFile(panelReference)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Errorf("%s is out of date: run go test ./web -run TestPanelReference -update", panelReference)
	}
}

// panelPage returns the reference that the panel's sources call for. It finds the names in the code, so that a name
// without a doc comment fails the test.
func panelPage(t *testing.T) string {
	t.Helper()
	files := readAll(t, "inbox")
	var source []byte
	for name, body := range files {
		if strings.HasPrefix(name, "preferences") || strings.HasPrefix(name, "pause-notice") || name == "theme.css" || name == "push-switch.js" {
			source = append(source, body...)
		}
	}

	find := func(atLeast int, pattern string) []string {
		found := names(regexp.MustCompile(pattern), source, "said")
		if len(found) < atLeast {
			t.Errorf("%s finds only %q", pattern, found)
		}
		return found
	}
	parts := slices.Concat(
		find(5, `\bh\('\w+', (?:[^',]+ \? )?'([\w -]+)'`),
		find(5, `\[part~="([\w-]+)"\]`),
		find(1, `\.part\.toggle\('([\w-]+)'`),
	)

	comments := docComments(string(files["preferences.js"]))
	element := commentWith(t, comments, "export class HeraldPreferences")
	checkDescribed(t, element, "cssprop", find(5, `(--herald-[\w-]+)`))
	checkDescribed(t, element, "slot", find(1, `'slot', '', \{name: '(\w+)'`))
	checkDescribed(t, element, "csspart", parts)

	texts := textsHeader
	for _, name := range find(5, `(?m)^  '?([a-z-]+)'?: '`) {
		english := regexp.MustCompile(`(?m)^  '?` + name + `'?: '(.*)',$`).FindSubmatch(files["preferences/texts/en.js"])
		if english == nil {
			t.Fatalf("the text %s is missing in English", name)
		}
		texts += textRow(name, string(english[1]))
	}

	page := referencePage{t, panelIntroduction + "\n" + paragraphs(element.text) + "\n" + paragraphs(panelTerms)}
	page.section("## Attributes", element.entries("attr", "### The `%s` attribute"))
	page.section("## Properties", paragraphs(panelPropertiesIntroduction), members(comments, "### `panel.%s`"))
	page.section("## Custom properties", paragraphs(customPropertiesIntroduction), element.table("cssprop", "Property"))
	page.section("## Slots", paragraphs(slotsIntroduction), element.table("slot", "Slot"))
	page.section("## Parts", paragraphs(panelPartsIntroduction), element.table("csspart", "Part"))
	page.section("## Texts", paragraphs(panelTextsIntroduction), texts)

	return page.text
}

// checkDescribed fails unless the comment's tags of a kind describe exactly the names that the code uses. An entry of
// used may hold several names, separated by spaces.
func checkDescribed(t *testing.T, comment docComment, kind string, used []string) {
	t.Helper()
	used = strings.Fields(strings.Join(used, " "))

	var described []string
	for _, tag := range comment.tagsOf(kind) {
		described = append(described, strings.Split(tag.name, ",")...)
	}

	for _, name := range used {
		if !slices.Contains(described, name) {
			t.Errorf("web/inbox/preferences.js has no @%s tag for %s", kind, name)
		}
	}
	for _, name := range described {
		if !slices.Contains(used, name) {
			t.Errorf("web/inbox/preferences.js has a @%s tag for %s, which the panel does not use", kind, name)
		}
	}
}
