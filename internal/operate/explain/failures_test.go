package explain

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func journalOn(rdb redisx.Commands) *Journal {
	return NewJournal(rdb, redisx.Keyspace{}, time.Minute, time.Hour, slog.New(slog.DiscardHandler))
}

func embeddedRedis(t *testing.T) (*miniredis.Miniredis, redisx.Commands) {
	server := miniredis.RunT(t)
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: server.Addr()}, time.Minute))
	t.Cleanup(func() { _ = rdb.Close() })
	return server, rdb
}

func outcomeEvent(userID, channel string, at time.Time, d inbox.Delivery) history.Event {
	text, _ := json.Marshal(inbox.Record{Delivery: d})
	return history.Event{At: at, What: history.Outcome, UserID: userID, ID: 7, Ref: channel, Why: string(d.Outcome), Detail: string(text)}
}

func rejection(userID, channel string, at time.Time) history.Event {
	return outcomeEvent(userID, channel, at, inbox.Delivery{Outcome: inbox.DeliveryRefused, Status: 400})
}

// allFailures reads every page, and returns each entry as "user channel".
func allFailures(t *testing.T, j *Journal, q FailureQuery) (all []string) {
	t.Helper()
	for newest := int64(notify.MaxID); ; {
		page, err := j.Failures(t.Context(), q)
		if err != nil || len(page.Failures) > q.Limit || len(page.Failures) == 0 && len(all) > 0 {
			t.Fatalf("%+v, %v", page, err)
		}
		for _, f := range page.Failures {
			if f.At > newest {
				t.Fatalf("%+v is out of order", f)
			}
			all, newest = append(all, f.UserID+" "+f.Channel), f.At
		}
		if page.Next == nil {
			return all
		}
		if q.Before = *page.Next; !ValidCursor(q.Before) {
			t.Fatalf("next is %q", q.Before)
		}
	}
}

func expectFailures(t *testing.T, j *Journal, want ...string) {
	t.Helper()
	if got := allFailures(t, j, FailureQuery{Limit: 2}); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
		t.Errorf("the failures are %q, want %q", got, want)
	}
}

func TestWhichEventsAreFailures(t *testing.T) {
	of := func(channel string, outcome inbox.DeliveryOutcome, status int, detail string) history.Event {
		return outcomeEvent("42", channel, time.Now(), inbox.Delivery{Outcome: outcome, Status: status, Detail: detail})
	}
	for _, tt := range []struct {
		event history.Event
		want  []string
	}{
		{of("email", inbox.DeliveryRefused, 550, "the recipient was rejected: 550 5.1.1 unknown"), []string{"email rejected 550 5.1.1 unknown"}},
		{of("email", inbox.DeliveryExpired, 0, ""), nil}, // the user has no address
		{of("email", inbox.DeliverySent, 250, ""), nil},
		{of("mobile", inbox.DeliveryRefused, 400, "BadDeviceToken"), []string{"mobile rejected 400 BadDeviceToken"}},
		{of("mobile", inbox.DeliveryExpired, 200, "DeviceNotRegistered"), []string{"mobile receiver_gone DeviceNotRegistered"}},
		{of("webpush", inbox.DeliveryRefused, 400, "400 bad key"), []string{"webpush rejected 400 bad key"}},
		{of("webpush", inbox.DeliveryExpired, 410, ""), []string{"webpush receiver_gone 410"}},
		{of("webhook", inbox.DeliveryGivenUp, 503, ""), []string{"webhook given_up 503"}},
		{history.Event{What: history.Channel, Ref: "email+mobile", Why: delivery.GivenUp}, []string{"email given_up ", "mobile given_up "}},
		{history.Event{What: history.Channel, Ref: "email", Why: delivery.Muted}, nil},
	} {
		var got []string
		for _, f := range failuresOf(tt.event) {
			got = append(got, f.Channel+" "+f.Reason+" "+f.Detail)
		}
		if !reflect.DeepEqual(got, tt.want) {
			t.Errorf("%+v: %q, want %q", tt.event, got, tt.want)
		}
	}
}

func TestAStormOfFailuresInOneMillisecond(t *testing.T) {
	t.Parallel()
	rdb, now := redistest.Start(t).Client(), time.Now()
	a, b := journalOn(rdb), journalOn(rdb)
	a.Keep(rejection("earlier", "webhook", now.Add(-time.Minute)))
	a.Keep(rejection("too old", "webhook", now.Add(-time.Hour-time.Minute)))
	for i := range 3 * FailuresKept {
		a.Keep(rejection(fmt.Sprint("a", i), "webpush", now))
		if b.Keep(rejection(fmt.Sprint("b", i), "webpush", now)); i%FailuresKept == 0 {
			b.Flush()
		}
	}
	if n := len(a.unlisted["webpush"]); n != FailuresKept {
		t.Errorf("%d failures are in memory", n)
	}
	b.Flush()
	all := allFailures(t, a, FailureQuery{Limit: 77})
	if distinct := len(slices.Compact(slices.Sorted(slices.Values(all)))); len(all) != FailuresKept+1 || distinct != len(all) {
		t.Errorf("%d failures, of which %d differ", len(all), distinct)
	}
	for _, q := range []FailureQuery{{Channel: "webhook", Limit: 1}, {Before: fmt.Sprint(now.UnixMilli()), Limit: 1}} {
		if got := allFailures(t, a, q); !slices.Equal(got, []string{"earlier webhook"}) {
			t.Errorf("%+v: %q", q, got)
		}
	}
	for key, want := range map[string]int64{a.failuresKey("webpush"): FailuresKept, a.missedKey("webpush"): 2 * FailuresKept, a.failuresKey("webhook"): 1} {
		if n, life := rdb.ZCard(t.Context(), key).Val(), rdb.PTTL(t.Context(), key).Val(); n != want || life <= 0 {
			t.Errorf("%s has %d members, and lives for %v", key, n, life)
		}
	}
	for _, f := range all { // whoever is listed can be erased
		if userID, ok := strings.CutSuffix(f, " webpush"); ok && rdb.ZScore(t.Context(), a.missedKey("webpush"), shortHash(userID)).Err() != nil {
			t.Fatalf("an erasure would not find %s", userID)
		}
	}
}

func TestFailuresOutlastAnOutageAndAreListedOnce(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	j, e := journalOn(server.Client()), rejection("ana", "webpush", time.Now())
	server.Kill()
	if j.Keep(e); j.flush() {
		t.Error("nothing is left for another attempt")
	}
	server.Restart()
	for !j.flush() && t.Context().Err() == nil {
		redisx.Sleep(t.Context(), retryPause)
	}
	expectFailures(t, j, "ana webpush")
	j.Keep(e) // as after a lost response
	expectFailures(t, j, "ana webpush")
	j.Keep(outcomeEvent("ana", "webpush", e.At, inbox.Delivery{Subscription: "other", Outcome: inbox.DeliveryRefused, Status: 400}))
	expectFailures(t, j, "ana webpush", "ana webpush")
}

func TestErasingRemovesFailures(t *testing.T) {
	t.Parallel()
	_, embedded := embeddedRedis(t)
	for name, rdb := range map[string]redisx.Commands{"embedded": embedded, "cluster": redistest.StartCluster(t, 2, false).Client()} {
		t.Run(name, func(t *testing.T) {
			j, now := journalOn(rdb), time.Now()
			for _, userID := range []string{"ana", "anabel", "bo"} {
				j.Keep(rejection(userID, "webpush", now))
				j.Keep(rejection(userID, "webhook", now))
			}
			j.Flush()
			j.Keep(rejection("ana", "webpush", now.Add(time.Millisecond))) // not written yet
			j.Keep(history.Event{What: history.Erased, UserID: "ana", At: now})
			j.Keep(rejection("ana", "webhook", now.Add(time.Millisecond))) // an attempt that was under way
			if err := j.Erase(t.Context(), "ana"); err != nil {
				t.Fatal(err)
			}
			expectFailures(t, j, "anabel webhook", "anabel webpush", "bo webhook", "bo webpush")

			for _, userID := range []string{"ana", "anabel", "bo"} {
				if err := j.Erase(t.Context(), userID); err != nil {
					t.Fatal(err)
				}
			}
			for _, channel := range []string{"webpush", "webhook"} {
				if n := rdb.Exists(t.Context(), j.failuresKey(channel), j.missedKey(channel)).Val(); n != 0 {
					t.Errorf("%d keys of %s are left", n, channel)
				}
			}
		})
	}
}

func TestFailuresAndAFullRedis(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	j := journalOn(rdb)
	j.Keep(rejection("ana", "webpush", time.Now()))
	j.Flush()
	if err := rdb.ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil {
		t.Fatal(err)
	}
	if j.Keep(rejection("bo", "webpush", time.Now())); !j.flush() {
		t.Error("a rejected write is retried")
	}
	expectFailures(t, j, "ana webpush")
	if err := j.Erase(t.Context(), "ana"); err != nil {
		t.Fatal(err)
	}
	expectFailures(t, j)
}

func TestErasingAUserWithoutFailuresReadsNoList(t *testing.T) {
	t.Parallel()
	server, rdb := embeddedRedis(t)
	j := journalOn(rdb)
	j.Keep(rejection("ana", "webpush", time.Now()))
	j.Flush()
	server.Del(j.failuresKey("webpush"))
	_ = server.Set(j.failuresKey("webpush"), "reading this as a list fails")
	if err := j.Erase(t.Context(), "bo"); err != nil {
		t.Error(err)
	}
	if j.Erase(t.Context(), "ana") == nil {
		t.Error("an erasure that cannot read the list succeeds")
	}
}
