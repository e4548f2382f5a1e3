package server

import "testing"

func TestHandshakesOfEveryBatchAreTaken(t *testing.T) {
	c := &connects{waiting: make([]*plainHandshake, 2*maxConnects+1)}

	for _, want := range []int{maxConnects, maxConnects, 1, 0} {
		if got := len(c.take()); got != want || c.busy != (want > 0) {
			t.Errorf("took %d handshakes, want %d; busy: %v", got, want, c.busy)
		}
	}
}
