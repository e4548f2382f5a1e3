package explain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/membership"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
)

// tests/e2e/explain_test.go has the causes that one gateway can show. Here other nodes answer.

// newExplainer returns one whose nodes answer with what ask returns, and a broker to publish with.
func newExplainer(t *testing.T, ask func(id notify.ID) []Node) (*Explainer, notify.ID) {
	t.Helper()
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: miniredis.RunT(t).Addr()}, 10*time.Second))
	t.Cleanup(func() { _ = rdb.Close() })
	b := broker.New(rdb, broker.Options{Budget: 10 * time.Second})
	receipts, _, err := b.Publish(t.Context(), []notify.Draft{{UserID: "42", Kind: "order", Message: []byte("1")}}, broker.Idempotency{})
	if err != nil {
		t.Fatal(err)
	}
	id := receipts[0].ID
	return New(Deps{
		Redis: rdb, Journal: NewJournal(rdb, redisx.Keyspace{}, 10*time.Second, time.Hour, slog.Default()),
		Broker: b, Schedule: schedule.New(rdb, "n", nil, schedule.Options{Budget: 10 * time.Second}),
		Ask: func(context.Context, string, []byte) (answers []membership.Answer) {
			for _, n := range ask(id) {
				a := membership.Answer{Node: n.Name, About: membership.About{Host: n.Host}}
				if a.Body, _ = json.Marshal(n); n.Silent != "" {
					a.Err = errors.New(n.Silent)
				}
				answers = append(answers, a)
			}
			return answers
		},
	}), id
}

func TestOtherNodesTellTheCause(t *testing.T) {
	began := time.Now()
	closed := func(at time.Duration, why string, upTo notify.ID) history.Event {
		return history.Event{What: history.Closed, At: began.Add(at), Opened: began.Add(at - time.Minute), Why: why, ID: upTo, Session: "s1"}
	}
	for name, row := range map[string]struct {
		nodes func(id notify.ID) []Node
		cause Cause
		text  string
	}{
		"a node that does not hear Redis": {func(id notify.ID) []Node {
			return []Node{{Name: "a"}, {Name: "b", Host: "web-2", Problem: "subscription lost", Connections: []Connection{{Position: id - 1}}}}
		}, NodeDeaf, "web-2 (b), which is not ready: subscription lost."},
		"a node that is behind": {func(id notify.ID) []Node {
			return []Node{{Name: "b", Connections: []Connection{{Position: id - 1}}}}
		}, NodeDeaf, "has not heard of it yet"},
		"a client that does not read": {func(id notify.ID) []Node {
			return []Node{{Name: "b", Connections: []Connection{{Position: id, Waiting: 4000}}}}
		}, Unacknowledged, "4000 bytes wait"},
		"a client that fell silent": {func(notify.ID) []Node {
			return []Node{{Name: "a", Events: []history.Event{closed(0, history.Dead, 7)}}}
		}, ConnectionLost, "stopped responding"},
		"a client that fell silent with it in its queue": {func(id notify.ID) []Node {
			return []Node{{Name: "a", Events: []history.Event{closed(0, history.Dead, id)}}}
		}, ConnectionLost, "The user is not connected: a connection ended"},
		"a client that is being replayed to": {func(notify.ID) []Node {
			return []Node{{Name: "b", Connections: []Connection{{Resumed: true, Replaying: true}}}}
		}, Unacknowledged, "still being sent what it has missed"},
		"the newest node knows more": {func(notify.ID) []Node {
			return []Node{{Name: "a", Events: []history.Event{closed(-time.Hour, "4002", 7)}}, {Name: "b", Events: []history.Event{closed(0, "1000", 7)}}}
		}, Offline, "the client closed it"},
		"a refused connect after the end": {func(notify.ID) []Node {
			return []Node{{Name: "a", Events: []history.Event{closed(0, "1000", 7), {What: history.Refused, At: began.Add(time.Second), Why: "overloaded"}}}}
		}, ConnectRefused, "the gateway responded with overloaded"},
		"a client that breaks the protocol": {func(notify.ID) []Node {
			return []Node{{Name: "a", Events: []history.Event{closed(0, "1002", 7)}}}
		}, Misuse, "(1002)"},
		"a node that does not answer": {func(notify.ID) []Node {
			return []Node{{Name: "a", Since: began}, {Name: "b", Silent: "the node does not answer"}}
		}, Offline, "no device has acknowledged it. But the gateway b did not respond"},
	} {
		t.Run(name, func(t *testing.T) {
			e, id := newExplainer(t, row.nodes)
			a, err := e.Explain(t.Context(), "42", strconv.FormatInt(int64(id), 10))
			if err != nil || a.Cause != row.cause || !strings.Contains(a.Text, row.text) || a.Kind != "order" {
				t.Errorf("%+v, %v; want %s and %q", a, err, row.cause, row.text)
			}
			if u := e.User(t.Context(), "42"); len(u.Notifications) != 1 || !reflect.DeepEqual(u.Notifications[0], a) || !u.Known {
				t.Errorf("the user's page says %+v", u)
			}
		})
	}
}

func TestARememberedConnectionIsNotDoubted(t *testing.T) {
	e, _ := newExplainer(t, func(id notify.ID) []Node {
		return []Node{{Name: "a", Events: []history.Event{{What: history.Closed, At: time.Now(), Why: "1000", ID: id}}}}
	})
	if a := e.User(t.Context(), "42").Notifications[0]; a.Cause != Offline || strings.Contains(a.Note, "never have connected") {
		t.Errorf("%+v", a)
	}
}

func TestWhatTheUserMarkedAsUnreadHasArrived(t *testing.T) {
	for device, want := range map[string]Cause{"token": Delivered, backendDevice: Offline} {
		e, id := newExplainer(t, func(notify.ID) []Node { return nil })
		for _, read := range []bool{true, false} {
			if _, err := e.Broker.Boxes().Apply(t.Context(), inbox.Change{UserID: "42", Device: device, Kind: inbox.MarkEach, Marks: notify.MarkRequest{IDs: []notify.ID{id}, Read: &read}}); err != nil {
				t.Fatal(err)
			}
		}
		if a := e.User(t.Context(), "42").Notifications[0]; a.Cause != want || a.ReadAt != nil {
			t.Errorf("marked by %s: %+v, want %s", device, a, want)
		}
	}
}

func TestALossIsClaimedOnlyWithEvidence(t *testing.T) {
	e, id := newExplainer(t, func(notify.ID) []Node { return nil })
	e.started, e.RedisStarted = time.Now().Add(-time.Hour), func(context.Context) time.Time { return time.UnixMilli(int64(id)) }
	for _, row := range []struct {
		id    notify.ID
		saw   bool
		cause Cause
		says  string
	}{
		{17, true, NeverPublished, "13 digits"}, {id / 10, true, NeverPublished, "13 digits"},
		{id - 1000, false, NeverPublished, "If the id is right"}, {id - 2*3600_000, true, NeverPublished, "no trace"},
		{id - 1000, true, DataLost, "seen Redis lose data"},
	} {
		e.SawLoss = func() bool { return row.saw }
		a, err := e.Explain(t.Context(), "43", strconv.FormatInt(int64(row.id), 10))
		if err != nil || a.Cause != row.cause || !strings.Contains(a.Text+a.Note, row.says) || a.At.Year() == 1970 {
			t.Errorf("%+v: %+v, %v", row, a, err)
		}
	}
}

func TestAPrintedTimeIsAReference(t *testing.T) {
	e, id := newExplainer(t, func(notify.ID) []Node { return nil })
	at := time.UnixMilli(int64(id)).UTC()
	for _, text := range []string{at.Format(time.DateTime), at.Format(time.DateTime) + " UTC", clock(at), strings.TrimSuffix(clock(at), " UTC")} {
		if a, err := e.Explain(t.Context(), "42", text); err != nil || a.ID != id {
			t.Errorf("%s: %+v, %v", text, a, err)
		}
	}
	if a, err := e.Explain(t.Context(), "42", clock(at.Add(-48*time.Hour))); err != nil || !strings.HasPrefix(a.Text, "Nothing is stored") || a.Note != traceless {
		t.Errorf("%+v, %v", a, err)
	}
	if u := e.User(t.Context(), "43"); !strings.Contains(u.Note, traceless) {
		t.Errorf("an empty timeline says %q", u.Note)
	}
}

func TestEveryEndingHasAdvice(t *testing.T) {
	for why, end := range endings {
		if advice[end.cause] == "" || end.because == "" {
			t.Errorf("%s lacks words: %+v", why, end)
		}
	}
}

func TestAConnectionWithoutNotificationsHasItsDuration(t *testing.T) {
	now := time.Now()
	for lasted, want := range map[time.Duration]string{0: "ended at once", time.Hour: "ended after 1h0m0s"} {
		closed := history.Event{What: history.Closed, Why: history.Lost, At: now, Opened: now.Add(-lasted)}
		if got := (&facts{nodes: []Node{{Events: []history.Event{closed}}}}).past()[0].Text; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLateWorkWritesNothingForAnErasedUser(t *testing.T) {
	e, id := newExplainer(t, nil)
	past := history.Log{Keep: e.Journal.Keep}
	late := history.Event{What: history.Channel, UserID: "42", ID: id, Why: delivery.Removed, Ref: "email"}
	past.Add(late)
	e.Journal.Keep(history.Event{What: history.Erased, UserID: "42", At: time.UnixMilli(int64(id))})
	past.Add(late)
	past.Add(history.Event{What: history.Skipped, UserID: "42", Kind: "afterwards"})
	if events, _, err := e.Journal.read(t.Context(), "42"); err != nil || len(events) != 1 || events[0].Kind != "afterwards" {
		t.Errorf("%+v, %v", events, err)
	}
}

// The node has not heard of the erasure, or a send has taken longer than the node remembers it.
func TestAJournalOutlastsNoErasure(t *testing.T) {
	e, id := newExplainer(t, nil)
	if err := e.Broker.Boxes().Erase(t.Context(), "42"); err != nil {
		t.Fatal(err)
	}
	e.Journal.Keep(history.Event{At: time.Now(), What: history.Outcome, UserID: "42", ID: id, Why: "sent", Ref: "email"})
	e.Journal.Keep(history.Event{At: time.Now(), What: history.Outcome, UserID: "42", ID: id, Why: "sent", Ref: "email", Detail: "0123456789ab\t"})
	if e.Journal.Flush(); e.Redis.Exists(t.Context(), e.Journal.key("42")).Val() != 0 {
		t.Error("the journal is back")
	}
}

func TestAForgottenReceiptIsNotCalledSkipped(t *testing.T) {
	e, first := newExplainer(t, func(notify.ID) []Node { return nil })
	ctx, boxes := t.Context(), e.Broker.Boxes()
	receipts, _, err := e.Broker.Publish(ctx, []notify.Draft{{UserID: "42", Message: []byte("2")}}, broker.Idempotency{})
	e.Journal.Keep(history.Event{At: time.Now(), UserID: "42", What: history.Channel, ID: first, Why: delivery.QuietHours, Ref: notify.ViaWebPush})
	sent := inbox.Delivery{Subscription: "s", Outcome: inbox.DeliverySent, At: time.Now().UnixMilli()}
	if err = errors.Join(err, boxes.Reached(ctx, "42", first, sent)); err == nil {
		_, err = boxes.Recall(ctx, "42", first)
	}
	if err != nil {
		t.Fatal(err)
	}
	if a, _ := e.Explain(ctx, "42", fmt.Sprint(first)); (*a.Channels)[notify.ViaWebPush].State != Sent || a.Note != "Its kind and title were not kept." {
		t.Errorf("with its receipt: %+v", a)
	}
	if err := boxes.Reached(ctx, "42", receipts[0].ID, sent); err != nil { // which removes the older record
		t.Fatal(err)
	}
	if a, _ := e.Explain(ctx, "42", fmt.Sprint(first)); a.Cause != Recalled || len(*a.Channels) > 0 || !strings.Contains(a.Note, "no longer known") {
		t.Errorf("without its receipt: %+v", a)
	}
}

func TestATrimmedNotificationSaysWhatIsNotKnown(t *testing.T) {
	e, id := newExplainer(t, func(notify.ID) []Node { return nil })
	e.Journal.Keep(history.Event{At: time.Now(), UserID: "42", What: history.Channel, ID: id, Why: delivery.NoReceiver, Ref: notify.ViaWebPush})
	if _, _, err := e.Broker.Publish(t.Context(), []notify.Draft{{UserID: "42", Message: []byte("2")}}, broker.Idempotency{}); err != nil {
		t.Fatal(err)
	}
	if err := e.Redis.XTrimMaxLen(t.Context(), "user:{42}:log", 1).Err(); err != nil {
		t.Fatal(err)
	}
	for asked, want := range map[notify.ID]string{
		id:     "Whether another channel sent it is no longer known.",
		id - 1: "This assumes that the id is right. Whether it was delivered, or a fallback was sent, is no longer known.",
	} {
		if a, err := e.Explain(t.Context(), "42", fmt.Sprint(asked)); a.Cause != Trimmed || a.Note != want {
			t.Errorf("%+v, %v; want the note %q", a, err, want)
		}
	}

	if a, err := e.Explain(t.Context(), "42", fmt.Sprint(id)); !strings.Contains(a.Text, "may have been recalled or replaced") {
		t.Errorf("the record of a recall is trimmed too: %+v, %v", a, err)
	}
}

func TestTheSearchesOfARequestShareOneTimeout(t *testing.T) {
	e, id := newExplainer(t, func(notify.ID) []Node { return nil })
	f := e.ask(t.Context(), "42")
	if err := e.findPlans(t.Context(), f, map[notify.ID]int64{1: 1}); err != nil || f.searchTime == 0 {
		t.Fatalf("a search has used %v: %v", f.searchTime, err)
	}
	f.searchTime, f.incomplete = search, false
	if a, err := e.notification(t.Context(), f, id); err != nil || !strings.Contains(a.Note, "did not finish") {
		t.Errorf("%+v, %v", a, err)
	}
}

func TestALateTakeoverWritesNothingForAnErasedUser(t *testing.T) {
	e, id := newExplainer(t, nil)
	past := history.Log{Keep: e.Journal.Keep}
	e.Journal.Keep(history.Event{What: history.Erased, UserID: "42", At: time.UnixMilli(int64(id))})
	past.Add(history.Event{What: history.Taken, UserID: "42", ID: id - 1, Why: "push", Ref: "browser"})
	if events, _, err := e.Journal.read(t.Context(), "42"); err != nil || len(events) != 0 {
		t.Errorf("%+v, %v", events, err)
	}
}

func TestAJournalThatAnOlderReleaseMayHaveTrimmedIsNotComplete(t *testing.T) {
	e, id := newExplainer(t, func(notify.ID) []Node { return nil })
	for range olderJournalLength {
		e.Journal.Keep(history.Event{At: time.UnixMilli(int64(id) + 1), UserID: "42", What: history.Channel, ID: id + 1, Why: delivery.Removed, Ref: "email"})
	}
	if a, err := e.Explain(t.Context(), "42", fmt.Sprint(id)); !strings.Contains(a.Note, "Whether it had a fallback is no longer known.") {
		t.Errorf("%+v, %v", a, err)
	}
}
