package app_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

// tests/channels covers the messages of fallbacks.
func TestPausedNodeHoldsBadgesAndEvents_Race(t *testing.T) {
	t.Parallel()

	var events atomic.Int32
	backend := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { events.Add(1) }))
	t.Cleanup(backend.Close)

	ios, server := mobiletest.NewAPNs(t), redistest.Start(t)
	start := func(sending string) *apptest.Gateway {
		return apptest.Start(t, "HERALD_SENDING="+sending, withApps(t, ios.App()), "REDIS_URL="+server.URL(),
			"HERALD_WEBHOOK_URL="+backend.URL, "HERALD_WEBHOOK_SECRET=whsec_"+strings.Repeat("abcd", 8),
			"HERALD_WEBHOOK_EVENTS=notification.read,user.online")
	}

	g := start("on")
	token := ios.Token("ana")
	addDevice(t, g, "ana", token, "")

	var published struct{ ID int64 }
	succeed(t, g, "POST", "/notify", `{"userId":"ana","message":"new",`+toPhones+`}`).Decode(t, &published)
	awaitPush(t, ios.Service, token, 1)
	visitor{t, g, "ana"}.reads("", "mobile=sent")
	g.Stop()

	g = start("paused")
	page := g.Open("bo", "ws", "")
	succeed(t, g, "POST", "/notify", `{"userId":"bo","message":"live"}`)
	await.True(t, "the frame", func() bool { return len(page.Frames("notification")) == 1 })

	succeed(t, g, "POST", "/users/ana/inbox/read", fmt.Sprintf(`{"upTo":%d}`, published.ID))
	awaitOverdue(t, server.Client(), "badges1:*:due", 1)
	awaitOverdue(t, server.Client(), "outbox:webhook:*:due", 2)
	if len(ios.To(token)) != 1 || events.Load() != 0 {
		t.Fatalf("%d badges and %d events were sent during the pause", len(ios.To(token))-1, events.Load())
	}

	start("on")
	await.True(t, "both events", func() bool { return events.Load() == 2 })
	if p := awaitPush(t, ios.Service, token, 2); !p.BadgeOnly || p.Badge != 0 {
		t.Errorf("got %s, want a badge of 0", p.Body)
	}
}

// awaitOverdue waits until a queue has that many entries that no node has claimed for a second.
func awaitOverdue(t *testing.T, rdb redis.Cmdable, pattern string, want int64) {
	t.Helper()
	await.True(t, "overdue entries in "+pattern, func() bool {
		before := fmt.Sprint(time.Now().Add(-time.Second).UnixMilli())

		var n int64
		for _, key := range rdb.Keys(t.Context(), pattern).Val() {
			n += rdb.ZCount(t.Context(), key, "-inf", before).Val()
		}
		return n == want
	})
}
