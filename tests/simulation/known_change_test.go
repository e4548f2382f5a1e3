package simulation

import (
	"slices"
	"testing"
	"time"
)

// TestIntegrationShortLivesLoseNothing plays the lives in which default settings once lost a notification, or sent one
// that the user had turned off.
func TestIntegrationShortLivesLoseNothing(t *testing.T) {
	playShortLives(t, setup{}, shortLivesOfGroups())
	playShortLives(t, setup{}, shortLivesOfReplacements())
	playShortLives(t, setup{App: true, SMS: true}, shortLivesOfChoices())
	playShortLives(t, setup{Retention: shortRetention, Registered: workspaces}, shortLivesOfLongWaits())
}

func ungrouped(e *event) { e.Group = "" }

func within(workspace string) func(*event) { return func(e *event) { e.Workspace = workspace } }

func choice(body string) step { return step{Do: prefer, How: "PATCH", User: "ana", Body: body} }

func shortLivesOfGroups() map[string][]step {
	lasting := func(ttl time.Duration) func(*event) { return func(e *event) { e.TTL = ttl } }
	pushed := func(e *event) { e.Fallback.Via = []string{"email", "webpush"} }
	run := func(length int) []step { return slices.Repeat([]step{comment(pushed)}, length) }
	gap := pause(3 * spanMargin)
	broadcast := comment(func(e *event) {
		e.Users = nil
		e.Topics = topics[:1]
	})

	// A recall whose own ID is odd has no only=event.
	recalling := func(how string, target int) step { return step{Do: recall, How: how, Target: target, User: "ana"} }

	return map[string][]step{
		"recall by ID keeps the other event":     {comment(), comment(), recalling("id", 2)},
		"recalled broadcast keeps the other":     {comment(), broadcast, {Do: checkpoint}, {Do: checkpoint}, recalling("id", 2)},
		"only=group of the newest broadcast":     {comment(), broadcast, {Do: checkpoint}, recalling("whole", 2)},
		"only=group of an earlier broadcast":     {broadcast, {Do: checkpoint}, comment(), recalling("whole", 1)},
		"brief event follows a lasting one":      {comment(), comment(lasting(3 * time.Second))},
		"events with one deadline share a group": {comment(lasting(time.Hour)), pause(time.Minute), comment(lasting(58*time.Minute + 30*time.Second))},
		"small steps do not shorten a group": {
			comment(lasting(time.Hour)), comment(lasting(time.Hour - 40*time.Second)), comment(lasting(time.Hour - 80*time.Second)),
		},
		"counted event is discarded and recalled": slices.Concat(
			[]step{{Do: addDevice, User: "ana", Channel: "webpush"}}, run(3), []step{gap}, run(4), []step{gap}, run(heldEvents+1),
			[]step{{Do: discard, How: "span", Kind: "comment.new", Target: 6, Last: 9}},
			[]step{{Do: recall, How: "thing", About: "issue:1", Target: 7}},
		),
	}
}

func shortLivesOfReplacements() map[string][]step {
	alert := func(changes ...func(*event)) step {
		return comment(append(changes, ungrouped, func(e *event) { e.Collapse = "alert" })...)
	}
	digest := func(e *event) { e.Fallback.Digest = 10 * time.Minute }
	unless := func(condition string) func(*event) { return func(e *event) { e.Fallback.Unless = condition } }
	hooked := func(e *event) { e.Fallback.Via = []string{"email", "webpush", "webhook"} }
	pushed := func(e *event) {
		e.About = ""
		e.Fallback.Via = []string{"email", "webpush"}
	}

	soon := pause(70 * time.Second)
	quiet := choice(`{"quietHours":{"from":"12:00","to":"13:00","timezone":"UTC"}}`)

	return map[string][]step{
		"two workspaces use one collapse key": {alert(within("acme")), alert(within("beta")), alert()},
		"two workspaces use one push tag and one thread": {
			{Do: addDevice, User: "ana", Channel: "webpush"}, alert(within("acme"), pushed), untilDue, alert(within("beta"), pushed),
		},
		"alert repeats faster than its delay": slices.Repeat([]step{alert(), soon}, 5),
		"alert repeats in a digest":           {alert(digest), pause(3 * time.Minute), pause(9 * time.Minute), alert(digest), soon},
		"replacement is due as its webhook digest closes": {
			alert(digest, hooked), pause(150 * time.Second), alert(digest, hooked), pause(12 * time.Minute), pause(time.Hour),
		},
		"digest bounces after its replacement has joined the next": {
			comment(ungrouped, digest), alert(digest), pause(3 * time.Minute), {Do: outage, How: "busy", Channel: "email"},
			pause(11 * time.Minute), alert(digest), pause(3 * time.Minute), {Do: repair}, pause(5 * time.Minute),
			{Do: bounce, User: "ana"}, pause(time.Minute),
		},
		"alert repeats in quiet hours": {quiet, alert(), pause(49*time.Minute + 30*time.Second), alert(), pause(100 * time.Second)},
		"alert repeats in a queue":     {{Do: throttle, How: "hold"}, alert(), pause(3 * time.Minute), alert(), {Do: repair}, {Do: checkpoint}},
		"alert repeats in a pause": {
			choice(`{"pausedUntil":"in 10m"}`), alert(), pause(9*time.Minute + 50*time.Second), alert(), pause(80 * time.Second),
		},
		"alert repeats after it was seen":     {alert(unless("seen")), soon, {Do: mark, How: "seen", Target: 1, User: "ana"}, alert(unless("seen")), soon},
		"alert repeats after a recall":        {alert(), soon, {Do: recall, How: "id", Target: 1, User: "ana"}, alert(), soon},
		"alert repeats with unless never":     {alert(unless("never")), soon, alert(unless("never")), soon},
		"alert repeats with another fallback": {alert(), soon, alert(unless("seen")), soon},
	}
}

func shortLivesOfChoices() map[string][]step {
	put := func(workspace, body string) step {
		return step{Do: prefer, How: "PUT", Backend: true, User: "ana", Workspace: workspace, Body: body}
	}
	text := func(changes ...func(*event)) step {
		return comment(append(changes, ungrouped, func(e *event) { e.Fallback.Via = []string{"sms"} })...)
	}
	urgent := func(e *event) { e.Urgency = "high" }

	inAcme := choice(`{"muted":["tips"],"channels":{"mention":{"email":false}}}`)
	inAcme.Workspace = "acme"

	nights := choice(`{"quietHours":{"from":"20:00","to":"07:00"}}`)
	movesTo := func(zone string) step { return step{Do: setAddress, User: "ana", Body: zone} }

	return map[string][]step{
		"backend's PUT omits her choices": {
			choice(`{"muted":["tips"],"channels":{"*":{"sms":false}},"quietHours":{"from":"22:00","to":"07:00","timezone":"UTC"}}`),
			put("", `{"muted":["news"],"channels":{"mention":{"mobile":false}}}`), put("", `{"muted":[]}`),
		},
		"backend's PUT omits her choices in a workspace": {inAcme, put("acme", `{"muted":["news"]}`)},
		"backend's PUT turns on email after an unsubscribe": {
			comment(), untilDue, {Do: unsubscribe, How: "click", User: "ana"}, put("", `{"channels":{"*":{"email":true}}}`), comment(),
		},
		"app fails, and has muted the kind": {
			{Do: preferInApp, How: "fail", User: "ana"}, comment(ungrouped), comment(ungrouped, urgent), pause(3 * time.Minute),
			pause(time.Hour), {Do: preferInApp, User: "ana", Body: `{"muted":["comment.*"]}`},
		},
		"app fails for an hour": {
			{Do: preferInApp, How: "fail", User: "ana"}, comment(), pause(time.Hour), {Do: preferInApp, User: "ana", Body: `{}`},
		},
		"quiet hours use the contact's zone": {movesTo("Asia/Tokyo"), nights, comment(), pause(3 * time.Minute)},
		"quiet hours follow the contact":     {movesTo("Asia/Tokyo"), nights, comment(), untilDue, movesTo("UTC"), pause(2 * time.Minute)},
		"quiet hours find no zone":           {nights},
		"urgent text meets a quiet digest in a pause": {
			patchLink("ana", "{}"), choice(`{"quietHours":{"from":"12:00","to":"20:00","timezone":"UTC"}}`), text(), pause(3 * time.Minute),
			choice(`{"pausedUntil":"in 26h"}`), pause(time.Minute), text(urgent, func(e *event) { e.Fallback.Digest = 10 * time.Minute }),
			pause(3 * time.Minute), pause(11 * time.Minute),
		},
	}
}

func shortLivesOfLongWaits() map[string][]step {
	waiting := comment(ungrouped, func(e *event) { e.Fallback.Digest = 8 * time.Hour })

	return map[string][]step{
		"summary has a younger workspace": {
			choice(`{"pausedUntil":"in 240h"}`), comment(ungrouped, within("acme")), pause(2 * day),
			comment(ungrouped, within("beta")), pause(time.Hour), pause(4 * day), pause(time.Minute),
		},
		"digest outlasts the retention": {waiting, pause(3 * time.Minute), {Do: restart, Wait: 7*day + time.Hour}, comment(ungrouped)},
		"long digest prunes its oldest members": slices.Concat(
			[]step{choice(`{"quietHours":{"from":"06:00","to":"05:00","timezone":"UTC"}}`)},
			slices.Repeat([]step{waiting}, 10), []step{pause(3 * time.Minute), pause(5 * day)},
			slices.Repeat([]step{waiting}, 70), []step{pause(3 * time.Minute), pause(2*day - 3*time.Hour), pause(7 * time.Hour)},
			slices.Repeat([]step{waiting}, 10), []step{pause(3 * time.Minute), choice(`{"quietHours":null}`)},
		),
	}
}
