package pubsub

import (
	"context"
	"embed"
	"sync/atomic"
	"time"

	"herald/internal/redis/redisx"
)

// On a Cluster a node that routes by user subscribes to both ordinary and sharded channels. It may use SPUBLISH
// only under a 3 s lease, granted while no node listens to PUBLISH alone. The script still falls back to PUBLISH if
// a node with that user has not subscribed on this server, so even ephemeral notifications survive a slot
// migration.

//go:embed agreement.lua
var luaFiles embed.FS

var agreementScript = (&redisx.Lua{Name: "pubsub", Files: luaFiles}).Script("agreement", "agreement.lua")

// agreement is how the nodes of a Redis Cluster agree on what they announce with. Every node
// hears PUBLISH. SPUBLISH is cheaper, and only nodes with sharded subscriptions hear it. So a
// node uses it only with a lease, which it gets while no node hears only PUBLISH. Such a node
// enters itself in the same hash, in one step with a look at the leases:
//
//	publisher                           node that hears only PUBLISH
//	lease granted at 0 s, until 3 s
//	SPUBLISH sent at 2.9 s,             entered at 1 s, sees the lease
//	runs until 3.2 s, or never          (not ready, or not sure of what it hears)
//	asks again: refused, uses PUBLISH   4.3 s after it has seen the lease: hears all
//
// No clocks are compared: each side measures from its own request on. Redis runs no publish later
// than Options.Budget after it was sent. If Redis loses the entry, the node enters itself again
// within Options.CanaryEvery, and repairs its users once all leases have ended of which it cannot
// know. A node that cannot reach the hash gets no lease.
type agreement struct {
	b *Bus

	plain     atomic.Bool  // this node hears only PUBLISH
	until     atomic.Int64 // ns since Bus.start: end of the lease
	hearsFrom atomic.Int64 // ns since Bus.start when it begins to hear all that is announced; 0: unknown
}

// plainLife is how long, at most, a node counts that hears only PUBLISH and gives no sign. Until then
// the others use PUBLISH. The entry is renewed after half of it.
const plainLife = time.Minute

// always is a value of agreement.hearsFrom.
const always = 1

func newAgreement(b *Bus) *agreement {
	a := &agreement{b: b}
	switch {
	case b.only != nil || b.sharded != nil:
		a.hearsFrom.Store(always)
	default:
		a.plain.Store(true)
	}
	return a
}

// Sharded reports whether this node has a lease, and so may announce with SPUBLISH. Call it after
// fixing the deadline of the script that announces, which must be at most Options.Budget away.
func (b *Bus) Sharded() bool {
	return !b.agreement.plain.Load() && b.now() < time.Duration(b.agreement.until.Load())
}

// lease is how long a lease is used. It is renewed every Options.CanaryEvery.
func (a *agreement) lease() time.Duration { return 3 * a.b.o.CanaryEvery }

// runs is how long commands may run that are sent with a lease, and some time more.
func (a *agreement) runs() time.Duration { return a.lease() + a.b.o.Budget + a.b.o.CanaryEvery }

// renew asks for a lease, or enters this node as one that hears only PUBLISH. Call it every
// Options.CanaryEvery.
func (a *agreement) renew(ctx context.Context) {
	if a.plain.Load() {
		a.enter(ctx)
		return
	}
	sent := a.b.now()
	switch _, refused, _, err := a.ask(ctx, "LEASE"); {
	case err != nil: // the last one may still hold
	case refused:
		a.until.Store(0)
	default:
		a.until.Store(int64(sent + a.lease()))
	}
}

func (a *agreement) ask(ctx context.Context, what string) (known, plain bool, longest time.Duration, err error) {
	ctx, cancel := a.b.budget(ctx)
	defer cancel()
	v, err := agreementScript.Run(ctx, a.b.rdb, []string{a.b.agreementKey()},
		a.b.o.Node, what, plainLife.Milliseconds(), a.runs().Milliseconds()).Int64Slice()
	if err != nil {
		return false, false, 0, err
	}
	return v[0] == 1, v[1] == 1, time.Duration(v[2]) * time.Millisecond, nil
}

// enter enters this node, and finds out from when on it hears all.
func (a *agreement) enter(ctx context.Context) {
	known, _, longest, err := a.ask(ctx, "PLAIN")
	first := a.hearsFrom.Load() == 0
	switch {
	case ctx.Err() != nil, !first && (known || err != nil):
	case err != nil: // perhaps others reach the hash
		a.hearFrom(a.runs())
	case longest > 0:
		a.hearFrom(longest)
	default: // Redis may have lost the leases with the entry
		a.hearFrom(0)
		time.AfterFunc(a.runs(), func() { a.hearFrom(0) })
	}
}

// hearFrom sets when this node hears all that is announced. Listen then counts as subscribed
// anew.
func (a *agreement) hearFrom(wait time.Duration) {
	a.hearsFrom.Store(int64(a.b.now() + wait))
	time.AfterFunc(wait, func() { a.b.routes.ask() })
}

// onlyPlain records that Redis refuses sharded subscriptions.
func (a *agreement) onlyPlain() {
	a.hearsFrom.Store(0)
	a.plain.Store(true)
	a.until.Store(0)
}

// hears returns since when this node hears all that is announced for its users; 0 if it does not.
func (a *agreement) hears() int64 {
	if from := a.hearsFrom.Load(); time.Duration(from) <= a.b.now() {
		return from
	}
	return 0
}

// leave removes this node's entry, so that the others need not wait for its end.
func (a *agreement) leave() {
	if a.plain.Load() && a.b.only == nil {
		_, _, _, _ = a.ask(context.Background(), "GONE") // after plainLife it does not count
	}
}
