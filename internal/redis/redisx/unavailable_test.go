package redisx

import (
	"errors"
	"testing"
)

func TestUnconfirmedWriteIsStillKnownAsAnOutage(t *testing.T) {
	err := Unavailable("publish", ErrUnconfirmed)

	if !errors.Is(err, ErrUnconfirmed) || !errors.Is(err, ErrUnavailable) {
		t.Errorf("%q does not match both errors", err)
	}
}
