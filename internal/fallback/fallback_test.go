package fallback

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/internal/channel/push"
	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(redistest.Settled(m)) }

// world is a broker with stored notifications, and the channels for Web Push and webhooks. Tests give each notification
// a number. The entries of notification 7 have the reference "f:7".
type world struct {
	t   *testing.T
	rdb redis.UniversalClient
	b   *broker.Broker

	// Tests may replace these before they call node.
	push  func(ctx context.Context, userID string, n push.Notification, only ...string) ([]push.Outcome, error)
	event webhookFunc
	muted []string // by the app

	ids  map[int]notify.ID // by number
	busy string            // a subscription whose push service is busy

	quiet atomic.Bool
	sent  chan string
}

// webhookFunc is the webhook channel. It has taken a message if the function returns nil.
type webhookFunc func(delivery.Message) error

func (webhookFunc) Spec() via.Spec { return via.Webhook }

func (send webhookFunc) Send(_ context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	if err := send(m); err != nil {
		return nil, err
	}

	return []delivery.Outcome{{Result: delivery.Sent}}, nil
}

// newWorld returns a world on the embedded Redis, in which alice has the notifications with the given numbers.
func newWorld(t *testing.T, numbers ...int) *world {
	return newWorldAt(t, miniredis.RunT(t).Addr(), numbers...)
}

func newWorldAt(t *testing.T, addr string, numbers ...int) *world {
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: addr}, time.Minute))
	t.Cleanup(func() { _ = rdb.Close() })

	w := &world{t: t, rdb: rdb, b: broker.New(rdb, broker.Options{Budget: time.Minute}), ids: map[int]notify.ID{}, sent: make(chan string, 100)}
	w.push = func(_ context.Context, userID string, n push.Notification, only ...string) ([]push.Outcome, error) {
		w.sent <- fmt.Sprintf("push %s %d %s %v", userID, w.numberOf(n.ID), n.Message, only)
		if w.busy != "" {
			return []push.Outcome{{Subscription: "phone", Result: push.Delivered}, {Subscription: w.busy, Result: push.Retry, Err: errors.New("busy")}}, nil
		}
		return []push.Outcome{{Subscription: "phone", Result: push.Delivered}}, nil
	}
	w.event = func(m delivery.Message) error {
		if !json.Valid([]byte(m.Frame)) {
			return errors.New("no JSON")
		}
		w.sent <- fmt.Sprintf("event %s %d", m.UserID, w.numberOf(m.ID))
		return nil
	}

	for _, number := range numbers {
		w.store("alice", number, "")
	}

	return w
}

func (w *world) must(_ any, err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// store publishes a notification and sets its reference. fields is empty, or begins with a comma.
func (w *world) store(userID string, number int, fields string) notify.ID {
	w.t.Helper()
	r, err := notify.ParseRequest(fmt.Appendf(nil, `{"userId":%q,"kind":"order.shipped","message":"%d"%s}`, userID, number, fields))
	w.must(nil, err)
	published, _, err := w.b.Publish(w.t.Context(), []notify.Draft{r.Draft}, broker.Idempotency{})
	w.must(nil, err)

	id := published[0].ID
	w.ids[number] = id
	w.must(w.rdb.HSet(w.t.Context(), inbox.Keys{}.State(userID), fmt.Sprint("f:", number), int64(id)).Result())

	return id
}

func (w *world) numberOf(id notify.ID) int {
	for number, stored := range w.ids {
		if stored == id {
			return number
		}
	}

	return 0
}

// references returns those of a user that have not been dropped.
func (w *world) references(userID string) []string {
	fields, err := w.rdb.HKeys(w.t.Context(), inbox.Keys{}.State(userID)).Result()
	w.must(nil, err)

	return slices.DeleteFunc(fields, func(field string) bool { return !strings.HasPrefix(field, "f:") })
}

// ack acknowledges only one of alice's notifications.
func (w *world) ack(number int, device string, hidden bool) {
	id := w.ids[number]
	w.must(w.b.Boxes().AcknowledgeRange(w.t.Context(), "alice", device, notify.Ack{After: id - 1, UpTo: id, Hidden: hidden}))
}

func (w *world) deliveries(userID string, number int) []inbox.Delivery {
	n, _, err := w.b.Boxes().Notification(w.t.Context(), userID, w.ids[number])
	w.must(nil, err)

	return n.Deliveries
}

func (w *world) expectReceipt(userID string, number int, want ...string) {
	w.t.Helper()

	var got []string
	for _, d := range w.deliveries(userID, number) {
		got = append(got, fmt.Sprint(cmp.Or(d.Subscription, "backend"), " ", d.Outcome))
	}
	slices.Sort(got)

	if !slices.Equal(got, want) {
		w.t.Errorf("the receipt of %d has %q, want %q", number, got, want)
	}
}

func (w *world) deps() Deps {
	return Deps{Broker: w.b, Channels: []delivery.Channel{push.NewChannel(w.push, nil), w.event}, Preferences: w.preferences}
}

func (w *world) preferences(context.Context, string) (recipients.Preferences, error) {
	return recipients.Preferences{Muted: w.muted, QuietHours: quietIf(w.quiet.Load())}, nil
}

// quietIf returns quiet hours that end in an hour, or none.
func quietIf(quiet bool) *recipients.QuietHours {
	if !quiet {
		return nil
	}

	now := time.Now().UTC()

	return &recipients.QuietHours{From: now.Add(-time.Hour).Format("15:04"), To: now.Add(time.Hour).Format("15:04"), Timezone: "UTC"}
}

// takePostponed removes alice's entries that wait for the end of quiet hours, and returns them.
func takePostponed(t *testing.T, f *Fallback) (entries []delayed.Entry) {
	t.Helper()

	members, err := f.rdb.ZPopMin(t.Context(), f.postponed[delivery.MainPartition].key("alice"), 100).Result()
	if err != nil {
		t.Fatal(err)
	}

	for _, member := range members {
		_, it := delivery.ParsePostponed("alice", fmt.Sprint(member.Member))
		entries = append(entries, it.Entry)
	}

	return entries
}

// everywhere makes ForgetTraced search all queues.
var everywhere = delayed.Trace{Spans: delayed.Since(0), Stored: true}

// node returns a Fallback that does not run.
func (w *world) node() *Fallback { return w.nodeWith(w.deps()) }

func (w *world) nodeWith(d Deps) *Fallback {
	return New(w.rdb, d, Options{Queue: delayed.Options{Budget: time.Minute}})
}

// run runs a Fallback until the test ends.
func (w *world) run(f *Fallback) *Fallback {
	var running sync.WaitGroup
	running.Go(func() { f.Run(w.t.Context()) })
	w.t.Cleanup(running.Wait)

	return f
}

// start runs a Fallback, and returns a function that adds an entry as a publish does.
func (w *world) start() (f *Fallback, add func(userID, text string)) {
	f = w.run(w.node())
	return f, func(userID, text string) {
		w.t.Helper()
		a := delayed.Addition{UserID: userID, Text: text, Delay: time.Second}
		keys := broker.Fallbacks(redisx.Keyspace{})
		w.must(nil, keys.Add(w.t.Context(), w.rdb, []delayed.Addition{a})[0])
		f.Notice()
	}
}

// stats are a node's outcomes, with those of Web Push and webhooks.
type stats struct{ Needless, Pushed, Told, Unreached, Refused, GivenUp uint64 }

func statsOf(f *Fallback) stats {
	n := f.Outcomes()
	return stats{n[needless], n[via.WebPush.Sent.Label], n[via.Webhook.Sent.Label], n[unreached], n[refused], n[givenUp]}
}

// next returns what is sent next.
func next(t *testing.T, w *world) string {
	t.Helper()
	await.True(t, "a message", func() bool { return len(w.sent) > 0 })
	return <-w.sent
}

func TestOnlyThoseWhoDoNotHaveItAreReached(t *testing.T) {
	w := newWorldAt(t, redistest.Start(t).Addr, 1, 2, 3, 4, 5)
	w.ack(2, "token", false)
	w.ack(3, "token", false) // but it has to be read
	read := notify.MarkRequest{IDs: []notify.ID{w.ids[4]}, Read: new(true)}
	w.must(w.b.Boxes().Apply(t.Context(), inbox.Change{UserID: "alice", Kind: inbox.MarkEach, Marks: read}))
	w.must(w.b.Boxes().Recall(t.Context(), "alice", w.ids[5]))
	await.True(t, "an ID that alice does not have", func() bool { return w.store("bob", 6, "") > w.ids[5] })

	f, add := w.start()

	unknown := delayed.Entry{UserID: "bob", Text: "1a20 f:unknown"}
	if later := f.handle(t.Context(), unknown); len(later) != 1 || later[0].Text != unknown.Text {
		t.Errorf("an entry whose notification may still be stored goes on as %q", later)
	}
	unknown.Age = inbox.PublishTime
	if later := f.handle(t.Context(), unknown); len(later) > 0 {
		t.Errorf("an entry whose notification was never stored goes on as %q", later)
	}

	add("alice", "1a30 f:1")
	add("alice", "1a10 f:2")
	add("alice", "1r10 f:3")
	add("alice", "1r10 f:4")
	add("alice", "1r10 f:5")
	add("bob", "1a20 f:6")
	add("bob", "nonsense")
	var got []string
	for range 4 {
		got = append(got, next(t, w))
	}
	slices.Sort(got)
	want := []string{"event alice 1", "event bob 6", `push alice 1 "1" []`, `push alice 3 "3" []`}
	if !slices.Equal(got, want) {
		t.Errorf("sent %q, want %q", got, want)
	}
	await.True(t, "all references to be dropped", func() bool { return len(w.references("alice"))+len(w.references("bob")) == 0 })
	await.True(t, "all outcomes", func() bool { return statsOf(f).Needless >= 3 })
	if s := statsOf(f); s.Pushed != 2 || s.Told != 2 || s.Needless != 3 || len(w.sent) > 0 {
		t.Errorf("%+v, and %d more were sent", s, len(w.sent))
	}
	w.expectReceipt("alice", 1, "backend waiting", "phone sent")
	w.expectReceipt("alice", 2)
	w.expectReceipt("alice", 3, "phone sent")
	w.expectReceipt("alice", 4)
	w.expectReceipt("bob", 6, "backend waiting")
}

func TestABusyPushServiceAndQuietHoursDelayIt(t *testing.T) {
	w := newWorldAt(t, redistest.Start(t).Addr, 7, 8)
	w.busy = "laptop"
	f, add := w.start()
	add("alice", "1a30 f:7")
	if got := []string{next(t, w), next(t, w)}; !slices.Equal(got, []string{"event alice 7", `push alice 7 "7" []`}) {
		t.Error(got)
	}
	rdb := w.rdb
	// later returns what waits for more than 50 seconds.
	later := func(n int) (list []string) {
		t.Helper()
		await.True(t, fmt.Sprint(n, " to wait"), func() bool {
			list = nil
			for _, key := range rdb.Keys(t.Context(), "fallback:*:due").Val() {
				from := fmt.Sprint(time.Now().Add(50 * time.Second).UnixMilli())
				list = append(list, rdb.ZRangeArgs(t.Context(), redis.ZRangeArgs{Key: key, ByScore: true, Start: from, Stop: "+inf"}).Val()...)
			}
			return len(list) == n
		})
		return list
	}
	if list := later(1); !strings.HasSuffix(list[0], " alice 1a10 f:7 laptop") {
		t.Errorf("%q waits, want it for the laptop alone", list)
	}
	w.quiet.Store(true)
	add("alice", "1a10 f:8")
	postponed := f.postponed[delivery.MainPartition].key("alice")
	await.True(t, "the entry to be postponed", func() bool { return rdb.ZCard(t.Context(), postponed).Val() == 1 })
	if len(w.sent) > 0 {
		t.Errorf("sent in quiet hours: %s", <-w.sent)
	}
	add("alice", "1a10 f:8")
	w.must(nil, w.b.Boxes().Erase(t.Context(), "alice"))
	if err := f.ForgetTraced(t.Context(), "alice", everywhere); err != nil {
		t.Error(err)
	}
	later(0)
	await.True(t, "nothing to be left", func() bool {
		return !slices.ContainsFunc(rdb.Keys(t.Context(), "*").Val(), func(key string) bool { return !strings.HasSuffix(key, ":served") })
	})
}

// Quiet hours are about the user's devices. What is muted is not for the backend either.
func TestPreferencesApplyToTheBackend(t *testing.T) {
	handle := func(quiet bool, muted ...string) ([]delayed.Entry, stats) {
		w := newWorld(t, 7)
		w.quiet.Store(quiet)
		w.muted = muted
		f := w.node()
		if next := f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a30 f:7"}); len(next) > 0 {
			t.Errorf("the entry goes on as %q", next)
		}
		return takePostponed(t, f), statsOf(f)
	}
	if later, got := handle(true); len(later) != 1 || !strings.HasPrefix(later[0].Text, "1a10 ") || got != (stats{Told: 1}) {
		t.Errorf("in quiet hours %+v, and later %+v", got, later)
	}
	if later, got := handle(false, "order.shipped"); len(later) > 0 || got != (stats{Needless: 1}) {
		t.Errorf("muted: %+v, and later %+v", got, later)
	}
}

// A browser's message must not be lost because another browser has got its own.
func TestEachBusyPushServiceGetsAnotherAttempt(t *testing.T) {
	w := newWorld(t, 7)
	var got []string
	w.push = func(_ context.Context, _ string, _ push.Notification, only ...string) ([]push.Outcome, error) {
		if len(only) == 0 {
			return []push.Outcome{{Subscription: "laptop", Result: push.Retry, RetryAfter: 2 * maxFailingTime}, {Subscription: "phone", Result: push.Retry}}, nil
		}
		got = append(got, only...)
		return []push.Outcome{{Subscription: only[0], Result: push.Delivered}}, nil
	}
	f := w.node()
	for _, next := range f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a10 f:7"}) {
		f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: next.Text, Age: next.After})
	}

	// A late retry goes through the channel's queue, and the other does not overtake it.
	queued, err := delivery.Waiting(t.Context(), f.rdb, f.keys, "alice")
	if err != nil {
		t.Fatal(err)
	}
	w.must(nil, f.ForgetTraced(t.Context(), "alice", everywhere)) // or the entries would queue up behind themselves
	for _, e := range slices.Backward(queued) {
		w.node().handle(t.Context(), e)
	}

	if !slices.Equal(got, []string{"laptop", "phone"}) {
		t.Errorf("sent to %q", got)
	}
}

// A push service must not keep a message for longer than the notification lives.
func TestAPushMessageLivesNoLongerThanItsNotification(t *testing.T) {
	server := miniredis.RunT(t)
	server.SetTime(time.Now())
	w := newWorldAt(t, server.Addr())
	w.store("alice", 7, `,"ttl":"5m"`)
	var got push.Notification
	w.push = func(_ context.Context, _ string, n push.Notification, _ ...string) ([]push.Outcome, error) {
		got = n
		return nil, nil
	}
	w.node().handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a10 f:7"})
	if got.TTL != 5*time.Minute {
		t.Errorf("the push service keeps it for %v", got.TTL)
	}
}

// A changed VAPID key must not look like users without a browser.
func TestRefusalsOfPushServicesAreCounted(t *testing.T) {
	phone := push.Outcome{Subscription: "phone", Result: push.Refused}
	for _, c := range []struct {
		laptop push.Result
		want   stats
	}{
		{push.Refused, stats{Refused: 1}},
		{push.Gone, stats{Refused: 1}},
		{push.Delivered, stats{Pushed: 1}},
		{push.Retry, stats{}},
	} {
		w := newWorld(t, 7)
		w.push = func(context.Context, string, push.Notification, ...string) ([]push.Outcome, error) {
			return []push.Outcome{phone, {Subscription: "laptop", Result: c.laptop}}, nil
		}
		f := w.node()
		f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a10 f:7"})
		if got := statsOf(f); got != c.want {
			t.Errorf("the laptop's is %v: %+v, want %+v", c.laptop, got, c.want)
		}
	}
}

func TestWhatIsGivenUpLeavesNoReference(t *testing.T) {
	w := newWorld(t, 7)
	f := w.node()
	if later := f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a10 f:7", Age: delivery.LongestWait + time.Second}); len(later) > 0 || len(w.references("alice")) > 0 {
		t.Errorf("%q is to be sent later; not dropped: %q", later, w.references("alice"))
	}
}

func TestABrowserThatIsGivenUpIsInTheReceipt(t *testing.T) {
	w := newWorld(t, 7)
	w.must(nil, w.b.Boxes().Reached(t.Context(), "alice", w.ids[7],
		inbox.Delivery{Subscription: "laptop", Outcome: inbox.DeliverySent},
		inbox.Delivery{Subscription: "phone", Outcome: inbox.DeliveryWaiting, Status: 503}))
	f := w.node()
	f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a10 f:7 phone", Age: delivery.LongestWait + time.Second})
	w.expectReceipt("alice", 7, "laptop sent", "phone given_up")
	if got := w.deliveries("alice", 7); !slices.ContainsFunc(got, func(d inbox.Delivery) bool { return d.Status == 503 }) {
		t.Errorf("the last status is lost: %+v", got)
	}
}

func TestAttemptsToTellTheBackendAreInTheReceipt(t *testing.T) {
	w := newWorld(t, 7)
	f := w.node()
	id := delivery.EventID("alice", w.ids[7])
	for _, c := range []struct {
		attempt Attempt
		want    []string
	}{
		{Attempt{ID: fmt.Sprint("presence_00_", w.ids[7]), Sent: true}, nil},
		{Attempt{ID: fmt.Sprint("PQ", w.ids[7]), Sent: true}, nil},
		{Attempt{ID: id, Status: 503}, []string{"backend waiting"}},
		{Attempt{ID: id, GivenUp: true}, []string{"backend given_up"}},
		{Attempt{ID: id, Sent: true}, []string{"backend sent"}},
	} {
		c.attempt.UserID = "alice"
		f.Tried(t.Context(), notify.ViaWebhook, c.attempt)
		w.expectReceipt("alice", 7, c.want...)
	}
}

// FuzzParse: an entry of the queue is the same after it was written again.
func FuzzParse(f *testing.F) {
	f.Add("60a30 17 sub")
	f.Add("60a30")
	f.Fuzz(func(t *testing.T, text string) {
		c, ok := sendpolicy.ParseEntry(text)
		if !ok {
			return
		}
		if again, ok := sendpolicy.ParseEntry(c.Text()); !ok || !reflect.DeepEqual(again, c) {
			t.Errorf("%q is %+v, and written again %+v", text, c, again)
		}
	})
}
