package box

import (
	"maps"
	"os"
	"slices"
	"sync"
)

// fileTracker knows which files the server writes to, and checks that they are still in the data directory. The server
// keeps its files open, so it would not notice itself if they were removed.
type fileTracker struct {
	dir   *Dir
	store *os.File // the store directory; kept open, so that no other directory can get its inode

	mu       sync.Mutex
	manifest os.FileInfo
	parts    map[string]os.FileInfo // by path; nil while no server has loaded the data
	unsaved  bool                   // the files lack some of the server's data; cleared by reset
}

// isAt reports whether a path still leads to an open file.
func isAt(f *os.File, path string) bool {
	want, err := f.Stat()
	if err != nil {
		return false
	}

	got, err := os.Stat(path)
	return err == nil && os.SameFile(got, want)
}

func (l *fileTracker) inPlace() bool { return isAt(l.store, l.dir.Store()) }

// reset makes the files that are now in the data directory the ones that later checks compare against. If running is
// false, it stops tracking instead, because no server is writing to them.
func (l *fileTracker) reset(running bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.parts = nil
	l.unsaved = running && !l.readManifest()
}

// invalidate records that the server has data that its files lack.
func (l *fileTracker) invalidate() {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.unsaved = true
}

// check returns the state of the files: Ready, Missing or Rewriting.
func (l *fileTracker) check() Phase {
	l.mu.Lock()
	defer l.mu.Unlock()

	watching := l.parts != nil && !l.unsaved
	if watching && l.intact() {
		return Ready
	}

	if !l.inPlace() {
		return Missing
	}
	if watching || l.unsaved {
		l.unsaved = true
		return Rewriting
	}
	return Ready
}

func (l *fileTracker) intact() bool {
	if l.manifestIs(l.manifest) && l.record(slices.Collect(maps.Keys(l.parts))) {
		return true
	}
	return l.inPlace() && l.readManifest()
}

func (l *fileTracker) manifestIs(known os.FileInfo) bool {
	now, err := os.Stat(l.dir.manifestPath())
	return err == nil && os.SameFile(now, known) && now.Size() == known.Size() && now.ModTime().Equal(known.ModTime())
}

// readManifest starts tracking the files that the manifest now lists, because the server replaces its files when it
// rewrites them. It reports whether those files are intact.
func (l *fileTracker) readManifest() bool {
	for {
		manifest, err := os.Stat(l.dir.manifestPath())
		if err != nil {
			return false
		}

		paths := l.dir.parts()
		if len(paths) > 0 && l.follows(paths[len(paths)-1]) && l.record(paths) {
			l.manifest = manifest
			return true
		}

		// The files failed the check. If the manifest has changed in the meantime, a rewrite has just replaced them, so
		// try again with the new manifest. Otherwise the failure is real.
		if l.manifestIs(manifest) {
			return false
		}
	}
}

// follows reports whether last, the last file in the manifest, can be the file that the server is appending to. The
// server numbers its append-only files in increasing order. So if last has a lower number than a tracked file, someone
// has put an old copy of the data in place.
func (l *fileTracker) follows(last string) bool {
	for path := range l.parts {
		if hasCommands(path) && isLater(path, last) {
			return false
		}
	}
	return hasCommands(last)
}

// record remembers the files. It returns false if one of them has been deleted, replaced or truncated.
func (l *fileTracker) record(paths []string) bool {
	parts := make(map[string]os.FileInfo, len(paths))
	for _, path := range paths {
		now, err := os.Stat(path)
		if err != nil {
			return false
		}

		before, known := l.parts[path]
		if known && (!os.SameFile(now, before) || now.Size() < before.Size()) {
			return false
		}
		parts[path] = now
	}

	l.parts = parts
	return true
}
