package auth

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Origins says which web origins' pages may use the gateway. The gateway's own, to which
// the request is addressed, always may. The zero value allows no other. It is immutable
// after ParseOrigins.
type Origins struct {
	allowed  []string // in the form of canonicalOrigin
	oneLabel []string // the same, without a host's first label: https://.example.com
	null     bool     // the Origin null, for tokens
	required bool     // RequireOrigin
}

// ParseOrigins parses a comma-separated list. It ignores space around an entry. An empty
// text is the zero value. An entry is one of
//
//	https://app.example.com:8443   scheme://host[:port], exactly, with any scheme
//	https://*.example.com          any one label before .example.com
//	null                           what sandboxed frames and files send (Opaque); for tokens only
//
// ParseOrigins refuses what no browser sends: paths (also a trailing slash), user names,
// ws and wss, and other wildcards. Its errors say what to write instead.
func ParseOrigins(csv string) (Origins, error) {
	var o Origins
	for i, entry := range splitList(csv) {
		if err := o.add(entry); err != nil {
			return Origins{}, fmt.Errorf("origin %d: %w", i+1, err)
		}
	}
	return o, nil
}

func (o *Origins) add(entry string) error {
	if entry == "null" {
		o.null = true
		return nil
	}
	scheme, authority, _ := strings.Cut(entry, "://")
	parent, wild := strings.CutPrefix(authority, "*.")
	if wild {
		entry = scheme + "://" + parent
	}
	origin, err := canonicalOrigin(entry)
	if err != nil {
		return hint(entry, err)
	}
	if !wild {
		o.allowed = append(o.allowed, origin)
		return nil
	}
	scheme, parent, _ = strings.Cut(origin, "://")
	if host, _, _ := strings.Cut(parent, ":"); !strings.Contains(host, ".") && host != "localhost" || isAddress(parent) {
		return errors.New("its wildcard covers a whole top-level domain, or precedes an IP address: write scheme://*.example.com")
	}
	o.oneLabel = append(o.oneLabel, scheme+"://."+parent)
	return nil
}

// hint returns what to write instead of a common mistake, otherwise err.
func hint(entry string, err error) error {
	scheme, authority, ok := strings.Cut(entry, "://")
	switch {
	case entry == "*":
		return errors.New("name each site, or scheme://*.example.com: all sites cannot be allowed, because cookies would let every page act for its visitor")
	case strings.EqualFold(scheme, "ws") || strings.EqualFold(scheme, "wss"):
		return errors.New("write the page's origin, with https:// or http://: browsers send no ws:// or wss:// here")
	case strings.EqualFold(scheme, "file"):
		return errors.New("pages from files have the origin null: write null, which is for tokens only")
	case strings.ContainsAny(entry, " ;\t\n"):
		return errors.New("separate origins by commas")
	case ok && strings.ContainsAny(authority, "/?#"):
		return errors.New("an origin has no path: write scheme://host[:port], without a slash at the end")
	case !ok:
		return errors.New("must begin with its scheme, such as https://")
	case strings.Contains(authority, "*"):
		return errors.New("a wildcard is possible only as the whole first label: write scheme://*.example.com")
	}
	return err
}

// RequireOrigin returns o with the stricter rules of 0.1: a WebSocket by cookie needs an
// allowed Origin, and an event stream needs one or Sec-Fetch-Site: same-origin.
func (o Origins) RequireOrigin() Origins {
	o.required = true
	return o
}

// Check returns nil if a request's Origin field is allowed. Scheme, host and port
// must match; a missing port is the scheme's default. self is the request's own
// scheme://host[:port]. An Opaque origin is allowed only if null is in the list.
//
// Check returns ErrNoOrigin without an Origin field, ErrTwoOrigins for several
// (even equal ones), and ErrOrigin if the origin is malformed or not allowed. The detail
// of ErrOrigin says what was compared and which setting allows it.
func (o Origins) Check(values []string, self string) error {
	switch {
	case len(values) == 0:
		return errNoOrigin
	case len(values) > 1:
		return errTwoOrigins
	case o.null && Opaque(values[0]):
		return nil
	}
	origin, err := canonicalOrigin(values[0])
	if err != nil || !o.allows(origin, self) {
		return o.refuse(values[0], self)
	}
	return nil
}

// Opaque reports whether an Origin field names no site: null, or file://, which WebViews of
// Android and Electron send for pages from files.
func Opaque(origin string) bool { return origin == "null" || origin == "file://" }

func (o Origins) allows(origin, self string) bool {
	if slices.Contains(o.allowed, origin) {
		return true
	}
	if own, err := canonicalOrigin(self); err == nil && own == origin {
		return true
	}
	scheme, authority, _ := strings.Cut(origin, "://")
	label, parent, ok := strings.Cut(authority, ".")
	return ok && label != "" && slices.Contains(o.oneLabel, scheme+"://."+parent)
}

// refuse returns ErrOrigin with what was compared. If only the schemes differ, the cause is
// probably a proxy that terminates TLS and is not trusted. If the hosts differ, the proxy may have
// replaced the page's Host.
func (o Origins) refuse(origin, self string) error {
	listed, remedy := "", "set HERALD_TRUSTED_PROXIES or HERALD_ALLOWED_ORIGINS"
	if len(o.allowed)+len(o.oneLabel) > 0 || o.null {
		listed = " and not in HERALD_ALLOWED_ORIGINS"
	}
	_, page, _ := strings.Cut(origin, "://")
	if _, own, _ := strings.Cut(self, "://"); !strings.EqualFold(page, own) {
		remedy = "list it in HERALD_ALLOWED_ORIGINS, or let your proxy pass on Host"
	}
	return refuse(ErrOrigin, fmt.Sprintf("Origin %s is not %s%s: %s", printable(origin), printable(self), listed, remedy))
}

// printable returns a header's value for an answer: printable ASCII, at most 100 bytes.
func printable(s string) string {
	if len(s) > 100 {
		s = s[:100] + "..."
	}
	if only(s, func(c byte) bool { return ' ' < c && c <= '~' && c != '"' && c != '\\' }) && s != "" {
		return s
	}
	return strconv.QuoteToASCII(s)
}

// OriginRule says when a request with a session cookie may lack an Origin header.
// A request with a token may always lack it, because a page of another site
// cannot make a browser add a token. An Origin that is present must be allowed
// under every rule.
type OriginRule int

const (
	// OriginRequired refuses requests without Origin. It is for unsafe methods, for
	// which browsers always send Origin.
	OriginRequired OriginRule = iota
	// OriginOfWebSocket refuses requests without Origin if Sec-Fetch-Site says that they
	// come from another site. Browsers send Origin with every WebSocket handshake
	// (RFC 6455, 4.1); other clients send neither.
	OriginOfWebSocket
	// OriginOfEvents is OriginOfWebSocket for server-sent events: browsers send a
	// same-origin GET without Origin, and Sec-Fetch-Site only to https and localhost.
	// Without both, a Referer of another host refuses the request.
	OriginOfEvents
	// OriginOptional accepts requests without Origin. It is for safe methods whose
	// response a page of another site cannot read.
	OriginOptional
)

// Source holds the headers that say which site a request comes from.
type Source struct {
	Origin    []string // the Origin fields
	FetchSite []string // the Sec-Fetch-Site fields (W3C Fetch Metadata)
	Referer   []string // the Referer fields (RFC 9110, 10.1.3)
	Self      string   // the request's own scheme://host[:port]
}

var (
	errNoOrigin   = refuse(ErrNoOrigin, "an Origin header is required")
	errCrossSite  = refuse(ErrNoOrigin, "an Origin header is required from a page of another site (Sec-Fetch-Site)")
	errReferer    = refuse(ErrNoOrigin, "an Origin header is required from a page of another site (Referer)")
	errNullCookie = refuse(ErrOrigin, "Origin null is allowed with a token only, not with a cookie")
	errTwoOrigins = refuse(ErrTwoOrigins, "several Origin headers")
)

// Admit returns nil if a request from this source is allowed, given how it was
// authenticated. The errors are those of Check.
func (o Origins) Admit(method Method, rule OriginRule, from Source) error {
	byCookie := method == MethodSession || method == MethodLogin
	if len(from.Origin) > 0 {
		err := o.Check(from.Origin, from.Self)
		if err == nil && byCookie && Opaque(from.Origin[0]) {
			return errNullCookie
		}
		return err
	}
	switch {
	case !byCookie, rule == OriginOptional:
		return nil
	case rule == OriginRequired:
		return errNoOrigin
	case o.required:
		if rule == OriginOfEvents && slices.Equal(from.FetchSite, []string{"same-origin"}) {
			return nil
		}
		return errNoOrigin
	case len(from.FetchSite) > 0:
		if slices.ContainsFunc(from.FetchSite, func(site string) bool { return site != "same-origin" && site != "none" }) {
			return errCrossSite
		}
		return nil
	case rule == OriginOfEvents && !o.sameSite(from.Referer, from.Self):
		return errReferer
	}
	return nil
}

// sameSite reports whether every Referer is a page of the gateway's own host or of an
// allowed origin. Scheme and port of the own host do not count, because a proxy that is
// not trusted may hide them.
func (o Origins) sameSite(referers []string, self string) bool {
	own, err := canonicalOrigin(self)
	for _, referer := range referers {
		scheme, rest, _ := strings.Cut(referer, "://")
		authority := rest
		if end := strings.IndexAny(rest, "/?#"); end >= 0 {
			authority = rest[:end]
		}
		page, bad := canonicalOrigin(scheme + "://" + authority)
		if bad != nil || err != nil || hostOf(page) != hostOf(own) && !o.allows(page, self) {
			return false
		}
	}
	return true
}

// hostOf returns the host of a canonical origin.
func hostOf(origin string) string {
	_, authority, _ := strings.Cut(origin, "://")
	host, _, err := splitAuthority(authority)
	if err != nil {
		return ""
	}
	return host
}

var errOriginForm = errors.New("must be scheme://host[:port], and nothing else")

var defaultPorts = map[string]string{"http": "80", "https": "443"}

// canonicalOrigin returns the same text for equal origins (RFC 6454, section 4):
// scheme and host in lower case, IP addresses as netip prints them, without the
// default port. It does not use net/url, which accepts much that is not an origin.
func canonicalOrigin(s string) (string, error) {
	scheme, authority, ok := strings.Cut(s, "://")
	scheme = strings.ToLower(scheme)
	if !ok || !validScheme(scheme) {
		return "", errOriginForm
	}
	host, port, err := splitAuthority(authority)
	if err != nil {
		return "", err
	}
	if port == "" || port == defaultPorts[scheme] {
		return scheme + "://" + host, nil
	}
	return scheme + "://" + host + ":" + port, nil
}

// validScheme reports whether s is a scheme (RFC 3986, 3.1), in lower case, that a page's
// origin can have: no page has ws or wss, and those of files have the origin null.
func validScheme(s string) bool {
	return s != "" && 'a' <= s[0] && s[0] <= 'z' && s != "ws" && s != "wss" && s != "file" &&
		only(s, func(c byte) bool { return isAlphanumeric(c) || c == '+' || c == '-' || c == '.' })
}

func splitAuthority(authority string) (host, port string, err error) {
	host, colon := authority, strings.LastIndexByte(authority, ':')
	if colon > strings.LastIndexByte(authority, ']') {
		host, port = authority[:colon], authority[colon+1:]
		if !validPort(port) {
			return "", "", errors.New("its port must be 1 to 65535")
		}
	}
	host, err = canonicalHost(host)
	return host, port, err
}

func validPort(s string) bool {
	n, err := strconv.ParseUint(s, 10, 16)
	return err == nil && n > 0 && s[0] != '0'
}

func canonicalHost(host string) (string, error) {
	if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		ip, err := netip.ParseAddr(host[1 : len(host)-1])
		if err != nil || !ip.Is6() || ip.Zone() != "" {
			return "", errors.New("its address is not IPv6")
		}
		return "[" + ip.String() + "]", nil
	}
	if host == "" || !only(host, isHostChar) {
		return "", errOriginForm
	}
	return strings.ToLower(host), nil
}

// isAddress reports whether an authority's host is an IP address.
func isAddress(authority string) bool {
	host, _, err := splitAuthority(authority)
	if err != nil {
		return false
	}
	_, err = netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil
}

// isHostChar reports whether c can occur in a host name as browsers send it
// (punycode), or in an IPv4 address.
func isHostChar(c byte) bool {
	return isAlphanumeric(c) || c == '-' || c == '.' || c == '_'
}
