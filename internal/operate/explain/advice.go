package explain

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing/broadcast"
	"herald/internal/recipients"
)

// fateOf returns what is known of a copy's broadcast. It only refines sentences, so it is zero after an error.
func (e *Explainer) fateOf(ctx context.Context, a Answer) (fate broadcast.Fate) {
	if a.Broadcast != "" && e.Broadcasts != nil {
		fate, _ = e.Broadcasts.Fate(ctx, a.Broadcast, a.UserID)
	}
	return fate
}

// elaborate adds to each channel what has changed since its record was made, and what to do about it.
func (e *Explainer) elaborate(ctx context.Context, f *facts, a Answer) {
	for name, s := range *a.Channels {
		switch s = e.withReceivers(ctx, f, name, s); {
		case s.Reason == notify.FallbackSeen && a.ReadAt != nil && s.At != nil && *a.ReadAt <= *s.At:
			s = skipped(name, time.UnixMilli(*s.At), notify.FallbackRead, delivery.User) // inbox.DealtWith stops at "seen"
		case s.Reason == delivery.TurnedOff && a.stored:
			s.Detail += " " + e.switchOf(f, a.labels(), name, s.by)
		case s.Reason == delivery.LeftTopic:
			if fate := e.fateOf(ctx, a); len(fate.Topics) > 0 {
				s.Detail += leftTopic(fate)
			}
		}

		s.remedy = strings.ReplaceAll(e.remedy(ctx, f, a, name, s), channelPlaceholder, name)
		if a.resendAs != 0 && a.resendAs != a.ID && strings.Contains(s.remedy, "/resend") {
			s.remedy += fmt.Sprintf(" In its group, the notification to resend is %d.", a.resendAs)
		}
		if via.Of(name).StoredAddress {
			s = f.withComplaint(a, s)
		}

		s = e.withOverdue(s)
		s = e.withNextProbe(ctx, f, name, s)
		s = f.sending.explain(s)
		s.Detail += (*a.Channels)[name].resend
		(*a.Channels)[name] = s
	}
}

// withFallback adds to an undelivered notification what its channels mean for support.
func (e *Explainer) withFallback(ctx context.Context, f *facts, a Answer) Answer {
	if len(*a.Channels) == 0 {
		return e.withoutFallback(ctx, f, a)
	}
	var remedies []string
	for _, name := range slices.Sorted(maps.Keys(*a.Channels)) {
		s := (*a.Channels)[name]
		switch {
		case s.State == Failed:
			a.Text += " " + fallbackVia(name) + " failed."
		case s.State == Skipped:
			a.Text += " " + fallbackVia(name) + " was skipped."
		case s.State == Pending && f.sending.allPaused():
			a.Text += " " + fallbackVia(name) + " is held by HERALD_SENDING=paused."
		case s.State == Pending && f.sending.wentBack:
			a.Text += " " + fallbackVia(name) + " is held, because Redis went back to an earlier state."
		case s.State == Pending && f.sending.shared:
			a.Text += " " + fallbackVia(name) + " is held, because the operator has paused sending."
		case s.overdue:
			a.Text += " " + fallbackVia(name) + " is overdue."
		case s.Reason == "paused" || s.Reason == "retrying":
			a.Text += " " + fallbackVia(name) + " is held up by a failure."
		}
		if s.foreseen == sendpolicy.Expired && a.Cause == QuietHours {
			a.Advice = "Publish with urgency high what cannot wait for the end of the quiet hours."
		}
		if s.remedy != "" && !slices.Contains(remedies, s.remedy) {
			remedies = append(remedies, s.remedy)
		}
	}
	if (a.Cause != Offline || len(remedies) == 0) && !slices.Contains(remedies, a.Advice) { // being offline is what a fallback is for
		remedies = append(remedies, a.Advice)
	}
	a.Advice = strings.Join(remedies, " ")
	complete := !f.incomplete && a.At.After(f.journalSince)
	if _, mailed := (*a.Channels)[recipients.Email]; complete && e.Email && f.contact.Email != "" && !mailed {
		return a.noting("No email is recorded. It is sent only if the fallback's via names it.")
	}
	return a
}

// withObstacles adds to any other notification what keeps the next ones from its channels.
func (a Answer) withObstacles() Answer {
	var remedies []string

	for _, name := range slices.Sorted(maps.Keys(*a.Channels)) {
		s := (*a.Channels)[name]
		unseen := a.Cause == Replaced && a.resendAs != 0 && s.State == Failed
		if (unseen || slices.Contains(obstacles, cmp.Or(s.foreseen, s.Reason))) && !slices.Contains(remedies, s.remedy) {
			remedies = append(remedies, s.remedy)
		}
	}

	a.Advice = sentences(append(remedies, a.Advice)...)

	return a
}

// withoutFallback explains that no channel has a record of an undelivered notification.
func (e *Explainer) withoutFallback(ctx context.Context, f *facts, a Answer) Answer {
	if _, connected := f.lastEnding(); !connected && len(f.positions) == 0 && a.Cause == Offline {
		a = a.noting(neverAcked)
	}
	switch fate := e.fateOf(ctx, a); {
	case fate.Everyone:
		return a.noting(announcementInApp)
	case f.incomplete:
		return a
	case !a.At.After(f.journalSince):
		return a.forgettingFallback(whetherFallback + " is no longer known.")
	case a.Cause == Offline && (a.Broadcast == "" || len(fate.Topics) > 0):
		a.Advice += " " + addFallback
	}
	return a.noting(noFallbackFound)
}

// remedy says what to do about a channel's step, "" if there is nothing. The step says what happened, and the present
// says what would still help.
func (e *Explainer) remedy(ctx context.Context, f *facts, a Answer, channel string, s Step) string {
	if slices.Contains(obstacles, cmp.Or(s.foreseen, s.Reason)) {
		return e.obstacleAdvice(ctx, f, a, channel, s)
	}

	if s.foreseen == delivery.GivenUp {
		return "Shorten the user's quiet hours."
	}

	if s.response == delivery.Outlived {
		return "Publish the notification again, if the user still needs it."
	}

	if s.response == delivery.StoppedByRepair {
		return "The user probably has it already, or should not get it. Otherwise resend it with " + resendRoute + "."
	}

	w := wordingOf(channel)
	hasAddress := via.Of(channel).StoredAddress

	switch cmp.Or(s.foreseen, s.Reason) {
	case "sent":
		if hasAddress {
			return f.remailing(channel, s)
		}
		if s.taken || e.allRemoved(ctx, f, channel, s) {
			return e.registering(ctx, f, channel, s)
		}
	case "planned", "digest":
		if s.scheduled {
			return "Wait for the digest. The user chooses when email comes in the preferences, and a change applies to later notifications."
		}
		if s.flooded {
			return "Wait for the digest. Publish with urgency high what must not wait, and check why so many were published."
		}
		return awaitFallback
	case delivery.UserPaused:
		return advice[UserPaused]
	case sendpolicy.Expired:
		if s.State == Pending {
			return "Publish such notifications with a longer ttl, within the retention."
		}
	case "paused":
		return "Fix the channel " + channel + ": the dashboard shows its last error, and gateway doctor checks it. Kept messages are then sent."
	case "retrying":
		return "Wait for the retry. If it keeps failing, act on the error of " + w.Service + "."
	case "rejected", delivery.GivenUp:
		if hasAddress {
			return f.remailing(channel, s) + " This " + w.Message + " is not retried automatically."
		}
		if e.allRemoved(ctx, f, channel, s) {
			return e.registering(ctx, f, channel, s) + " This message is not retried. You can resend it with " + resendRoute + "."
		}
		return adviceOnFailure(channel, s) + " This message is not retried automatically."
	case "receiver_gone":
		return e.registering(ctx, f, channel, s)
	case delivery.Unserved:
		if slices.ContainsFunc(e.Channels, func(ch delivery.Channel) bool { return ch.Spec().Name == channel }) {
			return "The channel " + channel + " is configured now, so later notifications can use it."
		}
		return "Configure the channel " + channel + " on a gateway, or give the fallback a via without it."
	case delivery.Discarded:
		return "A discard does not cover later notifications. If the user still needs this one, resend it with " + resendRoute + "."
	case delivery.LeftTopic:
		return "Check why your backend removed the user from the topic. To delete a topic and still send its fallbacks, add ?pending=send."
	}
	return ""
}
