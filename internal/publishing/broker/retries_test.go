package broker

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// publishUnrecorded publishes for ana without an idempotency key, and returns the function that lists the request.
func publishUnrecorded(t *testing.T, b *Broker, k Keyless) (id notify.ID, save func()) {
	t.Helper()

	job := &Job{Drafts: []notify.Draft{{UserID: "ana", Message: []byte(`"first"`)}}}
	err := b.Do(t.Context(), job)
	if err != nil {
		t.Fatal(err)
	}

	k.Key = GenerateKey()
	suspend := b.Suspend(t.Context(), k, job)

	return job.Receipts[0].ID, func() {
		if err := suspend(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

var anasRequest = Keyless{Idempotency: Idempotency{Client: "c", Print: "p"}, Users: []string{"ana"}, Single: true}

func TestRequestIsListedOnceAndMarksItsUserUntilItIsTaken(t *testing.T) {
	t.Parallel()

	b := New(redistest.Start(t).Client(), Options{Budget: time.Minute})
	publishAnother := func() error {
		_, _, err := b.Publish(t.Context(), []notify.Draft{{UserID: "ana", Message: []byte("2")}}, Idempotency{})
		return err
	}

	_, save := publishUnrecorded(t, b, anasRequest)
	save()
	save()

	if err := publishAnother(); !errors.Is(err, ErrMayBeRetry) {
		t.Errorf("a publish for the marked user: %v", err)
	}
	if key, err := b.Resume(t.Context(), anasRequest); key == "" {
		t.Fatalf("the request is not listed: %v", err)
	}

	save() // as if its earlier replies were lost

	if key, err := b.Resume(t.Context(), anasRequest); key != "" || err != nil {
		t.Errorf("the request is listed again: %q, %v", key, err)
	}
	if err := publishAnother(); err != nil {
		t.Errorf("a publish after the retry: %v", err)
	}
}

func TestRequestIsNotListedOnAServerThatLacksItsNotification(t *testing.T) {
	t.Parallel()

	rdb := redistest.Start(t).Client()
	b := New(rdb, Options{Budget: time.Minute})
	id, save := publishUnrecorded(t, b, anasRequest)

	rdb.Del(t.Context(), logKey("ana"))
	save()

	rdb.XAdd(t.Context(), &redis.XAddArgs{Stream: logKey("ana"), ID: fmt.Sprint(int64(id)), Values: []string{"f", `{"message":"another"}`}})
	save()

	if key, err := b.Resume(t.Context(), anasRequest); key != "" || err != nil {
		t.Errorf("the request is listed: %q, %v", key, err)
	}
}

func TestRequestIsListedOnceRedisAcceptsWritesAgain(t *testing.T) {
	t.Parallel()

	rdb := redistest.StartAlone(t).Client()
	b := New(rdb, Options{Budget: time.Minute})
	request := anasRequest
	request.Key = GenerateKey()

	rdb.ConfigSet(t.Context(), "min-replicas-to-write", "1")
	save := b.Suspend(t.Context(), request, nil)
	if save(t.Context()) == nil {
		t.Fatal("the request is given up while Redis rejects writes")
	}

	rdb.ConfigSet(t.Context(), "min-replicas-to-write", "0")
	if err := save(t.Context()); err != nil {
		t.Fatal(err)
	}
	if key, err := b.Resume(t.Context(), anasRequest); key != request.Key {
		t.Errorf("the request is not listed: %q, %v", key, err)
	}
}

func TestDeletingRecordsDoesNotWaitForAStoppedShard(t *testing.T) {
	t.Parallel()

	cluster := redistest.StartCluster(t, 3, false)
	rdb := clusterClient(t, cluster)
	b := New(rdb, Options{Budget: patience})
	users := usersOf(cluster, 1)
	request := Keyless{Idempotency: Idempotency{Key: GenerateKey(), Unique: true}, Users: []string{users[0][0], users[1][0]}}

	_, _, err := b.Publish(t.Context(), []notify.Draft{draft(request.Users[0], `1`), draft(request.Users[1], `1`)}, request.Idempotency)
	if err != nil {
		t.Fatal(err)
	}

	var running sync.WaitGroup
	cluster.Primaries[0].Stop()
	defer running.Wait()
	defer cluster.Primaries[0].Continue()

	running.Go(func() { publish(t, b, draft(request.Users[0], `2`)) })
	await.True(t, "the shard is silent", func() bool { return b.doubtful(t.Context(), request.Users[0]) })

	var deleted atomic.Bool
	running.Go(func() {
		b.DeleteRecords(t.Context(), request)
		deleted.Store(true)
	})
	if !await.Within(patience/4, deleted.Load) {
		t.Error("the deletion waits for the stopped shard")
	}
	if rdb.Exists(t.Context(), b.RecordKey(request.Idempotency, request.Users[1])).Val() != 0 {
		t.Error("the record on another shard is left")
	}
}
