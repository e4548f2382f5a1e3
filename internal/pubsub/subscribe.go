package pubsub

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Listen keeps one subscription open on sub until ctx ends. It subscribes again whenever
// the connection breaks, or when its canary has not been heard for as long as
// Options.CanaryEvery says. It returns when its goroutines have exited. Listen panics at once
// if a required handler is missing.
//
// It uses no read timeouts: one that fires in the middle of a message leaves the reader out of
// step.
func (b *Bus) Listen(ctx context.Context, sub *Subscriber, h Handlers) {
	h.check(b.o.Routing, b.only == nil)
	h = h.withDefaults().withResources()

	channels := map[string]func(string){b.o.Keys.Channel(ackChannel): b.hearHint}
	maps.Copy(channels, h.Channels)
	h.Channels = channels

	if b.o.Tracer != nil && h.Users != nil {
		h = b.traceDeliveries(h)
	}
	r := &receiver{Bus: b, h: h, patterns: slices.Sorted(maps.Keys(h.Patterns)), auto: auto{cover: b.o.Routing.coverage()}}
	b.publishCanaryOnce(ctx) // so that a node is never ready before it has examined Redis
	var others sync.WaitGroup
	others.Go(func() { b.publishCanary(ctx) })
	others.Go(func() { b.freeShares(ctx) })
	if b.sharded.on() {
		others.Go(func() { b.sharded.listen(ctx, sub, h) })
	}
	r.renew(ctx, b.o.Log, func() error {
		for {
			err := r.listenOnce(ctx, sub)
			h.Idle()
			b.sub.heard.Store(0)
			if ctx.Err() != nil {
				return nil
			}
			if !r.giveUpPattern(err) {
				return r.explain(err)
			}
		}
	})
	others.Wait()
	b.agreement.leave()
}

// listenOnce subscribes and receives until the subscription ends.
func (r *receiver) listenOnce(ctx context.Context, sub *Subscriber) error {
	conn, err := sub.connect(ctx, "")
	if err != nil {
		return err
	}
	conn.head, conn.idle = patternHead(r.names.pattern), r.h.Idle
	r.Examine() // it may be another Redis
	r.steps, r.byPattern, r.hearsSince = 0, false, 0
	r.routes.begin(r.h.Users, slices.Collect(maps.Keys(r.h.Channels)), r.patterns)
	err = r.serve(ctx, conn, r.duties(), r.receive)
	if r.h.Lost != nil && r.steps >= r.stepsBeforeUsers() && ctx.Err() == nil {
		r.h.Lost()
	}
	if r.sharded != nil && r.steps >= r.stepsBeforeUsers() && !r.ready() {
		r.h.Missed(nil) // what Subscribing has held back still arrives by the sharded channels
	}
	return err
}

// receive handles what Redis has sent.
func (r *receiver) receive(from source, channel, payload []byte, other *reply) error {
	switch from {
	case fromHead:
		r.user(view(channel), view(payload))
	case fromChannel:
		r.channelMessage(view(channel), view(payload))
	default:
		return r.answered(other)
	}
	return nil
}

// stepsBeforeUsers is how many steps of routes.begin come before that of the local users.
func (r *receiver) stepsBeforeUsers() int { return 1 + len(r.patterns) }

// ready reports whether Redis has done all that routes.begin has queued.
func (r *receiver) ready() bool { return r.steps > r.stepsBeforeUsers() }

// checkSubscribed counts this node as subscribed once Redis has done all, and the other nodes of a
// cluster announce with what this one hears. If that begins anew, it has all users repaired.
func (r *receiver) checkSubscribed() {
	since := r.agreement.hears()
	if !r.ready() || since == r.hearsSince {
		return
	}
	before := r.hearsSince
	switch r.hearsSince = since; {
	case since == 0:
	case before == 0:
		r.subscribed()
	default:
		r.h.Missed(nil)
	}
}

// answered handles an answer to a command, or a message that matched a further pattern.
func (r *receiver) answered(a *reply) error {
	if a.kind == '-' {
		err := errors.New(string(a.texts[0]))
		if cannotSave(err.Error()) {
			r.confirm(r.routes.awaited())
			return nil
		}
		if further := r.steps - 1; further >= 0 && further < len(r.patterns) {
			r.forbidden(r.patterns[further], err)
			return nil
		}
		if has, _ := r.routes.state(); has.pattern && r.steps >= r.stepsBeforeUsers() {
			return fmt.Errorf("%w: %w", errNoPattern, err)
		}
		return err
	}
	kind, name := string(a.texts[0]), a.texts[1]
	if a.kind == '$' { // Kvrocks responds to PING as it does without a subscription
		kind, name = "pong", a.texts[0]
	}
	switch kind {
	case "pong":
		fence, err := strconv.ParseUint(string(name), 10, 64)
		if err != nil {
			return errProtocol
		}
		r.confirm(fence)
	case "psubscribe", "punsubscribe":
		if string(name) == r.names.pattern {
			r.byPattern = kind == "psubscribe"
		}
	case "pmessage":
		r.sub.received.Add(1)
		r.sub.control.Add(1)
		if handle := r.h.Patterns[string(name)]; handle != nil {
			handle(string(a.texts[2]), string(a.texts[3]))
		}
	}
	return nil
}

// cannotSave reports whether Redis has answered a PING with MISCONF: it refuses writes, and PING with
// them, while it cannot save to disk. Subscriptions work.
func cannotSave(answer string) bool { return strings.HasPrefix(answer, "MISCONF") }

// confirm handles the answer to a PING.
func (r *receiver) confirm(fence uint64) {
	if early := r.routes.confirm(fence); len(early) > 0 {
		r.h.Missed(early)
	}
	if r.steps++; r.steps == r.stepsBeforeUsers() {
		r.h.Subscribing()
	}
	r.checkSubscribed()
}

func (r *receiver) subscribed() {
	r.sub.denied.Store(nil)
	r.sub.subscriptions.Add(1)
	level := slog.LevelInfo
	if !r.fault.since.IsZero() {
		level = slog.LevelDebug
	}
	r.o.Log.Log(context.Background(), level, "subscribed", "routing", r.o.Routing, "pattern", r.names.pattern)
	r.h.Subscribed()
	go r.sendHint(context.Background(), hintSubscribed, "", 0, 0) // ends within Options.Budget
	r.sub.hear(r.now())                                           // until the canary says otherwise
}

// canary records that this node hears its own canary, which ends a fault. It may come before
// everything is subscribed.
func (r *receiver) canary() {
	now := int64(r.now())
	r.alive.Store(now)
	if r.checkSubscribed(); r.hearsSince == 0 {
		return
	}
	if r.only != nil {
		r.only.silence.Heard() // before Hears is true, so that a publish is not refused then
	}
	r.sub.hear(time.Duration(now))
	r.endFault(r.o.Log)
}

// duties returns what a new connection with the ordinary channels needs.
func (r *receiver) duties() duties {
	swept := r.now()
	d := duties{work: r.routes.work, take: func() []byte { return r.routes.take(r.h.Users) }}
	d.tick = func(now time.Duration) {
		if now-swept >= r.o.Linger/8 {
			r.routes.sweep(r.h.Users, now)
			swept = now
		}
		if r.o.Routing == RouteAuto && !r.noPattern {
			r.routes.cover(r.auto.next(now, traffic{r.sub.received.Load(), r.h.Dropped() + r.sub.canaries.Load() + r.sub.unwatched.Load(), r.routes.joined()}))
		}
	}
	if r.only == nil && r.sharded == nil {
		var p pulse
		d.stopped = func() bool { return p.tick(r.sub.forUsers(), r.routes.awaited(), r.routes.ask) }
	}
	return d
}
