package app_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"golang.org/x/sync/errgroup"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

// toPhones is the fallback of a notification that is pushed whatever a socket does.
const toPhones = `"fallback":{"after":1,"unless":"read","via":["mobile"]}`

func TestTheBadgeFollowsTheInbox_Race(t *testing.T) {
	t.Parallel()
	ios, redis := mobiletest.NewAPNs(t), redistest.Start(t)
	g, bare := apptest.Start(t, withApps(t, ios.App()), "REDIS_URL="+redis.URL()), apptest.Start(t, "REDIS_URL="+redis.URL())

	// Each user has an older notification and a pushed one. $ is the user, and # the older one's id.
	names := strings.NewReplacer()
	var user string
	backend := func(method, path, body string) func() {
		return func() { succeed(t, bare, method, names.Replace(path), names.Replace(body)) }
	}
	own := func(path, body string) func() {
		return func() {
			if a := bare.Do("POST", path, names.Replace(body), "Authorization: Bearer "+gatewaytest.UserToken(user)); a.Status != http.StatusOK {
				t.Errorf("%s: %d %s", user, a.Status, a.Body)
			}
		}
	}
	frame := func(text string) func() {
		return func() {
			conn, _, err := websocket.Dial(t.Context(), bare.URL+"/ws?token="+gatewaytest.UserToken(user), nil)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.CloseNow()
			err = conn.Write(t.Context(), websocket.MessageText, []byte(names.Replace(text)))
			for got := []byte(nil); err == nil && !strings.Contains(string(got), `"unread":1`); {
				_, got, err = conn.Read(t.Context())
			}
			if err != nil {
				t.Error(err)
			}
		}
	}
	const direct = `"userId":"$"`
	ways := []struct {
		user, older string
		lower       func()
	}{
		{"read", direct, own("/inbox/read", `{"upTo":#}`)},
		{"mark", direct, own("/inbox/state", `{"ids":[#],"read":true}`)},
		{"archive", direct, own("/inbox/state", `{"ids":[#],"archived":true}`)},
		{"action", direct, own("/inbox/action", `{"id":#,"action":"ok"}`)},
		{"socket-read", direct, frame(`{"type":"read","upTo":#}`)},
		{"socket-mark", direct, frame(`{"type":"state","id":#,"read":true}`)},
		{"backend", direct, backend("POST", "/users/$/inbox/read", `{"upTo":#}`)},
		{"recall", direct, backend("DELETE", "/users/$/notifications/#", "")},
		{"event", direct + `,"group":{"key":"g"}`, backend("DELETE", "/users/$/notifications/#?only=event", "")},
		{"workspace", direct + `,"workspace":"w"`, backend("DELETE", "/users/$/inbox?workspace=w", "")},
		{"quiet", direct, func() {
			backend("PUT", "/users/$/preferences", `{"quietHours":{"from":"00:00","to":"24:00"}}`)()
			own("/inbox/read", `{"upTo":#}`)()
		}},
		{"refused", direct, func() { ios.Foreign(ios.Token(user)); own("/inbox/read", `{"upTo":#}`)() }},
		{"topic", `"topics":["t"]`, backend("DELETE", "/broadcasts/#", "")},
	}
	succeed(t, g, "POST", "/topics/t/members", `{"add":["topic"]}`)
	older := map[string]string{}
	for _, way := range ways {
		addDevice(t, g, way.user, ios.Token(way.user), "")
		var r struct {
			ID        json.Number
			Broadcast string
		}
		succeed(t, g, "POST", "/notify", `{`+strings.ReplaceAll(way.older, "$", way.user)+`,"message":{"actions":[{"id":"ok","label":"OK"}]}}`).Decode(t, &r)
		older[way.user] = r.ID.String() + r.Broadcast
		awaitUnread(t, g, way.user, 1)
		succeed(t, g, "POST", "/notify", `{"userId":"`+way.user+`","message":"new",`+toPhones+`}`)
	}
	for _, way := range ways {
		awaitPush(t, ios.Service, ios.Token(way.user), 1)
	}
	awaitRest(t, redis, len(ways))
	for _, way := range ways {
		user, names = way.user, strings.NewReplacer("$", way.user, "#", older[way.user])
		way.lower()
	}
	await.True(t, "the refusal", func() bool { return strings.Contains(g.Metrics(), `result="bad_token"} 1`) })
	for _, way := range ways {
		if way.user == "refused" {
			continue
		}
		if p := awaitPush(t, ios.Service, ios.Token(way.user), 2); !p.BadgeOnly || p.Badge != 1 {
			t.Errorf("%s: %s", way.user, p.Body)
		}
	}

	if body := succeed(t, g, "GET", "/failures", "").Body; strings.Contains(body, "refused") {
		t.Errorf("a badge is among the failures: %s", body)
	}
	if body := succeed(t, g, "GET", "/users/refused/timeline", "").Body; strings.Contains(body, "DeviceTokenNotForTopic") {
		t.Errorf("a badge is in the timeline: %s", body)
	}
	if want := fmt.Sprintf("herald_fallback_total{outcome=\"mobile_sent\"} %d\n", len(ways)); !strings.Contains(g.Metrics(), want) {
		t.Errorf("the metrics lack %s", want)
	}
	for _, way := range ways {
		succeed(t, bare, "DELETE", "/users/"+way.user, "")
	}
	if keys := redis.Client().Keys(t.Context(), "badges1:*").Val(); len(keys) > 0 {
		t.Errorf("%v outlast the erasures", keys)
	}
}

func awaitUnread(t *testing.T, g *apptest.Gateway, userID string, n int) {
	t.Helper()
	await.True(t, "the count of "+userID, func() bool {
		var counts struct{ Unread int }
		succeed(t, g, "GET", "/users/"+userID+"/inbox/counts", "").Decode(t, &counts)
		return counts.Unread == n
	})
}

// awaitRest waits until that many users have had the check that follows a push, which would find any lower count.
// It puts off their periodic checks for the same reason.
func awaitRest(t *testing.T, redis *redistest.Server, users int) {
	t.Helper()
	const putOff = `local n, now = 0, redis.call('TIME')[1] * 1000
		local all = redis.call('ZRANGEBYSCORE', KEYS[1], now + 10000, '+inf', 'WITHSCORES')
		for i = 1, #all, 2 do
			if all[i + 1] % 1 == 0 then
				n = n + 1 + redis.call('ZADD', KEYS[1], now + 3600000, all[i])
			end
		end
		return n`
	rdb := redis.Client()
	await.True(t, "the first checks", func() bool {
		resting := 0
		for _, key := range rdb.Keys(t.Context(), "badges1:*").Val() {
			n, _ := rdb.Eval(t.Context(), putOff, []string{key}).Int()
			resting += n
		}
		return resting == users
	})
}

// Nothing visits the inbox of an offline user when an announcement is recalled.
func TestTheBadgeFallsWithARecalledAnnouncement(t *testing.T) {
	t.Parallel()
	ios, redis := mobiletest.NewAPNs(t), redistest.Start(t)
	g := apptest.Start(t, withApps(t, ios.App()), "REDIS_URL="+redis.URL())
	addDevice(t, g, "ana", ios.Token("ana"), "")
	var r struct{ Broadcast string }
	succeed(t, g, "POST", "/notify", `{"everyone":true,"ttl":"1h","message":"old"}`).Decode(t, &r)
	g.Do("GET", "/inbox", "", "Authorization: Bearer "+gatewaytest.UserToken("ana"))
	succeed(t, g, "POST", "/notify", `{"userId":"ana","message":"new",`+toPhones+`}`)
	first := awaitPush(t, ios.Service, ios.Token("ana"), 1)
	awaitRest(t, redis, 1)
	succeed(t, g, "DELETE", "/broadcasts/"+r.Broadcast, "")
	if p := awaitPush(t, ios.Service, ios.Token("ana"), 2); first.Badge != 2 || !p.BadgeOnly || p.Badge != 1 {
		t.Errorf("%s after %s", p.Body, first.Body)
	}
}

func TestARecallChecksOnlyTheBadgesThatCountTheAnnouncement(t *testing.T) {
	t.Parallel()
	ios, redis := mobiletest.NewAPNs(t), redistest.StartAlone(t)
	g := apptest.Start(t, withApps(t, ios.App()), "REDIS_URL="+redis.URL())
	ctx, rdb := t.Context(), redis.Client()

	var r struct{ Broadcast string }
	succeed(t, g, "POST", "/notify", `{"everyone":true,"message":"old"}`).Decode(t, &r)
	awaitUnread(t, g, "ana", 1)
	awaitUnread(t, g, "erased", 1)

	for _, user := range []string{"ana", "erased", "absent"} {
		addDevice(t, g, user, ios.Token(user), "")
		succeed(t, g, "POST", "/notify", `{"userId":"`+user+`","message":"new",`+toPhones+`}`)
	}
	awaitRest(t, redis, 3)

	list := "broadcast:{jobs}:" + r.Broadcast + ":badges1"
	succeed(t, g, "DELETE", "/users/erased", "")
	if users := rdb.ZRange(ctx, list, 0, -1).Val(); !slices.Equal(users, []string{"ana"}) || rdb.PTTL(ctx, list).Val() <= 0 {
		t.Errorf("the announcement lists %q for %v", users, rdb.PTTL(ctx, list).Val())
	}

	nextCheck := func() (at float64) {
		for _, key := range rdb.Keys(ctx, "badges1:*").Val() {
			at += rdb.ZScore(ctx, key, "absent").Val()
		}
		return at
	}
	planned := nextCheck()

	succeed(t, g, "DELETE", "/broadcasts/"+r.Broadcast, "")
	awaitPush(t, ios.Service, ios.Token("ana"), 2)
	await.True(t, "the list to be removed", func() bool { return rdb.Exists(ctx, list).Val() == 0 })

	if planned == 0 || nextCheck() != planned {
		t.Errorf("the check of a user without a copy has moved from %.0f to %.0f", planned, nextCheck())
	}
}

var badgeUsers = flag.Int("badge-users", 0, "run TestABurstOfMarksMakesOnePush_Race with so many users, and send while they read")

func TestABurstOfMarksMakesOnePush_Race(t *testing.T) {
	t.Parallel()
	ios, redis := mobiletest.NewAPNs(t), redistest.Start(t)
	settings := []string{withApps(t, ios.App()), "REDIS_URL=" + redis.URL()}
	sender, bare := apptest.Start(t, settings...), apptest.Start(t, settings[1])
	users := make([]string, max(*badgeUsers, 20))
	for i := range users {
		users[i] = fmt.Sprint("u", i)
		addDevice(t, sender, users[i], ios.Token(users[i]), "")
	}
	ids := map[string][]int64{}
	for _, fallback := range append(make([]string, 9), ","+toPhones) {
		for some := range slices.Chunk(users, 1000) {
			var r struct {
				Results []struct {
					UserID string
					ID     int64
				}
			}
			succeed(t, bare, "POST", "/notify", `{"userIds":["`+strings.Join(some, `","`)+`"],"message":"hello"`+fallback+`}`).Decode(t, &r)
			for _, one := range r.Results {
				ids[one.UserID] = append(ids[one.UserID], one.ID)
			}
		}
	}
	await.True(t, "the messages", func() bool { return ios.Requests() >= len(users) })
	awaitRest(t, redis, len(users))
	if *badgeUsers == 0 { // a stall cannot split a burst then, and another node continues
		sender.Stop()
	}

	began, client := time.Now(), http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 50}}
	defer client.CloseIdleConnections()
	var marks errgroup.Group
	marks.SetLimit(50)
	for _, userID := range users {
		token := gatewaytest.UserToken(userID)
		for _, id := range ids[userID] {
			marks.Go(func() error {
				req, _ := http.NewRequest("POST", bare.URL+"/inbox/state", strings.NewReader(fmt.Sprintf(`{"ids":[%d],"read":true}`, id)))
				req.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
				resp, err := client.Do(req)
				if err != nil {
					return err
				}
				defer resp.Body.Close()
				if body, _ := io.ReadAll(resp.Body); resp.StatusCode != http.StatusOK {
					return fmt.Errorf("%d %s", resp.StatusCode, body)
				}
				return nil
			})
		}
	}
	if err := marks.Wait(); err != nil {
		t.Fatal(err)
	}
	marked := time.Now()
	if *badgeUsers == 0 {
		apptest.Start(t, settings...)
	}
	rdb := redis.Client()
	await.True(t, "the last check", func() bool {
		return ios.Requests() >= 2*len(users) && len(rdb.Keys(t.Context(), "badges1:*").Val()) == 0
	})
	t.Logf("%d marks in %v; the last check ended %v later", 10*len(users), marked.Sub(began), time.Since(marked))
	got := map[string]string{}
	for _, p := range ios.Pushes() {
		got[p.Token] += fmt.Sprintf("%d %t, ", p.Badge, p.BadgeOnly)
	}
	for _, userID := range users {
		if pushes := got[ios.Token(userID)]; pushes != "10 false, 0 true, " {
			t.Fatalf("%s has got %s", userID, pushes)
		}
	}
}

func TestAUserWithoutAnIPhoneCostsNoFurtherCommand(t *testing.T) {
	t.Parallel()
	if redistest.Kvrocks() {
		t.Skip("it needs Redis's slow log")
	}
	google, redis := mobiletest.NewFCM(t), redistest.StartAlone(t)
	g := apptest.Start(t, withApps(t, google.App()), "REDIS_URL="+redis.URL())
	users, ids := []string{"none", "android", "unknown", "ios"}, map[string]string{}
	for _, userID := range users {
		if userID != "none" {
			platform := strings.Replace(`"`+userID+`"`, `"unknown"`, "null", 1)
			succeed(t, g, "POST", "/users/"+userID+"/devices", fmt.Sprintf(`{"app":"ios","token":%q,"platform":%s}`, google.Token(userID), platform))
		}
		var r struct{ ID json.Number }
		succeed(t, g, "POST", "/notify", `{"userId":"`+userID+`","message":"hello",`+toPhones+`}`).Decode(t, &r)
		ids[userID] = r.ID.String()
	}
	await.True(t, "the messages", func() bool { return len(google.Pushes()) == 3 })
	awaitRest(t, redis, 1)
	g.Stop()

	// Otherwise the next start would visit every user, to extend the logs.
	redis.Client().Set(t.Context(), "herald:retention", (30 * 24 * time.Hour).Milliseconds(), 0)

	// The slow log has every command, also those of scripts. A node without apps makes no checks.
	g, rdb := apptest.Start(t, "REDIS_URL="+redis.URL()), redis.Client()
	succeed(t, g, "POST", "/users/warm/inbox/read", `{"upTo":1}`)
	rdb.ConfigSet(t.Context(), "slowlog-log-slower-than", "0")
	rdb.ConfigSet(t.Context(), "slowlog-max-len", "100000")
	rdb.SlowLogReset(t.Context()) // on a busy machine it has the publishes that took over 10 ms
	for _, userID := range users {
		succeed(t, g, "POST", "/users/"+userID+"/inbox/read", `{"upTo":`+ids[userID]+`}`)
	}
	log, commands := rdb.SlowLogGet(t.Context(), 100000).Val(), map[string][]string{}
	for _, entry := range slices.Backward(log) {
		if user := aboutUser.FindStringSubmatch(strings.Join(entry.Args, " ")); user != nil {
			commands[user[1]] = append(commands[user[1]], strings.ToLower(entry.Args[0]))
		}
	}
	// The commands of read.lua itself.
	const want = "hmget getrange hset hget pttl hset pexpire hlen publish evalsha"
	for _, userID := range users {
		if got := strings.Join(commands[userID], " "); (got == want) == (userID == "ios") {
			t.Errorf("%s: %s", userID, got)
		}
	}
}

var aboutUser = regexp.MustCompile(`\b(none|android|unknown|ios)\b`)
