package inbox

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

const (
	// maxAckRanges is how many disjoint ranges are kept of a device; the newest stay. A page with a filter leaves a
	// gap for each notification that it does not show, so this covers a log of the default length.
	maxAckRanges = 512

	hiddenMark = " hidden" // after a device in Keys.Ranges

	// ackSlack is how often a device's acks renew the expiry of Keys.Acks at most. It is short because
	// release 0.2.0 sets that expiry without any slack.
	ackSlack = time.Minute
)

// AcknowledgeRange records that a device of the user has these notifications, and when. It returns
// ack.UpTo, or the user's newest id if that is lower: an ack never covers what is published later. Only
// the acks of the 32 devices that are furthest are kept. It is safe to retry.
func (b *Boxes) AcknowledgeRange(ctx context.Context, userID, device string, ack notify.Ack) (notify.ID, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	reply, err := b.acking.do(ctx, b.ackOperation(userID, device, ack))
	var upTo notify.ID
	if err == nil {
		upTo, err = notify.ParseID(reply)
	}
	if err != nil {
		return 0, redisx.Unavailable("acknowledge", err)
	}
	b.reportAck(userID, ack.After, upTo)
	return upTo, nil
}

func (b *Boxes) reportAck(userID string, after, upTo notify.ID) {
	if b.node.Acked != nil {
		b.node.Acked(userID, after, upTo)
	}
}

// PostAck is AcknowledgeRange without waiting. The ack is gathered with others for up to 20 ms, so
// ack.UpTo must not exceed an id that was delivered. done is called once, in another goroutine, and must
// not block. After an error the caller should retry with AcknowledgeRange, which follows a slot that moves.
func (b *Boxes) PostAck(userID, device string, ack notify.Ack, done func(error)) {
	op := b.ackOperation(userID, device, ack)
	op.delivered, op.until = true, time.Now().Add(b.o.Budget)
	b.gatherer.post(b.acking, op, func(err error) {
		if err != nil {
			err = redisx.Unavailable("acknowledge", err)
		} else {
			b.reportAck(userID, ack.After, ack.UpTo)
		}
		done(err)
	})
}

func (b *Boxes) ackOperation(userID, device string, ack notify.Ack) *operation {
	return &operation{b: b, userID: userID, device: device, upTo: ack.UpTo, after: ack.After, hidden: ack.Hidden}
}

// Acknowledged reports whether a device of the user has acknowledged a notification.
func (b *Boxes) Acknowledged(ctx context.Context, userID string, id notify.ID) (bool, error) {
	all, err := b.acks(ctx, userID)
	return slices.ContainsFunc(all, func(a deviceAcks) bool { return a.covers(id) }), err
}

// Positions returns the newest notification that each device of the user has acknowledged.
func (b *Boxes) Positions(ctx context.Context, userID string) (map[string]notify.ID, error) {
	all, err := b.acks(ctx, userID)
	if err != nil {
		return nil, err
	}
	positions := make(map[string]notify.ID, len(all))
	for _, a := range all {
		for _, r := range a.ranges {
			positions[a.device] = max(positions[a.device], r.upTo)
		}
	}
	return positions, nil
}

func (b *Boxes) acks(ctx context.Context, userID string) (all acks, _ error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	var positions, ranges *redis.MapStringStringCmd
	var newest *redis.StringCmd
	_, err := redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error {
		positions, ranges = p.HGetAll(ctx, b.keys.Acks(userID)), p.HGetAll(ctx, b.keys.Ranges(userID))
		newest = p.HGet(ctx, b.keys.State(userID), "last")
		return nil
	})
	if err != nil && !isNil(err) {
		return nil, redisx.Unavailable("acknowledged", err)
	}
	last, _ := notify.ParseID(newest.Val()) // 0 without one
	for device, text := range positions.Val() {
		all.addPosition(device, text, last)
	}
	for field, text := range ranges.Val() {
		all.addRanges(field, text)
	}
	return all, nil
}

// acks are those of a user, as ack.lua stores them. A device may appear up to three times.
type acks []deviceAcks

type deviceAcks struct {
	device string
	hidden bool
	ranges []step // all that it has acknowledged
	steps  []step // the latest acks, which have times
}

func (a deviceAcks) covers(id notify.ID) bool {
	return slices.ContainsFunc(a.ranges, func(s step) bool { return s.covers(id) })
}

// addPosition adds a field of Keys.Acks. Release 0.2.0 stores positions beyond last, the user's newest id.
// Such a one covers what was published by the time of its ack.
func (all *acks) addPosition(device, text string, last notify.ID) {
	upTo, steps := acknowledgedUpTo(text), parseSteps(text)
	if upTo > last && len(steps) > 0 {
		upTo = min(last, notify.ID(steps[0].at.UnixMilli()))
	}
	*all = append(*all, deviceAcks{device: device, ranges: []step{{upTo: upTo}}, steps: steps})
}

// addRanges adds a field of Keys.Ranges.
func (all *acks) addRanges(field, text string) {
	device, hidden := strings.CutSuffix(field, hiddenMark)
	ranges, steps, _ := strings.Cut(text, "|")
	*all = append(*all, deviceAcks{device: device, hidden: hidden, ranges: parseSteps(ranges), steps: parseSteps(steps)})
}

// acknowledge records in h that its device has a notification, which a covers.
func (h *Holder) acknowledge(a deviceAcks, id notify.ID) {
	h.Hidden = a.hidden && (h.Hidden || !h.Acknowledged)
	h.Acknowledged = true
	for _, s := range a.steps {
		if s.covers(id) && (h.AcknowledgedAt.IsZero() || s.at.Before(h.AcknowledgedAt)) {
			h.AcknowledgedAt = s.at
		}
	}
}
