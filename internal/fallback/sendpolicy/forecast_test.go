package sendpolicy

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/recipients"
	"herald/limiter"
)

var (
	testEmail = via.Spec{Name: recipients.Email, Personal: true, Scheduled: true, FloodLimited: true, Standalone: true}
	testText  = via.Spec{Name: "sms", Personal: true, FloodLimited: true, QuietDigest: true, Custom: true}
)

// testUser stands in for the stores from which a forecast reads.
type testUser struct {
	Inbox
	preferences string        // fields in JSON
	pause       time.Duration // from sunday
	floodLimit  int           // emails an hour; 0 if there is no limit
}

func (testUser) Retention() time.Duration         { return 30 * 24 * time.Hour }
func (testUser) Catalogue() *recipients.Catalogue { return nil }

func (u testUser) ReadUser(context.Context, string, bool, ...notify.Labels) (recipients.Choice, recipients.Contact, error) {
	d, err := recipients.ParseDocument([]byte("{" + u.preferences + "}"))
	if u.pause > 0 {
		d.PausedUntil = sunday.Add(u.pause)
	}

	return *(&recipients.Choice{Document: d}).At(sunday), recipients.Contact{}, err
}

// testNotification is published on sunday, with a fallback by email.
type testNotification struct {
	emailID, kind string
	after, digest time.Duration
	urgency       notify.Urgency
}

const (
	withFile       = "x" + notify.AttachmentsMark
	withInvitation = withFile + notify.InvitationMark
)

// forecast returns the forecast for each of the notifications.
func (u testUser) forecast(t *testing.T, notifications ...testNotification) (forecasts []Forecast) {
	var recent *sendcontrol.RecentMessages
	if u.floodLimit > 0 {
		recent = &sendcontrol.RecentMessages{Limit: limiter.Limit{N: u.floodLimit, Per: time.Hour}, SentAt: map[sendcontrol.MessageKey]time.Time{}}
	}

	var pending []*PendingMessage
	var ids []notify.ID

	for i, n := range notifications {
		scope := DecisionScope{Channel: testEmail, ID: notify.ID(sunday.UnixMilli() + int64(i))}
		scope.Entry = QueueEntry{After: n.after, Digest: n.digest, Unless: notify.FallbackRead, Urgency: n.urgency}
		frame := fmt.Sprintf(`%s%d,"kind":%q,"emailId":%q,"message":1}`, notify.StoredHead, scope.ID, n.kind, n.emailID)

		c := scope.Single(inbox.Notification{JSON: frame}, true)
		c.recent = recent

		ids = append(ids, scope.ID)
		pending = append(pending, &PendingMessage{Candidates: []*Candidate{c}, Due: time.UnixMilli(int64(scope.ID)).Add(n.after)})
	}

	loader := FactLoader{Inbox: u, Preferences: u, Served: func(context.Context, string) (bool, error) { return true, nil }}

	all, err := loader.Forecast(t.Context(), sunday, pending...)
	if err != nil {
		t.Fatal(err)
	}

	for _, id := range ids {
		forecasts = append(forecasts, all[id][testEmail.Name])
	}

	return forecasts
}

const (
	quietAfternoon = `"quietHours":{"from":"11:00","to":"15:00","timezone":"UTC"}`
	pausedSundays  = `"pausedDays":["sun"]`
	dailyEmail     = `"emailSchedule":{"*":"daily"}`

	day = 24 * time.Hour
)

func TestForecastsOfHeldEmail(t *testing.T) {
	email := testNotification{}
	inDigest := testNotification{digest: 10 * time.Minute}
	invitation := testNotification{emailID: withInvitation}
	fileInDigest := testNotification{emailID: withFile, digest: 10 * time.Minute}
	urgentInDigest := testNotification{digest: 10 * time.Minute, urgency: notify.UrgencyHigh}
	urgentInvitation := testNotification{emailID: withInvitation, digest: 10 * time.Minute, urgency: notify.UrgencyHigh}

	for _, row := range []struct {
		name          string
		user          testUser
		notifications []testNotification
		want          string // the day of June and the time of each email
	}{
		{"a pause that ends in quiet hours", testUser{preferences: quietAfternoon, pause: 2 * time.Hour}, []testNotification{inDigest}, "1 15:00"},
		{"a pause that ends in the next quiet hours", testUser{preferences: quietAfternoon, pause: day}, []testNotification{inDigest}, "2 15:00"},
		{"a daily digest in a pause", testUser{preferences: dailyEmail, pause: day}, []testNotification{email}, "2 12:00"},
		{"a paused day", testUser{preferences: pausedSundays}, []testNotification{email, invitation}, "2 09:00, 2 09:00"},
		{"a summary", testUser{pause: 23 * day, floodLimit: 1}, []testNotification{email, invitation, invitation}, "15 12:00, 15 12:00, 15 13:00"},
		{"an urgent email in quiet hours", testUser{preferences: quietAfternoon}, []testNotification{inDigest, urgentInDigest}, "1 12:10, 1 12:10"},
		{"an urgent email in a pause", testUser{pause: 2 * time.Hour}, []testNotification{inDigest, urgentInDigest}, "1 14:00, 1 12:10"},
		{"an urgent invitation takes no digest along", testUser{preferences: quietAfternoon}, []testNotification{inDigest, urgentInvitation}, "1 15:00, 1 12:10"},
		{"files meet the flood limit", testUser{floodLimit: 1}, []testNotification{fileInDigest, fileInDigest, fileInDigest}, "1 12:10, 1 13:10, 1 14:10"},
	} {
		var times []string
		for _, f := range row.user.forecast(t, row.notifications...) {
			times = append(times, f.At.UTC().Format("2 15:04")+f.Reason)
		}

		if got := strings.Join(times, ", "); got != row.want {
			t.Errorf("%s: got %s, want %s", row.name, got, row.want)
		}
	}
}

// The manual promises the order of invitations that have the same fallback and urgency.
func TestEveryEmailIsSentAndInvitationsNeverSwap(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 0))

	for range 200 {
		holds := []string{pick(rng, "", quietAfternoon), pick(rng, "", "", pausedSundays), pick(rng, "", "", dailyEmail)}
		holds = slices.DeleteFunc(holds, func(hold string) bool { return hold == "" })
		user := testUser{preferences: strings.Join(holds, ","), pause: pick(rng, 0, 0, 2*time.Hour, 23*day), floodLimit: rng.IntN(3)}

		var notifications []testNotification
		var after time.Duration
		digest := pick(rng, 0, 10*time.Minute)

		for range 1 + rng.IntN(8) {
			after += pick(rng, 0, time.Minute, 40*time.Minute)

			n := testNotification{emailID: pick(rng, "", withFile, withInvitation), kind: pick(rng, "a", "b"), after: after, digest: digest}
			if n.emailID != withInvitation {
				n.digest = pick(rng, 0, 5*time.Minute)
				n.urgency = pick(rng, n.urgency, n.urgency, notify.UrgencyHigh)
			}

			notifications = append(notifications, n)
		}

		var lastInvitation time.Time

		for i, f := range user.forecast(t, notifications...) {
			if f.Action != delivery.Send || f.At.Before(sunday.Add(notifications[i].after)) {
				t.Fatalf("%+v with %+v: number %d has %+v", user, notifications, i, f)
			}

			if notifications[i].emailID != withInvitation {
				continue
			}

			if f.At.Before(lastInvitation) {
				t.Errorf("%+v with %+v: number %d overtakes at %v", user, notifications, i, f.At)
			}

			lastInvitation = f.At
		}
	}
}
