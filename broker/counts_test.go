package broker

import (
	"context"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"

	"herald/notify"
)

// overtaken is a node whose user reads everything just before the first frame of a repair is sent.
type overtaken struct {
	lateLocal
	read func()
	told []string
}

func (o *overtaken) Tell(_ string, frame notify.Frame) {
	if len(o.told) == 0 {
		o.read()
	}
	o.told = append(o.told, frame.JSON)
}

func TestTheLastCountOfARepairIsTrue(t *testing.T) {
	t.Parallel()
	b := New(client(t, miniredis.RunT(t).Addr()), Options{Budget: patience})
	id := publish(t, b, draft("42", `1`))[0].ID
	local := &overtaken{read: func() {
		if _, err := b.MarkRead(context.Background(), "42", "", id); err != nil {
			t.Error(err)
		}
	}}
	NewRepairer(b, local).tell(t.Context(), "42", 1)
	if n := len(local.told); n == 0 || !strings.Contains(local.told[n-1], `"unread":0`) {
		t.Errorf("told %q, want 0 unread in the end", local.told)
	}
}

// readMeanwhile is a node whose user reads everything just before the first state frame of a repair is sent.
type readMeanwhile struct{ overtaken }

func (r *readMeanwhile) Position(string) (notify.ID, bool) { return notify.MaxID, true }

func (r *readMeanwhile) Tell(userID string, frame notify.Frame) {
	if frame.Event == "state" {
		r.overtaken.Tell(userID, frame)
	}
}

func TestTheLastStateOfARepairIsTrue(t *testing.T) {
	t.Parallel()
	b := New(client(t, miniredis.RunT(t).Addr()), Options{Budget: patience})
	id, yes := publish(t, b, draft("42", `1`))[0].ID, true
	if _, err := b.Mark(t.Context(), "42", "", notify.MarkRequest{IDs: []notify.ID{id}, Archived: &yes}); err != nil {
		t.Fatal(err)
	}
	local := &readMeanwhile{overtaken{read: func() {
		if _, err := b.MarkRead(context.Background(), "42", "", id); err != nil {
			t.Error(err)
		}
	}}}
	NewRepairer(b, local).tell(t.Context(), "42", 1)
	if n := len(local.told); n == 0 || !strings.Contains(local.told[n-1], `"read":true,"archived":true`) {
		t.Errorf("told %q, want read and archived in the end", local.told)
	}
}

// recording is a node that notes the types of a repair's frames, and its end.
type recording struct {
	behind
	at     notify.ID
	events []string
}

func (r *recording) Position(string) (notify.ID, bool) { return r.at, true }
func (r *recording) Tell(_ string, frame notify.Frame) { r.events = append(r.events, frame.Event) }

func (r *recording) Repaired(string, notify.ID, notify.ID) bool {
	r.events = append(r.events, "end")
	return true
}

func TestARepairThatHasEndedSendsOnlyCounts(t *testing.T) {
	t.Parallel()
	b := New(client(t, miniredis.RunT(t).Addr()), Options{Budget: patience})
	id, yes := publish(t, b, draft("42", `1`))[0].ID, true
	if _, err := b.Mark(t.Context(), "42", "", notify.MarkRequest{IDs: []notify.ID{id}, Read: &yes}); err != nil {
		t.Fatal(err)
	}
	local := &recording{at: id}
	NewRepairer(b, local).repair(t.Context(), repairTask{"42", id})
	if got := strings.Join(local.events, " "); !strings.HasSuffix(got, "state end read") {
		t.Errorf("told %q, want the state before the end, and only counts after it", got)
	}
}
