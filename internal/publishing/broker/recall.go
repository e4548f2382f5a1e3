package broker

import (
	"context"

	"herald/internal/delivery/digests"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// These recalls also change the digests, which internal/inbox does not know.

// RecallEvent removes one event of a group, given the id of its publish. For a notification without a group it is
// inbox.Boxes.Recall.
func (b *Broker) RecallEvent(ctx context.Context, userID string, id notify.ID) (found bool, err error) {
	found, rewound, err := b.boxes.RecallEvent(ctx, userID, id)
	b.leaveDigests(ctx, userID, rewound)
	return found, err
}

// RecallFromGroup is like RecallEvent, but does not search for the group of an event that is only counted. origin is
// the ID of that group's first event, or 0.
func (b *Broker) RecallFromGroup(ctx context.Context, userID string, id, origin notify.ID) (found bool, err error) {
	found, rewound, err := b.boxes.RecallMatch(ctx, userID, inbox.Match{ID: id, Event: true, Origin: origin})
	b.leaveDigests(ctx, userID, rewound)

	return found, err
}

// RecallCopy recalls a user's copy of a broadcast.
func (b *Broker) RecallCopy(ctx context.Context, userID string, recall inbox.CopyRecall) error {
	rewound, err := b.boxes.RecallCopy(ctx, userID, recall)
	b.leaveDigests(ctx, userID, rewound)
	return err
}

func (b *Broker) leaveDigests(ctx context.Context, userID string, rewound *inbox.Rewound) {
	if rewound == nil {
		return
	}
	if err := digests.New(b.rdb, b.o.Keys, b.o.Budget).Leave(ctx, userID, *rewound); err != nil {
		b.o.Log.Warn("a digest may list a group again after its newest event was recalled", "error", err)
	}
}
