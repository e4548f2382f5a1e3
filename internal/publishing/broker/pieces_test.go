package broker

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/brokertest"
	"herald/internal/testing/redistest"
)

// largeRequest returns drafts for three pieces, each to another user.
func largeRequest() (drafts []notify.Draft) {
	for i := range 300 {
		drafts = append(drafts, draft(fmt.Sprint("u", i), `1`))
	}

	return drafts
}

// stopPartway publishes drafts while the last one's log is broken, and then repairs that.
func stopPartway(t *testing.T, b *Broker, drafts []notify.Draft, idem Idempotency) {
	t.Helper()

	log := b.keys.Log(drafts[len(drafts)-1].UserID)
	b.rdb.Set(t.Context(), log, "no stream", 0)
	defer b.rdb.Del(t.Context(), log)

	_, _, err := b.Publish(t.Context(), drafts, idem)
	if !errors.Is(err, redisx.ErrUnconfirmed) || !errors.Is(err, redisx.ErrUnavailable) {
		t.Fatalf("a request that has stopped partway returned %v", err)
	}
}

// expectStoredOnce checks that the users' logs have exactly the notifications of the receipts, in order.
func expectStoredOnce(t *testing.T, b *Broker, drafts []notify.Draft, receipts []Receipt) {
	t.Helper()

	want := map[string][]notify.ID{}
	for i, d := range drafts {
		want[d.UserID] = append(want[d.UserID], receipts[i].ID)
	}

	for user, ids := range want {
		var stored []notify.ID
		for _, frame := range readAll(t, b.Boxes(), user) {
			stored = append(stored, frame.ID)
		}

		if !slices.Equal(stored, ids) {
			t.Fatalf("%s has %v, but the receipts have %v", user, stored, ids)
		}
	}
}

func completed(t *testing.T, b *Broker, idem Idempotency, drafts []notify.Draft) bool {
	return !slices.Contains(b.Stored(t.Context(), idem, (&Job{Drafts: drafts}).userIDs()), false)
}

func TestRetryCompletesARequestThatStoppedPartway(t *testing.T) {
	t.Parallel()

	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := New(rdb, Options{Budget: patience})
		drafts, idem := largeRequest(), Idempotency{Client: "c", Key: "k", Print: "p"}
		stopPartway(t, b, drafts, idem)

		if completed(t, b, idem, drafts) {
			t.Error("the request counts as completed")
		}

		_, _, err := b.Publish(t.Context(), drafts, Idempotency{Client: "c", Key: "k", Print: "other"})
		if !errors.Is(err, ErrMismatch) {
			t.Errorf("another request with the key returned %v", err)
		}

		receipts, replayed, err := b.Publish(t.Context(), drafts, idem)
		if err != nil || replayed || !completed(t, b, idem, drafts) {
			t.Fatalf("the retry returned %v, %v", replayed, err)
		}

		again, replayed, err := b.Publish(t.Context(), drafts, idem)
		if err != nil || !replayed || !reflect.DeepEqual(again, receipts) {
			t.Errorf("the second retry is no replay of the first: %v, %v", replayed, err)
		}

		expectStoredOnce(t, b, drafts, receipts)
		if b.Published() != uint64(len(drafts)) {
			t.Errorf("%d notifications were counted", b.Published())
		}
	})
}

func TestRequestWhoseFirstPieceFailsIsNotUnconfirmed(t *testing.T) {
	t.Parallel()

	rdb := client(t, redistest.StartAlone(t).Addr)
	b := New(rdb, Options{Budget: patience})
	rdb.Set(t.Context(), logKey("u1"), "no stream", 0)

	_, _, err := b.Publish(t.Context(), largeRequest(), Idempotency{})
	if err == nil || errors.Is(err, redisx.ErrUnconfirmed) || rdb.Exists(t.Context(), logKey("u0"), logKey("u299")).Val() != 0 {
		t.Errorf("got %v, or something was stored", err)
	}
}

// Release 0.13.0 writes and reads a record in one go. It must find a finished record as it would have written it, and
// must not take an unfinished one for a success.
func TestRecordOfPiecesIsThatOfOneScript(t *testing.T) {
	t.Parallel()

	b := New(client(t, redistest.StartAlone(t).Addr), Options{Budget: patience})
	atOnce := func(key string, drafts []notify.Draft) (*Job, error) {
		job := keyed(key, "p", drafts...)

		return job, together(t, b, job)[0]
	}

	drafts, idem := largeRequest(), Idempotency{Client: "c", Key: "pieces", Print: "p"}
	stopPartway(t, b, drafts, idem)

	_, err := atOnce(idem.Key, drafts)
	if !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("an unfinished record was read with the error %v", err)
	}

	receipts, _, _ := b.Publish(t.Context(), drafts, idem)
	job, err := atOnce(idem.Key, drafts)
	if err != nil || !job.Replayed || !reflect.DeepEqual(job.Receipts, receipts) {
		t.Errorf("a finished record was not replayed: %v", err)
	}
	expectStoredOnce(t, b, drafts, receipts)

	idem.Key = "at once"
	job, _ = atOnce(idem.Key, drafts)
	receipts, replayed, err := b.Publish(t.Context(), drafts, idem)
	if err != nil || !replayed || !reflect.DeepEqual(job.Receipts, receipts) {
		t.Errorf("the record of one script was not replayed: %v", err)
	}
}

func TestPieceFailsIfTheRecordHasLostTheEarlierOnes(t *testing.T) {
	t.Parallel()

	b := New(client(t, redistest.StartAlone(t).Addr), Options{Budget: patience})
	job := keyed("k", "p", largeRequest()...)
	requests := b.whole(job)
	requests[0].done = 100

	b.shards.Only().publishPieces(t.Context(), requests)

	err := job.finish()
	if !errors.Is(err, redisx.ErrUnconfirmed) || b.Published() != 0 {
		t.Errorf("got %v, and %d notifications", err, b.Published())
	}
}

func TestConcurrentAttemptsPublishEachPieceOnce(t *testing.T) {
	t.Parallel()

	brokertest.OnAllServers(t, func(t *testing.T, rdb redis.UniversalClient) {
		var drafts []notify.Draft
		for i := range 300 { // on a Cluster, only a user's own drafts make several pieces
			drafts = append(drafts, brokertest.Planned1s([]string{"ana", "bo"}[i%2], fmt.Sprint(i)))
		}

		var attempts sync.WaitGroup
		receipts := make([][]Receipt, 3)
		for i := range receipts {
			attempts.Go(func() {
				var err error
				receipts[i], _, err = New(rdb, Options{Budget: patience}).Publish(t.Context(), drafts, Idempotency{Client: "c", Key: "k"})
				if err != nil {
					t.Error(err)
				}
			})
		}
		attempts.Wait()

		for _, each := range receipts {
			expectStoredOnce(t, New(rdb, Options{Budget: patience}), drafts, each)
		}
	})
}

func TestClusterCompletesAnInheritedRequest(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t).Client()
	single := New(server, Options{Budget: patience})
	drafts, idem := largeRequest(), Idempotency{Client: "c", Key: "k", Print: "p"}
	stopPartway(t, single, drafts, idem)

	rdb := clusterClient(t, redistest.StartCluster(t, 3, false))
	key := single.idempotencyKey(idem)
	rdb.HSet(t.Context(), key, server.HGetAll(t.Context(), key).Val())

	b := New(rdb, Options{Budget: patience})
	for range 2 {
		_, _, err := b.Publish(t.Context(), drafts, idem)
		if err != nil || single.Published()+b.Published() != uint64(len(drafts)) {
			t.Errorf("%d were published on the server, and %d on the Cluster: %v", single.Published(), b.Published(), err)
		}
	}
}

func TestBrokenUserHoldsUpNoLaterPieceOfTickets(t *testing.T) {
	t.Parallel()

	rdb := client(t, redistest.StartAlone(t).Addr)
	b := New(rdb, Options{Budget: patience})
	rdb.Set(t.Context(), logKey("u0"), "no stream", 0)

	drafts := largeRequest()
	tickets := held(t, rdb, drafts, slices.Repeat([]string{"x"}, len(drafts))...)

	receipts, err := b.PublishTickets(t.Context(), drafts, tickets)
	if err == nil || receipts[0].Err == nil {
		t.Fatalf("got %v", err)
	}
	expectStoredOnce(t, b, drafts[1:], receipts[1:])
}

func TestNoPieceOvertakesAFailedCopy(t *testing.T) {
	t.Parallel()

	b, g := gated(t, asUser(t, redistest.StartAlone(t), "-zscore"), Options{Budget: patience})
	close(g.pass)

	drafts := largeRequest()
	copies := make([]Copy, len(drafts))
	for i, d := range drafts {
		copies[i] = Copy{Key: b.o.Keys.UserKey(d.UserID, "copies"), Name: "x"}
	}

	receipts, err := b.PublishCopies(t.Context(), drafts, copies)
	if err == nil || len(receipts) != len(drafts) || slices.ContainsFunc(receipts, func(r Receipt) bool { return r.Err == nil }) {
		t.Errorf("got %d receipts, not all with an error, and %v", len(receipts), err)
	}

	if g.calls.Load() != 1 {
		t.Errorf("%d pieces were sent", g.calls.Load())
	}
}

func TestSingleNotificationsShareACallOnlyWhileItHasRoom(t *testing.T) {
	t.Parallel()

	b := New(client(t, redistest.StartAlone(t).Addr), Options{Budget: patience})
	callsOf := func(d notify.Draft) int {
		var requests []*request
		for range maxBatch {
			requests = append(requests, b.whole(keyed("k", "p", d))...)
		}

		return len(b.calls(requests))
	}

	if plain, grouped := callsOf(draft("u", `1`)), callsOf(groupEvent("u", "k", "ana")); plain != 1 || grouped < 2 {
		t.Errorf("a full batch takes %d calls, and %d with groups", plain, grouped)
	}
}

// The fingerprint covers a batch's body, but the drafts are only its valid items, which can differ between attempts.
func TestRetryWithAnotherNumberOfDraftsStoresNothing(t *testing.T) {
	t.Parallel()

	rdb := client(t, redistest.StartAlone(t).Addr)
	b := New(rdb, Options{Budget: patience})
	all := append([]notify.Draft{draft("a", `1`)}, largeRequest()...)
	piece := maxCommands / estimateCommands(&all[0])

	for name, c := range map[string]struct {
		first, retry []notify.Draft
		stops        bool
	}{
		"one became two":                  {first: all[1:2], retry: all[:2]},
		"two became three":                {first: all[1:3], retry: all[:3]},
		"one piece became several":        {first: all[1 : 1+piece], retry: all},
		"a finished request grew":         {first: all[1:], retry: all},
		"a stopped request grew":          {first: all[1:], retry: all, stops: true},
		"a stopped request shrank":        {first: all, retry: all[1:], stops: true},
		"it shrank to what was published": {first: all, retry: all[1 : 1+2*piece], stops: true},
	} {
		idem := Idempotency{Client: "c", Key: name, Print: "p"}
		if c.stops {
			stopPartway(t, b, c.first, idem)
		} else if _, _, err := b.Publish(t.Context(), c.first, idem); err != nil {
			t.Fatal(err)
		}
		before := b.Published()

		_, _, err := b.Publish(t.Context(), c.retry, idem)
		if !errors.Is(err, redisx.ErrUnavailable) || errors.Is(err, redisx.ErrUnconfirmed) || b.Published() != before {
			t.Errorf("%s: the retry published %d, and returned %v", name, b.Published()-before, err)
		}

		inherited := record(rdb.HGetAll(t.Context(), b.idempotencyKey(idem)).Val())
		_, err = inherited.split((&Job{Drafts: c.retry}).userIDs())
		if err == nil {
			t.Errorf("%s: a Cluster would adopt the record", name)
		}
	}
}

func TestRecordOfOnePieceHasNoTotal(t *testing.T) {
	t.Parallel()

	b := New(client(t, redistest.StartAlone(t).Addr), Options{Budget: patience})
	idem := Idempotency{Client: "c", Key: "k", Print: "p"}

	_, _, err := b.Publish(t.Context(), largeRequest()[:2], idem)
	fields := b.rdb.HKeys(t.Context(), b.idempotencyKey(idem)).Val()
	slices.Sort(fields)

	if err != nil || !slices.Equal(fields, []string{"answer", "online", "print"}) {
		t.Errorf("the record has %v; %v", fields, err)
	}
}

func TestFullRedisRecordsAPieceThatIsSkipped(t *testing.T) {
	t.Parallel()

	rdb := client(t, redistest.StartAlone(t).Addr)
	b := New(rdb, Options{Budget: patience})
	redistest.SetMaxMemory(t, rdb, 1)

	drafts := largeRequest()
	for i := range drafts {
		drafts[i].Skip = notify.SkipMuted
	}

	_, _, err := b.Publish(t.Context(), drafts, Idempotency{Client: "c", Key: "all skipped"})
	if err != nil {
		t.Errorf("a request that stores nothing returned %v", err)
	}

	drafts[len(drafts)-1].Skip = 0
	for range 2 {
		_, _, err = b.Publish(t.Context(), drafts, Idempotency{Client: "c", Key: "one wanted"})
		if !redisx.Full(err) {
			t.Errorf("a request that needs memory returned %v", err)
		}
	}
}
