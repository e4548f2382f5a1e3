package app_test

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/operate/backup"
	"herald/internal/publishing/broker"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// Families that no code of the gateway knows.
var (
	trialItems = trialFamily("items", keyschema.Hash, keyschema.WithItem)
	trialLog   = trialFamily("log", keyschema.ZSet, keyschema.WithLog)
	trials     = []*keyschema.Family{
		trialItems, trialLog, trialFamily("string", keyschema.String, keyschema.AtErasure), trialFamily("set", keyschema.Set, keyschema.AtErasure),
	}

	trialTimed = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:trial:timed", Type: keyschema.String, Ends: keyschema.AfterTime, Life: 30 * keyschema.Day, Exported: true, Doc: "a trial",
	})
)

func trialFamily(name string, keyType keyschema.Type, ends keyschema.Expiry) *keyschema.Family {
	return keyschema.Declare(keyschema.Family{Name: "user:{id}:trial:" + name, Type: keyType, Ends: ends, Exported: true, Doc: "a trial"})
}

func startInMemory(t *testing.T) (*redis.Client, *apptest.Gateway) {
	t.Helper()

	server := miniredis.RunT(t)
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr(), ReadTimeout: time.Minute})
	t.Cleanup(func() { _ = rdb.Close() })

	return rdb, apptest.Start(t, "REDIS_URL=redis://"+server.Addr())
}

func fillKey(t *testing.T, rdb *redis.Client, f *keyschema.Family, userID string) {
	t.Helper()

	key := f.Of(redisx.Keyspace{}, userID)
	command := map[keyschema.Type][]any{
		keyschema.String: {"SET", key, "1"},
		keyschema.Hash:   {"HSET", key, "1", "é"},
		keyschema.List:   {"RPUSH", key, "1"},
		keyschema.Set:    {"SADD", key, "1"},
		keyschema.ZSet:   {"ZADD", key, 1.5, "1"},
		keyschema.Stream: {"XADD", key, "1-0", "f", "{}"},
	}[f.Type]

	if err := rdb.Do(t.Context(), command...).Err(); err != nil {
		t.Fatal(key, err)
	}
}

func publishID(t *testing.T, g *apptest.Gateway, body string) string {
	t.Helper()

	var published struct{ ID int64 }
	g.Backend("POST", "/notify", body).Decode(t, &published)

	return fmt.Sprint(published.ID)
}

func TestErasureEmptiesEveryKeyFamilyOfAUser(t *testing.T) {
	t.Parallel()
	rdb, g := startInMemory(t)
	families := keyschema.OfUsers(func(*keyschema.Family) bool { return true })

	// The steps for these two need real content.
	g.Open("ana", "ws", "")
	g.Backend("POST", "/notify", `{"userId":"ana","message":1,"delay":3600}`)
	await.True(t, "ana is online", func() bool { return rdb.Exists(t.Context(), "user:{ana}:presence").Val() == 1 })

	for _, f := range families {
		fillKey(t, rdb, f, "bob")
		if rdb.Exists(t.Context(), f.Of(redisx.Keyspace{}, "ana")).Val() == 0 {
			fillKey(t, rdb, f, "ana")
		}
	}

	if a := g.Backend("DELETE", "/users/ana", ""); a.Status != 200 {
		t.Fatal(a.Status, a.Body)
	}

	await.True(t, "ana is offline", func() bool { return rdb.Exists(t.Context(), "user:{ana}:presence").Val() == 0 })
	if left := rdb.Keys(t.Context(), "*{ana}*").Val(); !slices.Equal(left, []string{"user:{ana}:logout1"}) {
		t.Errorf("left: %q, but only the mark of a logout must stay", left)
	}
	if kept := rdb.Keys(t.Context(), "*{bob}*").Val(); len(kept) != len(families) {
		t.Errorf("another user has %d of %d keys", len(kept), len(families))
	}

	for _, key := range rdb.Keys(t.Context(), "*").Val() {
		if f, _ := keyschema.Find(key); f == nil {
			t.Errorf("%s is not declared", key)
		}
	}
}

func TestDeclaredEntriesEndWithTheirNotification(t *testing.T) {
	t.Parallel()
	rdb, g := startInMemory(t)
	ctx := t.Context()
	key := trialItems.Of(redisx.Keyspace{}, "ana")

	recalled := publishID(t, g, `{"userId":"ana","message":1}`)
	replaced := publishID(t, g, `{"userId":"ana","message":2,"collapseKey":"k"}`)
	kept := publishID(t, g, `{"userId":"ana","message":3}`)
	rdb.HSet(ctx, key, "1", "trimmed long ago", recalled, "", replaced, "", kept, "")
	fillKey(t, rdb, trialLog, "ana")

	g.Backend("DELETE", "/users/ana/notifications/"+recalled, "")
	publishID(t, g, `{"userId":"ana","message":4,"collapseKey":"k"}`)
	if got := rdb.HKeys(ctx, key).Val(); !slices.Equal(got, []string{"1", kept}) {
		t.Errorf("after the recall and the replacement: %q", got)
	}

	if _, err := broker.New(rdb, broker.Options{Budget: time.Minute}).Sweep(ctx, []string{"ana"}); err != nil {
		t.Fatal(err)
	}
	if got := rdb.HKeys(ctx, key).Val(); !slices.Equal(got, []string{kept}) {
		t.Errorf("after the sweep: %q", got)
	}
	for _, f := range []*keyschema.Family{trialItems, trialLog} {
		if left := rdb.TTL(ctx, f.Of(redisx.Keyspace{}, "ana")).Val(); left != 7*keyschema.Day+time.Hour {
			t.Errorf("%s lives for %v", f.Name, left)
		}
	}
}

func TestDeclaredKeysAreExportedAndImported(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	options := backup.Options{Budget: time.Minute}
	from, _ := startInMemory(t)
	to, _ := startInMemory(t)

	for _, f := range trials {
		fillKey(t, from, f, "auth0|1")
	}

	var file, again bytes.Buffer
	if _, err := backup.New(from, options).Export(ctx, &file); err != nil {
		t.Fatal(err)
	}
	if _, err := backup.New(to, options).Import(ctx, bytes.NewReader(file.Bytes())); err != nil {
		t.Fatal(err)
	}
	if _, err := backup.New(to, options).Export(ctx, &again); err != nil {
		t.Fatal(err)
	}

	const want = `{"type":"herald","version":1}
{"type":"trial:items","userId":"auth0|1","field":"1","value":"é"}
{"type":"trial:log","userId":"auth0|1","field":"1","value":"1.5"}
{"type":"trial:set","userId":"auth0|1","field":"1"}
{"type":"trial:string","userId":"auth0|1","value":"1"}
{"type":"end","records":4}
`
	// The import has given two of the keys an end.
	withoutEnds := regexp.MustCompile(`,"expiresAt":\d+`).ReplaceAllString(again.String(), "")
	if file.String() != want || withoutEnds != want {
		t.Errorf("exported:\n%s\nafter the import:\n%s", &file, &again)
	}
	if left := to.TTL(ctx, trialLog.Of(redisx.Keyspace{}, "auth0|1")).Val(); left != 7*keyschema.Day+time.Hour {
		t.Errorf("an imported key lives for %v", left)
	}
}

func TestImportedKeyKeepsItsEnd(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	options := backup.Options{Budget: time.Minute}
	from, _ := startInMemory(t)
	to, _ := startInMemory(t)
	expiring := []*keyschema.Family{trialTimed, trialLog, trialItems}

	for _, f := range expiring {
		fillKey(t, from, f, "ana")
		from.Expire(ctx, f.Of(redisx.Keyspace{}, "ana"), time.Hour)
	}

	var file bytes.Buffer
	if _, err := backup.New(from, options).Export(ctx, &file); err != nil {
		t.Fatal(err)
	}

	for _, rdb := range []*redis.Client{to, from} {
		if _, err := backup.New(rdb, options).Import(ctx, bytes.NewReader(file.Bytes())); err != nil {
			t.Fatal(err)
		}

		for _, f := range expiring {
			left := rdb.TTL(ctx, f.Of(redisx.Keyspace{}, "ana")).Val()
			if left.Round(10*time.Minute) != time.Hour {
				t.Errorf("%s had an hour left, and now has %v", f.Name, left)
			}
		}
	}
}

func TestImportChoosesTheEndOfAKey(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	rdb, _ := startInMemory(t)
	const missing = -2
	endIn := func(d time.Duration) string { return fmt.Sprint(`,"expiresAt":`, time.Now().Add(d).UnixMilli()) }

	for userID, c := range map[string]struct {
		stored time.Duration // 0 if the key does not exist
		field  string
		want   time.Duration
	}{
		"old file":             {0, "", 30 * keyschema.Day},
		"old file, stored key": {time.Hour, "", time.Hour},
		"ended":                {0, endIn(-time.Hour), missing},
		"stored key is later":  {2 * time.Hour, endIn(time.Hour), 2 * time.Hour},
		"record is later":      {time.Hour, endIn(2 * time.Hour), 2 * time.Hour},
		"beyond the lifetime":  {0, endIn(400 * keyschema.Day), 30 * keyschema.Day},
	} {
		key := trialTimed.Of(redisx.Keyspace{}, userID)
		if c.stored > 0 {
			rdb.Set(ctx, key, "1", c.stored)
		}

		file := fmt.Sprintf(`{"type":"herald","version":1}
{"type":"trial:timed","userId":%q,"value":"2"%s}
{"type":"end"}`, userID, c.field)
		if _, err := backup.New(rdb, backup.Options{Budget: time.Minute}).Import(ctx, strings.NewReader(file)); err != nil {
			t.Errorf("%s: %v", userID, err)
		}

		left := rdb.TTL(ctx, key).Val()
		if left > 0 {
			left = left.Round(10 * time.Minute)
		}
		if left != c.want {
			t.Errorf("%s: the key lives for %v, want %v", userID, left, c.want)
		}
	}
}

func TestARaisedRetentionBringsNothingBackWithoutItsMarks(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	rdb := server.Client()
	g := apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_LOG_RETENTION=7d")

	publishID(t, g, `{"userId":"ana","message":"ended"}`)
	succeed(t, g, "POST", "/users/ana/inbox/state", `{"read":true,"ids":[`+publishID(t, g, `{"userId":"ana","message":"ended"}`)+`]}`)
	g.Stop()

	clock.Set(6 * keyschema.Day)
	g = apptest.Start(t, "REDIS_URL="+server.URL())
	publishID(t, g, `{"userId":"ana","message":"recent"}`)
	g.Stop()

	key := trialLog.Of(redisx.Keyspace{}, "ana")
	fillKey(t, rdb, trialLog, "ana")
	rdb.Expire(t.Context(), key, 7*keyschema.Day)

	clock.Set(7*keyschema.Day + 5*time.Hour)
	g = apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_LOG_RETENTION=90d")

	if inbox := g.Backend("GET", "/users/ana/inbox", "").Body; strings.Contains(inbox, "ended") || !strings.Contains(inbox, "recent") {
		t.Errorf("the inbox is %s", inbox)
	}
	if left := rdb.TTL(t.Context(), key).Val(); left < 88*keyschema.Day {
		t.Errorf("a key that follows the log lives for %v", left)
	}
}
