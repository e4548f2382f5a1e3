package direction

import (
	"encoding/json"
	"os"
	"testing"
)

func TestOfPassesTheInboxsCases(t *testing.T) {
	var cases []struct{ Text, Lang, Want string }
	data, err := os.ReadFile("../../../../web/client/test/directions.json")
	if err != nil || json.Unmarshal(data, &cases) != nil || len(cases) == 0 {
		t.Fatalf("%d cases: %v", len(cases), err)
	}
	for _, c := range cases {
		if got := Of(c.Text, c.Lang); got != c.Want {
			t.Errorf("%+q in %q is %q, want %q", c.Text, c.Lang, got, c.Want)
		}
	}
}

func TestOnlyLinesThatMisleadAreMarked(t *testing.T) {
	if got := Mark("عمر wrote\nto عمر\n\u2068عمر\u2069 left\n12", "ltr"); got != "\u200eعمر wrote\nto عمر\n\u2068عمر\u2069 left\n12" {
		t.Errorf("%+q", got)
	}
}

func TestBalance(t *testing.T) {
	for text, want := range map[string]string{
		"\u2068a\u2069 b": "\u2068a\u2069 b", "\u2069a\u2067b": "a\u2067b\u2069", "\u2067a\nb\u2069": "\u2067a\u2069\nb", "\u2068 \u2069": "",
	} {
		if got := Balance(text); got != want {
			t.Errorf("%+q: %+q, want %+q", text, got, want)
		}
	}
}
