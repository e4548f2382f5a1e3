package recipients

import (
	"errors"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

func TestConcurrentUpdatesAreAllKept(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		s := NewStore(rdb, redisx.Keyspace{}, time.Minute)
		var all sync.WaitGroup
		for i := range 30 {
			all.Go(func() {
				if _, err := s.Update(t.Context(), "ana", func(d *Document) error { d.set(strconv.Itoa(i), "email", true); return nil }); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if d, err := s.Get(t.Context(), "ana"); err != nil || len(d.Channels) != 30 {
			t.Errorf("%d patterns, %v", len(d.Channels), err)
		}
	})
}

func TestRecordsAreWrittenFoundRenewedAndErased(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		ctx, s := t.Context(), NewStore(rdb, redisx.Keyspace{Prefix: "app:"}, time.Minute)
		d, key := mustParse(t, `{"quietHours":{"from":"22:00","to":"07:00","timezone":"Europe/Berlin"}}`), s.Keys.Record("a|b")
		if err := errors.Join(s.PutEach(ctx, []string{"a|b", "empty"}, []Document{d, {}})...); err != nil {
			t.Fatal(err)
		}
		if keys := rdb.Keys(ctx, PreferencesFamily.Key(s.Keys.Keyspace, "*")).Val(); len(keys) != 1 || keys[0] != key || rdb.TTL(ctx, key).Val() != -1 {
			t.Errorf("keys %q", keys)
		}
		old := d.record(time.Now().AddDate(-3, 0, 0))
		rdb.Set(ctx, key, old, 0)
		if got, err := s.Get(ctx, "a|b"); err != nil || string(got.json()) != string(d.json()) || rdb.Get(ctx, key).Val() == old {
			t.Errorf("not renewed: %s, %v", got.json(), err)
		}
		if err := s.Erase(ctx, "a|b"); err != nil || rdb.DBSize(ctx).Val() != 0 {
			t.Errorf("not erased: %v", err)
		}
	})
}

func TestMarkUsesTheClockOfRedis(t *testing.T) {
	server := miniredis.RunT(t)
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: server.Addr()}, time.Minute))
	defer rdb.Close()
	s := NewStore(rdb, redisx.Keyspace{}, time.Minute)
	s.PutEach(t.Context(), []string{"ana"}, []Document{mustParse(t, `{"quietHours":{"from":"04:05","to":"04:06"}}`)})
	for at, want := range map[time.Time]bool{written: true, written.Add(time.Minute): false} {
		server.SetTime(at)
		drafts := []notify.Draft{{UserID: "bo", Ephemeral: true}, {UserID: "ana", Ephemeral: true}}
		if err := errors.Join(s.Mark(t.Context(), drafts)...); err != nil || drafts[0].Quiet || drafts[1].Skip != 0 || drafts[1].Quiet != want {
			t.Errorf("at %v: %+v, %v", at, drafts, err)
		}
	}
	server.SetError("LOADING")
	if errs := s.Mark(t.Context(), []notify.Draft{{UserID: "ana"}}); !errors.Is(errs[0], redisx.ErrUnavailable) {
		t.Errorf("without Redis: %v", errs)
	}
}
