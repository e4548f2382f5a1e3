package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/coreos/go-systemd/v22/daemon"

	"herald/internal/app"
	"herald/internal/redis/box"
)

// withData runs a command while the Redis of --data is reachable, or just runs it without that setting.
// Only with create may the directory be new.
func withData(cfg *app.Config, create bool, command func(*app.Config) int) int {
	if cfg.Data == "" {
		return command(cfg)
	}

	bar := newProgressBar()
	server, err := cfg.ReachData(context.Background(), create, bar.showLoadingText)
	bar.clear()
	if err != nil {
		return complain(fmt.Errorf("%s: %w", cfg.Command, err), exitCode(err))
	}
	defer server.Close()
	return command(cfg)
}

// exitCode is 2 for a data directory that is refused, so that a service manager can give up, and else 1.
func exitCode(err error) int {
	if _, refused := errors.AsType[*box.RefusedError](err); refused || errors.Is(err, app.ErrAmbiguousRetention) {
		return 2
	}
	return 1
}

// dataStatus sets the line of `systemctl status`, which systemd still shows after the exit. The gateway reports
// READY as soon as it listens, so a long load meets neither the start timeout nor the watchdog.
type dataStatus struct {
	used bool // false without --data

	mu    sync.Mutex
	stage lifeStage // guarded by mu
}

type lifeStage int

const (
	stageRunning lifeStage = iota
	stageStopping
	stageStopped
)

func (d *dataStatus) changed(s box.State) { d.set(stageRunning, cmp.Or(s.Problem(), "serving")) }

// set does nothing once a later stage has begun.
func (d *dataStatus) set(stage lifeStage, text string) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if !d.used || stage < d.stage {
		return
	}

	d.stage = stage
	_, _ = daemon.SdNotify(false, "STATUS="+text) // tellSystemd logs a socket that fails
}

// runOnData asks the gateway that uses the data directory. If there is none, if it has no admin listener, or
// if the command has no key for it, the command reads the data itself.
func (x explainCommand) runOnData(cfg *app.Config, w io.Writer) int {
	if err := cfg.Check(); err != nil {
		return complain(err, 2)
	}
	x.checked = true
	return withData(cfg, false, func(cfg *app.Config) int {
		server, _ := cfg.Reached() // withData has reported an error
		holder := server.Holder
		if holder.Admin != "" {
			return x.askEach(cfg, []record{{Admin: holder.Admin, Redis: cfg.RedisName()}}, nil, w)
		}
		if holder.PID == 0 {
			note("gateway: no gateway is running on %s, so this shows only what is stored", cfg.Data)
		}
		return x.visit(cfg, w)
	})
}
