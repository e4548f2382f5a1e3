//go:build linux

package clients

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/loadtest/measure"
	"herald/loadtest/wire"
)

// echo responds 200 to each request after calling before.
func echo(served *atomic.Int64, before func(n int64)) func(net.Conn) {
	return func(c net.Conn) {
		for request(c) != "" {
			before(served.Add(1))
			if _, err := c.Write([]byte("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")); err != nil {
				return
			}
		}
	}
}

func newCaller(t testing.TB, addr string, n int) *Caller {
	t.Helper()
	c, err := NewCaller(newLoop(t), addr, n)
	if err != nil {
		t.Fatal(err)
	}
	c.grace = time.Minute
	t.Cleanup(c.Close)
	return c
}

func get(dst []byte, _ int, _ time.Duration) []byte {
	return append(dst, "GET / HTTP/1.1\r\nHost: h\r\n\r\n"...)
}

func TestCallerClosedLoop(t *testing.T) {
	var served atomic.Int64
	s := newServer(t, echo(&served, func(int64) {}))
	c := newCaller(t, s.addr, 4)
	answered := 0 // on the loop's thread
	a := c.Do(t.Context(), Work{Count: 500, Request: get, Answer: func(int, wire.Response, time.Duration) { answered++ }})
	if a.Sent != 500 || a.OK != 500 || a.Failed != 0 || served.Load() != 500 || answered != 500 || a.Latency.Count() != 500 {
		t.Errorf("%+v, served %d, answered %d", a, served.Load(), answered)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.conns) != 4 {
		t.Errorf("%d connections", len(s.conns))
	}
}

// stall makes the work in progress d older, as if the server had stalled for that long.
func (c *Caller) stall(d time.Duration) { c.loop.Call(func() { c.work.began -= d }) }

// The schedule continues while the server stalls; latencies count from the due time.
func TestCallerOpenLoopCountsTheStall(t *testing.T) {
	const stall = 10 * time.Second
	var served atomic.Int64
	var c atomic.Pointer[Caller]
	s := newServer(t, echo(&served, func(n int64) {
		if n == 50 {
			c.Load().stall(stall)
		}
	}))
	c.Store(newCaller(t, s.addr, 1)) // one connection: all requests wait
	a := c.Load().Do(t.Context(), Work{Count: 200, Request: get, Schedule: measure.Schedule{PerSecond: 1000}})
	if a.OK != 200 {
		t.Fatalf("%+v", a)
	}
	if waited := a.Latency.Quantile(0.3); waited < stall*9/10 {
		t.Errorf("150 of 200 requests were due during the stall, but p30 is %v", waited)
	}
	if n := a.SendDelay.Count(); n > 50 {
		t.Errorf("waiting for the server counts as delay of the load generator, for %d requests", n-50)
	}
}

// Due requests are sent even after the time is up.
func TestCallerSendsWhatIsDue(t *testing.T) {
	var served atomic.Int64
	timeIsUp := make(chan struct{})
	s := newServer(t, echo(&served, func(n int64) {
		if n == 80 {
			<-timeIsUp
		}
	}))
	c := newCaller(t, s.addr, 1)
	work := Work{For: 100 * time.Millisecond, Schedule: measure.Schedule{PerSecond: 1000}}
	work.Request = func(dst []byte, i int, due time.Duration) []byte {
		if i == 0 {
			c.loop.At(due+work.For+40*time.Millisecond, func() { close(timeIsUp) })
		}
		return get(dst, i, due)
	}
	if a := c.Do(t.Context(), work); a.Sent != 100 || a.OK != 100 || a.Unsent.Count() != 0 || a.Latency.Quantile(0.9) < 20*time.Millisecond {
		t.Errorf("%d sent, %d unsent, p90 %v", a.Sent, a.Unsent.Count(), a.Latency.Quantile(0.9))
	}
}

// Requests that never get a connection are reported with their waiting time.
func TestCallerReportsWhatItCouldNotSend(t *testing.T) {
	s := newServer(t, func(c net.Conn) { request(c) }) // never responds
	c := newCaller(t, s.addr, 1)
	c.grace = 50 * time.Millisecond
	a := c.Do(t.Context(), Work{For: 50 * time.Millisecond, Request: get, Schedule: measure.Schedule{PerSecond: 1000}})
	if a.Sent != 1 || a.OK != 0 || a.Failed != 1 || a.Unsent.Count() != 49 || a.Unsent.Quantile(0) < c.grace {
		t.Errorf("%d sent, %d failed, %d unsent: from %v to %v", a.Sent, a.Failed, a.Unsent.Count(), a.Unsent.Quantile(0), a.Unsent.Max())
	}
}

func TestCallerSpreadsItsConnections(t *testing.T) {
	var first, second atomic.Int64
	nodes := []string{newServer(t, echo(&first, func(int64) {})).addr, newServer(t, echo(&second, func(int64) {})).addr}
	c := newCaller(t, nodes[0], 4)
	if err := c.Spread(nodes); err != nil {
		t.Fatal(err)
	}
	if a := c.Do(t.Context(), Work{Count: 4, Request: get}); a.OK != 4 || first.Load() != 2 || second.Load() != 2 {
		t.Errorf("%d and %d requests, %v", first.Load(), second.Load(), a.Err)
	}
}

func TestCallerFailures(t *testing.T) {
	s := newServer(t, func(c net.Conn) {
		for n := 0; request(c) != ""; n++ {
			switch n {
			case 0:
				_, _ = c.Write([]byte("HTTP/1.1 503 X\r\nContent-Length: 4\r\n\r\nbusy"))
			case 1:
				_, _ = c.Write([]byte("garbage\r\n\r\n"))
			default:
				_ = c.Close()
				return
			}
		}
	})
	c := newCaller(t, s.addr, 1)
	failed := 0
	a := c.Do(t.Context(), Work{Count: 4, Request: get, Failed: func(int) { failed++ }})
	if a.Sent != 4 || a.OK != 0 || a.Failed != 4 || failed != 4 || !strings.Contains(a.Err.Error(), "503") {
		t.Errorf("%+v, %d reported as failed", a, failed)
	}
}

func TestCallerReconnectsAfterTheServerClosed(t *testing.T) {
	s := newServer(t, func(c net.Conn) {
		if request(c) != "" {
			_, _ = c.Write([]byte("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"))
			_ = c.Close()
		}
	})
	c := newCaller(t, s.addr, 1)
	for range 3 {
		if a := c.Do(t.Context(), Work{Count: 1, Request: get}); a.OK != 1 {
			t.Errorf("%+v", a)
		}
		for closed := false; !closed; {
			c.loop.Call(func() { closed = c.calls[0].fd < 0 })
		}
	}
}

func TestCallerEndsWithItsContext(t *testing.T) {
	var served atomic.Int64
	s := newServer(t, echo(&served, func(int64) {}))
	c := newCaller(t, s.addr, 2)
	ctx, cancel := context.WithCancel(t.Context())
	a := c.Do(ctx, Work{Request: get, Answer: func(i int, _ wire.Response, _ time.Duration) {
		if i == 100 {
			cancel()
		}
	}})
	if a.OK < 100 || a.Failed != 0 {
		t.Errorf("%+v", a)
	}
}

func TestCallerWaitsUntilReady(t *testing.T) {
	var served atomic.Int64
	s := newServer(t, echo(&served, func(int64) {}))
	c := newCaller(t, s.addr, 8)
	var room atomic.Int64
	room.Store(3)
	done := make(chan Answers)
	go func() {
		done <- c.Do(t.Context(), Work{Count: 5, Request: get, Ready: func() bool { return room.Add(-1) >= 0 }})
	}()
	await.True(t, "Ready is polled again after the third request", func() bool { return room.Load() <= -2 })
	if served.Load() > 3 || c.Sent() != 3 {
		t.Errorf("%d sent", served.Load())
	}
	room.Store(1 << 40)
	if a := <-done; a.OK != 5 {
		t.Errorf("%+v", a)
	}
}

// fakeRedis replies 1 to each PUBLISH and counts it as received.
func fakeRedis(t *testing.T, received *atomic.Int64) *server {
	return newServer(t, func(c net.Conn) {
		buf := make([]byte, 64<<10)
		var rest []byte
		for {
			n, err := c.Read(buf)
			if err != nil {
				return
			}
			rest = append(rest, buf[:n]...)
			commands := bytes.Count(rest, []byte("end\r\n"))
			rest = rest[bytes.LastIndex(rest, []byte("end\r\n"))+1:]
			received.Add(int64(commands))
			_, _ = c.Write(bytes.Repeat([]byte(":1\r\n"), commands))
		}
	})
}

// losing makes p lose all messages after the first n, which arrive as soon as they are sent.
func losing(t *testing.T, p RedisPublisher, n int64) RedisPublisher {
	var sent atomic.Int64
	p.Addr, p.patience = fakeRedis(t, new(atomic.Int64)).addr, 50*time.Millisecond
	p.Command = func(dst []byte, i int, due time.Duration) []byte { sent.Add(1); return publish(dst, i, due) }
	p.Received = func() int64 { return min(sent.Load(), n) }
	return p
}

func publish(dst []byte, _ int, _ time.Duration) []byte {
	return append(dst, wire.Publish("c", []byte("xend"))...)
}

// untilSent repeats a run for twice as long, until the machine was quick enough to send n messages.
func untilSent(t *testing.T, n int64, run func(time.Duration) RedisResult) {
	t.Helper()
	for d := 50 * time.Millisecond; ; d *= 2 {
		if p := run(d); p.Sent >= n || t.Failed() {
			return
		} else if d > 20*time.Second {
			t.Fatalf("%d sent in %v, want %d", p.Sent, d, n)
		}
	}
}

func TestRedisPublisher(t *testing.T) {
	untilSent(t, 2*256, func(d time.Duration) RedisResult {
		var received atomic.Int64
		s := fakeRedis(t, &received)
		p := RedisPublisher{Addr: s.addr, Command: publish, Received: received.Load, Window: 256, Batch: 64, patience: time.Minute}.Run(t.Context(), newLoop(t), d)
		if p.Err != nil || p.Lost != 0 || p.Sent != received.Load() {
			t.Errorf("%+v, received %d", p, received.Load())
		}
		return p
	})
}

func TestRedisPublisherKeepsToItsWindow(t *testing.T) {
	untilSent(t, 5*64, func(d time.Duration) RedisResult { // a sixth batch does not fit
		p := losing(t, RedisPublisher{Window: 256, Batch: 64}, 100).Run(t.Context(), newLoop(t), d)
		if p.Err != nil || p.Sent > 100+256 || p.Lost != max(0, p.Sent-100) {
			t.Errorf("%+v", p)
		}
		return p
	})
}

// On a schedule each message is due at its time, even if the window is full.
func TestRedisPublisherOnASchedule(t *testing.T) {
	var received atomic.Int64
	s := fakeRedis(t, &received)
	var due []time.Duration // on the loop's thread
	command := func(dst []byte, i int, at time.Duration) []byte {
		due = append(due, at)
		return publish(dst, i, at)
	}
	redisPublisher := RedisPublisher{Addr: s.addr, Command: command, Received: received.Load, Window: 64, Batch: 64, Schedule: measure.Schedule{PerSecond: 1000}, patience: time.Minute}
	p := redisPublisher.Run(t.Context(), newLoop(t), 100*time.Millisecond)
	if p.Err != nil || p.Sent != 100 || p.Lost != 0 || p.Unsent.Count() != 0 {
		t.Errorf("%+v", p)
	}
	for i := range due {
		if d := due[i] - due[0]; d != time.Duration(i)*time.Millisecond {
			t.Fatalf("the %d-th is due after %v", i, d)
		}
	}
	untilSent(t, 51, func(d time.Duration) RedisResult {
		d *= 4 // so that more is due than the window holds
		p := losing(t, redisPublisher, 50).Run(t.Context(), newLoop(t), d)
		if p.Sent > 50+64 || p.Unsent.Count() != d.Milliseconds()-p.Sent || p.Lost != max(0, p.Sent-50) {
			t.Errorf("%+v, %d unsent", p, p.Unsent.Count())
		}
		return p
	})
}

func TestRedisPublisherFails(t *testing.T) {
	s := newServer(t, func(c net.Conn) { _, _ = c.Write([]byte("-OOM no\r\n")); request(c) })
	var received atomic.Int64
	p := RedisPublisher{Addr: s.addr, Command: publish, Received: received.Load, Window: 64, Batch: 64}.Run(t.Context(), newLoop(t), time.Minute)
	if !errors.Is(p.Err, wire.ErrRedis) {
		t.Errorf("%+v", p)
	}
}

// After a refusal the only connection rests for as long as the server demands. What is due meanwhile is
// dropped.
func TestCallerDropsAndRests(t *testing.T) {
	refusesOnce := func(t *testing.T) *Caller {
		t.Parallel()
		s := newServer(t, func(c net.Conn) {
			reply := "HTTP/1.1 503 Service Unavailable\r\nRetry-After: 1\r\nContent-Length: 0\r\n\r\n"
			for ; request(c) != ""; reply = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n" {
				_, _ = c.Write([]byte(reply))
			}
		})
		return newCaller(t, s.addr, 1)
	}
	work := Work{Request: get, Schedule: measure.Schedule{PerSecond: 100}, Drop: true, RetryAfter: true}
	t.Run("each request is sent or dropped", func(t *testing.T) {
		work := work
		work.For = 1200 * time.Millisecond
		if a := refusesOnce(t).Do(t.Context(), work); a.Failed != 1 || a.Dropped < 90 || a.Sent+a.Dropped != 120 {
			t.Errorf("%+v", a)
		}
	})
	t.Run("it resumes after the rest", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		work := work
		work.Answer = func(_ int, r wire.Response, _ time.Duration) {
			if r.Status == 200 {
				cancel()
			}
		}
		if a := refusesOnce(t).Do(ctx, work); a.Failed != 1 || a.OK == 0 || a.Dropped < 90 {
			t.Errorf("%+v", a)
		}
	})
}
