package stream

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"herald/hub"
	"herald/internal/base/retry"
	"herald/internal/base/wakeup"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/sessions"
)

// Run looks sessions of open connections up again until ctx ends.
func (s *Streams) Run(ctx context.Context) {
	var logins sync.WaitGroup
	defer logins.Wait()
	for i := 0; s.o.CheckLogin != nil && i < s.o.LoginChecks; i++ {
		logins.Go(func() { s.logins.run(ctx, nil, nil) })
	}
	var tick <-chan time.Time
	if s.polled != nil {
		t := time.NewTicker(s.o.SessionCheck)
		defer t.Stop()
		tick = t.C
	}
	s.checks.run(ctx, tick, s.poll)
}

// Recheck looks up the session of every open connection, because revocations may
// have been missed. It never blocks.
func (s *Streams) Recheck() { s.recheckAll(func(*hub.Socket) {}) }

func (s *Streams) recheckAll(each func(*hub.Socket)) {
	s.Hub.WithSession(recheckBatch, func(batch []*hub.Socket) bool {
		batch = slices.DeleteFunc(batch, hasLogin)
		for _, sock := range batch {
			each(sock)
		}
		s.checks.add(batch...)
		return true
	})
}

// poll is Recheck for PolledSessions, which also forget the sessions without an open
// connection.
func (s *Streams) poll() {
	open := map[string]bool{}
	s.recheckAll(func(sock *hub.Socket) { open[sock.Session] = true })
	s.polled.Forget(open)
}

// SessionChanged looks up a session that may have ended, or belong to another user,
// for the connections that these users have opened with it. It never blocks.
func (s *Streams) SessionChanged(handle string, userIDs []string) {
	for _, userID := range userIDs {
		s.checks.add(slices.DeleteFunc(s.Hub.OfSession(userID, handle), hasLogin)...)
	}
}

// Expired is the hub's Options.OnExpiry: it closes the socket, or looks its session
// up, which may have been extended since.
func (s *Streams) Expired(sock *hub.Socket) {
	switch {
	case sock.Session == "":
		sock.Close(notify.CloseExpired, 0)
	case hasLogin(sock):
		s.logins.add(sock)
	default:
		s.checks.add(sock)
	}
}

// recheck is a queue of sockets whose credentials must be looked up again. They stay open while they
// wait. Several goroutines may run it.
type recheck struct {
	// Static after construction.
	batch int                                       // the most sockets of one check
	check func(context.Context, []*hub.Socket) bool // false: the lookup has failed, so the next one can wait

	mu      sync.Mutex
	waiting []*hub.Socket        // guarded by mu
	queued  map[*hub.Socket]bool // guarded by mu: the sockets in waiting; nil while there are none
	wake    chan struct{}        // holds one token while sockets wait; never closed
}

// recheckBatch is how many sessions are looked up in one round trip. Tests lower it.
var recheckBatch = 500

func newRecheck(batch int, check func(context.Context, []*hub.Socket) bool) *recheck {
	return &recheck{batch: batch, check: check, wake: make(chan struct{}, 1)}
}

// add queues the sockets that are open and are not waiting yet. It never blocks.
func (r *recheck) add(socks ...*hub.Socket) {
	r.mu.Lock()
	for _, sock := range socks {
		if r.queued[sock] || sock.Ended() {
			continue
		}

		if r.queued == nil {
			r.queued = map[*hub.Socket]bool{}
		}

		r.queued[sock] = true
		r.waiting = append(r.waiting, sock)
	}
	r.mu.Unlock()
	wakeup.Send(r.wake)
}

// first returns the socket that has waited longest, or nil.
func (r *recheck) first() *hub.Socket {
	r.mu.Lock()
	defer r.mu.Unlock()

	if len(r.waiting) == 0 {
		return nil
	}

	return r.waiting[0]
}

// take returns the next batch; more reports whether others wait.
func (r *recheck) take() (batch []*hub.Socket, more bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := min(len(r.waiting), r.batch)
	batch = r.waiting[:n:n]
	for _, sock := range batch {
		delete(r.queued, sock)
	}
	if r.waiting = r.waiting[n:]; len(r.waiting) == 0 {
		r.waiting, r.queued = nil, nil
	}
	return batch, r.waiting != nil
}

// run looks waiting sockets up until ctx ends, and calls poll at each tick.
func (r *recheck) run(ctx context.Context, tick <-chan time.Time, poll func()) {
	backoff := retry.Backoff{Initial: 100 * time.Millisecond, Max: time.Second}
	failures := 0

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick:
			poll()
			continue
		case <-r.wake:
		}

		batch, more := r.take()
		if more {
			wakeup.Send(r.wake)
		}
		if len(batch) == 0 || r.check(ctx, batch) {
			failures = 0
			continue
		}

		failures++
		redisx.Sleep(ctx, backoff.Delay(failures))
	}
}

// checkSessions looks a batch up. Sockets whose sessions could not be read are queued again. It returns
// false if these are the whole batch.
func (s *Streams) checkSessions(ctx context.Context, batch []*hub.Socket) bool {
	refs := make([]sessions.Ref, len(batch))
	for i, sock := range batch {
		refs[i] = sessions.Ref{Handle: sock.Session, UserID: sock.UserID}
	}
	expiries, err := s.Sessions.Expiries(ctx, refs)
	var again []*hub.Socket
	if partial, ok := errors.AsType[*sessions.PartialError](err); ok {
		for _, i := range partial.Unknown {
			again = append(again, batch[i])
		}
	} else if err != nil {
		again = batch
	}
	if len(again) < len(batch) {
		for i, sock := range batch {
			if !slices.Contains(again, sock) {
				sock.Data.(*stream).applyExpiry(expiries[i])
			}
		}
	}
	if err != nil && ctx.Err() == nil && s.unchecked.Allow() {
		s.o.Log.Warn("sessions of open connections cannot be checked", "retrying", len(again), "error", err)
	}
	if len(again) == 0 {
		return true
	}
	s.checks.add(again...)
	return len(again) < len(batch)
}

// clockSlack is by how much this node's clock may be behind Redis's. Within it, a
// session that is gone counts as expired, not as revoked.
const clockSlack = time.Second

// applyExpiry takes over the session's new expiry. If the session is gone, it closes
// the connection: as expired if the last known expiry has passed, else as revoked.
func (st *stream) applyExpiry(expires time.Time) {
	switch {
	case !expires.IsZero():
		// A second from now at the earliest, even if this node's clock is ahead of Redis's.
		if soon := time.Now().Add(time.Second); expires.Before(soon) {
			expires = soon
		}
		st.setExpiry(expires)
	case st.expires.Load() == 0, time.Now().Add(clockSlack).Before(st.expiry()):
		st.sock.Close(notify.CloseRevoked, 0)
	default:
		st.sock.Close(notify.CloseExpired, 0)
	}
}
