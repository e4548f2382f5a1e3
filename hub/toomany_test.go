package hub

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/notify"
)

// With as many sockets as a user may have, all of clients that are gone without a word, the
// user still gets in.
func TestHalfOpenSocketsLockNobodyOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := New(Options{Ping: 25 * time.Second})
		defer h.Close()
		var gone []*pipe
		for range 20 {
			_, p := connect(t, h, "a", 0)
			gone = append(gone, p)
		}
		time.Sleep(20 * time.Second)
		s, p := connect(t, h, "a", 0)
		if n := h.Connections("a"); n != 20 {
			t.Errorf("%d connections, want 20", n)
		}
		h.Deliver("a", stored(1, 0))
		expect(t, p, "hello", "1")
		time.Sleep(3 * time.Second) // no answer to the goodbye comes
		closed := 0
		for _, p := range gone {
			if p.isClosed() {
				closed++
				expect(t, p, "hello", "bye 4004 false")
			}
		}
		if closed != 1 || s.Ended() {
			t.Errorf("%d of the old sockets are closed, want 1", closed)
		}
	})
}

func TestOneConnectionTooManyClosesTheLeastRecentlyHeard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := New(Options{MaxPerUser: 3, Ping: time.Hour})
		defer h.Close()
		events := &lineFraming{} // a peer that never says anything
		var sockets []*Socket
		open := func(f Framing) *pipe {
			p := newPipe()
			s := h.NewSocket("a", "", f, p)
			if err := h.Join(s, time.Now()); err != nil {
				t.Fatal(err)
			}
			sockets = append(sockets, s)
			time.Sleep(time.Second)
			return p
		}
		first, second, stream := open(line), open(line), open(events)
		sockets[0].Heard()
		time.Sleep(time.Second)
		open(line) // second is the one that was silent longest
		if got := second.lines(); len(got) != 1 || got[0] != "bye 4004 false" {
			t.Errorf("the silent one got %q", got)
		}
		time.Sleep(maxHeartbeat) // the event stream takes its heartbeat, so it is alive
		open(line)
		if got := first.lines(); len(got) != 1 || got[0] != "bye 4004 false" {
			t.Errorf("the next silent one got %q", got)
		}
		if stream.isClosed() {
			t.Error("the event stream is closed")
		}
	})
}

// What a replaced socket no longer gets, the others do.
func TestAReplacedSocketGetsNothingMore(t *testing.T) {
	h := newHub(t, Options{MaxPerUser: 1})
	_, old := connect(t, h, "a", 0)
	_, p := connect(t, h, "a", 0)
	h.Deliver("a", stored(1, 0))
	expect(t, old, "hello", "bye 4004 false")
	expect(t, p, "hello", "1")
}

func TestConcurrentJoinsOfOneUserKeepTheCap(t *testing.T) {
	const most, joins = 3, 16
	for range 200 {
		h := New(Options{MaxPerUser: most})
		var wg sync.WaitGroup
		begin := make(chan struct{})
		pipes := make([]*pipe, joins)
		over := make([]int, joins)
		for i := range joins {
			pipes[i] = newPipe()
			s := h.NewSocket("a", "", line, pipes[i])
			wg.Go(func() {
				<-begin
				if err := h.Join(s, time.Time{}); err != nil {
					t.Error(err)
				}
				over[i] = h.Connections("a")
			})
		}
		close(begin)
		wg.Wait()
		closed := 0
		for i, p := range pipes {
			if len(p.lines()) > 0 {
				closed++
			}
			if over[i] > most {
				t.Errorf("%d connections, want at most %d", over[i], most)
			}
		}
		if n := h.Connections("a"); n != most || closed != joins-most {
			t.Errorf("%d connections are left, want %d; %d were closed, want %d", n, most, closed, joins-most)
		}
		h.Close()
	}
}

// A full node refuses a user before it closes another connection of this user.
func TestAFullNodeReplacesNothing(t *testing.T) {
	h := newHub(t, Options{MaxPerUser: 1, MaxSockets: 1})
	_, p := connect(t, h, "a", 0)
	if err := h.Join(h.NewSocket("a", "", line, newPipe()), time.Time{}); err != ErrFull {
		t.Errorf("got %v, want %v", err, ErrFull)
	}
	h.Deliver("a", stored(1, 0))
	expect(t, p, "hello", "1")
}

// A socket that is being revoked does not count.
func TestARevokedSocketDoesNotCount(t *testing.T) {
	h := newHub(t, Options{MaxPerUser: 2})
	_, p := connect(t, h, "a", 0)
	if err := h.Join(h.NewSocket("a", "s", line, newPipe()), time.Time{}); err != nil {
		t.Fatal(err)
	}
	h.Revoke("a", []string{"s"})
	connect(t, h, "a", 0)
	h.Deliver("a", notify.Frame{Event: "notification", JSON: "x"})
	expect(t, p, "hello", "x")
}
