package app_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery/sendcontrol"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// clockSite is a gateway whose Redis has a clock that the test sets, and its user ana.
type clockSite struct {
	t       *testing.T
	g       *apptest.Gateway
	rdb     *redis.Client
	clock   *redistest.Clock
	session gatewaytest.Session
	browser string // a push subscription
	first   string // the id of a broadcast that every round edits
}

func (s *clockSite) setClock(offset time.Duration) {
	gatewaytest.SetClock(s.t, s.g, s.clock, offset)
}

func (s *clockSite) publish(fields string, header ...string) (id string) {
	s.t.Helper()

	response := s.g.Backend("POST", "/notify", "{"+fields+"}", header...)
	if response.Status >= 300 {
		s.t.Fatalf("%s: %d %s", fields, response.Status, response.Body)
	}

	var published struct {
		ID        json.Number
		Broadcast string
	}
	response.Decode(s.t, &published)

	return published.ID.String() + published.Broadcast
}

func (s *clockSite) asAna(method, path, body string) {
	s.t.Helper()

	response := s.g.Do(method, path, body, s.session.Cookie(), "Origin: "+s.g.URL)
	if response.Status >= 300 {
		s.t.Fatalf("%s %s: %d %s", method, path, response.Status, response.Body)
	}
}

func (s *clockSite) awaitBroadcast(id string) {
	s.t.Helper()

	await.True(s.t, "the broadcast to finish", func() bool { return s.rdb.HExists(s.t.Context(), "broadcast:{jobs}:"+id, "finished").Val() })
}

// writeEverything makes each kind of write. Messages that should stay in ana's inbox contain the round's name.
func (s *clockSite) writeEverything(round string) {
	sending := sendcontrol.New(s.rdb, redisx.Keyspace{}, time.Minute, nil)

	stopErr := sending.Stop(s.t.Context(), "ana", "email/1", 30*keyschema.Day) // only a repair writes this key
	if stopErr != nil {
		s.t.Fatal(stopErr)
	}

	t, g := s.t, s.g
	ctx := t.Context()
	lines := s.rdb.LLen(ctx, "user:{ana}:journal").Val()
	notes := s.rdb.ZCard(ctx, "user:{ana}:mailed1").Val()

	message := func(name string) string { return fmt.Sprintf(`"message":{"title":"%s %s"}`, round, name) }
	toAna := func(name, fields string) string { return s.publish(`"userId":"ana",` + fields + message(name)) }

	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	succeed(t, g, "PUT", "/users/ana/preferences", `{"muted":["noise"]}`)
	succeed(t, g, "PUT", "/users/ana/inbox/mutes/"+round, "")
	succeed(t, g, "POST", "/topics/news/members", `{"add":["ana"]}`)
	s.asAna("POST", "/push/subscriptions", s.browser)

	plain := toAna("plain", `"about":"issue:1",`)
	edited := toAna("draft", "")
	toAna("grouped", `"group":{"key":"`+round+`"},`)
	toAna("grouped", `"group":{"key":"`+round+`"},`)
	toAna("collapsed", `"collapseKey":"`+round+`",`)
	toAna("collapsed", `"collapseKey":"`+round+`",`)
	toAna("expiring", `"ttl":86400,`)
	toAna("skipped", `"kind":"noise",`)
	toAna("digested", `"fallback":{"after":"1s","unless":"read","via":["email"],"digest":"1h"},`)
	toAna("mailed", `"fallback":{"after":"1s","unless":"read","via":["email"]},`)
	succeed(t, g, "PATCH", "/users/ana/notifications/"+edited, "{"+message("edited")+"}")
	succeed(t, g, "DELETE", "/users/ana/notifications/"+toAna("recalled", `"kind":"comment",`), "")
	succeed(t, g, "POST", "/notify/batch", `{"notifications":[{"userId":"ana",`+message("batched")+`}]}`)

	s.publish(`"userIds":["ana","bo"],` + message("shared"))
	s.publish(`"userId":"ana","message":"keyed"`, "Idempotency-Key: one")
	s.publish(`"userIds":["ana","bo"],"message":"keyed"`, "Idempotency-Key: several")
	s.publish(`"userId":"ana","delay":3600,"message":"later"`, "Idempotency-Key: later "+round)

	broadcast := s.publish(`"topics":["news"],` + message("broadcast"))
	s.awaitBroadcast(broadcast)
	if s.first == "" {
		s.first = broadcast
	}
	succeed(t, g, "PATCH", "/broadcasts/"+s.first, `{"message":{"title":"before broadcast","body":"`+round+`"}}`)
	s.awaitBroadcast(s.first)

	s.publish(`"everyone":true,` + message("announced"))
	awaitOccurrences(t, g, "/users/ana/inbox?limit=100", round+" announced", 1)

	filler := `{"userId":"ana","message":"filler"}` // an index is stored once it lacks 32 notifications
	succeed(t, g, "POST", "/notify/batch", `{"notifications":[`+strings.Repeat(filler+",", 31)+filler+`]}`)
	s.asAna("GET", "/inbox?kind=noise", "")
	s.asAna("POST", "/inbox/state", `{"read":true,"ids":[`+edited+`]}`)
	s.asAna("POST", "/inbox/seen", `{"upTo":`+plain+`}`)
	s.asAna("POST", "/inbox/ack", `{"upTo":`+edited+`,"hidden":true}`)

	var other gatewaytest.Session // a new device
	succeed(t, g, "POST", "/sessions", `{"userId":"ana"}`).Decode(t, &other)
	expectAnswer(t, g.Do("POST", "/inbox/ack", `{"upTo":`+plain+`}`, other.Cookie(), "Origin: "+g.URL), 200, "")
	succeed(t, g, "DELETE", "/sessions/"+other.Handle, "")

	await.True(t, "the writes in the background", func() bool {
		return s.rdb.LLen(ctx, "user:{ana}:journal").Val() > lines && s.rdb.ZCard(ctx, "user:{ana}:mailed1").Val() > notes
	})
}

// occupyEmailQueue leaves an e-mail in the queue for the rest of the test. Otherwise the queue's keys come and go
// with each e-mail, and those of the second round are new ones, which have no life to keep.
func (s *clockSite) occupyEmailQueue(mail *mailtest.Mock) {
	mail.Apply(mailtest.Rule{Verb: "RCPT", Reply: "450 4.2.1 Mailbox busy"}, "cy@")
	succeed(s.t, s.g, "PUT", "/users/cy/contact", `{"email":"cy@example.com"}`)
	s.publish(`"userId":"cy","fallback":{"after":"1s","unless":"read","via":["email"]},"message":{"title":"deferred"}`)

	await.True(s.t, "the first attempt", func() bool { return len(mail.Lines("RCPT")) > 0 })
}

// ends returns when each key expires, in Unix ms. Leases must end by the clock of the moment, and are left out.
func (s *clockSite) ends() map[string]int64 {
	ctx := s.t.Context()
	ends := map[string]int64{}

	for _, key := range s.rdb.Keys(ctx, "*").Val() {
		isLease := slices.ContainsFunc([]string{":owner", ":lease", ":canary"}, func(suffix string) bool { return strings.HasSuffix(key, suffix) })
		if isLease || strings.HasPrefix(key, "lock:") || strings.HasPrefix(key, "ratelimit:") {
			continue
		}

		end, _ := s.rdb.Do(ctx, "pexpiretime", key).Int64()
		if end > 0 {
			ends[key] = end
		}
	}

	return ends
}

func TestAClockThatIsBehindShortensNoKey(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	mail := mailtest.StartMock(t, mailtest.MockOptions{})
	g := apptest.Start(t, mailSettings("smtp://"+mail.Addr, "REDIS_URL="+server.URL(), "HERALD_PUSH_HOSTS=127.0.0.1")...)

	s := &clockSite{t: t, g: g, rdb: server.Client(), clock: clock, browser: pushtest.Start(t).Subscribe().Subscription}
	succeed(t, g, "POST", "/sessions", `{"userId":"ana"}`).Decode(t, &s.session)
	s.occupyEmailQueue(mail)
	s.writeEverything("before")
	before := s.ends()

	for _, key := range []string{"delivery1:{email}:items", "delivery1:{email}:index"} {
		if before[key] == 0 {
			t.Errorf("the test does not write %s", key)
		}
	}

	for _, f := range keyschema.OfUsers((*keyschema.Family).FollowsLog) {
		key := "user:{ana}:" + f.Suffix()
		if before[key] == 0 && !strings.HasPrefix(f.Suffix(), "trial:") {
			t.Errorf("the test does not write %s", key)
		}
	}

	s.setClock(-365 * keyschema.Day)
	s.writeEverything("behind")

	for key, end := range s.ends() {
		lost := time.Duration(before[key]-end) * time.Millisecond
		if lost > time.Minute {
			t.Errorf("%s ends %v earlier", key, lost)
		}
	}

	s.setClock(0)
	s.asAna("GET", "/inbox", "")

	inbox := succeed(t, g, "GET", "/users/ana/inbox?limit=100", "").Body
	for _, round := range []string{"before", "behind"} {
		for _, name := range []string{"plain", "edited", "grouped", "collapsed", "digested", "mailed", "batched", "shared", "broadcast"} {
			if !strings.Contains(inbox, round+" "+name) {
				t.Errorf("the inbox has lost %q", round+" "+name)
			}
		}
	}
}

func TestANotificationOfAClockThatWasBehindCanBeRecalledByItsResource(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	s := &clockSite{t: t, g: apptest.Start(t, "REDIS_URL="+server.URL()), clock: clock}
	s.publish(`"userId":"ana","message":1`)

	s.setClock(-365 * keyschema.Day)
	s.publish(`"userId":"ana","about":"issue:1","message":2`)

	s.setClock(0)
	awaitUnread(t, s.g, "ana", 2)
	succeed(t, s.g, "DELETE", "/notifications?about=issue:1", "")
	awaitUnread(t, s.g, "ana", 1)
}

func TestALoweredRetentionShortensTheKeysOfAUserAtHerNextNotification(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	s := &clockSite{t: t, g: apptest.Start(t, "REDIS_URL="+server.URL()), clock: clock}
	rdb := server.Client()

	id := s.publish(`"userId":"ana","ttl":86400,"message":1`)
	ack := s.g.Do("POST", "/inbox/ack", `{"upTo":`+id+`}`, "Authorization: Bearer "+gatewaytest.UserToken("ana"))
	if ack.Status >= 300 {
		t.Fatal(ack.Status, ack.Body)
	}

	keys := []string{"user:{ana}:log", "user:{ana}:acks", "user:{ana}:expiring"}
	for _, key := range keys {
		rdb.Expire(t.Context(), key, 365*keyschema.Day) // as under the earlier retention
	}

	s.setClock(2 * time.Hour)
	s.publish(`"userId":"ana","message":2`)

	for _, key := range keys {
		left := rdb.TTL(t.Context(), key).Val()
		if left < 30*keyschema.Day || left > 31*keyschema.Day {
			t.Errorf("%s lives for %v", key, left)
		}
	}
}
