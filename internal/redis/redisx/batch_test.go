package redisx

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

// tripLog is a server that notes the commands of each round trip, and gives each the same error.
type tripLog struct {
	redis.UniversalClient
	pipeline func() redis.Pipeliner
	err      error
	trips    []string
}

func newTripLog(t *testing.T, err error) *tripLog {
	unconnected := redis.NewClient(&redis.Options{Addr: "127.0.0.1:1"})
	t.Cleanup(func() { _ = unconnected.Close() })

	return &tripLog{pipeline: unconnected.Pipeline, err: err}
}

func (l *tripLog) Process(ctx context.Context, cmd redis.Cmder) error {
	_, err := l.Pipelined(ctx, func(p redis.Pipeliner) error { return p.Process(ctx, cmd) })

	return err
}

func (l *tripLog) Pipelined(_ context.Context, queue func(redis.Pipeliner) error) ([]redis.Cmder, error) {
	p := l.pipeline()
	_ = queue(p)

	trip := ""
	for _, cmd := range p.Cmds() {
		trip += fmt.Sprint(cmd.Args())
		cmd.SetErr(l.err)
	}
	l.trips = append(l.trips, trip)

	return p.Cmds(), l.err
}

func TestBatchWaitsForQuickJobsButNotForSlowOnes(t *testing.T) {
	server := newTripLog(t, nil)

	synctest.Test(t, func(t *testing.T) {
		b := &Batch{server: server, budget: time.Second}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()

		var jobs sync.WaitGroup
		for name, work := range map[string]time.Duration{"a": time.Millisecond, "b": 3 * time.Millisecond, "slow": time.Minute} {
			ctx, leave := b.Join(ctx)
			jobs.Go(func() {
				defer leave()

				for _, step := range []string{"record", "remove"} {
					<-time.After(work)
					memberOf(ctx, server).write(ctx, redis.NewCmd(ctx, step, name))
				}
			})
		}

		b.AwaitIdle(ctx)
		want := []string{"[record a][record b]", "[remove a][remove b]"}
		if !slices.Equal(server.trips, want) {
			t.Errorf("when idle: %q, want %q", server.trips, want)
		}
		b.flush() // holds nothing, but its lock orders that read before the slow job's writes

		jobs.Wait()
		want = append(want, "[record slow]", "[remove slow]")
		if !slices.Equal(server.trips, want) {
			t.Errorf("in the end: %q, want %q", server.trips, want)
		}
	})
}

func TestVariadicRunsMergeOnlyOnTheSameKeysAndShareTheirError(t *testing.T) {
	server := newTripLog(t, errors.New("down"))
	(&Script{SHA: "rows", Text: "text of rows"}).Variadic()

	run := func(sha, key, arg string) redis.Cmder { return evalSha(t.Context(), sha, []string{key}, []any{arg}) }
	cmds := []redis.Cmder{run("rows", "k", "a"), run("rows", "l", "b"), run("one", "k", "c"), run("one", "k", "d"), run("rows", "k", "e")}
	sendMerged(t.Context(), server, cmds)

	want := "[evalsha rows 1 k a e][evalsha rows 1 l b][evalsha one 1 k c][evalsha one 1 k d]"
	if !slices.Equal(server.trips, []string{want}) {
		t.Errorf("sent %q, want %q", server.trips, want)
	}

	for _, cmd := range cmds {
		if !errors.Is(cmd.Err(), server.err) {
			t.Errorf("%v lacks the error", cmd)
		}
	}
}
