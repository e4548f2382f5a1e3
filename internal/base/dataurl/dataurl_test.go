package dataurl

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

func TestOnlyAttributesLoseTheirData(t *testing.T) {
	text, err := os.ReadFile("testdata/cases.json")
	if err != nil {
		t.Fatal(err)
	}

	var cases [][2]string
	if err := json.Unmarshal(text, &cases); err != nil {
		t.Fatal(err)
	}

	for _, c := range cases {
		if got := Empty(c[0]); got != c[1] {
			t.Errorf("%s\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

func FuzzEmptyKeepsTheTextBeforeTags(f *testing.F) {
	for _, html := range []string{`data:a/b<a b=`, `a<a b="data:`, `<a b='url(data:' c=url("DATA:)data:;base64,>`, `<a b=data:`} {
		f.Add(html)
	}

	f.Fuzz(func(t *testing.T, html string) {
		text, _, _ := strings.Cut(html, "<")

		if got := Empty(html); !strings.HasPrefix(got, text) || len(got) > 2*len(html) {
			t.Errorf("%q", got)
		}
	})
}
