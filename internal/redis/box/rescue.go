package box

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// A command locks a directory whose name begins with copyPrefix, and then makes its copy in copyName there.
// The inner name tells it from an operator's own copy, such as herald-copy-20260131.
const (
	copyPrefix = "herald-copy-"
	copyName   = "herald-temporary"
)

// ReachToRead is Reach for a command that changes nothing, and also works if the disk is read-only or has no room at
// all. A server would exit there as soon as a key expires. So it then loads a copy of the files, in the first of
// the spare directories that has room.
func (d *Dir) ReachToRead(ctx context.Context, command string, spare ...string) (*Server, error) {
	for _, parent := range spare {
		removeAbandonedCopies(parent)
	}

	cause := errUnwritable
	switch has, _ := d.HasData(); {
	case has && diskOf(d.Path, os.Geteuid() == 0).exhausted():
		cause = errDiskFull
	case has && d.isReadOnly():
		if s, _ := d.join(d.holder()); s != nil && s.Holder.Command == Serve {
			return s, nil
		} else if s != nil {
			s.Close()
		}
	default:
		s, err := d.Reach(ctx, command, false)
		if errors.Is(err, errDiskFull) {
			cause = errDiskFull
		} else if !errors.Is(err, errUnwritable) {
			return s, err
		}
	}

	if err := d.CheckLoss(); err != nil {
		return nil, err
	}
	for _, parent := range spare {
		if space := diskOf(parent, false); space.free > d.size()+space.reserve() && canWrite(parent) {
			s, err := d.reachCopy(ctx, command, parent)
			if err != nil {
				return nil, fmt.Errorf("%s: %w, and loading a copy has failed: %w", d.Path, cause, err)
			}
			return s, nil
		}
	}
	return nil, fmt.Errorf("%s: %w, and a copy needs %s on another: set TMPDIR to a directory there", d.Path, cause, mebibytes(d.size()))
}

// isReadOnly reports whether the data's owner cannot write to the directory.
func (d *Dir) isReadOnly() bool {
	_, err := d.owner()

	return err == nil && (!canWrite(d.Path) || !canWrite(d.Store()))
}

func (d *Dir) reachCopy(ctx context.Context, command, parent string) (*Server, error) {
	path, err := os.MkdirTemp(parent, copyPrefix)
	if err != nil {
		return nil, err
	}

	held, err := openLocked(path, os.O_RDONLY)
	if err != nil {
		_ = os.Remove(path)
		return nil, err
	}
	remove := func() {
		_ = os.RemoveAll(path)
		_ = held.Close()
	}

	s, err := d.loadCopy(ctx, command, filepath.Join(path, copyName))
	if err != nil {
		remove()
		return nil, err
	}

	stop := s.close
	s.close = sync.OnceFunc(func() {
		stop()
		remove()
	})
	return s, nil
}

func (d *Dir) loadCopy(ctx context.Context, command, path string) (*Server, error) {
	twin, err := Open(path, d.o)
	if err != nil {
		return nil, err
	}
	if err := d.copyData(ctx, twin); err != nil {
		return nil, err
	}

	return twin.Reach(ctx, command, false)
}

// removeAbandonedCopies removes the copies that killed commands have left in a directory.
func removeAbandonedCopies(parent string) {
	for _, path := range entries(parent) {
		if !strings.HasPrefix(filepath.Base(path), copyPrefix) {
			continue
		}
		if _, err := os.Lstat(filepath.Join(path, copyName)); err != nil {
			continue
		}

		if held, err := openLocked(path, os.O_RDONLY|noFollow); err == nil {
			_ = os.RemoveAll(path) // it only takes space
			_ = held.Close()
		}
	}
}

// copyData needs no lock. Only the last part grows, and each beginning of it is a state that the data has
// had. A rewrite meanwhile removes a part, so that copying or loading fails.
func (d *Dir) copyData(ctx context.Context, to *Dir) error {
	dir := filepath.Join(to.Store(), logDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, path := range append([]string{filepath.Join(d.Store(), logDir, manifestName)}, d.parts()...) {
		part, err := os.OpenFile(path, os.O_RDONLY|noFollow, 0)
		if err != nil {
			return explained(err)
		}
		err = writeNew(filepath.Join(dir, filepath.Base(path)), copying(part))
		if err = errors.Join(err, part.Close(), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}
