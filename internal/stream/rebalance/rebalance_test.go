package rebalance

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"
)

// surroundings are a node with 1,000 connections, whose clients always come back, and the nodes that it sees.
type surroundings struct {
	statuses map[string]int
	stale    bool
	unready  bool
	closing  func() // called after each close
	log      strings.Builder
}

func (s *surroundings) Statuses() (map[string]int, bool) { return s.statuses, !s.stale }
func (s *surroundings) Count() (sockets, users int)      { return 1000, 1000 }

func (s *surroundings) Shed(_ context.Context, n int, _ time.Duration, proceed func() bool) (closed int) {
	for closed < n && proceed() {
		closed++
		s.closing()
	}

	return closed
}

func besideAnEmptyNode() (*Rebalancer, *surroundings) {
	s := &surroundings{statuses: map[string]int{"empty": stateReady}, closing: func() {}}

	return New(Options{
		Nodes:       s,
		Connections: s,
		Ready:       func() bool { return !s.unready },
		ConnectRate: connectRate,
		Log:         slog.New(slog.NewTextHandler(&s.log, nil)),
	}), s
}

func TestRebalancingStopsAtOnceWhenANodeHasAProblem(t *testing.T) {
	troubles := map[string]func(*Rebalancer, *surroundings){
		"a heartbeat is missing": func(_ *Rebalancer, s *surroundings) { s.stale = true },
		"this node is not ready": func(_ *Rebalancer, s *surroundings) { s.unready = true },
		"this node drains":       func(r *Rebalancer, _ *surroundings) { r.Draining() },
		"another node drains":    func(_ *Rebalancer, s *surroundings) { s.statuses["leaving"] = stateDraining },
	}

	for name, begin := range troubles {
		r, s := besideAnEmptyNode()
		s.closing = func() { begin(r, s) }

		for range 20 {
			r.runRound(t.Context())
		}

		if r.Moved() != 1 || r.Stalled() {
			t.Errorf("%s after the first close: %d closes; stalled: %t", name, r.Moved(), r.Stalled())
		}
	}
}

func TestNodeThatIsNotReadyDoesNotCount(t *testing.T) {
	r, s := besideAnEmptyNode()

	if r.Status()>>stateBits != 1000 {
		t.Errorf("a ready node reports %d connections", r.Status()>>stateBits)
	}

	s.unready = true
	if r.Status() != 0 {
		t.Errorf("a node that is not ready has the status %d", r.Status())
	}
}

func TestStallIsReportedUntilTheNodesAreEven(t *testing.T) {
	r, s := besideAnEmptyNode()

	for range time.Minute / round {
		r.runRound(t.Context())
	}

	warnings := strings.Count(s.log.String(), "level=WARN")
	if warnings != 1 || !r.Stalled() || !IsStalled(r.Status()) {
		t.Errorf("stalled: %t, status %d, log:\n%s", r.Stalled(), r.Status(), s.log.String())
	}

	s.statuses["empty"] = 1000<<stateBits | stateReady
	r.runRound(t.Context())

	if r.Stalled() || IsStalled(r.Status()) {
		t.Error("even nodes are stalled")
	}
}

func TestClosingStopsWhenABystanderGrows(t *testing.T) {
	r, s := besideAnEmptyNode()
	s.statuses["bystander"] = 1000<<stateBits | stateBystander

	r.runRound(t.Context())
	first := r.Moved()

	s.statuses["empty"] += 38 << stateBits
	s.statuses["bystander"] += 37 << stateBits
	r.runRound(t.Context())

	if first == 0 || r.Moved() != first || !strings.Contains(s.log.String(), "HERALD_REBALANCE=on") {
		t.Errorf("%d closes, then %d; the log:\n%s", first, r.Moved()-first, s.log.String())
	}
}

func TestBystanderTellsItsCount(t *testing.T) {
	r, _ := besideAnEmptyNode()

	if got := r.BystanderStatus(); got != 1000<<stateBits|stateBystander {
		t.Errorf("the status is %d", got)
	}
}
