package watch

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"herald/hub"
	"herald/internal/live"
	"herald/internal/notify"
)

const (
	renewInterval    = 3 * time.Second        // of short leases, which last for eight
	minRenewInterval = 700 * time.Millisecond // while viewers come and go
)

// A watch records when it was last sent the viewers, in steps that wrap around. Frames are a little more than a second
// apart, so that they also arrive a second apart.
const (
	viewersStep     = 50 * time.Millisecond
	minViewersSteps = 22
)

// viewerList is what this node knows of a resource's viewers on all nodes.
type viewerList struct {
	frames     *hub.Frames
	pollFrames *hub.Frames // with the digest, by which the next poll says what it has
	digest     uint32      // 0 only before the first read
	count      int
	epoch      int64 // in which the list was read

	renewedAt time.Duration
	due       time.Duration // of the next renewal, which also reads the list
}

func (d *Dispatcher) viewersOf(r *resource) *viewerList {
	if r.viewers == nil {
		r.viewers = &viewerList{renewedAt: d.now, due: d.nextRenewal()}
		r.wakeBy(r.viewers.due)
		d.leases.lists++
	}

	return r.viewers
}

func (d *Dispatcher) dropViewers(r *resource) {
	if r.viewers != nil {
		r.viewers = nil
		d.leases.lists--
	}
}

// learnViewers keeps the viewers of a snapshot, and plans the next renewal.
func (d *Dispatcher) learnViewers(r *resource, snapshot live.Snapshot) {
	list := d.viewersOf(r)
	r.renewViewersBy(d.now + snapshot.Viewers.Stable) // to notice soon when somebody has left

	object, _ := json.Marshal(snapshot.Viewers) // strings and a number cannot fail
	digest := crc32.ChecksumIEEE(object) | 1

	if digest == list.digest && snapshot.Epoch == list.epoch {
		return
	}

	head, fields := live.ThingOf(r.tag).FrameHead("viewers"), object[1:]
	list.frames = &hub.Frames{List: []notify.Frame{{Event: "viewers", JSON: fmt.Sprintf("%s,%s", head, fields)}}}
	list.pollFrames = &hub.Frames{List: []notify.Frame{{Event: "viewers", JSON: fmt.Sprintf(`%s,"digest":%d,%s`, head, digest, fields)}}}
	list.digest, list.epoch = digest, snapshot.Epoch
	list.count = snapshot.Viewers.Count
	r.wakeBy(d.now)
}

// renewViewersBy has the viewers read again at the given time, because they may have changed by then.
func (r *resource) renewViewersBy(at time.Duration) {
	if list := r.viewers; list != nil {
		list.due = min(list.due, max(at, list.renewedAt+minRenewInterval))
		r.wakeBy(list.due)
	}
}

// viewersAreDue reports whether the leases of a resource's viewers must be renewed now. With checked, all of its watches
// are about to be read anyway.
func (d *Dispatcher) viewersAreDue(r *resource, checked bool) (due bool) {
	list := r.viewers
	if list == nil {
		return false
	}

	due = checked || list.due <= d.now
	if due && !slices.ContainsFunc(r.watches, func(w *watch) bool { return w.listed }) {
		d.dropViewers(r)
		return false
	}
	if due {
		list.renewedAt, list.due = d.now, max(d.nextRenewal(), r.due)
	}

	r.wakeBy(list.due)

	return due
}

// sendViewers sends the viewers to a watch that is allowed, if they have changed and its last frame is old enough.
func (d *Dispatcher) sendViewers(w *watch) {
	list := w.resource.viewers
	if !w.viewer && w.viewersDigest != 0 {
		list = noViewers(w)
	} else if !w.viewer || list == nil || list.frames == nil {
		return
	}

	if w.answer || list.digest == w.viewersDigest {
		return
	}

	step := uint16(d.now/viewersStep) + minViewersSteps // so that a new watch need not wait when the node starts

	// A list of another epoch may be newer than a denial that is still on its way.
	if step-w.viewersStep < minViewersSteps || list.epoch != w.epoch {
		w.resource.wakeBy(d.now)
		return
	}

	frames := list.frames
	if w.client.polls {
		frames = list.pollFrames
	}

	if d.offer(w.client, frames) {
		w.viewersDigest, w.viewersStep = list.digest, step
	}
}

// noViewers returns the list for a page whose grant has lost its viewers.
func noViewers(w *watch) *viewerList {
	frame := live.ThingOf(w.resource.tag).FrameHead("viewers") + `,"count":0,"users":[]}`
	frames := &hub.Frames{List: []notify.Frame{{Event: "viewers", JSON: frame}}}

	return &viewerList{frames: frames, pollFrames: frames, epoch: w.epoch}
}
