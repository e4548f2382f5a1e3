package simulation

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file adds the steps that could take something from a user: replacements, a backend's writes and long outages.

// addChanges has its own random numbers, so that the rest of a seed's life does not depend on it.
func (g *generator) addChanges(seed uint64) {
	g.Rand = rand.New(rand.NewPCG(seed, 11))

	for _, s := range slices.Clone(g.Steps) {
		switch {
		case s.Do == publish && g.chance(s.Event.repeatChance()):
			g.repeat(s)

		case s.Do == prefer && !s.Backend && turnsOff(s.Body) && g.chance(50), s.Do == unsubscribe && g.chance(60):
			g.insertAfter(s.ID, g.IntN(4), g.backendPut(s.User, s.Workspace))

		case strings.Contains(s.Body, `"quietHours":{`) && g.chance(45):
			g.Steps[g.indexOf(s.ID)].Body = quietZone.ReplaceAllString(s.Body, `"timezone":null`)

			if g.chance(40) {
				g.insertAfter(s.ID, g.IntN(12), step{Do: setAddress, User: s.User, Body: g.zone()})
			}

			if g.chance(40) {
				g.insertAfter(s.ID, g.IntN(4), g.backendPut(s.User, ""))
			}
		}
	}

	if g.Retention == shortRetention && !hasGuests(seed) && g.chance(50) {
		g.lostWeekScene()
	}
}

var quietZone = regexp.MustCompile(`"timezone":"[^"]*"`)

// repeatChance returns the percentage of such events that are repeated under a collapse key.
func (e event) repeatChance() int {
	switch {
	case e.Collapse != "":
		return 50
	case e.Group != "" || e.NoBell || e.Ephemeral || e.ScheduleKey != "" || e.Padding == hugeText:
		return 0
	default:
		return 8
	}
}

// repeat gives a publish a collapse key, and replaces it at later points of its wait. A replacement may have another
// workspace, urgency or fallback.
func (g *generator) repeat(original step) {
	publishes := 0
	for _, s := range g.Steps {
		if s.Do == publish {
			publishes++
		}
	}

	if publishes > maxEvents-3 {
		return
	}

	e := original.Event
	if e.Collapse == "" {
		e.Collapse = "alert"
		g.Steps[g.indexOf(original.ID)].Event = e
	}

	last := original.ID

	for range 1 + g.IntN(3) {
		next := e

		switch g.IntN(10) {
		case 0, 1:
			next.Workspace = pick(g, "", workspaces[0], workspaces[1])
		case 2:
			next.Urgency = pick(g, "", "high")
		case 3:
			next.Fallback = pick(g, fallback{}, fallback{After: 5 * time.Minute, Unless: "read", Via: []string{"email"}})
			next.MoreSteps = nil
		}

		if g.chance(40) {
			last = g.insertAfter(last, 0, step{Do: wait, Wait: time.Minute})
		}

		last = g.insertAfter(last, pick(g, 0, 0, g.IntN(15)), step{Do: publish, Event: next})
	}
}

// backendPut returns a PUT by an app that knows nothing of the user's own choices.
func (g *generator) backendPut(user, workspace string) step {
	body := pick(g, `{"muted":[]}`, `{"muted":["news"]}`, `{"channels":{"tips":{"webpush":false}}}`, `{"channels":{"*":{"email":true}}}`)

	return step{Do: prefer, How: "PUT", Backend: true, User: user, Workspace: workspace, Body: body}
}

// lostWeekScene keeps a digest from being sent until the retention has removed its first notification.
// Another user then complains about an old email.
func (g *generator) lostWeekScene() {
	g.undo()
	g.add(step{Do: repair})

	e := event{Users: g.users[:1], Kind: kinds[1]}
	e.Fallback = fallback{After: 2 * time.Minute, Unless: "read", Digest: 8 * time.Hour, Via: []string{"email"}}

	g.add(step{Do: publish, Event: e}, step{Do: wait, Wait: 3 * time.Minute})
	g.add(step{Do: restart, Wait: 7*day + time.Hour}, step{Do: publish, Event: e})
	g.add(step{Do: complain, User: g.users[1]})
}

// alerts replaces a notification before it is due, while something may hold it, and after its message. Another
// workspace uses the same key.
func (u *guest) alerts() {
	e := u.event()
	e.Collapse = "alert"
	e.About = pick(u.generator, e.About, "") // without one, the key decides the email's thread
	e.Fallback.Unless = pick(u.generator, "read", "read", "seen", "acked", "never")
	e.Fallback.Digest = pick(u.generator, 0, 0, 10*time.Minute)

	elsewhere := e
	elsewhere.Workspace = workspaces[1]

	first := u.publish(0, e)
	u.publish(0, elsewhere)

	switch u.IntN(8) {
	case 0:
		u.do(beforeDue, step{Do: recall, How: "id", Target: first})
	case 1, 2:
		u.do(beforeDue, step{Do: mark, How: pick(u.generator, "seen", "acked", "read"), Target: first})
	case 3:
		e.Urgency = "high"
	case 4:
		e.Fallback.After = 5 * time.Minute
	}

	u.publish(beforeDue, e)
	u.publish(afterDue, e)
	u.publish(afterward, e)
}

// deadlines sends a group whose second event ends with the first, or shortly before it, or long before it.
func (u *guest) deadlines() {
	e := u.groupEvent()
	e.TTL = pick(u.generator, 0, briefLife, briefLife, briefLife)
	u.publish(0, e)

	e.TTL = pick(u.generator, 30*time.Second, briefLife-beforeDue, briefLife-beforeDue-30*time.Second, briefLife-beforeDue-2*time.Minute)
	u.publish(beforeDue, e)
	u.stopAt(afterward)
}

// discardedRun sends a long group, and discards the events in its middle. One of those is recalled too.
func (u *guest) discardedRun() {
	e := u.groupEvent()
	e.Kind = u.name + ".flood" // the discard covers no other guest
	e.Workspace = ""
	e.Fallback.After = 10 * time.Minute

	run := func(at time.Duration, length int) (ids []int) {
		for range length {
			ids = append(ids, u.publish(at, e))
		}

		return ids
	}

	run(0, 3)
	flood := run(beforeDue, 3)
	run(afterDue, heldEvents+1)

	u.do(afterDue, step{Do: discard, How: "span", Kind: e.Kind, Target: flood[0], Last: flood[2]})

	target := pick(u.generator, flood...)
	byRef := step{Do: recall, How: "thing", About: e.About, Target: target}
	u.do(afterDue, pick(u.generator, byRef, step{Do: recall, How: "id", Target: target}))
	u.stopAt(afterward)
}

// loseApp makes the app fail to return her preferences. When it responds again, it may have muted everything.
func (u *guest) loseApp(start, end time.Duration) {
	if u.chance(70) {
		u.loseAppAfterMute(start)
	} else {
		u.do(start, step{Do: preferInApp, How: "fail"})
	}

	u.do(end+justAfter, step{Do: preferInApp, Body: pick(u.generator, `{}`, `{}`, `{"muted":["*"]}`)})
	u.waitsUntil(end)
}

// loseAppAfterMute lets the gateway fetch a mute before the app goes down. The mute covers a notification that is
// already stored, and one that is published when the cache is no longer fresh.
func (u *guest) loseAppAfterMute(start time.Duration) {
	e := u.event()
	e.Kind = pick(u.generator, "alarm", "alarm", "receipt")
	e.Urgency = pick(u.generator, "", "high")
	e.Fallback.After = 10 * time.Minute
	e.Fallback.Via = append(slices.DeleteFunc(slices.Clone(u.via), func(channel string) bool { return channel == "webhook" }), "webhook")

	u.publish(0, e)
	u.do(0, step{Do: preferInApp, Body: fmt.Sprintf(`{"muted":[%q]}`, e.Kind)})
	u.publish(0, e) // which makes the gateway fetch the mute
	u.do(start, step{Do: preferInApp, How: "down"})

	if u.chance(25) {
		u.do(afterward, step{Do: preferInApp, How: "fail"})
	}

	u.publish(afterward, e)
}

// addRefusals lets a backend try to end unsubscribes with a PATCH, and lets an app reject long texts. It has its own
// random numbers, and adds no wait.
func (g *generator) addRefusals(seed uint64) {
	g.Rand = rand.New(rand.NewPCG(seed, 12))
	g.ShortSMS = g.SMS && !g.Limits && g.chance(60)

	for _, s := range slices.Clone(g.Steps) {
		if s.Do == complain || (s.Do == unsubscribe && g.chance(30)) {
			g.insertAfter(s.ID, 0, g.backendOptIn(s.User, pick(g, kinds[:2]...)))
		}
	}
}

// backendOptIn returns a PATCH that turns on email for a kind, whatever the user has said, and makes another change.
func (g *generator) backendOptIn(user, kind string) step {
	body := encode(object{"channels": object{g.pattern(kind): object{"email": true}, "tips": object{"mobile": false}}})
	workspace := pick(g, "", "", workspaces[0], workspaces[1])

	return step{Do: prefer, How: "PATCH", Backend: true, User: user, Workspace: workspace, Body: string(body)}
}
