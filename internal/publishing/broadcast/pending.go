package broadcast

import (
	"context"
	"fmt"
	"strconv"

	"herald/internal/delivery/unsent"
	"herald/internal/queue/delayed"
)

var haltScript = lua.Script("broadcast", "halt.lua")

// EachPending lists the broadcasts that are scheduled, or have members left to visit. No item may be stopped before it
// has returned.
func (b *Broadcasts) EachPending(ctx context.Context, visit unsent.Visit) error {
	return delayed.EachInRange(ctx, b.rdb.ZRange, b.openKey(), func(id string) error {
		records, err := b.read(ctx, append([]string{"cursor", "page", "sent"}, statusFields...), id)

		for _, r := range records {
			if !r.recalled && (!r.sent || r.page != "") {
				visit(b.pendingItem(r))
			}
		}

		return err
	})
}

func (b *Broadcasts) pendingItem(r *record) unsent.Item {
	acceptedMicros, _ := strconv.ParseInt(r.id[:14], 16, 64) // see newID
	item := unsent.Item{Kind: unsent.Broadcast, ID: r.id, Created: max(acceptedMicros/1000, r.begun)}

	script, args := changeScript, []any{r.id, "", "event", ""}
	if r.begun != 0 { // a recall would also remove the copies that members have
		script, args = haltScript, []any{r.id}
		item.Progress = fmt.Sprint(r.tally, " up to ", r.cursor)
	}

	item.Stop = func(ctx context.Context) error {
		_, _, err := b.eval(ctx, script, b.keysOf(r.id), args...)
		return err
	}

	return item
}
