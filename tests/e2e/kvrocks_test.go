package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// onKvrocks starts a test of what docs/kvrocks.md promises.
func onKvrocks(t *testing.T) {
	t.Helper()
	if !redistest.Kvrocks() {
		t.Skip("runs with `make kvrocks`")
	}
	t.Parallel()
}

// storedPage returns a user's newest 100 notifications, newest first.
func storedPage(t *testing.T, g *gatewaytest.Gateway, user string) (page inboxPage) {
	t.Helper()
	var a gatewaytest.Answer
	await.True(t, "the inbox of "+user, func() bool {
		a = g.Backend("GET", "/users/"+user+"/inbox?before=&limit=100", "")
		return a.Status == 200
	})
	a.Decode(t, &page)
	return page
}

// Kvrocks is killed while it runs long scripts. After the retries each user has each notification, in
// order. Only a request that a kill has interrupted may be there twice.
func TestIntegrationKvrocksKillsLoseNoPublish(t *testing.T) {
	onKvrocks(t)
	const publishers, usersEach, kills, mostRounds = 3, 200, 6, 90
	r := redistest.Start(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), patientWithRedis)...)
	user := func(publisher, i int) string { return fmt.Sprintf("u%d-%d", publisher, i) }

	var accepted atomic.Int64
	var retried [publishers][mostRounds]bool
	var enough atomic.Bool
	var rounds [publishers]int
	var running sync.WaitGroup
	defer running.Wait()
	defer enough.Store(true)
	for p := range publishers {
		users := make([]string, usersEach)
		for i := range users {
			users[i] = user(p, i)
		}
		list, _ := json.Marshal(users)
		running.Go(func() {
			for ; !enough.Load() && rounds[p] < mostRounds; rounds[p]++ {
				body, key := fmt.Sprintf(`{"userIds":%s,"message":%d}`, list, rounds[p]), fmt.Sprintf("Idempotency-Key: %d-%d", p, rounds[p])
				if !await.Within(2*time.Minute, func() bool {
					a, err := g.Try("POST", "/notify", body, gatewaytest.BearerKey, "Content-Type: application/json", key)
					if err != nil || a.Status != 200 {
						retried[p][rounds[p]] = true
						return false
					}
					return true
				}) {
					t.Errorf("%s was never accepted", key)
					return
				}
				accepted.Add(1)
			}
		})
	}
	for range kills {
		goal := min(accepted.Load()+publishers, publishers*mostRounds)
		await.True(t, "further publishes", func() bool { return accepted.Load() >= goal })
		r.Restart()
	}
	enough.Store(true)
	running.Wait()
	twice, miscounted := 0, 0
	for p, want := range rounds {
		for i := range usersEach {
			page, next := storedPage(t, g, user(p, i)), 0
			for _, m := range slices.Backward(page.Items) {
				switch n, _ := strconv.Atoi(string(m.Message)); {
				case n == next:
					next++
				case n == next-1 && retried[p][n]:
					twice++
				default:
					t.Fatalf("%s has message %d where %d belongs", user(p, i), n, next)
				}
			}
			if next != want {
				t.Fatalf("%s has %d of %d notifications", user(p, i), next, want)
			}
			if page.Unread != int64(len(page.Items)) {
				miscounted++
			}
		}
	}
	if t.Logf("%d kills: %d notifications stored twice, %d unread counts off", kills, twice, miscounted); miscounted > kills {
		t.Error("a kill may disturb the count of one user only")
	}
}

// A crash between the two writes of an append leaves an entry that the user's state does not know.
func TestIntegrationKvrocksHalfAnAppendHidesNothing(t *testing.T) {
	onKvrocks(t)
	r := redistest.Start(t)
	g, rdb := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), "HERALD_REDIS_TIMEOUT=10s")...), r.Client()
	const state = "user:{ana}:state"
	first := g.Publish("ana", "1").ID
	before := rdb.HGetAll(t.Context(), state).Val()
	torn := g.Publish("ana", "2").ID
	if err := rdb.HSet(t.Context(), state, before).Err(); err != nil {
		t.Fatal(err)
	}
	await.True(t, "a later millisecond, as after a restart", func() bool { return rdb.Time(t.Context()).Val().UnixMilli() > torn })
	retry := g.Publish("ana", "2").ID
	events := subscribe(t, g, "/events?since="+itoa(first), bearer("ana"))
	events.expect(t, "hello")
	for _, want := range []int64{torn, retry, g.Publish("ana", "3").ID} {
		if want == retry { // it does not follow the entry before it
			events.expect(t, "gap")
		}
		if m, _ := events.expect(t, "notification"); m.ID != want {
			t.Fatalf("received %+v, want %d", m, want)
		}
	}
	if page := storedPage(t, g, "ana"); len(page.Items) != 4 || page.Unread != 3 {
		t.Errorf("%+v, want four notifications, of which three are counted", page)
	}
}

func TestIntegrationKvrocksKeepsAYear(t *testing.T) {
	onKvrocks(t)
	const day = 24 * time.Hour
	r, clock := redistest.StartWithClock(t)
	after := func(d time.Duration) *gatewaytest.Gateway {
		r.Kill()
		clock.Set(d)
		r.Restart()
		return gatewaytest.Start(t, gatewaytest.Settings(r.URL(), "HERALD_REDIS_TIMEOUT=10s", "HERALD_LOG_RETENTION=8784h")...)
	}
	after(0).Publish("ana", "1")
	g := after(365 * day)
	second := g.Publish("ana", "2").ID
	if page := storedPage(t, g, "ana"); len(page.Items) != 2 || page.Unread != 2 {
		t.Errorf("after 365 days: %+v", page)
	}
	if page := storedPage(t, after(367*day), "ana"); len(page.Items) != 1 || page.Items[0].ID != second || page.Unread != 1 {
		t.Errorf("after 367 days: %+v", page)
	}
}

func TestIntegrationKvrocksDoctor(t *testing.T) {
	onKvrocks(t)
	for name, c := range map[string]struct {
		args     []string
		database string
		want     map[string]string
	}{
		"as shipped": {nil, "", map[string]string{
			"version": "ok", "memory": "ok", "persistence": "warn", "scripts": "warn", "commands": "ok", "subscription": "ok", "INFO": "", "database": "",
		}},
		"synced":      {[]string{"--rocksdb.write_options.sync", "yes"}, "", map[string]string{"persistence": "ok"}},
		"no log":      {[]string{"--rocksdb.write_options.disable_wal", "yes"}, "", map[string]string{"persistence": "fail"}},
		"strict keys": {[]string{"--lua-strict-key-accessing", "yes"}, "", map[string]string{"scripts": "fail"}},
		"a database":  {nil, "/1", map[string]string{"database": "fail"}},
	} {
		t.Run(name, func(t *testing.T) {
			_, out, _ := doctor(t, []string{"--json"}, "REDIS_URL="+redistest.Start(t, c.args...).URL()+c.database)
			var d diagnosis
			if err := json.Unmarshal([]byte(out), &d); err != nil || !strings.Contains(out, "Kvrocks ") {
				t.Fatalf("%v: %s", err, out)
			}
			for check, want := range c.want {
				if got := d.level(check); got != want {
					t.Errorf("%s is %q, want %q:\n%s", check, got, want, out)
				}
			}
		})
	}
}

func TestIntegrationKvrocksBringsNoRecalledNotificationBack(t *testing.T) {
	onKvrocks(t)

	r, clock := redistest.StartWithClock(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), "HERALD_REDIS_TIMEOUT=10s")...)

	recalled := g.Publish("ana", `"recalled"`).ID
	responds(t, g.Backend("DELETE", "/users/ana/notifications/"+itoa(recalled), ""), 200, "")

	r.Kill()
	clock.Set(48 * time.Hour)
	r.Restart()

	g = gatewaytest.Start(t, gatewaytest.Settings(r.URL(), "HERALD_REDIS_TIMEOUT=10s")...)
	g.Publish("ana", `"next"`)

	if stored := r.Client().XRange(t.Context(), "user:{ana}:log", "-", "+").Val(); len(stored) != 1 {
		t.Errorf("the log has %v", stored)
	}
	if inbox := g.Backend("GET", "/users/ana/inbox", "").Body; strings.Contains(inbox, "recalled") {
		t.Errorf("the inbox has %s", inbox)
	}
}
