package hub

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/recent"
	"herald/internal/notify"
)

// Reasons why Join refuses a socket, each with the code to close it with.
var (
	ErrDraining = errors.New("hub: draining")                          // 4101
	ErrFull     = errors.New("hub: too many connections on this node") // 4103
	ErrTooMany  = errors.New("hub: too many connections of this user") // 4004
	ErrCrowded  = errors.New("hub: too many visitors of this address") // 4103
	ErrRevoked  = errors.New("hub: session revoked while connecting")  // 4002
)

// Options configures a Hub. The zero value works.
type Options struct {
	QueueBytes    int           // bytes that may be queued for one socket; default 256 KiB
	Ping          time.Duration // interval of pings to a socket; default 25 s
	MaxPerUser    int           // sockets of one user on this node; default 20, negative: no limit
	RefuseNew     bool          // refuse a user's socket over MaxPerUser; default: it replaces the least recently heard one
	MaxPerAddress int           // visitors of one address on this node; default no limit
	MaxSockets    int           // sockets on this node; default no limit
	CloseWithin   time.Duration // how long a peer may take to answer a close; default 2 s
	Log           *slog.Logger  // default: nothing is logged

	// OnGap is called when a user's live sockets lack a message that only the log
	// has. A repair must follow: read the log after Position, call Backfill, then
	// Repaired. Until then the user's live sockets get no stored message. OnGap is
	// called with a lock held and must not block or call the hub. Required wherever
	// announcements can be lost.
	OnGap func(userID string)
	// OnExpiry is called on the wheel's goroutine when a socket's credentials
	// expire. It must not block. Default: close with 4001.
	OnExpiry func(*Socket)
	// OnPing is called on the wheel's goroutine when a socket gets a ping. What it sends to the
	// socket goes out together with the ping. It must not block. Optional.
	OnPing func(*Socket)

	// OnPark is called when sockets of a user begin to wait for the end of quiet hours, and again when these
	// may have changed. Hub.Release must follow. It is called like OnGap. Default: no socket waits.
	OnPark func(userID string)
	// OnRelease is called when a socket has waited long enough. It must resume and go live again; since is when
	// it may first have missed a change. It is called like OnGap. Required with OnPark.
	OnRelease func(s *Socket, since notify.ID)

	// OnWritten is called for one of sampleEvery notifications that live sockets get, when the
	// transport has taken it. It must not block or call the hub. Optional.
	OnWritten func(Written)

	// Burst returns a new Burst. Default: each socket is written to by itself.
	Burst func() Burst

	// OnChange is called, without locks held, when a user has one socket more or
	// fewer. It must not block. Optional.
	OnChange func(userID string)
}

// Hub is the set of this process's sockets, sharded by user id.
type Hub struct {
	shards [shards]shard // first, so that each shard's fields are in one cache line

	// Static after construction.
	o      Options
	seed   maphash.Seed
	wheel  *wheel
	fanMin int // the constant fanMin, which tests lower

	bursts sync.Pool // of Burst

	sockets  atomic.Int64 // joined and not yet left
	visitors atomic.Int64 // the sockets without a user
	stats    stats
	revoked  recent.Map[string, time.Time] // session handle → when it was revoked
	fans     sync.WaitGroup

	pauses   atomic.Uint32             // calls of Pause so far
	pausedAt atomic.Pointer[time.Time] // of the last call; nil before the first

	drainMu  sync.Mutex
	draining atomic.Bool
	empty    chan struct{} // closed when draining and the last socket has left
}

const shards = 64

type shard struct {
	mu       sync.RWMutex
	users    map[string]*user // guarded by mu
	visitors map[string]*user // guarded by mu: by address; only all reads it, so visitors get nothing that users get
	_        [24]byte         // pads a shard to a cache line, 64 bytes
}

// user is one user's sockets on this node.
type user struct {
	mu        sync.Mutex
	sockets   []*Socket // guarded by mu
	live      int32     // guarded by mu: how many of them are live
	repairing bool      // guarded by mu: OnGap was called, Repaired not yet
	overtaken bool      // guarded by mu: a change was announced during the repair, perhaps before what it is about
	heldBack  bool      // guarded by mu: HoldBack was called, Repair not yet
	untold    bool      // guarded by mu: missedFrame waits for the end of the pause
	changes   uint16    // guarded by mu: frames so far that change what clients show; it wraps
	pause     uint32    // guarded by mu: the number of the Pause that holds the user's frames back, or 0 (pause.go)
	last      notify.ID // guarded by mu: every live socket has been sent everything up to here
	seen      notify.ID // guarded by mu: newest id announced to this node or read by a live socket; never below last
	read      notify.ID // guarded by mu: newest read position that this node knows (read.go)
	fan       *fanout   // guarded by mu: nil unless messages wait for a fanout

	loud   notify.ID            // guarded by mu: newest id that does not wait for the end of quiet hours
	parked map[*Socket]*parking // guarded by mu: sockets that wait for it (quiet.go)
}

// New returns a hub and starts the goroutine of its timing wheel; Close stops it.
func New(o Options) *Hub {
	o.QueueBytes = cmp.Or(o.QueueBytes, 256<<10)
	o.Ping = cmp.Or(o.Ping, 25*time.Second)
	o.MaxPerUser = cmp.Or(o.MaxPerUser, 20)
	o.CloseWithin = cmp.Or(o.CloseWithin, 2*time.Second)
	if o.OnChange == nil {
		o.OnChange = func(string) {}
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Burst == nil {
		o.Burst = func() Burst { return single{} }
	}
	h := &Hub{
		o: o, seed: maphash.MakeSeed(), fanMin: fanMin, empty: make(chan struct{}),
		revoked: recent.Map[string, time.Time]{Life: revocationMemory},
	}
	for i := range h.shards {
		h.shards[i].users = make(map[string]*user)
		h.shards[i].visitors = make(map[string]*user)
	}
	h.bursts.New = func() any { return o.Burst() }
	h.wheel = newWheel()
	return h
}

// Close closes every connection without a goodbye, and returns when the hub's
// goroutines have exited. Call Drain first to let clients reconnect elsewhere.
func (h *Hub) Close() {
	h.draining.Store(true)
	for _, s := range h.all() {
		s.End()
	}
	h.wheel.stop()
	h.fans.Wait()
}

func (h *Hub) shard(userID string) *shard {
	return &h.shards[maphash.String(h.seed, userID)%shards]
}

func (h *Hub) user(userID string) *user {
	sh := h.shard(userID)
	sh.mu.RLock()
	u := sh.users[userID]
	sh.mu.RUnlock()
	return u
}

// requestRepairLocked requests a repair of u, which has a socket. Deliver requests no other
// until Repaired.
func (h *Hub) requestRepairLocked(u *user) {
	h.stats.repairs.Add(1)
	if h.o.OnGap != nil {
		u.repairing = true
		h.o.OnGap(u.sockets[0].UserID)
	}
}

// appendLocked sends the next stored notification to the live sockets, corked by
// c. It returns false, and sends nothing, if too much waits for them.
func (h *Hub) appendLocked(c *Cork, u *user, k kind, m notify.Frame) bool {
	sent := h.sendLocked(c, u, k, m)
	if sent {
		u.last, u.seen = m.ID, max(u.seen, m.ID)
	}
	return sent
}

// encodings caches the bytes of one message, or of several as one piece, for each
// framing in use.
type encodings [4]struct {
	framing Framing
	bytes   []byte
}

func (e *encodings) of(w Framing, messages []notify.Frame) []byte {
	for i := range e {
		if e[i].framing == nil {
			e[i].framing, e[i].bytes = w, join(w, messages)
		}
		if e[i].framing == w {
			return e[i].bytes
		}
	}
	return join(w, messages)
}

func join(w Framing, messages []notify.Frame) []byte {
	if len(messages) == 1 {
		return w.Encode(messages[0])
	}
	var p []byte
	for _, m := range messages {
		p = append(p, w.Encode(m)...)
	}
	return p
}

// Position returns the id up to which every live socket of the user was sent
// everything, or has it waiting. ok is false if the user has no live socket here.
func (h *Hub) Position(userID string) (_ notify.ID, ok bool) {
	u := h.user(userID)
	if u == nil {
		return 0, false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.last, u.live > 0
}

// Backfill sends what a repair read from the log, in order, to the live
// sockets, with a gap frame wherever an entry doesn't continue what they have. It
// returns when all of it has been written or queued; Deliver does not wait for it.
func (h *Hub) Backfill(userID string, entries []notify.Frame) {
	u := h.user(userID)
	if u == nil {
		return
	}
	for len(entries) > 0 {
		entries = h.backfill(u, entries)
		h.awaitFanout(u)
	}
}

// backfill gives u's fanout as many of the entries as may wait, and returns the
// others.
func (h *Hub) backfill(u *user, entries []notify.Frame) []notify.Frame {
	u.mu.Lock()
	defer u.mu.Unlock()
	for i, m := range entries {
		k := h.kindOf(m)
		if k == entry && m.JSON != "" {
			h.hurryLocked(u, m.ID)
		}
		if u.live == 0 || m.ID <= u.last {
			continue
		}
		f := h.fanoutLocked(u)
		if f.bytes > fanMost {
			return entries[i:]
		}
		if m.Prev != u.last {
			f.addLocked(gap, notify.Frame{ID: m.ID, Prev: m.Prev})
		}
		if m.JSON == "" {
			f.addLocked(skip, m)
		} else {
			f.addLocked(k, m)
			h.stats.repaired.Add(1)
		}
		u.last, u.seen = m.ID, max(u.seen, m.ID)
	}
	return nil
}

// gapMessage returns a gap frame; a client that has it resumes from position.
func gapMessage(after, next, position notify.ID) notify.Frame {
	return notify.Frame{Event: "gap", ID: position, JSON: string(notify.GapFrame(after, next))}
}

// Target returns the newest id announced for the user on this node, 0 if none. A
// read of the log that begins after Target returns finds everything up to it.
func (h *Hub) Target(userID string) (newest notify.ID) {
	h.withUser(userID, func(u *user) { newest = u.seen })

	return newest
}

// Repaired ends a repair whose last read reached the end of the log. target is what
// Target returned before that read; newest is the user's newest id in the log's
// metadata, which may be newer than any retained entry: then the sockets get a gap
// frame. Repaired returns false if more was announced since, or a change during the repair; read again.
func (h *Hub) Repaired(userID string, target, newest notify.ID) bool {
	u := h.user(userID)
	if u == nil {
		return true
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	overtaken := u.overtaken
	u.overtaken = false
	if (u.seen > target || overtaken) && u.live > 0 {
		return false
	}
	u.repairing = false
	if end := max(newest, target); u.live > 0 && u.last < end {
		h.sendLocked(nil, u, lost, notify.Frame{ID: end})
		u.last, u.seen = end, max(u.seen, end)
	}
	return true
}

// AwaitRoom returns when the queue of each of the user's live sockets is at most
// half full, or ctx ends.
func (h *Hub) AwaitRoom(ctx context.Context, userID string) {
	u := h.user(userID)
	if u == nil {
		return
	}
	u.mu.Lock()
	sockets := slices.Clone(u.sockets)
	live := slices.DeleteFunc(sockets, func(s *Socket) bool { return !s.live })
	u.mu.Unlock()
	for _, s := range live {
		s.awaitRoom(ctx)
	}
}

// HoldBack delivers no stored notification to the live sockets of these users, nil for all, until
// Repair. Call it when changes of notifications may have been missed, and before anything newer is
// delivered. These changes have no place in the log, so a client that has something newer would never
// ask for them. Sockets that are resuming read the log again.
func (h *Hub) HoldBack(userIDs []string) {
	each := slices.Values(userIDs)
	if userIDs == nil {
		each = h.UserIDs
	}
	for userID := range each {
		h.withUser(userID, (*user).holdBackLocked)
	}
}

func (u *user) holdBackLocked() {
	u.heldBack = true
	for _, s := range u.sockets {
		s.missed = s.missed || !s.live
	}
}

// Repair ends HoldBack: the user's sockets have been told what they had missed. It compares newest, the
// user's newest id in the log, with the position of the live sockets. If they differ, or something was
// held back, and no repair is under way, it returns true: the caller must repair the user and call
// Repaired. For sockets that are resuming, newest counts as announced.
func (h *Hub) Repair(userID string, newest notify.ID) bool {
	u := h.user(userID)
	if u == nil {
		return false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.heldBack = false
	if newest > u.seen { // what was missed may be urgent
		h.hurryLocked(u, newest)
	}
	h.recheckLocked(u)
	if u.live == 0 || u.repairing { // a repair under way may have read the log before newest was stored
		u.seen = max(u.seen, newest)
		return false
	}
	if newest == u.last && u.seen == u.last {
		return false
	}
	h.stats.repairs.Add(1)
	u.repairing = true
	return true
}

// Count returns the number of open sockets on this node, and of their users.
func (h *Hub) Count() (sockets, users int) {
	for i := range h.shards {
		sh := &h.shards[i]
		sh.mu.RLock()
		users += len(sh.users)
		sh.mu.RUnlock()
	}
	return int(h.sockets.Load()), users
}

// Connections returns the number of the user's sockets on this node, without those that are
// revoked or replaced.
func (h *Hub) Connections(userID string) (count int) {
	h.withUser(userID, func(u *user) { count = u.countLocked() })

	return count
}

// UserIDs calls f with each user who has a socket on this node until f returns
// false. No lock is held while f runs.
func (h *Hub) UserIDs(f func(userID string) bool) {
	for i := range h.shards {
		sh := &h.shards[i]
		sh.mu.RLock()
		ids := slices.Collect(maps.Keys(sh.users))
		sh.mu.RUnlock()
		for _, id := range ids {
			if !f(id) {
				return
			}
		}
	}
}

// all returns every joined socket.
func (h *Hub) all() []*Socket {
	var list []*Socket
	for i := range h.shards {
		sh := &h.shards[i]
		sh.mu.RLock()
		for _, users := range []map[string]*user{sh.users, sh.visitors} {
			for _, u := range users {
				u.mu.Lock()
				list = append(list, u.sockets...)
				u.mu.Unlock()
			}
		}
		sh.mu.RUnlock()
	}
	return list
}

// Tell sends a frame of a repair that has no place in the log to the user's sockets. It blocks while too
// much waits for them.
func (h *Hub) Tell(userID string, frame notify.Frame) {
	u := h.user(userID)
	for u != nil && !h.tell(u, frame) {
		h.awaitFanout(u)
	}
}

func (h *Hub) tell(u *user, frame notify.Frame) (sent bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	k := ephemeral
	if frame.Event == "read" {
		k = reread
		u.learnReadLocked(idAfter(frame.JSON, upToField))
	} else if frame.ID == 0 {
		k = h.kindOf(frame)
	}
	return h.sendLocked(nil, u, k, frame)
}
