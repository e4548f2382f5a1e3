package broker

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/alicebob/miniredis/v2"

	"herald/internal/testing/await"
)

// A small size makes this package's tests go past the first page.
func init() { comparedAtOnce = 3 }

func TestRepairReachesTheUsersOfEveryPage(t *testing.T) {
	t.Parallel()

	for name, start := range map[string]func(*Repairer, []string){
		"after a lost subscription": func(r *Repairer, _ []string) { r.All() },
		"after missed messages":     func(r *Repairer, users []string) { r.Missed(users) },
	} {
		b := New(client(t, miniredis.RunT(t).Addr()), Options{Budget: patience})

		local := &behind{repaired: make(chan string, 100)}
		for i := range 3*comparedAtOnce + 1 {
			local.users = append(local.users, fmt.Sprint("auth0|", i))
			publish(t, b, draft(local.users[i], `1`))
		}

		ctx, stop := context.WithCancel(t.Context())
		r := NewRepairer(b, local)
		var running sync.WaitGroup
		running.Go(func() { r.Run(ctx) })

		start(r, local.users)

		repaired := map[string]bool{}
		await.True(t, "every user to be repaired "+name, func() bool {
			for len(local.repaired) > 0 {
				repaired[<-local.repaired] = true
			}

			return len(repaired) == len(local.users)
		})

		stop()
		running.Wait()
	}
}
