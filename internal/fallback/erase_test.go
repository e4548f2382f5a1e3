package fallback

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// forgetTraced returns how many bytes Redis has sent for the first search of an erasure.
func (o *office) forgetTraced(f *Fallback, userID string) int {
	o.Helper()
	o.must(o.rdb.ConfigResetStat(o.Context()).Err())
	past, _, err := o.b.Boxes().Trace(o.Context(), userID)
	o.must(err)
	o.must(f.ForgetTraced(o.Context(), userID, past))
	n, err := strconv.Atoi(regexp.MustCompile(`total_net_output_bytes:(\d+)`).FindStringSubmatch(o.rdb.Info(o.Context(), "stats").Val())[1])
	o.must(err)
	return n
}

// traces returns the keys that have a text in their name or value. Redis must not compress.
func (o *office) traces(text string) (keys []string) {
	for _, key := range o.rdb.Keys(o.Context(), "*").Val() {
		if strings.Contains(key+o.rdb.Dump(o.Context(), key).Val(), text) {
			keys = append(keys, key)
		}
	}
	return keys
}

func TestAnErasureReadsOnlyAroundTheUsersPublishes(t *testing.T) {
	t.Parallel()
	const later = `"fallback":{"after":"1h"}`
	costs := func(others int) (ofAlice, ofNobody int) {
		o := newOffice(t, redistest.StartAlone(t).Client())
		ctx, f, keys := t.Context(), o.node(Deps{}, o.pager), broker.Fallbacks(o.f.keys)
		list, _ := keys.Of(ctx, o.rdb, "alice", time.Hour)
		publish := func(fields string) notify.ID { // and others at a later time
			id := o.publish("alice", "x", fields)
			pass := func(at int64) int64 {
				await.True(t, "the next millisecond", func() bool { return o.rdb.Time(ctx).Val().UnixMilli() > at })
				return at + 1
			}
			at, entries := pass(int64(id)), make([]any, others)
			for i := range entries {
				entries[i] = fmt.Sprint(at, " other 3600a00")
			}
			o.must(o.rdb.RPush(ctx, list, entries...).Err())
			pass(at)
			return id
		}
		recall := func(id notify.ID) { _, err := o.b.Boxes().Recall(ctx, "alice", id); o.must(err) }
		recall(publish(later))
		publish(later)
		o.publish("alice", "kept", later)
		o.publish("alice", "replaced", `"collapseKey":"k",`+later)
		o.publish("alice", "x", `"collapseKey":"k",`+later)
		recall(publish(later))
		for shard := range 16 {
			for i := range others / 100 {
				for _, queue := range []string{"fallback2", delivery.MainPartition.PostponedName()} {
					o.rdb.ZAdd(ctx, fmt.Sprintf("%s:{%d}:due", queue, shard), redis.Z{Member: fmt.Sprint(i, " other ")})
				}
			}
		}
		ofNobody, ofAlice = o.forgetTraced(f, "nobody"), o.forgetTraced(f, "alice")
		if left := strings.Join(o.rdb.LRange(ctx, list, 0, -1).Val(), "\n"); strings.Contains(left, "alice") || strings.Count(left, "other") != 3*others {
			t.Errorf("%d entries of the user are left, and %d of others", strings.Count(left, "alice"), strings.Count(left, "other"))
		}
		return ofAlice, ofNobody
	}
	alice, nobody := costs(1000)
	if aliceThen, nobodyThen := costs(15_000); aliceThen > 2*alice || nobodyThen > 2*nobody {
		t.Errorf("fifteen times the entries: %d bytes instead of %d, and for an unknown user %d instead of %d", aliceThen, alice, nobodyThen, nobody)
	}
}

func TestWorkThatOutlastsAnErasureLeavesNothing(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.StartAlone(t, "--rdbcompression", "no").Client())
	ctx, f, it := t.Context(), o.node(Deps{}, o.pager), delivery.Item{}
	it.UserID, it.Added, it.Text = "alice", time.Now().UnixMilli(), "1r00+pager 0"
	ch := named(f.channels, "pager")
	for name, write := range map[string]func() error{
		"queued":    func() error { return ch.queue.Add(ctx, it) },
		"postponed": func() error { return f.postpone(ctx, ch, it, 0) },
		"timer": func() error {
			return f.addTimer(ctx, digests.Timer{Window: digests.Window{UserID: "alice", Channel: "pager", ID: 1}, Closes: it.Added})
		},
	} {
		o.publish("alice", "x", `"kind":"k"`)
		o.must(o.b.Boxes().Erase(ctx, "alice"))
		if o.must(write()); len(o.traces("alice")) > 0 {
			t.Errorf("%s: the user is in %q", name, o.traces("alice"))
		}
	}
}
