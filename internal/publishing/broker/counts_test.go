package broker

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"herald/internal/inbox"
	"herald/internal/notify"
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
		if _, err := b.Boxes().Apply(context.Background(), inbox.Change{UserID: "42", Kind: inbox.ReadUpTo, UpTo: id}); err != nil {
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
	if _, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: "42", Kind: inbox.MarkEach, Marks: notify.MarkRequest{IDs: []notify.ID{id}, Archived: &yes}}); err != nil {
		t.Fatal(err)
	}
	local := &readMeanwhile{overtaken{read: func() {
		if _, err := b.Boxes().Apply(context.Background(), inbox.Change{UserID: "42", Kind: inbox.ReadUpTo, UpTo: id}); err != nil {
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
	if _, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: "42", Kind: inbox.MarkEach, Marks: notify.MarkRequest{IDs: []notify.ID{id}, Read: &yes}}); err != nil {
		t.Fatal(err)
	}
	local := &recording{at: id}
	NewRepairer(b, local).repair(t.Context(), repairTask{"42", id})
	if got := strings.Join(local.events, " "); !strings.HasSuffix(got, "state end read") {
		t.Errorf("told %q, want the state before the end, and only counts after it", got)
	}
}

// busy is a node at which something happens after each frame of a repair, and after each page.
type busy struct {
	recording
	after func(event, frame string)
	pages int // until the repair may end
}

func (b *busy) Tell(_ string, frame notify.Frame) { b.after(frame.Event, frame.JSON) }

func (b *busy) Backfill(string, []notify.Frame) {
	b.pages--
	b.after("page", "")
}

func (b *busy) Repaired(string, notify.ID, notify.ID) bool { return b.pages <= 0 }

func TestChangesWithoutEndDoNotHoldUpARepair(t *testing.T) {
	t.Parallel()
	b := New(client(t, miniredis.RunT(t).Addr()), Options{Budget: patience})
	id, archived, frames := publish(t, b, draft("42", `1`))[0].ID, false, 0
	change := func() {
		archived = !archived
		if _, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: "42", Kind: inbox.MarkEach, Marks: notify.MarkRequest{IDs: []notify.ID{id}, Archived: &archived}}); err != nil {
			t.Fatal(err)
		}
	}
	change()
	local := &busy{recording: recording{at: id}, pages: 1}
	local.after = func(string, string) {
		if local.pages > 0 && frames < 10 {
			frames++
			change()
		}
	}
	NewRepairer(b, local).repair(t.Context(), repairTask{"42", id})
	if frames != 2 || local.pages != 0 {
		t.Errorf("%d frames before %d pages, want the counts, a state and one page", frames, 1-local.pages)
	}
}

// A full fanout drops the read frame, and leaves it to the repair.
func TestARepairSendsAReadPositionThatMovesMeanwhile(t *testing.T) {
	t.Parallel()
	b := New(client(t, miniredis.RunT(t).Addr()), Options{Budget: patience})
	id, told := publish(t, b, draft("42", `1`))[0].ID, ""
	local := &busy{recording: recording{at: id}, pages: 2}
	local.after = func(event, frame string) {
		if local.pages != 1 {
			return
		}
		told += frame
		if event == "page" {
			if _, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: "42", Kind: inbox.ReadUpTo, UpTo: id}); err != nil {
				t.Fatal(err)
			}
		}
	}
	NewRepairer(b, local).repair(t.Context(), repairTask{"42", id})
	if want := fmt.Sprintf(`"upTo":%d,`, id); !strings.Contains(told, want) {
		t.Errorf("told %q between the pages, want %s", told, want)
	}
}

// A slow shard of a Cluster is doubtful for a moment. That is no sign of a change in the inbox.
func TestAFailedReadMakesNoRepairSendCounts(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	b := New(client(t, m.Addr()), Options{Budget: patience})
	id := publish(t, b, draft("42", `1`))[0].ID
	var untilFailure atomic.Int64
	m.Server().SetPreHook(func(c *server.Peer, command string, args ...string) bool {
		fails := command == "HMGET" && slices.Equal(args[1:], []string{"last", "changed", "readAt", "seenAt"}) && untilFailure.Add(-1) == 0
		if fails {
			c.WriteError("ERR out of order")
		}
		return fails
	})
	for _, since := range []notify.ID{id, 0} { // 0: the node has just started, and does not know Redis's time
		for failing := range int64(2) {
			live, late := &recording{}, &resuming{}
			for _, local := range []Local{live, late} {
				untilFailure.Store(1 + failing)
				r := NewRepairer(b, local)
				r.waiting = []repairTask{{"42", since}}
				tryRepairs(t, r)
				tryRepairs(t, r)
			}
			if got := fmt.Sprint(slices.Compact(live.events), slices.Compact(late.events)); got != "[end] [end]" {
				t.Errorf("since %d, read %d fails: live and resuming sockets are told %s, want no frame", since, 1+failing, got)
			}
		}
	}
}

// tryRepairs does what is queued, and what has failed before.
func tryRepairs(t *testing.T, r *Repairer) {
	r.tryAgain()
	r.failed.planned = true // no timer: the test starts each try
	r.compareAgain(t.Context())
	for task, _, ok := r.next(); ok; task, _, ok = r.next() {
		task(t.Context())
	}
}

// resuming is a node without a live socket.
type resuming struct{ recording }

func (*resuming) Position(string) (notify.ID, bool) { return 0, false }

func TestARepairForResumingSocketsOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	server, local := miniredis.RunT(t), &resuming{}
	b := New(client(t, server.Addr()), Options{Budget: patience})
	id, yes := publish(t, b, draft("42", `1`))[0].ID, true
	if _, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: "42", Kind: inbox.MarkEach, Marks: notify.MarkRequest{IDs: []notify.ID{id}, Read: &yes}}); err != nil {
		t.Fatal(err)
	}
	server.SetError("ERR out of order")
	r := NewRepairer(b, local)
	r.waiting = []repairTask{{"42", id}}
	for range 3 {
		tryRepairs(t, r)
	}
	if len(local.events) > 0 {
		t.Errorf("got %q, want a repair that has not ended", local.events)
	}
	server.SetError("")
	tryRepairs(t, r)
	if got, want := strings.Join(local.events, " "), "read state end read"; got != want {
		t.Errorf("told %q after three failed tries, want %q", got, want)
	}
}
