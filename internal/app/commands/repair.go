package commands

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"herald/internal/app"
	"herald/internal/base/plural"
)

// ForRepair makes Export add the records that Repair needs.
func (b *Backup) ForRepair() { b.data.ForRepair = true }

// Repair brings users' choices in restored data up to date from an export of the replaced data, and returns a summary
// for people. Without --data it also pauses sending, because no `gateway restore` has run that could have.
func (b *Backup) Repair(ctx context.Context, r io.Reader, dryRun bool) (string, error) {
	repair, err := b.data.PlanRepair(ctx, r, b.cfg.Data != "")
	if err != nil {
		return "", fmt.Errorf("%w; nothing was changed", err)
	}
	defer repair.Close()

	if len(repair.Spared) > 0 {
		b.warn(fmt.Sprintf("the file lacks these users, who may be new since the restore, so they are not erased; "+
			"erase those again whom you had erased: %q", slices.Sorted(maps.Keys(repair.Spared))))
	}

	summary := "users' choices, devices and logins, and " + plural.Count(int64(len(repair.Erased)), "erasure")
	if dryRun {
		return summary, nil
	}

	gateway, err := app.NewCommandGateway(b.cfg)
	if err != nil {
		return "", err
	}
	defer gateway.Close()

	if b.cfg.Data == "" {
		err = repair.Pause(ctx)
		if err != nil {
			return "", err
		}

		b.warn("sending is paused until you run gateway sending resume")
	}

	err = repair.Run(ctx, gateway.EraseUser)
	if err == nil {
		err = gateway.CopyLogouts(ctx)
	}

	if err != nil {
		return "", fmt.Errorf("%w; the repair is incomplete, so run it again before you resume sending", err)
	}

	return summary, nil
}
