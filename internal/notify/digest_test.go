package notify

import (
	"strings"
	"testing"
	"time"
)

func TestADigestIsReadFromRequestsRulesAndCodes(t *testing.T) {
	for value, want := range map[string]time.Duration{`"1h"`: time.Hour, `90`: 90 * time.Second, `"7d"`: MaxFallback, `null`: 0} {
		r, err := ParseRequest([]byte(`{"userId":"a","message":1,"fallback":{"after":1,"digest":` + value + `}}`))
		if err != nil || r.Fallback.Digest != want {
			t.Fatalf("%s: %+v, %v", value, r.Fallback, err)
		}
		code := string(r.Fallback.AppendCode(nil, UrgencyHigh))
		if f, u, ok := ParseFallbackCode(code); !ok || f.Digest != want || u != UrgencyHigh || len(f.Via) != 2 {
			t.Errorf("%s: %+v", code, f)
		}
	}
	for _, value := range []string{`0`, `-1`, `"8d"`, `""`, `true`, `{}`, `"soon"`, `1,"digest":2`} {
		_, err := ParseRequest([]byte(`{"userId":"a","message":1,"fallback":{"after":1,"digest":` + value + `}}`))
		if err == nil || !strings.Contains(err.Error(), "fallback.digest") {
			t.Errorf("%s: %v", value, err)
		}
	}
	if rules, err := ParseFallbackRules("a=1m:read:webpush:1d,b=1m:read:webpush"); err != nil || rules[0].Digest != 24*time.Hour || rules[1].Digest != 0 {
		t.Errorf("%+v, %v", rules, err)
	}
	for _, end := range []string{"", "0", "8d", "1h:1h"} {
		if _, err := ParseFallbackRules("a=1m:read:webpush:" + end); err == nil {
			t.Errorf("the digest %q is accepted", end)
		}
	}
}
