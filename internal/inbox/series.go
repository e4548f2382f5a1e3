package inbox

import (
	"context"
	"encoding/json"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Series is a run of notifications with the same fallback, of which each has replaced the one before it through their
// collapse key. Only the newest is in the inbox. The record's size does not depend on their number.
type Series struct {
	First, Newest notify.ID
	Acked         notify.ID // the last one that a range of acks covered when it was replaced, or 0
	Signature     string    // notify.Fallback.Signature

	Notification Notification // the newest
	Found        bool         // the newest still exists

	userID, name string
	waits        string // a Wait for each channel, in JSON
	read, seen   notify.ID
	described    []string // the reply of describe.lua
}

// Wait is how far the messages of a series have got on one channel. Each notification has a queue entry of its own, and
// the IDs here stand for these entries. The JSON names are stored.
type Wait struct {
	Ended   notify.ID `json:"e,omitzero"` // the entries up to this one need no message, except for Owner
	Owner   notify.ID `json:"o,omitzero"` // the entry that has claimed the last message
	Reached bool      `json:"r,omitzero"` // one of several devices has that message

	Due    notify.ID `json:"d,omitzero"` // the newest entry that relies on an earlier one to send its message
	Holder notify.ID `json:"h,omitzero"` // an entry that has a place in a queue, a digest or quiet hours
	Place  string    `json:"p,omitzero"` // why Holder waits
	Others int       `json:"n,omitzero"` // how many entries have come to that place since
}

// Covers reports whether another entry has dealt with the message of the entry id.
func (w Wait) Covers(id notify.ID) bool { return id <= w.Ended && id != w.Owner }

// Series returns the series with a notify.SeriesName, or nil unless it includes the notification id.
func (b *Boxes) Series(ctx context.Context, userID, name string, id notify.ID) (*Series, error) {
	v, err := b.view(ctx, b.scripts.waits, &operation{b: b, userID: userID, id: id, series: name})
	if err != nil {
		return nil, redisx.Unavailable("follow a replacement", err)
	}

	if len(v) == 0 {
		return nil, nil
	}

	s := &Series{
		Newest: idIn(v[0]), First: idIn(v[1]), Acked: idIn(v[2]), Signature: v[3],
		userID: userID, name: name, waits: v[4], read: idIn(v[5]), seen: idIn(v[6]), described: v[7:],
	}
	s.Notification, s.Found = parseNotification(s.Newest, s.described)

	return s, nil
}

// Wait returns the wait on a channel, as it was when the series was read.
func (s *Series) Wait(channel string) Wait { return parseWaits(s.waits)[channel] }

// Replaced returns what the user has done about a replaced notification. The series' newest one must exist.
func (s *Series) Replaced(id notify.ID) Notification {
	n := Notification{Read: id <= s.read, Seen: id <= s.seen}
	n.addDetails(id, idIn(s.described[5]), s.described[6:])
	n.Deliveries = nil // they are those of the newest

	return n
}

// ChangeWait changes the wait on a channel atomically. It calls change again if another node was faster. If the series
// has ended meanwhile, nothing is stored.
func (b *Boxes) ChangeWait(ctx context.Context, s *Series, channel string, change func(*Wait)) error {
	for known := s.waits; ; {
		waits := parseWaits(known)
		wait := waits[channel]
		change(&wait)
		waits[channel] = wait

		value, _ := json.Marshal(waits) // numbers and strings cannot fail
		op := &operation{b: b, userID: s.userID, id: s.First, series: s.name, encoded: known, value: string(value)}

		found, err := b.view(ctx, b.scripts.waits, op)
		if err != nil {
			return redisx.Unavailable("change a wait", err)
		}

		if len(found) == 0 || found[0] == known {
			return nil
		}

		known = found[0]
	}
}

func parseWaits(text string) map[string]Wait {
	waits := map[string]Wait{}
	_ = json.Unmarshal([]byte(text), &waits) // ChangeWait has written it

	return waits
}
