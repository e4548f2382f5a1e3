package login

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"herald/auth"
	"herald/internal/testing/redistest"
)

func TestAFailingAppGetsNoOutdatedCookie(t *testing.T) {
	t.Parallel()
	c := newChecker(t, redistest.Start(t), startApp(t, "userId", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Set-Cookie", "refresh=; Max-Age=0")
		w.WriteHeader(http.StatusInternalServerError)
	}))
	expect := func(v Visit, want error) {
		t.Helper()
		if _, err := c.Recheck(t.Context(), "ana", v); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", v, err, want)
		}
	}
	expect("a=1; refresh=1", auth.ErrReplaced)
	expect("a=1", ErrUnavailable)
	failFor(c, longestOutage+time.Minute, time.Now())
	expect("a=1", auth.ErrReplaced)
}

func TestAFailureLongAgoIsNoOutage(t *testing.T) {
	t.Parallel()
	c := newChecker(t, redistest.Start(t), startApp(t, "userId", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusInternalServerError)
	}))
	failFor(c, 0, time.Now().Add(-time.Hour))
	for range 2 { // the second follows a new failure
		if _, err := c.Recheck(t.Context(), "ana", "a=1"); !errors.Is(err, ErrUnavailable) {
			t.Errorf("the connection is closed: %v", err)
		}
	}
}

func failFor(c *Checker, length time.Duration, until time.Time) {
	c.outage.note(false, until)
	for at := until.Add(-length); !at.After(until); at = at.Add(10 * time.Second) {
		c.outage.note(true, at)
	}
}
