package webhook

import (
	"errors"
	"testing"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func TestForgetWithoutRedisFailsWithErrUnavailable(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	_ = rdb.Close()

	err := New(rdb, Options{}).Forget(t.Context(), "ana")
	if !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}
