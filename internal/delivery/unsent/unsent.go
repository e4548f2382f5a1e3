// Package unsent describes what a gateway would still send. The packages that own the queues list their items, and
// the repair after a restore (package backup) stops those that the replaced data no longer has. It stores nothing.
package unsent

import (
	"context"
	"strings"
)

// Kind is a kind of Item. Exports store it, so its values never change.
type Kind string

// The kinds of items.
const (
	Message   Kind = "message" // one notification on one channel
	Webhook   Kind = "webhook" // an event that is no fallback, such as notification.read
	Scheduled Kind = "scheduled"
	Broadcast Kind = "broadcast"
)

// Name identifies an item in every copy of the data, whichever queue it waits in.
type Name struct {
	Kind   Kind   `json:"kind"`
	UserID string `json:"userId"` // "" for a broadcast
	ID     string `json:"id"`
}

// Item is something that a gateway would send without any further request.
type Item struct {
	Name
	// Progress says which of its receivers have it already. It is "" if none has, and is only meant to be compared.
	Progress string
	Created  int64 // Unix ms

	Channel  string // of a message
	Failures int    // how many entries Stop adds to the channel's list of failures

	// Stop keeps the item from being sent. It is safe to repeat. It is nil for an event that its group only counts,
	// which is sent only together with the events that the group stores.
	Stop func(context.Context) error
}

// Visit is called for each item of a listing, and may be called for one item several times.
type Visit func(Item)

// SkipDamage returns nil for the error of a key that has the wrong type. Nothing can be sent from such a key, and it
// must not end the listing of other users' items.
func SkipDamage(err error) error {
	if err != nil && strings.Contains(err.Error(), "WRONGTYPE") {
		return nil
	}

	return err
}
