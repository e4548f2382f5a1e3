package topics

import (
	"context"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Page is part of a list of names, in the order of their bytes.
type Page struct {
	Names []string // never nil
	Next  string   // the next page begins after this name; "" on the last page
}

// Count returns the number of a topic's members.
func (s *Store) Count(ctx context.Context, topic string) (uint64, error) {
	cmds, err := s.send(ctx, "count members", func(p redisx.Pipeline) { p.ZCard(ctx, s.keys.Members(topic)) })
	return sum(cmds), err
}

// Members returns up to limit members of a topic that come after a user id, or after "".
func (s *Store) Members(ctx context.Context, topic, after string, limit int) (Page, error) {
	return s.page(ctx, s.keys.Members(topic), after, limit)
}

// Topics returns up to limit topics of a user that come after a topic, or after "". It leaves out what a
// failed change has left in the index, so a page may be short without being the last.
func (s *Store) Topics(ctx context.Context, userID, after string, limit int) (Page, error) {
	page, err := s.page(ctx, s.keys.Topics(userID), after, limit)
	if err != nil {
		return Page{}, err
	}
	list, err := s.existing(ctx, in(page.Names, userID))
	page.Names = page.Names[:0]
	for _, m := range list {
		page.Names = append(page.Names, m.Topic)
	}
	return page, err
}

// firstPage is how many members of each topic Each reads in its first round trip. Most topics are small.
const firstPage = 50

// Each calls f with all members of the topics, a part at a time, and returns its error. A member who is
// added or removed meanwhile may be left out.
func (s *Store) Each(ctx context.Context, topics []string, f func(topic string, userIDs []string) error) error {
	cmds, err := s.send(ctx, "list memberships", func(p redisx.Pipeline) {
		for _, topic := range topics {
			queuePage(ctx, p, s.keys.Members(topic), "", firstPage)
		}
	})
	for i := 0; err == nil && i < len(topics); i++ {
		page := pageOf(cmds[i], firstPage)
		if err = f(topics[i], page.Names); err == nil && page.Next != "" {
			err = s.walk(ctx, s.keys.Members(topics[i]), page.Next, func(userIDs []string) error { return f(topics[i], userIDs) })
		}
	}
	return err
}

// walk calls f with each chunk of the names in a zset that come after a name.
func (s *Store) walk(ctx context.Context, key, after string, f func(names []string) error) error {
	for {
		page, err := s.page(ctx, key, after, chunk)
		if err != nil || len(page.Names) == 0 {
			return err
		}
		if err := f(page.Names); err != nil || page.Next == "" {
			return err
		}
		after = page.Next
	}
}

func (s *Store) page(ctx context.Context, key, after string, limit int) (Page, error) {
	cmds, err := s.send(ctx, "list memberships", func(p redisx.Pipeline) { queuePage(ctx, p, key, after, limit) })
	if err != nil {
		return Page{}, err
	}
	return pageOf(cmds[0], limit), nil
}

// queuePage asks for one name too many, which tells pageOf that there is another page.
func queuePage(ctx context.Context, p redisx.Pipeline, key, after string, limit int) {
	p.ZRangeArgs(ctx, redis.ZRangeArgs{Key: key, ByLex: true, Start: After(after), Stop: "+", Count: int64(limit) + 1})
}

func pageOf(cmd redis.Cmder, limit int) Page {
	names := cmd.(*redis.StringSliceCmd).Val()
	if len(names) > limit {
		return Page{names[:limit], names[limit-1]}
	}
	return Page{Names: append([]string{}, names...)}
}

// existing returns those of the memberships that their topics have.
func (s *Store) existing(ctx context.Context, list []Membership) (found []Membership, _ error) {
	cmds, err := s.send(ctx, "check memberships", func(p redisx.Pipeline) {
		eachTopic(list, func(topic string, userIDs []string) {
			args := []any{"zmscore", s.keys.Members(topic)} // ZMScore would return 0 for a missing member too
			args = redisx.AppendArgs(args, userIDs)
			p.Do(ctx, args...)
		})
	})
	if err != nil {
		return nil, err
	}
	eachTopic(list, func(topic string, userIDs []string) {
		scores, _ := cmds[0].(*redis.Cmd).Val().([]any)
		for i, score := range scores {
			if score != nil {
				found = append(found, Membership{topic, userIDs[i]})
			}
		}
		cmds = cmds[1:]
	})
	return found, nil
}
