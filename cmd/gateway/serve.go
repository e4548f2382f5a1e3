package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/base/processors"
	"herald/internal/base/reclaim"
	"herald/internal/server/api/module"
)

// serveCommand is `gateway serve`. Its flags are the settings.
type serveCommand struct{}

// Help implements kong.HelpProvider.
func (serveCommand) Help() string {
	return `You can also set each flag as an environment variable. For example, --publish-limit is HERALD_PUBLISH_LIMIT.`
}

// serve runs a gateway until a signal stops it, and returns the exit code. SIGHUP goes to hangups.
func serve(cfg *app.Config, hangups chan<- os.Signal) int {
	ctx, stop := untilSignal()
	defer stop()
	signal.Notify(hangups, syscall.SIGHUP)
	log := newLog(cfg)
	takeStandardLog(log)
	redis.SetLogger(redisLog{log})
	for _, w := range cfg.Warnings {
		log.Warn("settings", "warning", w)
	}

	status := &dataStatus{used: cfg.Data != ""}
	defer status.set(stageStopped, "stopped")

	g, err := app.New(cfg, app.Options{Log: log, Version: programVersion(), NewTracer: newTracer, Sockets: passedSockets, DataChanged: status.changed})
	if err != nil {
		return complain(err, exitCode(err))
	}
	if cfg.Embedded() || onTerminal(os.Stdout) && logsText(cfg) { // a service's output stays a plain log
		fmt.Print(g.Banner(invocation(os.Args[0])))
	}
	removeRecord := leaveRecord(g, cfg)
	tellSystemd(g, stateReady) // the listeners are open
	context.AfterFunc(ctx, func() { status.set(stageStopping, "stopping") })
	err = g.Run(ctx)
	removeRecord()
	g.Close()
	if err != nil {
		log.Error("stopped", "error", err)
		return exitCode(err)
	}
	log.Info("stopped")
	return 0
}

// invocation returns what a user types to run the program that was started as name.
func invocation(name string) string {
	if script := os.Getenv("GATEWAY_INVOCATION"); script != "" { // scripts/run.sh sets it
		return script
	}
	if strings.Contains(name, "go-build") { // go run may delete this file
		return "go run ./cmd/gateway"
	}
	if strings.Contains(name, " ") {
		return `"` + name + `"`
	}
	return name
}

// processFeatures returns the features that affect the whole process, so only this program may have them.
func processFeatures(hangups <-chan os.Signal) []app.Feature {
	return []app.Feature{
		worker(func(ctx context.Context, g *app.Gateway) { reloadOn(ctx, g, hangups) }),
		worker(func(ctx context.Context, _ *app.Gateway) { reclaim.Run(ctx) }),
		worker(func(ctx context.Context, g *app.Gateway) {
			if os.Getenv("GOMAXPROCS") == "" {
				processors.Run(ctx, g.Traffic)
			}
		}),
		app.FeatureFunc(func(g *app.Gateway) module.Module {
			return module.Module{Local: true, Run: func(ctx context.Context) { feedWatchdog(ctx, g) }, Draining: func() { tellSystemd(g, stateStopping) }}
		}),
	}
}

func worker(run func(context.Context, *app.Gateway)) app.FeatureFunc {
	return func(g *app.Gateway) module.Module {
		return module.Module{Local: true, Run: func(ctx context.Context) { run(ctx, g) }}
	}
}

// reloadOn reloads the settings' files on each signal, and tells systemd when that begins and ends.
func reloadOn(ctx context.Context, g *app.Gateway, hangups <-chan os.Signal) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-hangups:
			tellSystemd(g, stateReloading())
			g.Reload()
			tellSystemd(g, stateReady)
		}
	}
}

// untilSignal returns a context that ends with the first SIGTERM or SIGINT. A second signal
// ends the process at once.
func untilSignal() (_ context.Context, stop func()) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, os.Interrupt)

	ctx, cancel := context.WithCancelCause(context.Background())

	go func() {
		var cause error

		select {
		case <-ctx.Done():
		case first := <-signals:
			if first == os.Interrupt {
				cause = app.ErrInterrupted
			}
		}

		// In this order, or a signal that answers the start of the drain could be caught and lost.
		signal.Stop(signals)
		cancel(cause)
	}()

	return ctx, func() { cancel(nil) }
}
