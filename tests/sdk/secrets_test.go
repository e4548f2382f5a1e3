package sdk_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const (
	longSecret    = "a secret with spaces and more than 32 bytes: é="
	webhookSecret = "whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u"
	olderSecret   = "whsec_+/+/YW4gb2xkZXIgc2VjcmV0IG9mIHRoZSB0ZXN0cw=="
)

func tokens(s *scene) {
	const user, k1 = "tøken/1", "k1=HS256:" + gatewaytest.JWTSecret
	s.ok("notify", to(user, "for the token"))
	part := func(token value, i int) value {
		return value{s.T, convert[any](json.RawMessage(must(base64.RawURLEncoding.DecodeString(strings.Split(token.v.(string), ".")[i]))))}
	}
	for keys, header := range map[string]obj{
		gatewaytest.JWTSecret: {"alg": "HS256", "kid": nil},
		k1 + "\r\n":           {"alg": "HS256", "kid": "k1"},
		"rsa=RS256:@public.pem, " + k1 + ",k0=HS256:x": {"alg": "HS256", "kid": "k1"},
		"k2==HS512:" + longSecret + "\r\n" + k1:        {"alg": "HS512", "kid": "k2="},
	} {
		token := s.ok("userToken", keys, user)
		part(token, 0).is(header)
		value{s.T, s.g.Do("GET", "/inbox", "", fmt.Sprint("Authorization: Bearer ", token.v)).Body}.says("for the token")
		part(token, 1).is(obj{"exp": part(token, 1).at("iat").v.(float64) + 3600})
	}
	claims := part(s.ok("userToken", k1, user, with{"ttl": 59.5, "claims": obj{"aud": "app", "sub": "admin"}}), 1)
	claims.is(obj{"sub": user, "aud": "app", "exp": claims.at("iat").v.(float64) + 60})

	for keys, reason := range map[string]string{
		"": "32 bytes", "hunter2": "32 bytes", "k1=HS256:hunter2": "32 bytes",
		"rsa=RS256:@a-file-whose-name-has-32-bytes.pem": "no HMAC key", "k1=HS256:@a-file-whose-name-has-32-bytes.txt": "names a file",
	} {
		s.fails("usage", "userToken", keys, user).at("text").says(reason)
	}
	s.fails("usage", "userToken", k1, "")
	s.fails("usage", "userToken", k1, user, with{"ttl": -1})
}

// receive starts a server, and returns its URL and the body and headers of each request.
func (s *scene) receive() (string, <-chan list) {
	received := make(chan list, 16)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		header := obj{}
		for name := range r.Header {
			header[name] = r.Header.Get(name)
		}
		received <- list{string(body), header}
	}))
	s.Cleanup(receiver.Close)

	return receiver.URL, received
}

func gatewayWebhooks(s *scene) {
	url, received := s.receive()
	s.use(redistest.Start(s.T).URL(), "HERALD_WEBHOOK_URL="+url, "HERALD_WEBHOOK_EVENTS=notification.action",
		"HERALD_WEBHOOK_SECRET="+webhookSecret+","+olderSecret)
	message := obj{"title": "Grüße 🔔", "actions": list{obj{"id": "accept", "label": "Accept"}}}
	id := s.ok("notify", to("hooked", message)).at("id").v
	s.g.Do("POST", "/inbox/action", string(must(json.Marshal(obj{"id": id, "action": "accept"}))), "Authorization: Bearer "+gatewaytest.UserToken("hooked"))
	select {
	case hook := <-received:
		for _, secret := range []string{webhookSecret, olderSecret} {
			s.ok("verifyWebhook", secret, hook[0], hook[1]).is(obj{
				"id": hook[1].(obj)["Webhook-Id"], "type": "notification.action",
				"data": obj{"userId": "hooked", "id": id, "action": "accept", "notification": obj{"message": message}},
			})
		}
	case <-time.After(2 * time.Minute):
		s.Fatal("no webhook")
	}
}

// libraryWebhooks verifies what the npm package standardwebhooks has signed.
func libraryWebhooks(s *scene) {
	const body = `{"type":"user.online", "timestamp":"2026-05-04T09:30:00.123Z","data":{"userId":"ü"}}`
	const script = `const [library, secret, body] = process.argv.slice(1), hook = new (require(library).Webhook)(secret);
		console.log(JSON.stringify([0, -3600, 3600].map((shift) => {
			const time = Math.floor(Date.now() / 1000) + shift;
			return {'webhook-id': 'msg_1', 'webhook-timestamp': String(time), 'webhook-signature': hook.sign('msg_1', new Date(time * 1000), body)};
		})))`
	library := installed(s.T, "../e2e/node/node_modules/standardwebhooks")
	signed := convert[[]obj](json.RawMessage(must(exec.Command(redistest.Require(s, "node"), "-e", script, library, olderSecret, body).Output())))
	changed := func(name string, v any) obj {
		header := maps.Clone(signed[0])
		header[name] = v
		return header
	}
	signature := signed[0]["webhook-signature"].(string)

	s.ok("verifyWebhook", olderSecret, body, signed[0]).is(obj{"id": "msg_1", "type": "user.online", "data": obj{"userId": "ü"}})
	s.ok("verifyWebhook", webhookSecret+", "+olderSecret+"\n", body, changed("webhook-signature", "v1,!! v1a,AAAA v1, "+signature))
	for _, shifted := range signed[1:] {
		s.fails("invalid_webhook", "verifyWebhook", olderSecret, body, shifted).at("detail").says("too far from now")
		s.ok("verifyWebhook", olderSecret, body, shifted, with{"tolerance": 7200})
	}
	s.fails("invalid_webhook", "verifyWebhook", webhookSecret, body, signed[0]).at("detail").is("no signature matches")
	s.fails("invalid_webhook", "verifyWebhook", olderSecret, body+" ", signed[0])
	for _, header := range []obj{
		{}, changed("webhook-id", "msg_2"), changed("webhook-id", "é"), changed("webhook-timestamp", "NaN"), changed("webhook-timestamp", strings.Repeat("9", 30)),
		changed("webhook-timestamp", signed[1]["webhook-timestamp"]), changed("webhook-signature", "v1,"), changed("webhook-signature", "v1,é"),
		changed("webhook-signature", "v2"+signature[2:]), changed("webhook-signature", signature[:23]),
	} {
		s.fails("invalid_webhook", "verifyWebhook", olderSecret, body, header, with{"tolerance": 7200})
	}
	for _, secrets := range []string{"", "whsec_", "whsec_hunter2", olderSecret + ","} {
		s.fails("usage", "verifyWebhook", secrets, body, signed[0])
	}
}
