// Package translation puts a message into a user's language, from its field "translations".
//
// The browser client has the same lookup, and both pass web/client/test/translations.json. That is why tags
// are compared as strings: golang.org/x/text/language would replace old codes, infer scripts and fall back
// from pt-AO to pt-PT, which a browser cannot repeat.
package translation

import (
	"encoding/json"
	"slices"
)

const field = "translations"

// Apply returns a message with its title, text, url and action labels in a locale's language, and without
// "translations". Each field comes from the most specific translation that has it as a non-empty string
// (RFC 4647, 3.4), or else stays. Whatever has another shape is ignored. The values are not checked, so treat
// them as the message's own. Any locale is accepted; "" selects no translation.
func Apply(message json.RawMessage, locale string) json.RawMessage {
	translated, _ := Lookup(message, locale)
	return translated
}

// Has reports whether a message has translations. If not, Apply returns it for every locale.
func Has(message json.RawMessage) bool { return parseObject(message).get(field) != nil }

// Languages says which translations a title and a text are from. Each is the locale or a prefix of it, with "-"
// as the separator, or "" for the message's own.
type Languages struct{ Title, Text string }

// Lookup is Apply, and also returns the languages that it has found.
func Lookup(message json.RawMessage, locale string) (json.RawMessage, Languages) {
	m := parseObject(message)
	all := m.get(field)
	if all == nil {
		return message, Languages{}
	}
	m = slices.DeleteFunc(m, func(p property) bool { return p.name == field })
	translations := parseObject(all)
	languages, labels := map[string]string{}, map[string]json.RawMessage{}
	for _, tag := range candidates(locale) {
		for _, entry := range translations {
			if fold(entry.name) != fold(tag) {
				continue
			}
			t := parseObject(entry.value)
			for _, name := range []string{"title", "text", "url"} {
				if value := t.get(name); isText(value) {
					m, languages[name] = m.set(name, value), tag
				}
			}
			for _, label := range parseObject(t.get("actions")) {
				if isText(label.value) {
					labels[label.name] = label.value
				}
			}
		}
	}
	return relabel(m, labels).encode(), Languages{languages["title"], languages["text"]}
}

// relabel sets the labels of a message's actions, by their ids.
func relabel(message object, labels map[string]json.RawMessage) object {
	var actions []json.RawMessage
	if len(labels) == 0 || json.Unmarshal(message.get("actions"), &actions) != nil || actions == nil {
		return message
	}
	for i := range actions {
		action := parseObject(actions[i])
		var id *string
		if json.Unmarshal(action.get("id"), &id) == nil && id != nil && labels[*id] != nil {
			actions[i] = action.set("label", labels[*id]).encode()
		}
	}
	list, _ := json.Marshal(actions) // they were JSON before
	return message.set("actions", list)
}

// isText reports whether a JSON value is a non-empty string. Translation tools export "" for what is missing.
func isText(value json.RawMessage) bool { return len(value) > 2 && value[0] == '"' }
