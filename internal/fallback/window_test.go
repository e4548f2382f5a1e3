package fallback

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// The fallback of most notifications here, and its code.
const (
	hourly     = `"fallback":{"after":"1h","unless":"read","via":["pager"],"digest":"1h"}`
	hourlyCode = "3600r00+pager/3600"
)

// inOffices runs a test on Redis and on the embedded one.
func inOffices(t *testing.T, test func(o *office)) {
	t.Parallel()
	t.Run("redis", func(t *testing.T) { t.Parallel(); test(newOffice(t, redistest.Start(t).Client())) })
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: miniredis.RunT(t).Addr()}, time.Minute))
		defer rdb.Close()
		test(newOffice(t, rdb))
	})
}

// due handles the entry of one of alice's notifications.
func (o *office) due(code string, id notify.ID) notify.ID {
	o.Helper()
	if next := o.f.handle(o.Context(), delayed.Entry{UserID: "alice", Text: fmt.Sprint(code, " ", id)}); len(next) > 0 {
		o.Fatalf("the entry goes on as %v", next)
	}
	return id
}

// join publishes a notification and lets its fallback come due.
func (o *office) join(text string) notify.ID {
	o.Helper()
	return o.due(hourlyCode, o.publish("alice", text, hourly))
}

// timers removes alice's timers from the queue and returns them, the earliest first.
func (o *office) timers() (list []delayed.Entry) {
	keys := broker.Fallbacks(redisx.Keyspace{})
	for _, queue := range []*delayed.Keys{keys.In("2"), keys.In("3"), {Queue: scheduledQueue}} {
		_, due := queue.Of(o.Context(), o.rdb, "alice", 0)
		for _, member := range o.rdb.ZRange(o.Context(), due, 0, -1).Val() {
			if added, text, ok := strings.Cut(member, " alice "); ok {
				e := delayed.Entry{UserID: "alice", Text: text}
				e.Added, _ = strconv.ParseInt(added, 10, 64)
				list = append(list, e)
				o.must(o.rdb.ZRem(o.Context(), due, member).Err())
			}
		}
	}
	return list
}

func (o *office) timer() delayed.Entry {
	o.Helper()
	list := o.timers()
	if len(list) != 1 {
		o.Fatalf("the timers are %+v, want one", list)
	}
	return list[0]
}

// fire handles a timer, and expects its pause and the listings that the pager gets.
func (o *office) fire(timer delayed.Entry, again time.Duration, want ...string) []delivery.Message {
	o.Helper()
	var wantNext []delayed.Next
	if again > 0 {
		wantNext = []delayed.Next{{Text: timer.Text, After: again}}
	}
	next, got := o.f.handle(o.Context(), timer), o.pager.take()
	var listings []string
	for _, m := range got {
		listings = append(listings, listing(m))
	}
	if !slices.Equal(next, wantNext) || !slices.Equal(listings, want) {
		o.Fatalf("sent %q and goes on as %v; want %q and %v", listings, next, want, wantNext)
	}
	return got
}

// postpones handles a timer, and expects it to wait for the end of quiet hours.
func (o *office) postpones(timer delayed.Entry) {
	o.Helper()
	o.fire(timer, 0)

	if got := takePostponed(o.T, o.f); len(got) != 1 || got[0].Text != timer.Text {
		o.Fatalf("postponed %+v, want %+v", got, timer)
	}
}

func (o *office) expectReceipt(id notify.ID, want string) {
	o.Helper()
	n, _, err := o.b.Boxes().Notification(o.Context(), "alice", id)
	o.must(err)
	var got []string
	for _, d := range n.Deliveries {
		got = append(got, d.Subscription+":"+string(d.Outcome))
	}
	if slices.Sort(got); strings.Join(got, " ") != want {
		o.Errorf("the receipt of %s has %q, want %q", n.JSON, got, want)
	}
}

func (o *office) expectCounts(want string) {
	o.Helper()
	var got []string
	for outcome, n := range o.f.Outcomes() {
		if n > 0 {
			got = append(got, fmt.Sprint(outcome, "=", n))
		}
	}
	if slices.Sort(got); strings.Join(got, " ") != want {
		o.Errorf("counted %q, want %q", got, want)
	}
}

func (o *office) read(upTo notify.ID) {
	o.Helper()
	_, err := o.b.Boxes().Apply(o.Context(), inbox.Change{UserID: "alice", Device: "token", Kind: inbox.ReadUpTo, UpTo: upTo})
	o.must(err)
}

func TestADigestListsWhatIsStillUnread(t *testing.T) {
	inOffices(t, func(o *office) {
		ctx := o.Context()
		read, recalled, edited := o.join("read"), o.join("recalled"), o.join("draft")
		o.due("3600a00+pager/3600", o.publish("alice", "acked", hourly))
		o.due(hourlyCode, o.publish("alice", "replaced", `"collapseKey":"k",`+hourly))
		muted := o.due(hourlyCode, o.publish("alice", "muted", `"kind":"ads",`+hourly))
		off := o.due(hourlyCode, o.publish("alice", "off", `"kind":"tips",`+hourly))
		newest := o.join("newest")

		o.read(read)
		_, err := o.b.Boxes().Recall(ctx, "alice", recalled)
		o.must(err)
		_, _, err = o.b.Boxes().UpdateMessage(ctx, "alice", edited, []byte(`"edited"`))
		o.must(err)
		_, err = o.b.Boxes().AcknowledgeRange(ctx, "alice", "token", notify.Ack{UpTo: newest})
		o.must(err)
		o.publish("alice", "without a fallback", `"collapseKey":"k"`)
		d, err := recipients.ParseDocument([]byte(`{"muted":["ads"],"channels":{"tips":{"pager":false}}}`))
		o.must(errors.Join(err, o.b.Preferences().PutEach(ctx, []string{"alice"}, []recipients.Document{d})[0]))

		m := o.fire(o.timer(), 0, "newest edited")[0]
		if m.ID != newest || m.Frame != m.Digest.Frames[0] || m.Digest.Count != 2 {
			o.Errorf("%+v, %+v", m, m.Digest)
		}
		for id, want := range map[notify.ID]string{read: "", edited: ":sent", newest: ":sent", muted: "*:muted", off: "*:turned_off"} {
			o.expectReceipt(id, want)
		}
		o.expectCounts("needless=6 pager_sent=1")

		o.read(o.join("read in time"))
		o.fire(o.timer(), 0)
	})
}

func TestALongDigestCountsWhatItDoesNotList(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())
	oldest, want := o.join("oldest"), []string{}
	for i := range delivery.MaxDigest {
		o.join(fmt.Sprint(i))
		want = slices.Insert(want, 0, fmt.Sprint(i))
	}
	if m := o.fire(o.timer(), 0, strings.Join(want, " "))[0]; m.Digest.Count != delivery.MaxDigest+1 {
		t.Errorf("the count is %d", m.Digest.Count)
	}
	o.expectReceipt(oldest, ":sent")
}

// A node that dies leaves its entry to another, which handles it from the start.
func TestEveryStepOfADigestCanBeRepeated(t *testing.T) {
	inOffices(t, func(o *office) {
		a := o.join("a")
		timer := o.timer() // as if the node had died before it added the timer
		if o.due(hourlyCode, a); o.timer() != timer {
			o.Fatal("the repeat has added another timer")
		}
		o.join("b")
		o.timer()

		var c notify.ID
		o.pager.respond = func(delivery.Message) ([]delivery.Outcome, error) {
			c = o.join("c") // while the message is on its way
			return nil, errors.New("no response")
		}
		first := o.fire(timer, retryPause, "b a")[0]
		next := o.timer()
		o.pager.respond = nil
		o.read(a)
		if again := o.fire(timer, 0, "b")[0]; again.EventID() != first.EventID() {
			o.Errorf("the windows are %d and %d", first.Digest.Window, again.Digest.Window)
		}
		o.fire(timer, 0)

		if m := o.fire(next, 0, "c")[0]; m.Digest.Window == first.Digest.Window {
			o.Error("two windows have one id")
		}
		o.due(hourlyCode, c) // after its window has ended
		o.join("d")
		o.fire(o.timer(), 0, "d")
	})
}

func TestTheShortestDigestClosesTheWindow(t *testing.T) {
	inOffices(t, func(o *office) {
		o.join("hourly")
		late := o.timer()
		o.due("3600r00+pager/86400", o.publish("alice", "daily", hourly))
		if o.timer() != late {
			o.Fatal("a longer digest has moved the timer")
		}
		o.due("3600r00+pager/1", o.publish("alice", "soon", hourly))
		soon := o.timer()
		if o.fire(late, 0); soon.Added >= late.Added || o.timer() != soon {
			o.Fatalf("%+v must lead to the earlier %+v", late, soon)
		}
		o.fire(soon, 0, "soon daily hourly")
	})
}

func TestADigestHasTheNewestStateOfAGroup(t *testing.T) {
	inOffices(t, func(o *office) {
		const group, code = `"workspace":"w","group":{"key":"post 9"},` + hourly, hourlyCode + via.GroupMark
		o.due(code, o.publish("alice", "one", group))
		second := o.publish("alice", "two", group)
		o.publish("alice", "three", group)
		if m := o.fire(o.timer(), 0, "three")[0]; !strings.Contains(m.Frame, `"count":3`) {
			o.Error(m.Frame)
		}
		if o.due(code, second); len(o.timers()) > 0 {
			o.Error("the item that was listed has opened another window")
		}

		four := o.due(code, o.publish("alice", "four", group))
		o.read(four)
		o.publish("alice", "without a fallback", `"workspace":"w","group":{"key":"post 9"}`)
		o.fire(o.timer(), 0)

		o.read(o.due(code, o.publish("alice", "five", group)))
		o.publish("alice", "for another channel", `"workspace":"w","group":{"key":"post 9"},"fallback":{"after":"1h","via":["webpush"]}`)
		o.fire(o.timer(), 0)
	})
}

func TestARetryFollowsGroupsAndPreferences(t *testing.T) {
	inOffices(t, func(o *office) {
		o.pager.respond = func(delivery.Message) ([]delivery.Outcome, error) {
			return []delivery.Outcome{{Result: delivery.Retry, RetryAfter: time.Hour}}, nil
		}
		o.due(hourlyCode+via.GroupMark, o.publish("alice", "one", `"group":{"key":"g"},`+hourly))
		timer := o.timer()
		o.fire(timer, time.Hour, "one")
		second := o.publish("alice", "two", `"group":{"key":"g"}`)
		o.fire(timer, time.Hour, "two")
		o.prefer("alice", `{"channels":{"*":{"pager":false}}}`)
		o.fire(timer, 0)
		o.expectReceipt(second, ":turned_off")
	})
}

func TestOneDigestFollowsTheQuietHours(t *testing.T) {
	inOffices(t, func(o *office) {
		o.quiet = true
		a := o.due("3600r20+pager/3600", o.publish("alice", "a", hourly))
		for _, timer := range o.timers() {
			if strings.Contains(timer.Text, "webhook") {
				o.fire(timer, 0)
			} else {
				o.postpones(timer)
			}
		}
		if got := o.hook.take(); len(got) != 1 {
			o.Errorf("the backend got %+v", got)
		}
		o.expectReceipt(a, "*:quiet :waiting")
		o.join("b")
		timer := o.timer()
		o.postpones(timer)
		o.quiet = false
		o.fire(timer, 0, "b a")

		o.quiet = true
		o.due("3600r02+pager/3600", o.publish("alice", "urgent", hourly))
		o.join("c")
		if m := o.fire(o.timer(), 0, "c urgent")[0]; m.Urgency != notify.UrgencyHigh {
			o.Errorf("the urgency is %v", m.Urgency)
		}
	})
}

func TestOnlyABusyReceiverGetsADigestAgain(t *testing.T) {
	inOffices(t, func(o *office) {
		o.pager.respond = func(m delivery.Message) ([]delivery.Outcome, error) {
			list := []delivery.Outcome{{Receiver: "desk", Result: delivery.Retry, RetryAfter: time.Hour}}
			if m.Receiver == "" {
				list = append(list, delivery.Outcome{Receiver: "belt", Result: delivery.Sent})
			}
			return list, nil
		}
		a, b := o.join("a"), o.join("b")
		timer := o.timer()
		o.fire(timer, time.Hour, "b a")
		if m := o.fire(timer, time.Hour, "b a")[0]; m.Receiver != "desk" {
			o.Errorf("the retry is for %q", m.Receiver)
		}
		o.expectReceipt(a, "belt:sent desk:waiting")
		timer.Age = delivery.LongestWait + time.Second
		o.fire(timer, 0)
		o.expectReceipt(a, "belt:sent desk:given_up")
		o.expectReceipt(b, "belt:sent desk:given_up")
		o.expectCounts("given_up=1 pager_sent=1")
	})
}

// An urgent event adds a second timer to a window whose first one waits for the end of quiet hours.
func TestTwoTimersOfAWindowRetryItOnce(t *testing.T) {
	inOffices(t, func(o *office) {
		o.pager.respond = func(delivery.Message) ([]delivery.Outcome, error) {
			return []delivery.Outcome{{Receiver: "desk", Result: delivery.Retry, RetryAfter: time.Hour}}, nil
		}
		id := o.join("a")
		timer := o.timer()
		o.fire(timer, time.Hour, "a")

		window, _, err := o.f.windows.WindowOf(o.Context(), "alice", "pager", id)
		o.must(err)

		w := digests.Window{UserID: "alice", Channel: "pager", ID: window}
		lock := func(holder string, waiting ...string) bool {
			state, err := o.f.windows.State(o.Context(), w)
			o.must(err)
			locked, err := o.f.windows.LockRetry(o.Context(), w, waiting, state.Closes, holder)
			o.must(err)
			return locked
		}

		o.must(o.f.windows.SettleAs(o.Context(), w, everyReceiver, "")) // a timer that has lost the first attempt
		if lock("other", everyReceiver...) {
			o.Error("a timer would send to a receiver that no longer waits")
		}
		for range 2 { // the second time after a crash
			if !lock("other", "desk") {
				o.Fatal("the other timer cannot retry")
			}
		}
		o.must(o.f.windows.SettleAs(o.Context(), w, everyReceiver, "loser")) // even if it says so late
		o.fire(timer, retryPause)
		o.must(o.f.windows.SettleAs(o.Context(), w, []string{"desk"}, "other"))

		o.pager.respond = func(delivery.Message) ([]delivery.Outcome, error) {
			if lock("other", "desk") {
				o.Error("the other timer would send at the same time")
			}
			return []delivery.Outcome{{Receiver: "desk", Result: delivery.Sent}}, nil
		}
		o.fire(timer, 0, "a")

		if lock("other", "desk") {
			o.Error("the other timer would send afterwards")
		}
	})
}

func TestTheAttemptsOfAQueuedDigestAreInEachReceipt(t *testing.T) {
	inOffices(t, func(o *office) {
		var ids []notify.ID
		for range 3 {
			ids = append(ids, o.due("3600r20/3600", o.publish("alice", "x", hourly)))
		}
		o.read(ids[0])
		o.fire(o.timer(), 0)
		o.expectReceipt(ids[1], ":waiting")
		o.f.Tried(o.Context(), notify.ViaWebhook, Attempt{UserID: "alice", ID: o.hook.take()[0].EventID(), Sent: true})
		for i, want := range []string{"", ":sent", ":sent"} {
			o.expectReceipt(ids[i], want)
		}
	})
}

func TestADigestIsRetriedInAFullRedis(t *testing.T) {
	t.Parallel()

	o := newOffice(t, redistest.StartAlone(t).Client())
	outcome := delivery.Outcome{Receiver: "desk", Result: delivery.Retry, RetryAfter: time.Hour}
	o.pager.respond = func(delivery.Message) ([]delivery.Outcome, error) { return []delivery.Outcome{outcome}, nil }

	o.join("a")
	timer := o.timer()
	o.fire(timer, time.Hour, "a")

	o.must(o.rdb.ConfigSet(t.Context(), "maxmemory", "1").Err())
	if err := o.rdb.Set(t.Context(), "key", 1, 0).Err(); !redis.HasErrorPrefix(err, "OOM") {
		t.Fatalf("Redis is not full: %v", err)
	}

	o.fire(timer, time.Hour, "a")

	outcome.Result = delivery.Sent
	o.fire(timer, 0, "a")
	o.fire(timer, 0)
}

// Redis may fill up while an email is being sent. If its rest could not move on, the email would be sent again.
func TestTheRestOfADigestMovesOnInAFullRedis(t *testing.T) {
	t.Parallel()

	o := newOffice(t, redistest.StartAlone(t).Client())
	o.join("a")

	windows, err := o.f.windows.Live(t.Context(), "alice")
	o.must(err)

	from := windows[0].Window
	members, err := o.f.windows.Members(t.Context(), from)
	o.must(err)
	o.must(o.f.windows.Seal(t.Context(), from))
	o.must(o.rdb.ConfigSet(t.Context(), "maxmemory", "1").Err())

	lane := digests.Lane{Pause: digests.Continuation, Part: 1, Closes: time.Now().Add(time.Hour).UnixMilli()}
	timer, err := o.f.windows.Rejoin(t.Context(), from, from.ID+1, members[0], digests.Group{}, lane, nil)
	o.must(err)
	o.must(o.f.addTimer(t.Context(), timer))
	o.must(o.f.setRescueAlarm(t.Context(), "alice", time.Now()))

	if moved, _ := o.f.windows.Members(t.Context(), timer.Window); timer.Window == from || len(moved) != 1 {
		t.Errorf("the window %v has the members %v", timer.Window, moved)
	}
}

func TestADigestWithTooManyGroupsToFollowIsBounded(t *testing.T) {
	t.Parallel()

	o := newOffice(t, redistest.Start(t).Client())
	like := func(key string) {
		o.due(hourlyCode+via.GroupMark, o.publish("alice", "like", `"group":{"key":"`+key+`"},`+hourly))
	}

	const quiet, busy = 1000, 5

	for i := range quiet {
		like(fmt.Sprint("quiet", i))
	}
	for i := range 200 {
		like(fmt.Sprint("busy", i%busy))
	}

	if n := o.rdb.ZCard(t.Context(), redisx.UserKey("alice", "digested")).Val(); n > quiet+busy {
		t.Errorf("%d members for %d groups", n, quiet+busy)
	}
}

func TestAStoredDigestKeepsAGroupWhoseItemIsReplaced(t *testing.T) {
	inOffices(t, func(o *office) {
		const fallback = `"fallback":{"after":"1h","unless":"read","via":["webhook"],"digest":"1h"}`
		const code = "3600r20/3600"

		for _, key := range []string{"before the log's start", "within the log"} {
			group := `"group":{"key":"` + key + `"},` + fallback
			o.due(code+via.GroupMark, o.publish("alice", "owed", group))
			o.fire(o.timer(), 0)
			stored := o.hook.take()[0]

			o.publish("alice", "later", group)
			for range 200 {
				o.due(hourlyCode, o.publish("alice", "progress", `"collapseKey":"k",`+hourly))
			}
			o.fire(o.timer(), 0, "progress")

			m, ok, err := o.f.Refresh(o.Context(), "webhook", "alice", stored.EventID(), stored.Frame)
			if !ok || listing(m) != "owed" {
				o.Errorf("%s: the retry is %+v, %v", key, m, err)
			}
		}
	})
}

func TestADigestsStateIsBoundedAndErased(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())
	ctx, keys := t.Context(), []string{redisx.UserKey("alice", "windows"), redisx.UserKey("alice", "digested")}
	o.join("oldest")
	for range 300 {
		o.due(hourlyCode, o.publish("alice", "progress", `"collapseKey":"k",`+hourly))
	}
	if n := o.rdb.ZCard(ctx, keys[1]).Val(); n > 70 || o.rdb.PTTL(ctx, keys[0]).Val() < maxFailingTime || o.rdb.PTTL(ctx, keys[1]).Val() < maxFailingTime {
		t.Errorf("%d members for two notifications, or the keys do not expire as they should", n)
	}
	o.fire(o.timer(), 0, "progress oldest")

	for range 300 {
		o.due(hourlyCode+via.GroupMark, o.publish("alice", "like", `"group":{"key":"g"},`+hourly))
	}
	if n := o.rdb.ZCard(ctx, keys[1]).Val(); n > 70 {
		t.Errorf("%d members with a group", n)
	}
	o.fire(o.timer(), 0, "like")

	o.join("a")
	o.must(o.f.ForgetTraced(ctx, "alice", everywhere))
	if o.rdb.Exists(ctx, keys...).Val() != 0 || len(o.timers()) > 0 {
		t.Error("something is left")
	}
	o.join("between the stages of the erasure")
	o.must(o.b.Boxes().Erase(ctx, "alice"))
	if o.fire(o.timer(), 0); o.rdb.Exists(ctx, keys...).Val() != 0 {
		t.Error("something is left after the window")
	}
}

func TestADigestWaitsWhileRedisIsFull(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.StartAlone(t).Client())
	o.join("a")
	timer, b := o.timer(), o.publish("alice", "b", hourly)
	o.must(o.rdb.ConfigSet(t.Context(), "maxmemory", "1").Err())
	entry := delayed.Entry{UserID: "alice", Text: fmt.Sprint(hourlyCode, " ", b)}
	o.fire(entry, retryPause)
	o.fire(timer, 0, "a")
	o.must(o.rdb.ConfigSet(t.Context(), "maxmemory", "0").Err())
	o.fire(entry, 0)
	o.fire(o.timer(), 0, "b")
}
