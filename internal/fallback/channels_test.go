package fallback

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// Channels that are not built in.
var (
	pager  = via.Register(via.Spec{Name: "pager", Personal: true})
	digest = via.Register(via.Spec{Name: "digest", Personal: true, Queued: true})
)

// fixed is a channel whose messages all have the same outcomes.
type fixed struct {
	spec     via.Spec
	outcomes []delivery.Outcome
}

func (c fixed) Spec() via.Spec { return c.spec }

func (c fixed) Send(context.Context, delivery.Message) ([]delivery.Outcome, error) {
	return c.outcomes, nil
}

func TestAChannelIsTreatedByItsSpec(t *testing.T) {
	sent, busy := []delivery.Outcome{{Result: delivery.Sent}}, []delivery.Outcome{{Result: delivery.Retry}}
	for name, c := range map[string]struct {
		channel                  fixed
		entry                    string
		quiet                    bool
		later, recorded, counted string
	}{
		"sent":               {channel: fixed{pager, sent}, entry: "1a00+pager f:7", recorded: "pager sent", counted: "pager_sent"},
		"refused":            {channel: fixed{pager, []delivery.Outcome{{Result: delivery.Refused}}}, entry: "1a00+pager f:7", recorded: "pager refused", counted: refused},
		"busy":               {channel: fixed{pager, busy}, entry: "1a30+pager f:7", later: "1a00+pager f:7 ", recorded: "pager waiting"},
		"not named":          {channel: fixed{pager, sent}, entry: "1a30 f:7", counted: unreached},
		"queued":             {channel: fixed{digest, sent}, entry: "1a00+digest f:7", recorded: "digest waiting", counted: "digest_sent"},
		"queued, no one":     {channel: fixed{digest, nil}, entry: "1a00+digest f:7", recorded: "digest expired", counted: unreached},
		"queued and quiet":   {channel: fixed{digest, sent}, entry: "1a00+digest f:7", quiet: true, later: "postponed 1a00+digest <id> ", recorded: "digest quiet"},
		"of a later release": {channel: fixed{pager, sent}, entry: "1a00+pager+fax f:7", later: "1a00+pager f:7 1a00+fax <id> "},
		"only of another":    {channel: fixed{pager, sent}, entry: "1a00+fax f:7", later: "1a00+fax f:7"},
	} {
		w := newWorld(t, 7)
		w.quiet.Store(c.quiet)
		f := w.nodeWith(Deps{Broker: w.b, Preferences: w.preferences, Channels: []delivery.Channel{c.channel}})
		var later, recorded, counted string
		for _, next := range f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: c.entry}) {
			later += next.Text
		}
		for _, e := range takePostponed(t, f) {
			later += "postponed " + e.Text
		}
		for _, d := range w.deliveries("alice", 7) {
			recorded += d.Channel + " " + string(d.Outcome)
		}
		for outcome, n := range f.Outcomes() {
			counted += strings.Repeat(outcome, int(n))
		}
		later = strings.ReplaceAll(later, fmt.Sprint(w.ids[7]), "<id>")
		if later != c.later || recorded != c.recorded || counted != c.counted {
			t.Errorf("%s: later %q, recorded %q, counted %q", name, later, recorded, counted)
		}
	}
}

func TestARegisteredChannelIsSentAndErasedFromEveryQueue(t *testing.T) {
	t.Parallel()
	test := func(t *testing.T, rdb redis.UniversalClient) {
		const budget = 30 * time.Second
		b := broker.New(rdb, broker.Options{Budget: budget})
		r, err := notify.ParseRequest([]byte(`{"userId":"alice","message":1,"fallback":{"after":"1s","via":["pager"]}}`))
		if err != nil {
			t.Fatal(err)
		}
		published, _, err := b.Publish(t.Context(), []notify.Draft{r.Draft}, broker.Idempotency{})
		if err != nil {
			t.Fatal(err)
		}
		keys := broker.Fallbacks(redisx.Keyspace{})
		channel := fixed{pager, []delivery.Outcome{{Receiver: "belt", Result: delivery.Sent}}}
		f := New(rdb, Deps{Broker: b, Channels: []delivery.Channel{channel}}, Options{Queue: delayed.Options{Budget: budget}})
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { defer close(done); f.Run(ctx) }()
		defer func() { stop(); <-done }()
		await.True(t, "the message", func() bool { return f.Outcomes()["pager_sent"] == 1 })
		n, _, err := b.Boxes().Notification(t.Context(), "alice", published[0].ID)
		if !slices.EqualFunc(n.Deliveries, []string{"pager belt"}, func(d inbox.Delivery, want string) bool { return d.Via()+" "+d.Subscription == want }) {
			t.Errorf("the receipt has %+v, %v", n.Deliveries, err)
		}
		for _, lane := range via.Lanes {
			added := keys.Add(t.Context(), rdb, []delayed.Addition{{UserID: "alice", Text: "entry", Delay: time.Hour, Lane: lane}})
			list, _ := keys.In(lane).Of(t.Context(), rdb, "alice", time.Hour)
			before := rdb.LLen(t.Context(), list).Val()
			if err := errors.Join(added[0], f.ForgetTraced(t.Context(), "alice", everywhere)); err != nil || before != 1 || rdb.LLen(t.Context(), list).Val() != 0 {
				t.Errorf("%d entries of lane %q were not forgotten: %v", before, lane, err)
			}
		}
	}
	t.Run("redis", func(t *testing.T) { t.Parallel(); test(t, redistest.Start(t).Client()) })
	t.Run("cluster", func(t *testing.T) { t.Parallel(); test(t, redistest.StartCluster(t, 3, false).Client()) })
}
