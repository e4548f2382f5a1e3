package notify

import (
	"encoding/json"
	"reflect"
	"testing"
)

// FuzzParseMarks covers the small bodies of the user's own API and of backends.
func FuzzParseMarks(f *testing.F) {
	for _, seed := range []string{`{"ids":[1,2],"read":true}`, `{"id":17,"archived":false}`, `{"upTo":17}`, `{"message":{"a":1}}`, `{"userIds":["1",2]}`, `{"upTo":1e3}`, `9007199254740992`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if m, err := ParseMarkRequest(data); err == nil && (len(m.IDs) == 0 || m.Read == nil && m.Archived == nil) {
			t.Errorf("accepted %+v from %q", m, data)
		}
		if id, err := ParseUpTo(data); err == nil && (id < 0 || id > MaxID) {
			t.Errorf("accepted %d from %q", id, data)
		}
		if edit, err := ParseEdit(data); err == nil && (!json.Valid(edit.Message) || len(edit.Message) > MaxMessageBytes) {
			t.Errorf("accepted the message %q", edit.Message)
		}
		users, err := ParsePresenceRequest(data)
		one, errOne := ParseUserID(data)
		if errOne == nil {
			users = append(users, one)
		}
		for _, user := range users {
			if err == nil && !ValidUserID(user) {
				t.Errorf("accepted the user %q", user)
			}
		}
	})
}

func FuzzParseFallback(f *testing.F) {
	f.Add("order.*=60s:acked:webpush", "60a30")
	f.Add("*=7d:read:webpush+webhook", "99999999999a10") // longer than a time.Duration
	f.Fuzz(func(t *testing.T, rules, code string) {
		if _, err := ParseFallbackRules(rules); err != nil && err.Error() == "" {
			t.Errorf("%q is refused without a reason", rules)
		}
		if fallback, urgency, ok := ParseFallbackCode(code); ok {
			again, u, ok := ParseFallbackCode(string(fallback.AppendCode(nil, urgency)))
			if !ok || !reflect.DeepEqual(again, fallback) || u != urgency {
				t.Errorf("%q is %+v, and written again %+v", code, fallback, again)
			}
		}
	})
}
