package sendcontrol

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
	"herald/limiter"
)

func TestDiscardCoversExactlyItsSelection(t *testing.T) {
	fields := map[string]string{}
	for _, d := range []Discard{
		{Workspace: "acme", Kind: "assigned", Since: 10},
		{Workspace: "beta", AllKinds: true},
		{AllWorkspaces: true, Kind: "security"},
		{},
	} {
		fields[d.field()] = "20"
	}
	state := parseState(fields)

	for _, row := range []struct {
		workspace, kind string
		published       int64
		locked, want    bool
	}{
		{"acme", "assigned", 10, false, true},
		{"acme", "assigned", 19, true, true},
		{"acme", "assigned", 9, false, false},
		{"acme", "assigned", 20, false, false},
		{"acme", "assigned.more", 15, false, false},
		{"acme", "", 15, false, false},
		{"", "assigned", 15, false, false},
		{"", "", 15, false, true},
		{"beta", "mention", 1, false, true},
		{"beta", "billing", 1, true, false},
		{"gamma", "security", 1, true, true},
	} {
		if got := state.Discards(notify.Labels{Workspace: row.workspace, Kind: row.kind}, row.published, row.locked); got != row.want {
			t.Errorf("%+v: %t", row, got)
		}
	}
}

func TestOnlyAnOldDiscardMakesRoom(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	s := New(rdb, redisx.Keyspace{}, time.Minute, nil)

	of := func(i int) Discard { return Discard{Workspace: fmt.Sprint(i)} }

	fields := map[string]any{of(0).field(): time.Now().Add(-MinKept - time.Hour).UnixMilli()}
	for i := 1; i < MaxDiscards; i++ {
		fields[of(i).field()] = time.Now().UnixMilli()
	}
	rdb.HSet(t.Context(), s.key, fields)

	for _, row := range []struct {
		discard Discard
		want    error
	}{{of(-1), nil}, {of(-2), ErrTooMany}, {of(5), nil}} {
		if _, err := s.Discard(t.Context(), row.discard); !errors.Is(err, row.want) {
			t.Errorf("%+v: %v, want %v", row.discard, err, row.want)
		}
	}
}

func TestNodeSendsNothingUntilItHasReadThePause(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	known := New(server.Client(), redisx.Keyspace{}, time.Minute, nil)
	unknown := New(server.Client(), redisx.Keyspace{}, time.Second, nil)

	if known.MustHold() {
		t.Fatal("nothing is paused")
	}

	server.Kill()
	if _, err := known.Refresh(t.Context()); err == nil || known.MustHold() || !unknown.MustHold() {
		t.Errorf("without Redis: %v, and they hold: %t and %t", err, known.MustHold(), unknown.MustHold())
	}
}

func TestANodeThatWasNotToldObeysThePause(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	told := New(rdb, redisx.Keyspace{}, time.Minute, nil)
	other := New(rdb, redisx.Keyspace{}, time.Minute, nil)

	if other.MustHold() {
		t.Fatal("nothing is paused")
	}

	if err := told.SetPaused(t.Context(), true); err != nil {
		t.Fatal(err)
	}

	other.checked.Store(new(time.Now().Add(-2 * time.Second)))
	if !other.MustHold() {
		t.Error("it sends two seconds after the pause")
	}
}

func TestANodeThatWasNotToldLearnsOfEachResume(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	told := New(rdb, redisx.Keyspace{}, time.Minute, nil)
	other := New(rdb, redisx.Keyspace{}, time.Minute, nil)

	resumes := 0
	other.OnResume = func() { resumes++ }

	expect := func(after string, changeErr error, want int) {
		t.Helper()

		_, err := other.Refresh(t.Context())
		if changeErr != nil || err != nil || resumes != want {
			t.Errorf("after %s: %d resumes, want %d; %v, %v", after, resumes, want, changeErr, err)
		}
	}

	expect("a resume before its start", told.SetPaused(t.Context(), false), 0)
	expect("a resume without a pause", told.SetPaused(t.Context(), false), 1)
	expect("no change", nil, 1)

	_, err := told.Discard(t.Context(), Discard{})
	expect("a discard", err, 1)
	expect("a pause", told.SetPaused(t.Context(), true), 1)
	expect("its end", told.SetPaused(t.Context(), false), 2)
}

func TestFloodLimitCountsEachEmailOnce(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	limit := NewFloodLimit(server.Client(), redisx.Keyspace{}, time.Minute, limiter.Limit{N: 2, Per: time.Hour})

	acme := func(id notify.ID) MessageKey { return MessageKeyOf(via.Spec{}, delivery.Source{Workspace: "acme"}, id) }
	expect := func(when string, e MessageKey, want bool) {
		t.Helper()

		if got, err := limit.Count(t.Context(), "ana", e); got != want || err != nil {
			t.Errorf("%s: %t, %v", when, got, err)
		}
	}

	expect("the first", acme(1), true)
	expect("the second", acme(2), true)
	expect("its retry", acme(2), true)
	expect("the third", acme(3), false)
	expect("another flow", MessageKeyOf(via.Spec{}, delivery.Source{}, 4), true)

	limit.Refund(t.Context(), "ana", acme(2))
	expect("after a refund", acme(3), true)

	clock.Set(59 * time.Minute)
	expect("within the hour", acme(5), false)
	clock.Set(61 * time.Minute)
	expect("after it", acme(5), true)
}

func TestACopyIsPublishedWithItsBroadcast(t *testing.T) {
	const head = `{"type":"notification","id":30,"prev":0,"ts":30,`

	if got := PublishedAt(head + `"sentAt":10,"message":{"sentAt":5}}`); got != 10 {
		t.Errorf("a copy: %d", got)
	}
	if got := PublishedAt(head + `"message":{"sentAt":5}}`); got != 30 {
		t.Errorf("a direct notification: %d", got)
	}
}

func TestASetbackPausesOnlyOnce(t *testing.T) {
	t.Parallel()
	s, ctx := New(redistest.Start(t).Client(), redisx.Keyspace{}, time.Minute, nil), t.Context()

	for _, step := range []struct {
		name             string
		do               func() error
		paused, wentBack bool
	}{
		{"a setback", func() error { return s.PauseAfterSetback(ctx, "0", 7) }, true, true},
		{"the operator's pause", func() error { return s.SetPaused(ctx, true) }, true, true},
		{"a resume", func() error { return s.SetPaused(ctx, false) }, false, false},
		{"another shard's setback", func() error { return s.PauseAfterSetback(ctx, "1", 7) }, true, true},
		{"a resume", func() error { return s.SetPaused(ctx, false) }, false, false},
		{"the first setback again", func() error { return s.PauseAfterSetback(ctx, "0", 7) }, false, false},
		{"the operator's pause", func() error { return s.SetPaused(ctx, true) }, true, false},
		{"a new setback", func() error { return s.PauseAfterSetback(ctx, "0", 8) }, true, true},
	} {
		err := step.do()
		if err != nil {
			t.Fatal(err)
		}

		state, err := s.Refresh(ctx)
		if err != nil || state.Paused != step.paused || state.WentBack != step.wentBack || s.MustHoldWebhooks() != step.wentBack {
			t.Errorf("after %s: %+v, %v", step.name, state, err)
		}
	}
}

type failedCheck struct{}

func (failedCheck) Checked() bool { return false }
func (failedCheck) Overdue() bool { return true }

func TestNodeSendsNothingUntilItHasCheckedForASetback(t *testing.T) {
	t.Parallel()
	s := New(redistest.Start(t).Client(), redisx.Keyspace{}, time.Minute, nil)
	s.Setbacks = failedCheck{}

	if !s.MustHold() || !s.MustHoldWebhooks() || s.Problem() == "" {
		t.Errorf("it holds messages: %t, webhooks: %t, and says %q", s.MustHold(), s.MustHoldWebhooks(), s.Problem())
	}
}
