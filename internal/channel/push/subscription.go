package push

import (
	"crypto/ecdh"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"strings"

	"herald/internal/notify"
	"herald/internal/notify/translation"
)

const (
	maxSubscriptions = 10      // of one user; the oldest goes
	maxEndpoint      = 2 << 10 // bytes
)

// Subscription is a browser's PushSubscription.
type Subscription struct {
	Endpoint string `json:"endpoint"` // a secret: who knows it can send to it
	Keys     struct {
		P256dh string `json:"p256dh"`
		Auth   string `json:"auth"`
	} `json:"keys"`
	Expires float64 `json:"expirationTime,omitempty"` // Unix ms; 0: not said

	Locale string `json:"locale,omitempty"` // a language tag, which selects a message's translation; optional

	Origin string `json:"origin,omitempty"` // of the page that subscribed, to which links are relative
	At     int64  `json:"at,omitempty"`     // Unix ms of the last Subscribe
	Login  Login  `json:"login,omitzero"`   // zero if release 0.2.0 stored it

	App      string `json:"app,omitempty"`      // in a Registry: to which Endpoint belongs
	Platform string `json:"platform,omitempty"` // in a Registry: the receiver's operating system, if it is known

	Suspended bool `json:"suspended,omitempty"` // its login is in doubt, so it gets no messages

	stored  string // the value in Redis, if it was read there
	warning string // see Warning
}

// encode returns the value in Redis.
func (s Subscription) encode() []byte {
	value, _ := json.Marshal(s) // it was JSON before
	return value
}

// ID names the subscription without its secret, as Outcome.Subscription does.
func (s Subscription) ID() string { return idOf(s.Endpoint) }

// Host returns the name of the subscription's push service.
func (s Subscription) Host() string { return hostOf(s.Endpoint) }

// Warning says why ParseSubscription has ignored the locale; "" if it has not.
func (s Subscription) Warning() string { return s.warning }

// ParseSubscription reads what JSON.stringify makes of a PushSubscription, and an optional locale. Fields
// that it does not know are ignored, because browsers may add some. So is an invalid locale, because a
// page's wrong lang attribute must not cost its users their pushes. An error is a *notify.FieldError.
func ParseSubscription(body []byte) (Subscription, error) {
	var fields struct {
		Subscription
		Locale   json.RawMessage `json:"locale"`
		Platform json.RawMessage `json:"platform"` // ignored, whatever its type
	}
	if err := json.Unmarshal(body, &fields); err != nil {
		return Subscription{}, &notify.FieldError{Problem: "must be a PushSubscription as JSON"}
	}
	s := fields.Subscription
	s.Locale, s.warning = parseLocale(fields.Locale)
	s.Origin, s.App, s.At, s.Login, s.Suspended = "", "", 0, Login{}, false
	if s.Endpoint == "" || len(s.Endpoint) > maxEndpoint {
		return s, &notify.FieldError{Field: "endpoint", Problem: "must be the URL of a push service"}
	}
	point, err := decode(s.Keys.P256dh)
	if err == nil {
		_, err = ecdh.P256().NewPublicKey(point)
	}
	if err != nil {
		return s, &notify.FieldError{Field: "keys.p256dh", Problem: "must be a public key on P-256, in base64url"}
	}
	auth, err := decode(s.Keys.Auth)
	if err != nil || len(auth) != 16 {
		return s, &notify.FieldError{Field: "keys.auth", Problem: "must be 16 bytes in base64url"}
	}
	s.Keys.P256dh, s.Keys.Auth = base64.RawURLEncoding.EncodeToString(point), base64.RawURLEncoding.EncodeToString(auth)
	return s, nil
}

func parseLocale(value json.RawMessage) (locale, warning string) {
	if value != nil && json.Unmarshal(value, &locale) != nil {
		return "", "locale is ignored: it must be a string"
	}
	locale, err := translation.ParseLocale(locale)
	if err != nil {
		return "", "locale is ignored: it " + err.Error()
	}
	return locale, ""
}

// ParseEndpoint reads {"endpoint":"…"}; a whole PushSubscription is fine too. An error is a
// *notify.FieldError.
func ParseEndpoint(body []byte) (string, error) {
	var s struct{ Endpoint string }
	if json.Unmarshal(body, &s) != nil || s.Endpoint == "" {
		return "", &notify.FieldError{Field: "endpoint", Problem: "is required and must be a string"}
	}
	return s.Endpoint, nil
}

var urlAlphabet = strings.NewReplacer("+", "-", "/", "_")

// decode also accepts plain base64, which a page gets from btoa.
func decode(text string) ([]byte, error) {
	return base64.RawURLEncoding.DecodeString(urlAlphabet.Replace(strings.TrimRight(text, "=")))
}

// idOf names a subscription without its secret.
func idOf(endpoint string) string {
	sum := sha256.Sum256([]byte(endpoint))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}
