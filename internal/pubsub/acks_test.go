package pubsub

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// hintNetwork is a Redis that only passes hints to the nodes that hear them.
type hintNetwork struct {
	redisx.Commands
	hearing []*Bus
}

func (n *hintNetwork) Publish(ctx context.Context, _ string, message any) *redis.IntCmd {
	for _, b := range n.hearing {
		b.hearHint(message.(string))
	}

	return redis.NewIntCmd(ctx)
}

func (n *hintNetwork) node(name string) *Bus {
	return &Bus{rdb: n, o: Options{Node: name, Budget: time.Second}, acks: &ackWaits{byUser: map[string]map[*ackWait]bool{}}}
}

// awaitStoredAck waits for an ack that store writes to Redis after ten seconds. It returns when the wait has ended, and
// when the caller has read the acks.
func awaitStoredAck(t *testing.T, b *Bus, store func(), failing time.Duration) (ended time.Duration, reads []time.Duration) {
	t.Helper()

	began := time.Now()
	time.AfterFunc(10*time.Second, store)

	acknowledged := b.AwaitAck(t.Context(), "ana b|c", 7, MaxAckWait, func() (bool, error) {
		now := time.Since(began)
		reads = append(reads, now)

		if now < failing {
			return false, errors.New("Redis is down")
		}

		return now >= 10*time.Second, nil
	})
	if !acknowledged {
		t.Error("the ack was not reported")
	}

	return time.Since(began), reads
}

func TestAckOnAnyNodeEndsTheWaitAtOnce(t *testing.T) {
	for _, acking := range []string{"the same node", "another node", "a node that has just subscribed"} {
		synctest.Test(t, func(t *testing.T) {
			network := &hintNetwork{}
			first, second := network.node("first"), network.node("second")
			network.hearing = []*Bus{first, second}

			switch acking {
			case "the same node":
				second = first
			case "a node that has just subscribed":
				time.AfterFunc(9*time.Second, func() {
					second.acks.wake("ana b|c", 0, 7) // it forgets the hint, as if it had never heard it
					second.sendHint(t.Context(), hintSubscribed, "", 0, 0)
				})
			}

			ended, _ := awaitStoredAck(t, first, func() { second.Acked("ana b|c", 6, 7) }, 0)
			if ended != 10*time.Second {
				t.Errorf("an ack on %s ends the wait after %v", acking, ended)
			}

			time.Sleep(MaxAckWait)
			synctest.Wait()
			if left := len(first.acks.byUser) + len(second.acks.byUser); left != 0 {
				t.Errorf("%d users are still remembered", left)
			}
		})
	}
}

func TestAckWithoutAHintIsFoundByFewReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := (&hintNetwork{}).node("first")

		otherAcks := func() {
			b.Acked("ana b|c", 0, 6)
			b.Acked("ana b|c", 7, 8)
			b.Acked("bo", 0, 7)
		}
		ended, reads := awaitStoredAck(t, b, otherAcks, 0)

		commands := 0
		for _, at := range reads {
			if at > 3*time.Second {
				commands += 3 // that is what one read costs
			}
		}

		if ended == 10*time.Second || float64(commands) > 2*(ended-3*time.Second).Seconds() {
			t.Errorf("the acks were read after %v", reads)
		}
	})
}

func TestFailedReadOfTheAcksIsRepeatedSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended, _ := awaitStoredAck(t, (&hintNetwork{}).node("first"), func() {}, 12*time.Second)
		if ended > 13*time.Second {
			t.Errorf("Redis was back after 12s, and the wait ended after %v", ended)
		}
	})
}

func FuzzHearHint(f *testing.F) {
	f.Add(`acked a 0 7 "ana"`)
	f.Add(`subscribed a 0 0 ""`)

	f.Fuzz(func(t *testing.T, payload string) {
		b := (&hintNetwork{}).node("first")
		b.hearHint(payload)

		if len(b.acks.byUser) > 0 && !strings.Contains(payload, hintWaiting) {
			t.Errorf("%q added a caller", payload)
		}
	})
}
