package inbox_test

import (
	"slices"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
)

// TestWhyANotificationIsMissing: each reason, found after the notification was lost that way.
func TestWhyANotificationIsMissing(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	now := time.Now().Truncate(time.Millisecond)
	later := func(d time.Duration) { now = now.Add(d); m.SetTime(now) }
	later(-time.Hour)
	b := newNode(client(t, m.Addr()), broker.Options{Budget: patience, LogLength: 3})
	stored := func(d notify.Draft) notify.ID { later(time.Second); return publish(t, b, d)[0].ID }
	cause := func(user string, id notify.ID) inbox.Absence {
		t.Helper()
		a, err := b.Absence(t.Context(), user, id)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	want := func(user string, id notify.ID, why inbox.Missing) {
		t.Helper()
		if a := cause(user, id); a.Why != why {
			t.Errorf("%s %d: %+v, want %q", user, id, a, why)
		}
	}

	later(-8 * 24 * time.Hour)
	old := stored(draft("outlived", "1"))
	later(8 * 24 * time.Hour)
	stored(draft("outlived", "2"))
	want("outlived", old, inbox.Outlived)

	only := stored(draft("recalled", "1"))
	want("recalled", only, "")
	want("recalled", only-1, inbox.NeverStored)
	want("recalled", only+1, inbox.NeverStored)
	if found, err := b.Recall(t.Context(), "recalled", only); !found || err != nil {
		t.Fatal(found, err)
	}
	want("recalled", only, inbox.Recalled) // in the millisecond of its publish
	first := stored(draft("recalled", "2"))
	later(time.Second)
	if found, err := b.Recall(t.Context(), "recalled", first); !found || err != nil {
		t.Fatal(found, err)
	}
	stored(draft("recalled", "3"))
	if a := cause("recalled", first); a.Why != inbox.Recalled || !a.At.Equal(time.UnixMilli(int64(first)).Add(time.Second)) {
		t.Errorf("%+v", a)
	}

	one := draft("replaced", "1")
	one.CollapseKey = "cart"
	id, second := stored(one), stored(one)
	if a := cause("replaced", id); a.Why != inbox.Replaced || a.By != second {
		t.Errorf("%+v, want %d as the newer one", a, second)
	}
	stored(one)
	want("replaced", id, inbox.Replaced) // by one that was replaced too
	want("replaced", second, inbox.Replaced)
	for range 3 {
		stored(draft("replaced", "2"))
	}
	want("replaced", second, inbox.Trimmed) // like the one that replaced it

	one = draft("expired", "1")
	one.TTL = time.Second
	id = stored(one)
	later(2 * time.Second)
	want("expired", id, inbox.Expired)

	id = stored(draft("trimmed", "1"))
	for range 4 {
		stored(draft("trimmed", "2"))
	}
	want("trimmed", id, inbox.Trimmed)
	want("trimmed", id-1000, inbox.Trimmed) // nothing is known of what was there
	want("nobody", id, inbox.NoLog)

	id = stored(draft("emptied", "1"))
	for _, newer := range []notify.ID{stored(draft("emptied", "2")), stored(draft("emptied", "3")), stored(draft("emptied", "4"))} {
		if found, err := b.Recall(t.Context(), "emptied", newer); !found || err != nil {
			t.Fatal(found, err)
		}
	}
	want("emptied", id, inbox.Trimmed)
	for user, upTo := range map[string]notify.ID{"emptied": id, "recalled": 0, "nobody": 0} {
		got, why, err := b.DroppedUpTo(t.Context(), user)
		if why != inbox.Trimmed {
			got = 0
		}
		if got != upTo || err != nil {
			t.Errorf("%s is trimmed up to %d, want %d: %v", user, got, upTo, err)
		}
	}

	if owners, complete := b.Owners(t.Context(), first, 2); !complete || len(owners) != 0 {
		t.Errorf("a recalled notification belongs to %q, %v", owners, complete)
	}
	if owners, complete := b.Owners(t.Context(), stored(draft("a b", "1")), 2); !complete || !slices.Equal(owners, []string{"a b"}) {
		t.Errorf("found %q, %v", owners, complete)
	}
}

// TestRemovalsInOneMillisecond: the time of a removal does not tell who caused it when the clock stands still.
func TestRemovalsInOneMillisecond(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	now := time.Now().Truncate(time.Millisecond)
	m.SetTime(now)
	b := newNode(client(t, m.Addr()), broker.Options{Budget: patience})
	keyed := func(key string) notify.Draft {
		d := draft("ada", "1")
		d.CollapseKey = key
		return d
	}
	stored := func(d notify.Draft) notify.ID { return publish(t, b, d)[0].ID }
	recalled, cart, order := stored(keyed("")), stored(keyed("cart")), stored(keyed("order"))

	m.SetTime(now.Add(time.Second))
	if found, err := b.Recall(t.Context(), "ada", recalled); !found || err != nil {
		t.Fatal(found, err)
	}
	newCart, newOrder := stored(keyed("cart")), stored(keyed("order"))
	for id, want := range map[notify.ID]inbox.Absence{
		recalled: {Why: inbox.Recalled}, cart: {Why: inbox.Replaced, By: newCart}, order: {Why: inbox.Replaced, By: newOrder},
	} {
		if got, err := b.Absence(t.Context(), "ada", id); err != nil || got.Why != want.Why || got.By != want.By {
			t.Errorf("%d is %s by %d, want %s by %d (%v)", id, got.Why, got.By, want.Why, want.By, err)
		}
	}
}
