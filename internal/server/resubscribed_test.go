package server

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// comparisons is a hook that delays the first step of a repair, which compares users with the log, until
// the channel is closed.
type comparisons chan struct{}

func (comparisons) DialHook(next redis.DialHook) redis.DialHook          { return next }
func (comparisons) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (c comparisons) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		if cmds[0].Name() == "hmget" {
			<-c
		}
		return next(ctx, cmds)
	}
}

// TestWhatWasMissedComesBeforeWhatIsNewer: a gateway loses its subscription, and misses changes. However
// soon a notification follows, and wherever that client is cut off, it knows the changes when it is back.
func TestWhatWasMissedComesBeforeWhatIsNewer(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	h := newTestServer(t, withRedis(srv.Addr), withLog(100))
	redisDo := func(args ...any) {
		t.Helper()
		if err := srv.Client().Do(t.Context(), args...).Err(); err != nil {
			t.Fatal(err)
		}
	}
	passing := func(message string) {
		t.Helper()
		if resp, body := h.request("POST", "/notify", fmt.Sprintf(`{"userId":"42","message":%q,"ephemeral":true}`, message)); resp.StatusCode != 200 {
			t.Fatalf("%s %s", resp.Status, body)
		}
	}
	recalled, updated := h.publish("42", `1`), h.publish("42", `2`)
	c := h.connect("42", "")
	c.next()

	compared := make(comparisons)
	compare := sync.OnceFunc(func() { close(compared) })
	t.Cleanup(compare)
	h.client.AddHook(compared)
	redisDo("ACL", "SETUSER", "default", "-subscribe")
	redisDo("CLIENT", "KILL", "TYPE", "pubsub")
	if _, err := h.Broker.Boxes().Recall(t.Context(), "42", recalled); err != nil {
		t.Fatal(err)
	}
	if _, _, err := h.Broker.Boxes().UpdateMessage(t.Context(), "42", updated, []byte(`"updated"`)); err != nil {
		t.Fatal(err)
	}
	redisDo("ACL", "SETUSER", "default", "+subscribe")
	await.True(t, "the gateway to subscribe again", func() bool {
		// An attempt whose SUBSCRIBE was rejected also has the pattern, until the gateway closes it.
		channels := srv.Client().PubSubChannels(t.Context(), "*").Val()

		return len(channels) > 0 && srv.Client().PubSubNumPat(t.Context()).Val() > 0
	})
	h.publish("42", `"newer"`)
	passing("passing") // when it comes, the gateway has received both

	var newest notify.ID
	var got []string
	take := func(until string) {
		t.Helper()
		for f := c.next(); ; f = c.next() {
			got = append(got, fmt.Sprint(f.short(), " ", f.ID))
			newest = max(newest, f.ID)
			if f.short() == until {
				return
			}
		}
	}
	take(`"passing"`)
	compare()
	if !slices.Contains(got, fmt.Sprint(`"newer" `, newest)) {
		take(`"newer"`)
	}
	_ = c.CloseNow()
	c = h.connect("42", fmt.Sprint("?since=", newest))
	c.next()
	passing("end")
	take(`"end"`)
	for _, want := range []string{fmt.Sprint("recall ", recalled), fmt.Sprint("update ", updated)} {
		if !slices.Contains(got, want) {
			t.Errorf("the client got %q, without %q", got, want)
		}
	}
}
