package commands

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"herald/internal/app"
	"herald/internal/base/plural"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/operate/backup"
	"herald/internal/redis/box"
)

// ForRepair makes Export add the records that Repair needs.
func (b *Backup) ForRepair() { b.data.ForRepair = true }

// exportForRepair lists what is pending only if the data is complete, because a repair stops whatever the list lacks.
func (b *Backup) exportForRepair(ctx context.Context, w io.Writer) (backup.Exported, error) {
	sending, err := sendcontrol.New(b.rdb, b.cfg.Keyspace(), backupBudget, nil).Refresh(ctx)
	if err != nil {
		return backup.Exported{}, err
	}

	if sending.WentBack || (b.cfg.Data != "" && box.IsIncomplete(b.cfg.Data)) {
		b.warn("this data is incomplete, so a repair from it stops no pending message")
		return b.data.Export(ctx, w)
	}

	gateway, err := b.openGateway()
	if err != nil {
		return backup.Exported{}, err
	}
	defer gateway.Close()

	b.data.ListPending = gateway.EachPending

	return b.data.Export(ctx, w)
}

// RepairOptions are the flags of a repair.
type RepairOptions struct {
	DryRun        bool
	KeepScheduled bool
}

// openGateway gives the gateway's calls to Redis as much time as the command's own, because no client waits for them.
func (b *Backup) openGateway() (*app.CommandGateway, error) {
	b.cfg.RedisTimeout = max(b.cfg.RedisTimeout, backupBudget)

	return app.NewCommandGateway(b.cfg)
}

// Repair brings users' choices in restored data up to date from an export of the replaced data, and returns a summary
// for people. Without --data it also pauses sending, because no `gateway restore` has run that could have.
func (b *Backup) Repair(ctx context.Context, r io.Reader, o RepairOptions) (string, error) {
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

	gateway, err := b.openGateway()
	if err != nil {
		return "", err
	}
	defer gateway.Close()

	stops, err := b.planStops(ctx, repair, gateway, o)
	if err != nil {
		return "", fmt.Errorf("%w; nothing was changed", err)
	}

	if o.DryRun {
		return summary, nil
	}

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

	if err == nil && stops != nil {
		err = repair.Stop(ctx, stops)
	}

	if err != nil {
		return "", fmt.Errorf("%w; the repair is incomplete, so run it again before you resume sending", err)
	}

	return summary, nil
}

// shownLosses is how many lost items a repair names, unless it is a dry run.
const shownLosses = 20

// planStops sets the report. It returns nil if the file cannot tell what to stop.
func (b *Backup) planStops(ctx context.Context, repair *backup.Repair, gateway *app.CommandGateway, o RepairOptions) (*backup.Stops, error) {
	if repair.Doubt != "" {
		b.warn("the repair stops no pending message and drops no scheduled notification, so they may go out again: " + repair.Doubt)
		return nil, nil
	}

	if repair.Started {
		b.warn("a gateway may have run on the restored data, and the repair does not stop what that has published, such as overdue scheduled notifications")
	}

	stops, err := repair.PlanStops(ctx, gateway.EachPending, o.KeepScheduled)
	if err != nil {
		return nil, err
	}

	b.report = stops.Describe(o.DryRun)
	if len(stops.Lost) > 0 {
		b.report = append(b.report, fmt.Sprintf("The replaced data still had to send %s that the restored data will not send. Publish again what is still needed:",
			plural.Count(int64(len(stops.Lost)), "newer item")))
	}

	for i, lost := range stops.Lost {
		if i == shownLosses && !o.DryRun {
			b.report = append(b.report, "  To see the rest, repeat the import with --dry-run before you start a gateway.")
			break
		}

		line := fmt.Sprintf("  %s %s", lost.Kind, lost.ID)
		if lost.UserID != "" {
			line += fmt.Sprintf(" for %q", lost.UserID)
		}

		b.report = append(b.report, line)
	}

	return stops, nil
}
