package recipients

import (
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

func TestMarkObeysEachChangeAndIgnoresForeignKeys(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		ctx, s := t.Context(), NewStore(rdb, redisx.Keyspace{}, time.Minute)
		rdb.HSet(ctx, s.Keys.Record("bo"), "of", "another program")
		for _, muted := range []string{"a", "b", "a"} {
			if err := s.PutEach(ctx, []string{"ana"}, []Document{mustParse(t, `{"muted":["`+muted+`"]}`)})[0]; err != nil {
				t.Fatal(err)
			}
			drafts := []notify.Draft{{UserID: "bo", Kind: "a"}, {UserID: "ana", Kind: "a"}, {UserID: "ana", Kind: "b"}}
			if err := errors.Join(s.Mark(ctx, drafts)...); err != nil {
				t.Fatal(err)
			}
			for _, d := range drafts {
				if want := d.UserID == "ana" && d.Kind == muted; (d.Skip == notify.SkipMuted) != want {
					t.Errorf("ana has muted %s: %s's %s has Skip %v", muted, d.UserID, d.Kind, d.Skip)
				}
			}
		}
	})
}
