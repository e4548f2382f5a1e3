package simulation

import (
	"fmt"
	"slices"
	"time"
)

// untilDue waits for the next time at which something is due.
var untilDue = step{Do: wait, How: "due", Wait: 8 * day}

// scene publishes two threads of related events, and interferes wherever they wait: in their delay, and then
// in a digest's window, in quiet hours, in a queue or between retries. It ends with what follows a message.
func (g *generator) scene() {
	g.base = g.event()
	g.pending = nil

	held := g.holdReaders()
	troubled := g.trouble()
	g.publishThread()

	if held {
		g.mayOverflow(g.base)
	}

	// The threads come due together, because a wait costs as much as many steps.
	first := g.base
	plan := g.stepsOf(first)[0]

	g.base = g.event()
	g.base.Delay = first.Delay

	if g.base.Fallback.After > 0 {
		g.base.Fallback.After = plan.After
	}

	g.publishThread()

	for _, waits := range []bool{first.Delay > 0, plan.Digest > 0, held || troubled} {
		if waits {
			g.interfere(1+g.IntN(2), onEvents)
			g.interfere(g.IntN(2), onReaders)
			g.add(untilDue)
		}
	}

	// Most steps go to the last wait, or little would be left for it.
	g.interfere(2+g.IntN(2), g.theme.moves)
	g.interfere(2+g.IntN(3), onEvents)
	g.interfere(1+g.IntN(3), onReaders)

	if g.uses("long outages", 15) {
		g.add(step{Do: pick(g, restart, restart, wait), Wait: pick(g, 36*time.Hour, 4*day)})
	}

	if troubled {
		g.add(pick(g, untilDue, step{Do: checkpoint}), step{Do: repair})
	}

	if g.uses("races", 15) {
		g.add(step{Do: wait, How: "race", Wait: 11 * time.Minute})
		g.interfere(2, onEvents)
	}

	g.add(slices.Repeat([]step{untilDue}, pick(g, 2, 2, 3))...)
	g.undo()
	g.interfere(1+g.IntN(3), afterwards)
}

func (g *generator) undo() {
	for _, s := range g.undos {
		if g.chance(90) {
			g.add(s)
		}
	}

	g.undos = nil
}

// holdReaders gives some readers quiet hours or a schedule.
func (g *generator) holdReaders() (held bool) {
	for _, field := range []string{"quietHours", "emailSchedule"} {
		if !g.uses(field, 25) {
			continue
		}

		held = true

		for _, user := range some(g, g.users, 1) {
			value := object{g.pattern(g.base.Kind): pick(g, "daily", "daily", "weekly")}
			if field == "quietHours" {
				value = g.hours(0)
			}

			g.patch(step{Do: prefer, User: user}, field, value, g.base)
		}
	}

	return held
}

// trouble keeps messages in a queue, or makes their attempts fail.
func (g *generator) trouble() bool {
	if !g.uses("troubles", 35) {
		return false
	}

	g.add(pick(g,
		step{Do: outage, Channel: "email"},
		step{Do: outage, Channel: pick(g, g.channels...)},
		step{Do: outage, Channel: g.channels[len(g.channels)-1]},
		step{Do: outage, Channel: "email", How: "busy"},
		step{Do: outage, Channel: "webpush", How: "busy"},
		step{Do: throttle, How: "pause"},
		step{Do: throttle, How: "rate"},
	))

	return true
}

// publishThread publishes variants of one event. In a burst, broadcasts wait for each other, and a group grows beyond what it holds.
func (g *generator) publishThread() {
	g.publish(g.variant())

	burst := 0
	repeated := g.base

	switch {
	case g.base.Group != "" && g.chance(12):
		burst = heldEvents + g.IntN(3)
	case g.base.Topics != nil && (g.base.Fallback.After == 0 || g.chance(15)):
		burst = 3
		repeated.Delay = pick(g, 0, time.Second, 2*time.Minute)
	}

	for range burst {
		g.publish(repeated)
	}

	for range 1 + g.IntN(2) {
		g.publish(g.variant())
	}
}

// contrastScene has pairs that differ in one respect, and little else that would excuse them: a workspace whose
// preferences contradict the general ones, and two kinds with one group key, of which a mark covers only the second.
func (g *generator) contrastScene() {
	g.undo()
	g.pending = nil

	g.base = event{Users: g.users[:2], Kind: kinds[0], About: "issue:4"}
	g.base.Fallback = fallback{After: 2 * time.Minute, Unless: pick(g, "acked", "acked", "seen"), Via: []string{"email"}}

	layers := pick(g,
		[]string{`{"emailSchedule":{%q:"daily"}}`, `{"emailSchedule":{%q:"immediate"}}`},
		[]string{`{"channels":{%q:{"email":true}}}`, `{"channels":{%q:{"email":false}}}`},
	)
	if g.chance(30) {
		slices.Reverse(layers)
	}

	for i, workspace := range []string{"", workspaces[0]} {
		g.add(step{Do: prefer, How: "PATCH", User: g.users[0], Workspace: workspace, Body: fmt.Sprintf(layers[i], g.pattern(kinds[0]))})

		e := g.base
		e.Workspace = workspace
		g.publish(e)
	}

	for _, kind := range kinds[:2] {
		e := g.base
		e.Users = g.users[1:2]
		e.Kind = kind
		e.Group = "thread"
		g.publish(e)
	}

	g.add(step{Do: mark, How: pick(g, "acked", "acked", "received"), User: g.users[1], Target: len(g.Steps)})
	g.add(step{Do: wait, Wait: 3 * time.Minute}, step{Do: followAdvice, User: g.users[0]})
}

// floodScene gives one digest more items than it lists, after some that it must list.
func (g *generator) floodScene() {
	g.undo()
	g.pending = nil

	g.base = event{Users: g.users[:1], Kind: kinds[0]}
	g.base.Fallback = fallback{After: 2 * time.Minute, Digest: time.Hour, Unless: "read", Via: []string{"email"}}

	for _, kind := range kinds[:3] {
		e := g.base
		e.Kind = kind

		if kind == g.base.Kind {
			e.Urgency = "high"
		}

		g.publish(e)
	}

	for range digestLines + g.IntN(5) {
		g.publish(g.base)
	}
}

// crowdScene broadcasts to a topic whose members do not fit into one page.
func (g *generator) crowdScene() {
	g.undo()
	g.pending = nil

	g.base = event{Topics: topics[:1], Kind: kinds[0], About: "issue:1"}
	g.base.Fallback = fallback{After: 2 * time.Minute, Via: []string{"email"}}

	g.add(step{Do: crowd, How: "add", Topic: topics[0]})
	g.publish(g.base)
	g.interfere(1, []move{
		{"", 1, edit, []string{"id"}},
		{"", 1, recall, []string{"id"}},
		{"", 1, deleteTopic, []string{"send"}},
		{"", 1, restart, nil},
	})
	g.add(step{Do: wait, Wait: 3 * time.Minute}, step{Do: crowd, How: "remove", Topic: topics[0]})
}
