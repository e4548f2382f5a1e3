package recipients

import "testing"

func TestSearchTakesPastedAddresses(t *testing.T) {
	for _, pasted := range []string{" ana@example.com ", "mailto:ana@example.com", "Ana <ana@example.com>", "Silva, Ana <ana@example.com>"} {
		got, err := ParseSearch([]byte(`{"email":"` + pasted + `"}`))
		if got != "ana@example.com" {
			t.Errorf("%q gives %q, %v", pasted, got, err)
		}
	}
}
