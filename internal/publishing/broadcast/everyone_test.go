package broadcast_test

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/publishing/broadcast"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestEveryoneGetsAnAnnouncementOnce_Race(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, other node) {
		n.ok("PUT", "/users/muted/preferences", `{"muted":["news"]}`)
		here := other.connect("here")
		id := n.send(`{"everyone":true,"except":["author"],"kind":"news","message":"first"}`)
		if got := here.gets("notification", `"first"`); got.Broadcast != id || got.ExpiresAt == 0 {
			t.Errorf("the frame is %+v", got)
		}
		n.send(`{"everyone":true,"message":"second"}`)
		here.gets("notification", `"second"`)

		if hello := n.connect("connects").hello; !strings.Contains(hello, `"unread":2`) {
			t.Errorf("hello is %s", hello)
		}
		if a := n.Do("GET", "/poll?since=0&wait=0&token="+gatewaytest.UserToken("polls"), ""); !strings.Contains(a.Body, `"second"`) {
			t.Errorf("the poll got %s", a.Body)
		}
		if a := n.Do("GET", "/inbox/counts", "", "Authorization: Bearer "+gatewaytest.UserToken("counts")); !strings.Contains(a.Body, `"news":1`) {
			t.Errorf("the counts are %s", a.Body)
		}
		for _, user := range []string{"here", "connects", "polls", "reads"} {
			n.has(user, `"first"`, `"second"`)
			other.has(user, `"first"`, `"second"`)
		}
		n.has("author", `"second"`)
		n.has("muted", `"second"`)
		n.ok("PUT", "/users/muted/preferences", `{}`)
		n.has("muted", `"second"`)
		await.True(t, "all are counted", func() bool { s := n.status(id); return s.State == broadcast.Done && s.Delivered == 5 && s.Skipped == 1 })
	})
}

func TestAnnouncementsAreEditedAndRecalled_Race(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, other node) {
		here := other.connect("here")
		n.send(`{"everyone":true,"collapseKey":"k","message":"replaced"}`)
		here.gets("notification", `"replaced"`)
		id := n.send(`{"everyone":true,"collapseKey":"k","message":"old"}`)
		here.gets("recall", "")
		here.gets("notification", `"old"`)
		n.has("away", `"old"`)

		n.ok("PATCH", "/broadcasts/"+id, `{"message":"new"}`)
		here.gets("update", `"new"`)
		for range 2 {
			n.has("away", `"new"`)
			n.has("late", `"new"`)
		}
		if away, late := n.inbox("away")[0], n.inbox("late")[0]; away.Rev != 2 || late.Rev != 0 {
			t.Errorf("the revisions are %d and %d", away.Rev, late.Rev)
		}

		n.ok("DELETE", "/broadcasts/"+id, "")
		await.True(t, "the copy is recalled", func() bool { return here.next().Type == "recall" })
		for _, user := range []string{"away", "late", "never"} {
			n.has(user)
		}
		n.reach(id, broadcast.Recalled)
	})
}

func TestAnAnnouncementCostsAbsentUsersNothingAndEnds(t *testing.T) {
	t.Parallel()
	redis, clock := redistest.StartWithClock(t)
	n := start(t, "REDIS_URL="+redis.URL(), "HERALD_LOG_LENGTH=1")
	n.members("add", "t", "absent")
	id := n.send(`{"everyone":true,"ttl":"1h","message":"hour"}`)
	n.has("early", `"hour"`)
	n.ok("POST", "/notify", `{"userId":"early","message":"newer"}`)
	n.has("early", `"newer"`) // the log has lost it, and it does not come again
	if keys := redis.Client().Keys(t.Context(), "user:{absent}:*").Val(); len(keys) != 1 {
		t.Errorf("an absent user has %v", keys)
	}
	n.ok("DELETE", "/users/early", "")
	if keys := redis.Client().Keys(t.Context(), "*early*").Val(); len(keys) != 0 {
		t.Errorf("an erased user has %v", keys)
	}

	n.Stop()
	clock.Set(30 * time.Minute)
	n = start(t, "REDIS_URL="+redis.URL())
	n.send(`{"topics":["nobody"],"message":1}`) // the node goes by its own clock until a script has told it the time of Redis
	ends := n.status(id).ExpiresAt
	if got := n.inbox("later"); len(got) != 1 || time.UnixMilli(got[0].ExpiresAt).Sub(ends).Abs() > time.Minute {
		t.Errorf("after half its time a user gets %+v, want an end at %v", got, ends)
	}
	n.Stop()
	clock.Set(61 * time.Minute)
	start(t, "REDIS_URL="+redis.URL()).has("too late")
}

func TestAnnouncementsAreBounded_Race(t *testing.T) {
	t.Parallel()
	n := start(t, "REDIS_URL="+redistest.Start(t).URL())
	rejects := func(body string) {
		t.Helper()
		if a := n.Backend("POST", "/notify", body); a.Status != 429 {
			t.Errorf("%s got %d %s", body, a.Status, a.Body)
		}
	}
	const now, later = `{"everyone":true,"message":1}`, `{"everyone":true,"delay":"30d","message":2}`
	// Each change makes the node read all announcements, which concurrent requests do together.
	atOnce := func(request func(i int)) {
		var all sync.WaitGroup
		for i := range broadcast.MaxAnnouncements {
			all.Go(func() { request(i) })
		}
		all.Wait()
	}
	atOnce(func(int) { n.send(later) })
	rejects(later)
	ids := make([]string, broadcast.MaxAnnouncements)
	atOnce(func(i int) { ids[i] = n.send(now) })
	rejects(now)
	if got := len(n.inbox("ana")); got != broadcast.MaxAnnouncements {
		t.Errorf("a user has %d", got)
	}
	atOnce(func(i int) { n.ok("DELETE", "/broadcasts/"+ids[i], "") })
	n.send(`{"everyone":true,"message":"after the recalls"}`)
	n.has("ana", `"after the recalls"`)
}

func TestEphemeralBroadcastsReachConnectedMembers_Race(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, other node) {
		n.members("add", "small", "ana", "bo", "muted", "author", "absent")
		n.members("add", "large", append(names("u", 300), "ana", "cy")...)
		n.ok("PUT", "/users/muted/preferences", `{"muted":["typing"]}`)
		s := map[string]*socket{}
		for i, user := range []string{"ana", "bo", "cy", "muted", "author", "stranger"} {
			s[user] = []node{n, other}[i%2].connect(user)
		}
		const rest = `"ephemeral":true,"kind":"typing","except":["author"]}`
		id := n.send(`{"topics":["small"],"message":1,`+rest, "Idempotency-Key: k")
		if again := other.send(`{"topics":["small"],"message":1,`+rest, "Idempotency-Key: k"); again != id {
			t.Errorf("the retry has the id %s, want %s", again, id)
		}
		n.send(`{"topics":["large","small"],"message":2,` + rest)
		n.send(`{"everyone":true,"ephemeral":true,"delay":1,"message":3}`)
		for user, want := range map[string]string{"ana": "123", "bo": "123", "cy": "23", "muted": "3", "author": "3", "stranger": "3"} {
			for _, message := range want {
				if got := s[user].gets("notification", string(message)); !got.Ephemeral || got.ID != 0 || (got.Broadcast == id) != (message == '1') {
					t.Errorf("%s got %+v", user, got)
				}
			}
			n.has(user)
		}
		if a := n.Backend("GET", "/broadcasts/"+id, ""); a.Status != 404 {
			t.Errorf("its status is %d %s", a.Status, a.Body)
		}
	})
}

func TestAnAnnouncementDoesNotReplaceWhatIsNewer(t *testing.T) {
	t.Parallel()
	redis, clock := redistest.StartWithClock(t)
	n := start(t, "REDIS_URL="+redis.URL())
	n.ok("POST", "/notify", `{"userId":"before","collapseKey":"s","message":"older"}`)
	n.send(`{"everyone":true,"collapseKey":"s","message":"all"}`)
	clock.Set(time.Second)
	n.ok("POST", "/notify", `{"userId":"after","collapseKey":"s","message":"newer"}`)
	n.has("before", `"all"`)
	n.has("after", `"newer"`)
}

func TestNewUserGetsManyAnnouncementsInFewRoundTrips(t *testing.T) {
	t.Parallel()
	n := start(t, "REDIS_URL="+redistest.StartAlone(t).URL())

	var ids, messages []string
	for i := range 95 {
		messages = append(messages, strconv.Itoa(i))
		ids = append(ids, n.send(fmt.Sprintf(`{"everyone":true,"collapseKey":"k%d","message":%d}`, i, i)))
	}
	n.ok("PATCH", "/broadcasts/"+ids[7], `{"message":"edited"}`)
	messages[7] = `"edited"`

	roundTrips := func() int { return n.roundTrips("publish") + n.roundTrips("hincrby") + n.roundTrips("zscore") }
	n.has("ana", messages...) // Redis learns the scripts

	before := roundTrips()
	n.has("bo", messages...)
	if took := roundTrips() - before; took > 10 {
		t.Errorf("the copies took %d round trips", took)
	}

	for _, id := range ids {
		if status := n.status(id); status.Delivered != 2 {
			t.Errorf("two users have a copy, but the status is %+v", status)
		}
	}
}
