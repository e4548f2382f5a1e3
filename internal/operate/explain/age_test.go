package explain

import (
	"slices"
	"testing"
	"time"

	"herald/internal/inbox/history"
)

func TestWritingTrimsAJournalByAge(t *testing.T) {
	e, id := newExplainer(t, nil)

	for _, age := range []time.Duration{4 * time.Hour, 3 * time.Hour, 30 * time.Minute, 0} {
		e.Journal.Keep(history.Event{UserID: "42", ID: id, What: history.Channel, At: time.Now().Add(-age)})
	}
	e.Journal.Flush()

	lines := e.Redis.LRange(t.Context(), e.Journal.key("42"), 0, -1).Val()
	if len(lines) != 2 {
		t.Errorf("want the two events within the retention, got %q", lines)
	}
}

func TestListingAFailureForgetsUsersWithOldOnes(t *testing.T) {
	e, _ := newExplainer(t, nil)

	err := e.Journal.list(t.Context(), "email", []Failure{
		{UserID: "old", At: time.Now().Add(-3 * time.Hour).UnixMilli()},
		{UserID: "new", At: time.Now().UnixMilli()},
	})

	users := e.Redis.ZRange(t.Context(), e.Journal.missedKey("email"), 0, -1).Val()
	if err != nil || !slices.Equal(users, []string{shortHash("new")}) {
		t.Errorf("users %q, %v", users, err)
	}
}
