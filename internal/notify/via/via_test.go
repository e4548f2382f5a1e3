package via

import (
	"slices"
	"testing"
)

func TestTheOriginalChannelsKeepTheirBits(t *testing.T) {
	if !slices.Equal(Original, []string{"webpush", "webhook"}) {
		t.Errorf("the original channels are %q", Original)
	}
}

// A stored fallback separates its parts with spaces, commas, semicolons and plus signs.
func TestRegisterRejectsBadNames(t *testing.T) {
	for _, name := range []string{"", "webpush", "e mail", "a+b", "a;b", "a,b", "Email"} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%q is accepted", name)
				}
			}()
			Register(Spec{Name: name})
		}()
	}
}
