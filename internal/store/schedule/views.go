package schedule

import (
	"herald/internal/redis/family"
	"herald/notify"
)

// This file says what a user's export shows of the keys in families.go.

func showEntry(stored family.Entry) (any, error) {
	e, err := unpack(stored.Name, stored.Value)
	if err != nil {
		return nil, err
	}

	listed := notify.AppendListed([]byte("{"), &e.Draft)
	fields := []string{"kind", "workspace", "about", "ref", "collapseKey", "group", "urgency", "ttl", "fallback", "message"}

	item, err := family.Pick(string(listed), fields)
	item.Rename("ttl", "ttlSeconds")
	item["id"] = e.ID
	item["scheduledAt"] = family.Time(acceptedAt(e.ID))
	item["deliverAt"] = family.Time(e.At.UnixMilli())

	return item, err
}
