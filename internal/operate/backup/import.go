package backup

import (
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/redis/redisx"
)

// batchBytes is how much of a file an import reads before it stores what is pending.
const batchBytes = 1 << 20

// Import stores the records of a file, and returns how many it has stored, also with an error. It
// removes nothing, and is safe to repeat.
//
// It checks all of r before it stores anything, so it keeps a pipe's content in a temporary file. Only if
// none can be created does it store records up to the first mistake.
func (b *Backup) Import(ctx context.Context, r io.Reader) (Summary, error) {
	h, err := b.begin(ctx)
	if err != nil {
		return nil, err
	}
	kinds := b.kindsWith(h)

	again, ok := newReplay(r)
	if !ok {
		return b.storeRecords(ctx, r, kinds, 0, func(k *kind, record any) bool {
			b.doubts.add(k.warnings(record))
			return true
		})
	}
	defer again.close()

	plan, err := b.check(ctx, again.first, again.size, h)
	if err != nil {
		return nil, err
	}
	b.o.Checked()

	// The other records come first, because a lack of room for notifications must not hold back an unsubscribe.
	var stored Summary
	if plan.OtherBytes > 0 || len(h.users) == 0 {
		stored, err = b.storeOthers(ctx, again, kinds, plan)
		if err != nil || len(h.users) == 0 {
			return stored, err
		}
	}

	if err := b.o.Admit(ctx, plan); err != nil {
		return stored, err
	}
	if err := again.rewind(); err != nil {
		return stored, err
	}
	if err := b.o.Remember(ctx); err != nil {
		return stored, err
	}

	err = b.storeNotifications(ctx, again.second, h, plan.size)
	if stored == nil {
		stored = Summary{}
	}
	stored[typeNotification] = h.importer.Counts.Stored
	b.leftOut = h.leftOut()

	return stored, err
}

// storeOthers stores the records that are not notifications. The workspaces' preferences get a pass of their own, so
// that their place in the file does not matter.
func (b *Backup) storeOthers(ctx context.Context, file replay, kinds []kind, plan *Plan) (Summary, error) {
	var stored Summary // nil until a pass begins to store
	pass := func(wanted func(*kind, any) bool) error {
		if err := file.rewind(); err != nil {
			return err
		}

		counts, err := b.storeRecords(ctx, file.second, kinds, plan.size, wanted)
		if counts != nil {
			maps.Copy(counts, stored)
			stored = counts
		}

		return err
	}

	if plan.Records[typeWorkspacePreferences] > 0 {
		if err := pass(func(k *kind, _ any) bool { return k.name == typeWorkspacePreferences }); err != nil {
			return stored, err
		}
	}

	err := pass(func(k *kind, _ any) bool { return k.name != typeWorkspacePreferences && k.name != typeNotification })

	return stored, err
}

// begin prepares an import or a dry run.
func (b *Backup) begin(ctx context.Context) (*history, error) {
	b.doubts = doubts{}
	b.leftOut = nil
	b.imported = map[userWorkspace]bool{}

	clock, err := b.readClock(ctx)
	if err != nil {
		return nil, err
	}

	retention, length, err := b.o.Retention(ctx)
	if err != nil {
		return nil, err
	}
	b.retention = retention

	return newHistory(clock, b.rdb, inbox.Options{Keys: b.o.Keys, Budget: b.o.Budget, LogRetention: retention, LogLength: length}), nil
}

func (b *Backup) kindsWith(h *history) []kind { return append(slices.Clip(b.kinds), h.kind()) }

var errPrimaryChanged = errors.New("a restart or failover of Redis may have lost imported records")

// storeRecords is storeAll for records that replace earlier ones, so that only a changed primary shows a loss.
func (b *Backup) storeRecords(ctx context.Context, r io.Reader, kinds []kind, size int64, wanted func(*kind, any) bool) (Summary, error) {
	before := b.runIDs(ctx)
	if err := b.o.Remember(ctx); err != nil {
		return nil, err
	}

	stored, err := b.storeAll(ctx, r, kinds, size, wanted)
	if err != nil {
		return stored, err
	}

	after := b.runIDs(ctx)
	for _, id := range before {
		if !slices.Contains(after, id) {
			return stored, errPrimaryChanged
		}
	}

	return stored, nil
}

// runIDs identifies the processes of the primaries that permit INFO.
func (b *Backup) runIDs(ctx context.Context) (ids []string) {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()

	primaries, _ := redisx.Primaries(ctx, b.rdb) // an outage also fails the writes
	for _, primary := range primaries {
		info := redis.NewInfoCmd(ctx, "info", "server")
		_ = primary.Process(ctx, info) // what cannot be read is ""

		id := info.Item("Server", "run_id")
		if id != "" {
			ids = append(ids, id)
		}
	}

	return ids
}

func (b *Backup) storeNotifications(ctx context.Context, r io.Reader, h *history, size int64) error {
	_, err := b.storeAll(ctx, r, b.kindsWith(h), size, func(k *kind, _ any) bool { return k.name == typeNotification })
	if err != nil {
		return err
	}
	if err := h.importer.Verify(ctx); err != nil {
		return err
	}

	return b.o.Remember(ctx) // a failover before the first batch may have lost only that
}

// LeftOut returns sentences that count and explain the notifications that the last Import has not stored.
func (b *Backup) LeftOut() []string { return b.leftOut }

// readClock also reports an unavailable Redis before a large file is read.
func (b *Backup) readClock(ctx context.Context) (*redisx.Clock, error) {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()

	clock := redisx.NewClock()
	if err := clock.Ask(ctx, b.rdb); err != nil {
		return nil, redisx.Unavailable("reach Redis", err)
	}

	return clock, nil
}

// storeAll stores the wanted records of a file in batches, and waits for the replicas. It stops at the first
// error. size is 0 if it is unknown.
func (b *Backup) storeAll(ctx context.Context, r io.Reader, kinds []kind, size int64, wanted func(*kind, any) bool) (Summary, error) {
	stored := Summary{}
	pending := map[*kind][]any{}
	progress := Progress{Phase: "importing", Total: size}
	var flushedBytes int64

	flush := func() error {
		if err := b.o.Yield(ctx); err != nil {
			return err
		}

		for i := range kinds {
			k := &kinds[i]
			records := pending[k]
			if len(records) == 0 {
				continue
			}

			if err := k.store(ctx, records); err != nil {
				return err
			}
			stored[k.name] += int64(len(records))
		}

		clear(pending)
		flushedBytes = progress.Done
		return nil
	}

	err := b.pass(r, kinds, &progress, func(k *kind, record any) error {
		if k.store == nil || !wanted(k, record) {
			return nil
		}

		pending[k] = append(pending[k], record)
		if len(pending[k]) < batch && progress.Done-flushedBytes < batchBytes {
			return nil
		}
		return flush()
	})
	if err == nil {
		err = flush()
	}
	if err == nil && b.o.AwaitReplicas != nil {
		err = b.o.AwaitReplicas(ctx, redisx.AllSlots)
	}

	return stored, err
}

// pass reads a file once, and updates and reports the progress.
func (b *Backup) pass(r io.Reader, kinds []kind, p *Progress, f func(*kind, any) error) error {
	return read(countingReader{r, &p.Done}, kinds, func(k *kind, record any) error {
		p.Records++
		if p.Records%batch == 0 {
			b.o.Progress(*p)
		}

		return f(k, record)
	})
}

type countingReader struct {
	io.Reader
	bytes *int64
}

func (r countingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	*r.bytes += int64(n)
	return n, err
}

// replay is an input that can be read twice.
type replay struct {
	first       io.Reader
	second      io.ReadSeeker // has the same content from start on, once first has been read
	start, size int64         // size is 0 if it is unknown
	close       func()
}

func (r replay) rewind() error {
	_, err := r.second.Seek(r.start, io.SeekStart)

	return err
}

// newReplay reports false if r cannot seek and there is no place for a copy.
func newReplay(r io.Reader) (replay, bool) {
	if file, ok := r.(*os.File); ok {
		start, err := file.Seek(0, io.SeekCurrent)
		if info, statErr := file.Stat(); err == nil && statErr == nil && info.Mode().IsRegular() {
			return replay{file, file, start, info.Size() - start, func() {}}, true
		}
	}
	spool, err := os.CreateTemp("", "herald-import-")
	if err != nil {
		return replay{}, false
	}
	removed := os.Remove(spool.Name()) == nil // so that a killed process leaves no user ids; Windows refuses
	return replay{first: io.TeeReader(r, spool), second: spool, close: func() {
		if _ = spool.Close(); !removed {
			_ = os.Remove(spool.Name())
		}
	}}, true
}
