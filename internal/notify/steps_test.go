package notify

import (
	"reflect"
	"strings"
	"testing"
)

func TestARuleWithStepsEqualsTheRequest(t *testing.T) {
	rules, err := ParseFallbackRules("a/b=10m:read:webhook:1h:about/30s:acked:webpush")
	if err != nil {
		t.Fatal(err)
	}

	r, err := ParseRequest([]byte(`{"userId":"a","message":1,"fallback":[{"after":"30s","via":["webpush"]},` +
		`{"after":"10m","unless":"read","via":["webhook"],"digest":"1h","digestBy":"about"}]}`))
	if err != nil || !reflect.DeepEqual(FallbackOf(rules, "a/b"), r.Fallback) {
		t.Errorf("%+v and %+v, %v", rules, r.Fallback, err)
	}

	stored, err := Unpack(AppendPacked(nil, &r.Draft))
	if err != nil || !reflect.DeepEqual(stored.Fallback, r.Fallback) {
		t.Errorf("the schedule returns %+v, %v", stored.Fallback, err)
	}
}

func TestBadStepsInARuleNameTheirCause(t *testing.T) {
	for rule, want := range map[string]string{
		"*=1s:read:webpush/2s:read:webpush": "names webpush in two steps",
		"*=1s:read:webpush/":                "must be kind=after:unless:via",
		"*=1s:read:webpush/2s:soon:webhook": "must be one of acked",
	} {
		if _, err := ParseFallbackRules(rule); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", rule, err)
		}
	}
}

func TestARuleShadowsOnlyWhatItMatchesWhole(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"a", "a"}: true, {"*", "a"}: true, {"a*", "a"}: true, {"a*", "ab*"}: true, {"*", "*"}: true,
		{"a", "a*"}: false, {"ab*", "a*"}: false, {"a", "b"}: false, {"", "*"}: false,
	} {
		if got := (FallbackRule{Kind: pair[0]}).Shadows(FallbackRule{Kind: pair[1]}); got != want {
			t.Errorf("%q: %t", pair, got)
		}
	}
}
