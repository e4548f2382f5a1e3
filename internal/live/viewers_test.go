package live_test

import (
	"bufio"
	"flag"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func viewersOf(t *testing.T, g *apptest.Gateway, about string) string {
	return strings.Join(call(t, g, "GET", "/live?about="+about, "").Viewers.Users, ",")
}

func (p *page) awaitViewers(want ...string) {
	p.t.Helper()

	for !slices.Equal(p.next("viewers").Users, want) {
	}
}

// awaitLongLeases returns when each of a resource's viewers has a lease of over half an hour.
func awaitLongLeases(t *testing.T, rdb redis.UniversalClient, about string, viewers int64) {
	t.Helper()

	await.True(t, "long leases", func() bool {
		later := fmt.Sprint(time.Now().Add(30 * time.Minute).UnixMilli())
		return rdb.ZCount(t.Context(), "live:{/"+about+"}:leases", later, "+inf").Val() == viewers
	})
}

func TestGrantWithoutViewersKeepsTheFlagAndFalseEndsIt(t *testing.T) {
	onEachRedis(t, func(t *testing.T, g *apptest.Gateway) {
		call(t, g, "POST", "/live/access", `{"about":"board","allow":["ana","bo"],"viewers":true}`)
		ana, bo := open(t, g, "ana"), open(t, g, "bo")
		ana.watch("board")
		ana.awaitViewers("ana")

		call(t, g, "POST", "/live/access", `{"about":"board","allow":["ana","cy"]}`)
		if got := open(t, g, "cy").watch("board"); !strings.Contains(got.text, `"viewers":false`) {
			t.Errorf("a first grant without viewers: %s", got.text)
		}

		bo.watch("board")
		ana.awaitViewers("ana", "bo")

		call(t, g, "POST", "/live/access", `{"about":"board","allow":["ana"],"viewers":false}`)
		if got := viewersOf(t, g, "board"); got != "bo" {
			t.Errorf("the viewers are %q", got)
		}

		ana.awaitViewers()
		bo.awaitViewers("bo")
	})
}

func TestIntegrationViewerStaysUntilTheLastTabOnAnyNodeHasLeft(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	first, second := apptest.Start(t, "REDIS_URL="+server.URL()), apptest.Start(t, "REDIS_URL="+server.URL())
	call(t, first, "POST", "/live/access", `{"about":"board","allow":["ana","bo","cy"],"viewers":true}`)

	leaving := []*page{open(t, first, "ana"), open(t, first, "bo")}
	staying, witness := open(t, second, "ana"), open(t, first, "cy")
	for _, p := range append(leaving, staying, witness) {
		p.watch("board")
	}

	witness.awaitViewers("ana", "bo", "cy")
	awaitLongLeases(t, server.Client(), "board", 3)

	for _, p := range leaving {
		p.send(`{"type":"unwatch","about":"board"}`)
	}
	if got := witness.next("viewers").Users; !slices.Equal(got, []string{"ana", "cy"}) {
		t.Fatalf("after Bo and one of Ana's tabs have left: %v", got)
	}

	awaitLongLeases(t, server.Client(), "board", 2)
}

func TestIntegrationViewersOfAKilledNodeLeaveAlsoWhereNobodyWatches(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	survivor := apptest.Start(t, "REDIS_URL="+server.URL())
	victim := gatewaytest.Start(t, gatewaytest.Settings(server.URL())...)

	ghost, witness := dial(t, victim.URL, "ghost"), open(t, survivor, "ana")
	for _, about := range []string{"shared", "own"} {
		call(t, survivor, "POST", "/live/access", `{"about":"`+about+`","allow":["ana","ghost"],"viewers":true}`)
		ghost.watch(about)
	}

	witness.watch("shared")
	witness.awaitViewers("ana", "ghost")
	awaitLongLeases(t, server.Client(), "shared", 2)
	awaitLongLeases(t, server.Client(), "own", 1)

	victim.Kill()

	if got := witness.next("viewers").Users; !slices.Equal(got, []string{"ana"}) {
		t.Errorf("after the kill: %v", got)
	}
	if got := viewersOf(t, survivor, "own"); got != "" {
		t.Errorf("the other resource still has %q", got)
	}
}

// The client takes every ping and never returns, as a proxy does whose browser has vanished.
func TestOnlyAViewersEventStreamEnds(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t, "HERALD_PING=1s")
	stream := func(userID string, viewers bool) *bufio.Scanner {
		call(t, g, "POST", "/live/access", fmt.Sprintf(`{"about":"board","allow":[%q],"viewers":%t}`, userID, viewers))

		body := strings.NewReader(`{"watch":[{"about":"board"}]}`)
		request, _ := http.NewRequestWithContext(t.Context(), "POST", g.URL+"/events?token="+gatewaytest.UserToken(userID), body)
		request.Header.Set("Content-Type", "application/json")

		response, err := (&http.Client{Timeout: time.Minute}).Do(request)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = response.Body.Close() })

		return bufio.NewScanner(response.Body)
	}

	// pings counts until the stream ends, but only up to five.
	pings := func(lines *bufio.Scanner) (n int) {
		for n < 5 && lines.Scan() {
			n += strings.Count(lines.Text(), ": ping")
		}

		return n
	}

	other, viewer := stream("bo", false), stream("ana", true)
	if got := pings(viewer); got == 5 {
		t.Error("the viewer's stream goes on")
	}
	if got := pings(other); got != 5 {
		t.Errorf("the other stream has ended after %d pings", got)
	}
}

var idleWatches = flag.Int("live.idle", 500, "how many idle watches TestIntegrationIdleViewersCostAlmostNothing has; above 500, it watches for two minutes")

// To measure: go test -v -run IdleViewers ./internal/live -live.idle=50000
func TestIntegrationIdleViewersCostAlmostNothing(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	rdb := server.Client()
	g := apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_LIVE_LIMIT=off", "HERALD_CONNECT_LIMIT=off", "HERALD_PING=5m")

	var p *page
	for i := range *idleWatches {
		userID, about := fmt.Sprint("user", i/50), fmt.Sprint("ticket", i)
		if i%50 == 0 {
			p = open(t, g, userID)
		}

		call(t, g, "POST", "/live/access", fmt.Sprintf(`{"about":%q,"allow":[%q],"viewers":true}`, about, userID))
		call(t, g, "POST", "/live", fmt.Sprintf(`{"about":%q,"message":1}`, about))
		p.watch(about)
	}

	// The node renews its lease every two seconds, which is this test's clock.
	awaitRenewals := func(n int) {
		for range n {
			lease := func() string { return fmt.Sprint(rdb.ZRangeWithScores(t.Context(), "live:nodes", 0, -1).Val()) }
			before := lease()
			await.True(t, "a renewal of the node's lease", func() bool { return lease() != before })
		}
	}

	awaitLongLeases(t, rdb, fmt.Sprint("ticket", *idleWatches-1), 1)
	awaitRenewals(3)

	renewals := 3
	if *idleWatches > 500 {
		renewals = 60
	}

	rdb.ConfigResetStat(t.Context())
	began, cpu := time.Now(), cpuSeconds(t, rdb)
	awaitRenewals(renewals)

	commands := 0
	stats := regexp.MustCompile(`cmdstat_(\S+):calls=(\d+)`).FindAllStringSubmatch(rdb.Info(t.Context(), "commandstats").Val(), -1)
	for _, stat := range stats {
		calls, _ := strconv.Atoi(stat[2])
		if stat[1] != "zrange" { // the test's own, and two of a read's fifteen
			commands += calls
		}
	}

	seconds := time.Since(began).Seconds()
	t.Logf("%d watches: %.1f commands a second, and %.1f%% of a core", *idleWatches, float64(commands)/seconds, 100*(cpuSeconds(t, rdb)-cpu)/seconds)

	if most := seconds * float64(*idleWatches) / 20; float64(commands) > most {
		t.Errorf("%d commands, want at most %.0f: %v", commands, most, stats)
	}
	if got := viewersOf(t, g, "ticket0"); got != "user0" {
		t.Errorf("the first resource has the viewers %q", got)
	}
}

func cpuSeconds(t *testing.T, rdb redis.UniversalClient) (sum float64) {
	for _, match := range regexp.MustCompile(`used_cpu_(?:sys|user):([\d.]+)`).FindAllStringSubmatch(rdb.Info(t.Context(), "cpu").Val(), -1) {
		seconds, _ := strconv.ParseFloat(match[1], 64)
		sum += seconds
	}

	return sum
}
