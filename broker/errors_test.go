package broker

import (
	"errors"
	"testing"

	"herald/internal/redis/redisx"
)

func TestOverloadAndUnconfirmedWriteMatchTheExportedErrors(t *testing.T) {
	for want, err := range map[error]error{
		ErrOverloaded:  &redisx.OverloadError{},
		ErrUnconfirmed: redisx.Unavailable("publish", redisx.ErrUnconfirmed),
	} {
		if !errors.Is(err, want) {
			t.Errorf("%q does not match %q", err, want)
		}
	}
}
