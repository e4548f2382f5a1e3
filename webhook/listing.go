package webhook

import (
	"encoding/json"
	"strings"

	"herald/internal/delivery"
)

// listedIn returns Attempt.Listed for the body of an event.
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
	_ = json.Unmarshal(body, &event) // encode has written it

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
