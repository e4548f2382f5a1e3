package retention

import (
	"context"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/footprint"
	"herald/internal/redis/redisx"
)

// sampleJobs is the maximum number of broadcast records that jobGrowth reads.
const sampleJobs = 1000

// jobGrowth is like Growth, but for the broadcast records with the given keys. Their growth cannot be derived from the
// users' logs, because a log is capped at HERALD_LOG_LENGTH and the number of broadcast records is not.
func jobGrowth(ctx context.Context, primary redisx.Commands, keys []string, now time.Time, retention time.Duration) (float64, error) {
	if len(keys) == 0 {
		return 0, nil
	}

	var records []*redis.SliceCmd
	_, err := redisx.Pipelined(ctx, primary, func(p redisx.Pipeline) error {
		for _, key := range keys[:min(len(keys), sampleJobs)] {
			records = append(records, p.HMGet(ctx, key, "begun", "group"))
		}
		return nil
	})
	if err != nil {
		return 0, err
	}

	var stored, recent float64 // in bytes
	var oldest time.Duration

	for _, record := range records {
		text, _ := record.Val()[0].(string)
		begun, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			continue // the record has expired since the scan
		}

		bytes := footprint.Job(0)
		if group, _ := record.Val()[1].(string); group != "" {
			bytes = footprint.Job(1)
		}

		age := now.Sub(time.UnixMilli(begun))
		oldest = max(oldest, age)
		stored += bytes
		if age <= rateWindow(retention) {
			recent += bytes
		}
	}

	growth := recent*windowsIn(retention, oldest) - stored

	return growth * float64(len(keys)) / float64(len(records)), nil
}
