package broadcast

import (
	"context"
	"crypto/rand"
	"errors"
	"strconv"
	"strings"
	"time"

	"herald/internal/recipients/topics"
	"herald/internal/redis/redisx"
)

// No script can span two Redis Cluster slots. So a node transfers a broadcast to another slot by reading it and then
// writing it, and may stall at any point in between. To avoid writing stale data, the node leaves a token at the
// destination before it reads, and writes only while that token is still there. Anything that could make the data stale
// removes the token: a completed transfer, a user's erasure, or the deletion of the destination.

const (
	// movingLife is the lifetime of a transfer's token, and so how long one step of the transfer may take.
	movingLife = time.Minute

	// copySettles is how long the original is kept after a broadcast was copied to another slot. By then Redis has
	// synced and replicated the copy, so a crash of the new shard cannot lose data that the old shard had stored for
	// days.
	copySettles = 2500 * time.Millisecond
)

var errChangedDuringMove = errors.New("the broadcast has changed during its move")

// transfer describes the copying of a finished broadcast from one place to another.
type transfer struct {
	from, to    place
	recordOnly  bool // the pages, which list the recipients, are not copied
	keepsRecord bool // an existing record at the destination is not overwritten
	evenIfFull  bool // the transfer must succeed even if Redis is full
}

// transferChunk is the data that one step of a transfer copies.
type transferChunk struct {
	life   string // the remaining lifetime, in ms
	pages  string // separated by '\v'
	more   bool   // more pages follow
	fields []string
}

// lastUser returns the highest user ID in the chunk's pages.
func (p *transferChunk) lastUser() string { return p.pages[strings.LastIndexAny(p.pages, "\n\v")+1:] }

// transfer copies a broadcast's keys from t.from to t.to. It returns false if t.from has no finished broadcast. It
// fails with errChangedDuringMove or redisx.ErrUnavailable, and is safe to retry.
func (b *Broadcasts) transfer(ctx context.Context, t transfer) (copied bool, _ error) {
	token, err := b.runScript(ctx, moveBeginScript, []string{t.to.moving()}, rand.Text(), movingLife.Milliseconds())
	if err != nil {
		return false, err
	}

	for after := ""; ; {
		p, err := b.readChunk(ctx, t.from, after)
		if err != nil || p == nil {
			return false, err
		}
		if t.recordOnly {
			p.pages, p.more = "", false
		}

		if err := b.writeChunk(ctx, t, token[2], after, p); err != nil {
			return false, err
		}
		if !p.more {
			return true, nil
		}

		after = p.lastUser()
	}
}

// readChunk reads a broadcast's record, and its next pages of recipients after the given user ID. It returns nil if the
// place has no finished broadcast.
func (b *Broadcasts) readChunk(ctx context.Context, from place, after string) (*transferChunk, error) {
	reply, err := b.runScript(ctx, moveReadScript, []string{from.record(), from.pages()}, topics.After(after), fewUsers)
	if err != nil || reply[0] != "found" {
		return nil, err
	}

	return &transferChunk{life: reply[2], pages: reply[3], more: reply[4] != "", fields: reply[5:]}, nil
}

func (b *Broadcasts) writeChunk(ctx context.Context, t transfer, token, after string, p *transferChunk) error {
	args := []any{
		token, movingLife.Milliseconds(), p.life, p.pages, topics.After(after), "(" + p.lastUser() + "\v",
		redisx.Flag(t.keepsRecord), redisx.Flag(t.evenIfFull),
	}
	if !p.more {
		args = redisx.AppendArgs(args, p.fields)
	}

	reply, err := b.runScript(ctx, moveWriteScript, t.to.keys(), args...)
	if err != nil {
		return err
	}
	if reply[0] != "written" {
		return errChangedDuringMove
	}

	return nil
}

// abortTransfers aborts any running transfer of the given broadcasts to the place that the function to returns. Those
// transfers fail with errChangedDuringMove.
func (b *Broadcasts) abortTransfers(ctx context.Context, to func(id string) place, ids []string) error {
	if b.broker.Single() {
		return nil
	}

	ctx, cancel := b.budget(ctx)
	defer cancel()

	p := redisx.NewPipeline(b.rdb)
	for _, id := range ids {
		p.Del(ctx, to(id).moving())
	}
	_, err := p.Exec(ctx)

	return err
}

// awaitReplicasOf returns once a failover can no longer lose what was written to a place.
func (b *Broadcasts) awaitReplicasOf(ctx context.Context, p place) error {
	slot := redisx.Slot(p.record())

	return b.broker.AwaitReplicas(ctx, redisx.SlotRange{First: slot, Last: slot})
}

// moveOut performs the next of the two steps that move a broadcast from the common slot to its own. The first step
// copies the broadcast, and returns true. The second step deletes the original, if the copy is still there. The caller
// must wait for copySettles between the two calls.
func (b *Broadcasts) moveOut(ctx context.Context, id string) (copied bool, _ error) {
	from, to := b.common(id), b.own(id)

	copies, err := b.readAt(ctx, b.own, []string{"v", "mode", "rev"}, []string{id})
	if err != nil {
		return false, err
	}

	if len(copies) > 0 {
		if err := b.awaitReplicasOf(ctx, to); err != nil {
			return false, err
		}

		if left, err := b.endMove(ctx, id, strconv.FormatInt(copies[0].rev, 10)); left || err != nil {
			return false, err
		}
	}

	copied, err = b.transfer(ctx, transfer{from: from, to: to})
	if !copied && err == nil {
		_, err = b.endMove(ctx, id, "")
	}

	return copied, err
}

// endMove deletes a finished broadcast from the common slot, if the copy in the broadcast's own slot is up to date. rev
// is that copy's revision, or "" if there is no copy. endMove returns false if the broadcast still has to be moved.
func (b *Broadcasts) endMove(ctx context.Context, id, rev string) (left bool, _ error) {
	verdict, _, err := b.eval(ctx, moveEndScript, append(b.common(id).keys(), b.leavingKey()), id, rev)

	return verdict == "left", err
}

// bringBack copies a broadcast's record to the common slot, for an edit or a recall. It fails with ErrNotFound or
// redisx.ErrUnavailable. The record may have moved out again by the time it returns.
func (b *Broadcasts) bringBack(ctx context.Context, id string) error {
	if b.broker.Single() {
		return ErrNotFound
	}
	if _, err := b.readOne(ctx, id); err != nil {
		return err
	}

	// Schedule the record's return to its own slot now. Normally the end of a job does that, but not every edit or
	// recall starts a job, and the record would then stay in the common slot.
	if err := b.planMoves(ctx, []string{id}, b.now()+moveLease.Milliseconds(), false); err != nil {
		return err
	}

	_, err := b.transfer(ctx, transfer{from: b.own(id), to: b.common(id), recordOnly: true, keepsRecord: true, evenIfFull: true})
	if errors.Is(err, errChangedDuringMove) {
		return nil
	}

	return err
}
