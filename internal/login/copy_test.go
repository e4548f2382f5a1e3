package login

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"herald/auth"
	"herald/internal/testing/redistest"
)

func TestAppIsAskedAfreshAfterItRejectsACopy(t *testing.T) {
	t.Parallel()

	for _, inMemory := range []bool{false, true} {
		var admitted atomic.Value // the only cookie that the app accepts

		c := newChecker(t, redistest.Start(t), startApp(t, "userId", func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Cookie") != admitted.Load() {
				w.WriteHeader(http.StatusUnauthorized)
				return
			}

			fmt.Fprint(w, `{"userId":"ana"}`)
		}))
		if inMemory {
			c.memory = newMemoryCache(c.o.TTL)
		}

		logouts := 0
		c.LoggedOut = func(context.Context, Visit, Caller) { logouts++ }
		browser := Caller{Address: "127.0.0.1"}

		admitted.Store("app=new")

		principal, err := c.Lookup(t.Context(), "app=new", browser)
		if err != nil {
			t.Fatal(err)
		}

		admitted.Store("")

		_, err = c.Recheck(t.Context(), "ana", c.Keep("app=old", principal))
		if !errors.Is(err, auth.ErrReplaced) || !errors.Is(err, auth.ErrNoLogin) || logouts != 0 {
			t.Errorf("in memory %t: the copy got %v, and caused %d logouts", inMemory, err, logouts)
		}

		admitted.Store("app=old")

		_, err = c.Lookup(t.Context(), "app=old", browser)
		if err != nil {
			t.Errorf("in memory %t: a cookie that the app admits got %v", inMemory, err)
		}

		_, err = c.Lookup(t.Context(), "app=new", browser)
		if !errors.Is(err, auth.ErrNoLogin) || logouts != 1 {
			t.Errorf("in memory %t: a cookie that the app rejects got %v, and caused %d logouts", inMemory, err, logouts)
		}
	}
}
