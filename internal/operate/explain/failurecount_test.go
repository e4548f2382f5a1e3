package explain

import (
	"fmt"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
)

func skippedAfterBounce(userID string, at time.Time) history.Event {
	return history.Event{At: at, What: history.Channel, UserID: userID, ID: 7, Ref: "email", Why: delivery.Suppressed}
}

func resentEmail(userID string, at time.Time) history.Event {
	e := outcomeEvent(userID, "email", at, inbox.Delivery{Outcome: inbox.DeliverySent})
	e.Resent = true

	return e
}

func expectEmailCount(t *testing.T, j *Journal, want FailureCount) {
	t.Helper()
	j.Flush()

	counts, err := j.CountFailures(t.Context())
	if err != nil || counts["email"] != want {
		t.Errorf("got %+v and %v, want %+v", counts["email"], err, want)
	}
}

func TestCountLeavesOutWhatWasResent(t *testing.T) {
	_, rdb := embeddedRedis(t)
	j := journalOn(rdb)
	failed := time.Now().Add(-time.Minute)

	j.Keep(rejection("ana", "email", failed))
	j.Keep(rejection("bo", "email", failed))
	j.Keep(skippedAfterBounce("cy", failed))
	j.Keep(skippedAfterBounce("di", failed))
	expectEmailCount(t, j, FailureCount{Failed: 2, Suppressed: 2})

	j.Keep(resentEmail("ana", failed.Add(time.Second)))
	j.Keep(resentEmail("cy", failed.Add(time.Second)))
	expectEmailCount(t, j, FailureCount{Failed: 1, Suppressed: 1})

	j.Keep(rejection("cy", "email", failed.Add(2*time.Second))) // the resend has bounced
	expectEmailCount(t, j, FailureCount{Failed: 2, Suppressed: 1})

	for _, userID := range []string{"ana", "bo", "cy", "di"} {
		if err := j.Erase(t.Context(), userID); err != nil {
			t.Fatal(err)
		}
	}
	if keys := rdb.Keys(t.Context(), "failures*").Val(); len(keys) > 0 {
		t.Errorf("the erasure has left %q", keys)
	}
}

func TestSkippedEmailsDoNotPushOutFailures(t *testing.T) {
	_, rdb := embeddedRedis(t)
	j := journalOn(rdb)

	j.Keep(rejection("ana", "email", time.Now().Add(-time.Minute)))
	for i := range FailuresKept + 1 {
		j.Keep(skippedAfterBounce(fmt.Sprint("user", i), time.Now()))
	}

	expectEmailCount(t, j, FailureCount{Failed: 1, Suppressed: FailuresKept, Partial: true})
	expectFailures(t, j, "ana email")

	page, err := j.Failures(t.Context(), FailureQuery{Limit: 1, Suppressed: true})
	if err != nil || !page.Partial || page.Failures[0].Reason != delivery.Suppressed {
		t.Errorf("got %+v and %v", page, err)
	}
}
