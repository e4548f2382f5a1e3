package broker

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// together runs jobs as one batch, and returns their errors.
func together(t *testing.T, b *Broker, jobs ...*Job) (errs []error) {
	t.Helper()
	var batch [][]*request
	for _, j := range jobs {
		batch = append(batch, b.whole(j))
	}
	b.shards.Only().publishBatch(t.Context(), batch)
	for _, j := range jobs {
		errs = append(errs, j.finish())
	}
	return errs
}

func keyed(key, print string, drafts ...notify.Draft) *Job {
	return &Job{Drafts: drafts, Idempotency: Idempotency{Client: "c", Key: key, Print: print}}
}

func TestEveryKindOfJobSharesABatch(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := New(rdb, Options{Budget: patience})
		rdb.Set(t.Context(), logKey("bad"), "x", 0)
		expiring, collapsing, ephemeral, muted := draft("a", `"ttl"`), draft("c", `"new"`), draft("a", `0`), draft("a", `0`)
		expiring.TTL, collapsing.CollapseKey, ephemeral.Ephemeral, muted.Skip = time.Hour, "k", true, 1
		publish(t, b, collapsing)
		due := []notify.Draft{draft("due", `1`), draft("bad", `2`), draft("due", `3`)}
		jobs := []*Job{
			keyed("1", "p", expiring),
			keyed("2", "p", draft("undone", `1`), draft("a", `"undone"`), draft("bad", `1`)),
			keyed("1", "p", expiring),
			keyed("1", "other", draft("a", `"mismatch"`), draft("b", `"mismatch"`)),
			{Drafts: due, guards: ticketGuards(held(t, rdb, due, "x", "y", "z")), script: ticketsScript},
			keyed("3", "p", ephemeral, muted, collapsing, draft("b", `"many"`)),
			{Drafts: []notify.Draft{draft("a", `"plain"`)}},
		}
		errs := together(t, b, jobs...)
		for i, want := range []error{nil, redisx.ErrUnavailable, nil, ErrMismatch, nil, nil, nil} {
			if !errors.Is(errs[i], want) || jobs[i].Replayed != (i == 2) {
				t.Fatalf("job %d: replayed %t, %v; want %v", i, jobs[i].Replayed, errs[i], want)
			}
		}
		if !slices.Equal(jobs[0].Receipts, jobs[2].Receipts) {
			t.Errorf("the retry got %+v, the first request %+v", jobs[2].Receipts, jobs[0].Receipts)
		}
		if r := jobs[4].Receipts; r[0].ID == 0 || !redisx.IsReply(r[1].Err) || r[2].ID <= r[0].ID {
			t.Errorf("tickets: %+v", r)
		}
		if r := jobs[5].Receipts; r[0] != (Receipt{}) || r[1].Skip != 1 || r[2].ID == 0 || r[3].ID == 0 {
			t.Errorf("several kinds: %+v", r)
		}
		for user, want := range map[string]string{"a": `"ttl"} "plain"}`, "b": `"many"}`, "c": `"new"}`, "due": `1} 3}`, "undone": ""} {
			var messages []string
			for _, f := range readAll(t, b.Boxes(), user) {
				if _, message, stored := strings.Cut(f.JSON, `"message":`); stored {
					messages = append(messages, message)
				}
			}
			if got := strings.Join(messages, " "); got != want {
				t.Errorf("%s has %s, want %s", user, got, want)
			}
		}
	})
}

// After a write, a full Redis accepts all others of that script.
func TestARetryLetsNoOtherPublishIntoAFullRedis(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := New(rdb, Options{Budget: patience})
	together(t, b, keyed("1", "p", draft("a", `1`)))
	if err := rdb.ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil {
		t.Fatal(err)
	}
	retry := keyed("1", "p", draft("a", `1`))
	if errs := together(t, b, retry, keyed("2", "p", draft("a", `2`))); errs[0] != nil || !retry.Replayed || !redisx.Full(errs[1]) {
		t.Errorf("replayed %t, %v", retry.Replayed, errs)
	}
}

func TestRecordsLiveForTheIdempotencyTTL(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := New(rdb, Options{Budget: patience, IdempotencyTTL: time.Hour})
		for first, want := range map[bool]time.Duration{false: time.Hour, true: day} {
			idem := Idempotency{Client: "c", Key: fmt.Sprint(first), Print: "p", First: first}
			for range 2 {
				if _, _, err := b.Publish(t.Context(), []notify.Draft{draft("a", `1`)}, idem); err != nil {
					t.Fatal(err)
				}
				if left := rdb.PTTL(t.Context(), b.RecordKey(idem, "a")).Val(); left > want || left < want/2 {
					t.Errorf("First %t: the record lives for %v, want %v", first, left, want)
				}
			}
		}
	})
}

// A single notification overtakes the large requests that wait for their turn.
func TestLargeRequestsTakeTurns(t *testing.T) {
	t.Parallel()
	b, g := gated(t, client(t, redistest.Start(t).Addr), Options{Budget: patience})
	large := make([]notify.Draft, notify.MaxRecipients)
	for i := range large {
		large[i] = draft(fmt.Sprint(i), `1`)
	}
	var wg sync.WaitGroup
	for range alone + 1 {
		wg.Go(func() { publish(t, b, large...) })
	}
	await.True(t, "a large request is sent", func() bool { return g.calls.Load() > 0 })
	wg.Go(func() { publish(t, b, draft("bystander", `1`)) })
	await.True(t, "the bystander is sent", func() bool { return g.calls.Load() > 1 })
	if sent, queued := g.calls.Load(), b.shards.Only().batches.Queued(); sent != 2 || queued != 0 {
		t.Errorf("%d are sent and %d queued, want only one large request and the bystander", sent, queued)
	}
	close(g.pass)
	wg.Wait()
	if n := len(readAll(t, b.Boxes(), "999")); n != alone+1 {
		t.Errorf("%d of the large requests are stored", n)
	}
}

func TestANewLogIsShrunkUnlessRedisForbidsIt(t *testing.T) {
	t.Parallel()
	size := map[string]int64{}
	for _, rule := range []string{"+copy", "-copy", "-rename"} {
		srv := redistest.Start(t)
		b, rdb := New(asUser(t, srv, rule), Options{Budget: patience}), srv.Client()
		first := publish(t, b, draft("a", `1`))[0]
		size[rule] = rdb.MemoryUsage(t.Context(), logKey("a")).Val()
		if keys, left := rdb.Keys(t.Context(), "*").Val(), rdb.PTTL(t.Context(), logKey("a")).Val(); len(keys) != 2 || left <= 0 {
			t.Errorf("%s: keys %v, and the log lives for %v", rule, keys, left)
		}
		publish(t, b, draft("a", `2`))
		if log := readAll(t, b.Boxes(), "a"); len(log) != 2 || log[1].Prev != first.ID {
			t.Errorf("%s: the log has %+v", rule, log)
		}
	}
	if reserves := size["-copy"] > 4096; size["+copy"] > size["-copy"] || reserves && size["+copy"] > size["-copy"]/2 { // some versions do not
		t.Errorf("bytes of the log: %v", size)
	}
}

// Without a write, WAIT would count replicas that lack the first request.
func TestARetryThatCannotWriteFails(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	together(t, New(client(t, srv.Addr), Options{Budget: patience}), keyed("1", "p", draft("a", `1`)))
	b := New(asUser(t, srv, "-pexpire"), Options{Budget: patience})
	if err := together(t, b, keyed("1", "p", draft("a", `1`)))[0]; !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}

// Pending scheduled entries are dropped if their publish comes late, so it must not, whatever the budget.
func TestAJobThatOthersWaitForHasADeadline(t *testing.T) {
	t.Parallel()
	b := New(client(t, redistest.Start(t).Addr), Options{Budget: time.Hour})
	for _, first := range []bool{false, true} {
		j := keyed(fmt.Sprint(first), "p", draft("a", `1`))
		j.Idempotency.First = first
		if err := b.Do(t.Context(), j); err != nil || j.whole.deadline.IsZero() == first || time.Until(j.whole.deadline) >= inbox.PublishTime {
			t.Errorf("First %t: deadline %v, %v", first, j.whole.deadline, err)
		}
	}
}

func TestAMismatchOnAClusterShortensNoRecordAndNeedsNoMemory(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	rdb := clusterClient(t, cluster)
	b := New(rdb, Options{Budget: patience, IdempotencyTTL: time.Minute})
	idem := Idempotency{Client: "c", Key: "k", Print: "p"}
	key := b.idempotencyKey(idem)
	rdb.HSet(t.Context(), key, "print", "of a request that schedules")
	rdb.Expire(t.Context(), key, day)
	if err := cluster.Owner(key).Client().ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil {
		t.Fatal(err)
	}
	_, err := b.bind(t.Context(), idem)
	if left := rdb.TTL(t.Context(), key).Val(); !errors.Is(err, ErrMismatch) || left < day/2 {
		t.Errorf("%v, and the record lives for %v", err, left)
	}
}
