package notify

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestAUserIDIsWhatAnIdentityProviderIssues(t *testing.T) {
	for _, id := range []string{
		"42", "auth0|5f7c8ec7c33c6c004bbafe82", "ana+test@example.com", "org:42", `CORP\jdoe`, "李", "a b", "*", "{x}", "50%7C",
		"x:events", "../../etc", "https://me.example/card#me", "\ufffd", "\u2028", strings.Repeat("x", 128), strings.Repeat("é", 64),
	} {
		text, _ := json.Marshal(id)
		if got, err := ParseUserID(text); err != nil || got != id || !ValidUserID(id) {
			t.Errorf("%s: %q, %v", text, got, err)
		}
	}
	for _, id := range []string{"", "a\x00b", "a\nb", "\x7f", "\u0085", "a\u009f", strings.Repeat("x", 129), strings.Repeat("é", 65), "\xff\xfe", "é\xff"} {
		if ValidUserID(id) {
			t.Errorf("%q is valid", id)
		}
	}
}

func TestAUserIDMayBeAnInteger(t *testing.T) {
	for number, want := range map[string]string{
		"42": "42", "0": "0", "9007199254740992": "9007199254740992",
		"42.5": "fraction", "1e3": "exponent", "1E3": "exponent", "-1": "negative", "-0": "negative", "9007199254740993": "over 9007199254740992",
		"99999999999999999999": "over", "true": "a string or an integer", "null": "a string or an integer", `["42"]`: "a string or an integer",
		`"\ud800"`: "surrogate", `"a\udc00\ud800"`: "surrogate", `"\ud83d\ude00"`: "😀", `"\\ud800"`: `\ud800`, `"\\\ud800"`: "surrogate",
	} {
		got, err := ParseUserID([]byte(number))
		if err != nil {
			got = err.Error()
		}
		if got != want && (err == nil || !strings.Contains(got, want)) {
			t.Errorf("%s: %s, want %s", number, got, want)
		}
	}
}
