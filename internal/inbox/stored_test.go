package inbox

import "testing"

// The expected values are what release 0.2.0 stores. Its nodes must find what this release has written.

func TestCollapseNamesAreThoseOf020(t *testing.T) {
	for key, want := range map[string]string{
		"": "", "order:1": "order:1", `a"b\`: `a\u0022b\u005c`, `\"`: `\u005c\u0022`, "é<&>": "é<&>", "a\t\n\x01\u2028": `a\t\n\u0001\u2028`,
	} {
		if got := CollapseName(key); got != want {
			t.Errorf("%q is stored as %s, want %s", key, got, want)
		}
	}
}

func TestSortsAreThoseOf020(t *testing.T) {
	for want, name := range []string{
		"UNMARKED", "GONE", "READ", "UNREAD", "ARCHIVED", "ARCHIVED_READ", "ARCHIVED_UNREAD", "HOLE", "CHANGED", "COLLAPSE", "EXPIRED", "REACHED",
	} {
		if got := Lua.Defaults[name]; got != want {
			t.Errorf("%s is %v, want %d", name, got, want)
		}
	}
}
