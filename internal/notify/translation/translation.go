// Package translation puts a message into a user's language, from its fields "translations" and "lang".
// docs/translations.md has the rules.
//
// The browser client has the same lookup, and both pass web/client/test/translations.json. That is why tags are
// matched with the tables in cldr.go: a browser cannot repeat what golang.org/x/text/language would infer.
//
// A message's lang, translations and push stay inside the message, so no script, queue or older node has to know
// them. A publish only warns about them, and a channel reads them when it sends: this package picks the reader's
// text, and package pushoptions keeps what is valid. For pushes, package pushtext parses a message once for all of a
// user's devices.
package translation

import (
	"cmp"
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strings"
)

// Message is a parsed message. It is safe for concurrent use.
type Message struct {
	published    json.RawMessage
	own          object // without "translations"
	translatable bool
	lang         string  // "" unless it is known
	entries      []entry // by tag, the first last
	fallback     []entry // the translation, if any, that stands in for the message's own text
}

// entry is one translation.
type entry struct {
	key string
	tag
	fields, actions object
}

// selectable matches a plain tag unless it ends in a singleton, such as x, which needs the subtag after it.
var selectable = regexp.MustCompile(`\w\w-$`)

// Parse reads any JSON. Whatever has another shape than a translation is ignored.
func Parse(message json.RawMessage) *Message {
	m := &Message{published: message, own: parseObject(message)}
	if lang := m.own.text("lang"); lang != "" && Known(lang) {
		m.lang = lang
	}
	i := m.own.index("translations")
	if m.translatable = i >= 0; !m.translatable {
		return m
	}
	for _, p := range parseObject(m.own[i].value) {
		if t, fields := parseTag(p.name), parseObject(p.value); fields != nil && selectable.MatchString(t.plain) {
			m.entries = append(m.entries, entry{p.name, t, fields, parseObject(fields.get("actions"))})
		}
	}
	slices.SortStableFunc(m.entries, func(a, b entry) int { return strings.Compare(b.plain, a.plain) })
	if m.own = slices.Delete(m.own, i, i+1); !hasText(m.own) {
		lang, english := parseTag(m.lang), parseTag("en")
		all := m.ranked(func(e entry) int {
			if !hasText(e.fields) {
				return 0
			}
			return e.rank(lang)*rankLimit + e.rank(english) + 1
		})
		m.fallback = all[max(0, len(all)-1):]
	}
	return m
}

// Translatable reports whether the message has translations. If not, it is the same for every locale.
func (m *Message) Translatable() bool { return m.translatable }

// Field returns a field that has no translations, if it is a string.
func (m *Message) Field(name string) string { return m.own.text(name) }

// Text is what a reader gets of a message. The values are not checked, so treat them as the message's own.
type Text struct {
	Title, Text, URL    string // Text is also a body, or a message that is a string
	TitleLang, TextLang string // language tags; "" if unknown
}

// In returns the text for a locale, which may be any string. Each field comes from the translation that suits the
// reader best and has it as a non-empty string, or else from the message.
func (m *Message) In(locale string) (t Text) {
	if m.own == nil {
		_ = json.Unmarshal(m.published, &t.Text) // other JSON has no text
		return t
	}
	for _, e := range append([]entry{{key: m.lang, fields: m.own}}, m.sources(locale)...) {
		if title := e.fields.text("title"); title != "" {
			t.Title, t.TitleLang = title, spell(e.key)
		}
		if text := cmp.Or(e.fields.text("text"), e.fields.text("body")); text != "" {
			t.Text, t.TextLang = text, spell(e.key)
		}
		t.URL = cmp.Or(e.fields.text("url"), t.URL)
	}
	return t
}

// JSON returns the whole message for a locale, with its actions translated too, and without "translations".
func (m *Message) JSON(locale string) json.RawMessage {
	if !m.translatable {
		return m.published
	}
	o := slices.Clone(m.own)
	for _, e := range m.sources(locale) {
		if body := e.fields.get("body"); isText(body) && isText(o.get("text")) { // which would hide the body
			o = o.set("text", body)
		}
		o = translateActions(o.adopt(e.fields, "title", "text", "body", "url"), e.actions)
	}
	return o.encode()
}

// sources returns the translations that a reader gets, the best last, so that it wins.
func (m *Message) sources(locale string) []entry {
	reader := parseTag(locale)
	own, other := m.thresholds(reader)

	suitable := m.ranked(func(e entry) int {
		rank, inherited := e.match(reader)
		if rank > other || (inherited && rank >= own) {
			return rank
		}
		return 0
	})

	return slices.Concat(m.fallback, suitable)
}

// thresholds returns the rank of the message's own text, which an inherited translation must reach, and the rank that
// any other must exceed. Without lang the own text may be the nearest, so another region counts only if it is nearer
// than a translation for the whole language.
func (m *Message) thresholds(reader tag) (own, other int) {
	if !hasText(m.own) {
		return 0, 0
	}
	if m.lang != "" {
		own = parseTag(m.lang).rank(reader)
		return own, own
	}

	other = math.MaxInt
	for _, e := range m.entries {
		if e.rest == "" && e.writing == reader.writing {
			other = min(other, e.rank(reader))
		}
	}

	return 0, other
}

// ranked returns the translations that have a rank, the best last.
func (m *Message) ranked(rank func(entry) int) (list []entry) {
	for _, e := range m.entries {
		if rank(e) > 0 {
			list = append(list, e)
		}
	}
	slices.SortStableFunc(list, func(a, b entry) int { return rank(a) - rank(b) })
	return list
}

// translateActions sets the labels and URLs of a message's actions. translated has a label or an object for an id.
func translateActions(message, translated object) object {
	var actions []json.RawMessage
	if len(translated) == 0 || json.Unmarshal(message.get("actions"), &actions) != nil || actions == nil {
		return message
	}
	for i := range actions {
		action := parseObject(actions[i])
		var id *string
		if json.Unmarshal(action.get("id"), &id) != nil || id == nil {
			continue
		}
		value := translated.get(*id)
		fields := parseObject(value)
		if isText(value) {
			fields = object{{"label", value}}
		}
		actions[i] = action.adopt(fields, "label", "url").encode()
	}
	list, _ := json.Marshal(actions) // they were JSON before
	return message.set("actions", list)
}

func hasText(o object) bool {
	return isText(o.get("title")) || isText(o.get("text")) || isText(o.get("body"))
}
