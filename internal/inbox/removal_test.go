package inbox_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
)

// The counts of a recall frame are derived from those before the removal, and State counts afterwards.
func TestARemovalTellsTheCountsThatAreLeft(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience, LogLength: 1 << 10})
		channels := rdb.PSubscribe(t.Context(), "*")
		defer channels.Close()
		if _, err := channels.Receive(t.Context()); err != nil {
			t.Fatal(err)
		}
		messages, rng := channels.Channel(), rand.New(rand.NewPCG(1, 0))
		ids, recalls := fill(t, b, "u", 3), 0
		for step := range 250 {
			id, coming := ids[len(ids)-1-rng.IntN(min(8, len(ids)))], 0
			var err error
			switch rng.IntN(9) {
			case 0:
				_, err = b.readUpTo(t.Context(), "u", "token", id)
			case 1:
				_, err = b.seenUpTo(t.Context(), "u", id)
			case 2, 3:
				mark(t, b, "u", []notify.ID{id}, new(rng.IntN(3) == 0), new(rng.IntN(4) == 0))
			case 4, 5:
				_, err = b.Recall(t.Context(), "u", id)
			default:
				ids, coming = append(ids, publish(t, b, collapsing(strconv.Itoa(rng.IntN(3))))[0].ID), 1
			}
			if err != nil {
				t.Fatal(err)
			}
			rdb.Publish(t.Context(), "end", "")
			for m := <-messages; m.Channel != "end"; m = <-messages {
				var f struct {
					Type           string
					Unread, Unseen int
				}
				if err := json.Unmarshal([]byte(strings.TrimPrefix(m.Payload, "u ")), &f); err != nil {
					t.Fatal(err)
				} else if f.Type != "recall" {
					continue
				}
				recalls++
				if s, err := b.State(t.Context(), "u"); err != nil || s.Unread != f.Unread+coming || s.Unseen != f.Unseen+coming {
					t.Fatalf("step %d: %s with %d coming, but then %+v, %v", step, m.Payload, coming, s, err)
				}
			}
		}
		if recalls < 30 {
			t.Errorf("only %d removals", recalls)
		}
	})
}

func TestCollapsesLeaveLittleOfWhatIsTrimmed(t *testing.T) {
	t.Parallel()
	srv, clock := redistest.StartWithClock(t)
	rdb := client(t, srv.Addr)
	b := newNode(rdb, broker.Options{Budget: patience, LogLength: 6})
	count := func(sort int64) int64 {
		return rdb.ZCount(t.Context(), b.keys.Changes("u"), fmt.Sprint(sort<<45), fmt.Sprint((sort+1)<<45-1)).Val()
	}
	const holes, keys = 7, 9
	for range 20 { // the plain publish trims the log
		publish(t, b, collapsing("k"))
		publish(t, b, draft("u", `1`))
	}
	if n := count(holes); n == 0 || n > 7 {
		t.Errorf("%d holes in a log of 6", n)
	}
	b = newNode(rdb, broker.Options{Budget: patience})
	for i := range 10 { // the retention trims it
		clock.Set(time.Duration(i+1) * 4 * day)
		publish(t, b, collapsing(strconv.Itoa(i)))
	}
	if n := count(keys); n != 2 {
		t.Errorf("%d collapse keys for 2 notifications", n)
	}
}

func TestCollapseKeysAndRemovalsOutliveTheLog(t *testing.T) {
	t.Parallel()
	srv, clock := redistest.StartWithClock(t)
	rdb := client(t, srv.Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	check := func(user, when string) {
		t.Helper()
		if changes, log := rdb.PTTL(t.Context(), b.keys.Changes(user)).Val(), rdb.PTTL(t.Context(), b.keys.Log(user)).Val(); changes <= log || log <= 0 {
			t.Errorf("%s: the changes live for %v, the log for %v", when, changes, log)
		}
	}
	for _, at := range []time.Duration{0, 0, 20 * time.Minute, 2 * time.Hour, 3 * day} {
		clock.Set(at)
		publish(t, b, collapsing("k"))
		check("u", fmt.Sprint("after ", at))
	}
	if found, err := b.Recall(t.Context(), "v", fill(t, b, "v", 2)[1]); !found || err != nil {
		t.Fatal(found, err)
	}
	check("v", "after a recall")
}

// Renumbering the log drops the marks of what was removed, so they cannot tell that it is gone.
func TestTheNewestNotificationCannotBeMarkedOnceItIsRemoved(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		ids := fill(t, b, "u", 3)
		if found, err := b.Recall(t.Context(), "u", ids[2]); !found || err != nil {
			t.Fatal(found, err)
		}
		rdb.Del(t.Context(), b.keys.Flags("u")) // makes the next call renumber it
		if s := mark(t, b, "u", ids[2:], new(true), nil); s.Unread != 2 || s.Moved {
			t.Errorf("%+v", s)
		}
	})
}

func TestTheLastThousandRemovalsAreKept(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	batch := make([]notify.Draft, 110)
	for i := range batch {
		batch[i] = collapsing("k")
	}
	for range 10 {
		publish(t, b, batch...)
	}
	if n := rdb.ZCount(t.Context(), b.keys.Changes("u"), fmt.Sprint(8<<45), fmt.Sprint(9<<45-1)).Val(); n != 1000 {
		t.Errorf("%d are kept", n)
	}
}

// A recall, unlike most replacements, has a second member that names its cause.
func TestTheCausesOfForgottenRemovalsAreForgotten(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	for range 11 {
		for _, id := range fill(t, b, "u", 100) {
			if found, err := b.Recall(t.Context(), "u", id); !found || err != nil {
				t.Fatal(found, err)
			}
		}
	}
	if n := rdb.ZCount(t.Context(), b.keys.Changes("u"), fmt.Sprint(22<<45), fmt.Sprint(23<<45-1)).Val(); n != 1000 {
		t.Errorf("%d are kept", n)
	}
}
