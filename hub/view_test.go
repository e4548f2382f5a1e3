package hub

import (
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"herald/internal/notify"
)

// TestViewTellsWhatASocketWasSent also after its end.
func TestViewTellsWhatASocketWasSent(t *testing.T) { synctest.Test(t, testView) }

func testView(t *testing.T) {
	h := newHub(t, Options{})
	s, _ := connect(t, h, "a", 0)
	cork := h.NewCork()
	cork.Deliver("a", stored(7, 0))
	cork.Uncork()
	views := h.Views("a")
	if len(views) != 1 || views[0].Position != 7 || !views[0].Live || views[0].Code != 0 || !views[0].Opened.Equal(time.Now()) {
		t.Errorf("open: %+v", views)
	}
	s.Close(notify.CloseExpired, 0)
	h.Leave(s)
	if v := s.View(); v.Position != 7 || v.Live || v.Code != notify.CloseExpired || v.Dead {
		t.Errorf("closed: %+v", v)
	}
	if views := h.Views("a"); len(views) != 0 {
		t.Errorf("a user without sockets has %+v", views)
	}
}

// An idle connection is mostly its Socket. Go rounds its size up to 208 bytes; the next step is 224.
func TestASocketIsSmall(t *testing.T) {
	if size := unsafe.Sizeof(Socket{}); size > 208 {
		t.Errorf("a Socket has %d bytes", size)
	}
}
