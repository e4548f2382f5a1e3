package watch

import (
	"slices"
	"sort"

	"herald/internal/live"
)

// mirror is this node's copy of a resource's list, which all watches share. A watch is only a position in it.
type mirror struct {
	list  []*update // never changed in place, so a copy of the mirror stays valid
	epoch int64     // only a watch that was checked in this epoch may be sent any of the list

	seq, prev int64 // of the newest entry; 0 if there is none
	bytes     int32 // of list, as Redis counts them
	partial   bool  // list lacks the plain update with which it begins; see shed
}

// hasAppends is false if the list is empty, or a lone plain update.
func (m *mirror) hasAppends() bool {
	return len(m.list) > 0 && m.list[len(m.list)-1].Kind == live.Appended
}

// push adds an entry, and trims the list as Redis does.
func (m *mirror) push(u *update) {
	if !u.Continues() {
		*m = mirror{epoch: m.epoch}
	}

	u.end = u.cost()
	if len(m.list) > 0 {
		u.end += m.list[len(m.list)-1].end
	}

	m.list = append(m.list, u)
	m.seq, m.prev = u.Seq, u.Prev
	m.bytes += int32(u.cost())

	for m.bytes > live.MaxListBytes {
		m.bytes -= int32(m.list[0].cost())
		m.list = m.list[1:]
	}
}

// take applies an announcement. It returns false if an entry before it is missing.
func (m *mirror) take(u *update) bool {
	switch {
	case u.Kind == live.AccessChanged && m.epoch == u.Prev:
		m.epoch = u.Epoch
	case u.Kind == live.AccessChanged || u.Seq <= m.seq:
	case u.Continues() && u.Prev != m.seq:
		return false
	default:
		m.push(u)
		m.epoch = u.Epoch
	}

	return true
}

// lackedBy returns the entries that a page at seq needs. Unless they continue its list, they are the whole list.
func (m *mirror) lackedBy(seq int64) (_ []*update, continues bool) {
	rest := after(m.list, seq)
	if seq == m.seq || (len(rest) > 0 && rest[0].Continues() && rest[0].Prev == seq) {
		return rest, true
	}

	return m.list, false
}

// canServe is false if a page at seq needs an update that has been shed.
func (m *mirror) canServe(seq int64) bool {
	_, continues := m.lackedBy(seq)

	return continues || !m.partial
}

// shed frees a lone plain update that all watches have. The next page that needs it causes a read.
func (r *resource) shed() {
	if len(r.list) != 1 || r.hasAppends() {
		return
	}

	if !slices.ContainsFunc(r.watches, func(w *watch) bool { return w.seq != r.seq }) {
		r.list, r.bytes = nil, 0
		r.partial = true
	}
}

// after returns the updates whose seq is higher.
func after(updates []*update, seq int64) []*update {
	first := sort.Search(len(updates), func(i int) bool { return updates[i].Seq > seq })

	return updates[first:]
}

// hear is take for a resource that may be being read.
func (d *Dispatcher) hear(r *resource, u *update) bool {
	if heard, isRead := d.heard[r]; isRead {
		d.heard[r] = append(heard, u)
	}

	return r.take(u)
}

// refresh replaces a resource's mirror by the result of a read, and repeats what was announced during the read. The
// result counts even if the mirror has a higher seq, because a failover may have taken that back. before is the mirror
// as it was when the read began.
func (d *Dispatcher) refresh(r *resource, before mirror, snapshot live.Snapshot) {
	newest := r.seq

	r.mirror = mirror{}
	if snapshot.Seq == before.seq || (len(snapshot.List) > 0 && snapshot.List[0].Prev == before.seq) {
		r.mirror = before
		r.list = slices.Clip(r.list)
	}

	r.epoch = snapshot.Epoch

	for _, entry := range snapshot.List {
		r.push(&update{Message: entry})
	}

	for _, u := range d.heard[r] {
		if !r.take(u) {
			r.checkBy(d.now)
		}
	}

	// The other watches wait for the announcements that the read has overtaken, unless those are lost.
	if r.seq != newest && slices.ContainsFunc(r.watches, func(w *watch) bool { return w.state == allowed }) {
		r.checkBy(d.now + catchUpTime)
	}
}
