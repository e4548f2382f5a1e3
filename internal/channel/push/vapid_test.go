package push

import (
	"context"
	"sync"
	"testing"
	"time"
)

func TestALostKeyIsRestoredBeforeItsNextUse(t *testing.T) {
	t.Parallel()
	rdb := newRedis(t)
	s := newSender(t, rdb, Options{})
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { s.Run(ctx) })
	key, err := s.Key(ctx)
	if err != nil {
		t.Fatal(err)
	}
	rdb.FlushAll(ctx)
	s.DataLost()
	for tick := time.Tick(5 * time.Millisecond); ctx.Err() == nil && rdb.Exists(ctx, s.vapidKey()).Val() == 0; {
		<-tick
	}
	if k, err := newSender(t, rdb, Options{}).Key(t.Context()); k != key || err != nil {
		t.Errorf("a new node has another key, or %v", err)
	}
}
