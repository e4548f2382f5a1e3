//go:build linux

package scenario

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	"herald/loadtest/clients"
	"herald/loadtest/loop"
	"herald/loadtest/measure"
	"herald/loadtest/wire"
)

// Fanout publishes to one user with many sockets: at a fixed rate, or the next
// message as soon as every socket has one of those in flight.
func Fanout(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	return st.fanoutTo(ctx, make([]int, o.Connections), 1, st.Server.Notify(st.Server.Addr, wire.Message(o.Message)), o)
}

// fanoutTo opens a socket for each entry of list, and measures publishes that each reach one group of them.
func (st *Env) fanoutTo(ctx context.Context, list []int, groups int, template []byte, o Options) (*measure.Run, error) {
	run := &measure.Run{}
	a := newAudience(len(list), groups)
	c, err := st.open(ctx, clients.Options{Delivered: a.delivered}, list)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return run, st.fanout(ctx, run, c, a, template, o)
}

// fanout measures Fanout with open sockets. It publishes to the audience's groups in turn, with the
// group's number in place of wire.AnyUser.
func (st *Env) fanout(ctx context.Context, run *measure.Run, c *clients.Set, a *audience, template []byte, o Options) error {
	defer st.yieldToServer(o)()
	caller, err := st.caller(max(o.InFlight, min(o.Publishers, o.InFlight*len(a.groups))))
	if err != nil {
		return err
	}
	defer caller.Close()
	request := stamped(template, func() int { return a.next % len(a.groups) })
	first := a.next // the number of a phase's first request
	work := clients.Work{
		Schedule: measure.Schedule{PerSecond: o.Rate},
		For:      o.WarmUp,
		Ready:    func() bool { return a.group(a.next).admits(int64(o.InFlight)) },
		Request: func(dst []byte, _ int, due time.Duration) []byte {
			dst = request(dst, int(a.group(a.next).begin(due)), due)
			a.next++
			return dst
		},
		Answer: func(i int, r wire.Response, _ time.Duration) { a.group(first+i).accepted(a.round(first+i), r.Body) },
		Failed: func(i int) { a.group(first + i).abandon(a.round(first + i)) },
	}
	what := fmt.Sprintf("broadcasting, %d in flight", o.InFlight)
	st.phase(what+", warming up", o.WarmUp)
	if warm := caller.Do(ctx, work); warm.OK == 0 {
		return fmt.Errorf("broadcast: %w", warm.Err)
	}
	a.drain(ctx, st)

	st.phase(what, o.Duration)
	a.took.take()
	first, work.For = a.next, o.Duration
	snap := st.snapshot(c)
	snap.skipped = func() int64 { return a.drain(ctx, st) }
	err = st.deliver(ctx, run, snap, caller, work, a.groups[0].sockets)
	run.Latency(BroadcastTook, a.took.take())
	return err
}

// audience divides sockets by their users into groups of equal size, each with its own broadcasts.
type audience struct {
	groups []*broadcasts
	took   latencies
	next   int // the number of the next request; owned by the sender's thread while it sends
}

func newAudience(sockets, groups int) *audience {
	a := &audience{took: latencies{h: measure.NewHistogram()}}
	for range groups {
		a.groups = append(a.groups, newBroadcasts(sockets/groups, &a.took))
	}
	return a
}

// group returns the group of a user or of a request.
func (a *audience) group(n int) *broadcasts { return a.groups[n%len(a.groups)] }

// round returns the number that a request has within its group.
func (a *audience) round(request int) int64 { return int64(request / len(a.groups)) }

func (a *audience) delivered(s *clients.Socket, stamp wire.Stamp) { a.group(s.User).delivered(stamp) }

// drain waits until all broadcasts have ended, and returns the frames skipped since the last call.
func (a *audience) drain(ctx context.Context, st *Env) (skipped int64) {
	st.awaitCount(ctx, func() (ended int64) {
		for _, b := range a.groups {
			b.endSkipped()
			ended += b.ended.Load()
			skipped += b.skipped.Swap(0)
		}
		return ended
	}, int64(a.next))
	return skipped
}

// maxSlots exceeds the number of broadcasts in flight.
const maxSlots = 64

// broadcasts counts the sockets that each recent broadcast has reached.
type broadcasts struct {
	sockets      int64
	begun, ended atomic.Int64
	latest       atomic.Int64 // loop.Now of the latest start or end
	slots        [maxSlots]broadcast
	skipped      atomic.Int64 // frames
	took         *latencies
}

type broadcast struct {
	number  atomic.Int64 // -1: ended
	reached atomic.Int64
	due     atomic.Int64
	seq     atomic.Int64 // of a live update, once its response has arrived; otherwise 0
}

func newBroadcasts(sockets int, took *latencies) *broadcasts {
	b := &broadcasts{sockets: int64(sockets), took: took}
	for i := range b.slots {
		b.slots[i].number.Store(-1)
	}
	return b
}

func (b *broadcasts) open() int64 { return b.begun.Load() - b.ended.Load() }

// abandonAfter is the time without progress after which broadcasts in flight are
// abandoned: a closed socket is never reached.
const abandonAfter = 2 * time.Second

// admits reports whether another broadcast may start.
func (b *broadcasts) admits(most int64) bool {
	if b.open() < most {
		return true
	}
	b.endSkipped()
	if loop.Now()-time.Duration(b.latest.Load()) > abandonAfter {
		for i := range b.slots {
			b.abandon(b.slots[i].number.Load())
		}
	}
	return false
}

// begin starts a broadcast and returns its number.
func (b *broadcasts) begin(due time.Duration) int64 {
	n := b.begun.Add(1) - 1
	f := &b.slots[n%maxSlots]
	f.reached.Store(0)
	f.seq.Store(0)
	f.due.Store(int64(due))
	f.number.Store(n)
	b.latest.Store(int64(due))
	return n
}

// abandon ends a broadcast that will not reach all sockets.
func (b *broadcasts) abandon(n int64) {
	if n >= 0 && b.slots[n%maxSlots].number.CompareAndSwap(n, -1) {
		b.ended.Add(1)
	}
}

func (b *broadcasts) delivered(s wire.Stamp) {
	n := int64(s.Number)
	f := &b.slots[n%maxSlots]
	if f.number.Load() != n || f.reached.Add(1) != b.sockets || !f.number.CompareAndSwap(n, -1) {
		return
	}
	now := loop.Now()
	b.took.add(now - time.Duration(f.due.Load()))
	b.latest.Store(int64(now))
	b.ended.Add(1)
}

// accepted records the seq in the response to a live update. Concurrent requests can overtake each
// other, so only seq tells which update is newer.
func (b *broadcasts) accepted(n int64, response []byte) {
	var update struct{ Seq int64 }
	if json.Unmarshal(response, &update) == nil && b.begun.Load()-n <= maxSlots {
		b.slots[n%maxSlots].seq.Store(update.Seq)
	}
}

// endSkipped ends each live update that is older than one that has reached all sockets. The sockets
// that it has not reached have skipped it.
func (b *broadcasts) endSkipped() {
	if b.open() == 0 {
		return
	}
	var newest int64
	for i := range b.slots {
		if f := &b.slots[i]; f.reached.Load() >= b.sockets {
			newest = max(newest, f.seq.Load())
		}
	}
	for i := range b.slots {
		f := &b.slots[i]
		if n, seq := f.number.Load(), f.seq.Load(); n >= 0 && seq > 0 && seq < newest {
			b.skipped.Add(b.sockets - f.reached.Load())
			b.abandon(n)
		}
	}
}
