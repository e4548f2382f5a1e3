package mobile

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/oauth2"
	grant "golang.org/x/oauth2/jwt"

	"herald/internal/base/input"
	"herald/internal/net/fetch"
	"herald/internal/notify/pushjson"
)

// fcm sends through Firebase Cloud Messaging:
// https://firebase.google.com/docs/reference/fcm/rest/v1/projects.messages
type fcm struct {
	url       string
	transport http.RoundTripper
	bearer    bearer
}

// fcmErrors has the codes that their status does not classify.
var fcmErrors = map[string]meaning{
	"UNREGISTERED":       {gone, ""},
	"SENDER_ID_MISMATCH": {badToken, "the token belongs to another Firebase project"},
	// One token of an iPhone or a browser can cause it in a project that serves Android well.
	"THIRD_PARTY_AUTH_ERROR": {badToken, "the Firebase project has no valid APNs or Web Push key for this device"},
	"PERMISSION_DENIED":      {badCredentials, "enable the Firebase Cloud Messaging API, and allow the service account to send"},
}

func newFCM(s *appSettings) provider {
	const field = "credentialsFile"
	e := s.origin("https://fcm.googleapis.com")
	content := input.Text(s.file(field))
	if s.check(field, checkJSON(content)); s.err != nil {
		return nil
	}
	account := map[string]string{}
	for _, name := range []string{"private_key", "client_email", "project_id", "private_key_id", "token_uri"} {
		var value string
		_ = json.Unmarshal(input.Field(content, []string{name}), &value) // another type counts as missing
		if account[name] = value; value == "" && name != "private_key_id" && name != "token_uri" {
			s.check(field, fmt.Errorf("it has no %s: it must be the key of a service account, not google-services.json", name))
		}
	}
	key, err := input.PEM([]byte(account["private_key"]))
	if err == nil {
		if _, err = jwt.ParseRSAPrivateKeyFromPEM(key); err != nil {
			err = errors.New("must be a private RSA key")
		}
	}
	s.check(field+": private_key", err)
	tokens := s.endpoint(field+": token_uri", cmp.Or(account["token_uri"], "https://oauth2.googleapis.com/token"))
	if s.err != nil {
		return nil
	}
	config := &grant.Config{
		Email: account["client_email"], PrivateKey: key, PrivateKeyID: account["private_key_id"], TokenURL: tokens.url,
		Scopes: []string{"https://www.googleapis.com/auth/firebase.messaging"},
	}
	issue := func(ctx context.Context) (string, time.Duration, *response) {
		return accessToken(ctx, config, tokens.transport)
	}
	address := e.url + "/v1/projects/" + url.PathEscape(account["project_id"]) + "/messages:send"
	return &fcm{address, e.transport, bearer{issue: issue, lock: make(chan struct{}, 1)}}
}

var oauthErrors = map[string]meaning{
	"invalid_grant": {badCredentials, "the service account or its key was deleted or disabled, or this machine's clock is wrong"},
}

// accessToken exchanges the service account's signature for a token.
func accessToken(ctx context.Context, config *grant.Config, t http.RoundTripper) (string, time.Duration, *response) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client := &http.Client{
		// The library does not pass its context to the request.
		Transport:     roundTripper(func(r *http.Request) (*http.Response, error) { return t.RoundTrip(r.WithContext(ctx)) }),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	token, err := config.TokenSource(context.WithValue(ctx, oauth2.HTTPClient, client)).Token()
	if rejected, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		var failure struct{ Error string }
		_ = json.Unmarshal(rejected.Body, &failure) // without a code, the status decides
		r := reply{status: rejected.Response.StatusCode, retryAfter: fetch.RetryAfter(rejected.Response.Header)}.judge(failure.Error, oauthErrors)
		if r.verdict != retry { // the request contains no message
			r.verdict = badCredentials
		}
		r.detail = "token_uri: " + r.detail
		return "", 0, &r
	}
	if err == nil && token.AccessToken == "" {
		err = errors.New("token_uri: the response has no access_token")
	}
	if err != nil {
		return "", 0, new(unanswered(err))
	}
	life := time.Hour
	if !token.Expiry.IsZero() {
		life = time.Until(token.Expiry)
	}
	return token.AccessToken, life * 9 / 10, nil
}

var fcmToken = regexp.MustCompile(`^[\w:.+/=~-]+$`)

func (*fcm) checkToken(token string) error {
	if len(token) > 1000 || !fcmToken.MatchString(token) {
		return errors.New("must be an FCM registration token: up to 1,000 letters, digits and characters of _-:.+/=~")
	}
	return nil
}

func (f *fcm) send(ctx context.Context, token string, p Push) response {
	// The whole request is measured, which leaves room for the fields that FCM adds to the payload. The token is no
	// part of the payload, so an unusually long one must not take the room of the app's data.
	usual := token[:min(len(token), 200)]
	body := fcmRequest(token, p.fit(func(p Push) int { return len(fcmRequest(usual, p)) }))
	return f.bearer.do(ctx, func(access string) (response, bool) {
		got, err := post(ctx, f.transport, f.url, map[string]string{"Authorization": "Bearer " + access}, body)
		if err != nil {
			return unanswered(err), false
		}
		r := fcmResponse(got)
		return r, r.verdict == badCredentials && r.status == http.StatusUnauthorized
	})
}

func fcmRequest(token string, p Push) []byte {
	payload := object{"aps": aps(p)}
	apple := object{"headers": apnsHeaders(p), "payload": payload}
	if p.OnlyBadge {
		return pushjson.Marshal(object{"message": object{"token": token, "apns": apple}})
	}
	if !p.Android { // not in data, which takes only strings and also reaches Android
		payload["body"] = p.bodyData()
	}
	android := object{
		"priority": presentations[p.Urgency].priority, "collapse_key": p.collapseKey(),
		"notification": object{"notification_count": p.androidCount(), "tag": p.Tag, "channel_id": p.AndroidChannel}.compact(),
	}
	if p.TTL > 0 {
		android["ttl"] = fmt.Sprint(p.seconds(), "s")
	}
	return pushjson.Marshal(object{"message": object{
		"token": token, "notification": object{"title": p.Title, "body": p.Text, "image": p.Picture}.compact(), "data": p.data(),
		"android": android.compact(), "apns": apple,
	}})
}

func fcmResponse(got reply) response {
	if got.status == http.StatusOK {
		return response{status: got.status}
	}
	var failure struct {
		Error struct {
			Status, Message string
			Details         []struct {
				Type            string `json:"@type"`
				ErrorCode       string
				FieldViolations []struct{ Field string }
			}
		}
	}
	_ = json.Unmarshal(got.body, &failure) // without a code, the status decides
	code, aboutToken := failure.Error.Status, strings.Contains(failure.Error.Message, "registration token")
	for _, d := range failure.Error.Details {
		if strings.HasSuffix(d.Type, "FcmError") {
			code = cmp.Or(d.ErrorCode, code)
		}
		for _, v := range d.FieldViolations {
			aboutToken = aboutToken || v.Field == "message.token"
		}
	}
	r := got.judge(code, fcmErrors)
	if r.verdict == refused && aboutToken {
		r.verdict, r.detail = badToken, r.detail+": the token is malformed"
	}
	if r.status == http.StatusTooManyRequests {
		r.retryAfter = cmp.Or(r.retryAfter, time.Minute) // FCM's quotas are per minute
	}
	return r
}
