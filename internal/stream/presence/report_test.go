package presence

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
)

// reported are the changes that the nodes of a test have reported, each once.
type reported struct {
	mu   sync.Mutex
	list []string // guarded by mu
	fail bool     // guarded by mu: the next report fails
}

func (r *reported) Report(_ context.Context, userID string, online bool, n int) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fail {
		r.fail = false
		return errors.New("not now")
	}
	if text := fmt.Sprint(userID, " ", online, " ", n); !slices.Contains(r.list, text) {
		r.list = append(r.list, text)
	}
	return nil
}

func (r *reported) await(t *testing.T, want ...string) {
	t.Helper()
	await.True(t, fmt.Sprintf("reports %q", want), func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return len(r.list) >= len(want)
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.list, want) {
		t.Errorf("reported %q, want %q", r.list, want)
	}
}

func TestReportsWhoComesAndGoes(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		r, g := &reported{fail: true}, newGroup()
		o := Options{Report: r.Report, Settle: 20 * time.Millisecond}
		a, b := start(t, rdb, g, "a", o), start(t, rdb, g, "b", o)
		a.set("42", 1)
		r.await(t, "42 true 1")
		b.await(t, "42", Presence{1, 1})
		b.set("42", 1) // on another node too
		a.await(t, "42", Presence{2, 2})
		a.set("42", 0)
		b.set("7", 1)
		r.await(t, "42 true 1", "7 true 1")
		b.await(t, "42", Presence{1, 1})
		b.set("42", 0)
		r.await(t, "42 true 1", "7 true 1", "42 false 2")
	})
}

// A node leaves before it has reported that its user is gone. Another node does it.
func TestAnotherNodeReportsWhatIsLeft(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		r, g := &reported{}, newGroup()
		a := start(t, rdb, g, "a", Options{Report: r.Report, Settle: time.Hour})
		b := start(t, rdb, g, "b", Options{Report: r.Report, Settle: 20 * time.Millisecond})
		if err := rdb.Set(t.Context(), a.reportedKey("42"), 1, 0).Err(); err != nil { // online
			t.Fatal(err)
		}
		a.set("42", 1)
		b.await(t, "42", Presence{1, 1})
		a.set("42", 0)
		b.await(t, "42", Presence{})
		a.stop()
		g.mu.Lock()
		g.names["a"] = true
		g.mu.Unlock()
		r.await(t, "42 false 2")
	})
}

// A node dies after it has passed on "online", and before it has noted that.
func TestAReportThatWasNotNotedDoesNotCostTheNext(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		r, g := &reported{}, newGroup()
		a := start(t, rdb, g, "a", Options{Settle: time.Hour, Report: func(ctx context.Context, userID string, online bool, n int) error {
			return errors.Join(r.Report(ctx, userID, online, n), errors.New("the node dies"))
		}})
		b := start(t, rdb, g, "b", Options{Report: r.Report, Settle: time.Hour})
		a.set("42", 1)
		b.await(t, "42", Presence{1, 1})
		_ = a.reportUser(t.Context(), "42")
		a.set("42", 0)
		b.await(t, "42", Presence{})
		if err := b.cleanUp(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
		if !b.reports.has("42") || !rdb.SIsMember(t.Context(), b.usersKey("b"), "42").Val() {
			t.Error("a user who left just before the node died is not taken over")
		}
		if err := b.reportUser(t.Context(), "42"); err != nil {
			t.Fatal(err)
		}
		r.await(t, "42 true 1", "42 false 2")
	})
}
