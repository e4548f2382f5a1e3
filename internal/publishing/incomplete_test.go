package publishing

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/internal/inbox/history"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
	"herald/limiter"
)

const largeAudience = 200 // two pieces

// stopPartway publishes a batch whose last item is for users u0, u1 and so on, while the log of the last user is broken.
// The limit is in memory, and allows 1,000 notifications.
func stopPartway(t *testing.T, firstItems string) (_ *Publisher, done int) {
	t.Helper()

	p, _, rdb := newPublisher(t, redistest.Start(t))
	p.Limit = limiter.New(nil, "publish", limiter.Limit{N: 1000, Per: time.Hour}, limiter.Options{InMemory: true})
	p.History = new(history.Log)
	rdb.Set(t.Context(), fmt.Sprintf("user:{u%d}:log", largeAudience-1), "no stream", 0)

	var users []string
	for i := range largeAudience {
		users = append(users, fmt.Sprintf(`"u%d"`, i))
	}
	body := fmt.Sprintf(`{"notifications":[%s{"userIds":[%s],"message":1}]}`, firstItems, strings.Join(users, ","))

	_, err := p.Publish(t.Context(), "c", parse(t, "k", body))
	stopped, ok := errors.AsType[*broker.IncompleteError](err)
	if !ok {
		t.Fatalf("got %v", err)
	}

	return p, stopped.Done
}

func TestOnlyUsersWhomAStoppedRequestMissedHaveAFailure(t *testing.T) {
	t.Parallel()

	for _, firstItems := range []string{"", `{"userId":"later","message":1,"delay":600},`} {
		p, done := stopPartway(t, firstItems)

		for user, want := range map[string]bool{
			"later":                          false,
			"u0":                             false,
			fmt.Sprint("u", done-1):          false,
			fmt.Sprint("u", done):            true,
			fmt.Sprint("u", largeAudience-1): true,
		} {
			events, _ := p.History.Of(user)
			if failed := len(events) == 1 && events[0].What == history.Failed; failed != want {
				t.Errorf("with the first items %q, %s has the events %+v", firstItems, user, events)
			}
		}
	}
}

func TestOnlyTheStoredPartOfAStoppedRequestCountsTowardALimitInMemory(t *testing.T) {
	t.Parallel()

	p, done := stopPartway(t, "")

	if left := p.Limit.Check(t.Context(), "c", 0).Remaining; left != 1000-done {
		t.Errorf("%d of the limit are left", left)
	}
}
