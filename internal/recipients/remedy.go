package recipients

import (
	"encoding/json"
	"slices"
	"strings"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// RemedyStep is a request that changes a user's preferences: either a PATCH or a resubscribe.
type RemedyStep struct {
	Resubscribes bool
	Workspace    string // the workspace of a PATCH; "" for the general preferences
	Body         []byte
}

// Remedy returns the API requests that would turn a channel on for a notification, in the order in which to send them.
// The user's timeline shows these requests as advice. They undo each preference that turns the channel off, which
// affects all kinds that the preference covers, and they leave other preferences alone. c must have been read for the
// labels l, and unsubscribes must come from Store.Unsubscribes.
func (c *Choice) Remedy(l notify.Labels, channel string, unsubscribes []Unsubscribe) (steps []RemedyStep) {
	after := Choice{
		Document:   c.clone(),
		catalogue:  c.catalogue,
		workspaces: map[string]*Document{l.Workspace: new(c.Workspace(l.Workspace).clone())},
	}
	general := switchEdit{document: &after.Document, channel: channel, switches: map[string]*bool{}}
	scoped := switchEdit{document: after.workspaces[l.Workspace], workspace: l.Workspace, channel: channel, switches: map[string]*bool{}}

	for {
		e := &general

		switch after.forbids(l, channel) {
		case "":
			return slices.Concat(steps, general.flush(), scoped.flush())
		case delivery.Catalogue:
			general.optIn(c.catalogue.optInPattern(l.Kind, channel))
			continue
		case delivery.InWorkspace:
			e = &scoped
		}

		pattern := decidingPattern(e.document.Channels, l.Kind, channel)
		if channel != Email || !slices.Contains(e.document.recordedPatterns(), pattern) {
			e.turnOn(l.Kind, channel == Email && after.ignoresOptIn(e.document, pattern))
			continue
		}

		request := Resubscription{Workspace: e.workspace}
		if e.workspace == "" || !slices.Equal(e.document.Unsubscribed, []string{everyKind}) {
			request.Kind = pattern
		}

		end := planResubscribe(unsubscribes, request.selects)
		if len(end.ended) == 0 { // the user unsubscribed after the list was read
			end.ended = []Unsubscribe{{Workspace: e.workspace, Kind: pattern, How: ByUnknown}}
		}
		request.UserAsked = end.needsConsent()

		body, _ := json.Marshal(request) // strings and booleans always encode
		steps = slices.Concat(steps, general.flush(), scoped.flush(), []RemedyStep{{Resubscribes: true, Body: body}})

		end.simulate("", general.document)
		if l.Workspace != "" {
			end.simulate(l.Workspace, scoped.document)
		}
		unsubscribes = end.left
	}
}

// simulate applies the resubscribe plan to d in memory only. Some email switches cannot be restored while another
// unsubscribe remains. simulate saves each of those in that unsubscribe (in e.left), to be restored when it ends too.
func (e resubscribePlan) simulate(workspace string, d *Document) {
	for i, inherited := range e.apply(workspace, d) {
		e.left[i].replaced = e.left[i].replaced.overriddenBy(inherited)
	}
}

// switchEdit changes one channel's switches in a document, and collects those changes for a PATCH.
type switchEdit struct {
	document  *Document
	workspace string
	channel   string

	switches map[string]*bool // the new values by kind pattern; nil removes the switch
	unmutes  bool
}

// turnOn removes the switch or mute that turns the channel off for a kind. needsNull means that the PATCH would ignore
// the value true.
func (e *switchEdit) turnOn(kind string, needsNull bool) {
	d := e.document

	if e.channel == Inbox && d.mutes(kind) {
		d.Muted = slices.DeleteFunc(d.Muted, func(pattern string) bool { return Matches(pattern, kind) })
		e.unmutes = true

		return
	}

	pattern := decidingPattern(d.Channels, kind, e.channel)

	e.switches[pattern] = nil
	if !needsNull && !strings.HasSuffix(pattern, "*") {
		e.switches[pattern] = new(true)
	}

	d.unset(pattern, e.channel)
}

func (e *switchEdit) optIn(pattern string) {
	e.document.set(pattern, e.channel, true)
	e.switches[pattern] = new(true)
}

// flush returns a PATCH with the changes since the last call, or nothing if there are none.
func (e *switchEdit) flush() []RemedyStep {
	if len(e.switches) == 0 && !e.unmutes {
		return nil
	}

	var muted []string
	if e.unmutes {
		muted = e.document.Muted
	}

	step := RemedyStep{Workspace: e.workspace, Body: patchBody(e.channel, e.switches, muted)}
	clear(e.switches)
	e.unmutes = false

	return []RemedyStep{step}
}

// channelsPatch is the "channels" field of a PATCH body.
type channelsPatch map[string]map[string]*bool

// patchBody returns the body of a PATCH. It omits the field "muted" if muted is nil.
func patchBody(channel string, switches map[string]*bool, muted []string) []byte {
	channels := channelsPatch{}
	for pattern, on := range switches {
		channels[pattern] = map[string]*bool{channel: on}
	}

	body, _ := json.Marshal(struct { // strings and booleans always encode
		Channels channelsPatch `json:"channels,omitempty"`
		Muted    []string      `json:"muted,omitzero"`
	}{channels, muted})

	return body
}

// optInPattern returns the pattern that a user must turn on to get a kind whose channel is off by default. That is
// normally the pattern of the kinds-file entry that sets this default. But if that entry covers a narrower entry that
// is also off by default, the result matches only the given kind, because the narrower entry needs its own opt-in.
func (c *Catalogue) optInPattern(kind, channel string) string {
	entry := decidingPattern(c.defaults, kind, channel)

	for pattern, switches := range c.defaults {
		on, named := switches[channel]
		if named && !on && pattern != entry && covers(entry, pattern) {
			return PatternFor(kind)
		}
	}

	return entry
}

// decidingPattern returns the most specific pattern that matches a kind and has a switch for the channel, or "" if
// there is none. switchOf picks its switch by the same rule.
func decidingPattern(patterns map[string]Switches, kind, channel string) (closest string) {
	best := 0

	for pattern, switches := range patterns {
		_, named := switches[channel]
		if named && rank(pattern, kind) > best {
			closest, best = pattern, rank(pattern, kind)
		}
	}

	return closest
}

func anyOff(patterns map[string]Switches, channel string) bool {
	for _, switches := range patterns {
		on, named := switches[channel]
		if named && !on {
			return true
		}
	}

	return false
}

func without(patterns []string, pattern string) []string {
	return slices.DeleteFunc(patterns, func(other string) bool { return other == pattern })
}
