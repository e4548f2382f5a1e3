package inbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

const batchPatience = 2 * time.Minute

// batchBoxes returns inboxes in which each user has one notification, whose id it returns too.
func batchBoxes(t *testing.T, addr string, users ...string) (*Boxes, notify.ID) {
	t.Helper()
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: addr}, batchPatience))
	t.Cleanup(func() { _ = rdb.Close() })
	b, id := New(rdb, Node{}, Options{Budget: batchPatience}), time.Now().UnixMilli()-1000
	for _, user := range users {
		frame := fmt.Sprintf(`{"type":"notification","id":%d,"prev":0,"ts":%d,"message":1}`, id, id)
		if _, err := rdb.Pipelined(t.Context(), func(p redis.Pipeliner) error {
			p.Do(t.Context(), "XADD", b.keys.Log(user), fmt.Sprint(id, "-0"), "f", frame, "n", 1, "x", 0)
			return p.HSet(t.Context(), b.keys.State(user), "last", id, "seq", 1).Err()
		}); err != nil {
			t.Fatal(err)
		}
	}
	return b, notify.ID(id)
}

func onBothServers(t *testing.T, f func(t *testing.T, addr string)) {
	t.Run("miniredis", func(t *testing.T) { f(t, miniredis.RunT(t).Addr()) })
	t.Run("redis", func(t *testing.T) { f(t, redistest.Start(t).Addr) })
}

// inOneRun runs operations, and returns their replies with spaces between the values, or "failed".
func inOneRun(b *batcher, ops ...*operation) (replies []string) {
	ops[0].until = time.Now().Add(batchPatience)
	b.send(b.rdb, ops, len(ops))
	for _, op := range ops {
		if replies = append(replies, strings.ReplaceAll(op.reply, "\n", " ")); op.err != nil {
			replies[len(replies)-1] = "failed"
		}
	}
	return replies
}

func checkReplies(t *testing.T, got []string, beginnings ...string) {
	t.Helper()
	for i, want := range beginnings {
		if !strings.HasPrefix(got[i], want) {
			t.Errorf("reply %d is %q, want %q…", i, got[i], want)
		}
	}
}

func (b *Boxes) markOperation(user string, id notify.ID, deadline int64, onlyCounts bool) *operation {
	return &operation{b: b, userID: user, device: "phone", marks: notify.MarkRequest{IDs: []notify.ID{id}, Read: new(true)}, deadline: deadline, onlyCounts: onlyCounts}
}

func TestEachAckOfARunFailsAlone(t *testing.T) {
	onBothServers(t, func(t *testing.T, addr string) {
		b, id := batchBoxes(t, addr, "ann", "bad", "bob")
		b.rdb.Set(t.Context(), b.keys.Acks("bad"), "x", 0)
		ack := func(user string) *operation { return b.ackOperation(user, "phone", notify.Ack{UpTo: notify.MaxID}) }
		replies := inOneRun(b.acking, ack("bad"), ack("ann"), ack("bad"), ack("nobody"), ack("bob"), ack("bad"))
		checkReplies(t, replies, "failed", fmt.Sprint(id), "failed", "0", fmt.Sprint(id), "failed")
		for _, user := range []string{"ann", "bob"} {
			if has, err := b.Acknowledged(t.Context(), user, id); !has || err != nil {
				t.Errorf("%s has acknowledged: %t, %v", user, has, err)
			}
		}
	})
}

func TestEachMarkOfARunFailsOrIsLateAlone(t *testing.T) {
	onBothServers(t, func(t *testing.T, addr string) {
		b, id := batchBoxes(t, addr, "ann", "bob", "late")
		b.rdb.Set(t.Context(), b.keys.State("bad"), "x", 0)
		const never = int64(notify.MaxID)
		replies := inOneRun(b.changing[b.scripts.mark],
			b.markOperation("bad", id, never, false), b.markOperation("ann", id, never, false), b.markOperation("late", id, 1, false),
			b.markOperation("bob", id, never, true), b.markOperation("bob", id, never, true))
		allRead := fmt.Sprint(id, " 0 0 0 ")
		checkReplies(t, replies, "failed", allRead, "late ", "0 0 0", allRead)
		for user, want := range map[string]int64{"ann": 1, "bob": 1, "late": 0} {
			if got := b.rdb.Exists(t.Context(), b.keys.Flags(user)).Val(); got != want {
				t.Errorf("%s has %d keys of marks, want %d", user, got, want)
			}
		}
	})
}

// The client closes its connection to a demoted primary only after this error.
func TestARunOnAReplicaFailsAsReadOnly(t *testing.T) {
	primary, replicas := redistest.StartReplicated(t, 1)
	_, id := batchBoxes(t, primary.Addr, "ann", "bob")
	b, _ := batchBoxes(t, replicas[0].Addr)
	await.True(t, "the replica to have the last write", func() bool { return b.rdb.Exists(t.Context(), b.keys.State("bob")).Val() == 1 })
	ops := []*operation{b.ackOperation("ann", "phone", notify.Ack{UpTo: id}), b.ackOperation("bob", "phone", notify.Ack{UpTo: id})}
	inOneRun(b.acking, ops...)
	needless := b.ackOperation("nobody", "phone", notify.Ack{UpTo: id}) // it writes nothing, so it does not fail itself
	mixed := []*operation{b.ackOperation("ann", "phone", notify.Ack{UpTo: id}), needless}
	inOneRun(b.acking, mixed...)
	for _, op := range append(ops, mixed...) {
		if _, fromRedis := op.err.(redis.Error); !fromRedis || !strings.Contains(op.err.Error(), "READONLY") {
			t.Errorf("the error is %#v", op.err)
		}
	}
}

func TestAFullRedisTakesEveryOperationOfARun(t *testing.T) {
	b, id := batchBoxes(t, redistest.Start(t).Addr, "ann", "bob")
	if err := b.rdb.ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil {
		t.Fatal(err)
	}
	ack := func(user string) *operation { return b.ackOperation(user, "phone", notify.Ack{UpTo: id}) }
	checkReplies(t, inOneRun(b.acking, ack("nobody"), ack("ann"), ack("bob")), "0", fmt.Sprint(id), fmt.Sprint(id))
	mark := func(user string) *operation { return b.markOperation(user, id, int64(notify.MaxID), true) }
	checkReplies(t, inOneRun(b.changing[b.scripts.mark], mark("ann"), mark("bob")), "0 0 0", "0 0 0")
}

func TestMarksOfManyIDsMakeARunShorter(t *testing.T) {
	b, id := batchBoxes(t, miniredis.RunT(t).Addr())
	each := b.changing[b.scripts.mark]
	group, runs := each.groups.Only(), make(chan int, 8)
	group.Send = func(_ context.Context, ops []*operation) { runs <- len(ops) }
	for _, n := range []int{100, 100, 30, 30, 1, 30} {
		group.Post(&operation{marks: notify.MarkRequest{IDs: slices.Repeat([]notify.ID{id}, n)}}, func(error, bool) {})
	}
	group.Flush()
	for i, want := range []int{1, 1, 3, 1} {
		if got := <-runs; got != want {
			t.Fatalf("run %d has %d marks, want %d", i, got, want)
		}
	}
}

func postAndWait(t *testing.T, b *Boxes, user string, ack notify.Ack) {
	t.Helper()
	done := make(chan error)
	b.PostAck(user, "phone", ack, func(err error) { done <- err })
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

func TestAPostedAckLeavesNothingOfAnErasedUser(t *testing.T) {
	onBothServers(t, func(t *testing.T, addr string) {
		b, id := batchBoxes(t, addr, "ann")
		postAndWait(t, b, "ann", notify.Ack{UpTo: id - 1})
		if err := b.Erase(t.Context(), "ann"); err != nil {
			t.Fatal(err)
		}
		postAndWait(t, b, "ann", notify.Ack{UpTo: id})
		postAndWait(t, b, "ann", notify.Ack{UpTo: id, Hidden: true})
		if keys := b.rdb.Keys(t.Context(), "*").Val(); len(keys) > 0 {
			t.Errorf("left: %q", keys)
		}
	})
}

func TestMarksAndReadsOutliveTheLog(t *testing.T) {
	m := miniredis.RunT(t)
	b, id := batchBoxes(t, m.Addr(), "ann")
	log, now := b.keys.Log("ann"), time.UnixMilli(int64(id)).Truncate(time.Hour).Add(time.Hour)
	for i, pause := range []time.Duration{0, time.Second, 59 * time.Minute, time.Minute, time.Second, 3 * time.Hour, 72 * time.Hour} {
		before := now
		now = now.Add(pause)
		m.SetTime(now)
		m.FastForward(pause)
		id = notify.ID(now.UnixMilli())
		b.rdb.Do(t.Context(), "XADD", log, fmt.Sprint(id, "-0"), "f", "{}", "n", i+2, "x", 0)
		b.rdb.HSet(t.Context(), b.keys.State("ann"), "last", int64(id), "seq", i+2)
		if i == 0 || !before.Truncate(time.Hour).Equal(now.Truncate(time.Hour)) { // as a publish does
			m.SetTTL(log, b.o.LogRetention+time.Hour)
		}
		checkReplies(t, inOneRun(b.changing[b.scripts.mark], b.markOperation("ann", id, int64(notify.MaxID), true)), "0 1 1")
		for _, key := range []string{b.keys.Flags("ann"), b.keys.Reads("ann")} {
			if got, want := m.TTL(key), m.TTL(log)+time.Hour; got != want {
				t.Errorf("after mark %d %s expires in %v, want %v", i, key, got, want)
			}
		}
	}
}

func TestAcksOutliveTheLastOneByTheRetention(t *testing.T) {
	m := miniredis.RunT(t)
	b, id := batchBoxes(t, m.Addr(), "ann")
	now := time.UnixMilli(int64(id))
	for i, pause := range []time.Duration{0, time.Second, ackSlack, 3 * time.Hour, time.Second, 72 * time.Hour} {
		now = now.Add(pause)
		m.SetTime(now)
		m.FastForward(pause)
		postAndWait(t, b, "ann", notify.Ack{UpTo: id - 10 + notify.ID(i)})
		if left := b.rdb.PTTL(t.Context(), b.keys.Acks("ann")).Val(); left < b.o.LogRetention {
			t.Errorf("after ack %d they expire in %v", i, left)
		}
	}
}

func TestAFullRedisTakesEachRecallOfARun(t *testing.T) {
	b, id := batchBoxes(t, redistest.Start(t).Addr, "ann", "bob", "late")
	b.rdb.Set(t.Context(), b.keys.State("bad"), "x", 0)
	b.rdb.ConfigSet(t.Context(), "maxmemory", "1")

	recall := func(user string) *operation {
		return &operation{b: b, userID: user, id: id, deadline: int64(notify.MaxID)}
	}
	late := recall("late")
	late.deadline = 1

	replies := inOneRun(b.changing[b.scripts.recall], recall("bad"), recall("ann"), late, recall("ann"), recall("bob"))
	checkReplies(t, replies, "failed", "1 {", "late ", "0", "1 {")
}

// A broadcast would skip every user of the run.
func TestAForeignKeyDoesNotHideTheErrorsOfOtherUsers(t *testing.T) {
	b, id := batchBoxes(t, redistest.Start(t).Addr, "ann")
	b.rdb.Set(t.Context(), b.keys.State("bad"), "x", 0)
	b.rdb.ConfigSet(t.Context(), "maxmemory", "1")

	update := func(user string) *operation {
		return &operation{b: b, userID: user, id: id, message: "2", deadline: int64(notify.MaxID)}
	}
	ann := update("ann")
	inOneRun(b.changing[b.scripts.update], ann, update("bad"))

	if !redisx.Full(ann.err) {
		t.Errorf("the error is %v", ann.err)
	}
}
