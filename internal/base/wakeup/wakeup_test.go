package wakeup

import "testing"

func TestSendKeepsOneTokenAndNeverBlocks(t *testing.T) {
	c := make(chan struct{}, 1)

	Send(c)
	Send(c)
	Send(nil)

	if len(c) != 1 {
		t.Errorf("the channel has %d tokens, want 1", len(c))
	}
}
