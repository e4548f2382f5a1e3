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
	renewInterval   = 3 * time.Second         // of the viewers' leases, which last for eight
	viewersInterval = 1050 * time.Millisecond // between two frames, so that they also arrive a second apart
)

// viewerList is what this node knows of a resource's viewers on all nodes.
type viewerList struct {
	frames     *hub.Frames
	pollFrames *hub.Frames // with the digest, by which the next poll says what it has
	digest     uint32      // never 0
	epoch      int64       // in which the list was read

	renewedAt time.Duration
	due       time.Duration // of the next renewal, which also reads the list
}

// learnViewers keeps the viewers of a snapshot, and plans the next renewal.
func (d *Dispatcher) learnViewers(r *resource, snapshot live.Snapshot) {
	if r.viewers == nil {
		r.viewers = &viewerList{renewedAt: d.now, due: d.now + renewInterval}
	}

	list := r.viewers
	list.due = min(list.due, d.now+snapshot.Viewers.Stable) // to notice at once when somebody has left
	r.wakeBy(list.due)

	object, _ := json.Marshal(snapshot.Viewers) // strings and a number cannot fail
	digest := crc32.ChecksumIEEE(object) | 1

	if digest == list.digest && snapshot.Epoch == list.epoch {
		return
	}

	head, fields := live.ThingOf(r.tag).FrameHead("viewers"), object[1:]
	list.frames = &hub.Frames{List: []notify.Frame{{Event: "viewers", JSON: fmt.Sprintf("%s,%s", head, fields)}}}
	list.pollFrames = &hub.Frames{List: []notify.Frame{{Event: "viewers", JSON: fmt.Sprintf(`%s,"digest":%d,%s`, head, digest, fields)}}}
	list.digest, list.epoch = digest, snapshot.Epoch
	r.wakeBy(d.now)
}

// refreshViewers has the viewers read again soon, because they may have changed.
func (d *Dispatcher) refreshViewers(r *resource) {
	if list := r.viewers; list != nil {
		list.due = min(list.due, list.renewedAt+time.Second)
		r.wakeBy(list.due)
	}
}

// viewersAreDue reports whether the leases of a resource's viewers must be renewed now.
func (d *Dispatcher) viewersAreDue(r *resource) (due bool) {
	list := r.viewers
	if list == nil {
		return false
	}

	due = list.due <= d.now
	if due && !slices.ContainsFunc(r.watches, func(w *watch) bool { return w.viewer }) {
		r.viewers = nil
		return false
	}
	if due {
		list.renewedAt, list.due = d.now, d.now+renewInterval
	}

	r.wakeBy(list.due)

	return due
}

// sendViewers sends the viewers to a watch that is allowed, if they have changed and its last frame is old enough.
func (d *Dispatcher) sendViewers(w *watch) {
	list := w.resource.viewers
	if !w.viewer || w.answer || list == nil || list.digest == w.viewersDigest {
		return
	}

	// A list of another epoch may be newer than a denial that is still on its way.
	if d.now < w.viewersAt || list.epoch != w.epoch {
		w.resource.wakeBy(w.viewersAt)
		return
	}

	frames := list.frames
	if w.client.sock.Transport() == "poll" {
		frames = list.pollFrames
	}

	if d.offer(w.client, frames) {
		w.viewersDigest, w.viewersAt = list.digest, d.now+viewersInterval
	}
}
