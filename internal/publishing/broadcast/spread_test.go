package broadcast_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/publishing/broadcast"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// sharded is a gateway on a Cluster of three shards.
type sharded struct {
	node
	cluster *redistest.Cluster
	rdb     *redis.ClusterClient
}

func startSharded(t *testing.T) sharded {
	c := redistest.StartCluster(t, 3, false)

	return sharded{start(t, "REDIS_URL="+c.URL()), c, c.Client()}
}

func commonKey(id string) string { return "broadcast:{jobs}:" + id }

func ownKey(id string) string { return "broadcast:{" + id[len(id)-4:] + "}:" + id }

func (s sharded) isCommon(id string) bool {
	return s.rdb.Exists(s.t.Context(), commonKey(id), commonKey(id)+":pages").Val() > 0
}

func (s sharded) awaitSpread(ids ...string) {
	s.t.Helper()
	await.True(s.t, "the broadcasts to leave the common slot", func() bool { return !slices.ContainsFunc(ids, s.isCommon) })
}

// sendElsewhere sends broadcasts until one belongs to another shard than that of the jobs, and returns all ids.
func (s sharded) sendElsewhere(body string) (ids []string) {
	for len(ids) == 0 || s.cluster.Owner(ownKey(ids[len(ids)-1])) == s.cluster.Owner(dueKey) {
		ids = append(ids, s.send(body))
	}

	return ids
}

// moveBack waits until broadcasts have spread, and returns them to the common slot, as a single server has stored them.
// They are not planned to move, so they stay there until another node starts and scans.
func (s sharded) moveBack(ids ...string) {
	s.t.Helper()
	ctx := s.t.Context()

	s.awaitSpread(ids...)

	for _, id := range ids {
		for _, suffix := range []string{"", ":pages"} {
			dump, err := s.rdb.Dump(ctx, ownKey(id)+suffix).Result()
			if errors.Is(err, redis.Nil) {
				continue // a topic without members leaves no pages
			}

			err = errors.Join(err, s.rdb.Restore(ctx, commonKey(id)+suffix, time.Hour, dump).Err(), s.rdb.Del(ctx, ownKey(id)+suffix).Err())
			if err != nil {
				s.t.Fatal(err)
			}
		}
	}
}

func TestFinishedBroadcastsSpreadOverTheShards_Race(t *testing.T) {
	t.Parallel()
	s := startSharded(t)
	s.members("add", "t", "ana", "bo")

	var ids []string
	for i := range 60 {
		ids = append(ids, s.send(fmt.Sprintf(`{"topics":["t"],"message":%d}`, i)))
	}
	waiting := s.send(`{"topics":["t"],"delay":"1h","message":"later"}`)
	announcement := s.send(`{"everyone":true,"message":"all"}`)
	s.awaitSpread(ids...)

	for _, primary := range s.cluster.Primaries {
		if keys := primary.Client().Keys(t.Context(), "broadcast:*:pages").Val(); len(keys) < 3 {
			t.Errorf("a shard has the pages %q of 60 broadcasts", keys)
		}
	}
	for _, key := range []string{ownKey(ids[0]), ownKey(ids[0]) + ":pages"} {
		if life := s.rdb.TTL(t.Context(), key).Val(); life < 7*24*time.Hour {
			t.Errorf("%s lasts for %v", key, life)
		}
	}

	var page struct{ Broadcasts []broadcast.Status }
	s.ok("GET", "/broadcasts?state=all", "").Decode(t, &page)

	var listed []string
	for _, b := range slices.Backward(page.Broadcasts) {
		listed = append(listed, b.ID)
	}
	if want := append(ids, waiting, announcement); !slices.Equal(listed, want) {
		t.Errorf("the list has %q, want %q", listed, want)
	}
}

func TestASpreadBroadcastCanBeRetriedEditedAndRecalled(t *testing.T) {
	t.Parallel()
	s := startSharded(t)
	users := names("u", 2100) // three pages
	for some := range slices.Chunk(users, 1000) {
		s.members("add", "t", some...)
	}
	sample := []string{users[0], users[999], users[1000], users[2099]}

	const body = `{"topics":["t"],"about":"issue:1","ref":"comment:1","message":"first"}`
	id := s.send(body, "Idempotency-Key: k")
	s.reach(id, broadcast.Done)
	s.awaitSpread(id)

	if got := s.status(id); got.State != broadcast.Done || got.Delivered != 2100 || got.About != "issue:1" {
		t.Errorf("the status is %+v", got)
	}
	if again := s.send(body, "Idempotency-Key: k"); again != id {
		t.Errorf("the retry got %s, want %s", again, id)
	}

	s.ok("PATCH", "/broadcasts/"+id, `{"message":"second"}`)
	s.awaitSpread(id)
	for _, user := range sample {
		s.has(user, `"second"`)
	}

	s.ok("DELETE", "/notifications?about=issue:1&ref=comment:1", "")
	s.awaitSpread(id)
	for _, user := range sample {
		s.has(user)
	}

	if got := s.status(id); got.State != broadcast.Recalled {
		t.Errorf("the status is %+v", got)
	}
	if a := s.Backend("PATCH", "/broadcasts/"+id, `{"message":"third"}`); a.Status != 404 {
		t.Errorf("an edit after the recall got %d %s", a.Status, a.Body)
	}
}

func TestErasureAndLeavingReachASpreadBroadcast(t *testing.T) {
	t.Parallel()
	s := startSharded(t)
	s.members("add", "t", "ana", "bo", "cy")
	id := s.send(`{"topics":["t"],"message":1}`)
	s.awaitSpread(id)

	s.ok("DELETE", "/users/ana", "")
	if pages := s.rdb.ZRange(t.Context(), ownKey(id)+":pages", 0, -1).Val(); !slices.Equal(pages, []string{"bo", "cy"}) {
		t.Errorf("the pages are %q", pages)
	}

	s.ok("POST", "/topics/t/members", `{"remove":["bo"],"recall":true}`)
	s.has("bo")
	s.has("cy", `1`)
}

func TestAStartingNodeSpreadsTheBroadcastsOfASingleServer(t *testing.T) {
	t.Parallel()
	s := startSharded(t)
	s.members("add", "t", "ana")
	id := s.send(`{"topics":["t"],"message":1}`)
	s.moveBack(id)

	start(t, "REDIS_URL="+s.cluster.URL())
	s.awaitSpread(id)

	s.ok("DELETE", "/broadcasts/"+id, "")
	s.reach(id, broadcast.Recalled)
	s.has("ana")
}

func TestAFullCommonShardStillSpreadsAndRecalls(t *testing.T) {
	t.Parallel()
	s := startSharded(t)
	s.members("add", "t", "ana")
	ids := s.sendElsewhere(`{"topics":["t"],"message":1}`)
	id := ids[len(ids)-1]
	s.moveBack(ids...)

	s.cluster.Owner(dueKey).Client().ConfigSet(t.Context(), "maxmemory", "1")
	start(t, "REDIS_URL="+s.cluster.URL())
	s.awaitSpread(id)

	s.ok("DELETE", "/broadcasts/"+id, "")
	s.reach(id, broadcast.Recalled)
	if left := s.inbox("ana"); len(left) != len(ids)-1 {
		t.Errorf("%d of %d copies are left", len(left), len(ids))
	}
}

func TestAShardThatIsDownKeepsItsBroadcastsAndHidesNoJob(t *testing.T) {
	t.Parallel()
	s := startSharded(t)

	byShard := map[*redistest.Server][]string{}
	for len(byShard) < 3 {
		id := s.send(`{"topics":["t"],"message":1}`)
		s.reach(id, broadcast.Done)

		owner := s.cluster.Owner(ownKey(id))
		byShard[owner] = append(byShard[owner], id)
	}
	waiting := s.send(`{"topics":["t"],"delay":"1h","message":2}`)

	var due []redis.Z
	for _, ids := range byShard {
		s.moveBack(ids...)

		for _, id := range ids {
			due = append(due, redis.Z{Member: id})
		}
	}

	needed := []*redistest.Server{s.cluster.Owner(dueKey), s.cluster.Owner("herald:nodes"), s.cluster.Owner("herald:about")}
	i := slices.IndexFunc(s.cluster.Primaries, func(p *redistest.Server) bool { return !slices.Contains(needed, p) })
	if i < 0 {
		t.Fatal("every shard has a key of the nodes or the jobs")
	}

	down := s.cluster.Primaries[i]
	down.Kill()
	s.rdb.ZAdd(t.Context(), "broadcast:{jobs}:leaving", due...)

	for owner, ids := range byShard {
		if owner != down {
			s.awaitSpread(ids...)
		}
	}
	for _, id := range byShard[down] {
		s.reach(id, broadcast.Done)
	}

	if a := s.ok("GET", "/broadcasts", ""); !strings.Contains(a.Body, waiting) {
		t.Errorf("the list is %s", a.Body)
	}
}

func TestASpreadBroadcastIsFoundWhileItsSlotMoves(t *testing.T) {
	t.Parallel()
	s := startSharded(t)
	s.members("add", "t", "ana", "bo")
	id := s.send(`{"topics":["t"],"message":1}`)
	s.awaitSpread(id)

	next := (slices.Index(s.cluster.Primaries, s.cluster.Owner(ownKey(id))) + 1) % 3
	s.cluster.MoveSlot(t, ownKey(id), s.cluster.Primaries[next], func() {
		if got := s.status(id); got.State != broadcast.Done {
			t.Errorf("the status is %+v", got)
		}
	})

	s.ok("DELETE", "/broadcasts/"+id, "")
	s.reach(id, broadcast.Recalled)
	s.has("bo")
}
