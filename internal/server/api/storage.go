package api

import (
	"time"

	"herald/internal/redis/box"
	"herald/internal/redis/redisinfo"
	"herald/internal/server/api/module"
)

var (
	metricMemoryRatio = module.NewMetric("redis_memory_used_ratio", "Used part of maxmemory on the fullest primary; 0: no limit. Absent while a low disk blocks writes.")
	metricRetention   = module.NewMetric("log_retention_seconds", "How long notifications are stored.")
	metricKept        = module.NewMetric("log_kept_seconds", "How far back history is complete; below the retention after auto has made room.")
	metricDataSize    = module.NewMetric("data_size_bytes", "Size of the data in the data directory.")
	metricDiskFree    = module.NewMetric("data_disk_free_bytes", "Free space on the disk of the data directory.")
	metricDiskSize    = module.NewMetric("data_disk_size_bytes", "Size of the disk of the data directory.")
	metricLastBackup  = module.NewMetric("data_last_backup_timestamp_seconds", "Time of the last successful backup of the data directory; 0: none.")
)

// StorageStats is the field features.storage of /stats.json.
type StorageStats struct {
	Memory *redisinfo.Memory `json:"memory,omitempty"`
	// WritesBlocked means that the disk is nearly full, and that the gateway has set Redis's maxmemory to box.NoMemory
	// to stop writes. Redis then appears to be out of memory, although it is not.
	WritesBlocked bool `json:"writesBlocked"`

	RetentionSeconds float64 `json:"retentionSeconds"`
	Retention        string  `json:"retention"`
	LogLength        int     `json:"logLength"`

	// Deletion is set only if notification history is hidden or about to be deleted, or if the retention "auto" cannot
	// free enough memory.
	Deletion *redisinfo.Finding `json:"deletion,omitempty"`

	// Auto is set only if the retention is "auto".
	Auto *AutoStats `json:"auto,omitempty"`

	// Disk and Backup are set only with --data.
	Disk   *box.Usage   `json:"disk,omitempty"`
	Backup *BackupStats `json:"backup,omitempty"`
}

// AutoStats says how much history the retention "auto" keeps.
type AutoStats struct {
	KeptSeconds float64           `json:"keptSeconds"`
	Kept        string            `json:"kept"`
	Finding     redisinfo.Finding `json:"finding"`
}

// BackupStats describes the last backup. At is zero if there is none.
type BackupStats struct {
	At      time.Time         `json:"at,omitzero"`
	Finding redisinfo.Finding `json:"finding"`
}

// Storage returns the module that reports the result of measure to the dashboard and the metrics.
func Storage(measure func() StorageStats) module.Module {
	return module.Module{
		Stats:   func(fields map[string]any) { fields["storage"] = measure() },
		Metrics: func(m module.Metrics) { measure().export(m) },
	}
}

func (s StorageStats) export(m module.Metrics) {
	m.Gauge(metricRetention, s.RetentionSeconds)

	kept := s.RetentionSeconds
	if s.Auto != nil {
		kept = s.Auto.KeptSeconds
	}
	m.Gauge(metricKept, kept)

	if s.Memory != nil && !s.WritesBlocked {
		m.Gauge(metricMemoryRatio, s.Memory.Ratio())
	}

	if s.Disk != nil {
		m.Gauge(metricDataSize, float64(s.Disk.Data))
		m.Gauge(metricDiskFree, float64(s.Disk.Free))
		m.Gauge(metricDiskSize, float64(s.Disk.Size))
	}

	if s.Backup != nil {
		m.Gauge(metricLastBackup, float64(max(s.Backup.At.Unix(), 0)))
	}
}
