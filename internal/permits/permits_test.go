package permits

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(redistest.Settled(m)) }

// shard grants every block after a round trip of 5 ms, unless it is down or near the limit.
type shard struct {
	mu           sync.Mutex
	down, near   bool
	calls, spent int
	blocks       map[string]int
}

func (s *shard) exchange(_ string, o Order) (int, State, error) {
	time.Sleep(5 * time.Millisecond)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.calls++; s.down {
		return 0, State{}, errors.New("down")
	}
	for _, r := range o.Returns {
		s.spent += r.Spent
		delete(s.blocks, r.ID)
	}
	if s.near || o.Want == 0 {
		return 0, State{}, nil
	}
	s.blocks[o.ID] = o.Want
	return o.Want, State{}, nil
}

// load makes requests for ten seconds, and returns how many of them got permits.
func load(p *Pool, perSecond, cost int) (local int) {
	for range 10 * perSecond {
		if _, ok := p.Take("key", cost); ok {
			local++
		}
		time.Sleep(time.Second / time.Duration(perSecond))
	}
	return local
}

func TestWhoReserves(t *testing.T) {
	for _, c := range []struct {
		name                string
		perSecond, cost     int
		alone, down, near   bool
		leastLocal, mostRun int
	}{
		{name: "busy", perSecond: 1000, cost: 1, leastLocal: 9890, mostRun: 100},
		{name: "busy with batches", perSecond: 1000, cost: 7, leastLocal: 9890, mostRun: 100},
		{name: "a low rate", perSecond: 190, cost: 1},
		{name: "a few large batches", perSecond: 10, cost: 1000},
		{name: "another node disagrees", perSecond: 1000, cost: 1, alone: true},
		{name: "the shard is down", perSecond: 1000, cost: 1, down: true, mostRun: 12},
		{name: "near the limit", perSecond: 1000, cost: 1, near: true, mostRun: 10},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &shard{down: c.down, near: c.near, blocks: map[string]int{}}
				p := New(s.exchange, Options{Agreed: func(context.Context) bool { return !c.alone }})
				defer p.Close()
				local := load(p, c.perSecond, c.cost)
				time.Sleep(time.Second)
				s.mu.Lock()
				defer s.mu.Unlock()
				if local < c.leastLocal || local > 0 && c.leastLocal == 0 || s.calls > c.mostRun {
					t.Errorf("%d requests got permits, with %d calls", local, s.calls)
				}
				if len(s.blocks) > 0 || s.spent != local*c.cost {
					t.Errorf("a second later Redis has the blocks %v, and counts %d of %d", s.blocks, s.spent, local*c.cost)
				}
			})
		})
	}
}

func TestCloseReturnsTheBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &shard{blocks: map[string]int{}}
		p := New(s.exchange, Options{Agreed: func(context.Context) bool { return true }})
		local := load(p, 1000, 1)
		p.Close()
		if _, ok := p.Take("key", 1); ok || local == 0 || len(s.blocks) > 0 || s.spent != local {
			t.Errorf("spends after Close: %t; Redis has the blocks %v, and counts %d of %d", ok, s.blocks, s.spent, local)
		}
	})
}
