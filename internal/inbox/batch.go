package inbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Acks, marks, recalls and updates of many users share a script run, each with its own result.
//
// Marks and positions change through one typed value, inbox.Change. Requests that arrive as frames get no response,
// so a busy node gathers them for up to 20 ms. A connection has at most one ack and one mark in flight, which keeps
// their order. An ack beyond what was delivered is not gathered, because it would cover what is published meanwhile.
// READONLY fails the whole run, so that the client leaves a demoted primary.

// The most operations of one run, where a mark counts once for each of its ids. They keep Redis's other
// clients waiting for about 2 ms. A mark with more ids goes alone.
const (
	maxAckBatch    = 256
	maxChangeBatch = 64
)

// failedMark begins the reply to an operation that has failed.
const failedMark = "!"

// bytesPerWeight is how much of a message counts as a further operation.
const bytesPerWeight = 4 << 10

func (op *operation) weight() int { return max(1, len(op.marks.IDs)) + len(op.message)/bytesPerWeight }

// ChangesAtOnce returns how many edits with a message, or recalls without one, a caller should have in flight: enough
// to fill a run while another is under way. Further ones would spend their timeout in the queue.
func ChangesAtOnce(message []byte) int {
	return max(1, 2*maxChangeBatch/(1+len(message)/bytesPerWeight))
}

// key returns a key in the operation's slot.
func (op *operation) key() string { return op.b.keys.Log(op.userID) }

// batcher lets concurrent operations share a run of a script. On a Redis Cluster, where a run can use only
// one slot, those for the same server share a round trip.
type batcher struct {
	rdb    redisx.Commands
	script *redisx.Script
	groups *redisx.Shards[redisx.Group[*operation]]
}

func newBatcher(rdb redisx.Commands, script *redisx.Script, most int) *batcher {
	b := &batcher{rdb: rdb, script: script}
	perRun := most
	if redisx.Clustered(rdb) {
		perRun = 1
	}
	b.groups = redisx.NewShards(rdb, func(server redisx.Commands) *redisx.Group[*operation] {
		send := func(_ context.Context, ops []*operation) { b.send(server, ops, perRun) }
		return &redisx.Group[*operation]{MaxItems: most, MaxWeight: most, Weight: (*operation).weight, Patient: true, Send: send}
	})
	return b
}

// do runs an operation as soon as possible. ctx must have a deadline.
func (b *batcher) do(ctx context.Context, op *operation) (string, error) {
	op.until, _ = ctx.Deadline()
	group, err := b.groups.Of(ctx, op.key())
	if err == nil {
		err = group.Do(ctx, op)
	}
	if err != nil {
		return "", err
	}
	return b.result(op)
}

// result returns the reply to an operation that was sent. If its slot is moving, it is sent again through
// the cluster's client, which follows the slot.
func (b *batcher) result(op *operation) (string, error) {
	if b.groups.Only() == nil && redisx.Moving(op.err) {
		b.send(b.rdb, []*operation{op}, 1)
	}
	return op.reply, op.err
}

// send runs the script for each perRun operations, and stores the results in them.
func (b *batcher) send(server redisx.Commands, ops []*operation, perRun int) {
	var until time.Time
	for _, op := range ops {
		if op.until.After(until) {
			until = op.until
		}
	}
	ctx, cancel := context.WithDeadline(context.Background(), until)
	defer cancel()
	runs := slices.Collect(slices.Chunk(ops, perRun))
	cmds := make([]*redis.Cmd, len(runs))
	for i, run := range runs {
		cmds[i] = redisx.Command(ctx, b.script, nil, run...)
	}
	redisx.Send(ctx, server, cmds...)
	for i, run := range runs {
		distribute(cmds[i], run)

		// If all fail, the run has the last one's error. Callers give up on a user after this one, so it must be their own.
		err := cmds[i].Err()
		if len(run) > 1 && err != nil && strings.Contains(err.Error(), "WRONGTYPE") {
			b.send(server, run, 1)
		}
	}
}

// distribute gives each operation of a run its part of the reply.
func distribute(cmd *redis.Cmd, ops []*operation) {
	replies, err := cmd.Text()
	if err == nil && strings.Count(replies, "\t") != len(ops)-1 {
		err = fmt.Errorf("unexpected reply %q to %d operations", replies, len(ops))
	}
	for _, op := range ops {
		op.err = err
		op.reply, replies, _ = strings.Cut(replies, "\t")
		if text, failed := strings.CutPrefix(op.reply, failedMark); failed {
			op.err = errors.New(text)
		}
	}
}
