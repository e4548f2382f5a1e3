package messaging_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
)

// wishCase is a row of testdata/wishes.json, the one table of what a user wants for a notification. The general
// preferences are stored first. An empty party means that the channel is on.
type wishCase struct {
	Name, Kind, Workspace string
	General, InAcme       json.RawMessage
	Mute                  bool
	Want                  struct{ InboxOffBy, EmailOffBy, Schedule string }
}

func loadWishes(t *testing.T) (cases []wishCase, kinds []byte, settings []string) {
	t.Helper()

	var table struct {
		Kinds json.RawMessage
		Cases []wishCase
	}
	text, err := os.ReadFile("testdata/wishes.json")
	if err == nil {
		err = json.Unmarshal(text, &table)
	}

	path := filepath.Join(t.TempDir(), "kinds.json")
	if err == nil {
		err = os.WriteFile(path, table.Kinds, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}

	return table.Cases, table.Kinds, []string{"HERALD_KINDS_FILE=" + path, "HERALD_LOG_RETENTION=30d"}
}

// store gives a user the case's choices, and returns the fields of its publish.
func (c wishCase) store(s site, userID string) (fields string) {
	if c.General != nil {
		s.call("PUT", "/users/"+userID+"/preferences", string(c.General))
	}
	if c.InAcme != nil {
		s.call("PUT", "/users/"+userID+"/preferences/workspaces/acme", string(c.InAcme))
	}
	if c.Mute {
		s.call("PUT", "/users/"+userID+"/inbox/mutes/issue:17?workspace="+c.Workspace, "")
	}

	fields = fmt.Sprintf(`"userId":%q,"kind":%q,"about":"issue:17"`, userID, c.Kind)
	if c.Workspace != "" {
		fields += fmt.Sprintf(`,"workspace":%q`, c.Workspace)
	}

	return fields
}

func (s site) preferences() *recipients.Store {
	return recipients.NewStore(s.rdb, redisx.Keyspace{}, time.Minute)
}

func TestPublishAndDecideAgreeOnPreferences(t *testing.T) {
	cases, kinds, settings := loadWishes(t)
	catalogue, err := recipients.ParseCatalogue(kinds)
	if err != nil {
		t.Fatal(err)
	}

	onEachRedis(t, func(s site) {
		store := s.preferences()
		store.SetCatalogue(catalogue)

		for i, c := range cases {
			userID := fmt.Sprint("user", i)
			for range 2 { // the publish script notes that the user has no preferences
				s.publish("before", fmt.Sprintf(`"userId":%q,"workspace":"acme"`, userID))
			}

			body := s.publish("x", c.store(s, userID))
			if strings.Contains(body, `"skipped":"muted"`) != (c.Want.InboxOffBy != "") {
				s.t.Errorf("%s: the publish returns %s", c.Name, body)
			}

			labels := notify.Labels{Kind: c.Kind, Workspace: c.Workspace, About: "issue:17"}
			choice, _, err := store.ReadUser(s.t.Context(), userID, false, labels)
			if err != nil {
				s.t.Fatal(err)
			}

			want := delivery.Decision{Action: delivery.Send}
			if c.Want.InboxOffBy != "" {
				want = delivery.Decision{Action: delivery.Skip, Reason: delivery.Muted, By: delivery.Party(c.Want.InboxOffBy)}
			} else if c.Want.EmailOffBy != "" {
				want = delivery.Decision{Action: delivery.Skip, Reason: delivery.TurnedOff, By: delivery.Party(c.Want.EmailOffBy)}
			}
			if got := delivery.Decide(delivery.Facts{Stored: choice.WishesFor(labels, recipients.Email, notify.UrgencyNormal)}); got != want {
				s.t.Errorf("%s: Decide says %+v, want %+v", c.Name, got, want)
			}

			if got := choice.ScheduleFor(labels, notify.UrgencyNormal, 30*24*time.Hour); got != c.Want.Schedule {
				s.t.Errorf("%s: the schedule is %q, want %q", c.Name, got, c.Want.Schedule)
			}
		}
	}, settings...)
}
