package simulation

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// This file has the scenes and rules for docs/reference/holding-messages.md.

const shortRetention = "7d"

// scheduleOf returns the schedule that applies to an event. A short retention makes weekly email daily.
func (s setup) scheduleOf(p person, e event) string {
	if p.schedule(e) == "weekly" && s.Retention == shortRetention {
		return "daily"
	}

	return p.schedule(e)
}

func (s setup) summaryEvery() time.Duration {
	if s.Retention == shortRetention {
		return 6 * day
	}

	return 14 * day
}

// mayBeSummarized reports whether a summary of a pause may have n at t. One is due when the user's oldest held email is
// old enough, or when the held ones fill half of the inbox.
func (j *judge) mayBeSummarized(n *notice, channel string, t time.Time) bool {
	mayBeHeld := func(o *notice) bool {
		sent := j.shown(o, channel, span{o.born.From, t.Add(-time.Hour)}) >= 0 && len(o.resends) == 0

		return o.user == n.user && o.stored != no && o.asksFor(channel) && o.born.From.Before(t) && !sent
	}
	held := slices.DeleteFunc(slices.Clone(j.notices), func(o *notice) bool { return !mayBeHeld(o) })

	// A notification that is no longer needed may still take up a place, but its age does not count.
	isOld := func(o *notice) bool {
		began := o.waitBegan(channel).From
		if t.Sub(began) < j.summaryEvery()-time.Minute || !j.obeysPause(o, channel) {
			return false
		}

		aged := span{earlier(began.Add(j.summaryEvery()-time.Minute), t.Add(-time.Hour)), t}

		return len(j.excuses(o, channel, aged).atLeast(yes)) == 0
	}

	// The flood limit may leave the rest of a summary for later.
	continues := func(m message) bool {
		summary := m.User == n.user && m.Paused && j.paused(n.user, span{m.At, m.At}) != no

		return summary && m.At.After(n.born.From) && !m.At.After(t) && (n.hasFiles() || (n.mustBeComplete() && m.Follows > 0))
	}

	due := slices.ContainsFunc(held, isOld) || (j.ShortLog && len(held) >= shortLog/2)

	return channel == "email" && (due || slices.ContainsFunc(j.Messages, continues))
}

// judgeWorkspace checks that a custom channel's message names the workspace of its notifications.
// The app chooses a customer's credentials by that field.
func (j *judge) judgeWorkspace(index int) {
	m := j.Messages[index]
	_, body, hasBody := strings.Cut(m.Whole, "{")
	if m.Channel != "sms" || !hasBody || len(j.items[index]) == 0 || j.full(index) {
		return
	}

	var request struct{ Data struct{ Workspace string } }
	_ = json.Unmarshal([]byte("{"+body), &request) // the mock has parsed it already

	first := j.items[index][0][0]
	if request.Data.Workspace != first.Workspace {
		j.blame("wrong workspace", first, "came by sms at %s with the workspace %q", clock(m.At), request.Data.Workspace)
	}
}

// addWaits chooses the retention, and varies the ways in which a life's messages wait.
func (g *generator) addWaits(seed uint64) {
	g.Rand = rand.New(rand.NewPCG(seed, 8))
	g.Retention = pick(g, shortRetention, "auto", "90d")
	g.LockedSMS = g.SMS && g.chance(50)

	interval := pick(g, "", `"1h"`, `"20m"`)

	for _, s := range slices.Clone(g.Steps) {
		own := &g.Steps[g.indexOf(s.ID)]

		switch {
		case s.Do == prefer && interval != "" && g.chance(60) && isCurrent():
			own.Body = strings.Replace(s.Body, pick(g, `"daily"`, `"weekly"`), interval, 1)

		case s.Do == outage && s.Channel == "sms" && g.chance(60):
			own.How = "busy"

		case s.Do == setAddress && g.chance(30) && isCurrent():
			g.insertAfter(s.ID, 0, step{Do: prefer, How: "PATCH", User: s.User, Body: `{"timezone":"Asia/Tokyo"}`})

		case s.Do == wait && g.chance(6):
			g.pauseBefore(s)
		}
	}

	if len(g.events) <= maxEvents-10 && !hasGuests(seed) && g.chance(85) {
		g.undo()
		g.add(step{Do: repair})

		g.pending = nil
		g.base = event{Users: g.users[:1], Kind: kinds[1], Email: true}
		g.base.Fallback = fallback{After: 2 * time.Minute, Unless: "read", Via: []string{"email"}}

		scenes := []func(){g.invoiceScene, g.invoiceScene, g.invoiceScene, g.holidayScene, g.sweepScene}
		if g.SMS {
			scenes = append(scenes, g.textScene, g.textScene, g.textScene)
		}

		pick(g, scenes...)()
	}
}

// pauseBefore starts a pause just before time passes, and often shortens it afterwards.
func (g *generator) pauseBefore(waiting step) {
	pause := step{Do: prefer, How: "PATCH", User: pick(g, g.users...), Body: g.pauseUntil()}
	g.insertAfter(waiting.ID, -1, pause)

	if g.chance(60) {
		pause.Body = `{"pausedUntil":"in 5m"}`
		g.insertAfter(waiting.ID, g.IntN(4), pause)
	}
}

func (g *generator) setPreferences(body string) {
	g.add(step{Do: prefer, How: "PATCH", Backend: true, User: g.users[0], Body: body})
}

// overflowCount is how many notifications with a hugeText are more than two emails can hold.
const overflowCount = 13

// mayOverflow sometimes adds more required emails than one digest can hold, to wait with an event.
func (g *generator) mayOverflow(with event) {
	if !isCurrent() || len(g.events) > maxEvents-2*overflowCount || !g.chance(25) {
		return
	}

	e := event{Users: g.users[:1], Kind: with.Kind, Email: true, Padding: hugeText}
	e.Fallback = fallback{After: 2 * time.Minute, Unless: "never", Via: []string{"email"}}

	for range overflowCount {
		g.publish(e)
	}
}

// invoiceScene lets a required email wait beside an ordinary one.
func (g *generator) invoiceScene() {
	g.setPreferences(pick(g, `{"pausedUntil":"in 3h"}`, `{"pausedUntil":"in 3h"}`, `{"emailSchedule":{"mention":"1h"}}`, `{"emailSchedule":{"mention":"daily"}}`))

	invoice := g.base
	invoice.Fallback.Unless = "never"
	invoice.Padding = pick(g, 0, longText, hugeText)

	g.publish(g.base)
	for range 1 + g.IntN(3) {
		g.publish(invoice)
	}

	g.mayOverflow(g.base)
	g.add(step{Do: wait, Wait: 3 * time.Minute})
	g.interfere(g.IntN(2), []move{{"", 9, edit, []string{"id"}}, {"", 3, mark, []string{"read"}}})
}

// holidayScene has days of notifications, often for a weekly digest, before and during a long pause.
func (g *generator) holidayScene() {
	g.setPreferences(fmt.Sprintf(`{"emailSchedule":{"mention":%q}}`, pick(g, "weekly", "weekly", "immediate")))

	live := func(days int) {
		for range days {
			g.publish(g.base)
			g.add(step{Do: wait, Wait: 3 * time.Minute}, step{Do: wait, Wait: day})
		}
	}

	length := "240h"
	if g.Retention == "auto" {
		length = "140h" // release 0.11.0 accepts no more, and must be able to play this scene too
	}

	live(2 + g.IntN(2))
	g.setPreferences(`{"pausedUntil":"in ` + length + `"}`)
	g.mayOverflow(g.base)
	live(2)

	for range 5 {
		g.add(step{Do: wait, Wait: day})
	}

	g.setPreferences(pick(g, `{"pausedUntil":null}`, `{"pausedUntil":"in 3h"}`, `{"pausedUntil":"in 72h"}`))
}

// sweepScene has a discard, which makes the gateway look for unneeded bodies, while a scheduled email waits.
func (g *generator) sweepScene() {
	scheduled := g.base
	scheduled.Delay = 30 * time.Minute
	g.publish(scheduled)

	discarded := g.base
	discarded.Kind = kinds[0]
	g.publish(discarded)

	g.add(step{Do: wait, Wait: time.Minute}, step{Do: discard, Kind: discarded.Kind})
	g.add(step{Do: wait, Wait: 2 * time.Minute}, step{Do: wait, Wait: 2 * time.Minute})
}

// textScene sends text messages from several workspaces, while something holds them or the app fails.
func (g *generator) textScene() {
	g.add(g.link(g.users[0]))

	g.base.Group = pick(g, "", "", "thread")
	g.base.Fallback = fallback{After: 2 * time.Minute, Unless: "read", Via: []string{"sms"}, Digest: pick(g, 0, 10*time.Minute)}
	g.base.MoreSteps = []fallback{{After: time.Hour, Unless: pick(g, "read", "never"), Via: []string{"email"}}}

	if g.chance(50) {
		g.add(step{Do: outage, Channel: "sms", How: "busy"})
	} else {
		g.setPreferences(pick(g, `{"pausedUntil":"in 30m"}`, `{"quietHours":null}`))
	}

	for range 2 {
		for range 1 + g.IntN(3) {
			e := g.base
			e.Kind = pick(g, kinds[1], kinds[1], kinds[2])
			e.Workspace = pick(g, "", workspaces[0], workspaces[1], workspaces[1])
			g.publish(e)
		}

		g.add(step{Do: wait, Wait: 3 * time.Minute}, step{Do: wait, Wait: 11 * time.Minute})
	}
}
