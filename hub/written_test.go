package hub

import (
	"fmt"
	"slices"
	"testing"
	"unsafe"

	"herald/internal/notify"
)

// published returns a stored notification with a whole frame, published at its id.
func published(id notify.ID) notify.Frame {
	return notify.Frame{Event: "notification", ID: id, Prev: id - 1, JSON: fmt.Sprintf(
		`{"type":"notification","id":%d,"prev":%d,"ts":%[1]d,"traceparent":"00-%032[1]d-0000000000000001-01","message":1}`, id, id-1)}
}

// reports returns a hub, and what it has reported as written.
func reports(t *testing.T) (*Hub, func() []int64) {
	var list []Written
	h := newHub(t, Options{MaxPerUser: -1, OnWritten: func(w Written) { list = append(list, w) }})
	return h, func() (ids []int64) {
		for _, w := range list {
			ids = append(ids, w.PublishedAt)
			if w.Transport != "line" || w.TraceParent != fmt.Sprintf("00-%032d-0000000000000001-01", w.PublishedAt) {
				t.Errorf("reported %+v", w)
			}
		}
		return ids
	}
}

func TestOneOfSixteenNotificationsIsReported(t *testing.T) {
	h, reported := reports(t)
	connect(t, h, "a", 0)
	h.Deliver("a", notify.Frame{Event: "read", JSON: `{"type":"read","upTo":0}`}) // counts, but is no notification
	for id := notify.ID(1); id <= 32; id++ {
		h.Deliver("a", published(id))
	}
	if got := reported(); !slices.Equal(got, []int64{16, 32}) {
		t.Errorf("reported %v, want 16 and 32", got)
	}
}

func TestANotificationIsReportedWhenTheTransportHasTakenIt(t *testing.T) {
	h, reported := reports(t)
	_, p := connect(t, h, "a", 0)
	cork := h.NewCork()
	cork.Deliver("a", published(1))
	if got := reported(); got != nil {
		t.Errorf("reported %v before Uncork", got)
	}
	p.drain(10)
	cork.Uncork()
	for id := notify.ID(2); id <= 17; id++ {
		h.Deliver("a", published(id))
	}
	if got := reported(); got != nil {
		t.Errorf("reported %v, though the client has taken 10 bytes", got)
	}
	p.drain(-1)
	if got := reported(); !slices.Equal(got, []int64{1}) {
		t.Errorf("reported %v, want 1; 17 came while it waited", got)
	}
}

func TestQueuedBytesAreThoseThatClientsDoNotTake(t *testing.T) {
	h := newHub(t, Options{})
	for i, room := range []int{-1, 1, 0} {
		user := fmt.Sprint(i)
		_, p := connect(t, h, user, 0)
		p.drain(room)
		h.Deliver(user, notify.Frame{JSON: "123"}) // and a newline
	}
	if all, most := h.Queued(); all != 3+4 || most != 4 {
		t.Errorf("%d bytes wait, %d for one client, want 7 and 4", all, most)
	}
}

// The allocator rounds 289 bytes up to 320.
func TestAnIdleSocketIsSmall(t *testing.T) {
	if size := unsafe.Sizeof(Socket{}); size > 288 {
		t.Errorf("a Socket has %d bytes, want at most 288", size)
	}
}

func TestAFanoutReportsWhatItHasWritten(t *testing.T) {
	h, reported := reports(t)
	for range fanMin {
		connect(t, h, "a", 0)
	}
	h.Deliver("a", published(1))
	h.awaitFanout(h.user("a"))
	if got := reported(); !slices.Equal(got, []int64{1}) {
		t.Errorf("reported %v, want 1 once: a chunk of the sockets has one sample", got)
	}
}
