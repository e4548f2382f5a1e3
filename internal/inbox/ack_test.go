package inbox_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
)

func checkAcknowledged(t *testing.T, b *node, id notify.ID, want bool) {
	t.Helper()
	got, err := b.Acknowledged(t.Context(), "u", id)
	if receipt := holders(t, b, "u", id); err != nil || got != want || (receipt != "") != want {
		t.Errorf("%d is acknowledged: %t, by %q, %v; want %t", id, got, receipt, err, want)
	}
}

func TestAnAckEndsAtTheNewestID(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		first := fill(t, b, "u", 1)[0]
		for _, hidden := range []bool{true, false} {
			if upTo, err := b.AcknowledgeRange(t.Context(), "u", "phone", notify.Ack{UpTo: notify.MaxID, Hidden: hidden}); upTo != first || err != nil {
				t.Errorf("up to %d, %v; want %d", upTo, err, first)
			}
		}
		checkAcknowledged(t, b, first, true)
		checkAcknowledged(t, b, fill(t, b, "u", 1)[0], false)
	})
}

func TestAcksOfEverySecondNotificationAreKept(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		ids := fill(t, b, "u", 400)

		for i := 1; i < len(ids); i += 2 {
			if _, err := b.AcknowledgeRange(t.Context(), "u", "phone", notify.Ack{After: ids[i-1], UpTo: ids[i]}); err != nil {
				t.Fatal(err)
			}
		}

		for _, i := range []int{0, 1, 2, 398, 399} {
			checkAcknowledged(t, b, ids[i], i%2 == 1)
		}
	})
}

func TestAnAckThat020StoredBeyondTheLogEndsAtItsTime(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		ids := fill(t, b, "u", 3)
		const far = notify.MaxID - 1
		rdb.HSet(t.Context(), b.keys.Acks("u"), "phone", fmt.Sprintf("%d %d %d;", far, far, ids[0]-far))
		checkAcknowledged(t, b, ids[0], true)
		checkAcknowledged(t, b, ids[1], false)
		if err := b.ackUpTo(t.Context(), "u", "phone", ids[1]); err != nil {
			t.Fatal(err)
		}
		checkAcknowledged(t, b, ids[1], true)
		checkAcknowledged(t, b, ids[2], false)
	})
}

func TestPartialAcksAreKeptFrom020(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		ids := fill(t, b, "u", 40) // more than there are steps
		for i := 1; i < len(ids); i++ {
			if _, err := b.AcknowledgeRange(t.Context(), "u", "phone", notify.Ack{After: ids[i-1], UpTo: ids[i]}); err != nil {
				t.Fatal(err)
			}
		}
		checkAcknowledged(t, b, ids[0], false)
		checkAcknowledged(t, b, ids[1], true)
		if _, err := b.AcknowledgeRange(t.Context(), "u", "phone", notify.Ack{UpTo: ids[0], Hidden: true}); err != nil {
			t.Fatal(err)
		}
		checkAcknowledged(t, b, ids[0], true)
		if full := rdb.HGetAll(t.Context(), b.keys.Acks("u")).Val(); len(full) > 0 {
			t.Errorf("0.2.0 would read %v", full)
		}
	})
}

// Two inboxes get the same acks. Only posted acks can take the shortcut in ack.lua.
func TestTheAckShortcutChangesNoResult(t *testing.T) {
	t.Parallel()

	posted := newCountedInbox(t, 100, true)
	checked := newCountedInbox(t, 100, false)
	rng := rand.New(rand.NewPCG(1, 0))
	now := time.Now().Truncate(time.Hour)
	positions := map[string]notify.ID{}

	for step := range 60 {
		pause := []time.Duration{time.Second, time.Second, 20 * time.Second, 2 * time.Minute}[rng.IntN(4)]
		now = now.Add(pause)
		device := []string{"phone", "phone", "phone", "laptop"}[rng.IntN(4)]
		ack := notify.Ack{After: positions[device], Hidden: step == 55}

		for _, c := range []*countedInbox{posted, checked} {
			c.server.SetTime(now)
			c.server.FastForward(pause)
			ack.UpTo = publish(t, c.node, draft("u", `1`))[0].ID
			c.server.SetTime(now.Add(300 * time.Millisecond))
		}
		positions[device] = ack.UpTo

		done := make(chan error, 1)
		posted.PostAck("u", device, ack, func(err error) { done <- err })
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		if _, err := checked.AcknowledgeRange(t.Context(), "u", device, ack); err != nil {
			t.Fatal(err)
		}

		if got, want := posted.storedAcks(t), checked.storedAcks(t); !reflect.DeepEqual(got, want) {
			t.Fatalf("step %d:\n got %v\nwant %v", step, got, want)
		}
	}
}

func (c *countedInbox) storedAcks(t *testing.T) (stored []any) {
	for _, key := range []string{c.keys.Acks("u"), c.keys.Ranges("u")} {
		stored = append(stored, c.rdb.HGetAll(t.Context(), key).Val(), c.server.TTL(key))
	}

	return stored
}
