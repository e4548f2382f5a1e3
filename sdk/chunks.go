package sdk

import (
	"fmt"
	"slices"
)

// A chunk's idempotency key comes from its position, so changing where chunks end breaks the retries
// that span an upgrade of the SDK.
const (
	maxRecipients = 1000
	maxMembers    = 10_000
	maxVolume     = 8 << 20 // messages times their recipients
	maxItemsBytes = 1<<20 - len(`{"notifications":[]}`)

	minHalvedChunk = 16 // a larger chunk is halved if its readers do not fit into a request
)

// piece is a notification for as many of its users as one request takes.
type piece struct {
	item               int // the notification's position in its batch
	json               []byte
	recipients, volume int
}

func (c *Client) split(n Notification, item int) ([]piece, *Error) {
	n.Email = n.Email.withoutData()

	users := n.UserIDs
	many := users != nil && n.UserID == "" && len(n.Topics) == 0 && !n.Everyone
	email := n.Email
	if many {
		n.UserIDs = nil
		n.Email = nil // it is stored once
	}
	rest, err := encode(n) // more than the message and group, which count as volume
	if err != nil || !many {
		return []piece{{item, rest, 1, len(rest)}}, err
	}

	recipients := map[string]bool{}
	for _, id := range users {
		recipients[id] = true
	}

	var pieces []piece
	size := max(1, min(c.chunkSize, maxVolume/len(rest)))

	for users = distinct(users); len(users) > 0; {
		n.UserIDs = users[:min(size, len(users))]
		n.Email = email.forChunk(n.UserIDs, recipients)

		body, err := encode(n)
		if err != nil {
			return nil, err
		}

		if email != nil && len(body) >= maxItemsBytes && size > minHalvedChunk {
			size /= 2
			continue
		}

		pieces = append(pieces, piece{item, body, len(n.UserIDs), len(n.UserIDs) * len(rest)})
		users = users[len(n.UserIDs):]
	}

	return pieces, nil
}

// pack fills the requests of a batch in order.
func (c *Client) pack(pieces []piece) ([]request, *Error) {
	var requests []request
	var volume, bytes int
	for _, p := range pieces {
		size, last := len(p.json)+1, len(requests)-1
		if size > maxItemsBytes {
			return nil, &Error{Code: "too_large", Detail: fmt.Sprintf("notifications[%d] is larger than a request may be; nothing was sent", p.item)}
		}
		volume, bytes = volume+p.volume, bytes+size
		if last < 0 || requests[last].cost+p.recipients > c.chunkSize || volume > maxVolume || bytes > maxItemsBytes {
			requests = append(requests, request{path: []string{"notify", "batch"}, body: []byte(`{"notifications":[`)})
			last, volume, bytes = last+1, p.volume, size
		}
		r := &requests[last]
		r.body, r.cost = append(append(r.body, p.json...), ','), r.cost+p.recipients
	}
	for i, r := range requests {
		requests[i].body = append(r.body[:len(r.body)-1], "]}"...)
	}
	return requests, nil
}

func distinct(list []string) []string {
	seen := make(map[string]bool, len(list))
	return slices.DeleteFunc(append([]string{}, list...), func(s string) bool {
		duplicate := seen[s]
		seen[s] = true
		return duplicate
	})
}

// chunks returns at least one chunk.
func chunks[T any](list []T, size int) [][]T {
	if len(list) == 0 {
		return [][]T{{}}
	}
	return slices.Collect(slices.Chunk(list, size))
}
