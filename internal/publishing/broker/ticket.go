package broker

import (
	"cmp"
	"context"
	"fmt"

	"herald/internal/notify"
)

// Ticket lets one notification be published once: a field of a Redis hash, which a publish
// removes in the step that stores and announces. The hash belongs to the caller's package.
// Field must not be empty.
type Ticket struct{ Key, Field string }

// PublishTickets publishes, as Publish does, the drafts whose ticket still exists, and
// removes the ticket in the same step: however often a call is repeated, a ticket
// publishes once. Each draft needs a ticket. A draft without one has a receipt with
// LeftOut set.
//
// After redisx.ErrUnavailable the call may be repeated, whole or in parts. Some drafts
// may have been published nevertheless: with the error then come the receipts of all, those of the
// others with Err set. PublishTickets does not depend on replicas: a replica that
// takes over without the publish still has the ticket.
func (b *Broker) PublishTickets(ctx context.Context, drafts []notify.Draft, tickets []Ticket) ([]Receipt, error) {
	if len(tickets) != len(drafts) {
		return nil, fmt.Errorf("publish: %d tickets for %d notifications", len(tickets), len(drafts))
	}
	return b.publishEach(ctx, &Job{Drafts: drafts, guards: ticketGuards(tickets), script: ticketsScript})
}

func ticketGuards(tickets []Ticket) []guard {
	guards := make([]guard, len(tickets))
	for i, t := range tickets {
		guards[i] = guard{key: t.Key, field: t.Field}
	}
	return guards
}

// Copy names a user's copy of something that many users get, so that it is published once. Both keys must
// be in the user's slot.
type Copy struct {
	// Key is a zset of names, which the publish script writes and trims. A score is the notification's id,
	// or for a skipped one the time in Unix ms plus Skip/8. It outlives the log by an hour.
	Key  string
	Name string
	If   string // a key without which a new copy is left out; "": none
}

// PublishCopies is PublishTickets for copies. A draft whose copy was published or skipped before gets a
// receipt with Repeated set. Unlike PublishTickets it waits for Options.WaitReplicas, and does not
// find out Receipt.Online. If a copy cannot be stored, neither are the later ones with its Key.
func (b *Broker) PublishCopies(ctx context.Context, drafts []notify.Draft, copies []Copy) ([]Receipt, error) {
	if len(copies) != len(drafts) {
		return nil, fmt.Errorf("publish: %d copies for %d notifications", len(copies), len(drafts))
	}
	guards := make([]guard, len(copies))
	for i, c := range copies {
		guards[i] = guard{key: c.Key, field: c.Name, needs: c.If}
	}
	return b.publishEach(ctx, &Job{Drafts: drafts, guards: guards, script: copiesScript})
}

// guard is a Ticket or a Copy.
type guard struct{ key, field, needs string }

// publishEach publishes each draft of a job on its own, under its guard.
func (b *Broker) publishEach(ctx context.Context, j *Job) ([]Receipt, error) {
	if len(j.Drafts) == 0 {
		return nil, nil
	}
	err := b.Do(ctx, j)
	for _, r := range j.Receipts {
		err = cmp.Or(err, r.Err)
	}
	return j.Receipts, err
}
