package foreign

import (
	"cmp"
	"net/url"
	"strings"
	"testing"

	"herald/internal/notify"
)

// FuzzSession: a cookie becomes part of a key only if it is an id, and with a secret only if it is
// signed.
func FuzzSession(f *testing.F) {
	const secret = "keyboard cat"
	f.Add("s:0123456789."+string(sign("0123456789", []byte(secret))), []byte(`{"passport":{"user":"42"}}`))
	f.Add("s%3A0123456789.x", []byte(`{"passport":{"user":42}}`))
	f.Add("0123456789*", []byte(`{"passport":null}`))
	json, express := New(nil, JSON, Options{}), New(nil, Express, Options{Secrets: []string{secret}})
	f.Fuzz(func(t *testing.T, cookie string, value []byte) {
		if id, err := json.sessionID(cookie); err == nil && (id != cookie || strings.ContainsAny(id, "*?[]{}:%\r\n ")) {
			t.Errorf("accepted %q from %q", id, cookie)
		}
		decoded, _ := url.PathUnescape(cookie)
		if id, err := express.sessionID(cookie); err == nil && !strings.Contains(cmp.Or(decoded, cookie), id+".") {
			t.Errorf("accepted %q from %q", id, cookie)
		}
		if user, ok := userAt(value, express.path); ok && !notify.ValidUserID(user) {
			t.Errorf("accepted the user %q", user)
		}
	})
}
