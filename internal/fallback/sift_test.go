package fallback

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/channel/push"
	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// watched notes for which users a notification was loaded.
type watched struct {
	*inbox.Boxes
	loaded sync.Map
}

func (w *watched) Notification(ctx context.Context, userID string, id notify.ID) (inbox.Notification, bool, error) {
	w.loaded.Store(userID, true)
	return w.Boxes.Notification(ctx, userID, id)
}

func TestOnlyWhatIsSentIsLoaded(t *testing.T) {
	single := func(addr string) redis.UniversalClient {
		return redis.NewClient(redisx.Configure(&redis.Options{Addr: addr}, time.Minute))
	}
	for name, connect := range map[string]func(*testing.T) redis.UniversalClient{
		"miniredis": func(t *testing.T) redis.UniversalClient { return single(miniredis.RunT(t).Addr()) },
		"redis":     func(t *testing.T) redis.UniversalClient { return single(redistest.Start(t).Addr) },
		"cluster": func(t *testing.T) redis.UniversalClient {
			return redisx.NewCluster(&redis.ClusterOptions{Addrs: redistest.StartCluster(t, 3, false).Addrs()}, time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			rdb := connect(t)
			defer rdb.Close()
			onlyWhatIsSentIsLoaded(t, rdb)
		})
	}
}

func onlyWhatIsSentIsLoaded(t *testing.T, rdb redis.UniversalClient) {
	ctx, b := t.Context(), broker.New(rdb, broker.Options{Budget: time.Minute})
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	// Each user has three notifications, of which the second has the fallback.
	var user string
	var ids []notify.ID
	ack := func(after, upTo notify.ID, hidden bool) {
		must(b.Boxes().AcknowledgeRange(ctx, user, "phone", notify.Ack{After: after, UpTo: upTo, Hidden: hidden}))
	}
	mark := func(read, archived *bool) {
		must(b.Boxes().Apply(ctx, inbox.Change{UserID: user, Device: "phone", Kind: inbox.MarkEach, Marks: notify.MarkRequest{IDs: ids[1:2], Read: read, Archived: archived}}))
	}
	cases := map[string]struct {
		do   func()
		sent string // for which values of Unless, by their first letters
	}{
		"nothing":      {func() {}, "asr"},
		"acked":        {func() { ack(0, ids[1], false) }, "sr"},
		"acked-range":  {func() { ack(ids[0], ids[1], false) }, "sr"},
		"acked-others": {func() { ack(0, ids[0], false); ack(ids[1], ids[2], false) }, "asr"},
		"hidden":       {func() { ack(0, ids[2], true) }, "asr"}, // but see below
		"hidden-later": {func() { ack(0, ids[2], true); ack(ids[0], ids[1], false) }, "sr"},
		"seen":         {func() { must(b.Boxes().Apply(ctx, inbox.Change{UserID: user, Kind: inbox.SeenUpTo, UpTo: ids[1]})) }, "r"},
		"seen-before":  {func() { must(b.Boxes().Apply(ctx, inbox.Change{UserID: user, Kind: inbox.SeenUpTo, UpTo: ids[0]})) }, "asr"},
		"read": {func() {
			must(b.Boxes().Apply(ctx, inbox.Change{UserID: user, Device: "phone", Kind: inbox.ReadUpTo, UpTo: ids[1]}))
		}, ""},
		"read-before": {func() {
			must(b.Boxes().Apply(ctx, inbox.Change{UserID: user, Device: "phone", Kind: inbox.ReadUpTo, UpTo: ids[0]}))
		}, "asr"},
		"unread-again": {func() {
			must(b.Boxes().Apply(ctx, inbox.Change{UserID: user, Device: "phone", Kind: inbox.ReadUpTo, UpTo: ids[2]}))
			mark(new(false), nil)
		}, "r"},
		"marked":   {func() { mark(new(true), nil) }, ""},
		"archived": {func() { mark(nil, new(true)) }, ""},
		"restored": {func() { mark(nil, new(true)); mark(nil, new(false)) }, "asr"},
		"recalled": {func() { must(b.Boxes().Recall(ctx, user, ids[0])); must(b.Boxes().Recall(ctx, user, ids[1])) }, ""},
	}
	var want []string
	total := 0
	for name, c := range cases {
		for letter, unless := range map[string]string{"a": notify.FallbackAcked, "s": notify.FallbackSeen, "r": notify.FallbackRead} {
			for _, via := range []string{notify.ViaWebPush, notify.ViaWebhook} {
				user, ids, total = fmt.Sprint(name, "-", letter, "-", via), nil, total+1
				drafts := slices.Repeat([]notify.Draft{{UserID: user, Message: []byte(`1`)}}, 3)
				drafts[1].Fallback = &notify.Fallback{After: time.Second, Unless: unless, Via: []string{via}}
				receipts, _, err := b.Publish(ctx, drafts, broker.Idempotency{})
				must(nil, err)
				for _, r := range receipts {
					ids = append(ids, r.ID)
				}
				c.do()
				// A hidden page's ack is enough for the backend, but not for the user's devices.
				if strings.Contains(c.sent, letter) && user != "hidden-a-"+notify.ViaWebhook {
					want = append(want, user)
				}
			}
		}
	}

	var sent sync.Map
	browsers := push.NewChannel(func(_ context.Context, userID string, _ push.Notification, _ ...string) ([]push.Outcome, error) {
		sent.Store(userID, true)
		return []push.Outcome{{Subscription: "phone", Result: push.Delivered}}, nil
	}, nil)
	backend := webhookFunc(func(m delivery.Message) error {
		sent.Store(m.UserID, true)
		return nil
	})
	f := New(rdb, Deps{Broker: b, Channels: []delivery.Channel{browsers, backend}}, Options{Queue: delayed.Options{Budget: time.Minute}})
	boxes := &watched{Boxes: b.Boxes()}
	f.sources.Inbox = boxes
	running, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() { defer close(done); f.Run(running) }()
	defer func() { stop(); <-done }()
	await.True(t, "all outcomes", func() bool { s := statsOf(f); return int(s.Needless+s.Pushed+s.Told) >= total })

	slices.Sort(want)
	for what, users := range map[string]*sync.Map{"sent": &sent, "loaded": &boxes.loaded} {
		var got []string
		for user := range users.Range {
			got = append(got, user.(string))
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("%s for %q, want %q", what, got, want)
		}
	}
	if s := statsOf(f); int(s.Needless) != total-len(want) {
		t.Errorf("%+v, want %d needless", s, total-len(want))
	}
	for name := range cases {
		await.True(t, "the reference to be dropped", func() bool {
			fields, err := rdb.HKeys(ctx, inbox.Keys{}.State(name+"-a-"+notify.ViaWebPush)).Result()
			return err == nil && !slices.ContainsFunc(fields, func(field string) bool { return strings.HasPrefix(field, "f:") })
		})
	}
}
