package schedule

import (
	"herald/internal/notify"
	"herald/internal/redis/keyschema"
)

func showEntry(stored keyschema.Entry) (any, error) {
	e, err := unpack(stored.Name, stored.Value)
	if err != nil {
		return nil, err
	}

	listed := notify.AppendListed([]byte("{"), &e.Draft)
	fields := []string{"kind", "workspace", "about", "ref", "collapseKey", "scheduleKey", "group", "urgency", "ttl", "fallback", "message"}

	item, err := keyschema.Pick(string(listed), fields)
	item.Rename("ttl", "ttlSeconds")
	item["id"] = e.ID
	item["emailId"] = e.Draft.EmailID // package export replaces it with the email's attachments
	item["scheduledAt"] = keyschema.Time(acceptedAt(e.ID))
	item["deliverAt"] = keyschema.Time(e.At.UnixMilli())

	return item, err
}
