package server

import (
	"net/netip"
	"testing"
)

func TestALimitThatRefusesOneAddressOnlyIsNoticedOnce(t *testing.T) {
	one, other := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("192.0.2.1")
	var r refusedAddress
	noticed := 0
	for range 3 * enoughRefusals {
		if r.add(one) {
			noticed++
		}
	}
	if noticed != 1 {
		t.Errorf("noticed %d times, want 1", noticed)
	}
	r = refusedAddress{}
	for i := range 3 * enoughRefusals {
		if r.add(one) || i == 10 && r.add(other) {
			t.Error("noticed although two addresses were refused")
		}
	}
}

func TestTheFirstElementIsOfTheProxyNearestToTheClient(t *testing.T) {
	for _, row := range []struct {
		list []string
		want string
	}{
		{nil, "otherwise"}, {[]string{"https, http"}, "https"}, {[]string{" wss ", "http"}, "wss"}, {[]string{""}, ""},
	} {
		if got := firstElement(row.list, "otherwise"); got != row.want {
			t.Errorf("%q: %q, want %q", row.list, got, row.want)
		}
	}
}
