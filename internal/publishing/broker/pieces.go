package broker

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Redis serves nobody else while a script runs. So a request with too many drafts for one run is sent in pieces, each
// after the reply to the one before, and stops at the first piece that fails.
//
// The pieces share the request's idempotency record, and each appends its results (many.lua). A retry gets those results
// as a replay, and continues behind them.

// maxCommands is the limit for the estimated commands in one run of a script.
const maxCommands = 3000

// OnePiece is the number of drafts up to which no request is divided.
const OnePiece = 40

// estimateCommands returns about the most commands that a script runs for a draft. It leaves out the occasional
// cleanup of an inbox. A test in package app counts the real commands.
func estimateCommands(d *notify.Draft) int {
	commands := 22 // for a user's first notification, with a workspace, a ttl and an idempotency key

	if d.About != "" {
		commands += 12
	}
	if d.CollapseKey != "" || d.Group != nil {
		commands += 20
	}
	if planned(d) {
		commands += 2 * (1 + len(d.Fallback.Later))
	}

	return commands
}

// IncompleteError means that a request has stopped after its first drafts were published. It matches
// redisx.ErrUnavailable and redisx.ErrUnconfirmed, but never its cause, which would mean that nothing was stored.
type IncompleteError struct {
	Done, Total int // drafts
	Cause       error
}

// Error implements error.
func (e *IncompleteError) Error() string {
	return fmt.Sprintf("stopped after %d of %d notifications: %v", e.Done, e.Total, e.Cause)
}

// Unwrap implements the interface of errors.Is.
func (e *IncompleteError) Unwrap() []error {
	return []error{redisx.ErrUnavailable, redisx.ErrUnconfirmed}
}

// publishPieces publishes the requests' remaining drafts. Each round trip has the next piece of every request.
func (s *shard) publishPieces(ctx context.Context, requests []*request) {
	for left := slices.Clone(requests); len(left) > 0; {
		pieces := make([]*request, len(left))
		for i, r := range left {
			pieces[i] = r.nextPiece()
		}

		s.enqueue(ctx, pieces)

		for i, r := range left {
			r.advance(pieces[i])
		}
		left = slices.DeleteFunc(left, func(r *request) bool { return r.err != nil || r.done == len(r.drafts) })
	}
}

// nextPiece returns a request for as many of the remaining drafts as fit into one run. It shares r's receipts.
func (r *request) nextPiece() *request {
	from, to := r.done, r.done
	for commands := 0; to < len(r.drafts); to++ {
		commands += estimateCommands(&r.drafts[to])
		if commands > maxCommands {
			break
		}
	}

	piece := *r
	piece.offset, piece.allReceipts = from, r.receipts
	piece.drafts, piece.receipts = r.drafts[from:to], r.receipts[from:to]
	piece.weight = weigh(piece.drafts)
	piece.replayed, piece.added = false, 0

	if r.references != nil {
		piece.references = r.references[from:to]
	}
	if r.guards != nil {
		piece.guards = r.guards[from:to]
	}

	return &piece
}

// advance takes over the result of a piece.
func (r *request) advance(piece *request) {
	r.err = piece.err
	r.trims = piece.trims
	r.admission = piece.admission
	r.added += piece.added
	if r.err != nil {
		return
	}

	r.replayed = piece.replayed && (r.replayed || r.done == 0)
	r.done = piece.offset + len(piece.receipts)
	if piece.replayed {
		r.repeated = r.done
	}

	// A later piece must not overtake a copy that has failed. No retry helps a user with a foreign key, so that user
	// does not hold up the others.
	for _, receipt := range piece.receipts {
		if r.done < len(r.drafts) && receipt.Err != nil && !Foreign(receipt.Err) {
			r.err = receipt.Err
		}
	}
}

// Foreign reports whether a publish has failed because a user's key holds something of another program.
func Foreign(err error) bool { return err != nil && strings.Contains(err.Error(), "WRONGTYPE") }

// conclude sets the final result of a request, which differs from its last piece's result if it has stopped partway.
func (r *request) conclude() {
	if r.err == nil || r.done == 0 {
		return
	}

	if r.guards == nil {
		r.err = &IncompleteError{Done: r.done, Total: len(r.drafts), Cause: r.err}
		return
	}

	for i := r.done; i < len(r.receipts); i++ {
		r.receipts[i] = Receipt{Err: r.err}
	}
	r.err = nil
}
