package recipients

import (
	"context"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery/digests"
	"herald/internal/redis/redisx"
)

// Limit: Quiet hours can be off after a country changes its time zone rules. Update the host's time zone database,
// or the gateway if the host has none, and restart the gateway. Each user's next read or change of their
// preferences then picks up the new rules.

// QuietUntil returns when the quiet hours that include t end, or the zero time if t is outside them. For
// quiet hours that last all day it returns a time one or two days ahead, at which the caller must ask again.
func (p *Preferences) QuietUntil(t time.Time) time.Time {
	if !p.QuietAt(t) {
		return time.Time{}
	}
	to, _ := minuteOfDay(p.QuietHours.To)
	zone, _ := p.QuietHours.location()
	end := t.Truncate(time.Minute).In(zone)
	for p.QuietAt(end) && end.Sub(t) < 24*time.Hour {
		next := end.Add(time.Duration((to-60*end.Hour()-end.Minute()+day-1)%day+1) * time.Minute)
		if _, change := end.ZoneBounds(); change.After(end) && change.Before(next) {
			next = change // the clocks may jump out of the quiet hours
		}
		end = next
	}
	return end.In(t.Location())
}

// Zone returns a user's stored time zone. It is UTC if there is none or it cannot be read.
func (s *Store) Zone(ctx context.Context, userID string) *time.Location {
	name, _ := s.StoredZone(ctx, userID)
	zone, _ := location(name) // StoredZone has checked it

	return zone
}

// Now returns the moment of the choice, by Redis's clock.
func (c *Choice) Now() time.Time { return c.now }

// QuietUntil is Preferences.QuietUntil for a user's fetched preferences, now. After a failed request, it uses
// the last fetched ones.
func (d *Directory) QuietUntil(ctx context.Context, userID string) time.Time {
	p, _ := d.Preferences(ctx, userID)
	return p.QuietUntil(d.o.Now())
}

// QuietZone returns the time zone of the quiet hours, or nil if there is none.
func (p *Preferences) QuietZone() *time.Location {
	if p.QuietHours == nil || p.QuietHours.Timezone == "" {
		return nil
	}

	zone, _ := location(p.QuietHours.Timezone) // an unknown zone counts as none

	return zone
}

// quietWatchers are the functions that OnQuietChange has been given.
type quietWatchers struct {
	mu   sync.Mutex
	list []func(userID string)
}

// OnQuietChange makes this node call f when a user's quiet hours may end at another time than before: stored
// ones were changed or removed on any node, or fetched ones were dropped from the cache. It is also called
// when the time zone of a contact changes, which moves digests, and when a pause is shortened.
// f must not block, and may be called twice for a change. It misses what happens while this node is not subscribed.
func (s *Store) OnQuietChange(f func(userID string)) {
	s.watchers.mu.Lock()
	defer s.watchers.mu.Unlock()
	s.watchers.list = append(s.watchers.list, f)
}

// HearQuietChange is the handler of Keys.QuietChanges.
func (s *Store) HearQuietChange(userID string) {
	s.watchers.mu.Lock()
	list := s.watchers.list
	s.watchers.mu.Unlock()
	for _, f := range list {
		f(userID)
	}
}

// TellQuietChange calls the functions of OnQuietChange on this node and, if Redis is available, on all others.
func (s *Store) TellQuietChange(ctx context.Context, userID string) {
	s.HearQuietChange(userID)
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	s.rdb.Publish(ctx, s.Keys.QuietChanges(), userID)
}

// tellZoneChanges is TellQuietChange for those of the users who have a pending digest, so that an import wakes no node.
// With Store.Fetch it tells of all users, because their fetched quiet hours may use the zone.
func (s *Store) tellZoneChanges(ctx context.Context, userIDs ...string) {
	within, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	keys := make([]string, len(userIDs))
	for i, userID := range userIDs {
		keys[i] = digests.WindowsKey(s.Keys.Keyspace, userID)
	}

	found := make([]*redis.IntCmd, len(userIDs))
	redisx.PipelineEach(within, s.rdb, keys, func(p redisx.Pipeline, i int) { found[i] = p.Exists(within, keys[i]) })

	for i, userID := range userIDs {
		if found[i].Val() == 1 || s.Fetch != nil { // after an error, a digest's timer still corrects it if it is early
			s.TellQuietChange(ctx, userID)
		}
	}
}
