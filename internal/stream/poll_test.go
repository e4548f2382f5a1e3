package stream

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/notify"
)

// polled is the answer to a poll.
type polled struct {
	status int
	frames []string // short forms
	last   notify.ID
	hello  string // short form; "" without one
}

// poll makes one request of testUser and reads the answer.
func (n *node) poll(a Admission, wait time.Duration) polled {
	n.t.Helper()
	return n.startPoll(a, wait)()
}

// startPoll returns when the poll waits, with a function that reads its answer.
func (n *node) startPoll(a Admission, wait time.Duration) (answer func() polled) {
	n.t.Helper()
	a.UserID, a.CheckedAt = testUser, time.Now()
	conn, end := newPipe()
	n.t.Cleanup(func() { _ = end.Close() })
	if err := n.streams.AnswerPoll(conn, "X-Extra: 1\r\n", nil, a, wait); err != nil {
		n.t.Fatal(err)
	}
	synctest.Wait()
	return func() polled { return readPolled(n.t, end) }
}

func readPolled(t *testing.T, r io.Reader) (p polled) {
	t.Helper()
	c := &client{t: t}
	c.readFrom(r)
	resp, err := http.ReadResponse(c.r, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil || !resp.Close || resp.Header.Get("X-Extra") != "1" {
		t.Errorf("%+v, %v", resp, err)
	}
	if p.status = resp.StatusCode; p.status != 200 {
		return p
	}
	var answer struct {
		Frames []json.RawMessage
		Last   notify.ID
		Hello  json.RawMessage
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		t.Fatalf("%v: %s", err, body)
	}
	for _, f := range answer.Frames {
		p.frames = append(p.frames, shortForm(f))
	}
	if p.last = answer.Last; answer.Hello != nil {
		p.hello = shortForm(answer.Hello)
	}
	return p
}

func (p polled) check(t *testing.T, last notify.ID, frames ...string) {
	t.Helper()
	if p.status != 200 || p.last != last || !slices.Equal(p.frames, frames) {
		t.Errorf("got %+v, want %v and last %d", p, frames, last)
	}
}

func TestAPollWaitsForTheNextNotification(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		answer := n.startPoll(Admission{}, MaxPoll)
		time.Sleep(20 * time.Second)
		n.publish()
		n.publish() // in the next answer
		p := answer()
		if p.check(t, 1, "1"); p.hello != "hello 0" {
			t.Errorf("got %+v", p)
		}
		n.poll(Admission{Resume: p.last, Resuming: true}, MaxPoll).check(t, 2, "2")
	})
}

func TestAPollGetsABurstInOneAnswer(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		answer := n.startPoll(Admission{}, MaxPoll)
		for id := range notify.ID(3) {
			n.cork.Deliver(testUser, notify.Frame{Event: "notification", ID: id + 1, Prev: id, JSON: fmt.Sprintf(`{"type":"notification","message":%d}`, id+1)})
		}
		n.cork.Uncork()
		answer().check(t, 3, "1", "2", "3")
	})
}

func TestAPollIsAnswered204AfterItsTime(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		start := time.Now()
		if p := n.poll(Admission{}, MaxPoll); p.status != 204 {
			t.Errorf("got %+v", p)
		}
		if took := time.Since(start); took < MaxPoll || took > MaxPoll+time.Second {
			t.Errorf("answered after %v", took)
		}
		synctest.Wait()
		if sockets, _ := n.hub.Count(); sockets != 0 {
			t.Errorf("%d sockets are left", sockets)
		}
	})
}

func TestAPollThatDoesNotWaitIsAnsweredAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		start := time.Now()
		n.poll(Admission{}, 0).check(t, 0)
		n.publishMany(2)
		n.poll(Admission{}, 0).check(t, 2)
		n.poll(Admission{Resume: 1, Resuming: true}, 0).check(t, 2, "2")
		if took := time.Since(start); took != 0 {
			t.Errorf("answered after %v", took)
		}
	})
}

// Polls one after the other are one stream: a page of the log each, then live.
func TestPollsResumeWithEveryNotificationOnceAndInOrder(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.publishMany(1201) // three pages
		n.set(func() { n.entries = n.entries[1:] })
		var got []string
		for last, answers := notify.ID(0), 0; len(got) < 1203; answers++ {
			if answers == 1 {
				n.onRead = n.publish // after the log was read, before the answer
			}
			p := n.poll(Admission{Resume: last, Resuming: true}, MaxPoll)
			if p.status != 200 || len(p.frames) == 0 || answers > 10 {
				t.Fatalf("after %d frames: %+v", len(got), p)
			}
			last, got = p.last, append(got, p.frames...)
			if last == 1202 {
				n.publish()
			}
		}
		if got[0] != "gap 0 2" {
			t.Errorf("began with %s", got[0])
		}
		for i, frame := range got[1:] {
			if frame != fmt.Sprint(i+2) {
				t.Fatalf("frame %d is %s", i+1, frame)
			}
		}
	})
}

func TestAPollSaysGoodbyeInItsFrames(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.sessions["handle"] = time.Now().Add(time.Hour)
		answer := n.startPoll(Admission{Session: "handle"}, MaxPoll)
		n.hub.Revoke(testUser, []string{"handle"})
		answer().check(t, 0, "bye 4002")
		if p := n.poll(Admission{Session: "handle"}, MaxPoll); p.hello != "" || !slices.Equal(p.frames, []string{"bye 4002"}) {
			t.Errorf("a join after the revocation: %+v", p)
		}
		n.set(func() { n.down = true })
		if p := n.poll(Admission{}, MaxPoll); p.status != 503 {
			t.Errorf("without Redis: %+v", p)
		}
	})
}

// A client that reads slowly gets the whole answer.
func TestALongAnswerToAPollIsComplete(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		answer := n.startPoll(Admission{}, MaxPoll)
		long := `"` + fmt.Sprintf("%0*d", 3*pipeBuffer, 7) + `"`
		n.announce(notify.Frame{Event: "notification", ID: 1, JSON: `{"type":"notification","message":` + long + `}`})
		time.Sleep(time.Second)
		answer().check(t, 1, long)
	})
}

// A client that takes no more of its answer is cut off after EventsTimeout, not when the poll's
// own time is over.
func TestAPollThatIsNotReadEnds(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		conn, end := newPipe()
		defer end.Close()
		if err := n.streams.AnswerPoll(conn, "", nil, Admission{UserID: testUser, CheckedAt: time.Now()}, MaxPoll); err != nil {
			t.Fatal(err)
		}
		closed := func() bool {
			synctest.Wait()
			conn.mu.Lock()
			defer conn.mu.Unlock()
			return conn.closed
		}
		time.Sleep(MaxPoll - time.Second)
		n.announce(notify.Frame{Event: "notification", ID: 1, JSON: fmt.Sprintf(`"%0*d"`, 3*pipeBuffer, 7)})
		if time.Sleep(EventsTimeout - 2*time.Second); closed() {
			t.Error("closed before the client's time was over")
		}
		if time.Sleep(4 * time.Second); !closed() {
			t.Error("open for a client that does not read")
		}
	})
}
