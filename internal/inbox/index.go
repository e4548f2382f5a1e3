package inbox

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// index has what filters and counts need to know of a user's log, in a few bytes for each entry. Readers and scans
// extend it when they need it, so the publish script pays nothing for it, and older releases need not maintain it. It has
// only what the log's entries say, which never changes, so any stored copy is valid. It may list removed entries.
type index struct {
	upTo    notify.ID // it has every entry up to this id
	entries []indexEntry
}

type indexEntry struct {
	id   notify.ID
	ends int64 // Unix ms when its ttl ends; 0 without one
	labels

	// Only with About.
	ref     string // of a group, as published; the recall of an event changes it
	grouped bool
	copied  bool // it is the copy of a broadcast
}

// labels are those of notify.Labels that many entries share.
type labels struct{ Kind, Workspace, About string }

// all returns the entry's labels.
func (e *indexEntry) all() notify.Labels {
	return notify.Labels{Kind: e.Kind, Workspace: e.Workspace, About: e.About, Ref: e.ref}
}

// describe returns the entry of a frame, without id and ends.
func describe(frame string) indexEntry {
	if head, _, ok := strings.Cut(frame, `,"message":`); ok {
		frame = head + "}" // the message is last, and may be large
	}

	var fields struct {
		notify.Labels
		Group     *struct{} `json:"group"`
		Broadcast string    `json:"broadcast"`
	}
	_ = json.Unmarshal([]byte(frame), &fields) // what is not ours has no labels

	e := indexEntry{labels: labels{Kind: fields.Kind, Workspace: fields.Workspace, About: fields.About}}
	if e.About != "" {
		e.ref = fields.Ref
		e.grouped = fields.Group != nil
		e.copied = fields.Broadcast != ""
	}

	return e
}

// mayMatch reports whether the entry is selected. For a group it leaves the ref open.
func (e *indexEntry) mayMatch(sel *notify.Selection) bool {
	l := e.all()
	if e.grouped && sel != nil {
		l.Ref = sel.Ref
	}

	return sel.Matches(l)
}

// item returns the marks of an indexed entry. there is false if it has ended, or is marked as gone.
func (s *snapshot) item(e indexEntry, marks *markLists) (item Item, there bool) {
	mark := marks.of(e.id)
	item.Read = e.id <= s.Read
	item.mark(mark)
	return item, mark != markGone && (e.ends == 0 || e.ends > s.now)
}

// loadIndex returns the user's index, up to date with the snapshot, and the user's marks. With fresh it
// builds the index again, so that it lists no removed entries.
func (s *snapshot) loadIndex(ctx context.Context, fresh bool) (index, markLists, error) {
	b, userID, state, marks := s.b, s.userID, s.State, s.marks

	// All nodes share the index, so it has the hidden notifications too.
	hides := b.Stored() > b.Retention()
	if hides {
		var err error
		state.Oldest, err = s.oldestStored(ctx)
		if err != nil {
			return index{}, markLists{}, err
		}
	}
	readsMarks := s.manyMarks || hides

	if state.Oldest == 0 { // release 0.2.0 erases a log without its index
		return index{}, marks, nil
	}
	within, cancel := b.budget(ctx)
	defer cancel()
	var stored, flags *redis.StringCmd
	var length *redis.IntCmd
	relabeled := new(redis.StringSliceCmd)
	cmds, _ := redisx.Pipelined(within, b.rdb, func(p redisx.Pipeline) error { // each command has its own error
		length, stored = p.XLen(within, b.keys.Log(userID)), p.Get(within, b.keys.Index(userID))
		if readsMarks {
			flags = p.Get(within, b.keys.Flags(userID))
		}
		if s.edited {
			relabeled = p.ZRangeByScore(within, b.keys.Changes(userID), scores(sortRelabeled, 0, 1<<sortBits-1))
		}
		return nil
	})
	for _, cmd := range cmds {
		if err := cmd.Err(); err != nil && !isNil(err) {
			return index{}, markLists{}, redisx.Unavailable("read index", err)
		}
	}
	x := parseIndex([]byte(stored.Val()))
	x.entries = slices.DeleteFunc(x.entries, func(e indexEntry) bool { return e.id < state.Oldest })
	replaces := false
	if fresh || int64(len(x.entries)) > 2*length.Val() { // most of them were removed
		replaces = len(x.entries) > 0
		x = index{}
	}
	if readsMarks {
		marks, _ = parseMarks(flags.Val())
	}
	had := len(x.entries)
	err := b.extendIndex(ctx, userID, &x, state.Oldest, state.Last)
	// A few entries are cheaper to read again than the whole index is to write.
	if err == nil && (replaces || len(x.entries)-had >= indexStep) {
		b.storeIndex(ctx, userID, x)
	}
	x.relabel(relabeled.Val())
	if hides && !s.hidden {
		x.entries = slices.DeleteFunc(x.entries, func(e indexEntry) bool { return e.id < s.horizon() })
	}
	return x, marks, err
}

// oldestStored returns the oldest id that has not ended, or 0.
func (s *snapshot) oldestStored(ctx context.Context) (notify.ID, error) {
	ctx, cancel := s.b.budget(ctx)
	defer cancel()

	from := max(0, s.now-s.b.Stored().Milliseconds()+1)
	entries, err := s.b.rdb.XRangeN(ctx, s.b.keys.Log(s.userID), strconv.FormatInt(from, 10), "+", 1).Result()
	if err != nil {
		return 0, redisx.Unavailable("read history", err)
	}
	if len(entries) == 0 {
		return 0, nil
	}

	return idOf(entries[0]), nil
}

// forget removes the entries after one ID, up to another.
func (x *index) forget(after, upTo notify.ID) {
	x.entries = slices.DeleteFunc(x.entries, func(e indexEntry) bool { return after < e.id && e.id <= upTo })
}

// relabel applies the members of the sort RELABELED (inbox.lua).
func (x *index) relabel(members []string) {
	for _, member := range members {
		id, kind, _ := strings.Cut(member[1:], " ")
		if i, found := slices.BinarySearchFunc(x.entries, idIn(id), func(e indexEntry, id notify.ID) int { return cmp.Compare(e.id, id) }); found {
			x.entries[i].Kind = kind
		}
	}
}

// indexVersion begins a stored index. One of another version is built again.
const indexVersion = 3

// encode returns unsigned varints: the version, upTo, and for each entry the distance from the id before,
// the end of its ttl, and the number of its labels. The first use of a number is followed by the length
// and bytes of the kind, the workspace and the thing. An entry with a thing ends with its flags and its ref.
func (x index) encode() []byte {
	b := binary.AppendUvarint([]byte{indexVersion}, uint64(x.upTo))
	numbers := map[labels]uint64{}
	var before notify.ID
	for _, e := range x.entries {
		number, known := numbers[e.labels]
		if !known {
			number = uint64(len(numbers))
			numbers[e.labels] = number
		}
		for _, n := range [...]uint64{uint64(e.id - before), uint64(e.ends), number} {
			b = binary.AppendUvarint(b, n)
		}
		if !known {
			b = appendTexts(b, e.Kind, e.Workspace, e.About)
		}
		if e.About != "" {
			b = appendTexts(append(b, e.flags()), e.ref)
		}
		before = e.id
	}
	return b
}

func appendTexts(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = binary.AppendUvarint(b, uint64(len(text)))
		b = append(b, text...)
	}

	return b
}

// The flags of a stored entry.
const (
	flagGrouped = 1 << iota
	flagCopied
)

func (e *indexEntry) flags() (flags byte) {
	if e.grouped {
		flags |= flagGrouped
	}
	if e.copied {
		flags |= flagCopied
	}

	return flags
}

// parseIndex returns an empty index for anything that encode has not written.
func parseIndex(b []byte) (x index) {
	valid := true
	next := func() uint64 {
		n, size := binary.Uvarint(b)
		valid, b = valid && size > 0, b[max(size, 0):]
		return n
	}
	text := func() (s string) {
		size := next()
		if valid = valid && size <= uint64(len(b)); valid {
			s, b = string(b[:size]), b[size:]
		}
		return s
	}
	if next() != indexVersion {
		return index{}
	}
	x.upTo = notify.ID(next())
	var known []labels
	for id := notify.ID(0); len(b) > 0; {
		id += notify.ID(next())
		ends, number := next(), next()
		if number == uint64(len(known)) {
			known = append(known, labels{Kind: text(), Workspace: text(), About: text()})
		}
		if number >= uint64(len(known)) {
			return index{}
		}

		e := indexEntry{id: id, ends: int64(ends), labels: known[number]}
		if e.About != "" {
			flags := next()
			e.grouped, e.copied = flags&flagGrouped != 0, flags&flagCopied != 0
			e.ref = text()
		}
		if !valid {
			return index{}
		}
		x.entries = append(x.entries, e)
	}
	return x
}
