package push

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"net/url"
	"slices"
	"strconv"

	"herald/internal/delivery"
	"herald/internal/delivery/pushtext"
	"herald/internal/notify"
	"herald/internal/notify/pushjson"
	"herald/internal/notify/pushoptions"
)

// Bytes of a message's parts, texts as they are in JSON. RFC 8291 allows 4,096 bytes, but Mozilla's
// bridge to Android must fit the message into that in base64, beside fields of its own.
const (
	maxMessage = 2800
	overhead   = 103 // of the encryption
	maxPayload = maxMessage - overhead
	maxLink    = 1024
	leastTitle = 64 // that a link must leave room for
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
	Icon     string `json:"icon,omitempty"`
	Lang     string `json:"lang,omitempty"` // if it is known
	Dir      string `json:"dir,omitempty"`
	Navigate string `json:"navigate"` // where a click leads
	Tag      string `json:"tag,omitempty"`
	Renotify bool   `json:"renotify,omitempty"` // else it would replace an earlier one without an alert
	Silent   bool   `json:"silent,omitempty"`
	Data     data   `json:"data"`
}

type data struct {
	ID   notify.ID `json:"id,omitempty"`
	Kind string    `json:"kind,omitempty"`

	Workspace string          `json:"workspace,omitempty"`
	About     string          `json:"about,omitempty"`
	Broadcast string          `json:"broadcast,omitempty"`
	Group     *pushtext.Group `json:"group,omitempty"`

	Digest *summary `json:"digest,omitempty"`

	app map[string]string // the message's push.data
}

// MarshalJSON puts the app's fields beside ours. Of our names they can have only about, and then replace it.
func (d data) MarshalJSON() ([]byte, error) {
	if _, taken := d.app["about"]; taken {
		d.About = ""
	}

	type fields data // without this method
	ours, theirs := pushjson.Marshal(fields(d)), pushjson.Marshal(d.app)
	switch {
	case len(d.app) == 0:
		return ours, nil
	case string(ours) == "{}":
		return theirs, nil
	}
	return slices.Concat(ours[:len(ours)-1], []byte(","), theirs[1:]), nil
}

// encode returns the payload for a page of the origin. It shows what <herald-inbox> shows, in the language of
// n.locale. A long body is cut, and the app's data never is.
func (n Notification) encode(origin string) []byte {
	p, _ := n.layOut(origin)

	return pushjson.Marshal(p)
}

// listingFor returns what a digest's payload lists in a browser.
func (n Notification) listingFor(sub Subscription) *delivery.Listing {
	if n.several == nil {
		return nil
	}

	n.locale = cmp.Or(sub.Locale, n.locale)
	_, listing := n.layOut(sub.Origin)

	return listing
}

func (n Notification) layOut(origin string) (payload, *delivery.Listing) {
	n = n.parsed()
	c, low := n.content(), n.Urgency == notify.UrgencyLow
	p := payload{8030, notification{
		Lang: c.Lang, Dir: c.Dir, Tag: n.tag(), Silent: low,
		Renotify: !low && n.CollapseKey != "" && n.summary == nil, // only a retry repeats another tag
		Data:     data{ID: n.ID, Kind: n.Kind, Workspace: n.Workspace, About: n.About, Broadcast: n.Broadcast, Digest: n.summary, app: n.appData},
	}}
	site, _ := url.Parse(origin + "/") // nil leaves out a relative picture
	picture := n.text.Picture(site)

	for _, link := range []string{navigate(origin, c.URL), navigate(origin, ""), "/"} {
		p.Notification.Title, p.Notification.Navigate = pushjson.Cut(c.Title, pushtext.MaxTitle), link
		p.addExtras(picture, n.Group, c.Body)
		if room := p.room(); room < 0 {
			p.Notification.Title = pushjson.Cut(c.Title, max(pushjson.Size(p.Notification.Title)+room, leastTitle))
		}
		if p.room() >= 0 {
			break
		}
	}

	room := p.room()
	body, listing := c.FitBody(func(body string) bool { return pushjson.Size(body) <= room })
	p.Notification.Body = pushjson.Cut(body, room)

	return p, listing
}

// room returns the bytes that are left for the body of a payload that has none yet.
func (p *payload) room() int { return maxPayload - len(pushjson.Marshal(p)) - len(`,"body":""`) }

// parsed returns n with its text and data, which all browsers share. A digest of several has its text already, and
// no data, because a click on it opens no item.
func (n Notification) parsed() Notification {
	if n.text != nil {
		return n
	}

	options, _ := pushoptions.Of(n.Message)
	n.text, n.appData = pushtext.Parse(n.Message, n.Group, nil), options.Data

	return n
}

// content returns what the browser with n.locale shows.
func (n Notification) content() pushtext.Text {
	t := n.parsed().text.In(n.locale)
	if n.several != nil {
		t.URL = "" // a click opens the site
	}
	return t
}

// navigate returns the absolute URL of a link on a page of the origin. A link that leads out of the
// web, or is very long, becomes the site's first page.
func navigate(origin, link string) string {
	home := origin + "/"
	base, err := url.Parse(home)
	if err != nil || pushjson.Size(home) > maxLink {
		return "/"
	}
	u, err := base.Parse(link)
	if err != nil || u.Scheme != base.Scheme && u.Scheme != "https" && u.Scheme != "http" || pushjson.Size(u.String()) > maxLink {
		return home
	}
	return u.String()
}

// tag names what the message replaces on the screen: an earlier one with the same collapse key, or
// itself when it is sent again. It need not name the user, because push.js closes the notifications of a
// browser's former user and ends that subscription.
func (n Notification) tag() string {
	switch {
	case n.CollapseKey != "":
		return digest(n.CollapseKey)
	case n.ID != 0:
		return strconv.FormatInt(int64(n.ID), 10)
	}
	return ""
}

// topic names what the message replaces in a push service's queue, or is "". Only a message with a collapse key has one,
// because Google keeps just four topics for a device that is offline, and Mozilla sorts by topic. Apple decodes it, so
// characters of base64url are not enough.
func (n Notification) topic() string {
	if n.CollapseKey == "" || n.summary != nil {
		return ""
	}

	return n.tag()
}

// digest returns 32 characters of base64url, the most that RFC 8030 allows in a topic.
func digest(s string) string {
	sum := sha256.Sum256([]byte(s))
	return base64.RawURLEncoding.EncodeToString(sum[:24])
}
