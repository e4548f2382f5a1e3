package inbox

import (
	"context"
	"fmt"

	"herald/notify"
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
	ctx = Needs{OnlyCounts: c.OnlyCounts, NoHurry: c.NoHurry}.Context(ctx)
	switch c.Kind {
	case ReadUpTo:
		return b.MarkRead(ctx, c.UserID, c.Device, c.UpTo)
	case SeenUpTo:
		return b.MarkSeen(ctx, c.UserID, c.UpTo)
	case MarkEach:
		return b.Mark(ctx, c.UserID, c.Device, c.Marks)
	}
	return State{}, fmt.Errorf("inbox: unknown kind of change %d", c.Kind)
}
