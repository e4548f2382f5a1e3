package simulation

import (
	"slices"
	"testing"
	"time"
)

// TestIntegrationShortLivesDropNoRefusal plays the lives in which the gateway once overrode a user or an operator, or
// hid or repeated a notification.
func TestIntegrationShortLivesDropNoRefusal(t *testing.T) {
	playShortLives(t, setup{Catalogue: true, Registered: workspaces[:1], Retention: shortRetention}, shortLivesOfRefusals())
	playShortLives(t, setup{App: true, Catalogue: true}, shortLivesWithoutTheApp())
	playShortLives(t, setup{}, shortLivesOfHeldWebhooks())
	playShortLives(t, setup{SMS: true, ShortSMS: true}, shortLivesOfHiddenEvents())
}

func via(channels ...string) func(*event) { return func(e *event) { e.Fallback.Via = channels } }

func ofKind(kind string) func(*event) { return func(e *event) { e.Kind = kind } }

func highUrgency(e *event) { e.Urgency = "high" }

func shortLivesOfRefusals() map[string][]step {
	optIn := func(workspace, pattern string) step {
		body := `{"channels":{"` + pattern + `":{"email":true,"webpush":false}}}`

		return step{Do: prefer, How: "PATCH", Backend: true, User: "ana", Workspace: workspace, Body: body}
	}
	complaint := step{Do: complain, User: "ana"}
	click := step{Do: unsubscribe, How: "click", User: "ana"}
	inAcme := comment(ungrouped, within("acme"))

	nights := choice(`{"quietHours":{"from":"20:00","to":"07:00"}}`)
	movesTo := func(zone string) step { return step{Do: setAddress, User: "ana", Body: zone} }

	return map[string][]step{
		"backend's PATCH follows a complaint": {
			inAcme, untilDue, complaint, optIn("", "*"), optIn("", "comment.new"), optIn("acme", "*"), inAcme,
		},
		"backend's PATCH follows an unsubscribe from a workspace": {inAcme, untilDue, click, optIn("acme", "*"), inAcme},
		"backend's PATCH follows an unsubscribe from a kind": {
			comment(), untilDue, {Do: unsubscribe, How: "kind", User: "ana"}, optIn("", "comment.new"), optIn("acme", "comment.new"),
			optIn("acme", "*"), inAcme,
		},
		"complaint comes 89 days after the email": {inAcme, untilDue, pause(89 * day), complaint, inAcme},
		"contact is deleted and saved without a zone": {
			choice(`{"timezone":"UTC"}`), movesTo("Asia/Tokyo"), nights, comment(), pause(3 * time.Minute),
			{Do: deleteAddress, User: "ana"}, movesTo(""), pause(3 * time.Minute),
		},
		"contact loses the zone of the quiet hours": {
			movesTo("Asia/Tokyo"), nights, movesTo(""), comment(), pause(3 * time.Minute),
		},
	}
}

func shortLivesWithoutTheApp() map[string][]step {
	alarm := comment(ungrouped, highUrgency, via("email", "webhook"))
	receipt := comment(ungrouped, ofKind("receipt"))
	ordinary := comment(ungrouped, via("email", "webhook"))

	// The publish makes the gateway fetch the mute.
	lostMute := []step{
		{Do: preferInApp, User: "ana", Body: `{"muted":["*"]}`}, ordinary, {Do: preferInApp, How: "down", User: "ana"}, pause(5 * time.Minute),
	}

	return map[string][]step{
		"app goes down after it has returned a mute": slices.Concat(
			[]step{alarm, receipt, ordinary}, lostMute,
			[]step{alarm, {Do: restart, Wait: 6 * day}, alarm, {Do: preferInApp, User: "ana", Body: `{}`}},
		),
		"pause meets the last fetched quiet hours": {
			{Do: addDevice, User: "ana", Channel: "webpush"},
			{Do: preferInApp, User: "ana", Body: `{"quietHours":{"from":"12:00","to":"15:00","timezone":"UTC"}}`}, receipt,
			{Do: preferInApp, How: "down", User: "ana"}, pause(3 * time.Minute), choice(`{"pausedUntil":"in 20m"}`),
			comment(via("email", "webpush")), pause(3 * time.Minute), pause(time.Hour), {Do: preferInApp, User: "ana", Body: `{}`},
		},
		"last fetched mute is a week old": slices.Concat(lostMute, []step{pause(7 * day), alarm}),
		"last fetched mute is cleared":    slices.Concat(lostMute, []step{{Do: preferInApp, How: "fail", User: "ana"}, alarm}),
	}
}

func shortLivesOfHeldWebhooks() map[string][]step {
	hold := step{Do: throttle, How: "hold"}
	hooked := comment(ungrouped, via("webhook"))
	collected := comment(ungrouped, via("webhook"), func(e *event) { e.Fallback.Digest = 10 * time.Minute })

	return map[string][]step{
		"operator's pause holds a webhook": {hold, hooked, comment(via("webhook")), pause(3 * time.Minute), pause(2 * day)},
		"discard covers a held webhook": {
			hold, hooked, comment(via("webhook"), ofKind("mention")), pause(3 * time.Minute), {Do: discard, Kind: "comment.new"},
		},
		"member of a held webhook digest is recalled": {
			hold, collected, collected, pause(3 * time.Minute), pause(11 * time.Minute), {Do: recall, How: "id", Target: 3, User: "ana"},
		},
		"operator's pause holds a webhook that is retried": {
			{Do: outage, Channel: "webhook"}, hooked, pause(3 * time.Minute), hold, pause(30 * time.Minute), pause(2 * day),
		},
		"discard covers a webhook that is retried": {
			{Do: outage, Channel: "webhook"}, hooked, pause(3 * time.Minute), {Do: discard, Kind: "comment.new"}, {Do: checkpoint},
		},
	}
}

func shortLivesOfHiddenEvents() map[string][]step {
	lateUrgent := comment(via("mobile"), highUrgency, func(e *event) { e.Fallback.After = 10 * time.Minute })
	text := comment(ungrouped, via("sms"), func(e *event) { e.Fallback.Digest = 10 * time.Minute })

	return map[string][]step{
		"mention and comment have one group key": {comment(ofKind("mention")), comment(), {Do: checkpoint}},
		"third of ten comments is recalled by its ID": append(
			slices.Repeat([]step{comment()}, 10), step{Do: recall, How: "id", Target: 3, User: "ana"}, step{Do: checkpoint},
		),
		"urgent event joins a group whose push is retried": {
			{Do: addDevice, User: "ana", Channel: "mobile"}, {Do: outage, Channel: "mobile"}, comment(via("mobile")),
			pause(3 * time.Minute), lateUrgent, {Do: repair}, pause(3 * time.Minute),
		},
		"digest of texts gets 413": append([]step{patchLink("ana", "{}")}, slices.Repeat([]step{text}, 2*maxTextEvents+1)...),
	}
}
