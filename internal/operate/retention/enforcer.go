package retention

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/duration"
	"herald/internal/base/wakeup"
	"herald/internal/redis/janitor"
)

// Decide (in decide.go) is the only place that decides to delete history early. It is a pure function of the settings,
// the live nodes, the memory and the time. Each node's Enforcer gathers those facts every 1 to 30 seconds, and the
// commands doctor and trim call the same function.
//
// A node has two limits: how much history it shows, and how much it stores. How much it shows is fixed once it has read
// the deployment's Record. Until then, the node blocks the Redis commands that touch data (internal/app/settle.go),
// unless it runs on a Cluster and was given both a retention and a length. How much it stores is the maximum that the
// Record or any live node asks for. Both limits are constants in the Lua scripts, so they cost a publish nothing. The
// scripts are assembled again when a limit changes.
//
// After the retention is raised, each node scans all keys to extend their expiry, even with HERALD_JANITOR=off. It
// scans again ten minutes later, for keys that other nodes wrote with the old retention during a rolling restart. Nodes
// that start in the next 30 days skip these scans.

// How often a node gathers the facts.
const (
	idlePoll    = 30 * time.Second // while all nodes agree on a fixed retention
	relaxedPoll = 5 * time.Second
	urgentPoll  = time.Second // while a primary uses over half of its memory, or rejects writes
)

// EnforcerOptions configures an Enforcer. A command-line tool needs only Store, Janitor and Nodes. To delete history,
// it also needs History, Apply and Extender.
type EnforcerOptions struct {
	Store   Store
	Janitor *janitor.Janitor
	// Nodes returns the other running nodes, with the settings that they were explicitly given.
	Nodes func(context.Context) ([]Node, error)

	Self      *Node       // this node, with its explicit settings; nil for a command-line tool
	Rejecting func() bool // reports, without I/O, whether Redis has just rejected a write for lack of memory
	History   History
	// MakeRoom frees other data that should be deleted before any history is. It is optional.
	MakeRoom func(context.Context)
	// FileBytes returns the size of the large email attachments on all primaries. It is optional.
	FileBytes func(context.Context) (int64, error)
	// LiveBytes returns the size of the live updates and grants on all primaries. It is optional.
	LiveBytes func(context.Context) int64
	// Apply makes this process store history according to a policy. It must not block.
	Apply func(Policy)
	// Extender holds the options for the Extender that is created each time a policy is applied. The Enforcer fills in
	// the policy's retention and length.
	Extender Options
	Log      *slog.Logger
}

// Enforcer gathers the facts for Decide, and carries out its decisions.
type Enforcer struct {
	// Static after construction.
	o       EnforcerOptions
	adopted chan struct{} // closed by Adopt
	wake    chan struct{} // capacity 1; never closed
	adopt   sync.Once

	extender atomic.Pointer[Extender] // the Extender for the applied policy; nil before Adopt
	decision atomic.Pointer[Decision] // the result of the last poll
	kept     atomic.Int64             // the time.Duration that Kept returns

	// Owned by Adopt, and then by Run.
	record          Record
	applied         Policy
	shown           time.Duration // the retention with which this node has started
	since           time.Time     // Redis's time at the first poll
	warnedShowsLess bool          // a warning has been logged that the deployment keeps more than this node shows
	shortages       map[string]*shortage
}

// NewEnforcer returns an Enforcer. Call Adopt next, and on a node also Run.
func NewEnforcer(o EnforcerOptions) *Enforcer {
	k := &Enforcer{o: o, adopted: make(chan struct{}), wake: make(chan struct{}, 1), shortages: map[string]*shortage{}}
	k.decision.Store(new(Decision))
	k.kept.Store(int64(AutoDuration))

	return k
}

// Adopt applies the deployment's stored retention and length, from the Record that the process has read at its start.
// Only the first call has an effect.
func (k *Enforcer) Adopt(r Record) {
	k.adopt.Do(func() {
		k.record = r

		stored := r.Policy().OrDefault()
		if k.o.Self != nil {
			stored = stored.AtLeast(k.self().Policy)
			k.shown = k.self().Policy.Duration
		}
		if k.o.Apply != nil {
			k.apply(stored)
		}

		close(k.adopted)
	})
}

// self returns this node. Settings that it was not given come from the record, so that omitting one never shortens the
// history.
func (k *Enforcer) self() Node {
	return Node{Name: k.o.Self.Name, Policy: k.o.Self.Policy.Or(k.record.Inherited())}
}

// Decision returns the most urgent decision of the last poll.
func (k *Enforcer) Decision() Decision { return *k.decision.Load() }

// Kept returns how far back every user's history is complete under "auto", as of the last poll (see Store.ReadKept).
func (k *Enforcer) Kept() time.Duration { return time.Duration(k.kept.Load()) }

// Wake makes the next poll happen now. It never blocks.
func (k *Enforcer) Wake() { wakeup.Send(k.wake) }

// Sweep calls Sweep on the current Extender, if there is one.
func (k *Enforcer) Sweep(ctx context.Context, userIDs []string) (janitor.Removed, error) {
	if e := k.extender.Load(); e != nil {
		return e.Sweep(ctx, userIDs)
	}

	return nil, nil
}

// BeforeRead calls BeforeRead on the current Extender, if there is one.
func (k *Enforcer) BeforeRead(ctx context.Context, userIDs ...string) {
	if e := k.extender.Load(); e != nil {
		e.BeforeRead(ctx, userIDs...)
	}
}

// apply makes this process store history according to a policy. It also creates the Extender that adjusts the existing
// keys to that policy.
func (k *Enforcer) apply(stored Policy) {
	before := k.applied
	k.applied = stored
	if stored.Duration == before.Duration && stored.Length == before.Length {
		return
	}

	o := k.o.Extender
	o.Inbox.LogRetention = stored.Duration
	o.Inbox.LogLength = stored.Length
	o.Lowered = stored.Duration < before.Duration || stored.Length < before.Length

	k.extender.Store(New(k.o.Store.Redis, o))
	k.o.Apply(stored)
}

// Run polls until ctx ends. It also runs the current Extender, and restarts it when the policy changes.
func (k *Enforcer) Run(ctx context.Context) {
	if !wakeup.Next(ctx, k.adopted) {
		return
	}

	for ctx.Err() == nil {
		extender := k.extender.Load()
		extending, stop := context.WithCancel(ctx)

		var running sync.WaitGroup
		running.Go(func() { extender.Run(extending) })

		for ctx.Err() == nil && k.extender.Load() == extender {
			interval := k.Poll(ctx)
			if k.extender.Load() == extender {
				k.sleep(ctx, interval)
			}
		}

		stop()
		running.Wait()
	}
}

func (k *Enforcer) sleep(ctx context.Context, interval time.Duration) {
	for end := time.Now().Add(interval); time.Now().Before(end); {
		select {
		case <-ctx.Done():
			return
		case <-k.wake:
			return
		case <-time.After(urgentPoll):
		}

		if k.o.Rejecting() {
			return
		}
	}
}

// Poll gathers the facts, calls Decide, and carries out the decision. It returns the time until the next poll. Calls
// must not overlap.
func (k *Enforcer) Poll(ctx context.Context) time.Duration {
	f, isCurrent := k.gatherFacts(ctx)
	v := Decide(f)

	interval := idlePoll
	if v.Reason != "" || !isCurrent {
		interval = relaxedPoll
	}
	if v.Action != Delete && (v.In > 0 || v.Stored.Auto) {
		v, interval = k.pollPrimaries(ctx, f, v)
	}

	if !isCurrent {
		// Redis could not be read. The node's heartbeat logs outages, so nothing is logged here.
		k.apply(v.Stored)
		return interval
	}

	k.apply(k.recordOwnSettings(ctx, v.Stored))
	k.report(v)

	return interval
}

// gatherFacts returns the facts about the deployment. If a lower setting is waiting for Grace to pass, it also updates
// the stored waiting time.
//
// If the facts cannot be read, for example because a shard is down, isCurrent is false. The facts then list this node
// and a placeholder node with the recorded policy. That prevents a lower setting from taking effect, while "auto" can
// still make room on the other shards.
func (k *Enforcer) gatherFacts(ctx context.Context) (_ Facts, isCurrent bool) {
	f, stored, err := k.readFacts(ctx)
	if err != nil {
		return Facts{Kept: f.Kept, Nodes: []Node{k.self(), {Policy: f.Kept}}}, false
	}

	f.Nodes = append(f.Nodes, k.self())
	if k.since.IsZero() {
		k.since = f.Now
	}

	var p pendingChange
	if wanted := f.wanted(); wanted.Duration < f.Kept.Duration || wanted.Length < f.Kept.Length {
		p = newPending(wanted, f.Now)
		if stored.policy() == wanted {
			p = stored.countedUpTo(f.Now, k.since)
		}
	}
	if p != stored {
		_ = k.o.Store.writePending(ctx, p) // if this fails, the next poll adds the unrecorded waiting time
	}

	f.Waited = time.Duration(p.Waited) * time.Millisecond

	return f, true
}

// recordOwnSettings copies the retention and the length from the argument stored to the Record. It copies each value
// only if it equals this node's own setting. A value that came from another node is left for that node to record.
// Otherwise this node could bring back the setting of a node that has just stopped.
//
// It returns the policy to apply for now: the given policy, raised to at least the values in the Record.
func (k *Enforcer) recordOwnSettings(ctx context.Context, stored Policy) Policy {
	self := k.self().Policy
	kept := k.record.Policy().OrDefault()

	var own Policy
	isOwn := stored.Duration == self.Duration && stored.Auto == self.Auto
	if isOwn && (stored.Duration != kept.Duration || stored.Auto != kept.Auto) {
		own.Duration = self.Duration
		own.Auto = self.Auto
	}
	if stored.Length == self.Length && stored.Length != kept.Length {
		own.Length = self.Length
	}

	if own != (Policy{}) {
		if record, err := k.o.Store.Sync(ctx, k.record.With(own)); err == nil {
			k.record = record
		}
	}

	return stored.AtLeast(k.record.Policy().OrDefault())
}

// report stores a decision, and logs it if its reason is new.
func (k *Enforcer) report(v Decision) {
	if inherited := k.self().Policy.Duration; inherited > k.shown && !k.warnedShowsLess {
		k.warnedShowsLess = true
		k.o.Log.Warn("the deployment now keeps more history than this node shows; restart the node to show it", "retention", duration.Spell(inherited))
	}

	before := k.decision.Swap(&v)
	if before.In > 0 && v.Reason == "" {
		k.o.Log.Info("no deletion of history is pending any more")
	}
	if v.Reason == before.Reason || v.Reason == "" || !v.UpTo.IsZero() {
		return
	}

	switch {
	case v.Advice != "":
		k.o.Log.Warn(v.Text() + "; " + v.Advice)
	case v.NeedsMemory:
		k.o.Log.Warn(v.Text() + "; give Redis more memory, or see what gateway trim would delete")
	default:
		k.o.Log.Warn(v.Text())
	}
}
