package broadcast_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/publishing/broadcast"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

const dueKey = "broadcast:{jobs}:due"

// A script of one key runs on the old server of a migrating slot for as long as that has the key.
func TestJobsSurviveASlowMigrationOfTheirSlot_Race(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, 3, false)
	n, from := start(t, "REDIS_URL="+c.URL()), c.Owner(dueKey)
	users := names("u", 25) // one page
	n.members("add", "t", users...)
	earlier := n.send(`{"topics":["t"],"message":"earlier"}`)
	n.reach(earlier, broadcast.Done)
	id := n.send(`{"topics":["t"],"delay":"1h","message":"job"}`)
	n.Stop()

	old, to := from.Client(), c.Primaries[(slices.Index(c.Primaries, from)+1)%3]
	old.ZAdd(t.Context(), dueKey, redis.Z{Score: 1, Member: id})
	c.MoveSlot(t, dueKey, to, sync.OnceFunc(func() {
		n = start(t, "REDIS_URL="+c.URL())
		await.True(t, "a claim", func() bool { return old.ZScore(t.Context(), dueKey, id).Val() != 1 })
		if err := old.ZScore(t.Context(), dueKey, id).Err(); err != nil {
			t.Errorf("the claim has lost the job: %v", err)
		}
		n.Backend("DELETE", "/users/"+users[0], "") // which rewrites the page, and may fail in a later step
	}))
	n.reach(id, broadcast.Done)
	n.ok("DELETE", "/broadcasts/"+earlier, "")
	n.reach(earlier, broadcast.Recalled)
	n.has(users[1], `"job"`)
}

func TestAJobThatIsNoLongerDueIsRevived(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	n, rdb := start(t, "REDIS_URL="+server.URL()), server.Client()
	rdb.Set(t.Context(), "topic:{t}:members", "not a zset", 0)
	first := n.send(`{"topics":["t"],"message":1}`)
	n.reach(first, broadcast.Paused)
	second, later := n.send(`{"topics":["t"],"message":2}`), n.send(`{"topics":["t"],"delay":"1h","message":3}`)
	n.Stop()
	rdb.Del(t.Context(), dueKey, "topic:{t}:members")
	rdb.ZAdd(t.Context(), "topic:{t}:members", redis.Z{Member: "ana"})

	n = start(t, "REDIS_URL="+server.URL())
	n.reach(second, broadcast.Done)
	n.has("ana", `1`, `2`)
	await.True(t, "the scheduled job is due at its time", func() bool {
		return int64(rdb.ZScore(t.Context(), dueKey, later).Val()) == n.status(later).DeliverAt.UnixMilli()
	})
}

func TestScheduledBroadcastsDoNotBlockImmediateOnes(t *testing.T) {
	t.Parallel()
	n := start(t, "HERALD_BROADCAST_BACKLOG=1")
	n.members("add", "t", "ana")
	const later = `{"topics":["t"],"delay":"1h","message":1}`
	n.send(later)
	if a := n.Backend("POST", "/notify", later); a.Status != 429 {
		t.Errorf("beyond the backlog: %d %s", a.Status, a.Body)
	}
	n.reach(n.send(`{"topics":["t"],"message":2}`), broadcast.Done)
	n.send(`{"everyone":true,"message":3}`)
	n.has("ana", `2`, `3`)
}

func TestAJobThatCannotFitWaitsAlone(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t, "--maxmemory", "20mb")
	n := start(t, "REDIS_URL="+server.URL())
	n.members("add", "large", names("u", 400)...)
	n.members("add", "small", names("u", 100)...)
	huge := `"message":"` + strings.Repeat("x", 64_000) + `"}`
	var got struct {
		Broadcast string
		Warnings  []string
	}
	if n.ok("POST", "/notify", `{"topics":["large"],`+huge).Decode(t, &got); len(got.Warnings) != 1 || !strings.Contains(got.Warnings[0], "no room") {
		t.Errorf("the warnings are %q", got.Warnings)
	}
	if s := n.reach(got.Broadcast, broadcast.Paused); s.Delivered != 0 {
		t.Errorf("the status is %+v", s)
	}
	n.reach(n.send(`{"topics":["small"],"message":1}`), broadcast.Done)
	n.ok("DELETE", "/broadcasts/"+got.Broadcast, "")

	edited := n.send(`{"topics":["large"],"message":2}`)
	n.reach(edited, broadcast.Done)
	n.ok("PATCH", "/broadcasts/"+edited, `{`+huge)
	n.reach(edited, broadcast.Paused)
	n.reach(n.send(`{"topics":["small"],"message":3}`), broadcast.Done)
	n.has("u00000", `1`, `2`, `3`)
}

func TestAFinishedJobIsSmall(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	n, rdb := start(t, "REDIS_URL="+server.URL()), server.Client()
	n.members("add", "project:7", names("0f8fad5b-d9cb-469f-a165-7086772", 5)...)
	id := n.send(`{"topics":["project:7"],"kind":"comment","message":"` + strings.Repeat("x", 200) + `"}`)
	n.reach(id, broadcast.Done)
	key := "broadcast:{jobs}:" + id
	if size := rdb.MemoryUsage(t.Context(), key).Val() + rdb.MemoryUsage(t.Context(), key+":pages").Val(); size == 0 || size > 700 {
		t.Errorf("its keys take %d bytes", size)
	}
	if life := rdb.PTTL(t.Context(), key).Val(); life < 7*24*time.Hour {
		t.Errorf("its record lives for %v", life)
	}
}
