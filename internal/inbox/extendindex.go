package inbox

import (
	"context"
	"slices"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

const (
	// indexStep is how many entries one plain command reads for an index: 2 MiB of the largest messages. A stored index
	// or counter may lack fewer entries than that.
	indexStep = 32

	// largeFrame is the size above which a script cuts off the messages that an index does not need. That costs Redis
	// more than sending a small message does.
	largeFrame = 1 << 10
)

var headsScript = Lua.Script("log", "heads.lua")

// extendIndex adds the log's entries from the ID oldest on, at least up to the ID last.
func (b *Boxes) extendIndex(ctx context.Context, userID string, x *index, oldest, last notify.ID) error {
	for x.upTo = max(x.upTo, oldest-1); x.upTo < last; {
		entries, err := b.readForIndex(ctx, userID, x.upTo+1)
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			x.upTo = last
		}

		for _, stored := range entries {
			x.entries = append(x.entries, stored.indexed())
			x.upTo = stored.id
		}
	}

	return nil
}

// indexed returns what an index keeps of a log entry.
func (e entry) indexed() indexEntry {
	described := describe(e.frame)
	described.id = e.id
	described.ends = int64(idIn(e.ends))

	return described
}

// readForIndex returns some entries from an ID on. Their frames may end before the message.
func (b *Boxes) readForIndex(ctx context.Context, userID string, from notify.ID) ([]entry, error) {
	size, count := b.reads.frameSize(userID), indexStep
	if size == unknownFrame {
		count = 2 // only to learn the size
	}

	if size <= largeFrame || size == unknownFrame {
		t := &trip{bytes: count * size}
		t.addRange(ctx, "xrange", b.keys.Log(userID), int64(from), "+", "count", count)

		entries, err := b.read(ctx, userID, t)
		b.reads.learn(userID, entries)

		return entries, err
	}

	ctx, cancel := b.budget(ctx)
	defer cancel()

	values, err := redisx.Run(ctx, b.rdb, headsScript, nil, &operation{b: b, userID: userID, from: from}).StringSlice()
	if err != nil {
		return nil, redisx.Unavailable("read history", err)
	}

	var entries []entry
	bytes := 0

	for v := range slices.Chunk(values, 4) {
		entries = append(entries, entry{id: idIn(v[0]), ends: v[1], frame: v[2]})
		bytes += int(idIn(v[3]))
	}
	b.reads.learnSize(userID, bytes, len(entries))

	return entries, nil
}

// storeIndex replaces the user's stored index. If Redis rejects it, the next reader does the work again.
func (b *Boxes) storeIndex(ctx context.Context, userID string, x index) {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	_ = redisx.Run(ctx, b.rdb, indexScript, nil, &operation{b: b, userID: userID, encoded: string(x.encode())}).Err()
}
