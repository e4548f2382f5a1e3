package push

import (
	"crypto/ecdh"
	"encoding/base64"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// FuzzEndpoint: what a user subscribes can make the gateway call a push service only, as net/http
// understands the address.
func FuzzEndpoint(f *testing.F) {
	keys := `"keys":{"p256dh":"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4","auth":"BTBZMqHH6r4Tts7J_aSIgg"}`
	for _, endpoint := range []string{"https://fcm.googleapis.com/x", "https://a.push.apple.com:443/", "https://fcm.googleapis.com@127.0.0.1/", "https://127.0.0.1\\\\@fcm.googleapis.com/"} {
		f.Add([]byte(`{"endpoint":"` + endpoint + `",` + keys + `}`))
	}
	hosts, err := ParseHosts(defaultHosts)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		endpoint, err := ParseEndpoint(body)
		if s, errSub := ParseSubscription(body); errSub == nil && err == nil && len(s.Endpoint) > maxEndpoint {
			t.Errorf("accepted an endpoint of %d bytes", len(s.Endpoint))
		}
		if err != nil || !hosts.allow(endpoint) {
			return
		}
		r, err := http.NewRequest(http.MethodPost, endpoint, nil)
		if err != nil {
			return
		}
		host := strings.ToLower(strings.TrimSuffix(r.URL.Host, ":443"))
		_, domain, _ := strings.Cut(host, ".")
		if r.URL.Scheme != "https" || !slices.Contains(hosts, host) && !slices.Contains(hosts, "*."+domain) {
			t.Errorf("%q would call %s", endpoint, r.URL)
		}
	})
}

// FuzzParseHosts: each host that an operator may list is one that messages go to.
func FuzzParseHosts(f *testing.F) {
	f.Add("push.example.com, *.notify.example.com")
	f.Add("127.0.0.1,[::1]")
	f.Fuzz(func(t *testing.T, text string) {
		hosts, _ := ParseHosts(text)
		for _, h := range hosts {
			if endpoint := "https://" + strings.Replace(h, "*", "a", 1) + "/x"; !hosts.allow(endpoint) {
				t.Errorf("%q does not allow %s", text, endpoint)
			}
		}
	})
}

// FuzzParseKey: browsers can subscribe with each accepted key, and it has one spelling.
func FuzzParseKey(f *testing.F) {
	f.Add("q1dXpw3UpT5VOmu_cf_v6ih07Aems3njxI-JWgLcM94=")
	f.Fuzz(func(t *testing.T, text string) {
		key, err := ParseKey(text)
		if err != nil {
			return
		}
		public, err := base64.RawURLEncoding.DecodeString(key.Public)
		if err == nil {
			_, err = ecdh.P256().NewPublicKey(public)
		}
		if again, errAgain := ParseKey(key.private); err != nil || errAgain != nil || again != key {
			t.Errorf("%q: %v, then %v, %v and %v", text, key, again, err, errAgain)
		}
	})
}
