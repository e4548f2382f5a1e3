package simulation

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file has users' own pauses (docs/pause-notifications.md). The operator's pause is a throttle.

// addPauses lets readers pause around some publishes. Most of them resume, or choose another end.
func (g *generator) addPauses(seed uint64) {
	g.Rand = rand.New(rand.NewPCG(seed, 7))
	g.QuietSummary = g.chance(35)

	for range pick(g, 0, 0, 1, 2, 3) {
		start := step{Do: prefer, How: "PATCH", User: pick(g, g.users...), Backend: g.chance(50), Body: g.pauseUntil()}
		end := start
		end.Body = pick(g, `{"pausedUntil":null}`, `{"pausedUntil":null}`, g.pauseUntil())

		if g.chance(35) {
			start.Body = g.pauseDays()
			end.Body = `{"pausedDays":null}`
		}

		id := g.insertAfter(pick(g, g.events...).ID, g.IntN(4)-1, start)
		if g.chance(60) {
			g.insertAfter(id, g.IntN(25), end)
		}
	}
}

func (g *generator) pauseUntil() string {
	return fmt.Sprintf(`{"pausedUntil":"in %s"}`, pick(g, "5m", "30m", "3h", "26h", "72h", "120h", "240h"))
}

// pauseDays chooses some of the days on which a life begins.
func (g *generator) pauseDays() string {
	var days []string

	for _, weekday := range []time.Weekday{1, 2, 3, 4, 5, 6, 0} {
		afterStart := (weekday - g.Start.Weekday() + 7) % 7
		if afterStart == 0 || (afterStart < 3 && g.chance(50)) {
			days = append(days, dayName(weekday))
		}
	}

	return string(encode(object{"pausedDays": days}))
}

func dayName(weekday time.Weekday) string { return strings.ToLower(weekday.String()[:3]) }

var relativeEnd = regexp.MustCompile(`"in \w+"`)

// withPauseEnd turns a time such as "in 3h" into an RFC 3339 time.
func withPauseEnd(body string, now time.Time) string {
	return relativeEnd.ReplaceAllStringFunc(body, func(relative string) string {
		length, _ := time.ParseDuration(strings.Trim(relative, `"in `))
		return now.Add(length).UTC().Format(`"` + time.RFC3339 + `"`)
	})
}

func (p person) pauseEnd() time.Time {
	if p.General.PausedUntil == "" {
		return time.Time{}
	}

	end, _ := time.Parse(time.RFC3339, p.General.PausedUntil) // the gateway has formatted it

	return end
}

func (p person) pausesDayOf(t time.Time) bool {
	return len(p.General.PausedDays) > 0 && slices.Contains(p.General.PausedDays, dayName(t.In(p.digestZone()).Weekday()))
}

// paused says whether a user had a pause of either kind during s.
func (h *history) paused(user string, s span) verdict {
	// The gateway's clock for pauses has whole seconds.
	s = span{s.From.Add(-time.Second), earlier(s.To, s.From.Add(30*day)).Add(earlySlack)}

	var verdicts []verdict

	for _, p := range h.settings(user, s) {
		at := func(t time.Time) verdict { return verdictOf(t.Before(p.pauseEnd()) || p.pausesDayOf(t)) }
		verdicts = append(verdicts, at(s.From), at(s.To))

		// A week has every day.
		last := earlier(s.To, s.From.Add(7*day))
		for t := s.From; len(p.General.PausedDays) > 0 && t.Before(last); t = t.Truncate(time.Hour).Add(time.Hour) {
			verdicts = append(verdicts, at(t))
		}

		if end := p.pauseEnd(); s.overlaps(span{end, end}) {
			verdicts = append(verdicts, at(end))
		}
	}

	return agreed(verdicts)
}

// obeysPause reports whether a pause may hold or skip n on a channel.
func (h *history) obeysPause(n *notice, channel string) bool {
	return channel != "webhook" && !n.isResend() && n.urgent() != yes && !h.locked(n.Kind, channel)
}

// mustObeyPause reports whether nothing can exempt n's message from a pause.
func (h *history) mustObeyPause(n *notice, channel string) bool {
	exempt := func(o *notice) bool { return !h.obeysPause(o, channel) || len(o.resends) > 0 }

	return !exempt(n) && !slices.ContainsFunc(n.peers, exempt)
}

// mayHaveMetPause reports whether a pause may have held or skipped n by a time.
func (h *history) mayHaveMetPause(n *notice, channel string, by time.Time) bool {
	return h.obeysPause(n, channel) && h.paused(n.user, span{n.firstCheck(channel), later(by, n.firstCheck(channel))}) != no
}

// mayEverMeetPause is mayHaveMetPause for the whole history.
func (h *history) mayEverMeetPause(n *notice, channel string) bool {
	return len(h.Rests) > 0 && h.mayHaveMetPause(n, channel, h.Rests[len(h.Rests)-1].Looked.To)
}

// mayWaitForPause reports whether a pause may have held n's email during s. After paused days, it waits for her digest.
func (h *history) mayWaitForPause(n *notice, channel string, s span) bool {
	if channel != "email" || !h.mayHaveMetPause(n, channel, s.To) {
		return false
	}

	// By then, a summary has been sent with it.
	if s.From.Sub(n.born.To) > h.summaryEvery()+time.Minute {
		return false
	}

	s.From = s.From.Add(-quietEnd)
	settings := h.settings(n.user, span{n.waitBegan(channel).From, s.To})

	for _, p := range settings {
		for _, since := range settings { // a window keeps its date and hour in a new zone
			local := s.From.In(since.digestZone())
			midnight := time.Date(local.Year(), local.Month(), local.Day(), 0, 0, 0, 0, local.Location())
			digest := nextTime(cmp.Or(p.General.DigestAt, "09:00"), local.Location(), midnight.Add(-time.Second))

			if s.From.Before(digest) && slices.Contains(p.General.PausedDays, dayName(midnight.Add(-time.Hour).Weekday())) {
				return true
			}
		}
	}

	return h.paused(n.user, s) != no
}

// passesPause reports whether n may be sent at t in spite of a pause: with something urgent or locked, in a summary,
// or because it is only an email and would expire.
func (j *judge) passesPause(n *notice, channel string, t time.Time) bool {
	exempt := func(o *notice) bool { return !j.obeysPause(o, channel) }
	if exempt(n) || slices.ContainsFunc(n.peers, exempt) {
		return true
	}

	return j.mayBeSummarized(n, channel, t) || j.mayEndPauseEarly(n, t)
}

// mayEndPauseEarly reports whether n is email-only, and may go at t with one that would otherwise expire.
func (j *judge) mayEndPauseEarly(n *notice, t time.Time) bool {
	mortal := func(o *notice) bool { return o.user == n.user && o.NoBell && o.TTL != 0 }
	expires := func(o *notice) bool { return mortal(o) && j.mayExpireWaiting(o, t) }

	return mortal(n) && slices.ContainsFunc(j.notices, expires)
}

// mayBeSkippedByPause reports whether a pause may have skipped n's push notification or text during s. One that is
// waiting for the end of quiet hours is not skipped.
func (h *history) mayBeSkippedByPause(n *notice, s span) bool {
	if h.paused(n.user, s) == no {
		return false
	}

	// An urgent event takes its group or its digest past quiet hours.
	takesAlong := func(e *entry) bool {
		hasDigest := slices.ContainsFunc(h.stepsOf(e.Event), func(f fallback) bool { return f.Digest > 0 })
		mayBeHers := slices.Contains(e.Event.audience(), n.user)

		return e.Event.Urgency == "high" && mayBeHers && (hasDigest || e.Event.Group != "")
	}

	// The quiet hours that were last fetched from a failing app do not apply to an ordinary message.
	onlyLastFetched := h.held(n.user, s, func(p person) bool { return p.AppFails && p.App.QuietHours.From != "" })

	mayPass := slices.ContainsFunc(h.entriesOf(publish), takesAlong) || onlyLastFetched != no

	return slices.ContainsFunc(h.awake(s), func(part span) bool {
		return h.paused(n.user, part) != no && (mayPass || h.quiet(n.user, part) != yes)
	})
}

// skippedByPause reports whether a pause has skipped n's push notification or text, because the user was paused
// whenever it could have gone out.
func (j *judge) skippedByPause(n *notice, channel string) bool {
	if !j.mustObeyPause(n, channel) || !j.mayEverMeetPause(n, channel) {
		return false
	}

	r := j.deadline(n, channel)
	if r == nil || j.paused(n.user, r.span) != yes {
		return false
	}

	mayGo := func(part span) bool {
		waits := j.quiet(n.user, part) == yes && !j.passesQuietHours(n, channel, part.To)

		return !waits && j.paused(n.user, part) != yes
	}

	return !slices.ContainsFunc(j.awake(span{j.earliest(n, channel), r.To}), mayGo)
}

// wrongPause checks that no step changes a pause, except an erasure and the writes that wrongWrite checks.
func wrongPause(before person, c change) string {
	endKept := c.General.PausedUntil == before.General.PausedUntil || !before.pauseEnd().After(c.To.Add(time.Second))
	daysKept := slices.Equal(c.General.PausedDays, before.General.PausedDays)

	if (endKept && daysKept) || c.Step.Do == erase || c.Step.Do == prefer {
		return ""
	}

	return fmt.Sprintf("her pause is %q and %q", c.General.PausedUntil, c.General.PausedDays)
}
