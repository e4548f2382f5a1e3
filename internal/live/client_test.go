package live_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/coder/websocket"

	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// reply has the fields of every frame and response that the tests look at.
type reply struct {
	Type, About, Workspace, Error      string
	Seq, Prev, ExpiresIn, RetryIn      int64
	Message, Append                    json.RawMessage
	Messages                           []json.RawMessage
	Last                               int64
	Reset, Trimmed, Duplicate, Visitor bool
	Denied, Stale                      bool
	Refused, Users, Features           []string
	Count                              int
	Digest                             int64
	Viewers                            viewers
	Frames                             []reply

	text string // of a frame
}

// viewers is the field of GET /live. In a frame, it is false or missing.
type viewers struct{ Users []string }

func (v *viewers) UnmarshalJSON(text []byte) error {
	if string(text) == "false" {
		return nil
	}

	return json.Unmarshal(text, (*struct{ Users []string })(v))
}

// onEachRedis runs a test against the embedded Redis, a server and a Cluster.
func onEachRedis(t *testing.T, test func(t *testing.T, g *apptest.Gateway), more ...string) {
	t.Parallel()

	for name, settings := range map[string]func(t *testing.T) []string{
		"embedded": func(*testing.T) []string { return nil },
		"server":   func(t *testing.T) []string { return []string{"REDIS_URL=" + redistest.Start(t).URL()} },
		"cluster": func(t *testing.T) []string {
			return []string{"REDIS_URL=" + redistest.StartCluster(t, 3, false).URL(), "HERALD_ROUTING=user"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, apptest.Start(t, append(settings(t), more...)...))
		})
	}
}

// call sends a backend's request that must succeed.
func call(t *testing.T, g *apptest.Gateway, method, path, body string) (r reply) {
	t.Helper()

	response := g.Backend(method, path, body)
	if response.Status != http.StatusOK {
		t.Fatalf("%s %s: %d %s", method, path, response.Status, response.Body)
	}
	response.Decode(t, &r)

	return r
}

type page struct {
	t     *testing.T
	conn  *websocket.Conn
	hello reply
}

func open(t *testing.T, g *apptest.Gateway, userID string) *page {
	t.Helper()

	return dial(t, g.URL, userID)
}

func dial(t *testing.T, url, userID string) *page {
	t.Helper()

	return dialURL(t, url+"/ws?token="+gatewaytest.UserToken(userID))
}

func dialURL(t *testing.T, url string) *page {
	t.Helper()

	conn, _, err := websocket.Dial(t.Context(), url, nil) //nolint:bodyclose // Dial closes it
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.CloseNow() })

	conn.SetReadLimit(1 << 20)

	p := &page{t: t, conn: conn}
	p.hello = p.next("hello")

	return p
}

func (p *page) send(format string, args ...any) {
	p.t.Helper()

	err := p.conn.Write(p.t.Context(), websocket.MessageText, fmt.Appendf(nil, format, args...))
	if err != nil {
		p.t.Fatal(err)
	}
}

// watch returns the answer to a watch.
func (p *page) watch(about string) reply {
	p.t.Helper()
	p.send(`{"type":"watch","about":%q}`, about)

	return p.next("live")
}

// next returns the next frame of a type, and drops the others before it.
func (p *page) next(frameType string) reply {
	p.t.Helper()

	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()

	for {
		_, text, err := p.conn.Read(ctx)
		if err != nil {
			p.t.Fatalf("waiting for %s: %v", frameType, err)
		}

		frame := reply{text: string(text)}

		err = json.Unmarshal(text, &frame)
		if err != nil {
			p.t.Fatalf("%s: %v", text, err)
		}
		if frame.Type == frameType {
			return frame
		}
	}
}
