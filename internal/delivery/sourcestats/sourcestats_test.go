package sourcestats

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

func TestFloodIsToldApartFromABusyDay(t *testing.T) {
	const began = int64(22 * 3600_000)

	for seed := range uint64(10) {
		random := rand.New(rand.NewPCG(seed, 0))
		var course History

		for at := int64(1); at < began-60_000; at += random.Int64N(300_000) {
			course = append(course, Span{at, at, 1 + random.Int64N(10)}).compacted()
		}
		if burst := course.Burst(began); course.IsSpike(burst, began) {
			t.Errorf("seed %d: an ordinary day has the surge %+v", seed, burst)
		}

		for i := range int64(300) {
			course = append(course, Span{began + i*1000, began + i*1000, 20}).compacted()
		}

		burst := course.Burst(began + 400_000)
		if burst != (Span{began, began + 299_000, 6000}) || !course.IsSpike(burst, began+400_000) || len(course) > maxSpans {
			t.Errorf("seed %d: the burst is %+v in %v", seed, burst, course)
		}
	}
}

func TestDiscardProposesTheLatestSharpRise(t *testing.T) {
	// A phase has so many publishes, evenly over its duration, each to so many recipients.
	type phase struct {
		lasts           time.Duration
		publishes, each int64
	}

	steady := phase{2 * time.Hour, 1200, 1}
	flood := phase{2 * time.Minute, 1200, 1}

	for name, c := range map[string]struct {
		phases []phase
		rise   int // the phase with which the proposal begins
	}{
		"steady, then a flood":          {[]phase{steady, flood}, 1},
		"steady all day, then a flood":  {[]phase{{9 * time.Hour, 5400, 1}, flood}, 1},
		"comments to ten, then a flood": {[]phase{{2 * time.Hour, 120, 10}, flood}, 1},
		"steady again after the flood":  {[]phase{steady, flood, {20 * time.Minute, 200, 1}}, 1},
		"two floods":                    {[]phase{{2 * time.Minute, 2000, 1}, steady, flood}, 2},
		"a flood alone":                 {[]phase{flood}, 0},
		"a loop of batches":             {[]phase{{2 * time.Hour, 12, 500}}, 0},
		"a flood that slows down":       {[]phase{flood, {30 * time.Minute, 3000, 1}}, 0},
		"a flood in two waves":          {[]phase{{11 * time.Second, 1, 100}, {time.Second, 6, 100}}, 0},
		"a small wave first":            {[]phase{{30 * time.Second, 1, 40}, {time.Second, 6, 100}}, 0},
		"three waves":                   {[]phase{{time.Minute, 1, 100}, {20 * time.Second, 1, 500}, {time.Second, 1, 5000}}, 0},
		"steady, then two waves":        {[]phase{steady, {11 * time.Second, 1, 100}, {time.Second, 6, 100}}, 1},
		"steady, then a wave, a flood":  {[]phase{steady, {time.Minute, 1, 200}, {time.Second, 6, 1000}}, 1},
		"a comment, then a flood":       {[]phase{{3 * time.Minute, 1, 2}, {time.Second, 6, 100}}, 1},
		"a newsletter, later a flood":   {[]phase{{time.Hour, 1, 100}, {time.Second, 6, 100}}, 1},
		"a flood that doubles":          {[]phase{{30 * time.Minute, 3000, 1}, {10 * time.Minute, 2000, 1}}, 0},
	} {
		var course History
		var starts []int64
		now := Kept.Milliseconds()

		for _, p := range c.phases {
			starts = append(starts, now)

			for range p.publishes {
				course = append(course, Span{now, now, p.each}).compacted()
				now += p.lasts.Milliseconds() / p.publishes
			}
		}

		rise := course.LatestRise(course.Burst(now), now)
		if late := time.Duration(rise.From-starts[c.rise]) * time.Millisecond; late.Abs() > 10*time.Second {
			t.Errorf("%s: the proposal begins %v after the rise", name, late)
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
		count(c, "hooks", "webhook", 10, 0)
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
	others := Source{Workspace: OtherWorkspaces}
	if sum := all[others].Since(0); sum < 2*3*maxUnsaved*5*9/10 || sum > 2*3*maxUnsaved*5 {
		t.Errorf("the small sources add up to %d of %d", sum, 2*3*maxUnsaved*5)
	}

	delete(all, others)

	leaders := fmt.Sprint(all.Largest(now, 1, Kept, 10*time.Minute))
	if leaders != "[{large } {hooks }]" || all[Source{Workspace: "large"}].Since(0) != 1800 || all[Source{Workspace: "new"}].Since(0) != 4 || len(all) > 96 {
		t.Errorf("%s of %v, %v", leaders, all, err)
	}

	before := server.CommandCount()
	if _, _, err := c.Save(t.Context()); err != nil || server.CommandCount() != before {
		t.Errorf("an idle node uses Redis: %v", err)
	}
}
