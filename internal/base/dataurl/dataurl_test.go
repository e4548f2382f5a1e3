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

func BenchmarkEmpty(b *testing.B) {
	for name, piece := range map[string]string{"one URL": "A", "tags": `"><a b="`, "quotes": `" a='`, "styles": "url(data:"} {
		html := `<img src="data:` + strings.Repeat(piece, 1<<20/len(piece)) + `">`

		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Empty(html)
			}
		})
	}
}
