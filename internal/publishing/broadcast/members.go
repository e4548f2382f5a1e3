package broadcast

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"herald/internal/recipients/topics"
	"herald/internal/redis/redisx"
)

// memberReader returns the members of some topics in the order of their ids, each once. Its memory does not
// depend on how many there are.
type memberReader struct {
	b     *Broadcasts
	keys  []string // of the topics' members
	after string   // the last one returned

	all, largest int64 // sizes of the topics, together and of the largest; set by the first call of next, if after is empty

	ahead []lookahead // by topic
}

// lookahead is what was read of a topic and not returned yet.
type lookahead struct {
	users []string
	ended bool // nothing follows them
}

// next returns up to most members, and whether more may follow. It can be called again after an error.
func (m *memberReader) next(ctx context.Context, most int) (users []string, more bool, _ error) {
	if err := m.fill(ctx, most); err != nil {
		return nil, false, err
	}
	for len(users) < most {
		least := ""
		for _, a := range m.ahead {
			if len(a.users) == 0 && !a.ended { // its next member may come first
				return users, true, nil
			}
			if len(a.users) > 0 && (least == "" || a.users[0] < least) {
				least = a.users[0]
			}
		}
		if least == "" {
			return users, false, nil
		}
		users, m.after = append(users, least), least
		for i := range m.ahead {
			if a := &m.ahead[i]; len(a.users) > 0 && a.users[0] == least {
				a.users = a.users[1:]
			}
		}
	}
	return users, true, nil
}

// fill reads on in each topic of which little is left. One call holds Redis for about as long whatever the
// number of topics.
func (m *memberReader) fill(ctx context.Context, most int) error {
	first, ahead := m.ahead == nil, m.ahead
	if first {
		ahead = make([]lookahead, len(m.keys))
	}
	each := max(most/len(m.keys), min(most, 100))
	var short []int
	var keys []string
	for i, a := range ahead {
		if !a.ended && len(a.users) <= each/2 {
			short, keys = append(short, i), append(keys, m.keys[i])
		}
	}
	ctx, cancel := m.b.budget(ctx)
	defer cancel()
	pages := make([]*redis.StringSliceCmd, len(keys))
	redisx.PipelineEach(ctx, m.b.rdb, keys, func(p redisx.Pipeline, n int) {
		last := m.after
		if users := ahead[short[n]].users; len(users) > 0 {
			last = users[len(users)-1]
		}
		from := topics.After(last)
		pages[n] = p.ZRangeByLex(ctx, keys[n], &redis.ZRangeBy{Min: from, Max: "+", Count: int64(each)})
	})
	if n := slices.IndexFunc(pages, func(page *redis.StringSliceCmd) bool { return page.Err() != nil }); n >= 0 {
		return redisx.Unavailable("read members", pages[n].Err())
	}
	for n, i := range short {
		ahead[i] = lookahead{append(ahead[i].users, pages[n].Val()...), len(pages[n].Val()) < each}
	}
	m.ahead = ahead
	if first {
		m.measure(ctx)
	}
	return nil
}

// measure sets all and largest after the first read. It asks Redis only about the topics that were not read whole.
// After an error they are lower bounds.
func (m *memberReader) measure(ctx context.Context) {
	sizes := make([]*redis.IntCmd, len(m.keys))
	redisx.PipelineEach(ctx, m.b.rdb, m.keys, func(p redisx.Pipeline, i int) {
		if !m.ahead[i].ended {
			sizes[i] = p.ZCard(ctx, m.keys[i])
		}
	})

	for i, a := range m.ahead {
		size := int64(len(a.users))
		if sizes[i] != nil {
			size = max(size, sizes[i].Val())
		}

		m.all += size
		m.largest = max(m.largest, size)
	}
}
