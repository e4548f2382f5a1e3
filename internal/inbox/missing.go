package inbox

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Missing is why a user's log does not have a notification.
type Missing string

// The reasons.
const (
	NoLog       Missing = "no log"       // Redis has nothing of the user
	NeverStored Missing = "never stored" // no notification of the user had this id
	Expired     Missing = "expired"      // its ttl is over
	Trimmed     Missing = "trimmed"      // newer ones have taken its place (Options.LogLength)
	Outlived    Missing = "outlived"     // it is older than Options.LogRetention
	Evicted     Missing = "evicted"      // Redis was short of memory (Evictor)
	Recalled    Missing = "recalled"     // a backend has removed it
	Unlisted    Missing = "unlisted"     // it had no bell, and was trimmed or recalled
	Replaced    Missing = "replaced"     // a newer one with the same collapse key has removed it
)

// Absence says why a notification is missing, and since when.
type Absence struct {
	Why    Missing   // "": it is there
	At     time.Time // of Expired, Recalled and Replaced
	By     notify.ID // of Replaced: the newer one
	Frame  string    // of Expired
	Oldest notify.ID // the oldest id that the log has; 0: none
	Pruned bool      // the log has lost later ones, so its receipt may be gone
}

// Absence finds out why a user's log does not have a notification. It is for people who ask
// about one, and takes two round trips.
func (b *Boxes) Absence(ctx context.Context, userID string, id notify.ID) (Absence, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	r := traces{b: b, userID: userID, id: id}
	if err := r.read(ctx); err != nil {
		return Absence{}, redisx.Unavailable("look for a notification", err)
	}
	var a Absence
	if len(r.first) > 0 {
		a.Oldest = idOf(r.first[0])
	}
	a.Pruned = a.Oldest == 0 || id < a.Oldest || id <= r.trimmed
	if r.removed() {
		var err error
		if a.Why, a.By, err = r.remover(ctx); a.Why != "" || err != nil {
			a.At = time.UnixMilli(r.changed)
			return a, err
		}
	}
	if _, inHole := r.beforeHole(); inHole && id <= r.unlisted && !r.there() {
		a.Why = Unlisted
		a.Pruned = true

		return a, nil
	}
	if a.Why, a.At = r.missing(r.now); a.Why == Expired {
		a.Frame = frameIn(r.next[0])
	}
	return a, nil
}

// DroppedUpTo returns the newest id that a user's log has lost to its length or age, and why; 0 and "" if none is
// known. Older ones may have been spared.
func (b *Boxes) DroppedUpTo(ctx context.Context, userID string) (notify.ID, Missing, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	r := traces{b: b, userID: userID}
	if err := r.read(ctx); err != nil {
		return 0, "", redisx.Unavailable("read the start of a history", err)
	}

	r = traces{b: b, userID: userID, id: r.beforeFirst()}
	if r.id == 0 {
		return 0, "", nil
	}
	if err := r.read(ctx); err != nil {
		return 0, "", redisx.Unavailable("read the start of a history", err)
	}

	if before, ok := r.beforeHole(); ok {
		r.id = before
	}
	if r.id == 0 {
		return 0, "", nil
	}

	why, _ := r.missing(r.now)
	return r.id, why, nil
}

// traces are what a user's log and its marks tell about an id.
type traces struct {
	b      *Boxes
	userID string
	id     notify.ID
	now    time.Time // of Redis

	first    []redis.XMessage // the oldest entry
	next     []redis.XMessage // the entry with the id, or the one behind it
	last     notify.ID
	trimmed  notify.ID // see trim.lua
	unlisted notify.ID // see unlist.lua
	evicted  bool
	changed  int64   // when the notification was last changed, Unix ms; 0: never
	hole     redis.Z // the next range of removed notifications; see HOLE in inbox.lua
}

func (r *traces) read(ctx context.Context) error {
	log, changes := r.b.keys.Log(r.userID), r.b.keys.Changes(r.userID)
	id := strconv.FormatInt(int64(r.id), 10)
	var first, next *redis.XMessageSliceCmd
	var last, trimmed, unlisted, evictedFrom, evictedUpTo *redis.StringCmd
	var now *redis.TimeCmd
	var changed *redis.FloatCmd
	var holes *redis.ZSliceCmd
	_, err := redisx.Pipelined(ctx, r.b.rdb, func(p redisx.Pipeline) error {
		now = p.Time(ctx)
		first = p.XRangeN(ctx, log, "-", "+", 1)
		next = p.XRangeN(ctx, log, id, "+", 1)
		last = p.HGet(ctx, r.b.keys.State(r.userID), "last")
		trimmed = p.HGet(ctx, r.b.keys.State(r.userID), "trimmed")
		unlisted = p.HGet(ctx, r.b.keys.State(r.userID), "unlisted")
		evictedFrom = p.HGet(ctx, r.b.keys.State(r.userID), "evictedFrom")
		evictedUpTo = p.HGet(ctx, r.b.keys.State(r.userID), "evictedUpTo")
		changed = p.ZScore(ctx, changes, "c"+id)
		holes = p.ZRangeByScoreWithScores(ctx, changes, &redis.ZRangeBy{
			Min: strconv.FormatInt(sortHole<<sortBits+int64(r.id), 10), Max: "(" + strconv.FormatInt((sortHole+1)<<sortBits-1, 10), Count: 1, // without that of trim.lua
		})
		return nil
	})
	if err != nil && !isNil(err) {
		return err
	}
	r.now, r.first, r.next = now.Val(), first.Val(), next.Val()
	newest, _ := last.Int64() // 0 without one
	r.last = notify.ID(newest)
	r.trimmed = idIn(trimmed.Val())
	r.unlisted = idIn(unlisted.Val())

	from, _ := evictedFrom.Int64()
	upTo, _ := evictedUpTo.Int64()
	r.evicted = from <= int64(r.id) && int64(r.id) <= upTo

	if score := int64(changed.Val()); score != 0 {
		r.changed = score - sortChanged<<sortBits
	}
	if list := holes.Val(); len(list) > 0 {
		r.hole = list[0]
	}
	return nil
}

// removed reports whether the notification was there, and was removed.
func (r *traces) removed() bool {
	_, inHole := r.beforeHole()
	return r.changed != 0 && (inHole || r.id < r.trimmed) && !r.there()
}

// beforeHole returns the id that precedes the range of removed notifications, if the id is in one.
func (r *traces) beforeHole() (notify.ID, bool) {
	member, _ := r.hole.Member.(string)
	before, err := strconv.ParseInt(strings.TrimPrefix(member, "-"), 10, 64)
	return notify.ID(before), err == nil && before < int64(r.id)
}

// removedLater reports whether a range of removed notifications follows the id, which can have emptied the log.
func (r *traces) removedLater() bool {
	before, _ := r.beforeHole()
	return before >= r.id
}

func (r *traces) there() bool { return len(r.next) > 0 && idOf(r.next[0]) == r.id }

// remover returns Recalled, or Replaced and the newer notification. Without a member of the sort REMOVER
// (inbox.lua), that is the one whose id is the time of the change; release 0.3.0 has no such members for recalls
// either. It returns "" if the log has trimmed what could tell, and so would have trimmed this one too.
func (r *traces) remover(ctx context.Context) (Missing, notify.ID, error) {
	at, by := notify.ID(r.changed), strconv.FormatInt(r.changed, 10)
	var noted *redis.StringSliceCmd
	var entry *redis.XMessageSliceCmd
	var gone *redis.FloatCmd
	_, err := redisx.Pipelined(ctx, r.b.rdb, func(p redisx.Pipeline) error {
		noted = p.ZRangeByScore(ctx, r.b.keys.Changes(r.userID), scores(sortRemover, at, at))
		entry = p.XRange(ctx, r.b.keys.Log(r.userID), by, by)
		gone = p.ZScore(ctx, r.b.keys.Changes(r.userID), "c"+by) // replaced as well
		return nil
	})
	if err != nil && !isNil(err) {
		return "", 0, redisx.Unavailable("look for a notification", err)
	}
	if members := noted.Val(); len(members) > 0 {
		_, text, _ := strings.Cut(members[0], " ")
		if id, err := notify.ParseID(text); err == nil && id != 0 {
			return Replaced, id, nil
		}
		return Recalled, 0, nil
	}
	switch holeEnd := notify.ID(int64(r.hole.Score) - sortHole<<sortBits); {
	case at != r.id && (gone.Val() != 0 || len(entry.Val()) > 0 || at <= r.trimmed):
		return Replaced, at, nil
	case holeEnd < at && at <= r.beforeFirst():
		return "", 0, nil
	}
	return Recalled, 0, nil
}

// missing judges by the entries around the id, of which none was removed.
func (r *traces) missing(now time.Time) (Missing, time.Time) {
	old := !time.UnixMilli(int64(r.id)).After(now.Add(-r.b.Stored()))
	switch {
	case r.there():
		ms := endOf(r.next[0])
		if ms == emailOnlyEnds {
			ms = int64(idIn(expiresAt(frameIn(r.next[0]))))
		}
		if at := time.UnixMilli(ms); ms != 0 && !at.After(now) {
			return Expired, at
		}
		if old {
			return Outlived, time.Time{}
		}
		return "", time.Time{}
	case len(r.first) > 0 && r.id > r.beforeFirst(): // it is between two entries, or behind the last
		return NeverStored, time.Time{}
	case old:
		return Outlived, time.Time{}
	case r.last == 0:
		return NoLog, time.Time{}
	case r.id > r.last:
		return NeverStored, time.Time{}
	case r.evicted:
		return Evicted, time.Time{}
	case len(r.first) == 0 && !r.removedLater():
		return Outlived, time.Time{}
	}
	return Trimmed, time.Time{}
}

// beforeFirst returns the id in front of the oldest entry that was not merely spared. It may have been trimmed.
// In an empty log that is the newest id.
func (r *traces) beforeFirst() notify.ID {
	if len(r.first) == 0 {
		return r.last
	}
	_, before, _ := notify.ParseStored(frameIn(r.first[0]))
	return max(before, r.trimmed)
}

func idOf(m redis.XMessage) notify.ID {
	ms, _, _ := strings.Cut(m.ID, "-")
	id, _ := strconv.ParseInt(ms, 10, 64)
	return notify.ID(id)
}

// endOf returns when an entry's ttl ends, in Unix ms; 0 without one.
func endOf(m redis.XMessage) int64 {
	text, _ := m.Values["x"].(string)
	ms, _ := strconv.ParseInt(text, 10, 64)
	return ms
}

func frameIn(m redis.XMessage) string {
	frame, _ := m.Values["f"].(string)
	return frame
}

// Owners looks for users who have a notification with this id, at most most. It scans the names of
// all users' logs until ctx ends. complete is false if there was no time for all.
func (b *Boxes) Owners(ctx context.Context, id notify.ID, most int) (userIDs []string, complete bool) {
	servers, err := redisx.Primaries(ctx, b.rdb)
	if err != nil {
		return nil, false
	}
	for _, server := range servers {
		for cursor := uint64(0); ; {
			var keys []string
			keys, cursor, err = redisx.Scan(ctx, server, cursor, b.o.Keys.UserKeys()+"log", 1000)
			if err == nil {
				userIDs, err = b.ownersAmong(ctx, server, keys, id, userIDs)
			}
			if err != nil || len(userIDs) >= most {
				return userIDs[:min(len(userIDs), most)], err == nil
			}
			if cursor == 0 {
				break
			}
		}
	}
	return userIDs, true
}

func (b *Boxes) ownersAmong(ctx context.Context, server redisx.Commands, keys []string, id notify.ID, found []string) ([]string, error) {
	if len(keys) == 0 {
		return found, nil
	}
	text := strconv.FormatInt(int64(id), 10)
	entries := make([]*redis.XMessageSliceCmd, len(keys))
	_, err := redisx.Pipelined(ctx, server, func(p redisx.Pipeline) error {
		for i, key := range keys {
			entries[i] = p.XRangeN(ctx, key, text, text, 1)
		}
		return nil
	})
	for i, cmd := range entries {
		userID, name, ok := b.o.Keys.CutUserKey(keys[i])
		if ok && name == "log" && len(cmd.Val()) > 0 && !slices.Contains(found, userID) { // SCAN may repeat a key
			found = append(found, userID)
		}
	}
	return found, err
}
