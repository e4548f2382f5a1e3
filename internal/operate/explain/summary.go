package explain

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/base/duration"
	"herald/internal/delivery"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// Limit: A timeline's summary looks only at the newest 20 notifications and the newest email. It mentions a mute, or a
// preference that turns off some kinds, only if that setting stops the email for one of those notifications.

// Summary describes a user's current situation, whichever part of the timeline was requested.
type Summary struct {
	Email Finding `json:"email"`
}

// Finding says why a user gets no email, or that nothing is wrong. It never contains an address, a title or an HTTP
// request.
type Finding struct {
	Reason string `json:"reason"`
	Text   string `json:"text"`
	Advice string `json:"advice,omitempty"`

	// PlainText and PlainAdvice are Text and Advice in the wording for support staff. summarize derives them with
	// forSupport, so a check sets PlainText itself only if that replacement of phrases is not enough.
	PlainText   string `json:"plainText"`
	PlainAdvice string `json:"plainAdvice,omitempty"`

	partial bool // the finding explains only some of the missing emails
}

// withSentence returns the finding with a sentence appended, in both wordings.
func (f Finding) withSentence(text, plainText string) Finding {
	f.PlainText = sentences(cmp.Or(f.PlainText, f.Text), plainText)
	f.Text = sentences(f.Text, text)

	return f
}

// The values of Finding.Reason, in addition to delivery.NoReceiver, delivery.Suppressed and delivery.TurnedOff.
const (
	reasonPaused     = "paused"
	reasonFailed     = "failed"
	reasonScheduled  = "scheduled"
	reasonNoFallback = "no_fallback"
	reasonSeenInApp  = "seen_in_app"
	reasonOK         = "ok"
)

// emailFacts holds the facts from which a user's Summary is made.
type emailFacts struct {
	*facts
	channel channelFacts
	recent  []Answer // newest first
	mails   []Answer // the notifications in recent that had an email fallback

	retention   time.Duration
	nextPublish time.Time // when the next scheduled notification is published; zero if there is none

	optOut     recipients.Unsubscribe // the unsubscribe that the summary describes, chosen by mainOptOut
	optOutName string                 // the name of optOut's workspace

	kindName func(kind string) string
}

// summarize checks the possible reasons why a user gets no email, in a fixed order, and returns the first finding. If
// that finding explains only some of the missing emails, the next finding's text is appended to it.
func (e *Explainer) summarize(ctx context.Context, f *facts) (*Summary, error) {
	m, err := e.readEmailFacts(ctx, f)
	if err != nil {
		return nil, err
	}

	var first Finding
	for _, check := range []func() Finding{m.noReceiver, m.suppressed, m.turnedOff, m.paused, m.failed, m.scheduled, m.noFallback, m.seenInApp} {
		next := check()
		if next.Reason == "" {
			continue
		}

		if first.Reason == "" {
			first = next
		} else {
			first = first.withSentence(next.Text, cmp.Or(next.PlainText, next.Text))
			first.Advice = sentences(first.Advice, next.Advice)
		}
		if !next.partial {
			break
		}
	}

	if first.Reason == "" {
		first = m.ok()
	}

	first.PlainText = forSupport(cmp.Or(first.PlainText, first.Text))
	first.PlainAdvice = forSupport(first.Advice)

	return &Summary{Email: first}, nil
}

func (e *Explainer) readEmailFacts(ctx context.Context, f *facts) (*emailFacts, error) {
	rows, _, err := e.page(ctx, f, notify.MaxID, listed, false)
	if err != nil {
		return nil, err
	}

	i := slices.IndexFunc(f.journal, func(e history.Event) bool { return e.What == history.Outcome && e.Ref == recipients.Email })
	if i >= 0 && !slices.ContainsFunc(rows, func(r row) bool { return r.place == int64(f.journal[i].ID) }) {
		rows = append(rows, e.rowOf(ctx, f, f.journal[i].ID, 0))
	}

	m := &emailFacts{facts: f, kindName: e.kindName, channel: e.channelFacts(ctx, f, recipients.Email), retention: e.Broker.Boxes().Retention()}
	if m.recent, err = e.answers(ctx, f, rows); err != nil {
		return nil, err
	}
	m.mails = filter(m.recent, func(a Answer) bool { return a.email().State != "" })

	later, _, err := e.Schedule.List(ctx, f.userID, "", 1)
	if err != nil {
		return nil, err
	}
	if len(later) > 0 {
		m.nextPublish = later[0].At
	}

	m.optOut = m.mainOptOut()
	m.optOutName, err = e.readName(ctx, f, m.optOut.Workspace)

	return m, err
}

// email returns the notification's step for email, or the zero value if it has none.
func (a Answer) email() Step { return (*a.Channels)[recipients.Email] }

func filter(list []Answer, keep func(Answer) bool) []Answer {
	return slices.DeleteFunc(slices.Clone(list), func(a Answer) bool { return !keep(a) })
}

func (m *emailFacts) noReceiver() Finding {
	if m.contact.Email != "" {
		return Finding{}
	}

	return Finding{
		Reason: delivery.NoReceiver,
		Text:   "No email address is stored for this user.",
		Advice: "Have your application store the user's address, and then resend what was missed.",
	}.withSentence(skippedText("", m.countSkipped(delivery.NoReceiver, time.Time{}), ""))
}

func (m *emailFacts) suppressed() Finding {
	bounce := m.contact.Bounce()
	if bounce == nil {
		return Finding{}
	}

	at := time.UnixMilli(bounce.At)
	text := "An email bounced on " + day(at) + ", so the " + addressSuppressed + "."

	return Finding{
		Reason: delivery.Suppressed,
		Text:   text,
		Advice: "Check the address with the user. If it is wrong, have it corrected in your application. Then resend what was missed, which also " + endsSuppression,
	}.withSentence(skippedText("", m.countSkipped(delivery.Suppressed, at), " since"))
}

// countSkipped counts the notifications whose email was skipped for a reason since the given time. It combines two
// sources. The user's journal reaches further back, but the recent notifications' delivery receipts are written sooner.
func (m *emailFacts) countSkipped(reason string, since time.Time) int {
	ids := map[notify.ID]bool{}
	for _, e := range m.journal {
		ofEmail := e.What == history.Channel && slices.Contains(strings.Split(e.Ref, "+"), recipients.Email)
		if ofEmail && e.Why == reason && !e.At.Before(since) {
			ids[e.ID] = true
		}
	}

	for _, a := range m.mails {
		s := a.email()
		if s.Reason == reason && !s.time().Before(since) {
			ids[a.ID] = true
		}
	}

	return len(ids)
}

// skippedText returns a sentence about n skipped emails in both wordings, or nothing if n is 0.
func skippedText(lead string, n int, when string) (text, plainText string) {
	if n == 0 {
		return "", ""
	}

	_, verb, _ := strings.Cut(were(n), " ")
	rest := " " + verb + " skipped" + when + "."

	return fmt.Sprint(lead, n, rest), lead + many(n, "email") + rest
}

func were(n int) string {
	if n == 1 {
		return "1 was"
	}

	return fmt.Sprint(n, " were")
}

// time returns At as a time.Time, or the zero time if it is unknown.
func (s Step) time() time.Time {
	if s.At == nil {
		return time.Time{}
	}

	return time.UnixMilli(*s.At)
}

func (m *emailFacts) paused() Finding {
	found := Finding{Reason: reasonPaused, Advice: "Tell whoever operates Herald. What is waiting is sent afterwards."}

	switch {
	case m.channel.unserved:
		found.Text = "No gateway has a mail server configured, so no email is sent to anybody."
		found.Advice = "Tell whoever operates Herald."
	case m.sending.wentBack:
		found.Text = "Herald has paused all sending because its storage went back to an earlier state, so no email is sent to anybody."
	case m.sending.allPaused(), m.sending.shared:
		found.Text = "The operator has paused all sending, so no email is sent to anybody."
	case m.channel.pause != "":
		found.Text = "Email is paused for everybody: " + strings.TrimSuffix(m.channel.pause, ".") + "."
	case slices.ContainsFunc(m.mails, func(a Answer) bool { return a.email().Reason == reasonPaused }):
		found.Text = "An email is held back, because the mail server took none at the last attempt."
	case slices.ContainsFunc(m.mails, func(a Answer) bool { return a.email().Reason == delivery.NoPreferences }):
		found.Text = "An email is held back, because your app does not return the user's preferences."
	case slices.ContainsFunc(m.mails, func(a Answer) bool { return a.email().overdue }):
		found.Text = "An email is overdue, because Herald's storage is full."
	default:
		return Finding{}
	}

	return found
}

// latest returns the newest email step that has one of the given states, or the zero value.
func (m *emailFacts) latest(states ...State) (latest Step) {
	for _, a := range m.mails {
		s := a.email()
		if slices.Contains(states, s.State) && (latest.State == "" || s.time().After(latest.time())) {
			latest = s
		}
	}

	return latest
}

// failed returns a finding if the last email has failed, unless the address has been changed since.
func (m *emailFacts) failed() Finding {
	last := m.latest(Sent, Failed)
	if last.State == Failed && !m.readdressed(last) {
		text := "The last email failed on " + day(last.time())
		if last.response != "" {
			text += ": " + strings.TrimSuffix(last.response, ".")
		}

		return Finding{Reason: reasonFailed, Text: text + ".", Advice: adviceForSupport(last.remedy)}
	}

	if slices.ContainsFunc(m.mails, func(a Answer) bool { return a.email().Reason == "retrying" && a.email().foreseen == "" }) {
		return Finding{Reason: reasonFailed, Text: "An attempt to send an email has failed, and will be retried.", Advice: "Wait for the retry."}
	}

	return Finding{}
}

// howOften describes an email schedule. It returns "" for a schedule that makes no email wait.
func howOften(schedule string) string {
	if interval := recipients.IntervalOf(schedule); interval > 0 {
		return "at intervals of " + duration.Spell(interval)
	}

	return map[string]string{recipients.Daily: "once a day", recipients.Weekly: "once a week"}[schedule]
}

// scheduleText returns a sentence that says how often the user gets email as a digest, or "" if the user has chosen no
// schedule.
func (m *emailFacts) scheduleText() string {
	all := []notify.Labels{{}}
	for _, a := range m.mails {
		all = append(all, a.labels())
	}

	chosen := map[string]bool{}
	for _, l := range all {
		chosen[howOften(m.choiceFor(l).ScheduleFor(l, notify.UrgencyNormal, m.retention))] = true
	}

	which := "email "
	if chosen[""] {
		which = "some email "
	}
	delete(chosen, "")
	if len(chosen) == 0 {
		return ""
	}

	return "The user gets " + which + strings.Join(slices.Sorted(maps.Keys(chosen)), " or ") + ", as a digest."
}

// noFallback returns a finding if none of the recent notifications had an email fallback.
func (m *emailFacts) noFallback() Finding {
	known := filter(m.recent, func(a Answer) bool { return a.ID != 0 && !a.fallbackForgotten })
	if len(known) == 0 || m.incomplete || slices.ContainsFunc(m.recent[:min(len(m.recent), listed)], func(a Answer) bool { return a.email().State != "" }) {
		return Finding{}
	}

	text := noRecentFallback

	return Finding{
		Reason: reasonNoFallback,
		Text:   sentences(text, m.lastSentText()),
		Advice: askForFallback,
	}
}

// seenInApp returns a finding if the newest email was skipped because the user had already seen the notification.
func (m *emailFacts) seenInApp() Finding {
	met := []string{notify.FallbackRead, notify.FallbackSeen, notify.FallbackAcked, string(Archived)}

	var seen []Answer
	for _, a := range m.mails {
		if slices.Contains(met, a.email().Reason) {
			seen = append(seen, a)
		} else if a.Cause != Replaced && a.Cause != Recalled && !m.offByDefault(a) {
			break
		}
	}
	if len(seen) == 0 {
		return Finding{}
	}

	what := "The last notification that could be emailed was"
	if len(seen) > 1 {
		what = fmt.Sprintf("The last %d notifications that could be emailed were", len(seen))
	}

	found := Finding{Reason: reasonSeenInApp, Text: what + " read or received in the app first, so no email was needed."}
	if marked := filter(seen, func(a Answer) bool { return a.readByBackend }); len(marked) > 0 {
		found.Text += " But " + were(len(marked)) + " marked as read by your application, perhaps without the user looking."
		found.Advice = "If the user has not seen them, ask a developer why they were marked."
	}
	found.Text = sentences(found.Text, m.lastSentText())

	return found
}

func (m *emailFacts) lastSentText() string {
	last := m.latest(Sent)
	if last.State == "" {
		return ""
	}

	text := "The mail server accepted the last email on " + dayAndTime(last.time())
	if m.readdressed(last) {
		text += ", for an earlier address"
	}

	return text + "."
}

func (m *emailFacts) ok() Finding {
	text := "Nothing stops email to this user."
	if lost := m.lostText(); lost != "" {
		text = lost + " Nothing else stops email to this user."
	}

	found := Finding{Reason: reasonOK, Text: sentences(text, m.lastSentText())}
	if m.latest(Sent).State != "" {
		found.Advice = "If an email is missing, ask the user to check the spam folder."
	}
	if len(m.pending(delivery.Send)) > 0 {
		found.Text += " An email is on its way."
	}

	if optIn := filter(m.mails, m.offByDefault); len(optIn) > 0 {
		found.Text += " Recently, " + were(len(optIn)) + " of a kind that is emailed only if the user turns that on."
	}
	if len(m.recent) == 0 {
		found.Text += " There are no recent notifications."
	}

	inApp := filter(m.recent, func(a Answer) bool { return a.stored && !a.fallbackForgotten && a.email().State == "" })
	if len(inApp) > 0 && !m.incomplete {
		found.Text += " Recently, " + were(len(inApp)) + " " + onlyForTheApp
	}

	missed := filter(m.mails, func(a Answer) bool {
		unsent := a.email().State == Failed || a.email().Reason == delivery.Discarded || slices.Contains(obstacles, a.email().Reason)
		sentInstead := func(later Answer) bool {
			return later.Group == a.Group && later.Kind == cmp.Or(a.Kind, later.Kind) && later.ID > a.ID && later.email().State == Sent
		}

		return unsent && !m.offByDefault(a) && (!a.onlyCounted() || !slices.ContainsFunc(m.mails, sentInstead))
	})
	if len(missed) > 0 {
		found.Text += " Of the recent notifications, " + were(len(missed)) + " not emailed earlier."
		found.Advice = "Resend what was missed, if the user still needs it."
	}
	if len(missed) > 0 && len(filter(missed, Answer.onlyCounted)) == len(missed) {
		found.Advice = "Newer notifications have replaced what was missed, so it can only be published again."
	}

	return found
}

// onlyCounted reports whether a notification was replaced by a newer one and can no longer be resent. The inbox does
// not list such a notification, although its group may still include it in the number of events.
func (a Answer) onlyCounted() bool { return a.Cause == Replaced && a.resendAs == 0 }

// day formats a date in UTC. It includes the year unless that is the current one.
func day(t time.Time) string {
	if t.UTC().Year() == time.Now().UTC().Year() {
		return t.UTC().Format("2 January")
	}

	return t.UTC().Format("2 January 2006")
}

func dayAndTime(t time.Time) string { return day(t) + t.UTC().Format(" at 15:04 UTC") }
