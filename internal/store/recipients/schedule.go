package recipients

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"herald/notify"
)

// The values of Document.EmailSchedule.
const (
	Immediate = "immediate"
	Daily     = "daily"
	Weekly    = "weekly" // on Monday
)

// DefaultDigestAt is the time of day of daily and weekly digests.
const DefaultDigestAt = "09:00"

// OffersWeekly reports whether notifications last long enough for weekly digests. Otherwise Weekly acts as Daily.
func OffersWeekly(retention time.Duration) bool { return retention >= 14*24*time.Hour }

// scheduleFor returns what the closest pattern says, or "" for as it was published. named is false if none matches.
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

// chosenSchedule is scheduleFor of a notification's workspace, or else of the general preferences.
func (c *Choice) chosenSchedule(l notify.Labels) string {
	schedule, named := c.Workspace(l.Workspace).scheduleFor(l.Kind)
	if !named {
		schedule, _ = c.scheduleFor(l.Kind)
	}

	return schedule
}

// AsPublished returns the patterns whose Immediate only exempts them from a wider schedule, in order.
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

// keepAsPublished exempts a pattern from wider schedules.
func (d *Document) keepAsPublished(pattern string) {
	d.setSchedule(pattern, Immediate)
	d.asPublished = append(without(d.asPublished, pattern), pattern)
}

// setSchedule removes a pattern's schedule for "".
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

// ScheduleFor returns when the user wants the e-mail for a notification, or "" for as it was published. The choice must
// have been read for these labels.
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

// DigestZone returns the time zone of a user's digests: that of the contact, else that of the quiet hours, else UTC.
func (d *Document) DigestZone(contact Contact) *time.Location {
	if zone := contact.Zone(); zone != nil {
		return zone
	}
	if d.QuietHours != nil {
		if zone, err := location(d.QuietHours.Timezone); err == nil {
			return zone
		}
	}

	return time.UTC
}

// EndOf returns when a notification leaves the inbox, for NextDigest. ttl is what it has left now, or 0 without one.
func EndOf(id notify.ID, ttl, retention time.Duration, now time.Time) time.Time {
	ends := time.UnixMilli(int64(id)).Add(retention)
	expires := now.Add(ttl)
	if ttl > 0 && expires.Before(ends) {
		return expires
	}

	return ends
}

// NextDigest returns the digest that a notification joins now, under the schedule Daily or Weekly. The result is what
// the user's own clock shows then, written as UTC; see InZone. A notification that ends before its weekly digest
// gets the last daily hour before that.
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

// InZone returns when clocks in a zone show a time that is written as UTC. If daylight saving skips that time, it is
// as much later as the clocks have jumped.
func InZone(wall time.Time, zone *time.Location) time.Time {
	at := time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour(), wall.Minute(), 0, 0, zone)
	shown := time.Date(at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), 0, 0, time.UTC)
	if shown.Before(wall) { // west of Greenwich, time.Date picks the side before the jump
		return at.Add(wall.Sub(shown))
	}

	return at
}
