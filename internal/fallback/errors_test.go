package fallback

import (
	"errors"
	"testing"

	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func TestForgetWithoutRedisFailsWithErrUnavailable(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	_ = rdb.Close()

	err := New(rdb, Deps{Broker: broker.New(rdb, broker.Options{})}, Options{}).ForgetTraced(t.Context(), "ana", everywhere)
	if !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}
