package delayed

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// Span is a range of Entry.Added, including both ends.
type Span struct{ From, To int64 }

const (
	findChunk = 256  // entries that are read with one command
	scanChunk = 1000 // the same when the rest of the list must be read
	dueChunk  = 2000 // a due zset with fewer members is read at once, which is cheaper than a scan
)

// Find returns at least those entries of a user that were added within the spans, some perhaps twice. It is for
// people who ask about a user: it bisects the lists, and scans what is claimed or dated. After an error, which is
// redisx.ErrUnavailable, it returns what it has found so far.
func (k *Keys) Find(ctx context.Context, rdb redisx.Commands, userID string, spans []Span) ([]Entry, error) {
	var found [due.Shards][]Entry
	err := k.forShardsOf(ctx, rdb, userID, func(shard int) error {
		s := search{rdb: rdb, userID: userID, user: redisx.Escape(userID)}
		delays, err := s.inDue(ctx, k.dueKey(shard), true)
		for _, delay := range delays {
			err = cmp.Or(err, readSpans(ctx, rdb, k.listKey(shard, delay), spans, s.inChunk))
		}
		if err == nil && len(delays) > 0 { // an entry may have left its list meanwhile
			_, err = s.inDue(ctx, k.dueKey(shard), false)
		}

		found[shard] = s.found

		return err
	})
	if err != nil {
		err = redisx.Unavailable("find what is due", err)
	}

	return slices.Concat(found[:]...), err
}

// search is what Find does in one shard.
type search struct {
	rdb          redisx.Commands
	userID, user string // user is escaped
	found        []Entry
}

func (s *search) consider(entry string) {
	if added, whose, text := cut(entry); whose == s.user {
		s.found = append(s.found, Entry{UserID: s.userID, Text: text, Added: added})
	}
}

// inDue also returns the delays of the lists, as readDue does.
func (s *search) inDue(ctx context.Context, key string, withDelays bool) (delays []string, _ error) {
	entries, delays, err := readDue(ctx, s.rdb, key, s.user, withDelays)
	for _, entry := range entries {
		s.consider(entry)
	}
	return delays, err
}

// readDue returns an escaped user's entries in a due zset, and on request the delays of the lists. No command reads more
// than dueChunk members, so it may miss an entry that is added or replaced meanwhile.
func readDue(ctx context.Context, rdb redisx.Commands, key, user string, withDelays bool) (entries, delays []string, _ error) {
	consider := func(member string) {
		if _, whose, _ := cut(member); whose == user {
			entries = append(entries, member)
		} else if withDelays && !strings.Contains(member, " ") {
			delays = append(delays, member)
		}
	}
	members, err := rdb.ZRange(ctx, key, 0, dueChunk-1).Result()
	if len(members) < dueChunk {
		for _, member := range members {
			consider(member)
		}
		return entries, delays, err
	}
	pattern := "* " + user + " *"
	if withDelays {
		pattern = "*"
	}
	for cursor := uint64(0); ; {
		members, cursor, err = redisx.ZScan(ctx, rdb, key, cursor, pattern, scanChunk)
		for i := 0; i < len(members); i += 2 { // members and scores
			consider(members[i])
		}
		if cursor == 0 || err != nil {
			return entries, delays, err
		}
	}
}

func (s *search) inChunk(_ int64, entries []string) (readOn bool, _ error) {
	for _, entry := range entries {
		s.consider(entry)
	}
	return false, nil
}

// readSpans visits the chunks of a list that have the entries of the spans, with the index of their first entry. If
// visit asks to read on, the chunk ends no span.
//
// It reads from the end: entries that leave the list meanwhile move the others forward, so none is missed.
func readSpans(ctx context.Context, rdb redisx.Commands, list string, spans []Span, visit func(first int64, entries []string) (readOn bool, _ error)) error {
	spans = slices.SortedFunc(slices.Values(spans), func(a, b Span) int { return cmp.Compare(b.To, a.To) })
	end, err := rdb.LLen(ctx, list).Result()
	for oldest := int64(math.MaxInt64); end > 0 && len(spans) > 0 && err == nil; {
		if spans[0].To < oldest {
			if end, err = skipAfter(ctx, rdb, list, end, spans[0].To); err != nil || end == 0 {
				break
			}
		}
		size := int64(findChunk)
		if spans[0].From == 0 && spans[0].To >= oldest {
			size = scanChunk
		}
		var entries []string
		first, readOn := max(0, end-size), false
		entries, err = rdb.LRange(ctx, list, first, end-1).Result()
		if end = first; len(entries) == 0 {
			continue
		}
		oldest, _, _ = cut(entries[0])
		if readOn, err = visit(first, entries); !readOn {
			spans = slices.DeleteFunc(spans, func(span Span) bool { return span.From > oldest })
		}
	}
	return err
}

// skipAfter lowers the end of a range of a list, until at most a chunk of its entries were added after a time.
func skipAfter(ctx context.Context, rdb redisx.Commands, list string, end, at int64) (int64, error) {
	for start := int64(0); end-start > findChunk; {
		middle := (start + end) / 2
		entry, err := rdb.LRange(ctx, list, middle, middle).Result()
		if err != nil {
			return 0, err
		}
		if added, _, _ := cut(strings.Join(entry, "")); len(entry) == 0 || added > at {
			end = middle
		} else {
			start = middle
		}
	}
	return end, nil
}
