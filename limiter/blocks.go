package limiter

import (
	"context"
	"fmt"
	"strconv"

	"herald/internal/permits"
	"herald/internal/redis/redisx"
)

// On a Cluster, the publish limit is in another slot than the user, so a busy node reserves blocks of permits in the
// background and spends them locally. Package permits writes out the races and both bounds. Redis lists the blocks
// in the window's newest entry (ledger.lua), which needs no second key and which a node without a pool counts as an
// ordinary entry. A returned block becomes an entry of what was spent.

// The gateway's publish limit gets its permits through this hook, so that no exported name can make a
// limiter inexact.
func init() {
	permits.Attach = func(l any, o permits.Options) *permits.Pool { return l.(*Limiter).attach(o) }
}

func (l *Limiter) attach(o permits.Options) *permits.Pool {
	if l.limit.N < permits.MinLimit {
		return nil
	}
	l.permits = permits.New(l.exchange, o)
	l.window.script = ledgerScript.With(redisx.Settings{"BLOCKS": true, "LIFE": l.permits.Counted().Microseconds()})
	return l.permits
}

// exchange implements permits.Exchange. It is no request, so Stats does not count it.
func (l *Limiter) exchange(key string, o permits.Order) (granted int, _ permits.State, _ error) {
	ctx, cancel := context.WithTimeout(context.Background(), l.budget)
	defer cancel()
	var returns []byte
	for _, r := range o.Returns {
		returns = fmt.Appendf(returns, "%s:%d,", r.ID, r.Spent)
	}
	w := l.window
	r, err := w.script.Run(ctx, w.rdb, []string{key}, w.limit, w.length, "0", returns, o.ID, strconv.Itoa(o.Want)).Int64Slice()
	if err != nil {
		return 0, permits.State{}, fmt.Errorf("exchange permits: %w", err)
	}
	if len(r) != 5 {
		return 0, permits.State{}, fmt.Errorf("exchange permits: a reply of %d numbers", len(r))
	}
	v, granted := replies(r).verdict(0), int(r[4])
	if v.reset == 0 { // the window was empty, and the block is its first entry
		v.reset = l.limit.Per
	}
	return granted, permits.State{Clock: v.clock, Remaining: v.remaining - granted, Reset: v.reset}, nil
}
