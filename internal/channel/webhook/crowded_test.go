package webhook

import (
	"fmt"
	"slices"
	"testing"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/testing/channeltest"
)

func TestFullDigestKeepsImportantItemsAndEveryKindNewestFirst(t *testing.T) {
	tooLong := channeltest.CrowdedDigest("ana").Digest

	var items []delivery.DigestItem
	for id := 70; id > 2; id-- {
		frame := fmt.Sprintf(`%s%d,"prev":0,"ts":1,"kind":"job","message":%[2]d}`, notify.StoredHead, id)
		items = append(items, delivery.DigestItem{Frame: frame})
	}
	tooMany, _ := delivery.NewDigest(append(items, tooLong.Items[43:]...))

	for _, c := range []struct {
		digest               *delivery.Digest
		newestJob, oldestJob notify.ID
	}{{tooLong, 45, 21}, {tooMany, 70, 23}} {
		var got, want []notify.ID
		for _, frame := range listedFrames(c.digest) {
			id, _, _ := notify.ParseStored(string(frame))
			got = append(got, id)
		}

		for id := c.newestJob; id >= c.oldestJob; id-- {
			want = append(want, id)
		}
		want = append(want, 2, 1) // the mention, and the locked one

		if !slices.Equal(got, want) {
			t.Errorf("the digest lists %v, want %v", got, want)
		}
	}
}
