package outbox

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

var errSlowDown = errors.New("status 429")

func TestAPauseStopsAllUsersOnAllNodes(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		r := receiver{answer: func(Item) Outcome { return Pause(errSlowDown, time.Hour) }}
		o := Options{Budget: patience, Lease: patience}
		first, second := New(rdb, "test", r.Send, o), New(rdb, "test", r.Send, o)
		stop := run(t, first)
		add(t, first, "a", "1")
		await.True(t, "the pause", func() bool { return first.Stats().Retried == 1 })
		for _, user := range numbers(20) {
			add(t, first, user, "1")
		}
		stop()
		stop = run(t, second)
		await.True(t, "the second node to learn of it", func() bool { return second.Pause() > 50*time.Minute })
		stop()
		if got := r.attempts(); len(got) != 1 {
			t.Errorf("%d attempts", len(got))
		}
	})
}

func TestResumeEndsAPauseAndTheWaitOfItsItem(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		var r receiver
		r.answer = func(Item) Outcome {
			if len(r.each) == 1 {
				return Pause(errSlowDown, time.Hour)
			}
			return Done
		}

		b := New(rdb, "test", r.Send, Options{Budget: patience, Lease: patience})
		lane := b.Lane("2", b.send, nil)
		run(t, b)
		run(t, lane)

		add(t, lane, "a", "1")
		await.True(t, "the pause", func() bool { return b.Pause() > 0 })
		add(t, b, "b", "1")

		b.Resume()
		await.True(t, "both items", func() bool { return len(r.list("a")) == 1 && len(r.list("b")) == 1 })
	})
}

func TestAPauseUsesUpNoAttempts(t *testing.T) {
	t.Parallel()
	var r receiver
	r.answer = func(Item) Outcome {
		if len(r.each) <= 3 {
			return Pause(errSlowDown, time.Millisecond)
		}
		return Done
	}
	b := New(client(t, redistest.Start(t).Addr), "test", r.Send, Options{Budget: patience, Lease: patience, Backoff: time.Hour})
	run(t, b)
	add(t, b, "a", "1", "2")
	await.True(t, "both items", func() bool { return len(r.list("a")) == 2 })
	if !slices.Equal(r.list("a"), []string{"1", "2"}) || slices.ContainsFunc(r.attempts(), func(it Item) bool { return it.Attempts > 0 }) {
		t.Errorf("%+v", r.attempts())
	}
}

func TestWhatGetsTooOldInAPauseIsReported(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		given := make(chan Item, 10)
		b := New(rdb, "test", nil, Options{Budget: patience, MaxAge: time.Millisecond, OnGiveUp: func(it Item, _ error) { given <- it }})
		b.throttle.extend(time.Hour, 0)
		add(t, b, "a|1", "old")
		run(t, b)
		await.True(t, "the report", func() bool { return len(given) > 0 })
		if it := <-given; it.UserID != "a|1" || it.ID != "old" || b.Stats().GivenUp != 1 {
			t.Errorf("%+v, %+v", it, b.Stats())
		}
	})
}

func TestPausedNodeReportsItemsThatGetTooOld(t *testing.T) {
	t.Parallel()

	reasons := make(chan error, 1)
	o := Options{Paused: true, Budget: patience, MaxAge: time.Millisecond, OnGiveUp: func(_ Item, reason error) { reasons <- reason }}
	b := New(client(t, redistest.Start(t).Addr), "test", nil, o)
	add(t, b, "a", "old")
	run(t, b)

	await.True(t, "the report", func() bool { return len(reasons) > 0 })
	if reason := <-reasons; reason != errSendingPaused {
		t.Errorf("given up with %v", reason)
	}
}
