//go:build linux

package scenario

import (
	"context"
	"fmt"
	"slices"
	"time"

	"herald/loadtest/clients"
	"herald/loadtest/measure"
	"herald/loadtest/target"
	"herald/loadtest/wire"
)

// Traffic is Publish with what backends and clients add to it. The cost per message includes all of
// that, and whatever the gateway leaves undone counts as errors.
type Traffic struct {
	Keyed       bool // each request has an idempotency key, as the SDKs generate it
	Described   bool // each notification has a kind and a time to live
	Collapse    bool // each notification replaces the user's previous one
	Fallback    bool // each notification has a fallback that comes due during the measurement
	Ack         bool // clients acknowledge each notification
	Preferences bool // each user has stored preferences, which the gateway must check and which stop nothing
	Things      bool // each notification has about and ref; only for Instructions
	Workspace   bool // each notification has a workspace, for which no user has preferences
	ReadEvery   int  // clients mark one in this many as read; 0: none
}

// NormalUse is the traffic of a careful backend and of the browser client.
var NormalUse = Traffic{Keyed: true, Described: true, Ack: true, ReadEvery: 4}

// Metrics of Traffic, as shares of the deliveries.
const (
	MarkedRead = "marked as read"
	Replaced   = "replaced another"
	Needless   = "needless fallbacks"
)

// fallbackAfter is the delay of the fallbacks.
const fallbackAfter = time.Second

// preferences returns a typical document. Its quiet hours have just ended, so no run reaches them.
func preferences(now time.Time) string {
	const zone = "Europe/Berlin" // one or two hours ahead of UTC
	hour := now.UTC().Hour()
	return fmt.Sprintf(`{"muted":["marketing.*","digest"],"channels":{"comment.*":{"email":false,"webpush":true}},`+
		`"quietHours":{"from":"%02d:00","to":"%02d:00","timezone":%q}}`, (hour+16)%24, hour, zone)
}

// storePreferences gives the first n users preferences, if the traffic has any.
func (t Traffic) storePreferences(ctx context.Context, st *Env, n int) error {
	if !t.Preferences {
		return nil
	}
	if _, err := st.toEach(ctx, st.Server.SetPreferences(preferences(time.Now())), 0, n, 1); err != nil {
		return fmt.Errorf("storing preferences: %w", err)
	}
	return nil
}

func (t Traffic) template(s *target.Server, message int) []byte {
	fields := ""
	if t.Described {
		fields += `"kind":"order.shipped","ttl":86400,`
	}
	if t.Collapse {
		fields += `"collapseKey":"parcel",`
	}
	if t.Workspace {
		fields += `"workspace":"acme",`
	}
	if t.Things {
		fields += anyLabels
	}
	if t.Fallback {
		fields += fmt.Sprintf(`"fallback":{"after":"%v","unless":"acked","via":["webpush"]},`, fallbackAfter)
	}
	return s.NotifyWith(wire.Message(message), fields, t.Keyed)
}

// Run measures the traffic to users with one socket each.
func (t Traffic) Run(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	f, err := t.open(ctx, st, o.Users)
	if err != nil {
		return nil, err
	}
	defer f.set.Close()
	return f.measure(ctx, o)
}

// measure sends the traffic to the flow's open sockets, and verifies it.
func (f *flow) measure(ctx context.Context, o Options) (*measure.Run, error) {
	t, st := f.Traffic, f.env
	if err := t.storePreferences(ctx, st, o.Users); err != nil {
		return nil, err
	}
	if t.Collapse { // so that every measured publish has one to replace, however slow the gateway is
		if err := f.toEach(ctx, o.Message, 0, o.Users, 1); err != nil {
			return nil, err
		}
	}
	publication := stamped(t.template(st.Server, o.Message), st.anyOf(o.Users))
	var latest []byte
	request := func(dst []byte, i int, due time.Duration) []byte {
		dst = publication(dst, i, due)
		latest = append(latest[:0], dst...)
		return dst
	}
	run, err := st.publishWith(ctx, f.set, o, request, func() { f.settle(ctx) })
	if err != nil {
		return nil, err
	}
	f.verify(ctx, run)
	if t.Keyed {
		err = f.verifyReplay(ctx, run, latest)
	}
	return run, err
}

// flow is Traffic in progress.
type flow struct {
	Traffic
	readers
	env       *Env
	set       *clients.Set
	fallbacks int64 // that the gateways had handled before
	needless  int64 // of those
}

// Series of the gateway's metrics.
const (
	allFallbacks      = `herald_fallback_total{`
	needlessFallbacks = `herald_fallback_total{outcome="needless"`
)

// options returns those of the flow's sockets.
func (f *flow) options() clients.Options {
	return clients.Options{Ids: f.Ack, Delivered: f.delivered, Other: f.responded}
}

// flow returns a flow without sockets.
func (t Traffic) flow(st *Env) *flow {
	patient := *st
	patient.patience = st.backlog
	return &flow{Traffic: t, env: &patient, readers: readers{ack: t.Ack, readEvery: uint32(t.ReadEvery)}}
}

// open connects the users 0 to n-1.
func (t Traffic) open(ctx context.Context, st *Env, n int) (f *flow, err error) {
	if !st.Server.IsGateway() {
		return nil, fmt.Errorf("%w: idempotency keys and acks", ErrUnsupported)
	}
	f = t.flow(st)
	if t.Fallback {
		if st.Server.Admin == "" {
			return nil, fmt.Errorf("%w: fallbacks are counted on the admin listener, which is unknown", ErrUnsupported)
		}
		f.fallbacks, f.needless = st.Server.Metric(ctx, allFallbacks), st.Server.Metric(ctx, needlessFallbacks)
	}
	f.set, err = st.open(ctx, f.options(), users(n))
	return f, err
}

// toEach is Env.toEach with this traffic, and waits for all that it causes.
func (f *flow) toEach(ctx context.Context, message, first, n, each int) error {
	before := f.set.Received()
	sent, err := f.env.toEach(ctx, f.template(f.env.Server, message), first, n, each)
	f.set.AwaitReceived(ctx, before+sent, f.env.patience)
	f.settle(ctx)
	return err
}

// settle waits until the gateways have done what the deliveries so far have caused.
func (f *flow) settle(ctx context.Context) {
	st := f.env
	st.awaitCount(ctx, f.confirmed.Load, f.marked.Load())
	if f.Collapse {
		st.awaitCount(ctx, f.recalled.Load, f.replacing())
	}
	f.unacknowledged(ctx, f.latestAcks())
	if f.Fallback { // a scrape costs the gateway a millisecond
		handled := func() int64 { return st.Server.Metric(ctx, allFallbacks) - f.fallbacks }
		await(ctx, handled, f.set.Received(), 50*time.Millisecond, st.patience+fallbackAfter)
	}
}

// replacing returns the number of deliveries that were not the first on their socket.
func (f *flow) replacing() int64 {
	n := f.set.Received()
	f.set.Each(func(s *clients.Socket) { n -= int64(min(1, s.Received())) })
	return n
}

// unacknowledged waits until the receipts show these acks, and returns how many they do not show.
// The gateway does not confirm an ack frame.
func (f *flow) unacknowledged(ctx context.Context, acks []ack) int64 {
	all := int64(len(acks))
	await(ctx, func() int64 {
		acks = slices.DeleteFunc(acks, func(a ack) bool { return f.env.Server.Acknowledged(ctx, a.user, int64(a.id)) })
		return all - int64(len(acks))
	}, all, 10*time.Millisecond, f.env.patience)
	return int64(len(acks))
}

// checkedAcks is the number of sockets whose newest ack is looked up after a run.
const checkedAcks = 100

// verify adds what the gateways have done since the sockets opened, and counts the rest as errors.
func (f *flow) verify(ctx context.Context, run *measure.Run) {
	received := f.set.Received()
	done := func(name string, n int64) { run.Add(name, measure.Share, float64(n)/float64(max(1, received))) }
	undone(run, f.rejected.Load(), "The server rejected %d acks or marks.")
	if f.Ack {
		var acks []ack
		f.set.Some(checkedAcks, func(s *clients.Socket) {
			if s.Received() > 0 {
				acks = append(acks, ack{s.User, s.Last})
			}
		})
		undone(run, f.unacknowledged(ctx, acks), "%d of the acks that were checked are not in their receipts.")
	}
	if f.ReadEvery > 0 {
		done(MarkedRead, f.confirmed.Load())
		undone(run, f.marked.Load()-f.confirmed.Load(), "%d marks were not confirmed.")
	}
	if f.Collapse {
		done(Replaced, f.recalled.Load())
		undone(run, f.replacing()-f.recalled.Load(), "%d notifications did not replace the previous one.")
	}
	if f.Fallback {
		done(Needless, f.env.Server.Metric(ctx, needlessFallbacks)-f.needless)
		undone(run, received-(f.env.Server.Metric(ctx, allFallbacks)-f.fallbacks), "%d fallbacks were not handled.")
	}
	if logged, ok := f.env.Server.LoggedPublishes(); ok {
		f.env.awaitCount(ctx, func() int64 { logged, _ = f.env.Server.LoggedPublishes(); return logged }, received)
		undone(run, received-logged, "%d publishes are not in the request log.")
	}
}

// verifyReplay retries a request that had an idempotency key.
func (f *flow) verifyReplay(ctx context.Context, run *measure.Run, request []byte) error {
	caller, err := f.env.caller(1)
	if err != nil {
		return err
	}
	defer caller.Close()
	missing := int64(1)
	caller.Do(ctx, clients.Work{
		Count:   1,
		Request: func(dst []byte, _ int, _ time.Duration) []byte { return append(dst, request...) },
		Answer: func(_ int, r wire.Response, _ time.Duration) {
			if wire.Replayed(r) {
				missing = 0
			}
		},
	})
	undone(run, missing, "%d retry with the same idempotency key was not replayed.")
	return nil
}

// undone counts n errors with a note, whose format takes n, if n is positive.
func undone(run *measure.Run, n int64, format string) {
	if n > 0 {
		addErrors(run, n)
		run.Note(format, n)
	}
}

// addErrors adds n to the errors that a run has counted already.
func addErrors(run *measure.Run, n int64) {
	for i := range run.Metrics {
		if m := &run.Metrics[i]; m.Name == Errors {
			m.Value += float64(n)
		}
	}
}
