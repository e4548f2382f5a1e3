package delivery

import (
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

func TestChannelAndItsQueueOutlastALongOutage(t *testing.T) {
	t.Parallel()

	server := miniredis.RunT(t)
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: server.Addr()}, time.Minute))
	t.Cleanup(func() { _ = rdb.Close() })

	p := newPost(t, rdb, Limits{})
	p.add("a", "mail", time.Now().UnixMilli(), 2)
	if err := p.advertise(t.Context()); err != nil {
		t.Fatal(err)
	}

	if Orphaned(t.Context(), rdb, redisx.Keyspace{}, p.Spec().Name) {
		t.Error("the channel is orphaned while its node runs")
	}

	server.FastForward(6 * 24 * time.Hour)

	if !Orphaned(t.Context(), rdb, redisx.Keyspace{}, p.Spec().Name) {
		t.Error("the channel is not orphaned after its node has gone")
	}

	withoutChannel := NewQueue(rdb, p.Spec(), nil, nil, QueueOptions{Budget: time.Minute})
	served, err := withoutChannel.Served(t.Context())
	if !served || p.stored() != 1 {
		t.Errorf("served: %t, with %d items; %v", served, p.stored(), err)
	}
}
