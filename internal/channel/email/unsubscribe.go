package email

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/url"
	"strings"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// UnsubscribePath is where the links lead. The token is in the query, which request logs leave out.
const UnsubscribePath = "/email/unsubscribe"

// ErrToken means that a link's token or scope is malformed, or not signed with the key of its user's contact.
var ErrToken = errors.New("the token is not valid")

// Scope is what all notifications of an e-mail have in common, and its reader can therefore unsubscribe from.
// Each field may be empty.
type Scope struct {
	About, Kind, Workspace string
	Registered             bool // the e-mail had the workspace's name and look
}

// Link is a verified unsubscribe link.
type Link struct {
	UserID, Locale string
	Address        string // masked, because a link gets quoted
	Scope
	LinkDetails

	key string
}

// scopeOf returns the scope of a letter. registered says that it has a workspace's look.
func (c *Channel) scopeOf(l Letter, registered bool) Scope {
	first := notify.LabelsOf(l.Frames[0])
	if l.Count > max(len(l.Frames), len(l.Items)) { // what a digest does not list may be about anything
		if !registered {
			return Scope{}
		}

		return Scope{Workspace: first.Workspace, Registered: true}
	}

	s := Scope{About: first.About, Kind: first.Kind, Workspace: first.Workspace, Registered: registered}
	for _, frame := range l.countedFrames() {
		labels := notify.LabelsOf(frame)
		if labels.Thing() != first.Thing() || (c.o.Mutable != nil && !c.o.Mutable(labels)) {
			s.About = ""
		}
		if labels.Kind != first.Kind {
			s.Kind = ""
		}
		if labels.Workspace != first.Workspace && !registered {
			s.Workspace = ""
		}
	}

	return s
}

// maxLink leaves room in a header's line of 998 bytes.
const maxLink = 900

// unsubscribeLink returns the link for a letter. registered says that it has a workspace's look.
func (c *Channel) unsubscribeLink(m delivery.Message, to Contact, l Letter, registered bool) string {
	s := c.scopeOf(l, registered)
	d := detailsOf(m, l, s, to.LinkKey)
	if c.o.OneClick != nil {
		d.OneClick = c.o.OneClick(Link{Scope: s, LinkDetails: d}.Kinds())
	}

	return unsubscribeURL(c.o.PublicURL, m.UserID, to.LinkKey, s, d)
}

// unsubscribeURL returns a link. The scope is a parameter of its own, because nodes of 0.6.0 must accept the token.
// If the link would be too long it loses the list of kinds, then the title, the thing, and the kind.
func unsubscribeURL(public *url.URL, userID, key string, s Scope, d LinkDetails) string {
	plain := strings.TrimRight(public.String(), "/") + UnsubscribePath + "?token=" + token(userID, key)

	withoutKinds := d
	withoutKinds.kinds = nil
	flags := LinkDetails{Urgent: d.Urgent, LongDigest: d.LongDigest, EmailOnly: d.EmailOnly, OneClick: d.OneClick}
	withoutThing := Scope{Kind: s.Kind, Workspace: s.Workspace, Registered: s.Registered}
	onlyWorkspace := Scope{Workspace: s.Workspace, Registered: s.Registered}

	empty := Scope{}.encode(LinkDetails{})
	for _, encoded := range []string{
		s.encode(d), s.encode(withoutKinds), s.encode(flags), withoutThing.encode(flags), onlyWorkspace.encode(flags),
	} {
		link := plain + "&scope=" + signScope(userID, key, encoded)
		if encoded != empty && len(link) <= maxLink {
			return link
		}
	}

	return plain
}

var base64URL = base64.RawURLEncoding

func sign(key, text string) string {
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte(text))

	return base64URL.EncodeToString(mac.Sum(nil)[:18])
}

func token(userID, key string) string {
	return base64URL.EncodeToString([]byte(userID)) + "." + sign(key, "unsubscribe "+userID)
}

func signScope(userID, key, encoded string) string {
	return encoded + "." + sign(key, "scope "+encoded+" "+userID)
}

// encode returns a byte for Registered, the names, and then the details.
func (s Scope) encode(d LinkDetails) string {
	data := appendFlag(nil, s.Registered)
	data = appendNames(data, s.About, s.Kind, s.Workspace)

	return base64URL.EncodeToString(d.append(data))
}

func decodeScope(encoded string) (s Scope, _ LinkDetails, _ error) {
	data, err := base64URL.DecodeString(encoded)
	if err != nil || len(data) == 0 {
		return Scope{}, LinkDetails{}, ErrToken
	}

	s.Registered = data[0] == 1
	data, err = cutNames(data[1:], &s.About, &s.Kind, &s.Workspace)
	if err != nil {
		return Scope{}, LinkDetails{}, err
	}

	d, err := decodeDetails(data)

	return s, d, err
}

func appendFlag(data []byte, set bool) []byte {
	if set {
		return append(data, 1)
	}

	return append(data, 0)
}

// appendNames adds each name after a byte with its length, which is at most maxLinkName.
func appendNames(data []byte, names ...string) []byte {
	for _, name := range names {
		data = append(data, byte(len(name)))
		data = append(data, name...)
	}

	return data
}

// cutNames reads what appendNames has added.
func cutNames(data []byte, names ...*string) (rest []byte, _ error) {
	for _, name := range names {
		if len(data) == 0 || len(data) <= int(data[0]) {
			return nil, ErrToken
		}

		end := 1 + int(data[0])
		*name = string(data[1:end])
		data = data[end:]
	}

	return data, nil
}

// Verify reads the parameters token and scope of an unsubscribe link. The latter may be "". It fails with ErrToken,
// or the error of the lookup.
func (contacts Contacts) Verify(ctx context.Context, givenToken, givenScope string) (Link, error) {
	encoded, _, _ := strings.Cut(givenToken, ".")
	user, err := base64URL.DecodeString(encoded)
	userID := string(user)
	if err != nil || !notify.ValidUserID(userID) {
		return Link{}, ErrToken
	}

	c, err := contacts(ctx, userID)
	if err != nil {
		return Link{}, err
	}
	if c.LinkKey == "" || !hmac.Equal([]byte(givenToken), []byte(token(userID, c.LinkKey))) {
		return Link{}, ErrToken
	}

	link := Link{UserID: userID, Locale: c.Locale, Address: hint(c.Email), key: c.LinkKey}
	if givenScope == "" {
		return link, nil
	}

	encoded, _, _ = strings.Cut(givenScope, ".")
	if !hmac.Equal([]byte(givenScope), []byte(signScope(userID, c.LinkKey, encoded))) {
		return Link{}, ErrToken
	}

	link.Scope, link.LinkDetails, err = decodeScope(encoded)

	return link, err
}
