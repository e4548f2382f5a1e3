package live_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/redistest"
)

func TestOpenPagesGetTheEndOfATTL(t *testing.T) {
	onEachRedis(t, func(t *testing.T, g *apptest.Gateway) {
		call(t, g, "POST", "/live/access", `{"about":"heard","allow":["ana"]}`)
		call(t, g, "POST", "/live/access", `{"about":"read","allow":["bo"]}`)

		// One node learns of the ttl from the update, and of the other resource's from its first read.
		ana, bo := open(t, g, "ana"), open(t, g, "bo")
		ana.watch("heard")
		seq := call(t, g, "POST", "/live", `{"about":"heard","message":1,"ttl":1}`).Seq
		call(t, g, "POST", "/live", `{"about":"read","message":1,"ttl":2}`)
		first := bo.watch("read")

		if got := ana.next("live"); got.Seq != seq || got.Prev != 0 || strings.Contains(got.text, "missed") {
			t.Fatalf("the update: %s", got.text)
		}
		if got := ana.next("live"); got.Seq != 0 || got.Message != nil {
			t.Errorf("at its end: %s", got.text)
		}
		if first.Seq != 0 && bo.next("live").Seq != 0 { // it may have ended already on a busy machine
			t.Error("the other page keeps its update")
		}
	})
}

func TestOnlyAWatchKeepsAnUpdateWithoutATTL(t *testing.T) {
	t.Parallel()

	server, clock := redistest.StartWithClock(t)
	rdb := server.Client()
	g := apptest.Start(t, "REDIS_URL="+server.URL())

	for about, more := range map[string]string{"watched": "", "fetched": "", "denied": "", "explicit": `,"ttl":"1h"`} {
		call(t, g, "POST", "/live", fmt.Sprintf(`{"about":%q,"message":{"a":1},"version":7%s}`, about, more))

		if about != "denied" {
			call(t, g, "POST", "/live/access", fmt.Sprintf(`{"about":%q,"allow":["ana"],"ttl":"1d"}`, about))
		}
	}

	clock.Set(40 * time.Minute)

	ana := open(t, g, "ana")
	for _, about := range []string{"watched", "denied", "explicit"} {
		ana.watch(about)
	}
	call(t, g, "GET", "/live?about=fetched", "")

	for about, want := range map[string]bool{"watched": true, "fetched": false, "denied": false, "explicit": false} {
		if left := rdb.TTL(t.Context(), "live:{/"+about+"}:update").Val(); (left > 55*time.Minute) != want {
			t.Errorf("%s has %v left", about, left)
		}
	}

	if got := call(t, g, "GET", "/live?about=watched", ""); string(got.Message) != `{"a":1}` {
		t.Errorf("the extended update is %+v", got)
	}

	header := strings.Fields(rdb.Get(t.Context(), "live:{/watched}:update").Val())
	if end := fmt.Sprint("0", time.Now().Add(95*time.Minute).Unix()); header[2] != "7" || header[3] < end {
		t.Errorf("its header is %v, and must count its bytes until %s", header, end)
	}
}

func TestFirstUpdateAfterALostSubscriptionSaysSo(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	rdb := server.Client()
	g := apptest.Start(t, "REDIS_URL="+server.URL())

	call(t, g, "POST", "/live/access", `{"about":"a","allow":["ana"]}`)
	ana := open(t, g, "ana")
	ana.watch("a")

	rdb.Set(t.Context(), "live:{/a}:update", "17 0  04000000000 200 1", time.Hour) // without an announcement
	rdb.ClientKillByFilter(t.Context(), "TYPE", "pubsub")

	if got := ana.next("live"); got.Seq != 17 || !strings.Contains(got.text, `"missed":true`) {
		t.Errorf("the page got %s", got.text)
	}
}
