package hub

import (
	"fmt"
	"testing"

	"herald/internal/notify"
)

func quietly(id, prev notify.ID) notify.Frame {
	m := stored(id, prev)
	m.JSON += "," + notify.QuietField
	return m
}

// parkingHub returns a hub, and the positions from which its sockets were released.
func parkingHub(t *testing.T) (*Hub, *[]notify.ID) {
	var released []notify.ID
	return newHub(t, Options{
		OnGap: func(string) {}, OnPark: func(string) {},
		OnRelease: func(_ *Socket, since notify.ID) { released = append(released, since) },
	}), &released
}

func TestARepairHoldsBackOnlyTheQuietEnd(t *testing.T) {
	h, released := parkingHub(t)
	_, p := connect(t, h, "a", 0)
	h.Backfill("a", []notify.Frame{quietly(1, 0), stored(2, 1), quietly(3, 2)})
	expect(t, p, "hello", quietly(1, 0).JSON, "2")
	if h.Release("a"); fmt.Sprint(*released) != "[3]" {
		t.Errorf("released from %v, want 3", *released)
	}
}

func TestAnUrgentNotificationDuringARepairKeepsSocketsLive(t *testing.T) {
	h, _ := parkingHub(t)
	connect(t, h, "a", 0)
	h.NewCork().Deliver("a", stored(2, 1)) // the repair has read the log before it
	if h.Backfill("a", []notify.Frame{quietly(1, 0)}); h.Parked("a") {
		t.Error("the socket waits in front of an urgent notification")
	}
}

func TestAParkedSocketIsReleasedForWhatItsNodeHasMissed(t *testing.T) {
	h, released := parkingHub(t)
	connect(t, h, "a", 0)
	h.NewCork().Deliver("a", quietly(1, 0))
	if h.Repair("a", 1); len(*released) != 0 {
		t.Error("released, though nothing was missed")
	}
	if h.Repair("a", 2); len(*released) != 1 {
		t.Error("not released, though what was missed may be urgent")
	}
}
