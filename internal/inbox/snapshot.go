package inbox

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// The log can change between a snapshot's script and its XRANGE, so GET /inbox starts again, at most twice, if a
// notification has changed.
//
// XRANGE cannot limit bytes, so one call reads at most 128 entries. Filters use an index of each entry's
// id, expiry, kind and workspace. Readers build it, so a publish pays nothing. Those fields never change, so no
// writer maintains it.

// snapshot reads a user's log as it was at one moment. A script reads the state and the marks, and plain
// commands after it read the entries, because Lua would copy each message twice. The first of them
// share the script's round trip. MULTI cannot join them: a full Redis rejects every command in it.
//
// So the log may change after the script. A stream relies on these rules then:
//
//   - Newer entries are left out, because a client must not get them before a change that is older.
//   - Holes are read after the entries, so an entry that was removed meanwhile leaves no gap.
//   - An entry is left out if it was removed before its edit was read, because the edit is gone too.
//   - Changed is the script's, so a removal or update that a page already shows is sent again.
type snapshot struct {
	b       *Boxes
	userID  string
	counts  bool // the summary has the whole State
	hidden  bool // its index has the notifications that are stored but not shown (Boxes.Keep)
	noBells bool // its pages have the frames of the notifications without a bell

	// Set by the first round trip.
	summary
	now    int64 // by Redis's clock, Unix ms
	edited bool  // Keys.Edits exists

	trimmed notify.ID // see trim.lua; as of the last round trip

	grown bool // a notification was published after the script
	torn  bool // one was changed, so the entries may disagree with the counts
}

// send sends a trip, and returns the entries that it has read.
func (s *snapshot) send(ctx context.Context, t *trip) ([]entry, error) {
	b := s.b
	ctx, cancel := b.budget(ctx)
	defer cancel()
	after := redis.NewSliceCmd(ctx, "hmget", b.keys.State(s.userID), "last", "changed", "trimmed")
	t.cmds = append(t.cmds, after)
	var entries []entry
	var err error
	if s.now != 0 {
		entries, err = b.reads.send(ctx, b.keys.State(s.userID), t)
	} else if entries, err = s.sendAfter(ctx, b.scripts.snapshot, t); err == errUntidy {
		entries, err = s.sendAfter(ctx, b.scripts.tidyingSnapshot, t)
	}
	if err == nil && len(after.Val()) != 3 {
		err = errReply
	}
	if err != nil {
		b.node.Failed(err)
		return nil, redisx.Unavailable("read history", err)
	}
	s.grown, s.torn = idIn(after.Val()[0]) > s.Last, idIn(after.Val()[1]) > s.Changed
	s.trimmed = idIn(after.Val()[2])
	return entries, nil
}

var errUntidy = errors.New("the inbox must be tidied first")

// sendAfter sends a trip after the script that begins the snapshot.
func (s *snapshot) sendAfter(ctx context.Context, script *redisx.Script, t *trip) (entries []entry, err error) {
	first, others := redisx.Command(ctx, script, nil, &operation{b: s.b, userID: s.userID, withCounts: s.counts}), t.cmds
	t.cmds = append([]redis.Cmder{first}, others...)
	for cmds := []*redis.Cmd{first}; len(cmds) > 0; cmds = redisx.Unknown(cmds, redisx.Itself) {
		if entries, err = s.b.reads.send(ctx, s.b.keys.State(s.userID), t); err != nil && !redisx.IsReply(err) {
			return nil, err // the trip may still be in use
		}
	}
	if t.cmds = others; err != nil {
		return nil, err
	}
	return entries, s.begin(first.Val())
}

// idIn returns the id in a string of a reply, 0 for nil.
func idIn(value any) notify.ID {
	text, _ := value.(string)
	id, _ := strconv.ParseInt(text, 10, 64)
	return notify.ID(id)
}

// begin takes the reply of snapshot.lua.
func (s *snapshot) begin(reply any) (err error) {
	values, _ := reply.([]any)
	if len(values) < 2 {
		return errReply
	}
	if len(values) == 2 {
		return errUntidy
	}
	s.now, _ = values[0].(int64)
	s.edited = values[1] == int64(1)
	s.summary, err = s.b.parseSummary(values[2:])
	return err
}

// horizon returns the oldest id that is shown; see inbox.lua.
func (s *snapshot) horizon() notify.ID {
	return notify.ID(max(0, s.now-s.b.Retention().Milliseconds()+1))
}

// cursor is the part of a log that is still to be read.
type cursor struct {
	from     notify.ID   // the first id
	backward bool        // to older entries
	only     []notify.ID // if not nil, the ids to read instead, in this order
	done     bool
}

// tripFor returns a trip without commands that will read at most n frames.
func (s *snapshot) tripFor(n int) *trip { return &trip{bytes: n * s.b.reads.frameSize(s.userID)} }

// next reads at most n entries with their current frames, and moves the cursor past them.
func (s *snapshot) next(ctx context.Context, c *cursor, n int) ([]entry, error) {
	log := s.b.keys.Log(s.userID)
	t := s.tripFor(n)
	switch {
	case c.only != nil:
		for _, id := range c.only[:min(n, len(c.only))] {
			t.addRange(ctx, "xrange", log, int64(id), int64(id), "count", 1)
		}
	case c.backward:
		t.addRange(ctx, "xrevrange", log, int64(c.from), "-", "count", n)
	default:
		t.addRange(ctx, "xrange", log, int64(max(c.from, s.horizon())), "+", "count", n)
	}
	entries, err := s.send(ctx, t)
	if err != nil {
		return nil, err
	}
	horizon := s.horizon()
	switch {
	case c.only != nil:
		c.only = c.only[min(n, len(c.only)):]
		c.done = len(c.only) == 0
	case len(entries) < n:
		c.done = true
	case c.backward:
		c.from = entries[n-1].id - 1
		c.done = c.from < horizon
	default:
		c.from = entries[n-1].id + 1
		c.done = c.from > notify.MaxID || s.grown && c.from > s.Last
	}
	entries = slices.DeleteFunc(entries, func(e entry) bool { return e.id < horizon || s.grown && e.id > s.Last })
	if s.edited && len(entries) > 0 {
		entries, err = s.update(ctx, entries)
	}
	s.b.reads.learn(s.userID, entries)
	return entries, err
}

// update replaces the frames of notifications that were updated, and returns the entries that are still valid.
func (s *snapshot) update(ctx context.Context, entries []entry) ([]entry, error) {
	args := append(make([]any, 0, 2+len(entries)), "hmget", s.b.keys.Edits(s.userID))
	for _, e := range entries {
		args = append(args, int64(e.id))
	}
	edits := redis.NewSliceCmd(ctx, args...)
	t := s.tripFor(len(entries))
	t.cmds = []redis.Cmder{edits}
	if _, err := s.send(ctx, t); err != nil {
		return nil, err
	}
	for i, value := range edits.Val() {
		if frame, ok := value.(string); ok {
			entries[i].frame = frame
		}
	}
	if !s.torn {
		return entries, nil
	}
	// An entry that is still there had its edit a moment ago, so one more read is enough however busy the log is.
	t = s.tripFor(len(entries))
	for _, e := range entries {
		t.addRange(ctx, "xrange", s.b.keys.Log(s.userID), int64(e.id), int64(e.id), "count", 1)
	}
	left, err := s.send(ctx, t)
	return slices.DeleteFunc(entries, func(e entry) bool {
		return !slices.ContainsFunc(left, func(other entry) bool { return other.id == e.id })
	}), err
}

var marksBetweenScript = Lua.Script("log", "marksbetween.lua")

// marksBetween returns at least the marks of the ids from one to another, in either order.
func (s *snapshot) marksBetween(ctx context.Context, from, to notify.ID) (lists markLists, err error) {
	if !s.manyMarks {
		return s.marks, nil
	}
	ctx, cancel := s.b.budget(ctx)
	defer cancel()
	op := &operation{b: s.b, userID: s.userID, from: min(from, to), upTo: max(from, to)}
	texts, err := redisx.Run(ctx, s.b.o.States, marksBetweenScript, nil, op).StringSlice()
	if err != nil {
		return lists, redisx.Unavailable("read the read and archived states", err)
	}
	copy(lists[:], texts)
	return lists, nil
}

// The range of the holes' scores in Keys.Changes.
const firstHole, afterHoles = sortHole << sortBits, (sortHole + 1) << sortBits

// holes returns, in order, a frame without content for each range of removed notifications that may
// overlap the ids after one, up to another. Its Prev and ID delimit the range.
func (s *snapshot) holes(ctx context.Context, after, upTo notify.ID) ([]notify.Frame, error) {
	key, end := s.b.keys.Changes(s.userID), firstHole+int64(upTo)
	within := redis.NewZSliceCmd(ctx, "zrangebyscore", key, firstHole+int64(after)+1, end, "withscores")
	// A removal since the entries were read may have extended the last hole.
	beyond := redis.NewZSliceCmd(ctx, "zrangebyscore", key, end+1, int64(afterHoles-1), "withscores", "limit", 0, 1)
	if _, err := s.send(ctx, &trip{cmds: []redis.Cmder{within, beyond}}); err != nil {
		return nil, err
	}
	return holesIn(append(within.Val(), beyond.Val()...)), nil
}

// holesIn converts members of the sort HOLE (inbox.lua) to the frames that holes returns.
func holesIn(members []redis.Z) (holes []notify.Frame) {
	for _, z := range members {
		member, _ := z.Member.(string)
		holes = append(holes, notify.Frame{Event: "notification", ID: notify.ID(int64(z.Score) - firstHole), Prev: idIn(strings.TrimPrefix(member, "-"))})
	}
	return holes
}
