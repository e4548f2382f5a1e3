package owed

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"herald/tests/model/site"
)

// The limits of a life with setup.Limits.
const (
	floodCount  = 2
	floodPeriod = time.Hour
)

var limitSettings = []string{fmt.Sprintf("HERALD_FLOOD_LIMIT=%d/%s", floodCount, floodPeriod), "HERALD_WORKSPACE_LIMIT=20/1m"}

// shareFairly adds the limits, the shared pause and discards to a life. It has its own random numbers, so that the rest
// of a seed's life does not depend on it.
func (g *generator) shareFairly(seed uint64) {
	g.Rand = rand.New(rand.NewPCG(seed, 1))

	g.Limits = seed%10 == 4
	if g.Limits && len(g.events) < maxEvents-10 {
		g.loopScene()
	}

	for i, s := range g.Steps {
		if s.Do == throttle && g.chance(40) {
			g.Steps[i].How = "hold"
		}
	}

	if g.chance(25) {
		g.insertDiscard()
	}
}

// loopScene sends one reader more e-mails of one flow than the limit allows.
func (g *generator) loopScene() {
	g.undo()

	g.base = event{Users: g.users[:1], Kind: kinds[1]}
	g.base.Fallback = fallback{After: 2 * time.Minute, Unless: "read", Via: []string{"email"}}

	for range floodCount + 4 {
		g.publish(g.base)
	}
}

// insertDiscard aims at a publish, some steps after it.
func (g *generator) insertDiscard() {
	target := pick(g, g.events...)

	s := step{ID: len(g.Steps) + 1, Do: discard, How: pick(g, "", "", "since", "allKinds", "allWorkspaces")}
	s.Target = target.ID
	s.Kind = target.Event.Kind
	s.Workspace = target.Event.Workspace

	g.Steps = slices.Insert(g.Steps, min(target.ID+g.IntN(12), len(g.Steps)), s)
}

// publishWithinLimit sends a publish. One that its workspace's limit rejects is then for nobody, so that the judge
// finds any trace of it.
func (p *player) publishWithinLimit(e *entry, path, body string, key []string) (response site.Response, limited bool) {
	p.say("POST %s %.600s", path, body)

	response = p.request(func() site.Response {
		response := p.site.Backend("POST", path, body, key...)

		limited = p.Limits && e.Event.Workspace != "" && response.Status == http.StatusTooManyRequests
		if limited {
			response.Status = http.StatusOK
		}

		return response
	})

	if limited {
		p.say("its workspace is over the limit")
		e.Event.Users = nil
		e.Event.Topics = nil
	}

	return response, limited
}

// mayFlood reports whether enough events of n's flow are published for the limit to hold back its e-mail.
func (h *history) mayFlood(n *notice) bool {
	if !h.Limits || n.isResend() || n.Urgency == "high" || h.locked(n.Kind, "email") {
		return false
	}

	inFlow := 0
	for i := range h.Entries {
		e := &h.Entries[i]
		if e.Do == publish && e.Event.Kind == n.Kind && e.Event.Workspace == n.Workspace {
			inFlow++
		}
	}

	return inFlow > floodCount
}

// mayBeSingle reports whether n's e-mail may be due by itself, by its fallback or the reader's schedule.
func (h *history) mayBeSingle(n *notice) bool {
	immediate := func(p person) bool { return p.schedule(n.event) != "" }

	return n.plan.Digest == 0 || h.held(n.user, span{n.born.From, never}, immediate) != no
}

// judgeFloodLimit checks that a reader gets no more single e-mails of a flow within a rest than the limit allows. One
// more may be a digest that lists a single item.
func (j *judge) judgeFloodLimit() {
	type burst struct {
		user, workspace, kind string
		end                   time.Time
	}
	counts := map[burst]int{}

	for i, m := range j.Messages {
		if !j.Limits || m.Channel != "email" || len(j.items[i]) != 1 || j.mayRepeat(m.At) {
			continue
		}

		n := j.items[i][0][0]
		if !j.mayFlood(n) || len(n.peers)+len(n.resends) > 0 || n.plan.Digest > 0 {
			continue
		}

		key := burst{m.User, n.Workspace, n.Kind, j.doneBy(m.At.Add(-lateSlack))}
		counts[key]++

		if counts[key] > floodCount+1 {
			j.blame("flood", n, "came at %s, after %d others of its flow", clock(m.At), counts[key]-1)
		}
	}
}
