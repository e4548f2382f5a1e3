package mobile

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"herald/internal/delivery/pushtext"
	"herald/internal/notify"
	"herald/internal/notify/pushjson"
	"herald/internal/notify/pushoptions"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

// The SDKs get the same pushes in their own terms. Their requests must equal ours, and they must understand the
// mocks' responses.
func TestIntegrationRequestsEqualThoseOfTheSDKs(t *testing.T) {
	const dir = "../../../tests/pushsdks"
	node := redistest.Require(t, "node")
	if _, err := os.Stat(dir + "/node_modules/.package-lock.json"); err != nil {
		redistest.Missing(t, "the npm packages of tests/pushsdks are not installed: run `make deps`")
	}
	long := strings.Repeat("語\"<&>\n", 100) // expo-server-sdk compresses it
	cases := []struct {
		ours   Push
		theirs object
	}{
		{Push{Title: "Hi", Text: "there", ID: 1}, object{"title": "Hi", "text": "there", "badge": 0, "data": object{"id": "1"}}},
		{
			Push{Title: "Grüße 🎉", Text: long, Badge: 7, ID: 2, Kind: "comment", URL: "/a?b=1&c=2", Workspace: "acme", TTL: time.Hour, Urgency: notify.UrgencyHigh, Tag: "post:1", Series: true},
			object{
				"title": "Grüße 🎉", "text": long, "badge": 7, "ttl": 3600, "level": "time-sensitive", "tag": "post:1", "collapse": "post:1",
				"data": object{"id": "2", "kind": "comment", "url": "/a?b=1&c=2", "workspace": "acme"},
			},
		},
		{
			Push{Title: "Later", Badge: 1, ID: 3, TTL: 365 * 24 * time.Hour, Urgency: notify.UrgencyLow},
			object{"title": "Later", "badge": 1, "ttl": 2419200, "low": true, "level": "passive", "data": object{"id": "3"}},
		},
		{
			Push{Title: "Shipped", Badge: 9, Items: 3, ID: 4, Tag: "t", Group: &pushtext.Group{Key: "k", Count: 2, ActorCount: 1, Actors: []notify.Actor{{ID: "ana"}}}, Options: pushoptions.Options{
				Data: map[string]string{"orderId": "7"}, Sound: pushoptions.Sound{Given: true, Name: "parcel.caf"}, AndroidChannel: "orders",
			}},
			object{
				"title": "Shipped", "badge": 9, "items": 3, "tag": "t", "sound": "parcel.caf", "channel": "orders",
				"data": object{"id": "4", "orderId": "7", "group": `{"key":"k","count":2,"actorCount":1,"actors":[{"id":"ana"}]}`},
			},
		},
		{
			Push{Title: "Ana", ID: 6, Picture: "https://example.com/a.png"},
			object{"title": "Ana", "badge": 0, "image": "https://example.com/a.png", "data": object{"id": "6"}},
		},
		{
			Push{Title: "Silent", ID: 5, Options: pushoptions.Options{Sound: pushoptions.Sound{Given: true}}},
			object{"title": "Silent", "badge": 0, "sound": false, "data": object{"id": "5"}},
		},
	}
	eachService(t, func(t *testing.T, s *sender) {
		var pushes []object
		for _, c := range cases {
			s.expect(s.token("live"), c.ours, accepted)
			theirs := maps.Clone(c.theirs)
			theirs["token"] = s.token("live")
			pushes = append(pushes, theirs)
		}
		s.Kill(s.token("dead"))
		s.Foreign(s.token("foreign"))
		for _, name := range []string{"dead", "foreign"} {
			pushes = append(pushes, object{"token": s.token(name), "title": "Hi", "badge": 0, "data": object{}})
		}
		s.entry["pushes"] = pushes
		cmd := exec.CommandContext(t.Context(), node, "send.mjs", string(pushjson.Marshal(s.entry)))
		cmd.Dir, cmd.Env, cmd.Stderr = dir, []string{"METADATA_SERVER_DETECTION=none"}, t.Output()
		out, err := cmd.Output()
		want := strings.Repeat("ok ", len(cases)) + map[string]string{
			"fcm":  "messaging/registration-token-not-registered messaging/mismatched-credential",
			"apns": "Unregistered DeviceTokenNotForTopic",
			"expo": "DeviceNotRegistered ok",
		}[s.service]
		if err != nil || string(out) != want {
			t.Fatalf("the SDK reports %q, %v; want %q", out, err, want)
		}
		got := s.To(s.token("live"))
		for i := range cases {
			if ours, theirs := comparableRequest(got[i]), comparableRequest(got[len(cases)+i]); ours != theirs {
				t.Errorf("push %d:\nours   %s\ntheirs %s", i, ours, theirs)
			}
		}
	})
}

var expiration = regexp.MustCompile(`"apns-expiration":"(\d+)"`)

// comparableRequest returns the body and the service's own headers with sorted names, and an expiration in hours
// from now.
func comparableRequest(p mobiletest.Push) string {
	var body any
	_ = json.Unmarshal(p.Body, &body) // the mock has decoded it
	scheme, _, _ := strings.Cut(p.Header.Get("Authorization"), " ")
	request := object{"body": body, "authorization": scheme, "apns-priority": "10"} // Apple's default
	for name := range p.Header {
		if strings.HasPrefix(name, "Apns-") {
			request[strings.ToLower(name)] = p.Header.Get(name)
		}
	}
	return expiration.ReplaceAllStringFunc(string(pushjson.Marshal(request)), func(field string) string {
		at, _ := strconv.ParseInt(expiration.FindStringSubmatch(field)[1], 10, 64)
		return "expires in " + time.Until(time.Unix(at, 0)).Round(time.Hour).String()
	})
}
