package delayed

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"herald/internal/due"
	"herald/internal/redisx"
)

// Span is a range of Entry.Added, including both ends.
type Span struct{ From, To int64 }

// findChunk is how many entries Find reads with one command.
const findChunk = 256

// Find returns at least those entries of a user that were added within the spans, some perhaps twice. It is for
// people who ask about a user: it bisects the lists, and scans what is claimed or dated. After an error, which is
// redisx.ErrUnavailable, it returns what it has found so far.
func (k *Keys) Find(ctx context.Context, rdb redisx.Commands, userID string, spans []Span) ([]Entry, error) {
	s := search{rdb: rdb, userID: userID, user: redisx.Escape(userID)}
	spans = slices.SortedFunc(slices.Values(spans), func(a, b Span) int { return cmp.Compare(b.To, a.To) })
	for _, shard := range due.PossibleShards(rdb, userID) {
		delays, err := s.inDue(ctx, k.dueKey(shard), "*")
		for _, delay := range delays {
			err = cmp.Or(err, s.inList(ctx, k.listKey(shard, delay), spans))
		}
		if err == nil && len(delays) > 0 { // an entry may have left its list meanwhile
			_, err = s.inDue(ctx, k.dueKey(shard), "* "+s.user+" *")
		}
		if err != nil {
			return s.found, redisx.Unavailable("find what is due", err)
		}
	}
	return s.found, nil
}

// search is one call of Find.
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

// inDue also returns the delays of the lists.
func (s *search) inDue(ctx context.Context, key, pattern string) (delays []string, err error) {
	for cursor := uint64(0); ; {
		var members []string
		members, cursor, err = s.rdb.ZScan(ctx, key, cursor, pattern, 1000).Result()
		for i := 0; i < len(members); i += 2 { // members and scores
			if s.consider(members[i]); !strings.Contains(members[i], " ") {
				delays = append(delays, members[i])
			}
		}
		if cursor == 0 || err != nil {
			return delays, err
		}
	}
}

// inList reads from the end: entries that leave the list meanwhile move the others forward, so none is missed.
func (s *search) inList(ctx context.Context, list string, spans []Span) error {
	end, err := s.rdb.LLen(ctx, list).Result()
	for end > 0 && len(spans) > 0 && err == nil {
		if end, err = s.skipAfter(ctx, list, end, spans[0].To); err != nil || end == 0 {
			break
		}
		var entries []string
		first := max(0, end-findChunk)
		entries, err = s.rdb.LRange(ctx, list, first, end-1).Result()
		for _, entry := range entries {
			s.consider(entry)
		}
		if end = first; len(entries) > 0 {
			oldest, _, _ := cut(entries[0])
			spans = slices.DeleteFunc(slices.Clone(spans), func(span Span) bool { return span.From > oldest })
		}
	}
	return err
}

// skipAfter lowers the end of a range of a list, until at most a chunk of its entries were added after a time.
func (s *search) skipAfter(ctx context.Context, list string, end, at int64) (int64, error) {
	for start := int64(0); end-start > findChunk; {
		middle := (start + end) / 2
		entry, err := s.rdb.LRange(ctx, list, middle, middle).Result()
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
