package broadcast_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/operate/explain"
	"herald/internal/publishing/broadcast"
	"herald/internal/testing/await"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// queue is a node whose jobs for the topic t wait until release.
type queue struct {
	node
	rdb redis.Cmdable
}

const (
	linesKey   = "broadcast:{jobs}:lines"
	earlierJob = "t\n0000000000000000 earlier"
)

func withQueue(t *testing.T, test func(t *testing.T, q queue)) {
	stores := map[string]func(*testing.T) (string, redis.Cmdable){
		"miniredis": func(t *testing.T) (string, redis.Cmdable) {
			addr := miniredis.RunT(t).Addr()
			rdb := redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: time.Minute})
			t.Cleanup(func() { _ = rdb.Close() })

			return "redis://" + addr, rdb
		},
		"server": func(t *testing.T) (string, redis.Cmdable) {
			server := redistest.Start(t)

			return server.URL(), server.Client()
		},
		"cluster": func(t *testing.T) (string, redis.Cmdable) {
			cluster := redistest.StartCluster(t, 3, false)

			return cluster.URL(), cluster.Client()
		},
	}

	for name, open := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			url, rdb := open(t)
			rdb.ZAdd(t.Context(), linesKey, redis.Z{Member: earlierJob})
			test(t, queue{start(t, "REDIS_URL="+url), rdb})
		})
	}
}

// release lets the jobs run, beginning with first.
func (q queue) release(first string) {
	q.rdb.ZRem(q.t.Context(), linesKey, earlierJob)
	q.rdb.ZAddNX(q.t.Context(), "broadcast:{jobs}:due", redis.Z{Member: first, Score: 1})
	q.send(`{"topics":["nobody"],"message":"wakes the node"}`)
}

func (n node) responds(method, path, want string) {
	n.t.Helper()

	if got := n.ok(method, path, "").Body; !strings.Contains(got, want) {
		n.t.Errorf("%s %s got %s, want %s", method, path, got, want)
	}
}

func TestBroadcastOutlivesItsTopic(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, other node) {
		users := names("u", 200)
		n.members("add", "t", users...)

		n.send(`{"topics":["t"],"message":1}`)
		id := n.send(`{"topics":["t"],"message":2}`)
		other.responds("DELETE", "/topics/t", `{"deleted":true}`)
		other.responds("GET", "/topics/t/members", `"userIds":[],"members":0`)
		other.responds("GET", "/users/u00199/topics", `"topics":[]`)

		if s := n.reach(id, broadcast.Done); s.Delivered != 200 || s.Members != 200 {
			t.Errorf("the status is %+v", s)
		}
		n.has("u00199", `1`, `2`)

		n.ok("PATCH", "/broadcasts/"+id, `{"message":3}`)
		n.reach(id, broadcast.Done)
		n.has("u00199", `1`, `3`)

		n.ok("DELETE", "/broadcasts/"+id, "")
		n.reach(id, broadcast.Recalled)
		n.has("u00199", `1`)
	})
}

func TestQueuedBroadcastsReachTheMembersOfTheirTime(t *testing.T) {
	t.Parallel()
	withQueue(t, func(t *testing.T, q queue) {
		q.members("add", "t", "ana", "both")
		q.members("add", "u", "cy", "both")
		first := q.send(`{"topics":["t","u"],"message":1}`)
		q.ok("DELETE", "/topics/t", "")

		q.send(`{"topics":["t"],"message":"for nobody"}`)
		q.ok("DELETE", "/topics/t", "")

		q.members("add", "t", "bo", "both")
		q.send(`{"topics":["t"],"message":2}`)
		q.ok("DELETE", "/topics/t?pending=send", "")

		q.members("add", "t", "dan")
		last := q.send(`{"topics":["t"],"message":3}`)
		q.explains("ana", first, explain.JobWaiting, "")
		q.explains("dan", first, explain.LeftOut, "when its topic was deleted")

		q.release(first)
		q.reach(last, broadcast.Done)
		q.has("ana", `1`)
		q.has("cy", `1`)
		q.has("both", `1`, `2`)
		q.has("bo", `2`)
		q.has("dan", `3`)
	})
}

func TestLeavingAfterTheDeletionStopsTheCopy(t *testing.T) {
	t.Parallel()
	withQueue(t, func(t *testing.T, q queue) {
		q.members("add", "t", "stays", "removed", "recalled", "readded", "erased", "left", "leftTopics")
		first := q.send(`{"topics":["t"],"workspace":"acme","message":1}`)
		last := q.send(`{"topics":["t"],"message":2}`)
		q.ok("DELETE", "/topics/t", "")

		q.members("remove", "t", "removed", "readded")
		q.members("add", "t", "readded")
		q.ok("POST", "/topics/t/members", `{"remove":["recalled"],"recall":true}`)
		q.ok("DELETE", "/users/erased", "")
		q.ok("DELETE", "/users/left/workspaces/acme", "")
		q.responds("DELETE", "/users/leftTopics/workspaces/acme?topics=t*", `"topicsLeft":0`)

		q.release(first)
		q.reach(last, broadcast.Done)
		q.has("stays", `1`, `2`)
		q.has("left", `2`)
		for _, user := range []string{"removed", "recalled", "readded", "erased", "leftTopics"} {
			q.has(user)
		}
	})
}

func TestJobContinuesAfterADeletionInAFullRedis(t *testing.T) {
	t.Parallel()
	n, server, id, _ := halfway(t, names("u", 2500))
	n.reach(id, broadcast.Paused)

	server.Client().ConfigSet(t.Context(), "maxmemory", "1")
	n.ok("DELETE", "/topics/t", "")
	server.Client().ConfigSet(t.Context(), "maxmemory", "0")

	if s := n.reach(id, broadcast.Done); s.Delivered != 2500 {
		t.Errorf("the status is %+v", s)
	}
}

func TestScheduledBroadcastReachesTheMembersWhenItIsDue(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	n := start(t, "REDIS_URL="+server.URL())

	n.members("add", "t", "ana")
	id := n.send(`{"topics":["t"],"delay":"1h","message":1}`)
	n.ok("DELETE", "/topics/t?pending=send", "")
	n.members("add", "t", "bo")
	n.Stop()

	clock.Set(2 * time.Hour)
	n = start(t, "REDIS_URL="+server.URL())
	n.ok("DELETE", "/topics/t", "") // the job is due, and may not have begun
	n.reach(id, broadcast.Done)
	n.has("ana")
	n.has("bo", `1`)
}

func TestPendingSendDecidesAboutFallbacks(t *testing.T) {
	t.Parallel()
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	server, clock := redistest.StartWithClock(t)
	settings := []string{
		"REDIS_URL=" + server.URL(), "HERALD_SMTP_URL=smtp://" + mock.Addr, "HERALD_EMAIL_FROM=shop@example.com",
		"HERALD_PUBLIC_URL=http://127.0.0.1:1", "HERALD_EMAIL_APP_URL=http://127.0.0.1:1",
	}
	n := start(t, settings...)

	// Each user has a topic of the same name. The steps follow the broadcast.
	cases := []struct {
		user, steps string
		sent        bool
	}{
		{"sent", "send", true},
		{"retried", "send send", true},
		{"digest", "send", true},
		{"stopped", "delete", false},
		{"stoppedDigest", "delete", false},
		{"removed", "send remove", false},
		{"left", "send leave", false},
		{"sentFirst", "send add delete", true},
		{"stoppedFirst", "delete add send", false},
		{"memberAgain", "delete add", true},
	}

	ids := map[string]string{}
	email := func(user string) explain.Step {
		if channels := n.explain(user, ids[user]).Channels; channels != nil {
			return (*channels)["email"]
		}

		return explain.Step{}
	}

	for _, c := range cases {
		inDigest := strings.Contains(strings.ToLower(c.user), "digest")
		timing := `"after":"1h"`
		if inDigest {
			timing = `"after":1,"digest":"1h"`
		}

		n.ok("PUT", "/users/"+c.user+"/contact", fmt.Sprintf(`{"email":"%s@example.com"}`, c.user))
		n.members("add", c.user, c.user)
		ids[c.user] = n.send(fmt.Sprintf(`{"topics":[%q],"message":"Deleted","fallback":{%s,"via":["email"]}}`, c.user, timing))
		n.reach(ids[c.user], broadcast.Done)
		await.True(t, "it joins the digest", func() bool { return !inDigest || email(c.user).Reason == "digest" })

		for step := range strings.FieldsSeq(c.steps) {
			switch step {
			case "send":
				n.ok("DELETE", "/topics/"+c.user+"?pending=send", "")
			case "delete":
				n.ok("DELETE", "/topics/"+c.user, "")
			case "leave":
				n.ok("DELETE", "/users/"+c.user+"/workspaces/acme?topics="+c.user, "")
			default:
				n.members(step, c.user, c.user)
			}
		}
	}
	n.Stop()

	clock.Set(2 * time.Hour)
	n = start(t, settings...)

	for _, c := range cases {
		var step explain.Step
		await.True(t, "the outcome for "+c.user, func() bool {
			step = email(c.user)

			return step.State != "" && step.State != explain.Pending
		})

		mailed := slices.ContainsFunc(mock.Lines("RCPT"), func(line string) bool { return strings.Contains(line, "<"+c.user+"@") })
		if mailed != c.sent || (step.Reason == delivery.LeftTopic) == c.sent {
			t.Errorf("%s: mailed %t, and the timeline has %+v", c.user, mailed, step)
		}
		if blamed := strings.Contains(step.Detail, "without pending=send"); blamed != strings.HasPrefix(c.user, "stopped") {
			t.Errorf("%s: the timeline says %q", c.user, step.Detail)
		}
	}
}

func TestDeletionRejectsAnUnknownPending(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.members("add", "t", "ana")

	for _, query := range []string{"pending=keep", "pending=", "pending=send&pending=true"} {
		if a := n.Backend("DELETE", "/topics/t?"+query, ""); a.Status != 400 || !strings.Contains(a.Body, `pending must be \"send\"`) {
			t.Errorf("%s got %d %s", query, a.Status, a.Body)
		}
	}

	n.responds("GET", "/topics/t/members", `"members":1`)
	n.responds("DELETE", "/topics/t?pending=send", `{"deleted":true}`)
}
