package inbox

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// State is the position of a user's stream.
type State struct {
	Last    notify.ID // the newest id; 0 if there never was one
	Read    notify.ID // read up to
	Unread  int       // stored, retained, unexpired, neither read nor archived
	Unseen  int       // the same after Read and after the seen position
	Changed notify.ID // time of the last change of a notification, Unix ms, or the newest id if that is later; 0: none
	Moved   bool      // the call has changed something

	// No frame announces that a notification has ended, so clients need these to keep their counts right.
	Oldest    notify.ID     // every notification below it is gone; 0: all are
	ExpiresIn time.Duration // until the next one ends by its ttl or the retention; 0: there is none
	Room      int           // at least this many more fit before the oldest is trimmed
	Retention time.Duration // Options.LogRetention

	PausedUntil time.Time // when the user's pause ends; only State and StateEach set it
}

// ReadFrame returns the frame that tells a client the counts, and that all up to an id is read.
func (s State) ReadFrame(upTo notify.ID) []byte {
	return fmt.Appendf(nil, `{"type":"read","upTo":%d,"last":%d,"unread":%d,"unseen":%d}`, upTo, s.Last, s.Unread, s.Unseen)
}

// ChangedAfter reports whether the counts may differ from those of an earlier state by more than new
// notifications, which add to both.
func (s State) ChangedAfter(earlier State) bool {
	return s.Read != earlier.Read || s.Changed != earlier.Changed || s.Unread-s.Unseen != earlier.Unread-earlier.Unseen
}

// State reads the position of the user's stream.
func (b *Boxes) State(ctx context.Context, userID string) (State, error) {
	states, err := b.StateEach(ctx, []string{userID})
	if err != nil {
		return State{}, err
	}
	return *states[0], nil
}

// How many values changeeach.lua returns for a State.
const (
	stateValues = 9
	countValues = 3 // after a change with Change.OnlyCounts
)

func (b *Boxes) readState(operation string, v []string) (State, error) {
	n, err := integers(v)
	if err == nil && len(n) == countValues {
		return State{Read: notify.ID(n[0]), Unread: int(n[1]), Unseen: int(n[2]), Moved: true, Room: b.currentLimits().LogLength, Retention: b.Retention()}, nil
	}
	if err != nil || len(n) != stateValues {
		return State{}, redisx.Unavailable(operation, fmt.Errorf("unexpected reply %q", v))
	}
	return State{
		Last: notify.ID(n[0]), Read: notify.ID(n[1]), Unread: int(n[2]), Unseen: int(n[3]), Changed: notify.ID(n[4]), Moved: n[5] == 1,
		Oldest: notify.ID(n[6]), ExpiresIn: time.Duration(n[7]) * time.Millisecond, Room: max(0, b.currentLimits().LogLength-int(n[8])), Retention: b.Retention(),
	}, nil
}

// UpdateMessage replaces the message of a notification, and tells the user's devices. message is one
// JSON value. It returns the notification's new revision: 2 after the first update, 0 if there is
// no such notification. emailID is the notification's emailId, or "".
func (b *Boxes) UpdateMessage(ctx context.Context, userID string, id notify.ID, message []byte) (revision int, emailID string, _ error) {
	v, err := b.change(ctx, "update", b.scripts.update, &operation{b: b, userID: userID, id: id, message: string(message)})
	if err != nil || len(v) < 2 {
		return 0, "", err
	}

	if len(v) > 2 {
		emailID = v[2]
	}

	revision, err = strconv.Atoi(v[1])

	return revision, emailID, err
}

// UpdateCopy is Update for the copy of a broadcast. It leaves an item that has the copy's id but no longer its event.
func (b *Boxes) UpdateCopy(ctx context.Context, userID string, id notify.ID, message []byte) error {
	_, err := b.change(ctx, "update", b.scripts.update, &operation{b: b, userID: userID, id: id, message: string(message), isCopy: true})
	return err
}

// Changes are frames that tell a client what has changed while it was away.
type Changes struct {
	Frames []notify.Frame
	Last   notify.ID // time of the last change, as State.Changed
	Lost   bool      // the client may have missed more than Redis remembers
}

// For returns the frames for a client that has the notifications up to an id. If changes are lost, that
// is a gap, which makes the client fetch its inbox again.
func (c Changes) For(had notify.ID) []notify.Frame {
	if !c.Lost {
		return c.Frames
	}
	return []notify.Frame{{Event: "gap", ID: had, JSON: string(notify.GapFrame(0, had+1))}}
}

// Changes returns what has changed since a time, which is as State.Changed, of the notifications up
// to had, the newest one that the client has. Redis remembers a user's last 1,000 changes.
func (b *Boxes) Changes(ctx context.Context, userID string, had, since notify.ID) (Changes, error) {
	v, err := b.view(ctx, b.scripts.changes, &operation{b: b, userID: userID, had: had, since: since})
	if err == nil && len(v) < 2 {
		err = errors.New("unexpected reply")
	}
	if err != nil {
		return Changes{}, redisx.Unavailable("changes", err)
	}
	c := Changes{Lost: v[1] == "1"}
	if c.Last, err = notify.ParseID(v[0]); err != nil {
		return Changes{}, redisx.Unavailable("changes", err)
	}
	for _, text := range v[2:] {
		c.Frames = append(c.Frames, notify.Frame{Event: notify.EventOf(text), JSON: text})
	}
	return c, nil
}
