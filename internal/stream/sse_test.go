package stream

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"herald/internal/notify"
)

// eventSource is a browser's EventSource as far as resuming goes (WHATWG HTML, 9.2.6): an
// event without an id leaves the last event id as it is.
type eventSource struct {
	t           *testing.T
	n           *node
	c           *client
	lastEventID string // what a reconnect sends as Last-Event-ID; "": nothing
}

// connect opens the stream, or reconnects.
func (e *eventSource) connect() {
	e.t.Helper()
	if e.c != nil {
		_ = e.c.conn.Close()
	}
	a := Admission{}
	if e.lastEventID != "" {
		id, err := notify.ParseID(e.lastEventID)
		if err != nil {
			e.t.Fatalf("Last-Event-ID %q: %v", e.lastEventID, err)
		}
		a.Resume, a.Resuming = id, true
	}
	e.c = e.n.open(e.n.streams.OpenEvents, a)
}

// expect reads events and compares the short form of each.
func (e *eventSource) expect(want ...string) {
	e.t.Helper()
	for i, w := range want {
		if got := e.next(); got != w {
			e.t.Fatalf("event %d is %s, want %s", i, got, w)
		}
	}
}

func (e *eventSource) next() string {
	e.t.Helper()
	data := ""
	_ = e.c.conn.SetReadDeadline(time.Now().Add(time.Minute))
	for {
		line, err := e.c.r.ReadString('\n')
		if err != nil {
			return "end"
		}
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		switch name {
		case "id":
			e.lastEventID = value
		case "data":
			data += value
		case "":
			if data != "" {
				return shortForm([]byte(data))
			}
		}
	}
}

func TestAnEventSourceWithoutHistoryMissesNothingWhileItIsAway(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		e := &eventSource{t: t, n: n}
		e.connect()
		e.expect("hello 0")
		n.publishMany(2) // the first ones ever; they may or may not have arrived
		_ = e.c.conn.Close()
		e.connect()
		e.expect("hello 2", "1", "2")
		n.publish()
		e.expect("3")
		e.connect()
		e.expect("hello 3")
	})
}

func TestFramesThatAreNotStoredDoNotMoveAnEventSource(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		e := &eventSource{t: t, n: n}
		e.connect()
		e.expect("hello 0")
		n.announce(notify.Frame{Event: "notification", JSON: `{"type":"notification","ephemeral":true,"ts":1,"message":"now"}`})
		n.announce(notify.Frame{Event: "read", JSON: `{"type":"read","upTo":0,"unread":0,"unseen":0}`})
		e.expect(`"now"`, "read")
		_ = e.c.conn.Close()
		n.publish()
		e.connect()
		e.expect("hello 1", "1")
	})
}

func TestAnEventSourceLearnsOfWhatWasTrimmedOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		e := &eventSource{t: t, n: n}
		e.connect()
		e.expect("hello 0")
		_ = e.c.conn.Close()
		n.publishMany(3)
		n.set(func() { n.entries = n.entries[2:] })
		e.connect()
		e.expect("hello 3", "gap 0 3", "3")
		_ = e.c.conn.Close()
		n.set(func() { n.entries = nil })
		n.publish()
		n.set(func() { n.entries = nil })
		e.connect()
		e.expect("hello 4", "gap 3 0")
		e.connect()
		e.expect("hello 4")
	})
}

// A Redis that has lost everything counts from 0 again.
func TestAnEventSourceThatIsAheadOfAnEmptyLogResumesFromItsStart(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		e := &eventSource{t: t, n: n, lastEventID: "9"}
		e.connect()
		e.expect("hello 0", "gap 9 0")
		_ = e.c.conn.Close()
		n.publish()
		e.connect()
		e.expect("hello 1", "1")
	})
}

func TestEveryFrameThatMovesAnEventSourceHasItsID(t *testing.T) {
	for want, m := range map[string]notify.Frame{
		"event: hello\nid: 0\n":        {Event: "hello"},
		"event: gap\nid: 0\n":          {Event: "gap"},
		"event: notification\nid: 7\n": {Event: "notification", ID: 7},
		"event: notification\ndata":    {Event: "notification"},
		"event: read\ndata":            {Event: "read"},
		"event: bye\ndata":             {Event: "bye"},
	} {
		if got := string(eventStream.Encode(m)); !strings.HasPrefix(got, want) {
			t.Errorf("%q, want %q", got, fmt.Sprint(want, "…"))
		}
	}
}

func TestEveryEventStreamBeginsWithRetryAndPadding(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		seen := map[int]bool{}
		for range 20 {
			c := n.open(n.streams.OpenEvents, Admission{})
			line, _ := c.r.ReadString('\n')
			retry := 0
			if _, err := fmt.Sscanf(line, "retry: %d\n", &retry); err != nil || retry < 1000 || retry >= 5000 {
				t.Fatalf("first line %q", line)
			}
			seen[retry] = true
			if line, _ = c.r.ReadString('\n'); len(line) < 2048 || strings.TrimSpace(line) != ":" {
				t.Fatalf("a comment of %d bytes", len(line))
			}
			if line, _ = c.r.ReadString('\n'); line != "event: hello\n" {
				t.Fatalf("then %q", line)
			}
			_ = c.conn.Close()
		}
		if len(seen) < 2 {
			t.Error("20 streams have the same retry")
		}
	})
}

// 204 stops an EventSource; after 200 it would come back.
func TestASessionThatIsRevokedWhileItConnectsIsAnswered204(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.hub.Revoke(testUser, []string{"handle"})
		c := n.open(n.streams.OpenEvents, Admission{Session: "handle"})
		all, err := io.ReadAll(c.r)
		if want := "HTTP/1.1 204 No Content\r\nCache-Control: no-store\r\nConnection: close\r\n\r\n"; string(all) != want || err != nil {
			t.Errorf("%q, %v", all, err)
		}
	})
}

func TestAnEventSourceWithTooManyConnectionsComesBackLate(t *testing.T) {
	_, retry, _ := strings.Cut(string(eventStream.Goodbye(notify.CloseTooManyConns, 0)), "\nretry: ")
	ms := 0
	if _, err := fmt.Sscan(retry, &ms); err != nil || ms < 30_000 || ms > 60_000 {
		t.Errorf("retry %q", retry)
	}
}

func TestThoseSentBackWaitAsLongAsTheyWereTold(t *testing.T) {
	for least, most := range map[time.Duration]int{0: 5000, time.Second: 5000, 5 * time.Second: 9000, time.Minute: 90_000} {
		for range 100 {
			if ms := RetryMs(least); time.Duration(ms)*time.Millisecond < least || ms < 1000 || ms >= most {
				t.Fatalf("%v: %d ms", least, ms)
			}
		}
	}
}
