package recipients

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"herald/internal/base/duration"
	"herald/internal/base/input"
)

const (
	// maxPause is how far ahead PausedUntil may be.
	maxPause = 90 * duration.Day
	// maxSummaryInterval is short enough that a held email is sent before its stored body expires.
	maxSummaryInterval = 14 * duration.Day
)

// LongestPause returns how far ahead PausedUntil may be. kept is how long notifications are stored.
func LongestPause(kept time.Duration) time.Duration {
	if kept <= duration.Day {
		return 0
	}

	return maxPause
}

// SummaryInterval returns how old the oldest email that a pause holds may become. All held email is then sent as a
// summary, although the pause goes on. kept is how long notifications are stored.
func SummaryInterval(kept time.Duration) time.Duration {
	return min(maxSummaryInterval, max(kept/2, kept-duration.Day)).Truncate(time.Second)
}

// weekdays are the valid values of PausedDays, in order.
var weekdays = []string{"mon", "tue", "wed", "thu", "fri", "sat", "sun"}

func (d *Document) patchPausedUntil(value []byte) error {
	d.PausedUntil = time.Time{}
	if isNull(value) {
		return nil
	}

	var text string
	if json.Unmarshal(value, &text) != nil {
		// The value is not a JSON string, but perhaps a number. Parse it anyway, to get a helpful error message.
		text = string(value)
	}

	until, err := input.Time(text)
	if err != nil {
		return err
	}

	if until.After(time.Now()) {
		d.PausedUntil = until.Add(time.Second - 1).Truncate(time.Second) // round up, because a Choice's clock has whole seconds
	}

	return nil
}

func (d *Document) patchPausedDays(value []byte) error {
	var days []string
	if len(value) > 1<<10 || json.Unmarshal(value, &days) != nil {
		return errors.New(`must be an array of days, such as ["sat","sun"]`)
	}

	if i := slices.IndexFunc(days, func(day string) bool { return !slices.Contains(weekdays, day) }); i >= 0 {
		return errorAt(fmt.Sprintf("pausedDays[%d]", i), unknown("day", weekdays...))
	}

	d.PausedDays = slices.DeleteFunc(slices.Clone(weekdays), func(day string) bool { return !slices.Contains(days, day) })
	if len(d.PausedDays) == len(weekdays) {
		return errors.New("must leave at least one day free, or email would never be sent")
	}

	return nil
}

// pausesMore reports whether the document has a later PausedUntil than before, or an additional paused day.
func (d *Document) pausesMore(before *Document) bool {
	isNew := func(day string) bool { return !slices.Contains(before.PausedDays, day) }

	return d.PausedUntil.After(before.PausedUntil) || slices.ContainsFunc(d.PausedDays, isNew)
}

// CheckPause fails with a *notify.FieldError if the last patch has moved PausedUntil beyond the longest pause.
func (d *Document) CheckPause(longest time.Duration) error {
	switch {
	case !d.extendsPause || (longest > 0 && time.Until(d.PausedUntil) <= longest+time.Second): // allow a second, because PausedUntil was rounded up
		return nil
	case longest == 0:
		return errorAt("pausedUntil", errors.New("needs a HERALD_LOG_RETENTION of more than a day"))
	}

	return errorAt("pausedUntil", fmt.Errorf("must be at most %s ahead", duration.Spell(longest)))
}

// dropEndedPause clears a PausedUntil that has passed, so that responses do not show it.
func (d *Document) dropEndedPause(now time.Time) {
	if !d.PausedUntil.After(now) {
		d.PausedUntil = time.Time{}
	}
}

// HasPause reports whether the user has set PausedUntil or PausedDays, even if neither applies now.
func (d *Document) HasPause() bool { return !d.PausedUntil.IsZero() || len(d.PausedDays) > 0 }

// SilentUntil returns when the user's browser pages may show toasts again, which is once both quiet hours and
// PausedUntil have ended. It returns the zero time if toasts are allowed now.
func (c *Choice) SilentUntil() time.Time {
	end := c.QuietUntil(c.now)
	if c.PausedUntil.After(c.now) && c.PausedUntil.After(end) {
		return c.PausedUntil
	}

	return end
}

func (d *Document) pausesDay(local time.Time) bool {
	return slices.Contains(d.PausedDays, weekdays[(local.Weekday()+6)%7])
}

// FollowsPausedDay reports whether the day before a local time is one of PausedDays.
func (d *Document) FollowsPausedDay(local time.Time) bool {
	return d.pausesDay(local.AddDate(0, 0, -1))
}

// PauseEnd returns the first moment at which neither PausedUntil nor PausedDays applies, or the zero time if neither
// applies now.
func (c *Choice) PauseEnd(zone *time.Location) time.Time {
	end := c.now.In(zone)
	if c.PausedUntil.After(end) {
		end = c.PausedUntil.In(zone)
	}

	for range weekdays {
		if c.pausesDay(end) {
			end = InZone(time.Date(end.Year(), end.Month(), end.Day()+1, 0, 0, 0, 0, time.UTC), zone)
		}
	}

	if !end.After(c.now) {
		return time.Time{}
	}

	return end
}

// PauseEndsAt reports whether PausedUntil or a run of paused days ends exactly at the given time, which may be in the
// past.
func (c *Choice) PauseEndsAt(at time.Time, zone *time.Location) bool {
	before := *c
	before.now = at.Add(-time.Second)

	return before.PauseEnd(zone).Equal(at)
}

// AfterPausedDays returns the time of today's digest if an email must wait until then, and otherwise the zero time. The
// argument since is when the email began to be held back. The email must wait if yesterday was a paused day, since is
// before midnight, and the time of today's digest has not passed yet. As with NextDigest, the result is the user's
// wall-clock time, written as UTC.
func (c *Choice) AfterPausedDays(zone *time.Location, since time.Time) (wall time.Time) {
	year, month, date := c.now.In(zone).Date()
	minute, _ := minuteOfDay(cmp.Or(c.DigestAt, DefaultDigestAt))

	midnight := time.Date(year, month, date, 0, 0, 0, 0, time.UTC)
	wall = midnight.Add(time.Duration(minute) * time.Minute)

	if !c.FollowsPausedDay(midnight) || !since.Before(InZone(midnight, zone)) || !InZone(wall, zone).After(c.now) {
		return time.Time{}
	}

	return wall
}
