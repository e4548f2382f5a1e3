package display

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"

	"herald/internal/notify"
)

// MaxURL is the maximum length of a URL in bytes. A longer URL is left out.
const MaxURL = 2000

// Picture returns the absolute URL of an item's picture, or "". It prefers the message's avatar, then its icon, and
// then the avatar of the newest actor who has one. base may be nil.
func Picture(avatar, icon string, actors []notify.Actor, base *url.URL) string {
	candidates := []string{avatar}
	if IsImage(icon) {
		candidates = append(candidates, icon)
	}
	for _, actor := range actors {
		candidates = append(candidates, actor.Avatar)
	}

	for _, candidate := range candidates {
		if picture := URL(candidate, base); picture != "" {
			return picture
		}
	}

	return ""
}

// IsImage reports whether a message's icon is a URL, and not an emoji or another symbol.
func IsImage(icon string) bool { return strings.ContainsAny(icon, "/.") }

// URL resolves a reference against base, which may be nil. It returns "" unless the scheme is http, https or one of the
// schemes in more.
func URL(reference string, base *url.URL, more ...string) string {
	if len(reference) > MaxURL {
		return ""
	}
	u, err := url.Parse(escapeURL(reference))
	if err != nil || *u == (url.URL{}) {
		return ""
	}
	ASCIIHost(u)
	if base != nil {
		u = base.ResolveReference(u)
	}

	web := u.Scheme == "https" || u.Scheme == "http"
	if (web && u.Hostname() != "") || slices.Contains(more, u.Scheme) {
		return u.String()
	}
	return ""
}

var (
	ignoredInURL = strings.NewReplacer("\t", "", "\r", "", "\n", "")
	// unsafeInURL matches a percent escape, a lone '%', or a character that would end a link in plain text.
	unsafeInURL = regexp.MustCompile("%[0-9A-Fa-f]{2}|[^!-~]|[%\"<>^`{|}\\\\]")
	// colonInPath matches a relative path such as 12:30, which url.Parse mistakes for an invalid scheme.
	colonInPath = regexp.MustCompile(`^([^A-Za-z/?#]|[A-Za-z][^:/?#]*[^A-Za-z0-9+.:/?#-])[^/?#]*:`)
)

// escapeURL makes url.Parse accept what a browser accepts, such as /sale/50%-off.
func escapeURL(reference string) string {
	reference = ignoredInURL.Replace(strings.TrimSpace(reference))
	if colonInPath.MatchString(reference) {
		reference = "./" + reference
	}
	return unsafeInURL.ReplaceAllStringFunc(reference, func(s string) string {
		if len(s) > 1 && s[0] == '%' {
			return s
		}
		return url.PathEscape(s)
	})
}

// ASCIIHost converts an international host name to Punycode. Otherwise URL.String would percent-encode the name, and
// some mail programs cannot open such a link.
func ASCIIHost(u *url.URL) {
	if name := u.Hostname(); utf8.RuneCountInString(name) < len(name) {
		if ascii, err := idna.Lookup.ToASCII(name); err == nil {
			u.Host = strings.Replace(u.Host, name, ascii, 1)
		}
	}
}
