package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"herald/internal/app/config"
	"herald/internal/app/machine"
	"herald/internal/redis/box"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

// dataSettings are those of a gateway that runs its own Redis. It is the first feature, so that a second
// gateway is refused for the directory and not for the port.
type dataSettings struct {
	Data string `basic:"" placeholder:"DIR" help:"Keeps all data in this directory, so that you do not need REDIS_URL. The gateway starts valkey-server or redis-server (7.0 or later) from your PATH as a child process. To override that server's settings, put them in a file named \"redis.conf\" in the directory. With a data directory, HERALD_REDIS_TIMEOUT defaults to 2s, HERALD_DRAIN_DELAY to 0s and HERALD_DRAIN to 5s. This setting is not available on Windows."`

	// Of a command other than serve.
	reached   *box.Server // set by ReachData
	unreached error       // set by ReachData
}

// Checks implements Checker.
func (s *dataSettings) Checks(c *Config) []config.Check {
	for flag, d := range map[string]struct {
		setting *time.Duration
		value   time.Duration
	}{
		"redis-timeout": {&c.RedisTimeout, 2 * time.Second}, // each write waits for the disk, and reads wait for writes
		"drain-delay":   {&c.DrainDelay, 0},                 // no other node takes over, so a stop is downtime
		"drain":         {&c.Drain, 5 * time.Second},
	} {
		if s.Data != "" && !c.isSet(flag) {
			*d.setting = d.value
		}
	}
	return []config.Check{config.That("HERALD_DATA", func() error { return checkData(c) })}
}

func checkData(c *Config) error {
	switch {
	case c.Data == "" && c.Flagged("data"): // an unset shell variable must not start the demo
		return errors.New("--data is empty: name a directory")
	case c.Data == "":
		return nil
	case c.RedisURL != "":
		return fmt.Errorf("--data cannot be combined with %s: remove one", c.NameOf("REDIS_URL"))
	case strings.Contains(c.Data, "://"):
		return errors.New("must be a directory: a URL belongs in REDIS_URL")
	case strings.HasPrefix(c.Data, "~"), strings.HasPrefix(c.Data, "$"):
		return fmt.Errorf("%s has not been expanded: write the full path", c.Data)
	}
	_, err := c.DataDir(nil, nil)
	return err
}

// DataDir returns the directory of --data, and creates nothing. log and changed may be nil.
func (c *Config) DataDir(log *slog.Logger, changed func(box.State)) (*box.Dir, error) {
	return box.Open(c.Data, box.Options{Getenv: c.Variable, Log: log, Changed: changed})
}

// Module locks the directory. The server starts once the listeners are open.
func (s *dataSettings) Module(g *Gateway) (m module.Module, _ error) {
	if s.Data == "" || s.reached != nil {
		return m, nil
	}
	dir, err := g.cfg.DataDir(g.log, g.o.DataChanged)
	if err == nil {
		g.dataLock, err = dir.Lock(context.Background(), box.Serve)
	}
	if err != nil {
		return m, fmt.Errorf("HERALD_DATA: %w", err)
	}
	return module.Module{Close: g.dataLock.Close}, nil
}

// alone reports whether this node runs its own Redis, which syncs every write and has no other nodes. What need not
// survive a restart then stays in the node's memory.
func (g *Gateway) alone() bool { return g.dataLock != nil }

// startData runs the child. Its module precedes all that use Redis, so it is closed after them.
func (g *Gateway) startData() (redisx.Topology, error) {
	g.dataLock.Listens(g.publicText(), g.AdminAddr())
	server, err := g.dataLock.Supervise(context.Background())
	if err != nil {
		return redisx.Topology{}, fmt.Errorf("HERALD_DATA: %w", err)
	}
	g.dataServer.Store(server)
	g.dataFailed = server.Failed()
	g.dataGuard = server.Guard()
	g.add(module.Module{
		Close:  server.Close,
		Outage: func() string { return server.State().Problem() },
		Health: func(fields map[string]any) {
			state := server.State()
			data := map[string]any{"status": state.Phase}
			if state.Phase != box.Ready {
				data["detail"] = state.Problem()
			}
			if state.Phase == box.Loading {
				data["percent"] = state.Percent
			}
			fields["data"] = data
		},
	})
	return redisx.Topology{Addrs: []string{server.Address}}, nil
}

const (
	loadingPoll = 20 * time.Millisecond
	// unblockTimeout is how long background work waits for the retention once the data is loaded.
	unblockTimeout = 5 * time.Second
)

// runAfterLoading calls run. With waits, it first lets the Redis of --data load, because each call would fail and
// be logged until then. It does not call run if ctx ends meanwhile.
func (g *Gateway) runAfterLoading(ctx context.Context, waits bool, run func(context.Context)) {
	server := g.dataServer.Load()
	if server == nil || !waits {
		run(ctx)
		return
	}

	for server.FirstLoad() {
		if !redisx.Sleep(ctx, loadingPoll) {
			return
		}
	}

	deadline := time.Now().Add(unblockTimeout)
	for g.blocker.isBlocked() && time.Now().Before(deadline) {
		if !redisx.Sleep(ctx, loadingPoll) {
			return
		}
	}

	run(ctx)
}

// ReachData makes the Redis of --data the one that this command uses; see box.Dir.Reach. changed may be nil.
// The caller must close the result.
func (c *Config) ReachData(ctx context.Context, create bool, changed func(box.State)) (*box.Server, error) {
	dir, err := c.DataDir(nil, changed)
	if err != nil {
		return nil, err
	}
	if c.Command == "export" {
		c.reached, err = dir.ReachToRead(ctx, c.Command, os.TempDir())
	} else {
		c.reached, err = dir.Reach(ctx, c.Command, create)
	}
	if err != nil {
		c.unreached = fmt.Errorf("HERALD_DATA: %w", err)
		return nil, c.unreached
	}
	c.unreached = nil
	c.redis = redisx.Topology{Addrs: []string{c.reached.Address}}
	return c.reached, nil
}

// Yield returns box.Yield for the Redis of --data, and nil for any other, whose machine the gateway does not size.
func (c *Config) Yield(rdb redisx.Commands, waiting func()) func(context.Context) error {
	if c.Data == "" {
		return nil
	}

	return func(ctx context.Context) error { return box.Yield(ctx, rdb, waiting) }
}

// Reached returns the result of the last ReachData. Both values are nil before the first.
func (c *Config) Reached() (*box.Server, error) { return c.reached, c.unreached }

// RedisSettingsFile returns redisinfo.Circumstances.SettingsFile.
func (c *Config) RedisSettingsFile() string {
	if c.Data == "" {
		return ""
	}

	return machine.DataSettingsFile
}
