package broker

import (
	"context"
	"errors"
	"time"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// repair reads the user's log from the local sockets' position until no announced
// notification is missing. If Redis does not answer, it is tried again later.
//
// Only counts follow the end of a repair. Newer notifications flow again by then, so a resume would not
// correct a frame that a change has outdated.
func (r *Repairer) repair(ctx context.Context, g repairTask) {
	if !r.repairLog(ctx, g) {
		r.tryLater(func(f *later) { f.repair = append(f.repair, g) })
		return
	}
	at, touched := r.touched(ctx, g)
	if !touched {
		return
	}
	if state, err := r.tellRead(ctx, g.userID, at, notify.MaxID); err != nil || r.settleCounts(ctx, g.userID, state) != nil {
		r.tellLater(g.userID, g.since)
	}
}

// touched reports whether the inbox may have changed, by more than new notifications, in the time that g covers.
// If Redis does not answer it may have, but that is a reason to ask again, not to send a frame.
func (r *Repairer) touched(ctx context.Context, g repairTask) (position, bool) {
	at := r.b.positions(ctx, []string{g.userID})[0]
	return at, at.newest == Unknown || at.touched >= max(g.since, 1)
}

// repairLog reports whether nothing is missing. Like a resume it sends what has changed before the
// notifications that are newer: the position of a client covers both.
func (r *Repairer) repairLog(ctx context.Context, g repairTask) bool {
	userID, since, read := g.userID, g.since, Unknown
	for ctx.Err() == nil {
		target := r.local.Target(userID)
		after, ok := r.local.Position(userID)
		if !ok {
			if at, touched := r.touched(ctx, g); at.newest == Unknown {
				return false
			} else if touched { // resuming sockets read the log themselves
				if _, told := r.tell(ctx, userID, g.since); !told {
					return false
				}
			}
			if r.local.Repaired(userID, target, target) {
				return true
			}
			continue // a socket has gone live meanwhile
		}
		var page inbox.Page
		err := errSilent
		if !r.b.doubtful(ctx, userID) {
			page, err = r.b.boxes.After(ctx, userID, after, inbox.MaxPage, repairBytes)
		}
		if err == nil && page.Read != read {
			if at, touched := r.touched(ctx, g); touched {
				_, err = r.tellRead(ctx, userID, at, g.since)
			}
		}
		if err == nil && page.Changed >= max(since, 1) {
			_, _, err = r.tellChanges(ctx, userID, since)
		}
		if err != nil {
			return false
		}
		since, read = page.Changed+1, page.Read
		r.local.Backfill(userID, page.Frames())
		if !page.Full && r.local.Repaired(userID, target, page.Last) {
			return true
		}
		r.awaitRoom(ctx, userID)
	}
	return false
}

// tell sends what has changed in a user's inbox since a time. What changes meanwhile may be announced
// before these frames are sent, so it is sent again. newest is the user's newest id before. If Redis does
// not answer, ok is false, and the caller plans another try.
func (r *Repairer) tell(ctx context.Context, userID string, since notify.ID) (newest notify.ID, ok bool) {
	at := r.b.positions(ctx, []string{userID})[0]
	state, err := r.tellRead(ctx, userID, at, since)
	if err == nil {
		err = r.settleCounts(ctx, userID, state)
	}
	if err == nil && at.chosen >= since {
		err = r.tellPreferences(ctx, userID)
	}
	for more := true; more && err == nil && ctx.Err() == nil; {
		var last notify.ID
		if last, more, err = r.tellChanges(ctx, userID, since); err == nil {
			since = last + 1
		}
	}
	return at.newest, err == nil
}

// tellPreferences sends a user's preferences. The frame of a later change may have overtaken them, so it sends them
// again until they have stayed the same.
func (r *Repairer) tellPreferences(ctx context.Context, userID string) error {
	for told := ""; ; {
		d, err := r.b.preferences.Get(ctx, userID)
		if errors.Is(err, recipients.ErrDamaged) {
			return nil
		}
		if err != nil || d.Frame() == told {
			return err
		}

		told = d.Frame()
		r.local.Tell(userID, notify.Frame{Event: "preferences", JSON: told})
	}
}

// tellRead sends a user's counts, and the read position if it has moved since a time.
func (r *Repairer) tellRead(ctx context.Context, userID string, at position, since notify.ID) (inbox.State, error) {
	if at.newest == Unknown {
		return inbox.State{}, errSilent
	}
	state, err := r.b.boxes.State(ctx, userID)
	if err != nil {
		return state, err
	}
	upTo := state.Read
	if at.read < since {
		upTo = 0 // only the counts are news
	}
	r.local.Tell(userID, notify.Frame{Event: "read", JSON: string(state.ReadFrame(upTo))})
	return state, nil
}

// settleCounts follows tellRead. The frame of a later change may have overtaken the counts that were told,
// so it sends them again until they have stayed the same.
func (r *Repairer) settleCounts(ctx context.Context, userID string, told inbox.State) error {
	for {
		now, err := r.b.boxes.State(ctx, userID)
		if err != nil || !now.ChangedAfter(told) {
			return err
		}
		r.local.Tell(userID, notify.Frame{Event: "read", JSON: string(now.ReadFrame(0))})
		told = now
	}
}

// tellChanges sends what has changed since a time of the notifications that the sockets have; a gap if
// that may be more than Redis remembers. It returns the time of the last change, and whether it has sent
// anything.
func (r *Repairer) tellChanges(ctx context.Context, userID string, since notify.ID) (last notify.ID, told bool, _ error) {
	at, here := r.local.Position(userID)
	if !here {
		at = notify.MaxID
	}
	// A socket that read the log while this node heard nothing has more than the others.
	c, err := r.b.boxes.Changes(ctx, userID, max(at, r.local.Target(userID)), since)
	if here {
		c.Frames = c.For(at)
	}
	patient := true // until a socket takes nothing for repairPatience
	for _, frame := range c.Frames {
		r.local.Tell(userID, frame)
		patient = patient && r.awaitRoom(ctx, userID)
	}
	return c.Last, len(c.Frames) > 0, err
}

// awaitRoom waits until the sockets have written their queues: a long repair must not make
// them look like slow consumers. It gives up after repairPatience, because a socket that
// writes nothing for that long is one, and returns false.
func (r *Repairer) awaitRoom(ctx context.Context, userID string) bool {
	ctx, cancel := context.WithTimeout(ctx, repairPatience)
	defer cancel()
	r.local.AwaitRoom(ctx, userID)
	return ctx.Err() == nil
}

// A page of a repair fills half a socket's queue.
const (
	repairBytes    = 128 << 10
	repairPatience = 2 * time.Second
)
