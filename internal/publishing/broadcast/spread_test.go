package broadcast_test

import (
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

// startGathered is startSharded after release 0.13.0's `gateway gather`. No broadcast moves until endHold is called.
func startGathered(t *testing.T) (_ sharded, endHold func()) {
	const hold = "broadcast:{jobs}:gathered"

	c := redistest.StartCluster(t, 3, false)
	rdb := c.Client()
	if err := rdb.Set(t.Context(), hold, 1, 0).Err(); err != nil {
		t.Fatal(err)
	}

	return sharded{start(t, "REDIS_URL="+c.URL()), c, rdb}, func() { rdb.Del(t.Context(), hold) }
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

func TestBroadcastsWaitForTheEndOfAGatheringAndAreThenFound(t *testing.T) {
	t.Parallel()
	s, endHold := startGathered(t)
	s.members("add", "t", "ana")
	id := s.send(`{"topics":["t"],"message":1}`)
	s.reach(id, broadcast.Done)

	jobs := s.cluster.Owner("broadcast:{jobs}:gathered").Client()
	checks := func() string { return commandStat(t, jobs, "exists") }
	for range 2 { // the first round may have begun before the job's end
		before := checks()
		s.ok("PATCH", "/broadcasts/"+id, `{"message":1}`)
		await.True(t, "another round", func() bool { return checks() != before })
	}
	if !s.isCommon(id) || s.rdb.Exists(t.Context(), ownKey(id)).Val() != 0 {
		t.Fatal("the broadcast has moved during the hold")
	}

	s.rdb.Del(t.Context(), "broadcast:{jobs}:leaving") // as if release 0.8.0 had finished it
	endHold()
	s.send(`{"topics":["t"],"message":2}`)
	s.awaitSpread(id)

	s.ok("DELETE", "/broadcasts/"+id, "")
	s.has("ana", `2`)
}

func commandStat(t *testing.T, rdb *redis.Client, command string) string {
	_, rest, _ := strings.Cut(rdb.Info(t.Context(), "commandstats").Val(), "cmdstat_"+command+":")
	calls, _, _ := strings.Cut(rest, ",")

	return calls
}

func TestAFullCommonShardStillSpreadsAndRecalls(t *testing.T) {
	t.Parallel()
	s, endHold := startGathered(t)
	s.members("add", "t", "ana")
	ids := s.sendElsewhere(`{"topics":["t"],"message":1}`)
	id := ids[len(ids)-1]
	s.reach(id, broadcast.Done)

	s.rdb.Del(t.Context(), "broadcast:{jobs}:leaving")
	s.cluster.Owner(dueKey).Client().ConfigSet(t.Context(), "maxmemory", "1")
	endHold()
	s.awaitSpread(id)

	s.ok("DELETE", "/broadcasts/"+id, "")
	s.reach(id, broadcast.Recalled)
	if left := s.inbox("ana"); len(left) != len(ids)-1 {
		t.Errorf("%d of %d copies are left", len(left), len(ids))
	}
}

func TestAShardThatIsDownKeepsItsBroadcastsAndHidesNoJob(t *testing.T) {
	t.Parallel()
	s, endHold := startGathered(t)

	byShard := map[*redistest.Server][]string{}
	for len(byShard) < 3 {
		id := s.send(`{"topics":["t"],"message":1}`)
		s.reach(id, broadcast.Done)

		owner := s.cluster.Owner(ownKey(id))
		byShard[owner] = append(byShard[owner], id)
	}
	waiting := s.send(`{"topics":["t"],"delay":"1h","message":2}`)

	needed := []*redistest.Server{s.cluster.Owner(dueKey), s.cluster.Owner("herald:nodes"), s.cluster.Owner("herald:about")}
	i := slices.IndexFunc(s.cluster.Primaries, func(p *redistest.Server) bool { return !slices.Contains(needed, p) })
	if i < 0 {
		t.Fatal("every shard has a key of the nodes or the jobs")
	}

	down := s.cluster.Primaries[i]
	down.Kill()
	endHold()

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
