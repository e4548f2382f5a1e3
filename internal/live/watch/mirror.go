package watch

import (
	"slices"
	"sort"

	"herald/internal/live"
)

// mirror is this node's copy of a resource's list, which all watches share. A watch is only a position in it.
type mirror struct {
	list  []*update // never changed in place, so a copy of the mirror stays valid
	bytes int       // as Redis counts them
	epoch int64     // only a watch that was checked in this epoch may be sent any of the list
}

// newest returns the seq of the last entry, or 0.
func (m *mirror) newest() int64 {
	if len(m.list) == 0 {
		return 0
	}

	return m.list[len(m.list)-1].Seq
}

// hasAppends is false if the list is empty, or a lone plain update.
func (m *mirror) hasAppends() bool {
	return len(m.list) > 0 && m.list[len(m.list)-1].Kind == live.Appended
}

// push adds an entry, and trims the list as Redis does.
func (m *mirror) push(u *update) {
	if !u.Continues() {
		m.list, m.bytes = nil, 0
	}

	u.end = u.cost()
	if len(m.list) > 0 {
		u.end += m.list[len(m.list)-1].end
	}

	m.list = append(m.list, u)
	m.bytes += u.cost()

	for m.bytes > live.MaxListBytes {
		m.bytes -= m.list[0].cost()
		m.list = m.list[1:]
	}
}

// take applies an announcement. It returns false if an entry before it is missing.
func (m *mirror) take(u *update) bool {
	switch {
	case u.Kind == live.AccessChanged && m.epoch == u.Prev:
		m.epoch = u.Epoch
	case u.Kind == live.AccessChanged || u.Seq <= m.newest():
	case u.Continues() && u.Prev != m.newest():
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
	if seq == m.newest() || (len(rest) > 0 && rest[0].Continues() && rest[0].Prev == seq) {
		return rest, true
	}

	return m.list, false
}

// after returns the updates whose seq is higher.
func after(updates []*update, seq int64) []*update {
	first := sort.Search(len(updates), func(i int) bool { return updates[i].Seq > seq })

	return updates[first:]
}

// hear is take for a resource that may be being read.
func (r *resource) hear(u *update) bool {
	if r.heard != nil {
		r.heard = append(r.heard, u)
	}

	return r.take(u)
}

// refresh replaces a resource's mirror by the result of a read, and repeats what was announced during the read. The
// result counts even if the mirror has a higher seq, because a failover may have taken that back. before is the mirror
// as it was when the read began.
func (d *Dispatcher) refresh(r *resource, before mirror, snapshot live.Snapshot) {
	newest := r.newest()

	r.mirror = mirror{epoch: snapshot.Epoch}
	if snapshot.Seq == before.newest() || (len(snapshot.List) > 0 && snapshot.List[0].Prev == before.newest()) {
		r.list, r.bytes = slices.Clip(before.list), before.bytes
	}

	for _, entry := range snapshot.List {
		r.push(&update{Message: entry})
	}

	for _, u := range r.heard {
		if !r.take(u) {
			r.checkBy(d.now)
		}
	}

	// The other watches wait for the announcements that the read has overtaken, unless those are lost.
	if r.newest() != newest && slices.ContainsFunc(r.watches, func(w *watch) bool { return w.state == allowed }) {
		r.checkBy(d.now + catchUpTime)
	}
}
