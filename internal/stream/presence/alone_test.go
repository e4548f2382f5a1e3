package presence

import (
	"fmt"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
)

func TestOneNodeCountsAndReportsTheSameAlone(t *testing.T) {
	for _, alone := range []bool{false, true} {
		t.Run(fmt.Sprint("alone=", alone), func(t *testing.T) {
			rdb := client(t, miniredis.RunT(t).Addr())
			r, g := &reported{}, newGroup()
			o := Options{Alone: alone, Report: r.Report, Settle: 20 * time.Millisecond}
			a := start(t, rdb, g, "a", o)

			for _, step := range []struct {
				connections int
				want        Presence
				reports     []string
			}{
				{1, Presence{1, 1}, []string{"42 true 1"}},
				{2, Presence{2, 1}, []string{"42 true 1"}},
				{0, Presence{}, []string{"42 true 1", "42 false 2"}},
				{1, Presence{1, 1}, []string{"42 true 1", "42 false 2", "42 true 3"}},
			} {
				a.set("42", step.connections)
				a.await(t, "42", step.want)
				r.await(t, step.reports...)
			}
			if alone && rdb.Exists(t.Context(), a.presenceKey("42")).Val() != 0 {
				t.Error("the count was written")
			}

			// The node ends with the user connected, and the next node reports that the user is gone.
			a.stop()
			g.mu.Lock()
			g.names["a"] = true
			g.mu.Unlock()

			start(t, rdb, g, "b", o).await(t, "42", Presence{})
			r.await(t, "42 true 1", "42 false 2", "42 true 3", "42 false 4")
		})
	}
}
