// Package inboxmodel says what a user's inbox must look like. Tests play the same steps with a model
// and with the program, and compare.
package inboxmodel

import (
	"math/rand/v2"
	"slices"
	"time"

	"herald/internal/notify"
)

// Inbox is a model. Set Limit before the first Publish.
type Inbox struct {
	Limit   int     // notifications that the log keeps
	Entries []Entry // oldest first; expired ones too
	Last    notify.ID
	Read    notify.ID // read up to
	Trimmed notify.ID // newest id that Limit or Forget has cost

	seen     notify.ID
	collapse map[string]notify.ID // last notification with each key
}

// Entry is a notification.
type Entry struct {
	ID             notify.ID
	Text           string // its message
	Kind           string
	Workspace      string
	Expires        time.Time // zero: never
	Read, Archived bool
}

// Expired reports whether the ttl has passed.
func (e Entry) Expired(now time.Time) bool { return !e.Expires.IsZero() && !now.Before(e.Expires) }

// Publish appends a notification. key is its collapse key, "" without one.
func (m *Inbox) Publish(e Entry, key string, now time.Time) {
	m.Add(e, key, now)
	m.Trim()
}

// Trim applies Limit to a log of one flow.
func (m *Inbox) Trim() {
	if n := len(m.Entries) - m.Limit; n > 0 {
		m.Trimmed, m.Entries = m.Entries[n-1].ID, m.Entries[n:]
	}
}

// Forget drops what was published up to a time: the present minus the retention.
func (m *Inbox) Forget(upTo time.Time) {
	m.Trimmed = max(m.Trimmed, min(m.Last, notify.ID(upTo.UnixMilli())))
	m.Entries = slices.DeleteFunc(m.Entries, func(e Entry) bool { return int64(e.ID) <= upTo.UnixMilli() })
}

// Add is Publish for one notification of a batch. Call Trim after the last one.
func (m *Inbox) Add(e Entry, key string, now time.Time) {
	m.Last, m.Entries = e.ID, append(m.Entries, e)
	if key == "" {
		return
	}
	if old := m.Find(m.collapse[key], now); old != nil && !old.Read && !old.Archived {
		m.Recall(old.ID)
	}
	if m.collapse == nil {
		m.collapse = map[string]notify.ID{}
	}
	m.collapse[key] = e.ID
}

// Find returns a notification, nil if it is gone.
func (m *Inbox) Find(id notify.ID, now time.Time) *Entry {
	for i := range m.Entries {
		if e := &m.Entries[i]; e.ID == id && !e.Expired(now) {
			return e
		}
	}
	return nil
}

// Recall removes a notification.
func (m *Inbox) Recall(id notify.ID) {
	m.Entries = slices.DeleteFunc(m.Entries, func(e Entry) bool { return e.ID == id })
}

// MarkRead marks everything up to an id as read.
func (m *Inbox) MarkRead(upTo notify.ID) {
	upTo = min(upTo, m.Last)
	m.Read = max(m.Read, upTo)
	for i := range m.Entries {
		m.Entries[i].Read = m.Entries[i].Read || m.Entries[i].ID <= upTo
	}
}

// MarkSeen moves the seen position.
func (m *Inbox) MarkSeen(upTo notify.ID) { m.seen = max(m.seen, min(upTo, m.Last)) }

// Mark marks single notifications.
func (m *Inbox) Mark(r notify.MarkRequest, now time.Time) {
	for _, id := range r.IDs {
		if e := m.Find(id, now); e != nil {
			e.Read = r.Read == nil && e.Read || r.Read != nil && *r.Read
			e.Archived = r.Archived == nil && e.Archived || r.Archived != nil && *r.Archived
		}
	}
}

// Counts returns the numbers of unread and of unseen notifications.
func (m *Inbox) Counts(now time.Time) (unread, unseen int) {
	for _, e := range m.Entries {
		if !e.Read && !e.Archived && !e.Expired(now) {
			unread++
			if e.ID > max(m.Read, m.seen) {
				unseen++
			}
		}
	}
	return unread, unseen
}

// Somewhere returns an id in, before or after the log.
func (m *Inbox) Somewhere(r *rand.Rand) notify.ID {
	if len(m.Entries) == 0 || r.IntN(10) == 0 {
		return max(0, m.Last+notify.ID(r.IntN(5))-2)
	}
	return max(0, m.Entries[r.IntN(len(m.Entries))].ID+notify.ID(r.IntN(3))-1)
}

// SomeMarks returns a random request about one or two notifications.
func (m *Inbox) SomeMarks(r *rand.Rand) notify.MarkRequest {
	no, yes := false, true
	flags := []*bool{nil, &no, &yes}
	return notify.MarkRequest{IDs: []notify.ID{m.Somewhere(r), m.Somewhere(r)}, Read: flags[r.IntN(3)], Archived: flags[r.IntN(3)]}
}
