package explain

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// This file builds the part of a timeline's summary that explains why a user's email is turned off. The cause can be
// the user, the application's backend, or a default in the kinds file.

// turnedOff returns a finding if the user's email is turned off. If the user has unsubscribed, the finding says so.
// Otherwise it names the preference or mute that has most recently stopped an email.
func (m *emailFacts) turnedOff() Finding {
	if len(m.optOuts) > 0 {
		return m.unsubscribed()
	}

	found := Finding{Reason: delivery.TurnedOff, Advice: "The user can change that in the preferences panel."}

	some, all := m.choice.StopsEmail()
	if all {
		found.Text = "Email is turned off for all kinds in the user's preferences."
		if m.stops(Answer{}).Reason == delivery.Muted {
			found.Text = "Everything is muted for all kinds in the user's preferences, which also stops email."
		}

		return found.withSentence(skippedText("", m.countSkipped(delivery.TurnedOff, time.Time{}), ""))
	}

	found.partial = true

	stopped := filter(m.recent, func(a Answer) bool { return a.withheld() && m.stops(a).Reason != "" })

	// Prefer to report a setting that someone has chosen for this user. Report a default in the kinds file only if such
	// defaults have stopped every recent email.
	chosen := filter(stopped, func(a Answer) bool { return m.stops(a).By != delivery.Catalogue })
	unexplained := func(a Answer) bool { return a.email().State != "" && !m.offByDefault(a) }
	if len(chosen) > 0 || slices.ContainsFunc(m.recent[:min(len(m.recent), listed)], unexplained) {
		stopped = chosen
	}

	if len(stopped) == 0 {
		if some && len(m.recent) == 0 {
			found.Text = "Email is turned off for some kinds in the user's preferences."
			return found
		}

		return Finding{}
	}

	d := m.stops(stopped[0])
	found.Text = m.switchText(d, stopped[0])
	if d.By == delivery.Backend {
		found.Advice = "Only your application can change that."
	}

	same := filter(stopped, func(a Answer) bool { return m.switchText(m.stops(a), a) == found.Text && a.email().State != Pending })
	if len(same) > 0 {
		found.Text += " Of the recent notifications, " + were(len(same)) + " skipped for that."
	}

	return found
}

// withheld reports whether preferences have stopped a notification's email, or are going to.
func (a Answer) withheld() bool {
	reason := cmp.Or(a.email().foreseen, a.email().Reason)
	labelled := a.stored || a.labels() != (notify.Labels{})

	return labelled && (a.Cause == Muted || reason == delivery.Muted || reason == delivery.TurnedOff)
}

// stops checks the user's current preferences against the labels of the notification a. If they block email for those
// labels, it returns the blocking decision. Otherwise it returns the zero value.
func (m *emailFacts) stops(a Answer) delivery.Decision {
	return sendpolicy.Recipient{Choice: m.choiceFor(a.labels()), Fetched: m.fetched()}.BlockedBy(a.labels(), recipients.Email)
}

// offByDefault reports whether a notification's email was stopped only because its kind is off by default in the kinds
// file, and the user has still not turned the kind on.
func (m *emailFacts) offByDefault(a Answer) bool {
	byDefault := a.email().State == Skipped && a.email().by == delivery.Catalogue
	unlabelled := !a.stored && a.Kind == ""

	return (a.withheld() && m.stops(a).By == delivery.Catalogue) || (byDefault && unlabelled)
}

func (m *emailFacts) switchText(d delivery.Decision, a Answer) string {
	kind := "notifications without a kind"
	if a.Kind != "" {
		kind = "the kind " + m.kindName(a.Kind)
	}

	what := "Email is turned off for " + kind
	if d.Reason == delivery.Muted {
		what = "Everything is muted for " + kind
	}

	switch d.By {
	case delivery.ThingMute:
		return "The user has muted " + a.About + "."
	case delivery.Catalogue:
		return what + " by default, and the user has not turned it on."
	case delivery.Backend:
		return what + " by your application."
	case delivery.InWorkspace:
		return fmt.Sprintf("%s in the user's preferences for the workspace %s.", what, cmp.Or(a.WorkspaceName, a.Workspace))
	}

	return what + " in the user's preferences."
}

// methodPhrases complete the sentence "Unsubscribed from all email".
var methodPhrases = map[recipients.UnsubscribeMethod]string{
	recipients.ByLink:      ", by the link",
	recipients.ByPanel:     ", in the preferences panel",
	recipients.ByComplaint: ", by reporting an email as spam",
	recipients.ByBackend:   ", by your application",
	recipients.ByImport:    ", by an import",
}

// mainOptOut chooses which of the user's unsubscribes the summary describes. It prefers an unsubscribe from all email,
// and otherwise takes the one that has stopped the most emails. It returns the zero value if the user has none.
func (m *emailFacts) mainOptOut() recipients.Unsubscribe {
	switch {
	case len(m.optOuts) == 0:
		return recipients.Unsubscribe{}
	case m.optOuts[0].FromAll():
		return m.optOuts[0]
	}

	return slices.MaxFunc(m.optOuts, func(a, b recipients.Unsubscribe) int {
		return cmp.Or(cmp.Compare(m.stoppedBy(a), m.stoppedBy(b)), cmp.Compare(a.At, b.At))
	})
}

func (m *emailFacts) unsubscribed() Finding {
	u := m.optOut

	text := "Unsubscribed from " + m.scopeText(u)
	since := ""
	if u.At != 0 {
		text += " on " + day(time.UnixMilli(u.At))
		since = " since"
	}

	skipped := m.stoppedBy(u)
	atLeast := ""
	if u.FromAll() {
		skipped = m.countSkipped(delivery.TurnedOff, time.UnixMilli(u.At))
	} else if len(m.recent) >= listed && m.recent[listed-1].SentAt > u.At { // older notifications may have been skipped too
		atLeast = "At least "
	}

	_, all := m.choice.StopsEmail()
	found := Finding{
		Reason:  delivery.TurnedOff,
		Text:    text + methodPhrases[u.How] + ".",
		Advice:  "If the user asks for it, turn email back on.",
		partial: !all,
	}

	source := m.sourceText(u)
	if u.How == recipients.ByLink {
		found.PlainText = text + methodPhrases[u.How] + " in " + cmp.Or(source, "an email") + "."
	}

	found = found.withSentence(skippedText(atLeast, skipped, since))
	if source != "" {
		found = found.withSentence("The link was in "+source+".", "")
	}

	var more string
	switch {
	case u.FromAll() && !all:
		more = "Email is on again for some kinds."
	case !u.FromAll() && len(m.optOuts) > 1:
		more = "The user has " + many(len(m.optOuts)-1, "other unsubscribe") + "."
	}
	found = found.withSentence(more, more)

	if u.How == recipients.ByComplaint {
		found.Advice = respectComplaint
	}

	return found
}

// sourceText describes the email whose link the user followed to unsubscribe from all kinds. It returns "" if that
// email is unknown, or if u is another type of unsubscribe.
func (m *emailFacts) sourceText(u recipients.Unsubscribe) string {
	if u.How != recipients.ByLink || u.Kind != "*" || len(u.From) != 1 || u.From[0] == "" {
		return ""
	}

	return "an email of the kind " + m.kindName(u.From[0])
}

func (m *emailFacts) scopeText(u recipients.Unsubscribe) string {
	workspace := "the workspace " + cmp.Or(m.optOutName, u.Workspace)

	switch {
	case u.FromAll():
		return "all email"
	case u.Workspace == "":
		return "the kind " + m.kindName(u.Kind)
	case u.Kind == "*":
		return workspace
	}

	return "the kind " + m.kindName(u.Kind) + " in " + workspace
}

// stoppedBy counts the recent notifications whose email an unsubscribe has stopped.
func (m *emailFacts) stoppedBy(u recipients.Unsubscribe) int {
	return len(filter(m.mails, func(a Answer) bool {
		covered := (u.Workspace == "" || u.Workspace == a.Workspace) && recipients.Matches(u.Kind, a.Kind)

		return covered && a.email().Reason == delivery.TurnedOff && a.email().time().UnixMilli() >= u.At
	}))
}
