package explain

import (
	"net/url"
	"slices"
	"strings"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// wishes returns who has a notification muted, and a channel turned off for it, now. It needs readChoice.
func (f *facts) wishes(l notify.Labels, channel string) delivery.Wishes {
	return f.choiceFor(l).WishesFor(l, channel, notify.UrgencyHigh)
}

// switchOf says how a channel stands now. by had turned it off when the message was skipped.
func (e *Explainer) switchOf(f *facts, l notify.Labels, channel string, by delivery.Party) string {
	now := f.wishes(l, channel).TurnedOff
	switch {
	case e.Broker.Preferences().Catalogue().Locks(l.Kind, channel):
		return "HERALD_KINDS_FILE now locks it, so it is always on for this kind."
	case now == "":
		return "It is on for this kind now."
	case now == delivery.Catalogue && by == now:
		return "That is still so."
	case now == delivery.Catalogue:
		return "Now it is off only by the default in HERALD_KINDS_FILE."
	case now == delivery.InWorkspace:
		return "The user's preferences for the workspace " + l.Workspace + " now have it off."
	}
	const off = "The user's preferences now have it off for "
	switch on, named := f.choice.Channels["*"][channel]; {
	case !named || on:
		return off + "this kind, not for all kinds."
	case channel == recipients.Email:
		return offForAllKinds
	}
	return off + "all kinds."
}

// turningOn says what to do about a channel that was turned off.
func (f *facts) turningOn(l notify.Labels, channel string) string {
	by := f.wishes(l, channel).TurnedOff
	advice := canTurnOn(channel) + " in the preferences."

	switch by {
	case "":
		return "There is no need to turn on " + channel + " for this kind any more."
	case delivery.Catalogue:
		advice = "Change the default for " + channel + " of this kind in HERALD_KINDS_FILE, or let the user opt in."
	case delivery.InWorkspace:
		advice = canTurnOn(channel) + " in the preferences for the workspace " + l.Workspace + "."
	}

	if channel == recipients.Email {
		advice = f.unsubscribes(l) + advice
	}

	return advice + " " + f.optingIn(l, channel)
}

// unsubscribes returns a sentence and a space for each narrow unsubscribe that covers a notification.
func (f *facts) unsubscribes(l notify.Labels) (text string) {
	choice := f.choiceFor(l)
	if choice.UnsubscribedFrom(l.Kind) != "" {
		text += "The user has unsubscribed from this kind, and turning email on for all kinds does not end that. "
	}
	if slices.Contains(choice.Workspace(l.Workspace).Unsubscribed, "*") {
		text += "The user has unsubscribed from this workspace, and the general preferences do not end that. "
	}

	return text
}

// optingIn names the requests that turn a channel on for a notification, and for all that the same choices stop.
func (f *facts) optingIn(l notify.Labels, channel string) string {
	var requests []string

	for _, step := range f.choiceFor(l).Remedy(l, channel, f.optOuts) {
		request := "PATCH " + f.preferencesPath()
		if step.Resubscribes {
			request = "POST /users/" + url.PathEscape(f.userID) + "/resubscribe"
		} else if step.Workspace != "" {
			request += "/workspaces/" + url.PathEscape(step.Workspace)
		}

		requests = append(requests, "send "+request+" with "+string(step.Body))
	}

	return "If the user asks for it, your backend can " + strings.Join(requests, ", and then ") + "."
}

func (f *facts) preferencesPath() string {
	return "/users/" + url.PathEscape(f.userID) + "/preferences"
}

// unmutings are what helps, by who has a kind muted.
var unmutings = map[delivery.Party]string{
	delivery.User:        "The user can unmute this kind in the preferences.",
	delivery.Catalogue:   "This kind is off by default: change that in HERALD_KINDS_FILE, or let the user opt in.",
	delivery.Backend:     "Unmute this kind in your backend, whose response to HERALD_RECIPIENTS_URL mutes it. The stored preferences cannot override that.",
	delivery.InWorkspace: "The user can unmute this kind in the preferences for its workspace.",
	delivery.ThingMute:   "GET /users/<id>/inbox/mutes lists what the user has muted.",
	"":                   "Check the user's stored preferences, the defaults in HERALD_KINDS_FILE, and what HERALD_RECIPIENTS_URL returns.",
}

// adviceOnMuted says what to do about a notification that a mute has kept from being stored.
func (e *Explainer) adviceOnMuted(f *facts, a Answer) string {
	l := a.labels()
	if l == (notify.Labels{}) && a.mutedBy == "" { // the record that names the party also has the labels
		return unmutings[""]
	}

	advice := e.unmuting(f, l)
	if e.Email && f.wishes(l, recipients.Email).TurnedOff != "" {
		advice += " Apart from that, email is turned off for this kind. " + f.turningOn(l, recipients.Email)
	}

	return advice
}

// unmuting says how to end all that mutes a notification now.
func (e *Explainer) unmuting(f *facts, l notify.Labels) string {
	advice := e.unmutingSteps(f, l)

	switch {
	case advice != "":
		return advice
	case e.Broker.Preferences().Catalogue().ObeysMutes(l):
		return "Neither this kind nor " + l.About + " is muted now."
	case l.About != "":
		return "This kind is not muted now, and it ignores mutes of resources."
	}

	return "This kind is no longer muted."
}

// unmutingSteps is unmuting, but returns "" if nothing mutes the notification.
func (e *Explainer) unmutingSteps(f *facts, l notify.Labels) string {
	var steps []string

	fetched := f.fetched()
	if fetched != nil && fetched.Wishes(l.Kind, notify.UrgencyHigh, f.choice.Now()).Muted != "" {
		steps = append(steps, unmutings[delivery.Backend], "Then send DELETE "+f.preferencesPath()+"/cache to apply that at once.")
	} else if fetched == nil && e.Preferences != nil {
		steps = append(steps, "HERALD_RECIPIENTS_URL is unavailable, so it is not known whether your backend mutes this kind now.",
			"Until it responds, the preferences that were fetched last apply, for up to seven days.")
	}

	if by := f.wishes(l, recipients.Inbox).TurnedOff; by != "" {
		steps = append(steps, unmutings[by], f.optingIn(l, recipients.Inbox))
	}
	if f.choiceFor(l).MutesThing(l) {
		steps = append(steps, howToUnmute(f.userID, l.Thing()))
	}

	return sentences(steps...)
}
