package webhook

import (
	"strings"
	"testing"

	"herald/internal/testing/channeltest"
)

func TestFullDigestBeginsWithImportantItemsAndEveryKind(t *testing.T) {
	list := listedFrames(channeltest.CrowdedDigest("ana").Digest)

	for i, want := range []string{"Locked", "Mentioned", "45 long"} {
		if !strings.Contains(string(list[i]), want) {
			t.Errorf("want %s in %.100s", want, list[i])
		}
	}
}
