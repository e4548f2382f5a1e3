package hub

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/notify"
)

// timedFraming records when each goodbye was said, and its delay.
type timedFraming struct {
	lineFraming
	said    []time.Time
	retries []int // ms
}

func (w *timedFraming) Goodbye(code notify.CloseCode, retry int) []byte {
	w.said, w.retries = append(w.said, time.Now()), append(w.retries, retry)
	return w.lineFraming.Goodbye(code, retry)
}

// drainedClient leaves when its connection is closed. A polite one leaves at the goodbye.
type drainedClient struct {
	*pipe
	polite bool
	leave  func() // called with the socket's lock held
}

func (c *drainedClient) Write(p []byte) (int, error) {
	if c.polite && bytes.HasPrefix(p, []byte("bye")) {
		c.leave()
	}
	return c.pipe.Write(p)
}

func (c *drainedClient) Close() {
	c.pipe.Close()
	c.leave()
}

// Of the clients, some answer the goodbye, some never do, and some take no byte. None of
// them delays the others or the end.
func TestADrainSendsTheClientsAwayAtAnEvenRate(t *testing.T) {
	for _, within := range []time.Duration{2 * time.Second, 20 * time.Second, 5 * time.Minute} {
		t.Run(within.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { testDrain(t, within) })
		})
	}
}

func testDrain(t *testing.T, within time.Duration) {
	const clients = 3000
	h := New(Options{Ping: time.Hour}) // silent clients are not dead
	defer h.Close()
	w := &timedFraming{lineFraming: lineFraming{answers: true}}
	all := make([]*drainedClient, clients)
	var leaving sync.WaitGroup
	defer leaving.Wait()
	for i := range all {
		c := &drainedClient{pipe: newPipe(), polite: i%3 == 0}
		s := h.NewSocket(fmt.Sprint("u", i), "", w, c)
		c.leave = func() { leaving.Go(func() { h.Leave(s) }) }
		if err := h.Join(s, time.Now()); err != nil {
			t.Fatal(err)
		}
		if i%3 == 2 {
			c.room = 0
		}
		all[i] = c
	}
	began := time.Now()
	h.Drain(context.Background(), within)
	if took := time.Since(began); took > within {
		t.Errorf("it took %v", took)
	}
	if len(w.said) != clients {
		t.Fatalf("%d goodbyes for %d clients", len(w.said), clients)
	}
	var slots [10]int // of a tenth of the time
	for _, at := range w.said {
		slots[at.Sub(began)*10/within]++
	}
	if most := slices.Max(slots[:]); most > clients/10*3/2 {
		t.Errorf("%d of %d clients were sent away in a tenth of the time: %v", most, clients, slots)
	}
	if least, most := slices.Min(w.retries), slices.Max(w.retries); least < 1000 || most > 2000 || least == most {
		t.Errorf("clients return after %d to %d ms", least, most)
	}
	for i, c := range all {
		if !c.isClosed() {
			t.Fatalf("client %d is still connected", i)
		}
	}
	if err := h.Join(h.NewSocket("a", "", line, newPipe()), time.Now()); !errors.Is(err, ErrDraining) {
		t.Errorf("join while draining: %v", err)
	}
}

func TestADrainEndsWithItsLastClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := New(Options{})
		defer h.Close()
		for i := range 3 {
			s, _ := connect(t, h, fmt.Sprint("u", i), 0)
			time.AfterFunc(time.Second, func() { h.Leave(s) })
		}
		began := time.Now()
		h.Drain(context.Background(), time.Minute)
		if took := time.Since(began); took != time.Second {
			t.Errorf("the last client left after a second, the drain took %v", took)
		}
	})
}

// With no time at all, each client still gets its goodbye.
func TestADrainWithoutTimeSaysGoodbye(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := New(Options{})
		defer h.Close()
		_, p := connect(t, h, "42", 0)
		h.Drain(context.Background(), 0)
		expect(t, p, "hello", "bye 4101 true")
		if !p.isClosed() {
			t.Error("the client is still connected")
		}
	})
}
