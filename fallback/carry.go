package fallback

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/store/digests"
	"herald/internal/verdict"
	"herald/notify"
)

// setAsideUnlisted takes out the items without a bell for which a digest had no room. The app does not have them, so
// to count them would be to lose them.
func (m *message) setAsideUnlisted(attempts []delivery.Outcome) {
	if m.window == 0 || len(attempts) != 1 || attempts[0].Result != delivery.Sent {
		return
	}

	m.items = slices.DeleteFunc(m.items, func(v *verdict.Verdict) bool {
		unlisted := notify.NoBell(v.Frame) && attempts[0].Listing.OmitsItem(v.ID)
		if unlisted {
			m.unlisted = append(m.unlisted, v.ID)
		}

		return unlisted
	})
}

// carryUnlisted gives them a window of their own, which is due at once.
func (s *summary) carryUnlisted(ctx context.Context) error {
	if len(s.unlisted) == 0 {
		return nil
	}

	var now time.Time // by Redis's clock, which the timers follow

	err := s.f.persist(ctx, func() (err error) {
		limited, cancel := context.WithTimeout(ctx, s.f.budget)
		defer cancel()

		now, err = s.f.rdb.Time(limited).Result()

		return err
	})
	if err != nil {
		return err
	}

	next := digests.Timer{Window: s.stored(), Closes: now.UnixMilli(), Scheduled: s.scheduled}

	// Other windows are named after notifications, whose ids are times. Several may be continued at once.
	next.ID = notify.ID(now.Add(time.Hour + rand.N(time.Hour)).UnixMilli())

	// If the node dies before it has added the timer, this one adds it.
	spare := next
	spare.Closes = now.Add(time.Minute).UnixMilli()

	return s.f.persist(ctx, func() error {
		if err := s.f.addTimer(ctx, spare); err != nil {
			return err
		}
		if err := s.f.windows.Carry(ctx, s.stored(), s.unlisted, next); err != nil {
			return err
		}

		return s.f.addTimer(ctx, next)
	})
}
