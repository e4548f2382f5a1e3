package watch

import (
	"context"
	"slices"
	"testing"
	"time"

	"herald/hub"
	"herald/internal/live"
)

// peeked is a Store that only answers Peek.
type peeked struct {
	Store
	head live.Head
}

func (p peeked) Peek(_ context.Context, tags []string) []live.Head {
	return slices.Repeat([]live.Head{p.head}, len(tags))
}

func TestALostMessageIsNoticedWithinNinetySeconds(t *testing.T) {
	for name, row := range map[string]struct {
		head             live.Head
		checked, renewed bool
	}{
		"nothing":  {live.Head{Seq: 5, Epoch: 2, Viewers: 1}, false, false},
		"update":   {live.Head{Seq: 6, Epoch: 2, Viewers: 1}, true, false},
		"denial":   {live.Head{Seq: 5, Epoch: 3, Viewers: 1}, true, false},
		"viewer":   {live.Head{Seq: 5, Epoch: 2, Viewers: 2}, false, true},
		"an error": {live.Head{Err: context.DeadlineExceeded}, false, false},
	} {
		d := New(new(hub.Hub), peeked{head: row.head}, Options{Lossy: true})
		r := &resource{checkAt: d.nextCheck(), viewers: &viewerList{count: 1, due: d.nextRenewal()}}
		r.push(&update{Seq: 5})
		r.watches = []*watch{{state: allowed, seq: 5, epoch: 2}}
		d.resources["tag"] = r

		for ; d.now < 90*time.Second; d.now += tickInterval {
			d.peekAtQuiet()
			finishTasks(d)
		}

		checked, renewed := r.checkAt <= 95, r.viewers.due <= 95*time.Second
		if checked != row.checked || renewed != row.renewed {
			t.Errorf("%s: the watches are checked: %t, and the viewers read: %t", name, checked, renewed)
		}
	}
}

// An update without a ttl has at least 55 minutes left after a read, and must have 25 when its last page closes.
func TestAQuietResourceIsReadEveryHalfHour(t *testing.T) {
	d := Dispatcher{now: time.Hour}

	for range 1000 {
		if wait := time.Duration(d.nextCheck())*time.Second - d.now; wait > 30*time.Minute || wait < 24*time.Minute {
			t.Fatal(wait)
		}
	}
}

func TestAChangeOfViewersThatOvertakesTheFirstReadCausesAnother(t *testing.T) {
	d := New(new(hub.Hub), nil, Options{})
	r := &resource{watches: []*watch{{}}}
	d.resources["tag"] = r
	d.pending[r] = nil // as during a read

	d.Receive("tag", "v 0 0 0 ")
	d.round()
	d.apply(r, nil, live.Snapshot{Viewers: &live.Viewers{Stable: time.Hour}}, nil)

	if wait := r.viewers.due - d.now; wait > time.Second {
		t.Errorf("the next read is in %v", wait)
	}
}

// failingLeave is a Store whose first Leave fails.
type failingLeave struct {
	Store
	calls int
}

func (f *failingLeave) Leave(context.Context, map[string][]string) []string {
	f.calls++
	if f.calls == 1 {
		return []string{"tag"}
	}

	return nil
}

func TestAFailedLeaveIsRepeated(t *testing.T) {
	store := &failingLeave{}
	d := New(new(hub.Hub), store, Options{})
	d.leases.departures = []departure{{tag: "tag", userID: "ana"}}

	for ; d.now < time.Minute; d.now += tickInterval {
		d.reportDepartures()
		finishTasks(d)
	}

	if store.calls != 2 {
		t.Errorf("%d calls, want 2", store.calls)
	}
}

func finishTasks(d *Dispatcher) {
	d.background.Wait()

	for _, task := range d.tasks {
		task()
	}
	d.tasks = nil
}

func TestAPlainUpdateThatAllPagesHaveLeavesMemory(t *testing.T) {
	r := &resource{watches: []*watch{{seq: 5}, {seq: 4}}}
	r.push(&update{Kind: live.Updated, Seq: 5, Text: "1"})

	r.shed()
	if len(r.list) != 1 {
		t.Fatal("the update is gone, although a page lacks it")
	}

	r.watches[1].seq = 5
	r.shed()
	r.take(&update{Kind: live.Appended, Seq: 6, Prev: 5, Text: "[2]"})

	if len(r.list) != 1 || !r.canServe(5) || !r.canServe(6) {
		t.Errorf("the open pages cannot follow: %+v", r.mirror)
	}
	if r.canServe(0) || r.canServe(4) {
		t.Error("a new page would get the list without its plain update")
	}
}
