package outbox

import (
	"context"
	"errors"
	"strings"
	"time"
)

// Limit: The queue can drop events before it holds 100,000, because each of its 16 parts holds 6,250. A user's full
// queue drops 51 at a time. HeraldWebhooksLost fires, and your receiver needs attention.

// Reasons that Options.OnGiveUp gets besides those of Retry.
var (
	errFull          = errors.New("too many items were queued")
	errPaused        = errors.New("the receiver asked for pauses until the item was too old")
	errSendingPaused = errors.New("sending was paused until the item was too old")
)

// remove deletes items of any user, named as in the list of all. It returns the user and id of each
// one that existed. An item that Redis fails to delete is sent.
func (b *Outbox) remove(ctx context.Context, names []string) (removed []Item) {
	for _, name := range names {
		field, q, _ := strings.Cut(name, "/")
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), b.o.Budget)
		id, err := removeScript.Run(limited, b.rdb, []string{b.itemsKey(userOf(q))}, field).Text()
		late := limited.Err() != nil
		cancel()
		if late && err != nil {
			break
		}
		if err == nil {
			removed = append(removed, Item{UserID: userOf(q), ID: id})
		}
	}
	return removed
}

// dropped reports items that were removed because there were too many.
func (b *Outbox) dropped(items []Item) {
	for _, it := range items {
		b.o.OnGiveUp(it, errFull)
	}
	total := b.counts.dropped.Add(uint64(len(items)))
	if len(items) > 0 && b.overflows.Allow() {
		b.o.Log.Warn("the outbox is full, its oldest items are dropped", "outbox", b.name, "user", items[0].UserID, "total", total)
	}
}

// giveUp reports an item that is too old for another attempt.
func (b *Outbox) giveUp(it Item, reason error) {
	b.counts.givenUp.Add(1)
	log := b.o.Log.With("outbox", b.name, "user", it.UserID, "id", it.ID, "error", reason)
	if reason != errPaused && reason != errSendingPaused {
		log = log.With("attempts", it.Attempts+1, "age", it.Age.Round(time.Second))
	}
	log.Error("an item could not be sent, and its retries are exhausted")
	b.o.OnGiveUp(it, reason)
}
