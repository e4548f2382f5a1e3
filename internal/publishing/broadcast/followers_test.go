package broadcast_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/publishing/broadcast"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// roundTrips returns how often the node has called the scripts of a name.
func (n node) roundTrips(call string) int {
	_, rest, _ := strings.Cut(n.Metrics(), fmt.Sprintf("herald_redis_call_seconds_count{call=%q} ", call))
	number, _, _ := strings.Cut(rest, "\n")
	count, _ := strconv.Atoi(number)

	return count
}

// sendNumbers sends the messages 0 to count-1 to the topic t.
func (n node) sendNumbers(count int) (ids, messages []string) {
	for i := range count {
		ids = append(ids, n.send(fmt.Sprintf(`{"topics":["t"],"message":%d}`, i)))
		messages = append(messages, strconv.Itoa(i))
	}

	return ids, messages
}

func startQueue(t *testing.T, settings ...string) queue {
	server := redistest.Start(t)
	server.Client().ZAdd(t.Context(), linesKey, redis.Z{Member: earlierJob})

	return queue{start(t, append(settings, "REDIS_URL="+server.URL())...), server.Client()}
}

// holdLookups returns the settings of a node whose jobs stop just before they publish, until resume.
func holdLookups(t *testing.T) (settings []string, held func() bool, resume func()) {
	var asked atomic.Bool
	resumed := make(chan struct{})
	resume = sync.OnceFunc(func() { close(resumed) })

	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Store(true)
		<-resumed
		_, _ = w.Write([]byte(`{}`))
	}))
	t.Cleanup(backend.Close)
	t.Cleanup(resume)

	return []string{"HERALD_RECIPIENTS_URL=" + backend.URL + "/{userId}", "HERALD_RECIPIENTS_TIMEOUT=30s"}, asked.Load, resume
}

func TestSmallJobTakesThreeScripts(t *testing.T) {
	t.Parallel()
	n := start(t, "REDIS_URL="+redistest.StartAlone(t).URL())
	n.members("add", "t", names("u", 5)...)

	const jobs = 20
	for i := range jobs {
		body := fmt.Sprintf(`{"topics":["t"],"except":["u00000"],"about":"issue:1","ref":"c%d","message":1}`, i)
		s := n.reach(n.send(body, fmt.Sprint("Idempotency-Key: k", i)), broadcast.Done)
		if s.Delivered != 4 || s.Members != 5 {
			t.Fatalf("the status is %+v", s)
		}
	}

	scripts := n.roundTrips("things") + n.roundTrips("broadcast") + n.roundTrips("publish")
	if scripts/jobs != 3 { // the remainder loads the scripts
		t.Errorf("%d jobs took %d scripts", jobs, scripts)
	}
}

func TestSmallJobCanBeEditedWhileItsAcceptorServesIt_Race(t *testing.T) {
	t.Parallel()
	settings, held, resume := holdLookups(t)
	n := start(t, settings...)
	n.members("add", "t", "ana")

	ids, _ := n.sendNumbers(2)
	await.True(t, "the job is about to publish", held)
	n.ok("PATCH", "/broadcasts/"+ids[0], `{"message":"new"}`)
	resume()

	n.reach(ids[0], broadcast.Done)
	n.reach(ids[1], broadcast.Done)
	n.has("ana", `"new"`, `1`)
}

func TestConsecutiveJobsShareTheirSteps(t *testing.T) {
	t.Parallel()
	withQueue(t, func(t *testing.T, q queue) {
		q.members("add", "t", "ana", "bo", "cy")
		q.members("add", "u", "di")
		q.ok("PUT", "/users/cy/preferences", `{"muted":["ad"]}`)

		first := q.send(`{"topics":["t"],"except":["ana","bo","cy"],"message":"nobody"}`)
		ids, messages := q.sendNumbers(30)
		ad := q.send(`{"topics":["t"],"except":["ana"],"kind":"ad","message":"ad"}`)
		last := q.send(`{"topics":["t","u"],"except":["ana","bo","cy"],"message":"wider"}`)
		q.release(first)
		q.reach(last, broadcast.Done)

		if calls := q.roundTrips("publish"); calls >= len(ids)/2 {
			t.Errorf("the copies took %d round trips", calls)
		}
		if s := q.status(ad); s.State != broadcast.Done || s.Delivered != 1 || s.Skipped != 1 || s.Members != 3 {
			t.Errorf("the status is %+v", s)
		}
		q.has("ana", messages...)
		q.has("bo", append(messages, `"ad"`)...)
		q.has("di", `"wider"`)

		q.ok("DELETE", "/broadcasts/"+ids[0], "")
		q.reach(ids[0], broadcast.Recalled)
		q.has("cy", messages[1:]...)
	})
}

func TestChangesReachFollowersThatAreBeingServed_Race(t *testing.T) {
	t.Parallel()
	settings, held, resume := holdLookups(t)
	q := startQueue(t, settings...)
	q.members("add", "t", "ana", "removed")
	q.members("add", "other", "removed")

	ids, _ := q.sendNumbers(5)
	q.release(ids[0])
	await.True(t, "the jobs are about to publish", held)

	q.ok("PATCH", "/broadcasts/"+ids[2], `{"message":"new"}`)
	q.ok("DELETE", "/broadcasts/"+ids[3], "")
	q.ok("POST", "/topics/t/members", `{"remove":["removed"],"recall":true}`)
	resume()

	q.reach(ids[2], broadcast.Done)
	q.reach(ids[3], broadcast.Recalled)
	q.reach(ids[4], broadcast.Done)
	q.has("ana", `0`, `1`, `"new"`, `4`)
	q.has("removed")
}

func TestFollowersRunAloneAfterAFailedCopy(t *testing.T) {
	t.Parallel()
	q := startQueue(t)
	q.members("add", "t", "ana", "bad")
	q.rdb.Set(t.Context(), "user:{bad}:log", "x", 0)

	ids, messages := q.sendNumbers(3)
	q.release(ids[0])

	for _, id := range ids {
		if s := q.reach(id, broadcast.Done); s.Delivered != 1 || s.Failed != 1 {
			t.Errorf("the status is %+v", s)
		}
	}
	q.has("ana", messages...)
}
