// Package box runs Valkey or Redis as a child process that keeps its data in one directory:
//
//	herald.lock     who uses the directory; it exists while someone does
//	herald.files    the files and their sizes at the last clean stop (inventory.go)
//	redis.conf      the operator's settings, optional
//	herald-redis/   the server's working directory, with its socket and append-only files; mode 0700
//	replaced-*/     data directories with what a restore has replaced (restore.go)
//
// There are two locks. A gateway or command locks the directory (lock.go). The server and its forks
// hold a lock on herald-redis, which outlasts a gateway that was killed (orphans.go).
package box

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// OverrideFile is the name of the file in the directory that overrides the server's settings.
const OverrideFile = "redis.conf"

const (
	lockName  = "herald.lock"
	storeName = "herald-redis"
)

// Options configures a Dir and its servers.
type Options struct {
	// Getenv returns PATH, where the server program is searched, and the few other variables that it
	// inherits. Required.
	Getenv  func(name string) string
	Log     *slog.Logger // also gets the server's log; default: discarded
	Changed func(State)  // called for each new state and for progress; it must not block. Optional
}

// Dir is a data directory, which need not exist.
type Dir struct {
	Path string // absolute
	o    Options

	trialOf *Dir // the directory whose settings apply, if a restore tries a file in this one
}

// RefusedError means that the directory, its settings or the server program are unusable, so that trying
// again does not help. The data is unchanged.
type RefusedError struct{ Reason string }

func (e *RefusedError) Error() string { return e.Reason }

func refuse(format string, args ...any) error { return &RefusedError{fmt.Sprintf(format, args...)} }

// ErrNoData means that no server has stored anything in the directory yet.
var ErrNoData = errors.New("has no data")

// Open checks that path is a directory or does not exist. It creates nothing.
func Open(path string, o Options) (*Dir, error) {
	if errUnsupported != nil {
		return nil, errUnsupported
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Changed == nil {
		o.Changed = func(State) {}
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	switch info, err := os.Stat(path); {
	case err == nil && !info.IsDir():
		return nil, refuse("%s is a file, not a directory", path)
	case errors.Is(err, fs.ErrNotExist):
		if target, err := os.Readlink(path); err == nil {
			return nil, refuse("%s is a link to %s, which does not exist: create or mount it", path, target)
		}
	case err != nil:
		return nil, explained(err)
	}
	return &Dir{Path: path, o: o}, nil
}

// Store returns the server's working directory. Only the holder of the Lock may change it, and only while
// no server runs.
func (d *Dir) Store() string { return filepath.Join(d.Path, storeName) }

// HasData reports whether a server has ever run in the directory. It may still have no keys.
func (d *Dir) HasData() (bool, error) {
	for _, path := range []string{d.pendingPath(), filepath.Join(d.Store(), logDir, manifestName), filepath.Join(d.Store(), singleLog)} {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			return err == nil, explained(err)
		}
	}
	return false, nil
}

// Contains reports whether a path, which must be absolute and have no links, is inside the directory, and
// whether it is reserved for the gateway and its server.
func (d *Dir) Contains(path string) (inside, reserved bool) {
	root, err := filepath.EvalSymlinks(d.Path)
	rest, inside := strings.CutPrefix(path, root+string(filepath.Separator))
	if err != nil || !inside {
		return false, false
	}
	first, _, _ := strings.Cut(rest, string(filepath.Separator))
	return true, slices.Contains([]string{lockName, inventoryName, lastBackupName, OverrideFile, storeName, pendingName, trialName}, first)
}

// refuseStrayData fails if the directory has lost data, or if it has none but has files of a Redis. The server would
// ignore or overwrite them, and start empty.
func (d *Dir) refuseStrayData() error {
	if err := d.CheckLoss(); err != nil {
		return err
	}
	if has, err := d.HasData(); has || err != nil || d.trialOf != nil {
		return err
	}
	if !missing(d.trialPath()) {
		return refuse("a restore into %s has not finished: run gateway restore again, or remove %s to start without data", d.Path, d.trialPath())
	}
	for _, name := range entries(filepath.Join(d.Store(), logDir)) {
		// The first start writes an empty base before the manifest, and may have been interrupted.
		info, err := os.Stat(name)
		if err == nil && (info.Size() > 256 || info.Size() > 0 && strings.HasSuffix(name, ".incr.aof")) {
			return refuse("%s has data, but %s is missing: restore a backup", filepath.Dir(name), manifestName)
		}
	}
	for _, name := range []string{logDir, singleLog, "dump.rdb", filepath.Join(storeName, "dump.rdb")} {
		if _, err := os.Lstat(filepath.Join(d.Path, name)); err == nil {
			return refuse("%s has %s of a Redis, which the gateway would not load: load an RDB file with gateway restore, or use another directory", d.Path, name)
		}
	}
	return nil
}

// entries returns the paths in a directory, and none if it is unreadable.
func entries(dir string) (paths []string) {
	list, _ := os.ReadDir(dir)
	for _, e := range list {
		paths = append(paths, filepath.Join(dir, e.Name()))
	}
	return paths
}

// explained adds advice to an error of the file system.
func explained(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return refuse("%v for user %d: run this as the directory's owner, or change the owner with chown -R", err, os.Geteuid())
	}
	return err
}
