package push

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/testing/pushtest"
)

// stall is a redis.Limiter that makes the next command time out once it is set.
type stall struct{ atomic.Bool }

func (*stall) ReportResult(error) {}

func (s *stall) Allow() error {
	if s.Swap(false) {
		return context.DeadlineExceeded
	}

	return nil
}

func TestAGoneSubscriptionIsRemovedAfterRedisTimesOut(t *testing.T) {
	var stalled stall
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr(), MaxRetries: -1, Limiter: &stalled})
	t.Cleanup(func() { _ = rdb.Close() })

	s := newSender(t, rdb, Options{})
	b := pushtest.Start(t).Subscribe()
	subscribe(t, s, "ana", b)
	b.Answer(func(w http.ResponseWriter, _ *http.Request) {
		stalled.Store(true)
		w.WriteHeader(http.StatusGone)
	})

	send(t, s, "ana", order)

	if n, err := s.Browsers(t.Context(), "ana"); n != 0 || err != nil {
		t.Errorf("%d subscriptions remain, %v", n, err)
	}
}
