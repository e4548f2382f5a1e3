package inbox

import (
	"context"
	"fmt"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Recall removes a notification from the user's log, and tells the user's devices. For a group, it removes the whole
// item, given the ID of the item or of an event that the group holds. found is false if there is no such notification.
func (b *Boxes) Recall(ctx context.Context, userID string, id notify.ID) (found bool, err error) {
	found, _, err = b.recall(ctx, &operation{b: b, userID: userID, id: id, wholeGroup: true})
	return found, err
}

// MaxRecalled is how many items RecallItems takes. A notification takes about 6 commands, but a group that holds many
// events takes about 60, and a script must stay within 3,000.
const MaxRecalled = 40

// RecallItems is a cheaper Recall for 1 to MaxRecalled different items of one user. It reports for each whether it was
// removed. It skips email-only notifications, and groups that have a newer item by now, so the caller must pass the
// remaining IDs to Recall.
func (b *Boxes) RecallItems(ctx context.Context, userID string, ids []notify.ID) (removed []bool, _ error) {
	frames, err := b.change(ctx, "recall", b.scripts.recallItems, &operation{b: b, userID: userID, marks: notify.MarkRequest{IDs: ids}})
	if err != nil {
		return nil, err
	}
	if len(frames) != len(ids) {
		return nil, redisx.Unavailable("recall", errReply)
	}

	for _, frame := range frames {
		removed = append(removed, frame != "")
		if frame != "" && b.o.Recalled != nil {
			b.o.Recalled(userID, frame)
		}
	}

	return removed, nil
}

// Rewound is a group that has lost all the events that its last fallback was about.
type Rewound struct {
	CollapseKey string
	Item        notify.ID
	Newest      notify.ID // of the events that are left
}

// RecallEvent removes one event of a group, given the id of its publish, and tells the user's devices. The group must
// hold the event, or have its trace. The item keeps its id, and is removed if it counts no other event. For a
// notification without a group it is Recall. rewound is usually nil.
func (b *Boxes) RecallEvent(ctx context.Context, userID string, id notify.ID) (found bool, rewound *Rewound, err error) {
	return b.recallTraced(ctx, operation{b: b, userID: userID, id: id, onlyEvent: true})
}

// RecallGroup is like Recall, but also accepts the ID of an event of which the group has only a trace.
func (b *Boxes) RecallGroup(ctx context.Context, userID string, id notify.ID) (found bool, err error) {
	found, _, err = b.recallTraced(ctx, operation{b: b, userID: userID, id: id, wholeGroup: true})
	return found, err
}

// recallTraced makes a recall. If that finds nothing, it looks for a trace with the ID, and tries again in its group.
func (b *Boxes) recallTraced(ctx context.Context, op operation) (found bool, rewound *Rewound, err error) {
	found, rewound, err = b.recall(ctx, new(op))
	if found || err != nil {
		return found, rewound, err
	}

	op.upTo, err = b.originOfTrace(ctx, op.userID, op.id)
	if op.upTo == 0 {
		return false, nil, err
	}

	return b.recall(ctx, &op)
}

// CopyRecall is the recall of a user's copy of a broadcast. A recall that release 0.13.0 has begun may have neither
// OnlyEvent nor WholeGroup. It removes a group whose newest event is the copy, and otherwise hides the copy's message.
type CopyRecall struct {
	ID         notify.ID
	OnlyEvent  bool   // keep the other events of the copy's group
	WholeGroup bool   // remove the copy's group
	Trace      string // from EventTrace, to reach a copy that its group only counts; may be ""
	SentAt     int64  // with Trace: the copy's notify.Draft.SentAt
}

// RecallCopy is Recall or RecallEvent for the copy of a broadcast. It leaves an item that has the copy's id but no
// longer its event.
func (b *Boxes) RecallCopy(ctx context.Context, userID string, c CopyRecall) (*Rewound, error) {
	op := &operation{b: b, userID: userID, id: c.ID, onlyEvent: c.OnlyEvent, wholeGroup: c.WholeGroup, isCopy: true}
	if c.Trace != "" && (c.OnlyEvent || c.WholeGroup) {
		op.message = fmt.Sprintf(`"sentAt":%d,%s`, c.SentAt, c.Trace)
	}

	_, rewound, err := b.recall(ctx, op)
	return rewound, err
}

// EventTrace returns what RecallCopy needs to know of a group's event: the hash of its kind, and the end of a frame
// with its group and its actor's id.
func EventTrace(d *notify.Draft) string {
	group := notify.Group{Key: d.Group.Key, Actor: notify.Actor{ID: d.Group.Actor.ID}}
	head := fmt.Appendf(nil, `"kindHash":%q,`, NoteOf(d).Kind)

	return string(notify.AppendTail(head, &notify.Draft{Group: &group, Workspace: d.Workspace, About: d.About, Message: []byte("0")}))
}

func (b *Boxes) recall(ctx context.Context, op *operation) (found bool, rewound *Rewound, err error) {
	v, err := b.change(ctx, "recall", b.scripts.recall, op)
	if len(v) == 2 && b.o.Recalled != nil {
		b.o.Recalled(op.userID, v[1])
	}
	if len(v) == 4 {
		rewound = &Rewound{CollapseKey: v[3], Item: idIn(v[1]), Newest: idIn(v[2])}
	}
	return err == nil && v[0] == "1", rewound, err
}
