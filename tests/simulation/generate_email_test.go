package simulation

import (
	"math/rand/v2"
	"time"
)

const (
	longText = 700  // more than a digest shows of a text
	hugeText = 4000 // a few of these fill an email
)

// padTexts gives a third of the publishes a long text, and most of those that are only emailed.
func (g *generator) padTexts(seed uint64) {
	g.Rand = rand.New(rand.NewPCG(seed, 2))

	for i := range g.Steps {
		s := &g.Steps[i]

		if s.Do == publish && (g.chance(33) || (s.Event.NoBell && g.chance(70))) {
			s.Event.Padding = longText
		}
	}
}

// emailScenes ends some lives with a scene in which an email could lose an event, or get past the flood limit.
func (g *generator) emailScenes(seed uint64) {
	g.Rand = rand.New(rand.NewPCG(seed, 3))

	scenes := []func(){g.skippedRunScene, g.reportScene, g.scheduledGroupScene}
	if g.Limits {
		scenes = append(scenes, g.reportScene, g.resourceLoopScene, g.resourceLoopScene)
	}

	if len(g.events) > maxEvents-40 || !g.chance(60) {
		return
	}

	g.undo()
	g.pending = nil

	g.base = event{Users: g.users[:1], Kind: kinds[0], About: "issue:5", Email: g.chance(50)}
	g.base.Fallback = fallback{After: 2 * time.Minute, Unless: "read", Via: []string{"email"}}

	pick(g, scenes...)()
}

// skippedRunScene has a run of comments that are turned off or discarded, between mentions with the same group key.
func (g *generator) skippedRunScene() {
	g.base.Group = "thread"
	g.base.Padding = pick(g, 0, longText)
	g.base.Fallback.Digest = pick(g, 0, 0, 10*time.Minute)

	mention := g.base
	mention.Kind = kinds[1]

	for range pick(g, 1, 1, 3) {
		g.publish(mention)
	}

	for range heldEvents - 1 + g.IntN(3) {
		g.publish(g.base)
	}

	if g.chance(30) {
		g.add(step{Do: discard, Kind: g.base.Kind})
	} else {
		g.patch(step{Do: prefer, User: g.users[0]}, "channels", object{g.base.Kind: object{"email": false}}, g.base)
	}

	g.publish(mention)
}

// scheduledGroupScene has a mention, followed by comments with its group key that the reader wants daily or weekly.
func (g *generator) scheduledGroupScene() {
	schedules := object{kinds[0]: pick(g, "daily", "daily", "weekly"), kinds[1]: "immediate"}
	g.patch(step{Do: prefer, User: g.users[0]}, "emailSchedule", schedules, g.base)

	g.base.Group = "thread"

	mention := g.base
	mention.Kind = kinds[1]
	g.publish(mention)

	for range 1 + g.IntN(2) {
		g.publish(g.base)
	}
}

// reportScene collects long email-only notifications in a digest, often more than one email can hold, among some others.
func (g *generator) reportScene() {
	g.base.About = pick(g, "", "", g.base.About)
	g.base.Fallback.Digest = 10 * time.Minute

	if g.chance(20) {
		g.patch(step{Do: prefer, User: g.users[0]}, "emailSchedule", object{g.base.Kind: "daily"}, g.base)
	}

	report := g.base
	report.NoBell = true
	report.Fallback.Via = nil
	report.Padding = hugeText
	report.TTL = pick(g, 0, 0, 45*time.Minute)

	count := pick(g, 2, 12, 24, 24)
	if count == 2 {
		report.Padding = longText
	}

	for range count {
		report.Email = g.chance(80)
		g.publish(report)

		if g.chance(15) {
			g.publish(g.base)
		}
	}

	g.interfere(g.IntN(3), []move{{"", 9, edit, []string{"id"}}, {"", 3, recall, []string{"id"}}})
	g.add(step{Do: wait, Wait: 3 * time.Minute}, step{Do: wait, Wait: 11 * time.Minute})

	// The clock stops shortly before the reports expire, because a jump would pass their last chance.
	if report.TTL > 0 {
		g.add(step{Do: wait, Wait: 30*time.Minute + 30*time.Second})
	}
}

// resourceLoopScene asks for more short per-resource digests than the flood limit allows, in a row or at once.
func (g *generator) resourceLoopScene() {
	// In a workspace of its own, nothing that is left from other scenes can bring the combined digest forward.
	g.base.Workspace = "gamma"
	g.Registered = append(g.Registered, g.base.Workspace)

	g.base.Fallback.After = time.Second
	g.base.Fallback.Digest = time.Minute
	g.base.Fallback.DigestBy = "about"

	closing := step{Do: wait, Wait: 2 * time.Minute}
	inARow := g.chance(50)

	for _, about := range []string{"issue:5", "issue:6", "issue:7"} {
		e := g.base
		if !inARow {
			e.About = about
		}

		g.publish(e)

		if inARow {
			g.add(closing)
		}
	}

	g.add(closing, closing)
}
