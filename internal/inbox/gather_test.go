package inbox

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/redis/redisx"
)

func TestOnlyABusyNodeGathers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, sent := time.Now(), make(chan string, 10)
		b := &batcher{groups: redisx.NewShards(nil, func(redisx.Commands) *redisx.Group[*operation] {
			return &redisx.Group[*operation]{MaxItems: maxAckBatch, Send: func(_ context.Context, ops []*operation) {
				sent <- fmt.Sprint(len(ops), " at ", time.Since(start))
			}}
		})}
		g := gatherer{longest: maxGather}
		var got []string
		post := func(n int) {
			for range n {
				g.post(b, &operation{b: &Boxes{}}, func(error) {})
			}
			got = append(got, <-sent)
			synctest.Wait()
		}
		for _, n := range []int{1, 3, 100, 1} {
			post(n)
		}
		time.Sleep(time.Second)
		post(1)
		if want := []string{"1 at 0s", "3 at 2ms", "100 at 8ms", "1 at 28ms", "1 at 1.028s"}; !slices.Equal(got, want) {
			t.Errorf("batches %q, want %q", got, want)
		}
	})
}
