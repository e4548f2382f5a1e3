// Package search decides whether a notification contains the words of a query. Read search.go first.
//
// The inbox searches by scanning a limited number of a user's stored notifications and matching each one. So there is
// no index, and a publish costs nothing extra. The browser client does not implement the matching rules. It asks the
// gateway whether new and edited notifications match, at most once a second.
package search

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"herald/internal/notify"
)

// MaxQuery is the maximum length of a query in bytes.
const MaxQuery = 256

// Words are the words of a query. An empty list matches every notification.
type Words []string

// Parse splits a query into words, without the punctuation around them. A query that has only punctuation is taken
// literally. No character has a special meaning.
func Parse(query string) Words {
	var words []string
	for word := range strings.FieldsSeq(fold(strings.Map(separate, query))) {
		word = trimPunctuation(word)
		if word != "" {
			words = append(words, word)
		}
	}
	if len(words) == 0 {
		words = strings.Fields(fold(query))
	}

	slices.Sort(words)

	return slices.Compact(words)
}

// Match reports whether every word occurs in a notification, given as its stored JSON frame. It searches the title, the
// text, their translations, and the names of a group's actors. A part of a longer word counts, because Japanese has no
// spaces and Arabic joins its articles and prepositions to the noun.
func (w Words) Match(frame string) bool {
	if len(w) == 0 {
		return true
	}

	// The message is the last field of a stored frame.
	head, message, _ := strings.Cut(strings.TrimSuffix(frame, "}"), `,"message":`)
	texts := append(messageTexts([]byte(message)), actorNames(head)...)
	for i, text := range texts {
		texts[i] = fold(text)
	}

	all := strings.Join(texts, " ")
	for _, word := range w {
		if !strings.Contains(all, word) {
			return false
		}
	}

	return true
}

// messageTexts returns a message's title and text in all of its languages.
func messageTexts(message []byte) []string {
	if text := stringIn(bytes.TrimSpace(message)); text != "" {
		return []string{text}
	}

	original := parseContent(message)
	texts := []string{original.title, original.text}

	// Malformed translations are not shown, so they are not searched.
	_ = notify.Members(original.translations, func(_ string, value []byte) error {
		translated := parseContent(value)
		texts = append(texts, translated.title, translated.text)

		return nil
	})

	return texts
}

// content holds the searchable fields of a message, or of one of its translations.
type content struct {
	title, text  string
	translations []byte
}

// parseContent parses a message as the inbox does: it ignores values of the wrong type, and uses "body" if "text" is
// missing.
func parseContent(object []byte) content {
	var c content
	var body []byte

	_ = notify.Members(object, func(name string, value []byte) error {
		switch name {
		case "title":
			c.title = stringIn(value)
		case "text":
			c.text = stringIn(value)
		case "body":
			body = value
		case "translations":
			c.translations = value
		}

		return nil
	})

	if c.text == "" {
		c.text = stringIn(body)
	}

	return c
}

// stringIn decodes a valid JSON value, and returns "" unless it is a string.
func stringIn(value []byte) string {
	if len(value) < 2 || value[0] != '"' {
		return ""
	}
	if bytes.IndexByte(value, '\\') < 0 {
		return string(value[1 : len(value)-1])
	}

	var text string
	_ = json.Unmarshal(value, &text) // cannot fail, because it was validated when it was published

	return text
}

// actorNames returns the names in the part of a frame before its message.
func actorNames(head string) []string {
	if !strings.Contains(head, `"actors"`) {
		return nil
	}

	var frame struct {
		Group struct{ Actors []struct{ Name string } }
	}
	_ = json.Unmarshal([]byte(head+"}"), &frame) // a frame that cannot be parsed is treated as having no actors

	var names []string
	for _, actor := range frame.Group.Actors {
		names = append(names, actor.Name)
	}

	return names
}
