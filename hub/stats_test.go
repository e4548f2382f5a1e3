package hub

import (
	"maps"
	"testing"

	"herald/internal/notify"
)

func TestEachCloseCountsOnce(t *testing.T) {
	type counts = map[notify.CloseCode]uint64
	for name, row := range map[string]struct {
		close  func(*Socket)
		closed counts
		dead   uint64
	}{
		"cut":            {(*Socket).End, counts{notify.CloseAbnormal: 1}, 0},
		"dead":           {(*Socket).endDead, nil, 1},
		"by the gateway": {func(s *Socket) { s.Close(notify.CloseRevoked, 0) }, counts{notify.CloseRevoked: 1}, 0},
		"by the client":  {func(s *Socket) { s.AnswerClose(notify.CloseNormal, []byte("bye")) }, counts{notify.CloseNormal: 1}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHub(t, Options{})
			s, _ := connect(t, h, "a", 0)
			row.close(s)
			// The wheel, a drain and the reader may each come too late.
			s.endDead()
			s.Close(notify.CloseDraining, 0)
			h.Leave(s)
			got := h.Stats()
			maps.DeleteFunc(got.Closed, func(_ notify.CloseCode, n uint64) bool { return n == 0 })
			if !maps.Equal(got.Closed, row.closed) || got.Dead != row.dead {
				t.Errorf("closed %v, dead %d; want %v, %d", got.Closed, got.Dead, row.closed, row.dead)
			}
		})
	}
}
