package publishing

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// keylessRequest returns one of the entrances as the server passes it on if it has no idempotency key.
func keylessRequest(t *testing.T, name string) *Request {
	r := request(t, name, "")
	r.Body = []byte(entrances[name])
	r.Idempotency.Print = ""

	return r
}

// waitForMissingReplicas makes every publish end as unconfirmed.
func waitForMissingReplicas(p *Publisher, rdb redisx.Commands) {
	p.Broker = broker.New(rdb, broker.Options{Budget: budget, WaitReplicas: 5, WaitTimeout: time.Millisecond})
}

func TestRequestAfterTheRetryOfASkippedNotificationIsStored(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	healthy, _, rdb := newPublisher(t, server)
	stalled, _, _ := newPublisher(t, server)
	waitForMissingReplicas(stalled, rdb)
	healthy.Recipients, stalled.Recipients = muted{"a"}, muted{"a"}

	_, err := stalled.Publish(t.Context(), "c", keylessRequest(t, "single"))
	if !errors.Is(err, redisx.ErrUnconfirmed) {
		t.Fatalf("the first attempt: %v", err)
	}

	out, err := healthy.Publish(t.Context(), "c", keylessRequest(t, "single"))
	if err != nil || !out.Replayed {
		t.Errorf("the retry: replayed %t, %v", out.Replayed, err)
	}

	healthy.Recipients = muted{}
	out, err = healthy.Publish(t.Context(), "c", keylessRequest(t, "single"))
	if stored := rdb.XLen(t.Context(), "user:{a}:log").Val(); err != nil || stored != 1 {
		t.Errorf("after the mute has ended: %d notifications, %s, %v", stored, out.Body, err)
	}
}

func TestFailedBatchWithAGeneratedKeyTakesItsScheduledHalfBack(t *testing.T) {
	t.Parallel()

	p, _, rdb := newPublisher(t, redistest.StartAlone(t))
	waitForMissingReplicas(p, rdb)
	rdb.Set(t.Context(), "user:{a}:log", "not a stream", 0)

	_, err := p.Publish(t.Context(), "c", keylessRequest(t, "mixed"))
	if left := rdb.HLen(t.Context(), "user:{b}:scheduled").Val(); err == nil || left != 0 {
		t.Errorf("%d entries are left, %v", left, err)
	}
}

func TestUnsavedRequestsAreLimited(t *testing.T) {
	t.Parallel()

	var unsaved unsavedRequests
	var recovered atomic.Bool

	save := func(context.Context) error {
		if recovered.Load() {
			return nil
		}

		return redisx.ErrUnavailable
	}
	for i := range 2 * maxUnsaved {
		unsaved.add(t.Context(), strconv.Itoa(i), save)
	}

	if count := unsaved.count.Load(); count != maxUnsaved {
		t.Errorf("%d requests wait for Redis", count)
	}

	recovered.Store(true)
	await.True(t, "all requests are saved", func() bool { return unsaved.count.Load() == 0 })
}

func TestDeniedRequestOnAClusterReadsFewRecords(t *testing.T) {
	t.Parallel()

	const recipients = 500

	p, cluster, _, _ := onThreeServers(t)
	users := `"u"`
	for i := 1; i < recipients; i++ {
		users += fmt.Sprintf(`,"u%d"`, i)
	}

	_, err := p.Publish(t.Context(), "c", parse(t, "k", `{"notifications":[{"message":1,"userIds":[`+users+`]}]}`))
	if !errors.Is(err, ErrDenied) {
		t.Fatal(err)
	}

	reads := 0
	for _, server := range cluster.Primaries {
		var calls int
		stats := server.Client().InfoMap(t.Context(), "commandstats").Item("Commandstats", "cmdstat_hgetall")
		_, _ = fmt.Sscanf(stats, "calls=%d", &calls) // a server without such calls has no line
		reads += calls
	}
	if reads == 0 || reads > recipients/10 {
		t.Errorf("the request has read %d records", reads)
	}
}
