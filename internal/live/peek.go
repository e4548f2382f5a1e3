package live

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Head is enough of a resource to tell whether a node has missed one of its messages.
type Head struct {
	Seq, Epoch int64
	Viewers    int
	Err        error
}

// Peek returns the heads of some resources, at a fifth of the commands of Read. A head is not read at one moment.
func (s *Store) Peek(ctx context.Context, tags []string) []Head {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout+redisx.AnswerTime)
	defer cancel()

	now, _ := s.o.Bus.Clock().At(time.Now()) // without it, the count includes some viewers who have left

	keys := make([]string, len(tags))
	for i, tag := range tags {
		keys[i] = updateFamily.Key(s.o.Keys, tag)
	}

	headers := make([]*redis.StringCmd, len(tags))
	epochs := make([]*redis.FloatCmd, len(tags))
	counts := make([]*redis.IntCmd, len(tags))

	redisx.PipelineEach(ctx, s.rdb, keys, func(p redisx.Pipeline, i int) {
		headers[i] = p.GetRange(ctx, keys[i], 0, 20)
		epochs[i] = p.ZScore(ctx, grantsFamily.Key(s.o.Keys, tags[i]), "!epoch")
		counts[i] = p.ZCount(ctx, leasesFamily.Key(s.o.Keys, tags[i]), decimal(now), "+inf")
	})

	heads := make([]Head, len(tags))
	for i := range heads {
		seq, _, _ := strings.Cut(headers[i].Val(), " ")
		heads[i] = Head{Epoch: int64(epochs[i].Val()), Viewers: int(counts[i].Val()), Err: counts[i].Err()}
		heads[i].Seq, _ = strconv.ParseInt(seq, 10, 64) // 0 if nothing is stored
	}

	return heads
}
