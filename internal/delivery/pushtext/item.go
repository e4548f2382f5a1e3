package pushtext

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"herald/internal/delivery/display"
	"herald/internal/notify/translation"
	"herald/internal/notify/translation/direction"
)

// maxName and maxNameInLine limit the size of an actor's name, in bytes of JSON. maxName applies in a title, and lets
// three names fit. maxNameInLine applies in a line of a digest, and leaves room for the notification's text.
const maxName, maxNameInLine = 72, 32

// layout says how the parts of a text are shortened.
type layout struct {
	cut     func(s string, maxBytes int) string
	maxName int // the maximum size of an actor's name in a title
}

// item is one parsed notification.
type item struct {
	message *translation.Message
	group   Group // zero if the notification is not in a group
}

func parseItem(message, group json.RawMessage) item {
	it := item{message: translation.Parse(message)}
	if g := ParseGroup(group); g != nil {
		it.group = *g
	}

	return it
}

func (it item) needsLocale() bool {
	return it.message.Translatable() || it.group.ActorCount > 1 || it.message.In("").Title == ""
}

// text returns the message's title, text and URL in the locale's language, without the group's actors. The title may be
// empty.
func (it item) text(locale string) Text {
	found := it.message.In(locale)
	t := Text{
		Title: found.Title, Body: found.Text, URL: found.URL, Lang: cmp.Or(found.TitleLang, found.TextLang),
		titleDir: direction.Of(found.Title, found.TitleLang), bodyDir: direction.Of(found.Text, found.TextLang),
	}
	t.Dir = cmp.Or(t.titleDir, t.bodyDir)

	return t
}

// actors returns a phrase such as "Ana, Bo and 3 others", or "" if the item has no actors.
func (it item) actors(locale string, l layout, nameBytes int) string {
	if len(it.group.Actors) == 0 {
		return ""
	}

	return display.Actors(it.group.Actors, it.group.ActorCount, locale, func(name string) string {
		return direction.Balance(l.cut(display.OneLine(name, nameBytes), nameBytes))
	})
}

// line returns the item's line in a digest.
func (it item) line(locale string, l layout) string {
	t := it.text(locale)
	actors := it.actors(cmp.Or(locale, t.Lang), l, maxNameInLine)
	text := cmp.Or(join(": ", actors, t.Title, t.Body), translation.Untitled(locale))

	return l.cut(direction.Mark(strings.Join(strings.Fields(text), " "), t.Dir), maxLine)
}

// join joins the parts that are not empty.
func join(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}
