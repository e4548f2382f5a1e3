package push

import (
	"strings"
	"testing"

	"herald/internal/testing/channeltest"
)

func TestFullDigestBeginsWithImportantItemsAndEveryKind(t *testing.T) {
	n := Notification{}.summarize(channeltest.CrowdedDigest("ana").Digest)

	p, listing := n.layOut("https://example.com")
	if !strings.HasPrefix(p.Notification.Body, "Locked\nMentioned\n45 long") || listing.OmitsItem(1) || !listing.OmitsItem(3) {
		t.Errorf("%+v: %s", listing, p.Notification.Body)
	}
}
