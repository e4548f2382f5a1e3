package app_test

import (
	"context"
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/coder/websocket"
	"go.uber.org/goleak"

	"herald/internal/app"
	"herald/internal/notify"
	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
)

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "6") // most tests wait for a fallback's delay
	goleak.VerifyTestMain(m, apptest.FasthttpGoroutines()...)
}

// client is a user's WebSocket. It reads all the time, so it responds to a close frame.
type client struct {
	frames chan string // closed when the connection has ended
	end    error       // valid after that
}

func connect(t *testing.T, g *apptest.Gateway, userID string) *client {
	t.Helper()
	conn, _, err := websocket.Dial(t.Context(), g.URL+"/ws?token="+gatewaytest.UserToken(userID), nil)
	if err != nil {
		t.Fatal(err)
	}
	c := &client{frames: make(chan string, 100)}
	go func() {
		defer close(c.frames)
		defer conn.CloseNow()
		for c.end == nil {
			var frame []byte
			_, frame, c.end = conn.Read(t.Context())
			c.frames <- string(frame)
		}
	}()
	c.await(t, `"hello"`)
	return c
}

// await returns the frames up to the first that contains text.
func (c *client) await(t *testing.T, text string) (frames string) {
	t.Helper()
	for frame := range c.frames {
		if frames += frame; strings.Contains(frame, text) {
			return frames
		}
	}
	t.Fatalf("no frame with %s before %v", text, c.end)
	return ""
}

func (c *client) closeCode() websocket.StatusCode {
	for range c.frames {
	}
	return websocket.CloseStatus(c.end)
}

func publish(t *testing.T, g *apptest.Gateway, userID, text string) {
	t.Helper()
	if a := g.Backend("POST", "/notify", fmt.Sprintf(`{"userId":%q,"message":%q}`, userID, text)); a.Status/100 != 2 {
		t.Fatalf("publish: %d %s", a.Status, a.Body)
	}
}

// everything switches on the optional features. Nothing listens at their addresses.
var everything = []string{
	"HERALD_WEBHOOK_URL=http://127.0.0.1:1/", "HERALD_WEBHOOK_SECRET=whsec_0123456789abcdef0123456789abcdef",
	"HERALD_RECIPIENTS_URL=http://127.0.0.1:1/{userId}",
}

func TestAGatewayDeliversAndStopsWithoutLeaks_Race(t *testing.T) {
	for _, loop := range []string{"auto", "off"} {
		t.Run(loop, func(t *testing.T) {
			g := apptest.Start(t, "HERALD_EVENT_LOOP="+loop)
			alice := connect(t, g, "alice")
			publish(t, g, "alice", "good morning")
			alice.await(t, "good morning")
			g.Stop()
			if code := alice.closeCode(); code != websocket.StatusCode(notify.CloseDraining) {
				t.Errorf("closed with %v", code)
			}
			goleak.VerifyNone(t, apptest.FasthttpGoroutines()...)
		})
	}
}

func TestAGatewayThatNeverServesLeavesNothing(t *testing.T) {
	for name, use := range map[string]func(*app.Gateway) error{
		"never run": func(*app.Gateway) error { return nil },
		"stopped at once": func(g *app.Gateway) error {
			ctx, cancel := context.WithCancel(context.Background())
			cancel()
			return g.Run(ctx)
		},
	} {
		t.Run(name, func(t *testing.T) {
			g, err := apptest.Build(t, nil, everything...)
			if err == nil {
				err = use(g)
			}
			if err != nil {
				t.Fatal(err)
			}
			g.Close()
			goleak.VerifyNone(t, apptest.FasthttpGoroutines()...)
		})
	}
}

func TestTwoGatewaysShareOnlyTheirRedis_Race(t *testing.T) {
	t.Parallel()
	url := "REDIS_URL=redis://" + miniredis.RunT(t).Addr()
	one, two, apart := apptest.Start(t, url), apptest.Start(t, url), apptest.Start(t)
	near, far := connect(t, two, "alice"), connect(t, apart, "alice")
	publish(t, one, "alice", "from one")
	near.await(t, "from one")
	publish(t, apart, "alice", "from apart")
	if frames := far.await(t, "from apart"); strings.Contains(frames, "from one") {
		t.Errorf("a gateway with its own Redis delivered %s", frames)
	}
	if !strings.Contains(one.Metrics(), "\nherald_connections 0\n") || !strings.Contains(two.Metrics(), "\nherald_connections 1\n") {
		t.Error("the gateways do not count their own connections")
	}
	one.Stop()
	publish(t, two, "alice", "after one has stopped")
	near.await(t, "after one has stopped")
}
