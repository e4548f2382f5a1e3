package schedule

import (
	"context"

	"herald/internal/redis/redisx"
)

// pageBytes limits a page of List: entries are added until their sum reaches it.
const pageBytes = 512 << 10

// List returns at most limit of a user's entries after an id ("" for the first page), in
// the order of their times. more reports whether others follow.
func (s *Scheduler) List(ctx context.Context, userID, after string, limit int) (list []Entry, more bool, err error) {
	list, next, err := s.listContaining(ctx, userID, after, limit, "")

	return list, next != "", err
}

// listContaining is List for the entries whose stored form contains a text. next is the value of after for the next
// page, or "" on the last one. A page may be empty although others follow.
func (s *Scheduler) listContaining(ctx context.Context, userID, after string, limit int, text string) (list []Entry, next string, _ error) {
	ctx, cancel := s.budget(ctx)
	defer cancel()
	v, err := listScript.Run(ctx, s.rdb, []string{s.userKey(userID)}, after, limit, pageBytes, text).StringSlice()
	if err == nil && len(v)%2 != 1 {
		err = unexpected(len(v))
	}
	if err != nil {
		return nil, "", redisx.Unavailable("list scheduled", err)
	}
	for i := 1; i < len(v); i += 2 {
		e, err := unpack(v[i], v[i+1])
		if err != nil {
			return nil, "", redisx.Unavailable("list scheduled", err)
		}
		list = append(list, e)
	}
	return list, v[0], nil
}
