package wakeup

import (
	"context"
	"testing"
	"time"
)

func TestSendKeepsOneTokenAndNeverBlocks(t *testing.T) {
	c := make(chan struct{}, 1)

	Send(c)
	Send(c)
	Send(nil)

	if len(c) != 1 {
		t.Errorf("the channel has %d tokens, want 1", len(c))
	}
}

func TestWaitEndsAtATokenAtItsLimitOrWithItsContext(t *testing.T) {
	c := make(chan struct{}, 1)
	Send(c)
	Wait(t.Context(), time.Hour, c)

	if len(c) != 0 {
		t.Error("Wait has left the token in the channel")
	}

	Wait(t.Context(), 0, c)

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	Wait(ended, time.Hour, c)
}
