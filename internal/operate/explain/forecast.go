package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"herald/internal/base/duration"
	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// This file turns a sendpolicy.Forecast into the timeline's sentences.

// waitingStep returns a pending step that says what the message waits for next.
func waitingStep(channel string, fc sendpolicy.Forecast, c channelFacts) Step {
	switch {
	case fc.Retry.Outcome != "":
		return attempted(fc.Retry)
	case !fc.Due.IsZero():
		return planned(fc, c)
	case !fc.QuietUntil.IsZero() && !fc.Closes.After(c.now):
		return postponed(fc.QuietUntil)
	case !fc.HeldUntil.IsZero():
		return step(Pending, fc.Closes, delivery.UserPaused, "It is held by %s", pauseWords(fc, c))
	case fc.Scheduled || fc.Interval > 0:
		s := step(Pending, fc.Closes, sendpolicy.InDigest, "It waits for %s", digestWords(fc, c.zone))
		s.scheduled = true

		return s
	case fc.InOrder && fc.Closes.After(c.now):
		return step(Pending, fc.Closes, delivery.Queued, "It waits for its turn, which comes at %s at the earliest.", clock(fc.Closes))
	case fc.InOrder:
		return step(Pending, time.Time{}, delivery.Queued, "It is waiting for its turn, because such messages go out one at a time, oldest first.")
	case !fc.Closes.IsZero():
		return step(Pending, fc.Closes, sendpolicy.InDigest, "It is in a digest via %s, which is due at %s.", channel, clock(fc.Closes))
	}

	return step(Pending, time.Time{}, delivery.Queued, "It is waiting for its turn in the channel's queue.")
}

func planned(fc sendpolicy.Forecast, c channelFacts) Step {
	s := step(Pending, fc.Due, "planned", "%s at %s, %s by then.", fallbackDue, clock(fc.Due), unlessItIs(fc.Unless))
	if fc.Unless == notify.FallbackNever {
		s.Detail = fallbackDue + " at " + clock(fc.Due) + "."
	}

	if !fc.HeldUntil.IsZero() {
		s.Detail += " It is then held by " + pauseWords(fc, c)
		s.At = millis(fc.Closes)
	} else if fc.Scheduled || fc.Interval > 0 {
		s.Detail += " It then waits for " + digestWords(fc, c.zone)
		s.At = millis(fc.Closes)
		s.scheduled = true
	} else if fc.InOrder && fc.Flooded {
		s.Detail += " It then waits until " + clock(fc.Closes) + "."
	} else if !fc.InOrder && !fc.Closes.IsZero() && (fc.Digest > time.Second || fc.QuietUntil.IsZero()) {
		// Messages that quiet hours hold back are collected in a digest window of one second. That is not a real
		// digest, so the condition above excludes it.
		s.Detail += " It then waits for a digest, for up to " + fc.Digest.String() + "."
	}

	return s
}

func postponed(end time.Time) Step {
	return step(Pending, end, delivery.QuietHours, "It is postponed by the user's quiet hours, until at least %s.", clock(end))
}

func pauseWords(fc sendpolicy.Forecast, c channelFacts) string {
	now := c.now

	words := "the user's pause, which ends at " + clock(fc.HeldUntil) + "."
	if !fc.HeldUntil.After(now) {
		words = "the user's pause, which has ended."
	}

	switch {
	case fc.Early && fc.Closes.Before(fc.HeldUntil):
		words += " It goes out earlier, at " + clock(fc.Closes) + ", because it would be gone by then."
	case fc.Closes.After(now) && fc.Closes.Before(fc.HeldUntil):
		words += " It goes out earlier, at " + clock(fc.Closes) + ", in a summary of what the pause has held."
	case fc.Scheduled:
		words += " It goes out at the user's digest time after that, at " + clock(fc.Closes) + "."
	}

	if fc.HeldUntil.After(now) && fc.HeldUntil.After(c.pausedUntil) {
		words += " The pause comes from the user's paused days, in the time zone " + c.zone.String() + "."
	}

	return words
}

func digestWords(fc sendpolicy.Forecast, zone *time.Location) string {
	if fc.Interval > 0 {
		return fmt.Sprintf("the end of the user's email interval (%s), at %s.", duration.Spell(fc.Interval), clock(fc.Closes))
	}

	local := fc.Closes.In(zone)
	schedule := cmp.Or(fc.Schedule, "daily or weekly")

	words := fmt.Sprintf("the user's %s digest, which is due at %s (%s in %s).", schedule, clock(fc.Closes), local.Format("Monday 15:04"), zone)
	if schedule == recipients.Weekly && local.Weekday() != time.Monday {
		words += " That is before Monday, because the notification would be gone by then."
	}

	return words
}

// withForecast extends the text of a pending timeline step with what will happen to its message next.
func (t *trail) withForecast(channel string, s Step, fc sendpolicy.Forecast, c channelFacts) Step {
	if s.State != Pending {
		return s
	}
	if fc.Final {
		return t.noted(channel, history.Event{Why: fc.Reason, Detail: string(fc.By)}, c)
	}

	joinsAtItsTurn := fc.Flooded && fc.Due.IsZero() && !fc.InOrder
	if joinsAtItsTurn {
		fc.Closes = time.Time{}
		s = waitingStep(channel, fc, c)
	}

	// The step comes from a stored delivery record, which can be misleading while the message is not due. So build the
	// step from the forecast instead. The record misleads in two cases. First, a group's event may have the record of a
	// message that was sent under its ID but for other events, while its own message is still to come. Second, a
	// message that the flood limit has moved to a digest window is still recorded as waiting in the channel's queue.
	notDue := fc.Closes.After(c.now) || fc.Due.After(c.now.Add(time.Second))
	if _, resent := t.resends[channel]; notDue && !resent {
		s = waitingStep(channel, fc, c)
	}

	// The delivery record may be outdated. Quiet hours may have begun since it was written, or an urgent event may now
	// let the message be sent during quiet hours.
	// But a forecast assumes that the app responds, and so lets a digest's other notifications take a locked one along.
	staysQuiet := c.appIsDown && !c.quietUntil.IsZero()
	inLine := s.Reason == delivery.Queued || s.Reason == delivery.QuietHours
	if inLine && fc.Action == delivery.Send && !fc.QuietUntil.IsZero() && !fc.Due.After(c.now.Add(time.Second)) {
		s = postponed(fc.QuietUntil)
	} else if s.Reason == delivery.QuietHours && fc.Action == delivery.Send && fc.QuietUntil.IsZero() && !staysQuiet {
		s = waitingStep(channel, fc, c)
	}

	awaitedApp := s.Reason == delivery.Queued && t.notes[channel].Detail == delivery.NoPreferences
	if awaitedApp && c.appIsDown {
		s = step(Pending, time.Time{}, delivery.NoPreferences, "It waits, because your app does not return %s. Herald keeps asking.", appPreferences)
	} else if awaitedApp {
		s.Detail += " Before that, it had to wait until your app returned " + appPreferences + "."
	}

	if c.pause != "" && s.Reason == delivery.Queued {
		s.Reason = "paused"
		s.Detail += " The channel is paused: " + strings.TrimSuffix(c.pause, ".") + "."
	}

	messages := wordingOf(channel).Message + "s"
	noted := t.notes[channel].Detail == sendpolicy.FloodNote && fc.Closes.After(c.now)
	if joinsAtItsTurn {
		s.flooded = true
		s.Detail += " It will probably then wait for a digest, because more such " + messages + " are due than HERALD_FLOOD_LIMIT allows."
	} else if fc.Flooded || noted {
		s.flooded = true
		s.Detail += " That is because the user has reached the limit for " + messages + " of this kind and workspace (HERALD_FLOOD_LIMIT)."
	} else if fc.MayFlood {
		s.Detail += " It may then wait for a digest, because more such " + messages + " are due than HERALD_FLOOD_LIMIT allows."
	}

	switch {
	case fc.Reason == delivery.NoReceiver:
		s.Detail += " " + wordingOf(channel).None + ", so nothing can be sent unless that changes."
	case fc.Action == delivery.Skip:
		s.Detail += " Unless something changes, it will be skipped, because " + whySkipped(fc) + "."
	case !fc.QuietUntil.IsZero() && s.Reason != delivery.QuietHours:
		s.Detail += " It then waits for the end of the user's quiet hours, at " + clock(fc.QuietUntil) + "."
		s.At = millis(fc.QuietUntil)
	}

	s.foreseen = fc.Reason
	s.by = fc.By

	return s
}

// whySkipped returns the end of the sentence "It will be skipped, because …".
func whySkipped(fc sendpolicy.Forecast) string {
	switch fc.Reason {
	case sendpolicy.Expired:
		if !fc.QuietUntil.IsZero() {
			return "it expires at " + clock(fc.Ends) + ", before the user's quiet hours end"
		}

		return "it expires first, at " + clock(fc.Ends)
	case delivery.GivenUp:
		return "the user's quiet hours last all day"
	}

	return fc.Decision.Forecast()
}
