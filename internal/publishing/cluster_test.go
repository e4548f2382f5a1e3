package publishing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
	"herald/limiter"
	"herald/patterns/idempotent"
)

// ledger is a schedule that keeps the commit keys.
type ledger struct {
	commits   []string
	confirmed int
}

func (l *ledger) Add(context.Context, []schedule.Item, schedule.Fence) ([]schedule.Placed, error) {
	return nil, errors.New("not part of this test")
}

func (l *ledger) AddPending(_ context.Context, items []schedule.Item, _ schedule.Fence, commit string) ([]schedule.Placed, error) {
	l.commits = append(l.commits, commit)
	return make([]schedule.Placed, len(items)), nil
}

func (l *ledger) IndexRecord(context.Context, string, []string, []string) error { return nil }

func (l *ledger) Erase(context.Context, string, func(string) string) error { return nil }

func (l *ledger) Confirm(context.Context, []schedule.Placed, string) { l.confirmed++ }

// stopped is how long a publish waits for a stopped server. The others must respond within it.
const stopped = 2 * time.Second

// onThreeServers returns a publisher on a cluster, and a user of each server.
func onThreeServers(t *testing.T) (*Publisher, *redistest.Cluster, *redis.ClusterClient, []string) {
	cluster := redistest.StartCluster(t, 3, false)
	rdb := redisx.NewCluster(&redis.ClusterOptions{Addrs: cluster.Addrs()}, 2*stopped)
	t.Cleanup(func() { _ = rdb.Close() })
	limit := limiter.New(rdb, "publish", limiter.Limit{N: 20, Per: time.Hour}, limiter.Options{Budget: 2 * stopped, Merge: true})
	p := &Publisher{
		Broker: broker.New(rdb, broker.Options{Budget: stopped, Admit: limit.Lua()}),
		Limit:  limit,
		Idempotency: func(client string) *idempotent.Processor {
			return idempotent.New(rdb, client, idempotent.Options{Budget: 2 * stopped})
		},
		Schedule: &ledger{},
	}
	users := make([]string, 3)
	for i := 0; users[0] == "" || users[1] == "" || users[2] == ""; i++ {
		for j, s := range cluster.Primaries {
			if user := fmt.Sprint("u", i); cluster.Owner(redisx.UserKey(user, "log")) == s {
				users[j] = user
			}
		}
	}
	return p, cluster, rdb, users
}

// parse returns a batch that a publisher sent with an idempotency key.
func parse(t *testing.T, key, body string) *Request {
	t.Helper()
	items, err := notify.ParseBatch([]byte(body))
	r := &Request{Batch: true, Items: items, Idempotency: broker.Idempotency{Client: "c", Key: key, Print: body}}
	if err = errors.Join(err, r.Check(time.Now())); err != nil {
		t.Fatal(err)
	}
	r.Render = func(receipts []Receipt) ([]byte, error) {
		var texts []string
		for _, one := range receipts {
			texts = append(texts, fmt.Sprint(one.ID != 0, one.Err != nil, one.Scheduled != nil))
		}
		return json.Marshal(texts)
	}
	return r
}

// Results in the answers to parse's requests.
const (
	stored = `"true false false"`
	failed = `"false true false"`
	later  = `"false false true"`
)

func TestPublishOnACluster(t *testing.T) {
	t.Parallel()
	p, cluster, rdb, users := onThreeServers(t)
	count := func(want ...int64) {
		t.Helper()
		for i, user := range users {
			if n := rdb.XLen(t.Context(), redisx.UserKey(user, "log")).Val(); n != want[i] {
				t.Errorf("%s has %d notifications, want %d", user, n, want[i])
			}
		}
	}
	publish := func(r *Request, want string, replayed bool) {
		t.Helper()
		out, err := p.Publish(t.Context(), "c", r)
		if err != nil || string(out.Body) != want || out.Replayed != replayed {
			t.Errorf("got %s, %t, %v; want %s, %t", out.Body, out.Replayed, err, want, replayed)
		}
	}
	all := fmt.Sprintf(`{"notifications":[{"userIds":[%q,%q],"message":1},{"userId":%q,"message":2}]}`, users[2], users[0], users[1])
	publish(parse(t, "", all), "["+stored+","+stored+","+stored+"]", false)
	publish(parse(t, "", fmt.Sprintf(`{"notifications":[{"userId":%q,"message":1}]}`, users[0])), "["+stored+"]", false)
	count(2, 1, 1)

	// The scheduled half commits with the first of the others.
	mixed := fmt.Sprintf(`{"notifications":[{"userId":"x","message":1,"delay":9},{"userId":%q,"message":1},{"userId":%q,"message":2}]}`, users[1], users[0])
	schedule := p.Schedule.(*ledger)
	committed := func(want int64) {
		t.Helper()
		if n := rdb.Exists(t.Context(), schedule.commits[len(schedule.commits)-1]).Val(); n != want {
			t.Errorf("the commit key: %d, want %d", n, want)
		}
	}
	cluster.Primaries[0].Stop()
	r := parse(t, "", mixed)
	publish(r, "["+later+","+stored+","+failed+"]", false)
	committed(1)
	cluster.Primaries[0].Continue()
	count(2, 2, 1)

	cluster.Primaries[1].Stop()
	if out, err := p.Publish(t.Context(), "c", parse(t, "", mixed)); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("without the first user's server: %s, %v", out.Body, err)
	}
	cluster.Primaries[1].Continue()
	committed(0)
	count(2, 2, 1)
}

// TestARepetitionPublishesForThoseWhoHaveMissedIt, also where the request schedules too.
func TestARepetitionPublishesForThoseWhoHaveMissedIt(t *testing.T) {
	t.Parallel()
	p, cluster, rdb, users := onThreeServers(t)
	home, _, _ := strings.Cut(p.Broker.RecordKey(broker.Idempotency{Client: "c", Key: "k"}, ""), ":{")
	away := (slices.Index(cluster.Primaries, cluster.Owner(home)) + 1) % 3 // the key's own server answers
	here, missed := users[(away+1)%3], users[away]
	for name, further := range map[string]string{"now": "", "some later": `,{"userId":"x","message":1,"delay":9}`} {
		t.Run(name, func(t *testing.T) {
			log := func(user string) int64 { return rdb.XLen(t.Context(), redisx.UserKey(user, "log")).Val() }
			rdb.Del(t.Context(), home)
			before, other := log(here), log(missed)
			body := fmt.Sprintf(`{"notifications":[{"userId":%q,"message":%q},{"userId":%q,"message":2}%s]}`, here, name, missed, further)
			publish := func() Outcome {
				t.Helper()
				out, err := p.Publish(t.Context(), "c", parse(t, "k", body))
				if err != nil {
					t.Fatal(err)
				}
				return out
			}
			cluster.Primaries[away].Stop()
			first := publish()
			cluster.Primaries[away].Continue()
			if !strings.Contains(string(first.Body), failed) || first.Replayed {
				t.Errorf("without a server: %s, %t", first.Body, first.Replayed)
			}
			if again := publish(); strings.Contains(string(again.Body), failed) || again.Replayed {
				t.Errorf("again: %s, %t", again.Body, again.Replayed)
			}
			if last := publish(); strings.Contains(string(last.Body), failed) || !last.Replayed {
				t.Errorf("a third time: %s, %t", last.Body, last.Replayed)
			}
			if n, m := log(here)-before, log(missed)-other; n != 1 || m != 1 {
				t.Errorf("published %d and %d times", n, m)
			}
		})
	}
}
