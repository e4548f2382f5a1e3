package backup

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/redis/go-redis/v9"

	"herald/internal/recipients"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// entry is the generic export record, for key families that have no format of their own. It holds a string, a field of
// a hash, or a member of a set or sorted set. Type is the suffix of the user's key.
type entry struct {
	Type   string `json:"type"`
	UserID string `json:"userId"`
	Field  string `json:"field,omitempty"` // the hash's field, or the set's member
	Value  string `json:"value,omitempty"` // the value, or the member's score

	ExpiresAt int64 `json:"expiresAt,omitempty"` // when the key expires, in Unix ms, if it does
}

// entries exports and imports a key family as entry records. An import adds to an existing key, and never shortens its
// lifetime.
type entries struct {
	*Backup
	family *keyschema.Family
}

// addEntryKinds adds a generic record kind for each exported key family that has no kind of its own.
func (b *Backup) addEntryKinds() {
	for _, f := range keyschema.All() {
		hasKind := slices.ContainsFunc(b.kinds, func(k kind) bool { return k.family == f })
		if !f.Exported || hasKind {
			continue
		}
		if f.Suffix() == "" {
			panic("backup: " + f.Name + " belongs to no user, so it needs a kind of its own")
		}

		k := entries{b, f}.kind()
		if f == recipients.MutesFamily {
			k = mutes{entries{b, f}}.kind()
		}
		b.kinds = append(b.kinds, k)
	}
}

func (e entries) kind() kind {
	return kind{
		name:     e.family.Suffix(),
		noun:     e.family.Suffix() + " record",
		optional: true,
		family:   e.family,
		owner:    userOf(e.o.Keys, e.family),
		key:      func(r any) string { return e.family.Of(e.o.Keys, r.(entry).UserID) },
		export:   e.export,
		parse:    e.parse,
		warnings: func(r any) []string { return aboutUser(r.(entry).UserID, nil) },
		store:    e.store,
	}
}

func (e entries) export(ctx context.Context, userIDs []string, write writer) error {
	keys := make([]string, len(userIDs))
	for i, userID := range userIDs {
		keys[i] = e.family.Of(e.o.Keys, userID)
	}

	ends, _, err := e.readEnds(ctx, keys)
	if err != nil {
		return err
	}

	return e.readEach(ctx, keys, maxReadEntries, func(n int, words []string) error {
		for i := 0; i < len(words); i += 2 {
			var record any = entry{Type: e.family.Suffix(), UserID: userIDs[n], Field: words[i], Value: words[i+1], ExpiresAt: ends[keys[n]]}
			if !utf8.ValidString(words[i]) || !utf8.ValidString(words[i+1]) { // JSON would corrupt it
				record = errors.New("it is not UTF-8")
			}

			if err := write(userIDs[n], record); err != nil {
				return err
			}
		}

		return nil
	})
}

func (e entries) expires() bool { return e.family == nil || e.family.Ends != keyschema.AtErasure }

// readEnds returns the expiry time of each key that has one, and Redis's current time. Both are in Unix ms.
func (e entries) readEnds(ctx context.Context, keys []string) (ends map[string]int64, now int64, _ error) {
	if !e.expires() {
		return nil, 0, nil
	}

	clock, err := e.readClock(ctx)
	if err != nil {
		return nil, 0, err
	}
	now, _ = clock.At(time.Now()) // cannot fail, because readClock has just set the clock

	ctx, cancel := context.WithTimeout(ctx, e.o.Budget)
	defer cancel()

	replies := make([]*redis.DurationCmd, len(keys))
	redisx.PipelineEach(ctx, e.rdb, keys, func(p redisx.Pipeline, i int) { replies[i] = p.PTTL(ctx, keys[i]) })

	ends = map[string]int64{}
	for i, reply := range replies {
		left, err := reply.Result()
		if err != nil {
			return nil, 0, redisx.Unavailable("read the expiry of "+e.family.Name, err)
		}
		if left >= 0 {
			ends[keys[i]] = now + left.Milliseconds()
		}
	}

	return ends, now, nil
}

// maxReadEntries is the limit of readEach for small entries.
const maxReadEntries = 10_000

// readEach calls f with the index and the entries of each key, as alternating fields and values. A round trip reads up
// to limit entries, unless a single key has more.
func (e entries) readEach(ctx context.Context, keys []string, limit int, f func(i int, words []string) error) error {
	sizes, err := e.count(ctx, keys)
	if err != nil {
		return err
	}

	for from := 0; from < len(keys); {
		to, total := from+1, sizes[from]
		for to < len(keys) && total+sizes[to] <= limit {
			total += sizes[to]
			to++
		}

		lists, err := e.read(ctx, keys[from:to])
		if err != nil {
			return err
		}

		for i, words := range lists {
			if err := f(from+i, words); err != nil {
				return err
			}
		}
		from = to
	}

	return nil
}

// count returns how many entries each key has.
func (e entries) count(ctx context.Context, keys []string) ([]int, error) {
	ctx, cancel := context.WithTimeout(ctx, e.o.Budget)
	defer cancel()

	replies := make([]*redis.IntCmd, len(keys))
	redisx.PipelineEach(ctx, e.rdb, keys, func(p redisx.Pipeline, i int) {
		switch e.family.Type {
		case keyschema.Hash:
			replies[i] = p.HLen(ctx, keys[i])
		case keyschema.Set:
			replies[i] = redis.NewIntCmd(ctx, "scard", keys[i])
			_ = p.Process(ctx, replies[i]) // only queues it
		case keyschema.ZSet:
			replies[i] = p.ZCard(ctx, keys[i])
		default:
			replies[i] = p.Exists(ctx, keys[i])
		}
	})

	sizes := make([]int, len(keys))
	for i, reply := range replies {
		if reply.Err() != nil {
			return nil, redisx.Unavailable("count "+e.family.Name, reply.Err())
		}
		sizes[i] = int(reply.Val())
	}

	return sizes, nil
}

// read returns each key's entries, as alternating fields and values.
func (e entries) read(ctx context.Context, keys []string) ([][]string, error) {
	ctx, cancel := context.WithTimeout(ctx, e.o.Budget)
	defer cancel()

	replies := make([]redis.Cmder, len(keys))
	redisx.PipelineEach(ctx, e.rdb, keys, func(p redisx.Pipeline, i int) {
		switch e.family.Type {
		case keyschema.Hash:
			replies[i] = p.HGetAll(ctx, keys[i])
		case keyschema.Set:
			replies[i] = p.SMembers(ctx, keys[i])
		case keyschema.ZSet:
			replies[i] = p.ZRangeWithScores(ctx, keys[i], 0, -1)
		default:
			replies[i] = p.Get(ctx, keys[i])
		}
	})

	lists := make([][]string, len(keys))
	for i, reply := range replies {
		switch err := reply.Err(); {
		case err == nil:
			lists[i] = wordsOf(reply)
		case !errors.Is(err, redis.Nil): // otherwise the key has just been removed
			return nil, redisx.Unavailable("read "+e.family.Name, err)
		}
	}

	return lists, nil
}

func wordsOf(reply redis.Cmder) (words []string) {
	switch reply := reply.(type) {
	case *redis.MapStringStringCmd:
		for field, value := range reply.Val() {
			words = append(words, field, value)
		}
	case *redis.StringSliceCmd:
		for _, member := range reply.Val() {
			words = append(words, member, "")
		}
	case *redis.ZSliceCmd:
		for _, z := range reply.Val() {
			words = append(words, z.Member.(string), strconv.FormatFloat(z.Score, 'f', -1, 64))
		}
	case *redis.StringCmd:
		words = []string{"", reply.Val()}
	}

	return words
}

func (e entries) parse(l *line) any {
	r := entry{UserID: l.id("userId")}
	if e.family.Type != keyschema.String && l.has("field") {
		r.Field = l.text("field")
	}
	if e.family.Type != keyschema.Set && l.has("value") {
		r.Value = l.text("value")
	}
	if e.expires() && l.has("expiresAt") {
		r.ExpiresAt = l.count("expiresAt")
	}

	score, err := strconv.ParseFloat(r.Value, 64)
	if e.family.Type == keyschema.ZSet && l.err == nil && (err != nil || math.IsNaN(score)) {
		l.err = errors.New("value must be a number in a string")
	}

	return r
}

func (e entries) store(ctx context.Context, records []any) error {
	keys := make([]string, len(records))
	for i, r := range records {
		keys[i] = e.family.Of(e.o.Keys, r.(entry).UserID)
	}

	ends, now, err := e.readEnds(ctx, keys)
	if err != nil {
		return err
	}

	// Several records may share a key. The key gets the latest of their expiry times, unless it already expires later.
	later := map[string]int64{}
	for i, key := range keys {
		end := e.endOf(records[i].(entry), ends[key], now)
		if end > max(ends[key], later[key]) {
			later[key] = end
		}
	}

	ctx, cancel := context.WithTimeout(ctx, e.o.Budget)
	defer cancel()

	replies := make([]redis.Cmder, len(keys))
	redisx.PipelineEach(ctx, e.rdb, keys, func(p redisx.Pipeline, i int) {
		r := records[i].(entry)
		if r.ExpiresAt != 0 && r.ExpiresAt <= now {
			return
		}

		replies[i] = e.add(ctx, p, keys[i], r)
		if end := later[keys[i]]; end != 0 {
			p.PExpire(ctx, keys[i], time.Duration(end-now)*time.Millisecond) // if this fails, the daily sweep sets the expiry
		}
	})

	for _, reply := range replies {
		if reply != nil && reply.Err() != nil {
			return redisx.Unavailable("import "+e.family.Name, reply.Err())
		}
	}

	return nil
}

// endOf returns the expiry time that a record asks for, or 0 to change nothing. stored is the key's current expiry
// time, or 0 if it has none. If neither the record nor the key has an expiry time, the key gets its family's lifetime.
func (e entries) endOf(r entry, stored, now int64) int64 {
	life := e.family.Lifetime(e.retention)

	switch {
	case r.ExpiresAt != 0:
		return min(r.ExpiresAt, now+cmp.Or(life, maxLife).Milliseconds())
	case stored == 0 && life > 0:
		return now + life.Milliseconds()
	}

	return 0
}

// maxLife limits the lifetime of an imported key whose family declares no lifetime, so that the value fits into a
// time.Duration.
const maxLife = 100 * 365 * keyschema.Day

func (e entries) add(ctx context.Context, p redisx.Pipeline, key string, r entry) redis.Cmder {
	switch e.family.Type {
	case keyschema.Hash:
		return p.HSet(ctx, key, r.Field, r.Value)
	case keyschema.Set:
		return p.SAdd(ctx, key, r.Field)
	case keyschema.ZSet:
		score, _ := strconv.ParseFloat(r.Value, 64) // cannot fail, because parse has checked it
		return p.ZAdd(ctx, key, redis.Z{Member: r.Field, Score: score})
	}

	return p.Set(ctx, key, r.Value, redis.KeepTTL)
}
