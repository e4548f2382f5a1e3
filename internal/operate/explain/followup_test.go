package explain

import (
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
)

func TestMessageThatFailsAgainIsListedOnce(t *testing.T) {
	_, rdb := embeddedRedis(t)
	now := time.Now()

	for _, at := range []time.Time{now.Add(-time.Minute), now} {
		node := journalOn(rdb)
		for _, userID := range []string{"ana", "bo", "cy"} {
			node.Keep(rejection(userID, "webpush", at))
		}
		node.Flush()
	}

	j := journalOn(rdb)
	expectFailures(t, j, "ana webpush", "bo webpush", "cy webpush")

	counts, err := j.CountFailures(t.Context())
	if err != nil || counts["webpush"].Failed != 3 {
		t.Errorf("the counts are %v, %v", counts, err)
	}
}

func TestStateAfterAFailure(t *testing.T) {
	record := func(at int64, device string, outcome inbox.DeliveryOutcome) history.Event {
		return outcomeEvent("ana", "mobile", time.UnixMilli(at), inbox.Delivery{At: at, Subscription: device, Outcome: outcome})
	}
	note := func(at int64, why string) history.Event {
		return history.Event{At: time.UnixMilli(at), What: history.Channel, ID: 7, Ref: "mobile", Why: why}
	}
	rejected := record(100, "phone", inbox.DeliveryRefused)

	for name, tt := range map[string]struct {
		other      history.Event
		read, gone bool
		want       State
	}{
		"nothing since":       {want: Failed},
		"accepted before":     {other: record(50, "phone", inbox.DeliverySent), want: Failed},
		"queued before":       {other: note(50, delivery.Queued), want: Failed},
		"resent":              {other: record(200, "phone", inbox.DeliverySent), want: Sent},
		"resent and read":     {other: record(200, "phone", inbox.DeliverySent), read: true, want: Sent},
		"retrying":            {other: record(200, "phone", inbox.DeliveryWaiting), want: Pending},
		"quiet hours":         {other: note(200, delivery.QuietHours), want: Pending},
		"unsubscribed":        {other: note(200, delivery.TurnedOff), want: Skipped},
		"another device":      {other: record(100, "tablet", inbox.DeliverySent), want: sentElsewhere},
		"read":                {read: true, want: notificationRead},
		"recalled or trimmed": {gone: true, want: notificationGone},
	} {
		var since trail
		since.Read = tt.read
		since.sort([]history.Event{tt.other, rejected}, rejected.ID)

		got := since.followUp(failuresOf(rejected)[0], !tt.gone)
		if got.State != tt.want {
			t.Errorf("%s: %+v, want %s", name, got, tt.want)
		}
	}
}

func TestFollowUpHasAFailureThatIsNotListedYet(t *testing.T) {
	listed := failuresOf(rejection("ana", "email", time.UnixMilli(100)))[0]

	var since trail
	since.Deliveries = []inbox.Delivery{{Channel: "email", At: 200, Outcome: inbox.DeliveryRefused, Status: 552}}
	since.sort(nil, listed.Notification)

	got := since.followUp(listed, true)
	if got.State != Failed || got.At != 200 || got.Detail != "552" {
		t.Errorf("got %+v", got)
	}
}
