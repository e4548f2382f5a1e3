package webhook

import (
	"encoding/json"

	"herald/internal/delivery"
)

// listingOf returns what the body of an event lists, if it is a digest that had no room for everything.
func listingOf(eventID string, body []byte) *delivery.Listing {
	if _, isDigest := delivery.ParseDigestID(eventID); !isDigest {
		return nil
	}

	var event struct {
		Data struct {
			Digest struct {
				Count         int
				Notifications []json.RawMessage
			}
		}
	}
	_ = json.Unmarshal(body, &event) // encode has written it

	digest := event.Data.Digest
	if len(digest.Notifications) == digest.Count {
		return nil
	}

	var frames []string
	for _, frame := range digest.Notifications {
		frames = append(frames, string(frame))
	}

	return delivery.NewListing(frames, nil)
}
