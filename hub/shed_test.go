package hub

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/notify"
)

func TestShedClosesTheOldestSocketsAtAnEvenRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := New(Options{Ping: time.Hour, CloseWithin: time.Hour})
		defer h.Close()

		w := &timedFraming{answers: true}
		sockets := make([]*Socket, 10)
		for i := range sockets {
			sockets[i] = h.NewSocket(fmt.Sprint("u", i), "", w, newPipe())
			if err := h.Join(sockets[i], time.Now()); err != nil {
				t.Fatal(err)
			}

			time.Sleep(time.Second)
		}

		began := time.Now()
		if n := h.Shed(t.Context(), 4, 4*time.Second, func() bool { return true }); n != 4 {
			t.Errorf("%d of 4 were closed", n)
		}
		for i, at := range w.said {
			if at.Sub(began) != time.Duration(i)*time.Second || w.retries[i] < 1000 {
				t.Errorf("goodbye %d came after %v, with a delay of %d ms", i, at.Sub(began), w.retries[i])
			}
		}

		// The first four are still closing.
		if n := h.Shed(t.Context(), 100, time.Second, func() bool { return len(w.said) < 6 }); n != 2 {
			t.Errorf("%d were closed, although Shed was stopped after 2", n)
		}

		for i, s := range sockets {
			if closed := s.View().Code == notify.CloseDraining; closed != (i < 6) {
				t.Errorf("socket %d is closed: %t", i, closed)
			}
		}
		if h.Draining() {
			t.Error("the hub rejects new sockets")
		}
	})
}
