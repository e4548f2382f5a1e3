package inbox

import (
	"context"

	"herald/internal/notify"
)

// Recall removes a notification from the user's log, and tells the user's devices. found is false
// if there is no such notification.
func (b *Boxes) Recall(ctx context.Context, userID string, id notify.ID) (found bool, err error) {
	found, _, err = b.recall(ctx, &operation{b: b, userID: userID, id: id})
	return found, err
}

// Rewound is a group that has lost all the events that its last fallback was about.
type Rewound struct {
	CollapseKey string
	Item        notify.ID
	Newest      notify.ID // of the events that are left
}

// RecallEvent removes one of the events that a group holds, given the id of its publish, and tells the
// user's devices. The item keeps its id, and is removed if it counts no other event. For a notification
// without a group it is Recall. rewound is usually nil.
func (b *Boxes) RecallEvent(ctx context.Context, userID string, id notify.ID) (found bool, rewound *Rewound, err error) {
	return b.recall(ctx, &operation{b: b, userID: userID, id: id, onlyEvent: true})
}

// RecallCopy is Recall, or with onlyEvent RecallEvent, for the copy of a broadcast. It leaves an item that has
// the copy's id but no longer its event.
func (b *Boxes) RecallCopy(ctx context.Context, userID string, id notify.ID, onlyEvent bool) (*Rewound, error) {
	_, rewound, err := b.recall(ctx, &operation{b: b, userID: userID, id: id, onlyEvent: onlyEvent, isCopy: true})
	return rewound, err
}

// EventTrace returns what RecallTraced needs to know of a group's event: the end of a frame with its group and its
// actor's id.
func EventTrace(d *notify.Draft) string {
	group := notify.Group{Key: d.Group.Key, Actor: notify.Actor{ID: d.Group.Actor.ID}}

	return string(notify.AppendTail(nil, &notify.Draft{Group: &group, Workspace: d.Workspace, About: d.About, Message: []byte("0")}))
}

// RecallTraced is RecallCopy for an event, which it reaches even if its group only counts it.
func (b *Boxes) RecallTraced(ctx context.Context, userID string, id notify.ID, trace string) error {
	_, _, err := b.recall(ctx, &operation{b: b, userID: userID, id: id, onlyEvent: true, isCopy: true, message: trace})

	return err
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
