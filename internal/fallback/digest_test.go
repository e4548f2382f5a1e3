package fallback

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// tape is a channel that keeps its messages.
type tape struct {
	spec via.Spec

	mu      sync.Mutex
	got     []delivery.Message                                 // guarded by mu
	respond func(delivery.Message) ([]delivery.Outcome, error) // nil: it is sent
}

func (c *tape) Spec() via.Spec { return c.spec }

func (c *tape) Send(_ context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.got = append(c.got, m); c.respond != nil {
		return c.respond(m)
	}
	return []delivery.Outcome{{Result: delivery.Sent}}, nil
}

// take returns the messages since the last call.
func (c *tape) take() (got []delivery.Message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	got, c.got = c.got, nil
	return got
}

// listing returns the messages of a digest's notifications.
func listing(m delivery.Message) string {
	var texts []string
	for _, frame := range m.Digest.Frames {
		var f struct{ Message string }
		_ = json.Unmarshal([]byte(frame), &f)
		texts = append(texts, f.Message)
	}
	return strings.Join(texts, " ")
}

// office is a Fallback on a real broker. Unless it runs, the test hands it the queue's entries.
type office struct {
	*testing.T
	rdb   redis.UniversalClient
	b     *broker.Broker
	f     *Fallback
	pager *tape
	hook  *tape
	quiet bool
}

func newOffice(t *testing.T, rdb redis.UniversalClient) *office {
	const budget = 30 * time.Second
	o := &office{T: t, rdb: rdb, b: broker.New(rdb, broker.Options{Budget: budget}), pager: &tape{spec: pager}, hook: &tape{spec: via.Webhook}}
	preferences := func(context.Context, string) (recipients.Preferences, error) {
		return recipients.Preferences{QuietHours: quietIf(o.quiet)}, nil
	}
	o.f = New(rdb, Deps{Broker: o.b, Preferences: preferences, Channels: []delivery.Channel{o.pager, o.hook}}, Options{Queue: delayed.Options{Budget: budget}})
	return o
}

func (o *office) must(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

func (o *office) publish(userID, text, fields string) notify.ID {
	o.Helper()
	r, err := notify.ParseRequest(fmt.Appendf(nil, `{"userId":%q,"message":%q,%s}`, userID, text, fields))
	o.must(err)
	published, _, err := o.b.Publish(o.Context(), []notify.Draft{r.Draft}, broker.Idempotency{})
	o.must(err)
	return published[0].ID
}

func TestADigestOnEveryKindOfRedis(t *testing.T) {
	t.Parallel()
	test := func(t *testing.T, rdb redis.UniversalClient) {
		o := newOffice(t, rdb)
		const fallback = `"fallback":{"after":1,"unless":"read","via":["pager","webhook"],"digest":1}`
		var want []string
		for i := range 70 {
			want = append(want, fmt.Sprint(i))
			o.publish("alice", want[i], fallback)
		}
		want = append(want, "second")
		o.publish("alice", "first", `"group":{"key":"g"},`+fallback)
		o.publish("alice", "second", `"group":{"key":"g"},`+fallback)
		o.publish("bob", "hook", `"fallback":{"after":1,"via":["webhook"],"digest":1}`)
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { defer close(done); o.f.Run(ctx) }()
		defer func() { stop(); <-done }()
		for ch, total := range map[*tape]int{o.pager: len(want), o.hook: len(want) + 1} {
			count, listed := 0, []string{}
			await.True(t, "the digests", func() bool { // a busy machine may need several windows
				for _, m := range ch.take() {
					count, listed = count+m.Digest.Count, append(listed, strings.Fields(listing(m))...)
				}
				return count >= total
			})
			slices.Sort(listed)
			if count != total || !slices.Contains(listed, "second") || slices.Contains(listed, "first") || len(slices.Compact(slices.Clone(listed))) != len(listed) {
				t.Errorf("%s: %d of %d notifications: %q", ch.spec.Name, count, total, listed)
			}
		}
		await.True(t, "the windows to end", func() bool { return rdb.Exists(t.Context(), redisx.UserKey("alice", "windows")).Val() == 0 })
	}
	t.Run("redis", func(t *testing.T) { t.Parallel(); test(t, redistest.Start(t).Client()) })
	t.Run("cluster", func(t *testing.T) { t.Parallel(); test(t, redistest.StartCluster(t, 3, false).Client()) })
}
