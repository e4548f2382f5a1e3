//go:build linux

package target

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// LongestScript is how long a script may run under callgrind, which slows Redis about 100-fold.
const LongestScript = 5 * time.Minute

// underCallgrind returns the command line that runs a Redis under callgrind, which keeps its files in
// dir. Instrumentation is off until CountInstructions, so that starting and warming up are fast.
func underCallgrind(dir string, redis []string) ([]string, error) {
	valgrind, err := lookPath("valgrind")
	return append([]string{valgrind, "--quiet", "--tool=callgrind", "--instr-atstart=no", "--callgrind-out-file=" + profile(dir), vgdbPrefix(dir)}, redis...), err
}

func profile(dir string) string    { return filepath.Join(dir, "profile") }
func vgdbPrefix(dir string) string { return "--vgdb-prefix=" + filepath.Join(dir, "vgdb") }

// RedisWork is what all Redis servers together have executed.
type RedisWork struct {
	Instructions float64 // in user space
	Scripts      float64 // runs of Lua scripts
}

var (
	profileTotal = regexp.MustCompile(`(?m)^totals: (\d+)`)
	scriptCalls  = regexp.MustCompile(`cmdstat_eval\w*:calls=(\d+)`)
)

// idleWindow covers several periods of the timers of Redis and the gateways.
const idleWindow = 5 * time.Second

// CountInstructions returns what Redis executes because of work. Timers and polls cost the same each
// second, so their share would depend on the machine's speed. They are measured afterwards, subtracted,
// and returned as idle. It needs Setup.Callgrind, and may be called once.
func (s *Server) CountInstructions(ctx context.Context, work func() error) (net, idle RedisWork, err error) {
	if len(s.profiled) == 0 {
		return net, idle, errors.New("no Redis runs under callgrind")
	}
	if _, err := s.takeScriptRuns(ctx); err != nil {
		return net, idle, err
	}
	if err := s.tellCallgrind(ctx, "instrumentation on"); err != nil {
		return net, idle, err
	}
	busy, busyFor, err := s.countPart(ctx, 1, work)
	if err != nil {
		return net, idle, err
	}
	rest, restFor, err := s.countPart(ctx, 2, func() error { return Sleep(ctx, idleWindow) })
	if err != nil {
		return net, idle, err
	}
	scale := busyFor.Seconds() / restFor.Seconds()
	idle = RedisWork{rest.Instructions * scale, rest.Scripts * scale}
	net = RedisWork{busy.Instructions - idle.Instructions, busy.Scripts - idle.Scripts}
	return net, idle, s.tellCallgrind(ctx, "instrumentation off")
}

// countPart runs work and ends a part of the profile. Callgrind numbers the parts from 1.
func (s *Server) countPart(ctx context.Context, part int, work func() error) (sum RedisWork, took time.Duration, err error) {
	began := time.Now()
	if err := work(); err != nil {
		return sum, 0, err
	}
	// This also waits for a script that is still running.
	if sum.Scripts, err = s.takeScriptRuns(ctx); err != nil {
		return sum, 0, err
	}
	if err := s.tellCallgrind(ctx, "dump"); err != nil {
		return sum, 0, err
	}
	took = time.Since(began)
	for _, dir := range s.profiled {
		dump, err := os.ReadFile(fmt.Sprintf("%s.%d", profile(dir), part))
		if err != nil {
			return sum, 0, err
		}
		instructions := total(profileTotal, string(dump))
		if instructions == 0 {
			return sum, 0, errors.New("callgrind's profile has no total")
		}
		sum.Instructions += instructions
	}
	return sum, took, nil
}

// takeScriptRuns returns the number of script runs on all Redis servers, and resets it.
func (s *Server) takeScriptRuns(ctx context.Context) (sum float64, err error) {
	for addr := range s.profiled {
		rdb := redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: LongestScript})
		stats, err := rdb.Info(ctx, "commandstats").Result()
		if err := errors.Join(err, rdb.ConfigResetStat(ctx).Err(), rdb.Close()); err != nil {
			return 0, fmt.Errorf("count script runs: %w", err)
		}
		sum += total(scriptCalls, stats)
	}
	return sum, nil
}

// tellCallgrind sends a monitor command to all Redis servers at once, and waits until they have run it.
func (s *Server) tellCallgrind(ctx context.Context, monitorCommand string) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var all sync.WaitGroup
	for _, dir := range s.profiled {
		all.Go(func() {
			// Redis wakes ten times a second, so vgdb need not interrupt it with ptrace.
			if out, err := exec.CommandContext(ctx, "vgdb", vgdbPrefix(dir), "--max-invoke-ms=0", monitorCommand).CombinedOutput(); err != nil {
				cancel(fmt.Errorf("vgdb %s: %w\n%s", monitorCommand, err, out))
			}
		})
	}
	all.Wait()
	return context.Cause(ctx)
}
