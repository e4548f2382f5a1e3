package schedule

import (
	"strings"
	"testing"

	"herald/internal/notify"
)

// FuzzParseID: an id comes from a URL, and becomes part of keys.
func FuzzParseID(f *testing.F) {
	f.Add("1764000000000-1764000000000000001-42", "1\nx")
	f.Add("1764000000000-1764000000000000001-auth0~7C1", "?1 1\nab{}\n1")
	f.Add("1764000000000-1764000000000000001-~0A", "?-1 9\n")
	f.Add("1764000000000-1764000000000000001-42", "?9223372036854775807 1\n{}\n1")
	f.Fuzz(func(t *testing.T, id, packed string) {
		if _, userID, ok := ParseID(id); ok && (!notify.ValidUserID(userID) || strings.ContainsAny(id, "\n%{}:*")) {
			t.Errorf("accepted %q of %q", id, userID)
		}
		_, _ = unpack(id, packed)
	})
}
