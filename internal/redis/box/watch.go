package box

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"
	"time"

	"herald/internal/base/retry"
	"herald/internal/redis/redisx"
)

const (
	watchEvery = 250 * time.Millisecond
	// probation is how long a Redis process that was restarted after a full disk must stay alive before the disk counts
	// as having room again. The free space alone does not prove that, because it does not reflect a disk quota. The
	// gateway writes every second, so a quota that is still exhausted would stop the process within this time.
	probation = 2 * time.Second
	// lastRewriteTimeout is how long a shutdown waits for the server to write data that is only in memory.
	lastRewriteTimeout = time.Minute
)

// rewriteBackoff delays a rewrite after one has failed, because each attempt adds a file.
var rewriteBackoff = retry.Backoff{Initial: time.Second, Max: time.Minute}

// watcher makes sure that the data of one child Redis process stays on disk.
type watcher struct {
	*Server
	child     *child
	maxMemory string            // the maxmemory setting to restore when the disk has room again
	settings  map[string]string // the configured values of the settings that keep data durable

	cramped atomic.Bool // a running compaction needs all free disk space, so writes must be rejected

	rejecting      bool // maxmemory is set to NoMemory, so the server rejects writes
	failures       int  // how many rewrites in a row have failed
	nextRewrite    time.Time
	nextSpaceCheck time.Time
}

// watch supervises a child that has loaded its data. It returns when the child exits or ctx ends, or if the child must
// be restarted.
func (s *Server) watch(ctx context.Context, c *child, maxMemory string, afterFull bool) {
	w := &watcher{Server: s, child: c, maxMemory: maxMemory}
	began := time.Now()

	s.files.reset(true)
	defer s.files.reset(false)

	if s.supervised {
		// If the disk is nearly full, make the server reject writes before the compactor starts.
		w.check()
		stop := w.startCompactor(ctx)
		defer stop()
	}

	for {
		phase := Ready
		if s.supervised {
			phase = w.check()
		}
		if phase == Ready && afterFull && time.Since(began) < probation {
			phase = DiskFull
		}

		s.enter(State{Phase: phase})
		if !s.everReady {
			s.everReady = true
			close(s.ready)
		}

		socketGone := missing(s.lock.Socket())
		nameless := s.supervised && s.lock.Dir.holder().PID == 0
		if !c.lives(ctx, watchEvery) {
			break
		}

		// Repair missing files only after the wait above. Someone may be in the middle of removing the whole data
		// directory, and files should not be recreated in it.
		switch now := s.files.check(); {
		case phase == Rewriting && now == Rewriting && time.Now().After(w.nextRewrite):
			w.save(ctx)
		case socketGone && now == Ready && missing(s.lock.Socket()):
			s.log.Warn("restarting Redis, because its socket has been deleted")
			return
		case nameless && now == Ready:
			s.lock.rewriteName()
		}
	}

	if s.supervised && ctx.Err() != nil && w.check() == Rewriting {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastRewriteTimeout)
		defer cancel()
		w.save(ctx)
	}
}

// check corrects the Redis server's settings, makes it reject writes while the disk is nearly full, and returns its
// phase. If a command fails, the next call tries again.
func (w *watcher) check() Phase {
	if !w.files.inPlace() {
		// Send no commands: the data directory has been moved or replaced, so the socket path may now lead to another
		// server.
		return Missing
	}

	w.restoreSettings()

	space := w.disk()
	w.noteSpace(space)

	if low := space.low() || w.cramped.Load(); low != w.rejecting {
		limit := w.maxMemory
		if low {
			w.rememberMaxMemory()
			limit = strconv.Itoa(NoMemory)
		}
		if setMaxMemory(w.Address, limit) == nil {
			w.rejecting = low
		}
	}

	phase := w.files.check()
	if phase == Ready && w.rejecting {
		return DiskFull
	}
	return phase
}

// rememberMaxMemory saves the server's current maxmemory, which the operator may have changed with CONFIG SET. check
// restores the saved value once the disk has room again.
func (w *watcher) rememberMaxMemory() {
	now, err := askSettings(w.Address, "maxmemory")
	if err == nil && now["maxmemory"] != strconv.Itoa(NoMemory) {
		w.maxMemory = now["maxmemory"]
	}
}

// restoreSettings undoes any CONFIG SET that would lose data.
func (w *watcher) restoreSettings() {
	now, err := askSettings(w.Address, "appendonly", "appendfsync", "no-appendfsync-on-rewrite", "maxmemory-policy")
	if err != nil {
		return
	}

	if now["appendonly"] == "no" {
		// Marking the files as out of date makes the watcher rewrite them, and that turns appendonly on again.
		w.files.invalidate()
	}
	delete(now, "appendonly")

	if w.settings == nil {
		w.settings = now
	}
	for name, value := range w.settings {
		if now[name] != value {
			w.log.Warn("undoing a change of a Redis setting that keeps the data", "setting", name, "found", now[name], "configured", value)
			_, _ = ask(w.Address, "CONFIG", "SET", name, value)
		}
	}
}

// save makes the server write new files from its memory.
func (w *watcher) save(ctx context.Context) {
	if err := w.rewrite(ctx); err != nil {
		w.failures++
		w.nextRewrite = time.Now().Add(rewriteBackoff.Delay(w.failures))
		w.log.Error("Redis has not written its data again", "error", err, "disk", w.disk().String())
		return
	}

	w.failures = 0
	w.files.reset(true)
}

func (w *watcher) rewrite(ctx context.Context) error {
	// Do not rely on a rewrite that is already running, because it may depend on a file that is gone. Wait for it to
	// end, and then start a new one.
	info, err := w.awaitRewrite(ctx)
	if err != nil {
		return err
	}

	command := []string{"BGREWRITEAOF"}
	if redisx.InfoField(info, "aof_enabled") == "0" {
		command = []string{"CONFIG", "SET", "appendonly", "yes"}
	}
	if _, err := ask(w.Address, command...); err != nil {
		return err
	}

	info, err = w.awaitRewrite(ctx)
	if err != nil {
		return err
	}
	if redisx.InfoField(info, "aof_last_bgrewrite_status") != "ok" {
		return errors.New("the rewrite has failed")
	}
	return nil
}

// awaitRewrite returns the server's INFO once no rewrite is running or scheduled.
func (w *watcher) awaitRewrite(ctx context.Context) (string, error) {
	for w.child.lives(ctx, poll) {
		info, err := ask(w.Address, "INFO", "persistence")
		if err != nil {
			return "", err
		}
		if redisx.InfoField(info, "aof_rewrite_in_progress") == "0" && redisx.InfoField(info, "aof_rewrite_scheduled") == "0" {
			return info, nil
		}
	}
	return "", errors.New("the server is stopping")
}
