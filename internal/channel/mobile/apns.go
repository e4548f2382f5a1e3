package mobile

import (
	"context"
	"crypto/elliptic"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"herald/internal/base/input"
	"herald/internal/notify/pushjson"
)

// Limit: On iOS, expo-notifications does not see a very long url. A push has it both beside aps and under body, and
// drops the second copy if it does not fit. Send a short id in push.data instead.

// apns sends through the Apple Push Notification service:
// https://developer.apple.com/documentation/usernotifications/sending-notification-requests-to-apns
type apns struct {
	url, topic string
	transport  http.RoundTripper
	bearer     bearer
}

// apnsErrors has the reasons that their status does not classify.
var apnsErrors = map[string]meaning{
	"Unregistered":           {gone, ""},
	"ExpiredToken":           {gone, ""},
	"BadDeviceToken":         {badToken, "the token is invalid, or for the other environment: check sandbox"},
	"DeviceTokenNotForTopic": {badToken, "the token is for another app: check bundleId"},
	"MissingDeviceToken":     {badToken, ""},
	"BadPath":                {badToken, ""},
	"BadTopic":               {badCredentials, "check bundleId"},
	"MissingTopic":           {badCredentials, "check bundleId"},
	"TopicDisallowed":        {badCredentials, "the key may not send to this bundleId"},
	"InvalidProviderToken":   {badCredentials, "check keyFile, keyId and teamId"},
	"ExpiredProviderToken":   {badCredentials, "check this machine's clock"},
	"IdleTimeout":            {retry, ""},
}

func newAPNs(s *appSettings) provider {
	keyID, team, topic := s.word("keyId"), s.word("teamId"), s.word("bundleId")
	origin := "https://api.push.apple.com"
	if s.flag("sandbox") {
		origin = "https://api.sandbox.push.apple.com"
	}
	e := s.origin(origin)
	pem, err := input.PEM(s.file("keyFile"))
	s.check("keyFile", err)
	key, err := jwt.ParseECPrivateKeyFromPEM(pem)
	if err != nil || key.Curve != elliptic.P256() {
		s.check("keyFile", errors.New("must be the .p8 file from Apple, with a private P-256 key"))
	}
	if s.err != nil {
		return nil
	}
	// Apple accepts a JWT for an hour, and a new one every 20 minutes.
	sign := func(context.Context) (string, time.Duration, *response) {
		t := jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{"iss": team, "iat": time.Now().Unix()})
		t.Header["kid"] = keyID
		signed, err := t.SignedString(key)
		if err != nil {
			return "", 0, &response{verdict: badCredentials, detail: "the key cannot sign"}
		}
		return signed, 40 * time.Minute, nil
	}
	return &apns{e.url + "/3/device/", topic, firstAlone(s.preferHTTP2(e)), bearer{issue: sign, rest: 20 * time.Minute, lock: make(chan struct{}, 1)}}
}

// firstAlone sends one request at a time while the connection may be new. Apple allows it one stream until it has
// seen a valid JWT, so a burst would open a connection per push. StrictMaxConcurrentRequests of net/http stalls there.
func firstAlone(t http.RoundTripper) http.RoundTripper {
	var openUntil atomic.Int64
	turn := make(chan struct{}, 1) // holds a value during a single request; never closed
	closed := func() bool { return time.Now().Unix() >= openUntil.Load() }
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		if closed() {
			select {
			case turn <- struct{}{}:
			case <-r.Context().Done():
				return nil, r.Context().Err()
			}
			if closed() {
				defer func() { <-turn }()
			} else {
				<-turn
			}
		}
		resp, err := t.RoundTrip(r)
		if err != nil || resp.StatusCode == http.StatusForbidden {
			openUntil.Store(0)
		} else {
			openUntil.Store(time.Now().Add(time.Minute).Unix())
		}
		return resp, err
	})
}

// preferHTTP2 returns a transport that keeps to one HTTP/2 connection. Without TLS nothing negotiates the
// protocol, so it tries HTTP/2 and then HTTP/1.1, and keeps the first that gets a response.
func (s *appSettings) preferHTTP2(e *endpoint) http.RoundTripper {
	if strings.HasPrefix(e.url, "https:") {
		e.transport.MaxConnsPerHost = 1
		return e.transport
	}
	h2c := e.transport.Clone()
	h2c.MaxConnsPerHost, h2c.Protocols = 1, new(http.Protocols)
	h2c.Protocols.SetUnencryptedHTTP2(true)
	s.transports = append(s.transports, h2c)
	var working atomic.Pointer[http.Transport]
	return roundTripper(func(r *http.Request) (resp *http.Response, err error) {
		if t := working.Load(); t != nil {
			return t.RoundTrip(r)
		}
		for _, t := range []*http.Transport{h2c, e.transport} {
			attempt := r.Clone(r.Context())
			attempt.Body, _ = r.GetBody() // from memory
			if resp, err = t.RoundTrip(attempt); err == nil {
				working.Store(t)
				break
			}
		}
		return resp, err
	})
}

var apnsToken = regexp.MustCompile(`^[0-9A-Fa-f]+$`)

func (*apns) checkToken(token string) error {
	if len(token) > 512 || !apnsToken.MatchString(token) {
		return errors.New("must be an APNs device token: up to 512 hexadecimal digits")
	}
	return nil
}

func (a *apns) send(ctx context.Context, token string, p Push) response {
	if err := a.checkToken(token); err != nil { // it becomes a part of the URL, and the app may have changed its provider
		return response{verdict: badToken, detail: "the token " + err.Error()}
	}
	body := apnsPayload(p.fit(func(p Push) int { return len(apnsPayload(p)) }))
	header := apnsHeaders(p)
	header["apns-topic"] = a.topic
	return a.bearer.do(ctx, func(signed string) (response, bool) {
		header["authorization"] = "bearer " + signed
		got, err := post(ctx, a.transport, a.url+token, header, body)
		if err != nil {
			return unanswered(err), false
		}
		if got.status == http.StatusOK {
			return response{status: got.status}, false
		}
		var failure struct {
			Reason    string
			Timestamp int64
		}
		_ = json.Unmarshal(got.body, &failure) // without a reason, the status decides
		r := got.judge(failure.Reason, apnsErrors)
		if r.verdict == gone && failure.Timestamp > 0 {
			r.goneAt = time.UnixMilli(failure.Timestamp)
		}
		return r, failure.Reason == "ExpiredProviderToken"
	})
}

func apnsPayload(p Push) []byte {
	if p.OnlyBadge {
		return pushjson.Marshal(object{"aps": aps(p)})
	}
	payload, dictionary := p.data(), aps(p)
	dictionary["alert"] = object{"title": p.Title, "body": p.Text}.compact()
	payload["aps"], payload["body"] = dictionary, p.bodyData()
	if p.Picture != "" && payload["image"] == nil { // the app's own data may have that name
		payload["image"] = p.Picture
	}
	return pushjson.Marshal(payload)
}

// aps returns Apple's dictionary without the alert, which FCM adds itself.
func aps(p Push) object {
	if p.OnlyBadge {
		return object{"badge": p.Badge}
	}

	dictionary := object{"badge": p.Badge, "sound": p.sound(), "interruption-level": presentations[p.Urgency].interruption}
	if p.Picture != "" { // only the app's notification service extension can attach it
		dictionary["mutable-content"] = 1
	}

	return dictionary.compact()
}

func apnsHeaders(p Push) map[string]string {
	h := map[string]string{"apns-push-type": "alert", "apns-priority": presentations[p.Urgency].apnsPriority}
	if p.TTL > 0 {
		h["apns-expiration"] = strconv.FormatInt(time.Now().Unix()+p.seconds(), 10)
	} else if p.OnlyBadge {
		h["apns-expiration"] = "0"
	}
	if p.Tag != "" {
		h["apns-collapse-id"] = p.Tag
	}
	return h
}
