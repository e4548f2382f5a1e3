package watch

import (
	"maps"
	"slices"
	"time"

	"herald/internal/live"
)

// This file keeps the leases of this node and its viewers up to date. internal/live/viewers.go explains them.

// leases is what the Dispatcher knows about them.
type leases struct {
	lists      int         // resources that have a viewerList
	departures []departure // oldest first
	term       live.Term   // for which all leases have been renewed

	leaving int // calls of Leave in flight

	held     bool // the node may hold its lease
	renewing bool // a call of RenewNode is in flight
	renewAt  time.Duration
}

// departure is a viewer whose watch has ended. They may be back soon, as after a reload or between two polls.
type departure struct {
	tag, userID string
	at          time.Duration
}

func (l *leases) idle() bool { return !l.held && len(l.departures) == 0 }

// noteLease records that a read has given a watch's user a lease, or may have if it has failed.
func (d *Dispatcher) noteLease(w *watch, snapshot live.Snapshot) {
	w.listed = true

	switch {
	case w.state == ended:
		d.unlist(w)
	case snapshot.Viewers == nil || !snapshot.Term.Long || snapshot.Term != d.leases.term:
		d.viewersOf(w.resource)
		w.resource.renewViewersBy(d.now + renewInterval)
	}
}

// unlist ends the lease of a watch's user soon, unless they have another watch by then.
func (d *Dispatcher) unlist(w *watch) {
	if w.listed {
		w.listed = false
		d.leases.departures = append(d.leases.departures, departure{w.resource.tag, w.client.sock.UserID, d.now})
	}
}

func (d *Dispatcher) keepLeases() {
	l := &d.leases
	d.reportDepartures()

	if term := d.store.Term(); term != l.term {
		l.term = term

		for _, r := range d.resources {
			r.renewViewersBy(d.now)
		}
	}

	// The node's lease must outlast the last departure, in case the node dies before it is reported.
	needed := l.lists > 0 || len(l.departures) > 0 || l.leaving > 0
	if l.renewing || l.renewAt > d.now || (!needed && !l.held) {
		return
	}

	l.renewing = true
	l.held = needed
	l.renewAt = d.now + live.NodeRenewInterval

	d.background.Go(func() { // Run waits for it
		d.store.RenewNode(d.ctx, needed)
		d.do(func() { l.renewing = false })
	})
}

// reportDepartures tells Redis about the viewers who have not come back.
func (d *Dispatcher) reportDepartures() {
	l := &d.leases
	gone := map[string]map[string]bool{} // user IDs by tag

	for len(l.departures) > 0 && l.departures[0].at+live.LeaveDelay <= d.now {
		first := pop(&l.departures)
		if gone[first.tag] == nil {
			gone[first.tag] = map[string]bool{}
		}

		gone[first.tag][first.userID] = true
	}

	users := map[string][]string{}
	for tag, userIDs := range gone {
		if r := d.resources[tag]; r != nil {
			for _, w := range r.watches {
				if w.listed {
					delete(userIDs, w.client.sock.UserID)
				}
			}
		}

		if len(userIDs) > 0 {
			users[tag] = slices.Collect(maps.Keys(userIDs))
		}
	}

	if len(users) == 0 {
		return
	}

	l.leaving++
	d.background.Go(func() { // Run waits for it
		failed := d.store.Leave(d.ctx, users)

		d.do(func() {
			l.leaving--

			for _, tag := range failed {
				for _, userID := range users[tag] {
					l.departures = append(l.departures, departure{tag, userID, d.now})
				}
			}
		})
	})
}
