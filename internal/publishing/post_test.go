package publishing

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/permits"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/internal/testing/brokertest"
	"herald/limiter"
)

// one returns a request to POST /notify. fields follow its message.
func one(t *testing.T, user, fields string) *Request {
	t.Helper()
	r := parse(t, "", fmt.Sprintf(`{"notifications":[{"userId":%q,"message":1%s}]}`, user, fields))
	r.Batch = false
	return r
}

func TestPostOnACluster(t *testing.T) {
	t.Parallel()
	p, cluster, _, _ := onThreeServers(t)
	rdb := redisx.NewCluster(&redis.ClusterOptions{Addrs: cluster.Addrs()}, time.Minute) // outlasts the stopped shard
	t.Cleanup(func() { _ = rdb.Close() })
	p.Broker = broker.New(rdb, broker.Options{Budget: time.Minute})
	users := brokertest.UsersOf(cluster, 2)
	stays, moves, other := users[0][0], users[0][1], users[1][0]
	if p.Postable(one(t, stays, "")) {
		t.Error("a request is postable though its limit is on another shard")
	}
	p.Limit = limiter.New(rdb, "publish", limiter.Limit{}, limiter.Options{})
	p.Fallbacks = []notify.FallbackRule{{Kind: "ruled"}}
	bound := one(t, stays, "")
	bound.Idempotency.Key = "k"
	for name, r := range map[string]*Request{"a key to bind": bound, "a fallback": one(t, stays, `,"fallback":{"after":60}`), "a rule": one(t, stays, `,"kind":"ruled"`)} {
		if p.Postable(r) {
			t.Errorf("a request with %s is postable", name)
		}
	}
	if p.Postable(one(t, stays, `,"inbox":false`)) {
		t.Error("an email-only notification is postable, though it always has a fallback to plan")
	}

	// post returns a channel that gets the result's last.
	post := func(user string) <-chan bool {
		r, done := one(t, user, ""), make(chan bool, 1)
		if !p.Postable(r) {
			t.Fatal("a plain request is not postable")
		}
		p.Post("c", r, func(out Outcome, err error, last bool) {
			if err != nil || string(out.Body) != "["+stored+"]" {
				t.Errorf("%s: %s, %v", user, out.Body, err)
			}
			done <- last
		})
		return done
	}
	if _, err := p.Publish(t.Context(), "c", one(t, moves, "")); err != nil {
		t.Fatal(err)
	}

	cluster.Primaries[0].Stop()
	slow, fast := post(stays), post(other)
	p.Flush()
	if !<-fast {
		t.Error("a response waits for another shard")
	}
	cluster.Primaries[0].Continue()
	<-slow

	cluster.MoveSlot(t, redisx.UserKey(moves, "log"), cluster.Primaries[2], nil)
	first, redirected := post(stays), post(moves)
	p.Flush()
	if !<-first || !<-redirected {
		t.Error("a response waits for a redirected request of its batch, or that one for another batch")
	}

	// Without a block of permits, the request asks the limit's shard.
	p.Limit = limiter.New(rdb, "publish", limiter.Limit{N: permits.MinLimit, Per: time.Hour}, limiter.Options{Budget: time.Minute, Merge: true})
	p.Permits = permits.Attach(p.Limit, permits.Options{Agreed: func(context.Context) bool { return true }})
	defer p.Permits.Close()
	if last, d := <-post(other), p.Limit.Allow(t.Context(), "c", 0); !last || d.Remaining != permits.MinLimit-1 {
		t.Errorf("last is %v, and %d remain", last, d.Remaining)
	}
}
