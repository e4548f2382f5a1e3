package broadcast_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/coder/websocket"
	"go.uber.org/goleak"

	"herald/internal/publishing/broadcast"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "6") // most tests wait for redis-servers
	goleak.VerifyTestMain(redistest.Settled(m), apptest.FasthttpGoroutines()...)
}

// node is a gateway with the requests of a backend that broadcasts.
type node struct {
	*apptest.Gateway
	t *testing.T
}

func start(t *testing.T, settings ...string) node { return node{apptest.Start(t, settings...), t} }

// everywhere runs a test on the embedded Redis, a server and a cluster. other is a second node, if there can
// be one.
func everywhere(t *testing.T, test func(t *testing.T, n, other node), settings ...string) {
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		n := start(t, settings...)
		test(t, n, n)
	})
	for name, redisURL := range map[string]func(*testing.T) string{
		"server":  func(t *testing.T) string { return redistest.Start(t).URL() },
		"cluster": func(t *testing.T) string { return redistest.StartCluster(t, 3, false).URL() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := append([]string{"REDIS_URL=" + redisURL(t)}, settings...)
			test(t, start(t, all...), start(t, all...))
		})
	}
}

func (n node) ok(method, path, body string, header ...string) gatewaytest.Answer {
	n.t.Helper()
	a := n.Backend(method, path, body, header...)
	if a.Status != 200 {
		n.t.Fatalf("%s %s %.200s: %d %s", method, path, body, a.Status, a.Body)
	}
	return a
}

func (n node) members(verb, topic string, users ...string) {
	n.t.Helper()
	list, _ := json.Marshal(users)
	n.ok("POST", "/topics/"+url.PathEscape(topic)+"/members", fmt.Sprintf(`{%q:%s}`, verb, list))
}

func names(prefix string, n int) (list []string) {
	for i := range n {
		list = append(list, fmt.Sprintf("%s%05d", prefix, i))
	}
	return list
}

// send publishes a broadcast, and returns its id.
func (n node) send(body string, header ...string) string {
	n.t.Helper()
	var r struct {
		OK        bool
		Broadcast string
	}
	if n.ok("POST", "/notify", body, header...).Decode(n.t, &r); !r.OK || !broadcast.ValidID(r.Broadcast) {
		n.t.Fatalf("%s got %+v", body, r)
	}
	return r.Broadcast
}

func (n node) status(id string) (s broadcast.Status) {
	n.t.Helper()
	n.ok("GET", "/broadcasts/"+id, "").Decode(n.t, &s)
	return s
}

// reach waits for a state, and returns the status.
func (n node) reach(id, state string) (s broadcast.Status) {
	n.t.Helper()
	await.True(n.t, "the broadcast is "+state, func() bool { s = n.status(id); return s.State == state })
	return s
}

type item struct {
	Type, Broadcast, Kind, Workspace string
	ID, ExpiresAt, SentAt            int64
	Rev                              int
	Ephemeral                        bool
	Message                          json.RawMessage
}

func (n node) inbox(user string) []item {
	n.t.Helper()
	var page struct{ Items []item }
	n.ok("GET", "/users/"+url.PathEscape(user)+"/inbox?limit=100", "").Decode(n.t, &page)
	return page.Items
}

// has checks the messages in a user's inbox, oldest first.
func (n node) has(user string, want ...string) {
	n.t.Helper()
	var got []string
	for _, i := range n.inbox(user) {
		got = append(got, string(i.Message))
	}
	if !slices.Equal(got, want) {
		n.t.Errorf("%s has %.300s, want %.300s", user, fmt.Sprint(got), fmt.Sprint(want))
	}
}

// socket is a user's WebSocket.
type socket struct {
	t      *testing.T
	frames chan string // closed when the connection has ended
	hello  string
}

func (n node) connect(user string) *socket {
	n.t.Helper()
	conn, _, err := websocket.Dial(n.t.Context(), n.URL+"/ws?token="+gatewaytest.UserToken(user), nil)
	if err != nil {
		n.t.Fatal(err)
	}
	s := &socket{t: n.t, frames: make(chan string, 100)}
	go func() {
		defer close(s.frames)
		defer conn.CloseNow()
		for {
			_, frame, err := conn.Read(n.t.Context())
			if err != nil {
				return
			}
			s.frames <- string(frame)
		}
	}()
	s.hello = <-s.frames
	return s
}

// next returns the next frame that is a notification, or an update or a recall of one.
func (s *socket) next() (i item) {
	s.t.Helper()
	await.True(s.t, "a frame arrives", func() bool {
		select {
		case frame := <-s.frames:
			i = item{}
			return json.Unmarshal([]byte(frame), &i) == nil && strings.Contains("notification update recall", i.Type)
		default:
			return false
		}
	})
	return i
}

// gets checks the next frame's type and message.
func (s *socket) gets(kind, message string) item {
	s.t.Helper()
	i := s.next()
	if i.Type != kind || string(i.Message) != message {
		s.t.Fatalf("got %s %s, want %s %s", i.Type, i.Message, kind, message)
	}
	return i
}
