package pubsub

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/testing/redistest"
)

// TestIdle: Idle is called after what was delivered, and does not wait for
// something further to come.
func TestIdle(t *testing.T) {
	t.Run("miniredis", func(t *testing.T) { testIdle(t, client(t, miniredis.RunT(t).Addr())) })
	t.Run("redis", func(t *testing.T) { testIdle(t, client(t, redistest.Start(t).Addr)) })
}

func testIdle(t *testing.T, rdb *redis.Client) {
	const messages, size = 5000, 1000
	events := make(chan string, 100*messages)
	subscribed := make(chan struct{}, 1)
	listen(t, newBus(rdb, calm(RoutePattern)), NewSubscriber(rdb.Options()), Handlers{
		Deliver:    func(user string, _ notify.Frame) { events <- strings.Clone(user) },
		Idle:       func() { events <- "idle" },
		Subscribed: func() { subscribed <- struct{}{} },
	})
	<-subscribed
	text := `"` + strings.Repeat("x", size) + `"`
	if _, err := rdb.Pipelined(t.Context(), func(p redis.Pipeliner) error {
		for i := range messages {
			p.Publish(t.Context(), channel(fmt.Sprint(i)), text)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	heard, last := 0, "idle"
	for heard < messages || last != "idle" {
		if last = <-events; last == "idle" {
			continue
		}
		if last != fmt.Sprint(heard) {
			t.Fatalf("message %d is for %s", heard, last)
		}
		heard++
	}
}

// script is a connection on which these have come, one for each Read.
type script struct {
	net.Conn
	parts [][]byte
}

func (s *script) Read(p []byte) (int, error) {
	if len(s.parts) == 0 {
		return 0, io.EOF
	}
	n := copy(p, s.parts[0])
	if s.parts[0] = s.parts[0][n:]; len(s.parts[0]) == 0 {
		s.parts = s.parts[1:]
	}
	return n, nil
}

// bulks is an array of strings as Redis sends it.
func bulks(texts ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "*%d\r\n", len(texts))
	for _, t := range texts {
		fmt.Fprintf(&b, "$%d\r\n%s\r\n", len(t), t)
	}
	return b.String()
}

// sent is what Redis sends: a message for a user, by the pattern or to the channel, or a reply.
type sent struct {
	from             source
	channel, payload string
	reply            string
}

// wire is how it comes.
func (s sent) wire() string {
	switch s.from {
	case fromHead:
		return bulks("pmessage", channelPattern, s.channel, s.payload)
	case fromChannel:
		return bulks("message", s.channel, s.payload)
	}
	return s.reply
}

func message(user, payload string) sent {
	return sent{from: fromHead, channel: channel(user), payload: payload}
}

func wires(list []sent) string {
	var b strings.Builder
	for _, s := range list {
		b.WriteString(s.wire())
	}
	return b.String()
}

// receive reads all of a stream that comes in pieces of size bytes, the buffer being small at
// first. Replies are written again from what they were read as.
func receive(stream string, size int) (list []sent, c *subscriberConn, err error) {
	in := &script{}
	for rest := []byte(stream); len(rest) > 0; rest = rest[min(size, len(rest)):] {
		in.parts = append(in.parts, rest[:min(size, len(rest))])
	}
	c = &subscriberConn{Conn: in, idle: func() {}, head: patternHead(channelPattern), buf: make([]byte, 64)}
	for {
		from, channel, payload, err := c.next()
		if err != nil {
			return list, c, err
		}
		s := sent{from: from, channel: string(channel), payload: string(payload)}
		if from == noMessage {
			s.reply = rewritten(c.last)
		}
		list = append(list, s)
	}
}

// rewritten is an array as strings, whatever its items were, and another reply as a line.
func rewritten(r reply) string {
	if r.kind != '*' {
		return string(r.kind) + string(r.texts[0]) + "\r\n"
	}
	var texts []string
	for _, t := range r.texts {
		if t != nil {
			texts = append(texts, string(t))
		}
	}
	return bulks(texts...)
}

// TestAStreamIsReadWhole: messages and replies keep their order, in whatever pieces they come.
func TestAStreamIsReadWhole(t *testing.T) {
	want := []sent{
		{reply: "+OK\r\n"},
		{reply: bulks("psubscribe", channelPattern, "1")},
		message("1", "a"),
		message("2", ""),
		{reply: "-NOPERM no\r\n"},
		{from: fromChannel, channel: "herald:revoked", payload: message("not", "this").wire()},
		message("1", strings.Repeat("x", 300)),
		message("1", message("not", "this either").wire()),
		{reply: bulks("pmessage", "user:*:eventz", "user:1:eventz", "x")},
		{reply: bulks("pmessage", channelPattern+"z", "user:1:events", "x")},
		{from: fromChannel, channel: "user:1:events", payload: "y"},
		message("3", "z"),
	}
	stream := strings.Replace(wires(want), "$1\r\n1\r\n", ":1\r\n", 1) // Redis counts subscriptions in an integer
	for size := 1; size <= len(stream); size++ {
		if got, _, err := receive(stream, size); !slices.Equal(got, want) || err != io.EOF {
			t.Fatalf("in pieces of %d bytes, %v:\n%q\nwant\n%q", size, err, got, want)
		}
	}
}

// TestOddReplies: what cannot be read ends the subscription, and is no message.
func TestOddReplies(t *testing.T) {
	first, second := message("1", "a"), message("2", "b")
	for _, odd := range []string{
		"hello\r\n", ">2\r\n+a\r\n+b\r\n", "$x\r\n", "$+1\r\n", "$01\r\n", "$1\n\r\n", "$1\r\nab\r\n", "$-2\r\n", "$99999999999999\r\n", "*1\r\n?\r\n", "*\r\n",
		"*5\r\n:1\r\n:2\r\n:3\r\n:4\r\n:5\r\n", "*1\r\n*1\r\n:1\r\n",
		strings.Replace(first.wire(), "\r\n$1\r\n", "\r\n$-2\r\n", 1),
	} {
		for _, size := range []int{1, 7, 1000} {
			got, _, err := receive(first.wire()+odd+second.wire(), size)
			if !slices.Equal(got, []sent{first}) || err != errProtocol {
				t.Errorf("%q in pieces of %d bytes, %v:\n%q", odd, size, err, got)
			}
		}
	}
}

// TestBufferShrinks: a message that is larger than the buffer leaves no larger one.
func TestBufferShrinks(t *testing.T) {
	want := []sent{message("1", strings.Repeat("x", 3*readBuffer)), message("2", "y")}
	got, c, _ := receive(wires(want), readBuffer/2)
	if !slices.Equal(got, want) {
		t.Errorf("%d messages", len(got))
	}
	if c.makeRoom(); len(c.buf) > readBuffer {
		t.Errorf("a buffer of %d bytes", len(c.buf))
	}
}

// FuzzSubscriberConn: whatever comes means the same in whatever pieces it comes.
func FuzzSubscriberConn(f *testing.F) {
	f.Add("+OK\r\n"+message("1", "a").wire()+bulks("pong", ""), byte(3))
	f.Add(message("1", "a").wire()+"*2\r\n$1\r\n", byte(200))
	f.Add(bulks("message", channel("1"), "a")+"*4\r\n$-1\r\n", byte(9))
	f.Fuzz(func(t *testing.T, stream string, size byte) {
		got, _, err := receive(stream, int(size)+1)
		whole, _, wholeErr := receive(stream, len(stream)+1)
		if !slices.Equal(got, whole) || err != wholeErr {
			t.Fatalf("%q in pieces, %v: %q\nwhole, %v: %q", stream, err, got, wholeErr, whole)
		}
	})
}

// BenchmarkReceive is what a message costs whose user is not connected to this node: one of this
// program, and plain JSON of another one.
func BenchmarkReceive(b *testing.B) {
	text := `"` + strings.Repeat("x", 198) + `"`
	stored := notify.StoredHead + `1796051442104,"prev":1796051442103,"ts":1796051442104,"message":` + text + `}`
	if _, _, ok := notify.ParseStored(stored); !ok {
		b.Fatal(stored)
	}
	for name, payload := range map[string]string{"stored": stored, "foreign": text} {
		b.Run(name, func(b *testing.B) {
			r := &receiver{Bus: newBus(nil, Options{}), h: Handlers{Deliver: func(string, notify.Frame) {}}}
			burst := []byte(strings.Repeat(message("42", payload).wire(), 1000))
			in := &script{}
			c := newSubscriberConn(in, nil)
			c.head = patternHead(channelPattern)
			b.ReportAllocs()
			b.ResetTimer()
			for i := 0; i < b.N; i += 1000 {
				in.parts = append(in.parts[:0], burst)
				for {
					_, channel, payload, err := c.next()
					if err != nil {
						break
					}
					r.user(view(channel), view(payload))
				}
			}
		})
	}
}

// TestTheEventOfAFrameOutlivesIt: a user with many event streams is sent it later, when the frame's memory
// has the next message.
func TestTheEventOfAFrameOutlivesIt(t *testing.T) {
	var got notify.Frame
	b := newBus(nil, Options{})
	r := receiver{Bus: b, h: Handlers{Deliver: func(_ string, m notify.Frame) { got = m }}}
	memory := []byte(`{"type":"read","upTo":1,"unread":0,"unseen":0}`)
	r.readFrame("42", view(memory), "")
	clear(memory)
	if got.Event != "read" {
		t.Errorf("the event is now %q", got.Event)
	}
}
