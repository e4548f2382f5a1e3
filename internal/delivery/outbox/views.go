package outbox

import (
	"encoding/json"
	"strings"

	"herald/internal/redis/family"
)

// This file says what a user's export shows of the keys in families.go.

// showItem leaves out the copy of a notification, which may have been edited or recalled since.
func showItem(e family.Entry) (any, error) {
	head, body, _ := strings.Cut(e.Value, "\n")
	attempts, _, _ := strings.Cut(head, " ")

	var event struct {
		Type string
		Data json.RawMessage
	}
	if err := json.Unmarshal([]byte(body), &event); err != nil {
		return nil, err
	}

	item, err := family.Pick(string(event.Data), []string{"id", "ids", "upTo", "action", "email", "detail"})
	item.Rename("id", "notification")
	item.Rename("ids", "notifications")
	item["event"] = event.Type
	item["queuedAt"] = family.Time(family.Number(e.Name) / 1000)
	item["attempts"] = family.Number(attempts)

	return item, err
}
