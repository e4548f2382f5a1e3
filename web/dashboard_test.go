package web

import (
	"bytes"
	"regexp"
	"testing"
)

func TestOperatorsPagesTakeColorsAndTypeFromTheBrand(t *testing.T) {
	for _, page := range [][]byte{Dashboard(), User(), Failures(), Kinds()} {
		if !bytes.Contains(page, []byte(`href="assets/brand.css"`)) {
			t.Errorf("this page does not link brand.css: %.200s", page)
		}
	}

	ownValue := regexp.MustCompile(`[: ]#[0-9a-f]{3,8}[;)]|font(-size)?: [^;/]*\d(px|r?em)|serif`)
	for _, name := range []string{"dashboard.css", "queues.css", "user.css", "failures.css", "kinds.css"} {
		found := ownValue.FindAll(mustRead("admin/"+name), -1)
		if len(found) > 0 {
			t.Errorf("%s has its own colors or type: %q", name, found)
		}
	}
}
