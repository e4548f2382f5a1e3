package box

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"herald/internal/base/system"
	"herald/internal/redis/redisx"
)

// A restore builds a data directory inside the real one, and has a server load it. Three renames follow:
//
//  1. herald-restoring/herald-redis to herald-redis.new
//  2. herald-redis to replaced-<time>/herald-redis
//  3. herald-redis.new to herald-redis
//
// The first one decides. If the process is killed after it, whoever locks the directory next does the rest.
const (
	trialName   = "herald-restoring"
	pendingName = storeName + ".new"
)

// Trial is data that may replace a directory's. Call Fill, Load and Commit in that order, and always Close.
type Trial struct {
	real, own *Lock
	created   []string // directories that did not exist before, the innermost first
}

// BeginRestore locks the directory, and creates it if needed. It fails with an *InUseError if a gateway runs.
func (d *Dir) BeginRestore(ctx context.Context) (_ *Trial, err error) {
	t := &Trial{}
	for path := d.Path; missing(path); path = filepath.Dir(path) {
		t.created = append(t.created, path)
	}
	if t.real, err = d.Lock(ctx, "restore"); err != nil {
		return nil, err
	}
	t.own = &Lock{Dir: &Dir{Path: d.trialPath(), o: d.o, trialOf: d}, owner: t.real.owner}
	if _, _, err = t.own.prepare(ctx); err == nil { // before a large file is read
		err = t.clear(ctx)
	}
	if err == nil {
		err = explained(os.MkdirAll(filepath.Join(t.own.Store(), logDir), 0o700))
	}
	if err != nil {
		t.Close()
		return nil, err
	}
	return t, nil
}

func (d *Dir) trialPath() string   { return filepath.Join(d.Path, trialName) }
func (d *Dir) pendingPath() string { return filepath.Join(d.Path, pendingName) }

func missing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// clear removes what an earlier restore has left.
func (t *Trial) clear(ctx context.Context) error {
	if err := t.own.Vacate(ctx); err != nil {
		return err
	}
	return explained(os.RemoveAll(t.own.Path))
}

// Fill stores the RDB file that write produces, as the first part of an append-only file.
func (t *Trial) Fill(write func(io.Writer) error) error {
	dir, name := filepath.Join(t.own.Store(), logDir), singleLog+".1.base.rdb"
	base, manifest := filepath.Join(dir, name), filepath.Join(dir, manifestName)
	err := writeNew(base, write)
	if err == nil {
		err = writeNew(manifest, copying(strings.NewReader("file "+name+" seq 1 type b\n")))
	}
	if isFull(err) {
		return fmt.Errorf("%w: %s needs room for a copy of the file beside its data", errDiskFull, t.real.Path)
	}
	for _, path := range []string{base, manifest, dir, t.own.Store(), t.own.Path} {
		if err == nil {
			err = t.real.Give(path)
			system.SyncDir(filepath.Dir(path))
		}
	}
	return err
}

// Load has a server read the data, with the directory's settings. It then calls use with the server's socket.
func (t *Trial) Load(ctx context.Context, use func(socket string) error) error {
	s, err := t.own.launch(ctx, false)
	if err != nil {
		return err
	}
	defer s.Close()
	// A server loads a file of any size, so it is stopped here before the machine runs out of memory.
	for loaded := false; !loaded; {
		select {
		case <-s.ready:
			loaded = true
		case err := <-s.failed:
			return err
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(5 * poll):
		}
		info, err := ask(s.Address, "INFO", "memory")
		used, _ := strconv.ParseUint(redisx.InfoField(info, "used_memory"), 10, 64) // or 0
		if limit, _ := strconv.ParseUint(redisx.InfoField(info, "maxmemory"), 10, 64); limit > 0 && used > limit {
			return fmt.Errorf("the data needs more than the server's maxmemory of %s: raise that in %s", mebibytes(limit), t.real.overridePath())
		}
		loaded = loaded && err == nil // or ask again
	}

	return use(s.Address)
}

// Commit replaces the directory's data. kept is a data directory with the earlier data, or "" without any.
func (t *Trial) Commit(ctx context.Context) (kept string, _ error) {
	if err := t.real.Vacate(ctx); err != nil {
		return "", err
	}
	if err := os.Rename(t.own.Store(), t.real.pendingPath()); err != nil {
		return "", err
	}
	system.SyncDir(t.real.Path)
	kept, err := t.real.finishRestore()
	if err != nil && !missing(t.real.Store()) {
		_ = os.Rename(t.real.pendingPath(), t.own.Store()) // the earlier data stays
	}
	if err == nil {
		t.real.takeInventory(false)
	}
	return kept, err
}

// Replaced returns the data directory at a path that Commit has returned.
func (d *Dir) Replaced(kept string) *Dir { return &Dir{Path: kept, o: d.o} }

// finishRestore does the renames that remain, if any.
func (l *Lock) finishRestore() (kept string, err error) {
	if missing(l.pendingPath()) {
		return "", nil
	}
	if _ = os.Remove(l.Store()); !missing(l.Store()) { // an empty one is not worth keeping
		if kept, err = l.setAside(); err != nil {
			return "", fmt.Errorf("keep the data that a restore replaces: %w", explained(err))
		}
	}
	if err := os.Rename(l.pendingPath(), l.Store()); err != nil {
		return "", explained(err)
	}
	_ = os.Remove(l.trialPath())
	system.SyncDir(l.Path)
	system.SyncDir(filepath.Dir(l.Path))
	return kept, nil
}

func (l *Lock) setAside() (kept string, _ error) {
	kept = filepath.Join(l.Path, time.Now().UTC().Format("replaced-20060102T150405.000Z"))
	err := os.Mkdir(kept, 0o700)
	if err != nil {
		return "", err
	}
	if err = l.Give(kept); err == nil {
		err = os.Rename(l.Store(), filepath.Join(kept, storeName))
	}
	if err != nil {
		_ = os.Remove(kept)
		return "", err
	}
	system.SyncDir(kept)
	return kept, nil
}

// Close removes what was not committed, and releases the directory.
func (t *Trial) Close() {
	_ = os.RemoveAll(t.own.Path)
	t.real.Close()
	removeAll(t.created) // if they are empty
}
