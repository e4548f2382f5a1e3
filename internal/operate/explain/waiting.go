package explain

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/recipients"
)

// This file builds the parts of a timeline's summary that describe emails that have not been sent yet.

// pending returns the forecasts of the user's pending emails whose predicted action is the given one (delivery.Send or
// delivery.Skip), soonest first.
func (m *emailFacts) pending(action delivery.Action) []sendpolicy.Forecast {
	var list []sendpolicy.Forecast

	for _, id := range slices.Sorted(maps.Keys(m.forecasts)) {
		fc, ok := m.forecasts[id][recipients.Email]

		// The notification's timeline row was read after the forecast was made, so the row may show that the email is
		// no longer pending.
		row, explained := m.answers[id]
		ended := explained && row.email().State != Pending && !fc.At.After(m.channel.now)

		if ok && fc.Action == action && !fc.Final && !fc.OnlyShown && !ended {
			list = append(list, fc)
		}
	}

	slices.SortStableFunc(list, func(a, b sendpolicy.Forecast) int { return a.At.Compare(b.At) })

	return list
}

// scheduled returns a finding if an email is waiting for a later time, or if the user gets email as a daily or weekly
// digest.
func (m *emailFacts) scheduled() Finding {
	found := Finding{Reason: reasonScheduled, Text: m.scheduleText()}
	if found.Text != "" {
		found.Advice = "The user chooses how often email comes in the preferences panel."
	}

	waiting := m.pending(delivery.Send)
	timed := slices.ContainsFunc(waiting, func(fc sendpolicy.Forecast) bool { return fc.At.After(m.channel.now) })
	if !timed && found.Text == "" {
		return Finding{}
	}

	complete := m.searchedAll && !m.incomplete
	if len(waiting) == 0 {
		if complete && m.nextPublish.IsZero() {
			found.Text += " Nothing is waiting for the next one."
		}

		found.Text = sentences(m.lostText(), found.Text)
		found.partial = true

		return found
	}

	count := "1 notification is waiting."
	if len(waiting) > 1 {
		count = fmt.Sprint(len(waiting), " notifications are waiting.")
	}
	if !complete {
		count = "At least " + count
	}

	found.Text = sentences(m.lostText(), found.Text, m.nextText(waiting[0], complete), count, m.floodText())

	return found
}

func (m *emailFacts) floodText() string {
	if !slices.ContainsFunc(m.mails, func(a Answer) bool { return a.email().flooded }) {
		return ""
	}

	return "The user has reached the limit for emails of one kind, so further ones are collected in a digest."
}

func (m *emailFacts) nextText(next sendpolicy.Forecast, complete bool) string {
	which := "The next email"
	if !complete || cmp.Or(m.nextPublish, next.At).Before(next.At) {
		which = "An email"
	}

	switch {
	case next.HeldUntil.After(m.channel.now) && next.At.After(m.channel.now):
		return which + " is due on " + dayAndTime(next.At) + ". The user's pause holds it."
	case !next.QuietUntil.IsZero():
		return which + " is held by the user's quiet hours, which end on " + dayAndTime(next.At) + "."
	case next.At.After(m.channel.now):
		return which + " is due on " + dayAndTime(next.At) + "."
	}

	return "An email is on its way."
}

// lostText returns a sentence about the next email that will be skipped. If there is none, it describes the newest
// email, provided that it was skipped. It leaves out the skip reasons that the summary reports separately, such as a
// missing address.
func (m *emailFacts) lostText() string {
	for _, fc := range m.pending(delivery.Skip) {
		if !slices.Contains(obstacles, fc.Reason) {
			return "A pending notification will be skipped, because " + whySkipped(fc) + "."
		}
	}

	if len(m.mails) > 0 && slices.Contains([]string{sendpolicy.Expired, delivery.LeftTopic, delivery.Discarded}, m.mails[0].email().Reason) {
		last := skipped(recipients.Email, time.Time{}, m.mails[0].email().Reason, "")
		return strings.Replace(last.Detail, "Not sent", "The last notification was not emailed", 1)
	}

	return ""
}
