package box

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// poll is the interval of checks for what has no event: a free lock, or the progress of loading.
const poll = 20 * time.Millisecond

// Server is a running server: a child of this process, or one that Reach has found.
type Server struct {
	// Address is the path at which this process connects. It stays the same across restarts.
	Address string
	// Holder is the gateway that runs the server. It is zero if this process does.
	Holder Holder

	// Static after construction.
	lock       *Lock
	log        *slog.Logger
	program    program
	overrides  overrides
	supervised bool
	files      *fileTracker
	close      func()
	failed     chan error    // gets the error after which no child is started; never closed
	begun      chan struct{} // closed when the state first leaves Starting
	ready      chan struct{} // closed when a child has first loaded the data

	state atomic.Pointer[State]
	lowAt atomic.Pointer[time.Time] // when the disk was last found low

	pastLoading atomic.Bool // the state has been other than Starting and Loading

	// Owned by keep.
	everReady bool
	logged    time.Time // when progress was last logged

	// Owned by the current child's compactor. It outlasts the child, because a rewrite that fails can end it.
	compactions attempts
}

// Start runs a server for a command, and returns when it has loaded the data. That server is not restarted.
// A *RefusedError means that it cannot use the directory. The caller must call Close.
func (l *Lock) Start(ctx context.Context) (*Server, error) {
	s, err := l.launch(ctx, false)
	if err != nil {
		return nil, err
	}
	select {
	case <-s.ready:
		return s, nil
	case err = <-s.failed:
	case <-ctx.Done():
		err = ctx.Err()
	}
	s.Close()
	return nil, err
}

// startPatience is how long Supervise waits for the server's first response.
const startPatience = 10 * time.Second

// Supervise runs a server for a gateway, and restarts it until Close. It returns when loading has begun,
// by which time most refusals are known. Later ones go to Failed.
func (l *Lock) Supervise(ctx context.Context) (*Server, error) {
	s, err := l.launch(ctx, true)
	if err != nil {
		return nil, err
	}
	select {
	case <-s.begun:
	case <-time.After(startPatience):
	case err = <-s.failed:
		s.Close()
		return nil, err
	}
	return s, nil
}

func (l *Lock) launch(ctx context.Context, supervised bool) (s *Server, err error) {
	s = &Server{lock: l, log: l.o.Log, supervised: supervised, failed: make(chan error, 1), begun: make(chan struct{}), ready: make(chan struct{})}
	s.state.Store(&State{Phase: Starting})
	if s.program, s.overrides, err = l.prepare(ctx); err != nil {
		return nil, err
	}
	if err := l.makeStore(); err != nil {
		return nil, err
	}
	var release func()
	if s.Address, release, err = l.dialable(); err != nil {
		return nil, err
	}

	store, err := os.Open(l.Store())
	if err != nil {
		release()
		return nil, explained(err)
	}
	s.files = &fileTracker{dir: l.Dir, store: store}

	s.log.Info("starting Redis", "server", s.program.String(), "program", s.program.path, "data", l.Path)
	for _, w := range l.warnings(s.overrides) {
		s.log.Warn(w.Text, "advice", w.Advice)
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	var keeping sync.WaitGroup
	keeping.Go(func() { s.keep(ctx) }) // until Close, which waits
	s.close = sync.OnceFunc(func() {
		stop()
		keeping.Wait()
		release()
		_ = store.Close()
	})
	return s, nil
}

// prepare checks all that can be checked without starting a server.
func (d *Dir) prepare(ctx context.Context) (p program, o overrides, err error) {
	if err = d.refuseStrayData(); err != nil {
		return p, nil, err
	}
	if o, err = d.overrides(); err != nil {
		return p, nil, err
	}
	p, err = d.program(ctx)
	return p, o, err
}

// Close stops a server of this process, and returns when it has exited. Further calls do nothing.
func (s *Server) Close() { s.close() }

// FirstLoad reports whether the first child is still starting or loading, and nothing has gone wrong.
func (s *Server) FirstLoad() bool { return !s.pastLoading.Load() }

// Failed delivers the error after which the server is down for good.
func (s *Server) Failed() <-chan error { return s.failed }

// State returns the current state. It checks the files and the disk itself, because a request may fail before
// the supervisor knows why.
func (s *Server) State() State {
	state := *s.state.Load()
	if !s.supervised {
		return state
	}

	if phase := s.files.check(); phase != Ready {
		return State{Phase: phase}
	}
	if state.Phase != Loading && s.disk().low() {
		return State{Phase: DiskFull}
	}
	return state
}

func (s *Server) disk() disk {
	space := diskOf(s.lock.Store(), s.lock.owner.uid == 0)
	space.data = s.lock.size()

	return space
}

// progressEvery is the interval of log lines while the data loads.
const progressEvery = 2 * time.Second

func (s *Server) enter(now State) {
	before := *s.state.Swap(&now)
	if now == before {
		return
	}
	if now.Phase != Loading {
		s.pastLoading.Store(true)
	}
	if before.Phase == Starting {
		close(s.begun)
	}
	switch {
	case now.Phase == Loading && time.Since(s.logged) >= progressEvery:
		s.logged = time.Now()
		s.log.Info("Redis is loading its data", "percent", now.Percent)
	case now.advice() != "":
		s.log.Error(now.Problem(), "data", s.lock.Path, "disk", s.disk().String(), "advice", now.advice())
	case now.Phase == Ready:
		s.log.Info("Redis is ready", "data", s.lock.Path)
	}
	s.lock.o.Changed(now)
}

// runChild runs one process until it exits or ctx ends, and returns why it has ended.
func (s *Server) runChild(ctx context.Context, afterFull bool) error {
	if s.everReady && missing(s.lock.manifestPath()) { // the server would start empty
		return refuse("%s has been deleted: put the files back, or restore a backup", s.lock.manifestPath())
	}

	if err := s.lock.CheckLoss(); err != nil { // since the previous child ran
		return err
	}

	store, err := s.lock.claimStore(ctx, s.Address)
	if err != nil {
		return err
	}
	leftovers := s.lock.leftovers()
	c, err := s.spawn(store)
	if errors.Is(err, os.ErrPermission) && !s.everReady {
		return refuse("%v: allow that user to run the program and to enter %s", err, s.lock.Store())
	} else if err != nil {
		return err
	}

	maxMemory, loaded := c.awaitLoaded(ctx, s.Address, s.enter)
	if loaded {
		removeLeftovers(leftovers) // not before: data that is refused stays as it is
		if missing(s.lock.inventoryPath()) {
			s.lock.takeInventory(true)
		}
		s.watch(ctx, c, maxMemory, afterFull)
	}
	c.stop()

	if !s.files.inPlace() { // what is there now is not this server's
		return errors.New(State{Phase: Missing}.Problem())
	}

	if loaded && c.cmd.ProcessState.Success() {
		s.lock.takeInventory(false)
	}

	err = ctx.Err()
	if err == nil {
		err = s.diagnose(ctx, c, loaded)
	}

	_ = os.Remove(s.lock.Socket()) // only a clean exit does so
	if loaded || errors.Is(err, errDiskFull) {
		removeLeftovers(s.lock.leftovers())
	}
	return err
}

func (c *child) awaitLoaded(ctx context.Context, socket string, progress func(State)) (maxMemory string, loaded bool) {
	for pause := poll; c.lives(ctx, pause); {
		state, maxMemory, err := look(socket)
		if state.Phase == Ready {
			return maxMemory, true
		}
		if err == nil {
			progress(state)
			pause = 5 * poll
		}
	}
	return "", false
}

// lives waits for d, and is false as soon as the process or ctx ends.
func (c *child) lives(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-c.exited:
	case <-ctx.Done():
	}
	return false
}
