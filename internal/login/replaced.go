package login

import (
	"iter"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// replacement is what a response's Set-Cookie headers do to the cookies of its request.
type replacement struct {
	names string        // of the changed or deleted cookies that must not be repeated, comma-separated
	life  time.Duration // the shortest lifetime of the changed rolling cookies; 0: none is known
}

const (
	// maxNames is how many bytes of cookies' names are cached and logged.
	maxNames = 512
	// shortestLife keeps a brief rolling cookie, such as a flash message, from closing connections.
	shortestLife = 5 * time.Minute
)

var (
	// harmless cookies prove no login. Auth.js resets its callback URL whenever it is called at another
	// origin than the browser's, as the gateway does (lib/utils/callback-url.js in @auth/core).
	harmless = regexp.MustCompile(`^(__Secure-|__Host-)?(authjs|next-auth)\.(callback-url|csrf-token)$`)
	// chunk ends the names of a cookie that Auth.js, Better Auth or Supabase has split.
	chunk = regexp.MustCompile(`\.\d+$`)
)

// replacedBy does not read values with net/http's parser, which drops some that browsers accept.
func (v Visit) replacedBy(setCookies, rolling []string) (r replacement) {
	var names []string
	seen := map[string]bool{}
	for _, line := range slices.Backward(setCookies) { // the last of a name counts
		pair, attributes, _ := strings.Cut(line, ";")
		name, value := cutPair(pair)
		switch {
		case seen[name], !v.differs(name, value), harmless.MatchString(name):
		case !rolls(rolling, name):
			names = append(names, name)
		default:
			if life := lifetime(attributes); life >= shortestLife && (r.life == 0 || life < r.life) {
				r.life = life
			}
		}
		seen[name] = true
	}
	slices.Sort(names)
	r.names = shorten(strings.Join(names, ","))
	return r
}

func shorten(names string) string { return names[:min(len(names), maxNames)] }

// differs reports whether the visit has cookies of a name, but none with the value.
func (v Visit) differs(name, value string) (sent bool) {
	for n, old := range v.cookies() {
		if n == name && old == value {
			return false
		}
		sent = sent || n == name
	}
	return sent
}

// rolls reports whether Options.Rolling covers a cookie.
func rolls(rolling []string, name string) bool {
	whole := chunk.ReplaceAllString(name, "")
	return slices.ContainsFunc(rolling, func(entry string) bool {
		prefix, wild := strings.CutSuffix(entry, "*")
		return entry == name || entry == whole || wild && strings.HasPrefix(name, prefix)
	})
}

// lifetime reads the attributes of a Set-Cookie header. It is positive only if they end the cookie later.
func lifetime(attributes string) time.Duration {
	c, err := http.ParseSetCookie("a=;" + attributes)
	switch {
	case err != nil:
		return 0
	case c.MaxAge != 0:
		return time.Duration(min(c.MaxAge, 1<<31-1)) * time.Second
	}
	return time.Until(c.Expires)
}

// cookies yields names and decoded values.
func (v Visit) cookies() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		header, _, _ := strings.Cut(string(v), "\n")
		for pair := range strings.SplitSeq(header, ";") {
			if strings.Contains(pair, "=") && !yield(cutPair(pair)) { // a bare value must not pass for a name
				return
			}
		}
	}
}

// cutPair removes quotes and percent-encoding, in which a page's script and the app may differ.
func cutPair(pair string) (name, value string) {
	name, value, _ = strings.Cut(pair, "=")
	value = strings.Trim(strings.TrimSpace(value), `"`)
	if decoded, err := url.PathUnescape(value); err == nil {
		value = decoded
	}
	return strings.TrimSpace(name), value
}
