package channels

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/gatewaytest"
)

// failure is an entry of the failures page.
type failure struct {
	UserID       string
	Notification int64
	State        string
	StateAt      int64
}

// failForGood publishes to n users, and repairs the service once all messages have failed permanently.
func (s *stage) failForGood(n int) (users []string, failures []failure) {
	s.t.Helper()

	if s.name == "webhook" { // any other status is retried for a day
		s.service.behave(rejects(413, "too large"))
	} else if s.provider == "expo" {
		s.service.behave(rejects(200, `{"data":[{"status":"error","details":{"error":"MessageTooBig"}}]}`))
	} else {
		s.service.behave(s.refusals[0].conduct)
	}

	for i := range n {
		users = append(users, s.publish(fmt.Sprint("user", i), 1)...)
		s.awaitState(users[i:], "failed")
	}

	failures = s.awaitFailures(n, "failed")
	s.service.behave(conduct{})

	return users, failures
}

// awaitFailures waits until the failures page has n entries, which all have a state.
func (s *stage) awaitFailures(n int, state string) []failure {
	s.t.Helper()

	var page struct{ Failures []failure }
	s.await(fmt.Sprint(n, " failures in the state ", state), func() (any, bool) {
		s.must(s.g.Admin("/failures.json")).Decode(s.t, &page)
		return page, len(page.Failures) == n && !slices.ContainsFunc(page.Failures, func(f failure) bool { return f.State != state })
	})

	return page.Failures
}

// resendAsOperator sends the failures page's request. It may be called from any goroutine.
func (s *stage) resendAsOperator(node *gatewaytest.Gateway, f failure) (queued bool) {
	url := fmt.Sprintf("%s/resend?user=%s&notification=%d&channel=%s&seenAt=%d", node.AdminURL, f.UserID, f.Notification, s.name, f.StateAt)
	request := httptest.NewRequestWithContext(s.t.Context(), "POST", url, nil)
	request.RequestURI = ""
	request.Close = true
	request.Header.Set("Herald-Key", gatewaytest.Key)

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		s.t.Error(err)
		return false
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		s.t.Errorf("%s: %s %s, %v", url, response.Status, body, err)
	}

	return strings.Contains(string(body), `"queued":true`)
}

// resendTogether lets operators on each node resend the same failures at once. It returns how many requests were told
// that they had queued a message.
func (s *stage) resendTogether(nodes []*gatewaytest.Gateway, failures []failure) int {
	s.t.Helper()

	var queued atomic.Int64
	var operators sync.WaitGroup

	for i := range 3 * len(nodes) {
		operators.Go(func() {
			for _, f := range failures {
				if s.resendAsOperator(nodes[i%len(nodes)], f) {
					queued.Add(1)
				}
			}
		})
	}
	operators.Wait()

	return int(queued.Load())
}

func (s *stage) awaitFailedCount(want int) {
	s.t.Helper()
	s.await(fmt.Sprint(want, " failed messages on the dashboard"), func() (any, bool) {
		row := s.dashboard()
		return row, row.Listed == want
	})
}

func TestOperatorsResendEachFailureOnce(t *testing.T) {
	eachChannel(t, func(t *testing.T, c channel) {
		s := newStage(t, c)
		users, failures := s.failForGood(3)
		s.awaitFailedCount(3)

		first := s.g
		s.launch()
		nodes := []*gatewaytest.Gateway{first, s.g}

		expectQueued := func(when string, list []failure, want int) {
			t.Helper()
			if got := s.resendTogether(nodes, list); got != want {
				t.Errorf("%s: %d requests have queued a message, want %d", when, got, want)
			}
		}

		held := make(chan struct{})
		release := sync.OnceFunc(func() { close(held) })
		t.Cleanup(release)
		s.service.behave(conduct{wait: func() { <-held }})

		expectQueued("together", failures[:1], 1)
		expectQueued("while it is under way", failures[:1], 0)
		release()
		s.awaitFailedCount(2)

		expectQueued("with one that was sent", failures, 2)
		s.awaitSent(users)
		s.awaitNoResends()
		s.awaitFailedCount(0)

		// The claims expire after a minute.
		for _, user := range users {
			s.redis.Client().Del(t.Context(), "user:{"+user+"}:resendclaims")
		}

		expectQueued("much later", failures, 0)
		s.awaitNoResends()
		s.expectCopies(users, 1)

		s.resend(failures[0].UserID, fmt.Sprint(failures[0].Notification))
		s.awaitArrivals([]string{failures[0].UserID}, 2)
	})
}

func TestOperatorResendsAgainWhatHasFailedAgain(t *testing.T) {
	eachChannel(t, func(t *testing.T, c channel) {
		s := newStage(t, c)
		users, failures := s.failForGood(1)
		nodes := []*gatewaytest.Gateway{s.g}

		s.service.behave(c.refusals[0].conduct)
		s.resendTogether(nodes, failures)
		s.awaitDetail(users[0], "failed", "A resend was requested")
		s.awaitNoResends()
		s.awaitFailedCount(1)

		s.service.behave(conduct{})
		s.resendTogether(nodes, failures)
		s.awaitSent(users)
		s.expectCopies(users, 1)
		s.awaitFailedCount(0)
	}, "email", "webpush")
}

func TestOperatorsResendOnceWhatOnlyOneDeviceHasMissed(t *testing.T) {
	eachChannel(t, func(t *testing.T, c channel) {
		s := newStage(t, c)
		users := s.users("user", 1)
		nodes := []*gatewaytest.Gateway{s.g}

		address, response := s.service.add(s.g, users[0])
		s.must(response)
		s.service.mu.Lock()
		s.service.users[address] = "broken"
		s.service.mu.Unlock()

		broken := c.refusals[0].conduct
		broken.only = "broken"
		s.service.behave(broken)
		s.notify(`"userId":"` + users[0] + `"`)
		seen := s.awaitFailures(1, "sent_elsewhere")

		if s.resendAsOperator(s.g, failure{UserID: users[0], Notification: seen[0].Notification}) {
			t.Error("it was resent for an operator who has not seen that a device has it")
		}

		for _, want := range []int{1, 0} {
			if got := s.resendTogether(nodes, seen); got != want {
				t.Errorf("%d requests have queued it, want %d", got, want)
			}
			s.awaitNoResends()
			s.redis.Client().Del(t.Context(), "user:{"+users[0]+"}:resendclaims")
		}
		s.expectCopies(users, 2)
	}, "webpush")
}

func TestRetriesDoNotProlongTheClaimOfACrashedNode(t *testing.T) {
	eachChannel(t, func(t *testing.T, c channel) {
		s := newStage(t, c)
		users, failures := s.failForGood(1)
		rdb := s.redis.Client()
		key := "user:{" + users[0] + "}:resendclaims"

		// A node has claimed the failure ten seconds ago, and has died before it could queue the message.
		const left = 50 * time.Second
		rdb.ZAdd(t.Context(), key, redis.Z{Score: float64(time.Now().UnixMilli()), Member: fmt.Sprint(s.name, " ", failures[0].Notification)})
		rdb.PExpire(t.Context(), key, left)
		expiry := rdb.PTTL(t.Context(), key).Val()

		s.resendAsOperator(s.g, failures[0])
		if got := rdb.PTTL(t.Context(), key).Val(); got > expiry {
			t.Errorf("the claim had %v left, and has %v after a retry", expiry, got)
		}

		rdb.Del(t.Context(), key)
		s.resendAsOperator(s.g, failures[0])
		s.awaitSent(users)
		s.expectCopies(users, 1)

		if got := rdb.PTTL(t.Context(), key).Val(); got == -1 {
			t.Error("the new claim never expires")
		}
	}, "email")
}
