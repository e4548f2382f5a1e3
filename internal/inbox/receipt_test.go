package inbox_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// holders returns what the devices have done with a notification, as "phone acknowledged read".
func holders(t *testing.T, b *node, user string, id notify.ID) string {
	t.Helper()
	n, found, err := b.Notification(t.Context(), user, id)
	if err != nil || !found {
		t.Fatalf("found %t, %v", found, err)
	}
	var list []string
	for _, h := range n.Devices {
		text := h.Device
		if h.Acknowledged {
			text += " acknowledged"
		}
		if h.Read {
			text += " read"
		}
		list = append(list, text)
	}
	return strings.Join(list, ", ")
}

// nextTime returns when Redis's clock shows another time, because steps of the same millisecond have no
// order.
func nextTime(t *testing.T, rdb redis.Cmdable) {
	t.Helper()
	began := rdb.Time(t.Context()).Val().UnixMilli()
	await.True(t, "the next millisecond", func() bool { return rdb.Time(t.Context()).Val().UnixMilli() > began })
}

func TestAReceiptNamesTheDevices(t *testing.T) {
	t.Parallel()
	onBoth(t, receipts[*redis.Client])
}

func receipts[C redis.UniversalClient](t *testing.T, rdb C) {
	b := newNode(rdb, broker.Options{Budget: patience})
	ids := fill(t, b, "u", 6)
	check := func(i int, want string) {
		t.Helper()
		if got := holders(t, b, "u", ids[i]); got != want {
			t.Errorf("notification %d: %q, want %q", i, got, want)
		}
	}
	act := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		nextTime(t, rdb)
	}
	read := func(device string, upTo int) {
		t.Helper()
		_, err := b.readUpTo(t.Context(), "u", device, ids[upTo])
		act(err)
	}
	set := func(device string, i int, read bool) {
		t.Helper()
		_, err := b.markEach(t.Context(), "u", device, notify.MarkRequest{IDs: ids[i : i+1], Read: &read})
		act(err)
	}
	check(0, "")
	act(b.ackUpTo(t.Context(), "u", "phone", ids[1]))
	act(b.ackUpTo(t.Context(), "u", "phone", ids[4]))
	act(b.ackUpTo(t.Context(), "u", "laptop", ids[0]))
	check(0, "laptop acknowledged, phone acknowledged")
	check(4, "phone acknowledged")
	check(5, "")

	set("phone", 3, true)
	read("laptop", 4)
	read("phone", 4) // too late
	check(0, "laptop acknowledged read, phone acknowledged")
	check(3, "phone acknowledged read")
	check(4, "laptop read, phone acknowledged")
	check(5, "")
	set("laptop", 0, false)
	check(0, "laptop acknowledged, phone acknowledged")
	read("tablet", 1) // what was marked as unread is read again
	check(0, "laptop acknowledged, phone acknowledged, tablet read")
	check(1, "laptop read, phone acknowledged")
	set("phone", 5, true)
	set("phone", 5, false)
	read("tablet", 5)
	check(5, "tablet read")
}

// TestAReceiptHasTheTimes, of the first acknowledgement and of the reading, by Redis's clock.
func TestAReceiptHasTheTimes(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		ids := fill(t, b, "u", 2)
		var times [3]time.Time
		for i := range times {
			nextTime(t, rdb)
			times[i] = rdb.Time(t.Context()).Val().Truncate(time.Millisecond)
			if i == len(ids) {
				break
			}
			if err := b.ackUpTo(t.Context(), "u", "phone", ids[i]); err != nil {
				t.Fatal(err)
			}
			if _, err := b.readUpTo(t.Context(), "u", "phone", ids[i]); err != nil {
				t.Fatal(err)
			}
		}
		for i, id := range ids {
			n, _, err := b.Notification(t.Context(), "u", id)
			if err != nil || len(n.Devices) != 1 {
				t.Fatalf("%+v, %v", n.Devices, err)
			}
			for _, at := range []time.Time{n.Devices[0].AcknowledgedAt, n.Devices[0].ReadAt} {
				if at.Before(times[i]) || at.After(times[i+1]) {
					t.Errorf("notification %d: %v, want a time from %v to %v", i, at, times[i], times[i+1])
				}
			}
		}
	})
}

// TestReceiptsTakeFewBytes, however often how many devices acknowledge and read.
func TestReceiptsTakeFewBytes(t *testing.T) {
	t.Parallel()
	const maxDevices, maxStepBytes = 32, 400
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	ids := fill(t, b, "u", 100)
	for i, id := range ids {
		device := fmt.Sprintf("%064d", i%(maxDevices+8)) // as long as the handle of a session
		if i >= 50 {
			device = "phone"
		}
		if err := b.ackUpTo(t.Context(), "u", device, id); err != nil {
			t.Fatal(err)
		}
		if _, err := b.readUpTo(t.Context(), "u", device, id); err != nil {
			t.Fatal(err)
		}
	}
	for _, key := range []string{b.keys.Acks("u"), b.keys.Reads("u")} {
		steps := rdb.HGet(t.Context(), key, "phone").Val()
		if n := rdb.HLen(t.Context(), key).Val(); n != maxDevices || len(steps) != maxStepBytes {
			t.Errorf("%s has %d devices, and one has %d bytes", key, n, len(steps))
		}
		if life := rdb.PTTL(t.Context(), key).Val(); life < 7*24*time.Hour-time.Minute || life > 7*24*time.Hour+3*time.Hour {
			t.Errorf("%s lives for %v", key, life)
		}
	}
	// What is too long ago is acknowledged all the same. By whom it was read is not known.
	if got := holders(t, b, "u", ids[50]); got != "phone acknowledged" {
		t.Errorf("an old one: %q", got)
	}
	if got := holders(t, b, "u", ids[90]); got != "phone acknowledged read" {
		t.Errorf("a new one: %q", got)
	}
}

func TestWhatIsLeftOfALife(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		short, long := draft("u", `1`), draft("u", `2`)
		short.TTL = time.Hour
		r := publish(t, b, short, long)
		if n, _, err := b.Notification(t.Context(), "u", r[0].ID); err != nil || n.TTL <= 0 || n.TTL > time.Hour {
			t.Errorf("%v of an hour, %v", n.TTL, err)
		}
		if n, found, err := b.Notification(t.Context(), "u", r[1].ID); err != nil || !found || n.TTL != 0 {
			t.Errorf("%v without a ttl, %v", n.TTL, err)
		}
	})
}

func TestDeliveriesAreKeptWithTheNotification(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience, LogLength: 4})
		ids := fill(t, b, "u", 2)
		reached := func(id notify.ID, list ...inbox.Delivery) {
			t.Helper()
			if err := b.Reached(t.Context(), "u", id, list...); err != nil {
				t.Fatal(err)
			}
		}
		phone := inbox.Delivery{Subscription: "phone", Host: "push.example.com", Outcome: inbox.DeliveryWaiting, Status: 503, At: 1}
		laptop := inbox.Delivery{Subscription: "laptop", Outcome: inbox.DeliverySent, Status: 201, At: 1}
		reached(ids[1], phone, laptop)
		reached(ids[1], inbox.Delivery{Outcome: inbox.DeliverySent, Status: 204, At: 2})
		phone.Outcome, phone.Status, phone.At = inbox.DeliverySent, 201, 3
		reached(ids[1], phone)
		reached(ids[1]+1, phone) // there is no such notification
		n, _, err := b.Notification(t.Context(), "u", ids[1])
		want := []inbox.Delivery{laptop, phone, {Outcome: inbox.DeliverySent, Status: 204, At: 2}}
		if err != nil || !slices.Equal(n.Deliveries, want) {
			t.Errorf("%+v, %v", n.Deliveries, err)
		}
		if n, _, err := b.Notification(t.Context(), "u", ids[0]); err != nil || len(n.Deliveries) > 0 {
			t.Errorf("the other one has %+v, %v", n.Deliveries, err)
		}
		more := fill(t, b, "u", 4)
		reached(more[3], laptop)
		if n := rdb.ZCard(t.Context(), b.keys.Changes("u")).Val(); n != 1 {
			t.Errorf("%d deliveries are left when the log has dropped the notification, want 1", n)
		}
	})
}
