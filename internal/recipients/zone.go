package recipients

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Quiet hours without a zone use the user's zone. The publish script cannot look that up, so the user's record has a
// copy of it. A write of the preferences or of the contact's zone renews the copy. So does each read for a fallback,
// and the daily cleanup, because records of release 0.13.0 have no copy, and the zone may come from the app's backend.

const concurrentZoneWrites = 16

var errNoZone = &notify.FieldError{
	Field:   "quietHours.timezone",
	Problem: "is required, because Herald knows no time zone for this user: send one such as Europe/Berlin, or first save it in the user's contact",
}

// usesUserZone reports whether the quiet hours depend on the user's zone. q may be nil.
func (q *QuietHours) usesUserZone() bool {
	isAllDay := q != nil && q.From == clockText(0) && q.To == clockText(day)

	return q != nil && q.Timezone == "" && !isAllDay
}

func (q *QuietHours) location() (*time.Location, error) {
	return location(cmp.Or(q.Timezone, q.userZone))
}

// withUserZone returns a copy, because documents and caches share their quiet hours.
func (q QuietHours) withUserZone(name string) *QuietHours {
	q.userZone = name

	return &q
}

// StoredZone returns the name of the zone that a user's contact or stored preferences have, or "".
func (s *Store) StoredZone(ctx context.Context, userID string) (string, error) {
	record, err := s.read(ctx, userID)
	if err != nil {
		return "", err
	}

	d, _ := documentOf(record) // a damaged document has no zone

	return s.storedZone(ctx, userID, &d)
}

func (s *Store) storedZone(ctx context.Context, userID string, d *Document) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	ofContact, err := recordIn(s.rdb.HGet(ctx, s.Keys.Contact(userID), "timezone"))

	zone, source := d.FindZone(Contact{Timezone: ofContact})
	if source == ZoneByDefault {
		return "", err
	}

	return zone.String(), err
}

// applyUserZone gives d's quiet hours the user's current zone, if they use it. If that zone would come from the app's
// backend, which does not respond, they get the zone of the earlier quiet hours. Those may be nil.
func (s *Store) applyUserZone(ctx context.Context, userID string, d *Document, earlier *QuietHours) error {
	if !d.QuietHours.usesUserZone() {
		return nil
	}

	name, err := s.storedZone(ctx, userID, d)
	if err != nil {
		return err
	}

	if name == "" && s.Fetch != nil {
		fetched, err := s.Fetch(ctx, userID)

		switch {
		case err != nil && earlier != nil:
			name = earlier.userZone
		case fetched.QuietHours != nil:
			name = fetched.QuietHours.Timezone
		}
	}

	d.QuietHours = d.QuietHours.withUserZone(name)

	return nil
}

// renewUserZone calls applyUserZone for a document that was just read, and corrects the record if that has an old zone.
func (s *Store) renewUserZone(ctx context.Context, userID string, d *Document) error {
	stored := d.QuietHours

	err := s.applyUserZone(ctx, userID, d, stored)
	if err == nil && stored != nil && *stored != *d.QuietHours {
		_, err = s.Get(ctx, userID)
	}

	return err
}

// checkQuietZone fails with a *notify.FieldError if d has other quiet hours than before, and no zone for them.
func (d *Document) checkQuietZone(before *Document) error {
	q := d.QuietHours
	if q.usesUserZone() && q.userZone == "" && q.text() != before.QuietHours.text() {
		return errNoZone
	}

	return nil
}

// keepZones prepares for removing the time zones of some users' contacts. It saves each zone that is in use as the
// preference Timezone, so that quiet hours, paused days and digests keep their times. It works when Redis is full.
func (s *Store) keepZones(ctx context.Context, userIDs ...string) error {
	keys := make([]string, len(userIDs))
	for i, userID := range userIDs {
		keys[i] = s.Keys.Contact(userID)
	}

	round, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	zones := make([]*redis.StringCmd, len(keys))
	redisx.PipelineEach(round, s.rdb, keys, func(p redisx.Pipeline, i int) { zones[i] = p.HGet(round, keys[i], "timezone") })

	var writes errgroup.Group
	writes.SetLimit(concurrentZoneWrites)

	for i, userID := range userIDs {
		zone, err := recordIn(zones[i])
		if err != nil {
			return errors.Join(err, writes.Wait())
		}

		if zone != "" {
			writes.Go(func() error { return s.keepZone(ctx, userID, zone) })
		}
	}

	return writes.Wait()
}

func (s *Store) keepZone(ctx context.Context, userID, zone string) error {
	c, err := s.ReadWhole(ctx, userID)
	if err != nil {
		return err
	}

	documents := slices.AppendSeq([]*Document{&c.Document}, maps.Values(c.workspaces))
	isUsed := s.KeepsUnusedZones || slices.ContainsFunc(documents, (*Document).usesUserZone)
	if !isUsed && s.Fetch != nil {
		fetched, err := s.Fetch(ctx, userID)
		isUsed = err != nil || fetched.QuietHours.usesUserZone()
	}
	if !isUsed {
		return nil
	}

	_, err = s.update(ctx, userID, optingOut, func(d *Document) error {
		d.Timezone = zone
		return nil
	})

	return err
}

// usesUserZone reports whether any of the document's times depends on the user's zone.
func (d *Document) usesUserZone() bool {
	schedules := slices.Collect(maps.Values(d.EmailSchedule))

	return d.QuietHours.usesUserZone() || len(d.PausedDays) > 0 || slices.Contains(schedules, Daily) || slices.Contains(schedules, Weekly)
}

// FollowZones renews the copy of the zone in the records of those users whose quiet hours use it.
func (s *Store) FollowZones(ctx context.Context, userIDs ...string) error {
	if len(userIDs) == 0 {
		return nil
	}

	choices, errs := s.ReadEach(ctx, userIDs)

	for i, userID := range userIDs {
		err := errs[i]
		if err == nil {
			err = s.renewUserZone(ctx, userID, &choices[i].Document)
		}

		if errors.Is(err, redisx.ErrUnavailable) {
			return err
		}
	}

	return nil
}
