package main

import (
	"context"
	"fmt"
	"os"

	"github.com/coreos/go-systemd/v22/activation"
	"github.com/coreos/go-systemd/v22/daemon"

	"herald/internal/app"
	"herald/internal/base/system"
	"herald/internal/base/wakeup"
)

// States of a service for systemd (sd_notify(3)).
const (
	stateReady    = daemon.SdNotifyReady
	stateStopping = daemon.SdNotifyStopping
)

// stateReloading must be followed by stateReady. Type=notify-reload needs the time.
func stateReloading() string {
	return fmt.Sprintf("%s\nMONOTONIC_USEC=%d", daemon.SdNotifyReloading, system.Monotonic().Microseconds())
}

// tellSystemd reports a state, if systemd waits for notifications (NOTIFY_SOCKET).
func tellSystemd(g *app.Gateway, state string) {
	if _, err := daemon.SdNotify(false, state); err != nil {
		g.Log().Warn("systemd cannot be notified", "error", err)
	}
}

// feedWatchdog tells systemd twice in each WATCHDOG_USEC that the gateway works. Before that it counts
// the connections: if the hub hangs, so does the count, and systemd restarts the gateway.
func feedWatchdog(ctx context.Context, g *app.Gateway) {
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil || interval == 0 {
		return
	}
	wakeup.Every(ctx, interval/2, func() {
		g.Connections()
		tellSystemd(g, daemon.SdNotifyWatchdog)
	})
}

// passedSockets returns the sockets of systemd's socket activation.
func passedSockets() []*os.File { return activation.Files(true) }
