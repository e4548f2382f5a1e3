package recipients

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"herald/internal/notify"
)

// The values of Document.EmailSchedule, besides intervals (see interval.go).
const (
	Immediate = "immediate"
	Daily     = "daily"
	Weekly    = "weekly" // sent on Mondays
)

// DefaultDigestAt is the default time of day for daily and weekly digests.
const DefaultDigestAt = "09:00"

// OffersWeekly reports whether notifications are kept long enough for weekly digests. If not, Weekly acts as Daily.
func OffersWeekly(retention time.Duration) bool { return retention >= 14*24*time.Hour }

// scheduleFor returns the email schedule of the most specific pattern that matches a kind. "" means that there is no
// schedule, so the email is timed as the publisher asked in the notification's fallback. named is false if no pattern
// matches.
func (d *Document) scheduleFor(kind string) (schedule string, named bool) {
	closest := ""
	best := 0
	for pattern := range d.EmailSchedule {
		if r := rank(pattern, kind); r > best {
			best, closest = r, pattern
		}
	}

	schedule = d.EmailSchedule[closest]
	if schedule == Immediate && slices.Contains(d.asPublished, closest) {
		return "", true
	}

	return schedule, best > 0
}

// chosenSchedule returns the schedule that the user has chosen for a notification: in its workspace's preferences, or
// else in the general ones.
func (c *Choice) chosenSchedule(l notify.Labels) string {
	schedule, named := c.Workspace(l.Workspace).scheduleFor(l.Kind)
	if !named {
		schedule, _ = c.scheduleFor(l.Kind)
	}

	return schedule
}

// AsPublished returns the kind patterns that are set to Immediate only to exempt them from a wider pattern's schedule.
// Their emails are timed as the publisher asked in the notification's fallback, which may include a digest. The result
// is sorted.
func (d *Document) AsPublished() []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(d.asPublished)), func(pattern string) bool { return d.EmailSchedule[pattern] != Immediate })
}

// ChosenSchedules returns EmailSchedule without the patterns of AsPublished.
func (d *Document) ChosenSchedules() map[string]string {
	chosen := maps.Clone(d.EmailSchedule)
	for _, pattern := range d.AsPublished() {
		delete(chosen, pattern)
	}

	return chosen
}

// keepAsPublished exempts a kind pattern from the schedules of wider patterns, so that its emails are timed as the
// publisher asked.
func (d *Document) keepAsPublished(pattern string) {
	d.setSchedule(pattern, Immediate)
	d.asPublished = append(without(d.asPublished, pattern), pattern)
}

// setSchedule sets a pattern's schedule, or removes it if schedule is "".
func (d *Document) setSchedule(pattern, schedule string) {
	if schedule == "" {
		delete(d.EmailSchedule, pattern)
		return
	}

	if d.EmailSchedule == nil {
		d.EmailSchedule = map[string]string{}
	}
	d.EmailSchedule[pattern] = schedule
}

// ScheduleFor returns the schedule that applies to a notification's email, or "" if the email is timed as the publisher
// asked in the notification's fallback. c must have been read for the labels l.
func (c *Choice) ScheduleFor(l notify.Labels, urgency notify.Urgency, retention time.Duration) string {
	schedule := c.chosenSchedule(l)

	switch {
	case schedule == "":
		return ""
	case urgency == notify.UrgencyHigh || c.catalogue.Locks(l.Kind, Email):
		return Immediate
	case schedule == Weekly && !OffersWeekly(retention):
		return Daily
	}

	return schedule
}

// ZoneSource says which setting supplies the time zone of a user's digests and paused days.
type ZoneSource string

// The sources of the time zone, in order of precedence.
const (
	ZoneOfContact    ZoneSource = "contact"
	ZoneOfQuietHours ZoneSource = "quietHours"
	ZoneOfPreference ZoneSource = "timezone"
	ZoneByDefault    ZoneSource = "default"
)

// DigestZone returns the time zone of a user's digests and paused days.
func (d *Document) DigestZone(contact Contact) *time.Location {
	zone, _ := d.FindZone(contact)

	return zone
}

// FindZone returns the contact's time zone, or else the zone of the quiet hours, or else Timezone, or else UTC.
func (d *Document) FindZone(contact Contact) (*time.Location, ZoneSource) {
	if zone := contact.Zone(); zone != nil {
		return zone, ZoneOfContact
	}

	if d.QuietHours != nil && d.QuietHours.Timezone != "" {
		if zone, err := location(d.QuietHours.Timezone); err == nil {
			return zone, ZoneOfQuietHours
		}
	}

	if zone, err := location(d.Timezone); err == nil && d.Timezone != "" {
		return zone, ZoneOfPreference
	}

	return time.UTC, ZoneByDefault
}

// EndOf returns when a notification leaves the inbox. ttl is its remaining ttl, or 0 if it has none.
func EndOf(id notify.ID, ttl, retention time.Duration, now time.Time) time.Time {
	ends := time.UnixMilli(int64(id)).Add(retention)
	expires := now.Add(ttl)
	if ttl > 0 && expires.Before(ends) {
		return expires
	}

	return ends
}

// NextDigest returns when the next Daily or Weekly digest is sent. The result is the user's wall-clock time, written as
// UTC; InZone converts it to a real time. The argument ends is when the notification leaves the inbox. If the next
// Monday's digest would not come before then, a weekly digest is sent earlier, on the last day on which the
// notification is still in the inbox at the digest's usual time.
func (c *Choice) NextDigest(schedule string, zone *time.Location, ends time.Time) (wall time.Time) {
	minute, _ := minuteOfDay(cmp.Or(c.DigestAt, DefaultDigestAt))
	year, month, date := c.now.In(zone).Date()

	for candidate := time.Date(year, month, date, 0, minute, 0, 0, time.UTC); ; candidate = candidate.AddDate(0, 0, 1) {
		at := InZone(candidate, zone)

		switch {
		case !at.After(c.now):
		case !wall.IsZero() && !at.Before(ends):
			return wall
		case schedule != Weekly || candidate.Weekday() == time.Monday:
			return candidate
		default:
			wall = candidate
		}
	}
}

// InZone returns the moment when clocks in a zone show a wall-clock time, which is written as UTC. If daylight saving
// skips that time, the result is later by the length of the jump.
func InZone(wall time.Time, zone *time.Location) time.Time {
	at := time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour(), wall.Minute(), 0, 0, zone)
	shown := time.Date(at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), 0, 0, time.UTC)
	// When daylight saving skips the requested time, time.Date returns an earlier time in zones west of Greenwich. For
	// example, if clocks jump from 02:00 to 03:00, it turns 02:30 into 01:30. Add the length of the jump to get 03:30,
	// as time.Date itself does in zones east of Greenwich.
	if shown.Before(wall) {
		return at.Add(wall.Sub(shown))
	}

	return at
}
