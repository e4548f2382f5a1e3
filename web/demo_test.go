package web

import (
	"regexp"
	"strings"
	"testing"
)

func TestDemoTakesItsColorsAndTypeFromTheBrand(t *testing.T) {
	preview, _ := EmailPreview()
	for _, page := range []string{string(Page(true)), preview} {
		if !strings.Contains(page, `<link rel="stylesheet" href="/assets/brand.css">`) {
			t.Errorf("no brand.css in %.120q", page)
		}
	}

	ownValue := regexp.MustCompile(`#[0-9a-f]{3,8}\b|(rgb|oklch|hsl)\(|serif|font(-size)?: (\d00 )?[\d.]+(r?em|px)`)
	for _, name := range []string{"demo.css", "email.css"} {
		found := ownValue.FindAll(mustRead("demo/"+name), -1)
		if len(found) > 0 {
			t.Errorf("%s has values of its own: %q", name, found)
		}
	}
}
