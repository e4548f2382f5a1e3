package simulation

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// judgeChoices checks the stored preferences, which the other rules take as they are.
func (j *judge) judgeChoices() {
	for _, user := range slices.Sorted(maps.Keys(j.People)) {
		var before person
		owned := ownership{}
		var subscribed *person // her choices before she unsubscribed, unless she has changed them since

		for _, c := range j.People[user] {
			switch {
			case slices.Contains([]action{prefer, leave, erase, undo}, c.Step.Do):
				subscribed = nil
			case len(before.Unsubscribes) == 0 && len(c.Unsubscribes) > 0 && !before.hasEmailSwitches():
				subscribed = new(before)
			}

			problems := []string{
				j.wrongSwitch(before, c, subscribed), j.wrongWorkspaceSwitch(before, c, owned), j.wrongSchedule(c), j.wrongAdvice(c),
				wrongWrite(before, c, owned), wrongRejection(before, c), wrongLink(before, c), wrongPause(before, c),
				wrongResponse(before, c), wrongZone(before, c),
			}

			for _, problem := range problems {
				if problem != "" {
					detail := fmt.Sprintf("after %s's step %q at %s, %s", user, c.Step.Do, clock(c.To), problem)
					j.faults = append(j.faults, fault{rule: "choices", user: user, detail: detail})

					return
				}
			}

			owned.learn(before, c)
			before = c.person
		}
	}
}

// wrongSwitch checks that an unsubscribe stops the e-mail that it names and no other, until a step is meant to end it.
func (j *judge) wrongSwitch(before person, c change, subscribed *person) string {
	added := len(c.Unsubscribes) > len(before.Unsubscribes)
	ended := c.Step.Do == resubscribe && subscribed != nil && len(c.Unsubscribes) == 0

	for _, kind := range kinds {
		for _, workspace := range append([]string{""}, workspaces...) {
			wanted := c.wants(j.setup, kind, workspace, "email")
			stopped := slices.ContainsFunc(c.Unsubscribes, func(s scope) bool { return s.covers(kind, workspace) })

			ignored := stopped && wanted && !j.locked(kind, "email")
			spilled := added && !stopped && wanted != before.wants(j.setup, kind, workspace, "email")
			forgotten := ended && wanted != subscribed.wants(j.setup, kind, workspace, "email")

			if ignored || spilled || forgotten {
				return fmt.Sprintf("email of %s in %q is on: %t, with the unsubscribes %+v", kind, workspace, wanted, c.Unsubscribes)
			}
		}
	}

	return ""
}

// hasEmailSwitches reports whether she has a switch for all e-mail, which resubscribing removes too.
func (p person) hasEmailSwitches() bool {
	layers := append(slices.Collect(maps.Values(p.Workspaces)), p.General)

	return slices.ContainsFunc(layers, func(layer preferences) bool {
		_, ok := layer.Channels["*"]["email"]
		return ok
	})
}

// wrongSchedule checks the unsubscribe page's choice of one e-mail a day.
func (j *judge) wrongSchedule(c change) string {
	e := c.Step.Event
	if !strings.HasSuffix(c.Step.How, "daily") || j.locked(e.Kind, "email") || !c.wants(j.setup, e.Kind, e.Workspace, "email") {
		return ""
	}

	if schedule := c.schedule(e); schedule != "daily" && schedule != "weekly" {
		return fmt.Sprintf("%s in %q has the schedule %q", e.Kind, e.Workspace, schedule)
	}

	return ""
}

// wrongWrite checks that a PUT or PATCH leaves exactly the expected document, and changes no other.
func wrongWrite(before person, c change, owned ownership) string {
	if c.Step.Do != prefer {
		return ""
	}

	for _, workspace := range append([]string{""}, workspaces...) {
		want := leavesOf(before.layer(workspace))
		got := leavesOf(c.layer(workspace))

		switch {
		case c.Refused:
		case workspace == c.Step.Workspace:
			want = expectedLeaves(before.layer(workspace), c.Step)
			owned.keep(before, c.Step, want, got)
			before.allowIgnoredSwitches(c.Step, want, got)
			before.keepUnsubscribeFromAll(c.Step, want, got)
		case c.Step.Workspace == "" && turnsOff(c.Step.Body): // see wrongWorkspaceSwitch
			mayChange := func(name, _ string) bool {
				kept := c.Step.isBackendPut() && owned[preferenceEntry{workspace, name}] == yes
				return strings.HasPrefix(name, "/channels") && !kept
			}

			maps.DeleteFunc(want, mayChange)
			maps.DeleteFunc(got, mayChange)
		}

		dropEndedPause(want, c.To)
		dropEndedPause(got, c.To)

		for _, name := range slices.Concat(slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(got))) {
			if got[name] != want[name] {
				return fmt.Sprintf("%s in %q is %q, not %q", name, workspace, got[name], want[name])
			}
		}
	}

	return ""
}

// expectedLeaves returns the document that a write must leave (docs/preferences.md, docs/unsubscribes.md).
func expectedLeaves(before preferences, write step) map[string]string {
	want := leavesOf(before)
	written := leavesOf(json.RawMessage(write.Body))

	remove := func(path string) {
		maps.DeleteFunc(want, func(name, _ string) bool { return name == path || strings.HasPrefix(name, path+"/") })
	}

	// A PUT always replaces these three fields, and any other only if it has it. See also ownership.keep.
	if write.How == "PUT" {
		for _, path := range slices.AppendSeq([]string{"/muted", "/channels", "/quiethours"}, maps.Keys(written)) {
			remove("/" + strings.Split(path, "/")[1])
		}
	}

	for name := range written {
		remove(name)
	}

	maps.Copy(want, written)

	// An unsubscribe lasts until the user's own PATCH turns on email for its pattern.
	var unsubscribed []string

	for _, pattern := range before.Unsubscribed {
		name := "/channels/" + pattern + "/email"
		if want[name] != "true" || write.keepsUnsubscribes() {
			want[name] = "false"
			unsubscribed = append(unsubscribed, pattern)
		}
	}

	want["/unsubscribed"] = leavesOf(preferences{Unsubscribed: unsubscribed})["/unsubscribed"]

	return want
}

// keepUnsubscribeFromAll adds an unsubscribe from all email to the leaves that a write must leave. A document does not
// tell it from an ordinary switch, so only the user's steps do.
func (p person) keepUnsubscribeFromAll(write step, want, got map[string]string) {
	const name = "/channels/*/email"

	workspace := write.Workspace
	patched := want[name] != "" && !write.keepsUnsubscribes()

	if patched || leavesOf(p.layer(workspace))[name] != "false" {
		return
	}

	certain := slices.Contains(p.Unsubscribes, scope{Workspace: workspace}) || (p.OffInPanel && workspace == "")
	if certain || (p.HasUnsubscribed && got[name] == "false") {
		want[name] = "false"
	}
}

func lacksZone(body string) bool { return preferencesIn(body).QuietHours.lackZone() }

// wrongRejection checks that new quiet hours without a zone are rejected exactly if the gateway has none for the user.
func wrongRejection(before person, c change) string {
	if c.Step.Do != prefer || !lacksZone(c.Step.Body) {
		return ""
	}

	written := preferencesIn(c.Step.Body)
	hasZone := before.Zone+before.General.Timezone+written.Timezone != ""
	want := verdictOf(!hasZone && written.QuietHours != before.General.QuietHours)

	// The gateway need not ask the app during a write.
	if before.App.QuietHours.Timezone != "" {
		want = min(want, maybe)
	}

	if !want.allows(c.Refused) {
		return fmt.Sprintf("quiet hours without a zone were rejected: %t", c.Refused)
	}

	return ""
}

// wrongZone checks that quiet hours keep the zone that a contact loses, and that no other preference changes with it.
func wrongZone(before person, c change) string {
	if (c.Step.Do != setAddress && c.Step.Do != deleteAddress) || before.Zone == "" || c.Zone != "" {
		return ""
	}

	supplied := before.General.QuietHours.lackZone() || before.App.QuietHours.lackZone()
	if supplied && c.digestZone() != zones[before.Zone] {
		return fmt.Sprintf("her quiet hours have lost the zone %s", before.Zone)
	}

	want := leavesOf(before.General)
	got := leavesOf(c.General)

	if c.General.Timezone == before.Zone {
		want["/timezone"] = before.Zone
	}

	dropEndedPause(want, c.To)
	dropEndedPause(got, c.To)

	if !maps.Equal(got, want) {
		return fmt.Sprintf("her preferences are %+v", c.General)
	}

	return ""
}

// allowIgnoredSwitches lets a write ignore the switches that would turn on email after an unsubscribe, and no others.
// wrongSwitch checks that it has.
func (p person) allowIgnoredSwitches(write step, want, got map[string]string) {
	if !write.keepsUnsubscribes() {
		return
	}

	for _, pattern := range write.optIns() {
		name := "/channels/" + pattern + "/email"
		if want[name] == "true" && p.mayHaveUnsubscribed(pattern, write.Workspace) {
			want[name] = got[name]
		}
	}
}

// mayHaveUnsubscribed reports whether an unsubscribe may cover a pattern, in general or in a workspace.
func (p person) mayHaveUnsubscribed(pattern, workspace string) bool {
	return slices.ContainsFunc([]preferences{p.General, p.layer(workspace)}, func(layer preferences) bool {
		on, set := layer.Channels["*"]["email"]

		return (p.HasUnsubscribed && set && !on) || matchesAny(layer.Unsubscribed, pattern)
	})
}

// wrongResponse checks that a backend which tries to end an unsubscribe is told about the route that does.
func wrongResponse(before person, c change) string {
	if c.Step.Do != prefer || !c.Step.Backend || c.Refused || c.Referred {
		return ""
	}

	for _, pattern := range c.Step.optIns() {
		covers := func(s scope) bool { return s.covers(pattern, c.Step.Workspace) }
		if slices.ContainsFunc(before.Unsubscribes, covers) {
			return "the response does not name the route for resubscribing"
		}
	}

	return ""
}

// optIns returns the patterns for which a write turns on email.
func (s step) optIns() []string {
	channels := preferencesIn(s.Body).Channels

	return slices.DeleteFunc(slices.Sorted(maps.Keys(channels)), func(pattern string) bool { return !channels[pattern]["email"] })
}

// keepsUnsubscribes reports whether a write cannot end an unsubscribe. Only the user's own PATCH can.
func (s step) keepsUnsubscribes() bool { return s.Backend || s.How == "PUT" }

func (s step) isBackendPut() bool { return s.Backend && s.How == "PUT" }

func turnsOff(body string) bool {
	return strings.Contains(body, "false") || strings.Contains(body, `"muted":[`)
}

// dropEndedPause removes the end of a pause that is over, which a document may keep or not.
func dropEndedPause(leaves map[string]string, now time.Time) {
	end, err := time.Parse(time.RFC3339, leaves["/pauseduntil"])
	if err == nil && !end.After(now.Add(time.Second)) {
		delete(leaves, "/pauseduntil")
	}
}

// wrongWorkspaceSwitch checks that a general write turns off in each workspace what it turns off in general.
// A backend's PUT leaves the user's own switches alone.
func (j *judge) wrongWorkspaceSwitch(before person, c change, owned ownership) string {
	if c.Step.Do != prefer || c.Step.Workspace != "" || !turnsOff(c.Step.Body) {
		return ""
	}

	for pattern, switches := range preferencesIn(c.Step.Body).Channels {
		for channel := range switches {
			for _, kind := range kinds {
				on, set := c.General.Channels[pattern][channel]
				turnedOff := before.wants(j.setup, kind, "", channel) && !c.wants(j.setup, kind, "", channel)
				stillOn := func(workspace string) bool {
					kept := c.Step.isBackendPut() && owned.mayHaveSwitch(workspace, kind, channel)
					return c.wants(j.setup, kind, workspace, channel) && !kept
				}

				if set && !on && matchesAny([]string{pattern}, kind) && turnedOff && slices.ContainsFunc(workspaces, stillOn) {
					return fmt.Sprintf("%s of %s is still on in a workspace", channel, kind)
				}
			}
		}
	}

	return ""
}

// wrongLink checks that only an erasure, or a write that names the link, changes whether she is linked.
func wrongLink(before person, c change) string {
	want := before.linked() && c.Step.Do != erase

	if written, ok := preferencesIn(c.Step.Body).Linked["sms"]; ok {
		want = written != nil
	}

	if c.linked() != want {
		return fmt.Sprintf("she is linked to sms: %t", c.linked())
	}

	return ""
}

func (p person) layer(workspace string) preferences {
	if workspace == "" {
		return p.General
	}

	return p.Workspaces[workspace]
}

// leavesOf returns a document's values by their paths in lower case, with "" for null.
func leavesOf(document any) map[string]string {
	text, _ := json.Marshal(document)

	var fields object
	_ = json.Unmarshal(text, &fields)

	leaves := map[string]string{}

	for name, value := range fields {
		name = "/" + strings.ToLower(name)

		switch value.(type) {
		case nil:
			leaves[name] = ""
		case object:
			for inner, leaf := range leavesOf(value) {
				leaves[name+inner] = leaf
			}
		default:
			leaves[name] = fmt.Sprint(value)
		}

		// Each muted kind is an entry of its own.
		if patterns, ok := value.([]any); ok && name == "/muted" {
			leaves[name] = ""

			for _, pattern := range patterns {
				leaves[fmt.Sprint(name, "/", pattern)] = "true"
			}
		}
	}

	return leaves
}
