// Package pushtext makes what a push shows, in a browser or on a phone, and the text of a custom channel. It parses a
// message once for all of a user's devices.
package pushtext

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"herald/internal/delivery"
	"herald/internal/delivery/display"
	"herald/internal/notify/pushjson"
	"herald/internal/notify/translation"
	"herald/internal/notify/translation/direction"
)

// Bytes of a title, and of one notification in a digest's body, as they are in JSON.
const (
	MaxTitle = 256
	maxLine  = 160
)

// Message is a parsed notification or digest. It is safe for concurrent use.
type Message struct {
	newest item
	listed []item // of a digest of several notifications
	count  int    // of that digest, also those that it does not list

	digest *delivery.Digest // with listed
}

// Of parses a message. What cannot be read gets the default title.
func Of(m delivery.Message) *Message {
	c, _ := m.Content()
	return Parse(c.Message, c.Group, m.Digest)
}

// Parse is Of for a message as it was published, its frame's group, and the digest whose newest notification it is.
// The last two may be nil.
func Parse(message, group json.RawMessage, d *delivery.Digest) *Message {
	m := &Message{newest: parseItem(message, group)}
	if d == nil || d.Count < 2 {
		return m
	}

	m.count = d.Count
	m.digest = d
	for _, frame := range d.Frames {
		c, _ := delivery.Message{Frame: frame}.Content()
		m.listed = append(m.listed, parseItem(c.Message, c.Group))
	}

	return m
}

// NeedsLocale reports whether the text depends on the reader's language.
func (m *Message) NeedsLocale() bool {
	return m.newest.needsLocale() || slices.ContainsFunc(m.listed, item.needsLocale)
}

// Picture returns the absolute URL of the newest notification's picture, or "". base may be nil.
func (m *Message) Picture(base *url.URL) string {
	message := m.newest.message
	return display.Picture(message.Field("avatar"), message.Field("icon"), m.newest.group.Actors, base)
}

// Text is what a push shows.
type Text struct {
	Title, Body string // the title is never empty, because browsers show no notification without one
	URL         string // of a digest: its newest notification's
	Lang, Dir   string // of the title, else of the body; "" if unknown

	titleDir, bodyDir string

	digest *delivery.Digest // if Body has a line for each of its frames
}

// In returns the text for a locale, which may be "". Groups and digests have an ordinary title and body, so every
// version of the service worker shows them, as do browsers that use none.
func (m *Message) In(locale string) Text {
	return m.layOut(locale, layout{cut: pushjson.Cut, maxName: maxName})
}

// more returns the end of a digest's title, which counts the other notifications.
func (m *Message) more() string { return " (+" + strconv.Itoa(m.count-1) + ")" }

func (m *Message) layOut(locale string, l layout) Text {
	t := m.newest.text(locale)
	actors := m.newest.actors(cmp.Or(locale, t.Lang), l, l.maxName)
	if m.count == 0 && actors != "" {
		return t.below(actors, l)
	}

	t.Title = cmp.Or(t.Title, translation.Untitled(locale))
	if m.count == 0 {
		return t
	}

	if actors != "" {
		t.Title = m.newest.line(locale, l)
	}
	more := m.more()
	t.Title = l.cut(t.Title, MaxTitle-len(more)) + more

	lines := make([]string, len(m.listed))
	for i, listed := range m.listed {
		lines[i] = listed.line(locale, l)
	}
	t.Body, t.bodyDir = strings.Join(lines, "\n"), ""
	t.digest = m.digest

	return t
}

// below puts the title and body under a group's actors, in the order of the inbox's item.
func (t Text) below(actors string, l layout) Text {
	title, body := t.Plain()
	t.Title, t.Body = actors, join("\n", l.cut(title, MaxTitle), body)
	t.titleDir, t.bodyDir = "", ""

	return t
}

// Plain returns the title and body for a phone, which takes neither a language nor a direction. Where the first
// letter would mislead it, they begin with an invisible mark.
func (t Text) Plain() (title, body string) {
	return direction.Mark(t.Title, t.titleDir), direction.Mark(t.Body, t.bodyDir)
}
