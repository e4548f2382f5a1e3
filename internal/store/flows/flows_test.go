package flows

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/notify"
)

func TestAFloodStandsOutFromABusyDay(t *testing.T) {
	const began = int64(22 * 3600_000)

	for seed := range uint64(10) {
		random := rand.New(rand.NewPCG(seed, 0))
		var course Course

		for at := int64(1); at < began-60_000; at += random.Int64N(300_000) {
			course = append(course, Span{at, at, 1 + random.Int64N(10)}).compacted()
		}
		if burst := course.Burst(began); course.IsSurge(burst, began) {
			t.Errorf("seed %d: an ordinary day has the surge %+v", seed, burst)
		}

		for i := range int64(300) {
			course = append(course, Span{began + i*1000, began + i*1000, 20}).compacted()
		}

		burst := course.Burst(began + 400_000)
		if burst != (Span{began, began + 299_000, 6000}) || !course.IsSurge(burst, began+400_000) || len(course) > maxSpans {
			t.Errorf("seed %d: the burst is %+v in %v", seed, burst, course)
		}
	}
}

func TestNodesShareBoundedCountsThroughAnOutage(t *testing.T) {
	server := miniredis.RunT(t)
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
	defer rdb.Close()

	count := func(c *Counter, workspace, channel string, n int, age time.Duration) {
		for range n {
			c.Count(&notify.Draft{Workspace: workspace, Fallback: &notify.Fallback{Via: []string{channel}}}, time.Now().Add(-age).UnixMilli())
		}
	}

	var c *Counter
	for range 2 {
		c = New(rdb, redisx.Keyspace{}, time.Minute)
		count(c, "large", "email", 900, time.Hour)
		count(c, "hooks", "webhook", 1000, 0)
		count(c, "old", "email", 1000, 25*time.Hour)

		for i := range 3 * maxUnsaved {
			count(c, fmt.Sprint(i), "email", 5, time.Hour)
		}

		count(c, "new", "mobile", 2, 0)

		server.SetError("ERR down")
		if _, _, err := c.Save(t.Context()); err == nil || len(c.unsaved) > maxUnsaved {
			t.Fatalf("%d flows in memory, %v", len(c.unsaved), err)
		}

		server.SetError("")
		if _, _, err := c.Save(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	all, now, err := c.Read(t.Context())
	leaders := fmt.Sprint(all.Leaders(now, 1, Kept, 10*time.Minute))
	if leaders != "[{large } {new }]" || all[Flow{Workspace: "large"}].Since(0) != 1800 || len(all) > 96 {
		t.Errorf("%s of %v, %v", leaders, all, err)
	}

	before := server.CommandCount()
	if _, _, err := c.Save(t.Context()); err != nil || server.CommandCount() != before {
		t.Errorf("an idle node uses Redis: %v", err)
	}
}
