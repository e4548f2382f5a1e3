package app

import (
	"fmt"

	"herald/internal/app/machine"
	"herald/internal/base/duration"
	"herald/internal/operate/retention"
	"herald/internal/redis/box"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// storage is the feature that reports how much room is left, how long notifications are kept, and when the last backup
// was made.
type storage struct{}

// Module implements Feature.
func (storage) Module(g *Gateway) (module.Module, error) {
	var dir *box.Dir
	if g.cfg.Data != "" {
		var err error
		dir, err = g.cfg.DataDir(nil, nil)
		if err != nil {
			return module.Module{}, fmt.Errorf("HERALD_DATA: %w", err)
		}
	}

	return api.Storage(func() api.StorageStats { return g.measureStorage(dir) }), nil
}

// measureStorage collects the storage statistics without calling Redis. dir is nil without --data.
func (g *Gateway) measureStorage(dir *box.Dir) api.StorageStats {
	report := g.sampler.Status().Report
	stats := api.StorageStats{
		Memory:           report.Fullest(),
		RetentionSeconds: g.retention().Duration.Seconds(),
		Retention:        duration.Spell(g.retention().Duration),
		LogLength:        g.retention().Length,
	}

	if g.keeper != nil {
		stats.Deletion = retention.ExamineDecision(g.keeper.Decision(), report, g.cfg.RedisSettingsFile())
	}
	if g.keeper != nil && g.retention().Auto {
		kept := g.keeper.Kept()
		stats.Auto = &api.AutoStats{KeptSeconds: kept.Seconds(), Kept: retention.SpellDays(kept), Finding: retention.ExamineAuto(kept, report, g.cfg.RedisSettingsFile())}
	}

	if dir == nil {
		return stats
	}

	last := box.LastBackup(dir.Path)
	stats.Backup = &api.BackupStats{At: last, Finding: machine.ExamineBackup(last)}
	stats.Disk = dir.Usage()
	stats.WritesBlocked = stats.Memory != nil && stats.Memory.Limit == box.NoMemory

	return stats
}
