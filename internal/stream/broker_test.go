package stream_test

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"herald/hub"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/stream"
	"herald/internal/stream/transport"
	"herald/internal/testing/await"
	"herald/internal/testing/brokertest"
)

// recording is a real inbox that reports the calls of a stream, and stands in for the subscription.
type recording struct {
	*inbox.Boxes
	stream.Bus
	calls chan string // never closed
}

func (r recording) Follow(context.Context, string) error {
	r.calls <- "Follow"
	return nil
}

func (r recording) State(ctx context.Context, userID string) (inbox.State, error) {
	r.calls <- "State"
	return r.Boxes.State(ctx, userID)
}

func (r recording) Apply(_ context.Context, c inbox.Change) (inbox.State, error) {
	switch c.Kind {
	case inbox.ReadUpTo:
		r.calls <- fmt.Sprint("read ", c.UserID, " ", c.Device, " ", c.UpTo)
	case inbox.SeenUpTo:
		r.calls <- fmt.Sprint("seen ", c.UserID, " ", c.UpTo)
	case inbox.MarkEach:
		r.calls <- fmt.Sprint("state ", c.UserID, " ", c.Device, " ", c.Marks.IDs)
	}

	return inbox.State{Moved: true}, nil
}

// fixture has streams, and one client whose user has one notification.
type fixture struct {
	recording
	t    *testing.T
	id   notify.ID
	conn net.Conn
}

func newFixture(t *testing.T) *fixture {
	rdb := brokertest.Client(t, miniredis.RunT(t).Addr())
	b := broker.New(rdb, broker.Options{Budget: brokertest.Patience})

	receipts, _, err := b.Publish(t.Context(), []notify.Draft{brokertest.Draft("ana", "1")}, broker.Idempotency{})
	if err != nil {
		t.Fatal(err)
	}

	return &fixture{recording: recording{b.Boxes(), b.Bus(), make(chan string, 100)}, t: t, id: receipts[0].ID}
}

func (p *fixture) streams() *stream.Streams {
	turn := func(context.Context, string) bool {
		p.calls <- "Turn"
		return false
	}
	s := stream.New(stream.Deps{Hub: hub.New(hub.Options{}), Bus: p.recording, Boxes: p.recording}, stream.Options{Turn: turn})

	p.t.Cleanup(func() {
		s.Hub.Close()
		if err := s.Close(context.Background()); err != nil {
			p.t.Error(err)
		}
	})

	return s
}

// connect opens a WebSocket, and checks the features of its hello.
func (p *fixture) connect(s *stream.Streams, features ...string) {
	p.t.Helper()
	server, client := net.Pipe()
	p.conn = client
	p.t.Cleanup(func() { _ = client.Close() })

	conn := transport.NewBlocking(server, func(v any) { p.t.Error(v) })
	err := s.OpenWebSocket(conn, []byte("\n"), nil, stream.Admission{UserID: "ana", CheckedAt: time.Now()})
	if err != nil {
		p.t.Fatal(err)
	}

	var hello struct {
		Last     notify.ID
		Features []string
	}
	r := bufio.NewReader(client)
	var head struct{ Newline, Opcode, Length byte }
	_ = binary.Read(r, binary.BigEndian, &head) // after an error, Decode fails too
	if head.Length == 126 {
		_, _ = r.Discard(2)
	}
	if err := json.NewDecoder(r).Decode(&hello); err != nil {
		p.t.Fatal(err)
	}
	go func() { _, _ = io.Copy(io.Discard, r) }() // until the client is closed

	if hello.Last != p.id || !slices.Equal(hello.Features, features) {
		p.t.Errorf("hello is %+v, want %d and the features %q", hello, p.id, features)
	}
	p.expect("Follow", "State")
}

func (p *fixture) send(format string, args ...any) {
	p.t.Helper()
	text := fmt.Sprintf(format, args...)
	head := []byte{0x81, 0x80 | byte(len(text)), 0, 0, 0, 0}

	if _, err := p.conn.Write(append(head, text...)); err != nil {
		p.t.Fatal(err)
	}
}

func (p *fixture) expect(calls ...string) {
	p.t.Helper()

	for _, want := range calls {
		await.True(p.t, want, func() bool { return len(p.calls) > 0 })
		if got := <-p.calls; got != want {
			p.t.Fatalf("got the call %q, want %q", got, want)
		}
	}
}

func TestFramesOfAClientReachItsInbox(t *testing.T) {
	p := newFixture(t)
	p.connect(p.streams(), "ack.after", "ack.hidden", "live", "live.append")

	p.send(`{"type":"ack","upTo":%d}`, p.id)
	p.expect("Turn")
	await.True(t, "the ack", func() bool {
		acknowledged, _ := p.Acknowledged(t.Context(), "ana", p.id)
		return acknowledged
	})

	device := inbox.Device("")

	p.send(`{"type":"read","upTo":3}`)
	p.expect("Turn", "read ana "+device+" 3")

	p.send(`{"type":"seen","upTo":4}`)
	p.expect("Turn", "seen ana 4")

	p.send(`{"type":"state","id":5,"read":false}`)
	p.expect("Turn", "state ana "+device+" [5]")
}
