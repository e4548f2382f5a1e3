package redisinfo

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

// fewArguments has the limit of ElastiCache Serverless, which serverless.go cites.
type fewArguments struct{ redis.UniversalClient }

func (f fewArguments) Eval(ctx context.Context, script string, keys []string, args ...any) *redis.Cmd {
	if 3+len(keys)+len(args) > 3999 {
		return redis.NewCmdResult(nil, errors.New("ERR too many arguments"))
	}
	return f.UniversalClient.Eval(ctx, script, keys, args...)
}

func TestTheLimitsOfServerlessAreNamed(t *testing.T) {
	t.Parallel()
	rdb, r := redistest.Start(t).Client(), Rehearsal{Budget: time.Minute}
	if found := append(r.tryArguments(t.Context(), rdb), ExamineProvider([]string{"a.abc123.use1.cache.amazonaws.com:6379"})...); found != nil {
		t.Errorf("without limits: %+v", found)
	}
	for _, found := range [][]Finding{r.tryArguments(t.Context(), fewArguments{rdb}), ExamineProvider([]string{"a-abc123.serverless.use1.cache.amazonaws.com:6379"})} {
		if len(found) != 1 || found[0].Level != Warn {
			t.Fatalf("found %+v", found)
		}
		if text := found[0].Text + found[0].Advice; !strings.Contains(text, "3,999") || !strings.Contains(text, "noeviction") {
			t.Errorf("says %s", text)
		}
	}
}
