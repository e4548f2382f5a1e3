package login

import "testing"

func TestCookieHeader(t *testing.T) {
	for want, fields := range map[string][]string{"a=1; b=\"é\"; c": {"a=1", "", `b="é"; c`}, "": {"a=1", "b=\x00"}} {
		if got := CookieHeader(fields); got != want {
			t.Errorf("%q: %q, want %q", fields, got, want)
		}
	}
}
