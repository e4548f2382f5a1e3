package notify

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestFallbackOfARequest(t *testing.T) {
	parse := func(fallback string) (Request, error) {
		return ParseRequest([]byte(`{"userId":"42","message":1,"fallback":` + fallback + `}`))
	}
	r, err := parse(`{"after":"90s","unless":"read","via":["webpush"]}`)
	if err != nil || r.Fallback.After != 90*time.Second || r.Fallback.Unless != FallbackRead || len(r.Fallback.Via) != 1 {
		t.Errorf("%+v, %v", r.Fallback, err)
	}
	if r, err = parse(`{"after":"1h"}`); err != nil || r.Fallback.Unless != FallbackAcked || len(r.Fallback.Via) != 2 {
		t.Errorf("%+v, %v", r.Fallback, err)
	}
	if r, err = parse(`null`); err != nil || r.Fallback != nil {
		t.Errorf("%+v, %v", r.Fallback, err)
	}
	for text, problem := range map[string]string{
		`{}`: "fallback.after", `{"after":"0s"}`: "1s to 7d", `{"after":"8d"}`: "fallback.after", `1`: "fallback",
		`{"after":"1m","unless":"x"}`: "acked, seen, read", `{"after":"1m","via":[]}`: "webpush, webhook", `{"after":"1m","via":["sms"]}`: "webpush, webhook", `{"after":"1m","x":1}`: "not a known field",
	} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), problem) {
			t.Errorf("%s: %v, want %q", text, err, problem)
		}
	}
	if _, err := ParseRequest([]byte(`{"userId":"42","message":1,"ephemeral":true,"fallback":{"after":"1m"}}`)); err == nil {
		t.Error("an ephemeral notification has a fallback")
	}
}

func TestTheDefaultViaNamesNoChannel(t *testing.T) {
	for via, want := range map[string]bool{``: false, `,"via":null`: false, `,"via":["webpush"]`: false, `,"via":["webpush","webhook"]`: true} {
		f, err := parseFallback([]byte(`{"after":"1s"` + via + `}`))
		if err != nil {
			t.Fatal(err)
		}
		if f.Via = slices.Clone(f.Via); f.Names(ViaWebhook) != want {
			t.Errorf("%q: want %t", via, want)
		}
	}
}

func TestFallbackRules(t *testing.T) {
	rules, err := ParseFallbackRules("order.*=60s:acked:webpush, alert=1s:read:webpush+webhook")
	if err != nil || len(rules) != 2 || rules[0].After != time.Minute || len(rules[1].Via) != 2 {
		t.Fatalf("%+v, %v", rules, err)
	}
	for kind, want := range map[string]bool{"order.shipped": true, "order": false, "alert": false} {
		if rules[0].matches(kind) != want {
			t.Errorf("order.* and %s: want %t", kind, want)
		}
	}
	if !rules[1].matches("alert") || rules[1].matches("alert.x") {
		t.Error("alert matches only itself")
	}
	for _, bad := range []string{"", "x", "x=1s", "x=1s:acked", "x=0:acked:webpush", "x=1s:acked:sms", "x=1s:late:webpush"} {
		if _, err := ParseFallbackRules(bad); err == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}

func TestFallbackCode(t *testing.T) {
	for _, c := range []struct {
		code    string
		f       Fallback
		urgency Urgency
	}{
		{"60a30", Fallback{After: time.Minute, Unless: FallbackAcked, Via: []string{ViaWebPush, ViaWebhook}}, UrgencyNormal},
		{"2s12", Fallback{After: 1500 * time.Millisecond, Unless: FallbackSeen, Via: []string{ViaWebPush}}, UrgencyHigh},
		{"604800r21", Fallback{After: MaxFallback, Unless: FallbackRead, Via: []string{ViaWebhook}}, UrgencyLow},
		{"60a10+email+sms", Fallback{After: time.Minute, Unless: FallbackAcked, Via: []string{ViaWebPush, "email", "sms"}}, UrgencyNormal},
	} {
		if got := string(c.f.AppendCode(nil, c.urgency)); got != c.code {
			t.Errorf("%+v is %s, want %s", c.f, got, c.code)
		}
		c.f.After = c.f.After.Round(time.Second)
		if f, u, ok := ParseFallbackCode(c.code); !ok || u != c.urgency || !reflect.DeepEqual(f, c.f) {
			t.Errorf("%s is %+v, %v, %t", c.code, f, u, ok)
		}
	}
	for _, bad := range []string{"", "a30", "xa30", "60x30", "60a30+", "60a30+webhook", "60a30+e-mail"} {
		if _, _, ok := ParseFallbackCode(bad); ok {
			t.Errorf("%q is accepted", bad)
		}
	}
}
