package login

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"herald/internal/base/capacity"
)

// occupy starts n lookups that run until ctx ends, and returns how many have got a turn.
func occupy(ctx context.Context, all *turns, n int, from func(i int) Caller) int {
	var running atomic.Int32
	for i := range n {
		go func() {
			leave, err := all.take(ctx, from(i))
			if err != nil {
				return
			}
			defer leave()

			running.Add(1)
			<-ctx.Done()
		}()
	}
	synctest.Wait()

	return int(running.Load())
}

func openConnections(int) Caller { return Caller{} }
func oneAddress(int) Caller      { return Caller{Address: "one"} }
func suspects(i int) Caller      { return Caller{Address: fmt.Sprint(i), Suspect: true} }
func manyAddresses(i int) Caller { return Caller{Address: fmt.Sprint(i)} }

func TestSharesGrowWithTheConcurrency(t *testing.T) {
	callers := []func(int) Caller{manyAddresses, openConnections, oneAddress, suspects}

	for size, shares := range map[int][]int{
		1: {1, 1, 1, 1}, 3: {3, 1, 1, 1}, 32: {32, 16, 16, 4}, 100: {100, 50, 50, 12}, 4096: {4096, 2048, 2048, 512},
	} {
		for i, want := range shares {
			synctest.Test(t, func(t *testing.T) {
				all := turns{size: size}
				all.init()

				if got := occupy(t.Context(), &all, want+1, callers[i]); got != want {
					t.Errorf("of %d turns, %+v gets %d, want %d", size, callers[i](0), got, want)
				}
			})
		}
	}
}

func TestNewLoginsReachACapacityLimitOnlyWhenClientsWait(t *testing.T) {
	for name, c := range map[string]struct {
		n    int
		from func(int) Caller
		want capacity.Limit
	}{
		"clients that wait":      {33, manyAddresses, capacity.Slots},
		"clients behind a proxy": {17, oneAddress, capacity.Slots},
		"clients that are asked": {32, manyAddresses, ""},
		"made-up cookies":        {100, suspects, ""},
		"open connections":       {100, openConnections, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			var all turns
			all.init()

			occupy(t.Context(), &all, c.n, c.from)
			all.newLogins.sample()

			if got := all.newLogins.sample().Limit; got != c.want {
				t.Errorf("%s: the limit is %q, want %q", name, got, c.want)
			}
		})
	}
}
