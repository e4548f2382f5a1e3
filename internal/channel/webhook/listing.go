package webhook

import (
	"encoding/json"
	"strings"

	"herald/internal/delivery"
)

// listedIn returns the ids of the notifications that a shortened digest lists, separated by spaces, for Attempt.Listed.
// A shortened digest reports the total number of its notifications, but lists only some of them. The result is "" if
// the webhook event is not a digest, or if the digest lists all of its notifications.
func listedIn(eventID string, body []byte) string {
	if _, isDigest := delivery.ParseDigestID(eventID); !isDigest {
		return ""
	}

	var event struct {
		Data struct {
			Digest struct {
				Count         int
				Notifications []struct{ ID json.Number }
			}
		}
	}
	_ = json.Unmarshal(body, &event) // the body comes from encode, so it is valid JSON

	digest := event.Data.Digest
	if len(digest.Notifications) == digest.Count {
		return ""
	}

	var ids []string
	for _, n := range digest.Notifications {
		ids = append(ids, n.ID.String())
	}

	return strings.Join(ids, " ")
}
