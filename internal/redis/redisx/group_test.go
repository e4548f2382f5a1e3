package redisx

import (
	"context"
	"errors"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestEachCallerOfAGroupIsAnsweredOnce mixes deadlines, cancellations and panics: each
// caller gets its own answer or an error, and a withdrawn item is never sent.
func TestEachCallerOfAGroupIsAnsweredOnce(t *testing.T) {
	type item struct {
		in, out int
		sent    atomic.Int32
	}
	var panics atomic.Int64
	g := Group[*item]{MaxItems: 8, MaxWeight: 20, Weight: func(i *item) int { return i.in % 7 }}
	g.Send = func(ctx context.Context, items []*item) {
		weight := 0
		for _, i := range items {
			i.sent.Add(1)
			weight += g.Weight(i)
		}
		if len(items) > 8 || len(items) > 1 && weight > 20 {
			t.Errorf("a batch of %d items weighs %d", len(items), weight)
		}
		select {
		case <-time.After(time.Duration(rand.IntN(300)) * time.Microsecond):
		case <-ctx.Done():
		}
		if rand.IntN(20) == 0 {
			panics.Add(1)
			panic("send")
		}
		for _, i := range items {
			i.out = 2 * i.in
		}
	}
	var answered, withdrawn atomic.Int64
	var cancelled sync.Map // items that must never be sent
	var callers sync.WaitGroup
	for n := range 32 {
		callers.Go(func() {
			for k := range 200 {
				ctx, cancel := context.WithCancel(t.Context())
				switch rand.IntN(3) {
				case 0:
					ctx, cancel = context.WithTimeout(ctx, time.Duration(rand.IntN(1000))*time.Microsecond)
				case 1:
					time.AfterFunc(time.Duration(rand.IntN(500))*time.Microsecond, cancel)
				}
				i := &item{in: 1000*n + k}
				err := g.Do(ctx, i)
				if sent := i.sent.Load(); sent > 1 || errors.Is(err, context.Canceled) && sent != 0 {
					t.Errorf("%v, and sent %d times", err, sent)
				}
				switch {
				case err == nil && i.out != 2*i.in:
					t.Errorf("%d is answered %d", i.in, i.out)
				case err == nil:
					answered.Add(1)
				case errors.Is(err, context.Canceled):
					withdrawn.Add(1)
					cancelled.Store(i, nil)
				}
				cancel()
			}
		})
	}
	callers.Wait()
	cancelled.Range(func(i, _ any) bool {
		if n := i.(*item).sent.Load(); n != 0 {
			t.Errorf("a withdrawn item was sent %d times", n)
		}
		return true
	})
	if g.calls != 0 || g.busy != 0 || len(g.queue) != 0 {
		t.Errorf("left behind: %d calls, %d batches, %d queued", g.calls, g.busy, len(g.queue))
	}
	if answered.Load() == 0 || withdrawn.Load() == 0 || panics.Load() == 0 {
		t.Errorf("not everything happened: %d answered, %d withdrawn, %d panics", answered.Load(), withdrawn.Load(), panics.Load())
	}
}

// TestGoroutinesThatAreReadyShareACall: on one processor, three callers of a Group with Gather are
// ready at the same moment. The scheduler may let one of them overtake.
func TestGoroutinesThatAreReadyShareACall(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var sent atomic.Int32
	g := Group[int]{MaxItems: 8, Gather: true, Send: func(context.Context, []int) { sent.Add(1) }}
	var callers sync.WaitGroup
	for range 3 {
		callers.Go(func() {
			if err := g.Do(t.Context(), 1); err != nil {
				t.Error(err)
			}
		})
	}
	callers.Wait()
	if n := sent.Load(); n > 2 {
		t.Errorf("%d calls for three items", n)
	}
}

// TestOverloadIsRefusedBeforeItIsSent: while the queue does not move, its items are withdrawn
// in time and further ones are refused at once.
func TestOverloadIsRefusedBeforeItIsSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		var sent atomic.Int32
		g := Group[int]{MaxItems: 8, MaxWait: 100 * time.Millisecond, Patient: true}
		g.Send = func(_ context.Context, items []int) {
			sent.Add(int32(len(items)))
			<-release
		}
		var callers sync.WaitGroup
		for range maxAlone {
			callers.Go(func() {
				if err := g.Do(t.Context(), 1); err != nil {
					t.Errorf("alone: %v", err)
				}
			})
		}
		synctest.Wait()
		began := time.Now()
		callers.Go(func() {
			err := g.Do(t.Context(), 2)
			if took := time.Since(began); !errors.Is(err, ErrOverloaded) || took != g.MaxWait {
				t.Errorf("queued: %v after %v", err, took)
			}
		})
		time.Sleep(g.MaxWait/2 + time.Millisecond)
		early := time.Now()
		if err := g.Do(t.Context(), 3); !errors.Is(err, ErrOverloaded) || time.Since(early) != 0 {
			t.Errorf("behind a queue that does not move: %v after %v", err, time.Since(early))
		}
		time.Sleep(g.MaxWait)
		close(release)
		callers.Wait()
		if n := sent.Load(); n != maxAlone {
			t.Errorf("%d sent, want %d: what was refused was sent", n, maxAlone)
		}
		for range 2 { // reused memory has no old timer
			if err := g.Do(t.Context(), 4); err != nil {
				t.Errorf("afterwards: %v", err)
			}
		}
	})
}

// TestPatientCallersWaitForWhatWasSent: their deadlines pass while the answer is read.
func TestPatientCallersWaitForWhatWasSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := Group[*int]{MaxItems: 8, Patient: true}
		g.Send = func(_ context.Context, items []*int) {
			time.Sleep(time.Second)
			for _, i := range items {
				*i++
			}
		}
		var callers sync.WaitGroup
		for n := range maxAlone + 8 {
			callers.Go(func() {
				after := 1500 * time.Millisecond // queued ones are in flight by then
				if n < maxAlone {
					after = 100 * time.Millisecond
				}
				ctx, cancel := context.WithTimeout(t.Context(), after)
				defer cancel()
				i := 1
				if err := g.Do(ctx, &i); err != nil || i != 2 {
					t.Errorf("caller %d: %d, %v", n, i, err)
				}
			})
			synctest.Wait()
		}
		callers.Wait()
	})
}
