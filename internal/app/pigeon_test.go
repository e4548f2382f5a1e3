package app_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/internal/app"
	"herald/internal/delivery"
	"herald/internal/notify/via"
	"herald/internal/server/api/module"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
)

// pigeon is a delivery channel that no other package knows.
type pigeon struct{ greeter }

var viaPigeon = via.Register(via.Spec{
	Name: "pigeon", Personal: true, Scheduled: true, FloodLimited: true,
	Words: &via.Words{
		Message: "letter", Receiver: "loft", Service: "the pigeon post",
		None: "The user has no loft", NoneThen: "The user had no loft", Add: "Build the user a loft.",
		Rejections: []via.Rejection{via.WhenResponse("heavy", "Use thinner paper.")},
	},
})

func (*pigeon) Spec() via.Spec { return viaPigeon }

func (*pigeon) Label() any { return "Pigeon post" }

func (p *pigeon) Send(_ context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	switch m.UserID {
	case "homeless":
		return nil, nil
	case "wordy":
		return []delivery.Outcome{{Result: delivery.Refused, Detail: "too heavy"}}, nil
	}

	p.record("sent to " + m.UserID)

	return []delivery.Outcome{{Result: delivery.Sent}}, nil
}

func startPigeon(t *testing.T, settings ...string) (*pigeon, *apptest.Gateway) {
	p := new(pigeon)

	return p, apptest.StartWith(t, []app.Feature{only(module.Module{Delivery: p})}, append(settings, "HERALD_FALLBACK=*=1s:acked:pigeon")...)
}

func TestAModuleBringsADeliveryChannel(t *testing.T) {
	t.Parallel()

	p, g := startPigeon(t)
	succeed(t, g, "POST", "/notify", `{"userId":"alice","kind":"order","message":"hello"}`)

	p.await(t, "sent to alice")
	await.True(t, "it is counted", func() bool { return strings.Contains(g.Metrics(), `herald_fallback_total{outcome="pigeon_sent"} 1`) })
}

func TestAChannelsTraitsAndWordsAreAllThatItNeeds(t *testing.T) {
	t.Parallel()

	_, g := startPigeon(t, "HERALD_FLOOD_LIMIT=1/1h")
	digestAt := time.Now().UTC().Add(12 * time.Hour).Format("15:04")
	succeed(t, g, "PUT", "/users/patient/preferences", `{"emailSchedule":{"*":"daily"},"digestAt":"`+digestAt+`"}`)
	succeed(t, g, "PUT", "/users/allergic/preferences", `{"channels":{"*":{"pigeon":false}}}`)

	if options := succeed(t, g, "GET", "/users/ana/preferences?include=options", "").Body; !strings.Contains(options, `"pigeon"],"labels":{"pigeon":"Pigeon post"}`) {
		t.Error(options)
	}

	for _, c := range []struct{ userID, reason, words string }{
		{"popular", "sent", "via pigeon"},
		{"popular", "digest", "the limit for letters"},
		{"patient", "digest", "daily digest"},
		{"allergic", "turned_off", "turn on pigeon"},
		{"homeless", "no_receiver", "Build the user a loft."},
		{"wordy", "rejected", "Use thinner paper."},
	} {
		id := publishID(t, g, fmt.Sprintf(`{"userId":%q,"message":"hello"}`, c.userID))

		await.True(t, fmt.Sprint(c), func() bool {
			a := timelineOf(t, g, c.userID, "?notification="+id).Notifications[0]
			step := (*a.Channels)["pigeon"]

			return step.Reason == c.reason && strings.Contains(step.Detail+a.Advice, c.words)
		})
	}
}
