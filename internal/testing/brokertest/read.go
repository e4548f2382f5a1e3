package brokertest

import (
	"context"
	"encoding/json"
	"testing"

	"herald/internal/inbox"
	"herald/internal/notify"
)

// Reader reads the logs of users.
type Reader interface {
	After(ctx context.Context, userID string, after notify.ID, limit, bytes int) (inbox.Page, error)
}

// ReadAll returns a user's log, up to inbox.MaxPage entries.
func ReadAll(t testing.TB, b Reader, user string) []notify.Frame {
	t.Helper()
	page, err := b.After(t.Context(), user, 0, inbox.MaxPage, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	return page.Entries
}

// ShownGroup is the group in a frame.
type ShownGroup struct {
	Key               string
	Count, ActorCount int
	Actors            []notify.Actor
}

// GroupIn decodes the group of a frame.
func GroupIn(t *testing.T, frame string) ShownGroup {
	t.Helper()
	var f struct{ Group ShownGroup }
	if err := json.Unmarshal([]byte(frame), &f); err != nil {
		t.Fatalf("%v in %s", err, frame)
	}
	return f.Group
}

// GroupsOf returns the group of each item of a user.
func GroupsOf(t *testing.T, b Reader, user string) map[notify.ID]ShownGroup {
	t.Helper()
	all := map[notify.ID]ShownGroup{}
	for _, f := range ReadAll(t, b, user) {
		if f.JSON != "" {
			all[f.ID] = GroupIn(t, f.JSON)
		}
	}
	return all
}
