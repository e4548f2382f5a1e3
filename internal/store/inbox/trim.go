package inbox

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"sync"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/notify"
)

// A publish cuts a log only if that is known to have one flow. Otherwise it reports that the log is too long
// (broker/length.lua), and its node scans the log with plain commands, so Redis is not blocked however large the
// messages are. If the node dies first, a later publish reports it again.

// SparingAbility is that of a node which neither cuts what a full log has spared, nor takes a trimmed entry for a
// recalled one.
const SparingAbility = "spare1"

const (
	concurrentScans = 4
	trimStep        = 500 // entries that one script removes
)

// scans are those that a node has begun.
type scans struct {
	slots    chan struct{} // holds a token for each that is reading
	running  sync.Map      // user id → chan struct{}, closed at the end
	failures redisx.Throttle
}

// StartTrim runs Trim in the background, unless it is running, and returns a channel that is closed at its end.
func (b *Boxes) StartTrim(userID string) <-chan struct{} {
	done := make(chan struct{})
	if earlier, running := b.scans.running.LoadOrStore(userID, done); running {
		return earlier.(chan struct{})
	}

	go func() { // each of its calls has a timeout
		defer close(done)
		defer b.scans.running.Delete(userID)

		if err := b.Trim(context.Background(), userID); err != nil && b.scans.failures.Allow() {
			b.o.Log.Warn("a full inbox stays longer until a later publish", "error", err)
		}
	}()

	return done
}

// Trim removes what a user's log has beyond its length and does not spare.
func (b *Boxes) Trim(ctx context.Context, userID string) error {
	for {
		b.scans.slots <- struct{}{}
		again, err := b.trimOnce(ctx, userID)
		<-b.scans.slots

		if err != nil {
			return redisx.Unavailable("trim a log", err)
		}
		if !again {
			return nil
		}
	}
}

// trimOnce reports whether publishes have made the log too long again meanwhile.
func (b *Boxes) trimOnce(ctx context.Context, userID string) (again bool, _ error) {
	if b.o.SparesFlows != nil {
		spares, err := b.o.SparesFlows(ctx)
		if err != nil {
			return false, err
		}
		if !spares {
			return b.runTrim(ctx, b.scripts.replan, &operation{b: b, userID: userID})
		}
	}

	log, err := b.scan(ctx, userID)
	if err != nil {
		return false, err
	}

	length := b.kept().LogLength
	kept, excess := log.divide(length)
	op := &operation{b: b, userID: userID, since: log.changed}

	for ids := range slices.Chunk(excess, trimStep) {
		op.marks.IDs = ids
		op.from = op.upTo + 1
		op.upTo = ids[len(ids)-1]
		op.passed = idsBetween(kept, op.from, op.upTo)

		if _, err := b.runTrim(ctx, b.scripts.trim, op); err != nil {
			return false, err
		}
	}

	op.upTo = log.last
	op.value = strconv.Itoa(nextScan(len(kept), length))
	op.flow = onlyFlow(kept)

	return b.runTrim(ctx, b.scripts.replan, op)
}

func (b *Boxes) runTrim(ctx context.Context, script *redisx.Script, op *operation) (bool, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	return redisx.Run(ctx, b.writes, script, nil, op).Bool()
}

// scannedLog is a log as it was when its newest id was last.
type scannedLog struct {
	entries       []scannedEntry // oldest first
	last, changed notify.ID
}

type scannedEntry struct {
	id      notify.ID
	flow    string
	current bool // it is young enough to be spared, and has not expired
}

func (b *Boxes) scan(ctx context.Context, userID string) (log scannedLog, _ error) {
	state := redis.NewSliceCmd(ctx, "hmget", b.keys.State(userID), "last", "changed")
	first := &trip{cmds: []redis.Cmder{state}, timed: true}
	if _, err := b.read(ctx, userID, first); err != nil {
		return log, err
	}
	if len(state.Val()) != 2 {
		return log, errReply
	}

	now := notify.ID(first.now.Val().UnixMilli())
	log.last = cmp.Or(idIn(state.Val()[0]), now) // the state may be lost
	log.changed = idIn(state.Val()[1])

	for from := notify.ID(0); ; {
		count := b.reads.fitting(userID, listBytes)
		t := &trip{bytes: count * b.reads.frameSize(userID)}
		t.addRange(ctx, "xrange", b.keys.Log(userID), int64(from), int64(log.last), "count", count)

		entries, err := b.read(ctx, userID, t)
		b.reads.learn(userID, entries)

		for _, e := range entries {
			ends := idIn(e.ends)
			current := int64(now-e.id) < SparedFor.Milliseconds() && (ends == 0 || ends > now)
			log.entries = append(log.entries, scannedEntry{e.id, flowOf(e.frame), current})
			from = e.id + 1
		}

		if len(entries) < count {
			return log, err
		}
	}
}

// divide returns the entries that stay, and the ids of the others.
func (log scannedLog) divide(length int) (kept []scannedEntry, excess []notify.ID) {
	flows := make([]string, len(log.entries))
	for i, e := range log.entries {
		if e.current {
			flows[i] = e.flow
		}
	}

	spared := Spared(flows, length)
	for i, e := range log.entries {
		if spared[i] || i >= len(log.entries)-length {
			kept = append(kept, e)
		} else {
			excess = append(excess, e.id)
		}
	}

	return kept, excess
}

func idsBetween(entries []scannedEntry, from, upTo notify.ID) (ids []notify.ID) {
	for _, e := range entries {
		if from <= e.id && e.id <= upTo {
			ids = append(ids, e.id)
		}
	}

	return ids
}

// onlyFlow returns the flow of all entries, or "".
func onlyFlow(entries []scannedEntry) string {
	if len(entries) == 0 || slices.ContainsFunc(entries, func(e scannedEntry) bool { return e.flow != entries[0].flow }) {
		return ""
	}

	return entries[0].flow
}
