package sdk_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/openapi"
	"herald/internal/testing/redistest"
)

func customChannels(s *scene) {
	const user = "ana"

	url, received := s.receive()
	label := obj{"en": "Text message", "de": "SMS"}

	file := filepath.Join(s.TempDir(), "channels.json")
	declared := list{
		obj{"name": "sms", "label": label, "url": url, "secret": webhookSecret},
		obj{"name": "slack", "url": url, "secret": olderSecret, "everyone": true},
	}
	if err := os.WriteFile(file, must(json.Marshal(declared)), 0o600); err != nil {
		s.Fatal(err)
	}
	s.use(redistest.Start(s.T).URL(), "HERALD_CHANNELS_FILE="+file)

	// Only a linked user gets the switch, and replacing the preferences keeps the link.
	unlinked := obj{"channels": list{"inbox", "webpush", "slack"}, "labels": nil}
	s.ok("getPreferenceOptions", user).is(unlinked)

	linked := obj{"linked": obj{"sms": obj{"locale": "de"}}}
	s.ok("setPreferences", user, obj{"linked": obj{"sms": obj{}}}).is(obj{"linked": obj{"sms": obj{"locale": nil}}})
	s.ok("updatePreferences", user, linked).is(linked)
	s.ok("setPreferences", user, obj{"channels": obj{"tips": obj{"sms": false}}}).is(linked)
	s.ok("getPreferenceOptions", user).is(obj{"channels": list{"inbox", "webpush", "sms", "slack"}, "labels": obj{"sms": label}})

	// Only a fallback with several steps is listed as an array.
	first := obj{"after": 1, "unless": "never", "via": list{"sms"}}
	second := obj{"after": 3600, "unless": "read", "via": list{"slack"}}
	s.ok("notify", obj{"userId": user, "message": "two", "delay": 3600, "fallback": list{second, first}})
	s.ok("notify", obj{"userId": user, "message": "one", "delay": 7200, "fallback": list{second}})

	later := obj{"unless": "read", "via": list{"slack"}}
	s.ok("listScheduled", user).at("*.fallback").is(list{list{obj{"unless": "never", "via": list{"sms"}}, later}, later})

	message := obj{"title": "Order <1>", "text": "Shipped", "url": "https://app.example/o/1", "translations": obj{"de": obj{"text": "Versandt"}}}
	id := s.ok("notify", obj{"userId": user, "message": message, "workspace": "acme", "fallback": list{first, second}}).at("id").v

	body, header := s.channelRequest(received)
	s.fails("invalid_webhook", "verifyWebhook", olderSecret, body, header)
	s.ok("verifyWebhook", webhookSecret, body, header).is(obj{"id": header["Webhook-Id"], "type": "channel.message", "data": obj{
		"channel": "sms", "userId": user, "workspace": "acme", "locale": "de", "urgency": "normal",
		"title": "Order <1>", "text": "Versandt", "url": message["url"], "count": 1,
		"notifications": list{obj{"id": id, "alwaysVia": "sms", "unless": nil}},
	}})

	await.True(s.T, "the receipt", func() bool {
		return s.ok("getNotification", user, id).is(obj{"alwaysVia": "sms"}).at("channels.sms.0.outcome").v == "sent"
	})

	s.ok("resendNotification", user, id, list{"slack"})
	body, header = s.channelRequest(received)
	s.ok("verifyWebhook", olderSecret, body, header).is(obj{"data": obj{"channel": "slack", "text": "Shipped"}})

	s.ok("getFailures", with{"channel": "sms"})
	s.ok("getSending").is(obj{"channels": obj{"sms": obj{}, "slack": obj{}}})

	for _, path := range []string{"/health", "/users/ana/scheduled", "/users/ana/preferences", fmt.Sprintf("/users/ana/notifications/%.0f", id)} {
		schema := bodyOf(described().Operation("GET", path).Child("responses", "200"))
		if err := schema.ValidateJSON(s.g.Backend("GET", path+"?include=options", "").Body); err != nil {
			s.Errorf("%s is not as described: %v", path, err)
		}
	}

	s.ok("updatePreferences", user, obj{"linked": obj{"sms": nil}}).is(obj{"linked": nil})
	s.ok("getPreferenceOptions", user).is(unlinked)
}

// channelRequest returns the next request to a custom channel, and compares it with the description.
func (s *scene) channelRequest(received <-chan list) (body string, header obj) {
	s.Helper()

	select {
	case request := <-received:
		body = request[0].(string)
		header = request[1].(obj)
	case <-time.After(2 * time.Minute):
		s.Fatal("the channel got no request")
	}

	operation := described().Root.Child("webhooks", "channel.message", "post")
	if err := openapi.CheckBody(operation.Child("requestBody"), header["Content-Type"].(string), body); err != nil {
		s.Errorf("the request is not as described: %v", err)
	}

	return body, header
}
