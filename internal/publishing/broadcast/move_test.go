package broadcast

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// stall is a hook that calls a function before the next run of a script, as if the caller had stalled there.
type stall struct{ next atomic.Pointer[stallPoint] }

type stallPoint struct {
	hash      string
	meanwhile func()
}

func (s *stall) DialHook(next redis.DialHook) redis.DialHook { return next }

func (s *stall) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (s *stall) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		point := s.next.Load()
		if point != nil && cmd.Name() == "evalsha" && cmd.Args()[1] == point.hash && s.next.CompareAndSwap(point, nil) {
			point.meanwhile()
		}

		return next(ctx, cmd)
	}
}

type noNodes struct{ Nodes }

func (noNodes) Turn(int) int { return 0 }
func (noNodes) Signal()      {}

// mover has a finished broadcast to ana and bo in the common slot, and no running worker.
type mover struct {
	*Broadcasts
	t     *testing.T
	id    string
	stall *stall
}

func newMover(t *testing.T, rdb *redis.ClusterClient, s *stall) mover {
	const budget = time.Minute

	b := New(rdb, broker.New(rdb, broker.Options{Budget: budget}), nil, nil, noNodes{}, Options{Budget: budget})
	m := mover{b, t, newID(), s}

	at := b.common(m.id)
	rdb.HSet(t.Context(), at.record(), "v", recordVersion, "mode", modeTopics, "topics", "t", "begun", 1, "finished", 2, "rev", 1, "applied", 1, "delivered", 2)
	rdb.ZAdd(t.Context(), at.pages(), redis.Z{Member: "ana"}, redis.Z{Member: "bo"})
	rdb.Expire(t.Context(), at.record(), time.Hour)
	rdb.ZAdd(t.Context(), b.copiesKey("ana"), redis.Z{Member: m.id})

	return m
}

func (m mover) before(script *redisx.Script, meanwhile func()) {
	m.stall.next.Store(&stallPoint{script.With(m.currentSettings()).Hash(), meanwhile})
	m.t.Cleanup(func() {
		if m.stall.next.Swap(nil) != nil {
			m.t.Error("the script did not run")
		}
	})
}

func (m mover) must(err error) {
	m.t.Helper()
	if err != nil && !errors.Is(err, errChangedDuringMove) {
		m.t.Fatal(err)
	}
}

// leave takes both steps of a move.
func (m mover) leave() {
	for range 2 {
		_, err := m.moveOut(m.t.Context(), m.id)
		m.must(err)
	}
}

// recall also does what the job's last step would.
func (m mover) recall() {
	rev, err := m.beginChange(m.t.Context(), m.id, nil, "")
	m.must(err)
	m.rdb.HSet(m.t.Context(), m.common(m.id).record(), "applied", rev, "finished", 3)
}

func (m mover) erase() { m.must(m.Erase(m.t.Context(), "ana")) }

// expect checks the state, and that no place has other users.
func (m mover) expect(state string, users ...string) {
	m.t.Helper()
	ctx := m.t.Context()

	if s, err := m.Status(ctx, m.id); s.State != state {
		m.t.Errorf("the state is %q (%v), want %q", s.State, err, state)
	}

	var stored []string
	for _, at := range []place{m.common(m.id), m.own(m.id)} {
		stored = append(stored, m.rdb.ZRange(ctx, at.pages(), 0, -1).Val()...)
	}
	slices.Sort(stored)

	if stored = slices.Compact(stored); !slices.Equal(stored, users) {
		m.t.Errorf("the pages have %q, want %q", stored, users)
	}
}

func TestANodeThatStallsDuringAMoveUndoesNothing(t *testing.T) {
	t.Parallel()
	rdb := redistest.StartCluster(t, 3, false).Client()
	s := &stall{}
	rdb.AddHook(s)

	steps := map[string]*redisx.Script{"begin": moveBeginScript, "read": moveReadScript, "write": moveWriteScript, "end": moveEndScript}
	cases := map[string]func(m mover, step *redisx.Script){
		"out, recall": func(m mover, step *redisx.Script) {
			m.before(step, m.recall)
			m.leave()
			m.expect(Recalled, "ana", "bo")
		},
		"out, another move and a recall": func(m mover, step *redisx.Script) {
			m.before(step, func() { m.leave(); m.recall(); m.leave() })
			m.leave()
			m.expect(Recalled, "ana", "bo")
		},
		"out, erasure": func(m mover, step *redisx.Script) {
			m.before(step, m.erase)
			m.leave()
			m.expect(Done, "bo")
		},
		"back for an edit, recall": func(m mover, step *redisx.Script) {
			m.leave()
			m.before(step, func() { m.recall(); m.leave() })
			if _, err := m.beginChange(m.t.Context(), m.id, []byte("1"), ""); !errors.Is(err, ErrNotFound) {
				m.t.Errorf("the edit got %v", err)
			}
			m.expect(Recalled, "ana", "bo")
		},
	}

	for name, play := range cases {
		for stepName, step := range steps {
			if step == moveEndScript && strings.HasPrefix(name, "back") {
				continue
			}

			t.Run(name+" before "+stepName, func(t *testing.T) { play(newMover(t, rdb, s), step) })
		}
	}
}

func TestACopyThatItsShardHasLostIsMadeAgain(t *testing.T) {
	t.Parallel()
	m := newMover(t, redistest.StartCluster(t, 3, false).Client(), nil)
	own := m.own(m.id)

	_, err := m.moveOut(t.Context(), m.id)
	m.must(err)
	m.rdb.Del(t.Context(), own.record(), own.pages())

	m.leave()
	m.expect(Done, "ana", "bo")

	if m.rdb.Exists(t.Context(), m.common(m.id).record()).Val() != 0 {
		t.Error("it is still in the common slot")
	}
}
