package fallback

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
)

// maxPauseEmails is how many emails may list what a pause has held. The last of them only counts the rest.
const maxPauseEmails = 3

// mayContinue reports whether the message is an email about a pause that leaves to a further email whatever it cannot
// list. The notifications may have left the inbox by the time that the user returns.
func (m *message) mayContinue() bool {
	isOfPause := m.state.Pause == digests.UntilEnd || m.state.Pause == digests.Continuation || m.afterPausedDays()

	return isOfPause && m.state.Part < maxPauseEmails-1
}

// setAsideUnlisted handles the notifications that did not fit into a digest email, and for which a count is not enough.
// It removes them from m.items, so that further emails send them. If mayContinue is true, all of them go to m.following.
// Otherwise those that must arrive complete go to m.unlisted, and the user can find the others in the inbox.
func (m *message) setAsideUnlisted(attempts []delivery.Outcome) {
	if m.window == 0 || len(attempts) != 1 || attempts[0].Result != delivery.Sent {
		return
	}

	mayContinue := m.mayContinue()
	isUnlisted := func(v *sendpolicy.Verdict) bool {
		return (v.Complete || mayContinue) && attempts[0].Listing.OmitsItem(v.InboxID)
	}
	if !slices.ContainsFunc(m.items, isUnlisted) {
		return
	}

	if mayContinue {
		for _, v := range m.items {
			if isUnlisted(v) {
				v.ContinueIn(m.state.Part + 1)
				m.following = append(m.following, v)
			}
		}

		m.items = slices.DeleteFunc(m.items, isUnlisted)

		return
	}

	var rows [][]notify.ID // identical notifications share one row in an email
	rowOf := map[notify.ID]int{}
	shown := map[notify.ID]bool{}

	for _, v := range m.items {
		first := attempts[0].Listing.FirstAlike(v.ID)
		if !isUnlisted(v) {
			shown[first] = true
			continue
		}

		if _, known := rowOf[first]; !known {
			rowOf[first] = len(rows)
			rows = append(rows, nil)
		}

		rows[rowOf[first]] = append(rows[rowOf[first]], v.ID)
	}

	m.items = slices.DeleteFunc(m.items, isUnlisted)
	m.unlisted = nil

	// Each further email gets about as many rows as this email has shown. If the next email got all remaining rows, it
	// would process them all, show a few, and pass the rest on again, so the total cost would be quadratic.
	for part := range slices.Chunk(rows, max(minCarried, len(shown))) {
		m.unlisted = append(m.unlisted, slices.Concat(part...))
	}
}

// splitIfTooLarge handles a custom channel's digest that the app has rejected with 413. It moves all of m.items to
// m.following, each half in a lane of its own, so that the halves become two digests that may be split again.
func (m *message) splitIfTooLarge(attempts []delivery.Outcome) {
	if !m.ch.Custom || len(m.items) < 2 || len(attempts) != 1 || attempts[0].Status != http.StatusRequestEntityTooLarge {
		return
	}

	slices.Reverse(m.items)
	for i, v := range m.items {
		half := 2 * i / len(m.items)

		// No workspace's ID has a line break. The older half closes first.
		v.Lane = digests.Lane{Workspace: fmt.Sprintln(m.window, half), Length: time.Duration(1+half) * time.Second}
	}

	m.following = m.items
	m.items = nil
}

// minCarried is the least number of rows that a further email gets. Without this minimum, an email that one large
// notification has filled would set the size to one row, and each remaining small notification would get an email of
// its own.
const minCarried = 10

// carry moves notifications out of the current digest window. Each element of parts gets its own new window, which
// closes at once.
func (s *summary) carry(ctx context.Context, parts ...[]notify.ID) error {
	parts = slices.DeleteFunc(parts, func(ids []notify.ID) bool { return len(ids) == 0 })
	if len(parts) == 0 {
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

	first := unusedWindowID(now)

	for i, ids := range parts {
		next := digests.Timer{Window: s.stored(), Closes: now.UnixMilli() + int64(i), Scheduled: s.scheduled}
		next.ID = first + notify.ID(i)

		if err := s.f.persist(ctx, func() error { return s.carryTo(ctx, next, ids) }); err != nil {
			return err
		}
	}

	return nil
}

// unusedWindowID returns an ID for a window that no notification has opened. A window normally has the ID of its first
// notification, and such IDs are timestamps. A random time in the future is unlikely to clash with any other window.
func unusedWindowID(now time.Time) notify.ID {
	return notify.ID(now.Add(time.Hour + rand.N(time.Hour)).UnixMilli())
}

func (s *summary) carryTo(ctx context.Context, next digests.Timer, ids []notify.ID) error {
	// Add a spare timer first, which fires a minute after the real one. If this node dies between moving the
	// notifications and adding the real timer, the spare ensures that the new window is still sent.
	spare := next
	spare.Closes += time.Minute.Milliseconds()

	if err := s.f.addTimer(ctx, spare); err != nil {
		return err
	}
	if err := s.f.windows.Carry(ctx, s.stored(), ids, next, s.paused); err != nil {
		return err
	}

	return s.f.addTimer(ctx, next)
}
