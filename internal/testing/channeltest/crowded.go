package channeltest

import (
	"fmt"
	"strings"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// CrowdedDigest returns a digest that is too long for a push notification or a webhook. Notification 1, "Locked", is
// important. Notification 2, "Mentioned", is the only one of its kind. Notifications 3 to 45 are long.
func CrowdedDigest(userID string) delivery.Message {
	const newest = 45

	frame := func(id int, kind, title string) string {
		return fmt.Sprintf(`%s%d,"prev":0,"ts":1,"kind":%q,"message":{"title":%q}}`, notify.StoredHead, id, kind, title)
	}

	var items []delivery.DigestItem
	for id := newest; id > 2; id-- {
		items = append(items, delivery.DigestItem{Frame: frame(id, "job", fmt.Sprint(id, strings.Repeat(" long", 500)))})
	}

	items = append(items,
		delivery.DigestItem{Frame: frame(2, "mention", "Mentioned")},
		delivery.DigestItem{Frame: frame(1, "job", "Locked"), Important: true},
	)
	digest, groups := delivery.NewDigest(items)

	return delivery.Message{UserID: userID, ID: newest, Frame: items[0].Frame, Digest: digest, Groups: groups}
}
