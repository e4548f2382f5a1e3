package outbox

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"
)

// Limit: The queue can drop events before it holds 100,000, because each of its 16 parts holds 6,250. Each part drops
// from its own largest source, and a user's events are all in one part. A user's full queue drops 51 at a time.
// HeraldWebhooksLost fires, and your receiver needs attention.

// ErrFull is the reason that Options.OnGiveUp gets for an item that was dropped to make room for another.
var ErrFull = errors.New("too many items were queued")

// Options.OnGiveUp gets these reasons for an item that became too old without a failed attempt.
var (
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

// trim drops the oldest items of a user's largest source if the user has too many. It drops a further hundredth of the
// maximum, because finding them reads all of the user's items. If Redis fails, the user's next item tries again.
func (b *Outbox) trim(ctx context.Context, userID string) {
	b.trimming.Lock()
	defer b.trimming.Unlock()

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), b.o.Budget)
	defer cancel()

	if b.rdb.HLen(ctx, b.itemsKey(userID)).Val() <= int64(b.o.MaxPerUser) { // another call has just made room
		return
	}

	fields := b.rdb.HKeys(ctx, b.itemsKey(userID)).Val()
	slices.Sort(fields)

	// If the index is unavailable, all items count as one source.
	sources := make([]float64, len(fields))
	copy(sources, b.rdb.ZMScore(ctx, b.sourcesKey(shardOf(userID)), fields...).Val())

	sizes := map[float64]int{}
	for _, source := range sources {
		sizes[source]++
	}

	var names, excess []string
	for len(fields) > b.o.MaxPerUser-b.o.MaxPerUser/100 {
		i := slices.Index(sources, slices.MaxFunc(sources, func(x, y float64) int { return sizes[x] - sizes[y] }))
		sizes[sources[i]]--

		names = append(names, itemOf(userID, fields[i]))
		excess = append(excess, fields[i])
		fields = slices.Delete(fields, i, i+1)
		sources = slices.Delete(sources, i, i+1)
	}

	_ = b.unlist(ctx, userID, excess) // a name that stays in the list only makes the limit of all items inexact
	b.dropped(b.remove(ctx, names))
}

// dropped reports items that were removed because there were too many.
func (b *Outbox) dropped(items []Item) {
	for _, it := range items {
		b.o.OnGiveUp(it, ErrFull)
	}
	total := b.counts.dropped.Add(uint64(len(items)))
	if len(items) > 0 && b.overflows.Allow() {
		b.o.Log.Warn("the outbox is full, so the oldest items of its largest source are dropped", "outbox", b.name, "user", items[0].UserID, "total", total)
	}
}

// giveUp reports an item that gets no further attempt.
func (b *Outbox) giveUp(it Item, reason error) {
	b.counts.givenUp.Add(1)
	log := b.o.Log.With("outbox", b.name, "user", it.UserID, "id", it.ID, "error", reason)
	if reason != errPaused && reason != errSendingPaused {
		log = log.With("attempts", it.Attempts+1, "age", it.Age.Round(time.Second))
	}
	log.Error("an item could not be sent, and its retries are exhausted")
	b.o.OnGiveUp(it, reason)
}
