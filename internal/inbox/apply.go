package inbox

import (
	"context"
	"fmt"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// ChangeKind says what a Change does.
type ChangeKind int

const (
	// ReadUpTo moves the read position to UpTo: never back, and never past the newest id. Notifications up
	// to there that were marked as unread are read again.
	ReadUpTo ChangeKind = iota + 1
	// SeenUpTo moves the seen position in the same way.
	SeenUpTo
	// MarkEach sets the marks of the notifications that Marks lists. It skips those that are gone.
	MarkEach
)

// Change is a change of one user's positions or marks.
type Change struct {
	UserID string
	Device string // who makes the change, for receipts; SeenUpTo ignores it
	Kind   ChangeKind
	UpTo   notify.ID          // for ReadUpTo and SeenUpTo
	Marks  notify.MarkRequest // for MarkEach

	OnlyCounts bool // if something changes, the returned State may have only Read, Unread, Unseen and Moved
	NoHurry    bool // a busy node may hold the change for up to 20 ms, to batch it with others
}

// Apply makes a change. If anything changed, the same script notifies the user's devices on all nodes.
// Like a publish, Apply waits redisx.AnswerTime longer than Redis may take to make the change.
func (b *Boxes) Apply(ctx context.Context, c Change) (State, error) {
	op := &operation{b: b, userID: c.UserID, device: c.Device, upTo: c.UpTo, marks: c.Marks, onlyCounts: c.OnlyCounts, noHurry: c.NoHurry}
	var what string
	var script *redisx.Script
	switch c.Kind {
	case ReadUpTo:
		what, script, op.outbox = "mark read", b.scripts.read, b.o.ReadEvents
	case SeenUpTo:
		what, script = "mark seen", b.scripts.seen
	case MarkEach:
		if what, script = "mark", b.scripts.mark; c.Marks.Read != nil && *c.Marks.Read {
			op.outbox = b.o.ReadEvents
		}
	default:
		return State{}, fmt.Errorf("inbox: unknown kind of change %d", c.Kind)
	}
	var v []string
	var err error
	if op.outbox == nil {
		v, err = b.change(ctx, what, script, op)
	} else {
		v, err = b.changeWithEvent(ctx, what, script, op, &op.readEvent, stateValues)
	}
	if err != nil {
		return State{}, err
	}
	return b.readState(what, v)
}
