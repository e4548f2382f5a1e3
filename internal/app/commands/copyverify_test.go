package commands

import (
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

func TestVerifyFindsWhatChangedDuringACopy(t *testing.T) {
	t.Parallel()
	ctx := t.Context()

	for want, change := range map[string]func(from, to *redis.Client){
		"":                      func(from, _ *redis.Client) { from.Set(ctx, "another program's key", 1, 0) },
		"lacks 1 key":           func(_, to *redis.Client) { to.FlushAll(ctx) },
		"no users":              func(from, _ *redis.Client) { from.FlushAll(ctx) },
		"a gateway has started": func(from, _ *redis.Client) { from.HSet(ctx, "herald:nodes", "late", "dead") },
	} {
		from := redistest.StartAlone(t).Client()
		to := redistest.StartAlone(t).Client()
		from.Set(ctx, "user:{ana}:preferences", 1, 0)
		to.Set(ctx, "user:{ana}:preferences", 1, 0)

		c := copier{from: from, to: to}
		c.before = c.snapshot(ctx)
		change(from, to)

		err := c.verify(ctx)
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
