package watch

import (
	"slices"
	"time"

	"herald/internal/live"
)

// peekRounds is the number of seconds in which every quiet resource is looked at once, if Redis can lose messages.
const peekRounds = 90

// peekAtQuiet compares some of the resources with Redis each second. Their checkAt says whose turn it is.
func (d *Dispatcher) peekAtQuiet() {
	if !d.o.Lossy || d.peekAt > d.now {
		return
	}

	d.peekAt = (d.now + time.Second).Truncate(time.Second)
	d.peeks++

	var tags []string
	for tag, r := range d.resources {
		if r.checkAt%peekRounds == d.peeks%peekRounds {
			tags = append(tags, tag)
		}
	}

	if len(tags) == 0 {
		return
	}

	d.background.Go(func() { // Run waits for it
		heads := d.store.Peek(d.ctx, tags)

		d.do(func() {
			for i, tag := range tags {
				if r := d.resources[tag]; r != nil && heads[i].Err == nil {
					d.compare(r, heads[i])
				}
			}
		})
	})
}

func (d *Dispatcher) compare(r *resource, head live.Head) {
	differs := func(w *watch) bool { return w.state == allowed && w.epoch != head.Epoch }
	if r.seq != head.Seq || slices.ContainsFunc(r.watches, differs) {
		r.checkBy(d.now + catchUpTime)
	}

	if r.viewers != nil && r.viewers.count != head.Viewers {
		r.renewViewersBy(d.now)
	}
}
