//go:build linux

package scenario

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"herald/loadtest/clients"
	"herald/loadtest/loop"
	"herald/loadtest/measure"
	"herald/loadtest/wire"
)

// Metrics of Topic and Everyone.
const (
	Copies         = "copies" // stored, or received by sockets
	AbsentCopies   = "copies for absent users"
	AllReached     = "all reached after"
	TimePerMember  = "time per member"
	PeakRSS        = "peak rss" // of the gateway
	RedisPerAbsent = "redis memory per absent user"
)

const (
	topic   = "loadtest"
	toTopic = `"topics":["` + topic + `"],`

	// stalled is the time without progress after which a broadcast counts as incomplete.
	stalled = 30 * time.Second
)

var errNoTopics = fmt.Errorf("%w: topics", ErrUnsupported)

// send sends requests over some connections, and fails unless all succeed. answer sees each response.
func (st *Env) send(ctx context.Context, connections int, requests [][]byte, answer func(wire.Response)) error {
	caller, err := st.caller(connections)
	if err != nil {
		return err
	}
	defer caller.Close()
	caller.SetTimeout(stalled)
	a := caller.Do(ctx, clients.Work{
		Count:   len(requests),
		Request: func(dst []byte, i int, _ time.Duration) []byte { return append(dst, requests[i]...) },
		Answer:  func(_ int, r wire.Response, _ time.Duration) { answer(r) },
	})
	return cmp.Or(a.Err, ctx.Err())
}

// sendEach sends requests one after the other, and fails unless all succeed.
func (st *Env) sendEach(ctx context.Context, requests ...[]byte) error {
	return st.send(ctx, 1, requests, func(wire.Response) {})
}

// join makes the users 0 to n-1 members of the topic.
func (st *Env) join(ctx context.Context, n int) error {
	if !st.Server.IsGateway() {
		return errNoTopics
	}
	st.phase(fmt.Sprintf("adding %d members", n), time.Duration(n)*10*time.Microsecond)
	var requests [][]byte
	for some := range slices.Chunk(users(n), 10_000) {
		requests = append(requests, st.Server.AddMembers(topic, some))
	}
	return st.sendEach(ctx, requests...)
}

// broadcast publishes a message with a stamp's number to an audience, and returns the broadcast's id.
func (st *Env) broadcast(ctx context.Context, audience string, message int, number uint32) (string, error) {
	request := wire.NewTemplate(st.Server.Broadcast(audience, wire.Message(message))).Append(nil, 0, wire.Stamp{Due: loop.Now(), Number: number})
	var accepted struct{ Broadcast string }
	err := st.send(ctx, 1, [][]byte{request}, func(r wire.Response) { _ = json.Unmarshal(r.Body, &accepted) })
	return accepted.Broadcast, err
}

// TopicWithInboxes is Topic for members who have a notification already, so that no inbox is created.
func TopicWithInboxes(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	if !st.Server.IsGateway() {
		return nil, errNoTopics
	}
	st.phase("creating inboxes", time.Duration(o.Members)*30*time.Microsecond)
	if _, err := st.byUserIDs(ctx, o); err != nil {
		return nil, err
	}
	return Topic(ctx, st, o)
}

// Topic publishes once to a topic of Options.Members offline users, and measures how long one other
// publisher waits meanwhile.
func Topic(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	run := &measure.Run{}
	if err := st.join(ctx, o.Members); err != nil {
		return nil, err
	}
	bystander, err := st.caller(32) // so that a stall delays many requests, as it would in real traffic
	if err != nil {
		return nil, err
	}
	defer bystander.Close()
	work := clients.Work{Request: st.publication(o.Message, func() int { return 0 }), Count: 64}
	if warm := bystander.Do(ctx, work); warm.Err != nil {
		return nil, fmt.Errorf("the bystander: %w", warm.Err)
	}

	st.phase("publishing to all members", time.Duration(o.Members)*30*time.Microsecond)
	ob, err := st.observe(100*time.Millisecond, func() measure.Counts { return measure.Counts{Sent: bystander.Sent()} })
	if err != nil {
		return nil, err
	}
	var small clients.Answers
	var running sync.WaitGroup
	meanwhile, stop := context.WithCancel(ctx)
	work.Count, work.Schedule = 0, measure.Schedule{PerSecond: cmp.Or(o.Rate, 200)}
	running.Go(func() { small = bystander.Do(meanwhile, work) })
	began := time.Now()
	copies, err := st.byTopic(ctx, o)
	took := time.Since(began).Seconds()
	stop()
	running.Wait()

	run.Add(AllReached, measure.Seconds, took)
	run.Add(TimePerMember, measure.Seconds, took/float64(o.Members))
	run.Add(BystanderP99, measure.Seconds, small.Latency.Quantile(0.99).Seconds())
	addCopies(run, copies, o.Members)
	run.Add(Errors, measure.Plain, float64(small.Failed))
	err = cmp.Or(err, ob.end(run, perMessage, copies))
	rss, _ := measure.RSSOf(st.processes().Server)
	peak := float64(rss)
	for _, s := range run.Timeline {
		peak = max(peak, s.RSS)
	}
	run.Add(PeakRSS, measure.Bytes, peak)
	return run, err
}

func addCopies(run *measure.Run, copies int64, wanted int) {
	run.Add(Copies, measure.Plain, float64(copies))
	run.Add(Lost, measure.Plain, float64(max(0, int64(wanted)-copies)))
}

func (st *Env) byTopic(ctx context.Context, o Options) (copies int64, _ error) {
	id, err := st.broadcast(ctx, toTopic, o.Message, 0)
	if err != nil {
		return 0, err
	}
	delivered := func() int64 {
		copies = max(copies, st.Server.Delivered(ctx, id))
		return copies
	}
	await(ctx, delivered, int64(o.Members), 20*time.Millisecond, stalled)
	return copies, ctx.Err()
}

func (st *Env) byUserIDs(ctx context.Context, o Options) (copies int64, _ error) {
	var requests [][]byte
	for some := range slices.Chunk(users(o.Members), 1000) {
		requests = append(requests, st.Server.NotifyAll(some, wire.Message(o.Message)))
	}
	err := st.send(ctx, o.Publishers, requests, func(r wire.Response) { copies += int64(bytes.Count(r.Body, []byte(`"id":`))) })
	return copies, err
}

// Everyone announces to Options.Members users, whom Redis knows as members of a topic. It measures
// Redis's growth while all are absent, and then the time until Options.Users sockets have a copy.
func Everyone(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	const toEveryone, timed = `"everyone":true,`, 2
	known := max(o.Members, o.Users)
	if err := st.join(ctx, known); err != nil {
		return nil, err
	}
	m, run := &memory{env: st}, &measure.Run{}
	var grown float64
	for number := range uint32(timed) { // the first makes Redis load the scripts
		_, err := st.broadcast(ctx, toEveryone, o.Message, number)
		if err == nil {
			grown, err = m.grown(ctx)
		}
		if err != nil {
			return nil, err
		}
	}
	run.Add(RedisPerAbsent, measure.Bytes, max(0, grown)/float64(known))

	var reached atomic.Int64
	c, err := st.open(ctx, clients.Options{Delivered: func(_ *clients.Socket, s wire.Stamp) {
		if s.Number == timed {
			reached.Add(1)
		}
	}}, users(o.Users))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	defer st.yieldToServer(o)()
	stored := func() int64 { return st.Server.Metric(ctx, copiesSeries) }
	await(ctx, stored, int64(timed*o.Users), 100*time.Millisecond, stalled) // connecting copies the earlier ones

	st.phase("announcing", time.Duration(o.Users)*50*time.Microsecond)
	ob, err := st.observe(100*time.Millisecond, func() measure.Counts { return measure.Counts{Received: reached.Load()} })
	if err != nil {
		return nil, err
	}
	began := time.Now()
	if _, err = st.broadcast(ctx, toEveryone, o.Message, timed); err == nil {
		await(ctx, reached.Load, int64(o.Users), time.Millisecond, stalled)
	}
	run.Add(AllReached, measure.Seconds, time.Since(began).Seconds())
	addCopies(run, reached.Load(), o.Users)
	err = cmp.Or(err, ob.end(run, perMessage, reached.Load()))
	await(ctx, stored, int64((timed+1)*o.Users), 10*time.Millisecond, stalled)
	run.Add(AbsentCopies, measure.Plain, float64(stored()-int64((timed+1)*o.Users)))
	return run, err
}

// Ephemeral is Fanout with ephemeral broadcasts to a topic. Options.Users members have a socket
// each, and the rest of Options.Members are offline. Of the Traffic only Preferences applies.
func (t Traffic) Ephemeral(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	if err := st.join(ctx, max(o.Members, o.Users)); err != nil {
		return nil, err
	}
	if err := t.storePreferences(ctx, st, o.Users); err != nil {
		return nil, err
	}
	st.patience = stalled // broadcasts queue at the gateway after their response
	return st.fanoutTo(ctx, users(o.Users), 1, st.Server.Broadcast(toTopic+`"ephemeral":true,"kind":"order.shipped",`, wire.Message(o.Message)), o)
}
