package config

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/input"
	"herald/internal/server/api/module"
)

// Reloader reads the files of settings again while the gateway runs: at once on Reload, and soon
// after one has changed. A file that is missing, empty or wrong changes nothing but the log.
//
// It compares the contents every few seconds. Notifications of the kernel (inotify) would need a
// library, and a watch on each directory along the way: editors replace a file, and Kubernetes
// replaces a link above it. Network file systems send none.
type Reloader struct {
	mu      sync.Mutex // held while files are read and applied
	sources []*source
	log     *slog.Logger
	refused atomic.Int64 // sources whose files are wrong now
}

// source is a setting that comes from files.
type source struct {
	name  string // of the setting
	fixed bool   // it is used only at the start, and a change is logged
	// load reads the files with read, checks them, and returns a function that applies them. Its
	// error names the file, and repeats no secret.
	load func(read module.ReadFile) (use func(), err error)

	// Guarded by Reloader.mu.
	seen    fingerprint // of the files at the last look
	judged  fingerprint // of the files that were used or refused last
	refused bool
}

const (
	reloadEvery = 5 * time.Second
	// reloadSettled is how long changed files must stay the same before they are used: one may be
	// half written, or be the first of a certificate and its key.
	reloadSettled = time.Second
)

// Run checks the files periodically until ctx ends.
func (r *Reloader) Run(ctx context.Context) {
	next := time.NewTimer(reloadEvery)
	defer next.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-next.C:
			next.Reset(r.look())
		}
	}
}

// Refused returns the number of settings whose files are currently rejected.
func (r *Reloader) Refused() int64 { return r.refused.Load() }

// look uses the files that have changed and settled. It returns when to look again.
func (r *Reloader) look() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	wait := reloadEvery
	for _, s := range r.sources {
		before := s.seen
		if _, s.seen, _ = s.read(); s.seen == s.judged {
			continue
		}
		if s.seen != before {
			wait = reloadSettled
			continue
		}
		r.judge(s, false)
	}
	return wait
}

// Reload uses all files now, and logs those that are still wrong again.
func (r *Reloader) Reload() {
	r.mu.Lock()
	defer r.mu.Unlock()
	var unchanged []string
	for _, s := range r.sources {
		before := s.judged
		if r.judge(s, false); s.judged == before && !s.refused {
			unchanged = append(unchanged, s.name)
		}
	}
	switch {
	case len(r.sources) == 0:
		r.log.Warn("SIGHUP changes nothing: no setting comes from a file; restart the gateway to change one")
	case len(unchanged) > 0:
		r.log.Info("SIGHUP: these files have not changed", "settings", strings.Join(unchanged, ","))
	}
}

// judge applies the files of a setting if they have changed, or refuses them. silently suppresses the
// log lines about a change.
func (r *Reloader) judge(s *source, silently bool) {
	use, content, err := s.read()
	changed := content != s.judged
	s.seen, s.judged = content, content
	if s.refused != (err != nil) {
		s.refused = err != nil
		r.refused.Add(map[bool]int64{true: 1, false: -1}[s.refused])
	}
	switch {
	case err != nil:
		r.log.Error("a setting cannot be reloaded and keeps its old value", "setting", s.name, "error", err)
	case changed && s.fixed && !silently:
		r.log.Warn("the file of a setting has changed, which has no effect before a restart", "setting", s.name)
	case changed && !s.fixed:
		use()
		if !silently {
			r.log.Info("a setting is reloaded", "setting", s.name)
		}
	}
}

// fingerprint is a hash of files, or of why they cannot be read.
type fingerprint [sha256.Size]byte

func (s *source) read() (use func(), content fingerprint, err error) {
	h := sha256.New()
	use, err = s.load(func(path string) ([]byte, error) {
		b, err := ReadAgain(path)
		fmt.Fprintf(h, "%q %d %v\n", path, len(b), err)
		_, _ = h.Write(b) // never fails
		return b, err
	})
	h.Sum(content[:0])
	return use, content, err
}

// ReadAgain reads a file that was read before. A pipe would wait for a writer.
func ReadAgain(path string) ([]byte, error) {
	if !Readable(path) {
		if _, err := os.Stat(path); err != nil {
			return nil, err
		}
		return nil, errors.New(path + " is not a regular file")
	}
	return input.ReadFile(path)
}

// Readable reports whether a file can be read more than once.
func Readable(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
