package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"herald/internal/testing/gatewaytest"
)

// maxEvents keeps a bell and a timeline on one page.
const maxEvents = 90

// A generator makes a life of several scenes from a seed. It turns on a random part of the features
// and uses few names, so that any two features meet often in some lives.
type generator struct {
	*rand.Rand
	life

	theme    theme
	features map[string]bool
	users    []string
	kinds    []string
	channels []string
	events   []step
	bases    map[int]event // what each publish is a variant of

	// Of the current scene.
	base    event  // what the events of its current thread have in common
	pending []step // its publishes
	undos   []step // what takes back its changes, so that the next scene has readers
}

// rareFeatures are in this percentage of lives, because they are slow or excuse much. The others are in most.
var rareFeatures = map[string]int{"pages": 15, "app": 30, "leaving": 35, "flood": 12, "crowd": 5, "two nodes": 20, "ephemeral": 30, "contrast": 35}

func generate(seed uint64, scenes int, cluster, kills bool) life {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), theme: themes[seed%uint64(len(themes))]}
	g.features = map[string]bool{"": true, "kills": kills}
	g.bases = map[int]event{}

	g.users = users[:pick(g, 2, 2, 3)]
	g.kinds = slices.Concat(some(g, kinds, 1), kinds[:2], kinds[:1])
	g.channels = append([]string{"email"}, some(g, builtIn[1:], 0)...)

	g.setup = setup{
		Start:      time.Date(2031, time.June, 2+g.IntN(7), g.IntN(24), 10+g.IntN(40), 0, 0, time.UTC),
		Nodes:      1,
		Cluster:    cluster,
		Catalogue:  g.on("catalogue"),
		Rules:      g.on("rules"),
		App:        g.on("app"),
		Registered: some(g, workspaces, 0),
	}

	if g.on("two nodes") {
		g.Nodes = 2
	}

	for _, user := range g.users {
		g.add(g.arrival(user)...)
	}

	if g.on("flood") || g.on("crowd") || hasGuests(seed) {
		scenes--
	}

	for range scenes {
		g.scene()
	}

	if g.on("crowd") {
		g.crowdScene()
	}

	if g.on("flood") {
		g.floodScene()
	} else if g.on("contrast") {
		g.contrastScene()
	}

	g.shareFairly(seed)
	if isCurrent() || *releaseFlag == "0.11.0" { // earlier releases lack these features
		g.addEmails(seed)
		g.replaceMailer(seed)
		g.padTexts(seed)
		g.addStepsAndSMS(seed)
		g.emailScenes(seed)
		g.addPauses(seed)
		g.addWaits(seed)
	}

	if isCurrent() {
		g.addBookings(seed)
		g.addChanges(seed)
		g.addRefusals(seed)
	}

	if hasGuests(seed) {
		g.guestScene(seed)
	}

	return g.life
}

// isCurrent reports whether the program under test has all features that lives use.
func isCurrent() bool {
	return *releaseFlag == "" || !gatewaytest.Release{Version: *releaseFlag}.Before("0.12.0")
}

// on reports whether this life has a feature, which is decided when it is first asked for.
func (g *generator) on(feature string) bool {
	if _, ok := g.features[feature]; !ok {
		g.features[feature] = g.theme.has(feature) || g.chance(cmp.Or(rareFeatures[feature], 70))
	}

	return g.features[feature]
}

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func (g *generator) uses(feature string, percent int) bool {
	if g.theme.has(feature) {
		percent = 85
	}

	return g.on(feature) && g.chance(percent)
}

func pick[T any](g *generator, from ...T) T { return from[g.IntN(len(from))] }

// some returns a random part of a list, with at least that many elements.
func some(g *generator, from []string, least int) []string {
	for {
		part := slices.DeleteFunc(slices.Clone(from), func(string) bool { return g.chance(35) })
		if len(part) >= least {
			return part
		}
	}
}

func (g *generator) add(steps ...step) {
	for _, s := range steps {
		s.ID = len(g.Steps) + 1
		g.Steps = append(g.Steps, s)
	}
}

// arrival gives a new user her address, devices and topics.
func (g *generator) arrival(user string) []step {
	steps := []step{{Do: setAddress, User: user, Body: g.zone()}}

	for _, channel := range g.channels {
		if channel == "webpush" || channel == "mobile" {
			steps = append(steps, slices.Repeat([]step{{Do: addDevice, User: user, Channel: channel}}, pick(g, 1, 2))...)
		}
	}

	for _, topic := range pick(g, topics, topics, topics, some(g, topics, 1)) {
		steps = append(steps, step{Do: join, User: user, Topic: topic})
	}

	return steps
}

func (g *generator) publish(e event) {
	if len(g.events) == maxEvents {
		return
	}

	g.add(step{Do: publish, Event: e})
	g.bases[len(g.Steps)] = g.base
	g.events = append(g.events, g.Steps[len(g.Steps)-1])
	g.pending = append(g.pending, g.Steps[len(g.Steps)-1])
}

func (g *generator) event() event {
	e := event{Kind: pick(g, g.kinds...), Workspace: g.workspace(), About: pick(g, "", "issue:1", "issue:1", "issue:2", "issue:3")}

	switch {
	case g.uses("topics", 50):
		e.Topics = pick(g, topics[:1], topics[:1], topics[1:], topics)
		if g.chance(15) {
			e.Except = []string{pick(g, g.users...)}
		}
	case g.chance(85):
		e.Users = g.users
	default:
		e.Users = []string{pick(g, g.users...)}
	}

	switch {
	case g.uses("groups", 35):
		e.Group = pick(g, "thread", "likes")
	case g.uses("collapse keys", 15):
		e.Collapse = pick(g, "status", "status", "build")
	}

	if g.uses("schedules", 20) {
		e.Delay = pick(g, time.Second, 2*time.Minute, 30*time.Minute)
	}

	if g.uses("rules", 25) {
		e.Kind = pick(g, kinds[:2]...)
	} else {
		e.Fallback = g.fallback()
	}

	return e
}

// variant returns an event that differs from the scene's others in a few options.
func (g *generator) variant() event {
	e := g.base
	other := g.event()

	e.Synonyms = g.chance(15)
	e.Batch = g.chance(15)
	e.Twice = g.chance(10)
	e.Buttons = g.uses("buttons", 15)

	// Another kind starts another group, so a group's events mostly keep theirs.
	otherKinds := 45
	if e.Group != "" {
		otherKinds = 20
	}

	if g.chance(otherKinds) {
		e.Kind = other.Kind
	}

	if g.chance(25) {
		e.Fallback = pick(g, other.Fallback, other.Fallback, other.Fallback, fallback{})
	}

	if g.chance(15) {
		e.Users = other.Users
		e.Topics = other.Topics
		e.Except = other.Except
	}

	if g.chance(20) {
		e.Workspace = pick(g, e.Workspace, other.Workspace)
		e.About = pick(g, e.About, other.About)
		e.Group = other.Group
		e.Collapse = other.Collapse
	}

	if g.on("urgency") && g.chance(35) {
		e.Urgency = pick(g, "high", "high", "high", "low")
	}

	if g.uses("ttl", 20) {
		e.TTL = pick(g, 90*time.Second, 5*time.Minute, 30*time.Minute, 3*time.Hour, 3*day)
	}

	if g.uses("ephemeral", 5) {
		return event{Users: e.Users, Topics: e.Topics, Kind: e.Kind, Ephemeral: true}
	}

	return e
}

func (g *generator) fallback() fallback {
	f := fallback{
		After:  pick(g, 2*time.Minute, 2*time.Minute, 10*time.Minute),
		Unless: pick(g, "", "acked", "seen", "read", "read"),
		Via:    pick(g, g.channels, some(g, g.channels, 1)),
	}

	if g.chance(10) {
		f.After = pick(g, time.Second, time.Hour)
	}

	if len(g.channels) == len(builtIn) && g.chance(15) {
		f.Via = nil
	}

	if g.uses("digests", 45) {
		f.Digest = pick(g, 10*time.Minute, 10*time.Minute, time.Hour, time.Hour, 8*time.Hour)
	}

	return f
}

func (g *generator) workspace() string {
	if g.uses("workspaces", 80) {
		return pick(g, workspaces...)
	}

	return ""
}

func (g *generator) zone() string { return pick(g, "", "", "Asia/Tokyo", "-05:00") }
