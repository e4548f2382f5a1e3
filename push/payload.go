package push

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"slices"
	"sort"
	"strconv"
	"unicode/utf8"

	"herald/internal/translation"
	"herald/notify"
)

// Bytes of a message's parts, texts as they are in JSON. RFC 8291 allows 4,096 bytes, but Mozilla's
// bridge to Android must fit the message into that in base64, beside fields of its own.
const (
	maxMessage = 2800
	overhead   = 103 // of the encryption
	maxPayload = maxMessage - overhead
	maxTitle   = 256
	maxLink    = 1024
)

// payload is a message in the form of Declarative Web Push. Browsers that know it need no script to
// show it; in others herald-sw.js reads it.
type payload struct {
	WebPush      int          `json:"web_push"` // 8030 marks the form
	Notification notification `json:"notification"`
}

type notification struct {
	Title    string `json:"title"`
	Body     string `json:"body,omitempty"`
	Lang     string `json:"lang,omitempty"` // of a translation
	Navigate string `json:"navigate"`       // where a click leads
	Tag      string `json:"tag,omitempty"`
	Data     data   `json:"data"`
}

type data struct {
	ID   notify.ID `json:"id,omitempty"`
	Kind string    `json:"kind,omitempty"`

	Workspace string `json:"workspace,omitempty"`
	Broadcast string `json:"broadcast,omitempty"`
	Group     *group `json:"group,omitempty"`

	Digest *summary `json:"digest,omitempty"`
}

// encode returns the payload for a page of the origin. It shows what <herald-inbox> shows: a text,
// or the fields title, text (or body) and url, in the language of n.locale. A long body is cut.
func (n Notification) encode(origin string) []byte {
	c := n.content()
	p := payload{8030, notification{
		Title: cut(c.title, maxTitle), Lang: c.lang, Navigate: navigate(origin, c.link), Tag: n.tag(),
		Data: data{ID: n.ID, Kind: n.Kind, Workspace: n.Workspace, Broadcast: n.Broadcast, Digest: n.summary},
	}}
	p.addGroup(n.Group, c.body)
	p.Notification.Body = cut(c.body, maxPayload-len(marshal(p))-len(`,"body":""`))
	return marshal(p)
}

func marshal(v any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // strings and integers: cannot fail
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// size returns the bytes of a string in JSON, without the quotes.
func size(s string) int { return len(marshal(s)) - 2 }

// content is what a browser shows of a message.
type content struct{ title, body, link, lang string }

// content always has a title, because browsers show no notification without one.
func (n Notification) content() content {
	c := contentOf(n.Message, n.locale)
	c.title = cmp.Or(c.title, translation.Untitled(n.locale))
	if n.frames != nil {
		return n.list(c)
	}
	return c
}

// needsLocale reports whether the content depends on the user's language.
func (n Notification) needsLocale() bool {
	varies := func(message json.RawMessage) bool {
		return translation.Has(message) || contentOf(message, "").title == ""
	}
	return varies(n.Message) || slices.ContainsFunc(n.frames, func(frame string) bool { return varies(messageOf(frame)) })
}

func contentOf(message json.RawMessage, locale string) (c content) {
	if json.Unmarshal(message, &c.body) == nil {
		return c
	}
	message, found := translation.Lookup(message, locale)
	texts := map[string]string{}
	_ = notify.Members(message, func(name string, value []byte) error {
		var text string
		if json.Unmarshal(value, &text) == nil && text != "" {
			texts[name] = text
		}
		return nil
	})
	return content{texts["title"], cmp.Or(texts["text"], texts["body"]), texts["url"], cmp.Or(found.Title, found.Text)}
}

// navigate returns the absolute URL of a link on a page of the origin. A link that leads out of the
// web, or is very long, becomes the site's first page.
func navigate(origin, link string) string {
	home := origin + "/"
	base, err := url.Parse(home)
	if err != nil || size(home) > maxLink {
		return "/"
	}
	u, err := base.Parse(link)
	if err != nil || u.Scheme != base.Scheme && u.Scheme != "https" && u.Scheme != "http" || size(u.String()) > maxLink {
		return home
	}
	return u.String()
}

// cut shortens a string to a size, between two characters.
func cut(s string, most int) string {
	const mark = "…"
	if len(s) <= most && size(s) <= most {
		return s
	}
	head := func(end int) string {
		for end > 0 && end < len(s) && !utf8.RuneStart(s[end]) {
			end--
		}
		return s[:end]
	}
	end := sort.Search(min(len(s), most), func(i int) bool { return size(head(i+1)) > most-len(mark) })
	if head(end) == "" {
		return ""
	}
	return head(end) + mark
}

// tag names what the message replaces on the screen: an earlier one with the same collapse key, or
// itself when it is sent again.
func (n Notification) tag() string {
	switch {
	case n.CollapseKey != "":
		return digest(n.CollapseKey)
	case n.ID != 0:
		return strconv.FormatInt(int64(n.ID), 10)
	}
	return ""
}

// topic is the same for a push service's queue. Apple decodes it, so characters of base64url are not
// enough.
func (n Notification) topic() string {
	if n.CollapseKey == "" && n.ID != 0 {
		return digest("\x00" + n.tag())
	}
	return n.tag()
}

// digest returns 32 characters of base64url, the most that RFC 8030 allows in a topic.
func digest(s string) string {
	sum := sha256.Sum256([]byte(s))
	return base64.RawURLEncoding.EncodeToString(sum[:24])
}
