package webhook

import (
	"errors"
	"testing"

	"herald/internal/testing/redistest"
)

func TestForgetWithoutRedisFailsWithErrUnavailable(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	_ = rdb.Close()

	err := New(rdb, Options{}).Forget(t.Context(), "ana")
	if !errors.Is(err, ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}
