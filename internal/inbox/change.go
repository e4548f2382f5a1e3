package inbox

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"herald/internal/redis/redisx"
)

// view runs a script that reads an inbox, which needs no deadline.
func (b *Boxes) view(ctx context.Context, s *redisx.Script, op *operation) ([]string, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	return redisx.Run(redisx.Unbatched(ctx), b.o.States, s, nil, op).StringSlice()
}

// verdictLate begins the reply of a script that has arrived after its deadline.
const verdictLate = "late"

// verdictBelowBadge precedes the reply of a script that has found the unread count below BadgeField.
const verdictBelowBadge = "badge"

// verdictNeedsRoom begins the reply of a script that has changed nothing, because it would announce many stored bytes.
// Their number follows.
const verdictNeedsRoom = "room"

var errLate = errors.New("it reached Redis too late, and was rejected")

// change runs a script that changes a user's inbox, and names what in its error. Redis runs it no later than
// Options.Budget after it was sent, or after the context's deadline.
func (b *Boxes) change(ctx context.Context, what string, s *redisx.Script, op *operation) ([]string, error) {
	v, err := b.changeWithRoom(ctx, what, s, op)
	if len(v) == 2 && v[0] == verdictNeedsRoom {
		op.room, _ = strconv.Atoi(v[1]) // the script has written it
		return b.changeWithRoom(ctx, what, s, op)
	}

	return v, err
}

// changeWithRoom first reserves room in the subscribers' output buffers for the operation's message and op.room.
func (b *Boxes) changeWithRoom(ctx context.Context, what string, s *redisx.Script, op *operation) ([]string, error) {
	if b.node.Reserve != nil {
		release, err := b.node.Reserve(ctx, len(op.message)+op.room)
		if err != nil {
			return nil, redisx.Unavailable(what, err)
		}
		defer release()
	}

	v, err := b.changeOnce(ctx, s, op)
	if errors.Is(err, errLate) && ctx.Err() == nil { // the rejection has reported Redis's time
		op.noHurry = false
		v, err = b.changeOnce(ctx, s, op)
	}
	if err != nil {
		return nil, redisx.Unavailable(what, err)
	}
	if len(v) > 0 && v[0] == verdictBelowBadge {
		if v = v[1:]; b.o.BelowBadge != nil {
			b.o.BelowBadge(ctx, op.userID)
		}
	}
	return v, nil
}

func (b *Boxes) changeOnce(ctx context.Context, s *redisx.Script, op *operation) ([]string, error) {
	until := time.Now().Add(b.o.Budget)
	if d, ok := ctx.Deadline(); ok && d.Before(until) {
		until = d
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), until.Add(redisx.AnswerTime))
	defer cancel()
	clock, err := b.node.Clock(ctx, op.userID)
	if err != nil {
		return nil, err
	}
	sent := time.Now()
	op.deadline, _ = clock.At(until)
	op.sharded = b.node.Sharded() // after until: Redis runs nothing later than the lease says
	v, err := b.send(ctx, s, op)
	if err == nil && len(v) == 2 && v[0] == verdictLate {
		clock.LearnText(v[1], sent)
		return nil, errLate
	}
	return v, err
}

// send runs a change, together with others if its script includes changeeach.lua or reviseeach.lua.
func (b *Boxes) send(ctx context.Context, s *redisx.Script, op *operation) ([]string, error) {
	var reply string
	var err error
	switch each := b.changing[s]; {
	case each == nil:
		return redisx.Run(ctx, b.writes, s, nil, op).StringSlice()
	case op.noHurry:
		reply, err = b.gatherer.do(ctx, each, op)
	default:
		reply, err = each.do(ctx, op)
	}
	return strings.Split(reply, "\n"), err
}
