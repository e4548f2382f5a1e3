package inbox_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
)

func TestCompactDeliveriesReadBackWhole(t *testing.T) {
	t.Parallel()

	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience, LogLength: 12})
		ids := fill(t, b, "u", 12)
		random := rand.New(rand.NewPCG(1, 2))
		want := map[notify.ID]map[string]inbox.Delivery{}

		for step := range 72 {
			id := ids[max(0, step/6-random.IntN(3))] // mostly in order
			d := inbox.Delivery{Outcome: inbox.DeliverySent, Status: 200 + random.IntN(5)/4, At: int64(step + 1)}
			if random.IntN(3) > 0 {
				d.Channel, d.Host = "email", []string{"a.example.com", "b.example.com"}[step/20%2]
			}
			if random.IntN(5) == 0 {
				d = inbox.Delivery{Channel: d.Channel, Outcome: inbox.DeliveryWaiting, At: d.At}
			}

			if want[id] == nil {
				want[id] = map[string]inbox.Delivery{}
			}
			want[id][d.Via()] = d

			d.Compact = random.IntN(5) > 0
			if err := b.Reached(t.Context(), "u", id, d); err != nil {
				t.Fatal(err)
			}
		}

		for id, byChannel := range want {
			n, _, err := b.Notification(t.Context(), "u", id)
			differs := slices.ContainsFunc(n.Deliveries, func(d inbox.Delivery) bool { return d != byChannel[d.Via()] })
			if err != nil || differs || len(n.Deliveries) != len(byChannel) {
				t.Errorf("got %+v, %v, want %+v", n.Deliveries, err, byChannel)
			}

			remains, _, err := b.Remains(t.Context(), "u", id, time.Now())
			if err != nil || !slices.Equal(remains.Deliveries, n.Deliveries) {
				t.Errorf("the remains have %+v, %v, want %+v", remains.Deliveries, err, n.Deliveries)
			}
		}

		newest := fill(t, b, "u", 12)[11]
		err := b.Reached(t.Context(), "u", newest, inbox.Delivery{Outcome: inbox.DeliverySent, Status: 204, At: 1, Compact: true})
		if left := rdb.ZRange(t.Context(), b.keys.Changes("u"), 0, -1).Val(); err != nil || len(left) != 2 {
			t.Errorf("after the log has dropped the others: %q, %v, want one record and its run", left, err)
		}
	})
}

func TestAnEmailThatHasWaitedLeavesTheReceiptsPacked(t *testing.T) {
	t.Parallel()

	rdb := redistest.StartAlone(t).Client()
	b := newNode(rdb, broker.Options{Budget: patience})
	key, now := b.keys.Changes("u"), time.Now().UnixMilli()

	for _, id := range fill(t, b, "u", 3) {
		for _, d := range []inbox.Delivery{
			{Channel: "email", Outcome: inbox.DeliveryWaiting, At: now},
			{Channel: "email", Outcome: inbox.DeliverySent, At: now, Host: "email-smtp.ap-southeast-2.amazonaws.com", Status: 250, Compact: true},
		} {
			if err := b.Reached(t.Context(), "u", id, d); err != nil {
				t.Fatal(err)
			}
		}
	}

	encoding := rdb.ObjectEncoding(t.Context(), key).Val()
	members := rdb.ZRange(t.Context(), key, 0, -1).Val()
	life := rdb.TTL(t.Context(), key).Val()
	if encoding == "skiplist" || len(members) != 4 || life <= 0 {
		t.Errorf("a %s of %q that lives for %v, want three records and their run, packed and expiring", encoding, members, life)
	}
}
