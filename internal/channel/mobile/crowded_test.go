package mobile

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/testing/channeltest"
	"herald/internal/testing/mobiletest"
)

func TestFullDigestBeginsWithImportantItemsAndEveryKind(t *testing.T) {
	t.Parallel()

	ios := mobiletest.NewAPNs(t)
	c := newChannel(t, embeddedRedis(t), map[string]map[string]any{"ios": ios.App()})
	if err := c.Register(t.Context(), "ana", Device{App: "ios", Endpoint: ios.Token("ana")}); err != nil {
		t.Fatal(err)
	}

	outcomes, err := c.Send(t.Context(), channeltest.CrowdedDigest("ana"))
	if err != nil {
		t.Fatal(err)
	}

	got := fmt.Sprint(ios.Pushes())
	listing := outcomes[0].Listing
	if !strings.Contains(got, "Locked\nMentioned\n45 long") || listing.OmitsItem(1) || !listing.OmitsItem(3) {
		t.Errorf("%+v: %s", listing, got)
	}
}
