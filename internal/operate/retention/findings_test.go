package retention

import (
	"regexp"
	"strconv"
	"testing"
	"time"

	"herald/internal/redis/redisinfo"
)

func TestMemoryAdviceForAutoOutlastsTheNextReading(t *testing.T) {
	t.Parallel()

	advisedLimit := regexp.MustCompile(`maxmemory (\d+)mb`)
	examine := func(used, limit int64, days int) redisinfo.Finding {
		info := &redisinfo.Info{UsedMemory: used, MaxMemory: limit, Policy: "noeviction"}

		return ExamineAuto(time.Duration(days)*24*time.Hour, redisinfo.Report{Info: info}, "")
	}

	for _, limit := range []int64{13 << 20, 256 << 20, 8 << 30} {
		for days := 7; days < 90; days++ {
			used := limit * 70 / 100
			match := advisedLimit.FindStringSubmatch(examine(used, limit, days).Advice)
			if match == nil {
				t.Fatalf("%d days in %d MiB: no advice", days, limit>>20)
			}
			megabytes, _ := strconv.ParseInt(match[1], 10, 64)

			// Meanwhile the cleanup has begun another day, and more has been published.
			if f := examine(used*105/100, megabytes<<20, days-1); f.Level != redisinfo.OK {
				t.Fatalf("%d days in %d MiB: after %q the advice is %q", days, limit>>20, match[0], f.Advice)
			}
		}
	}
}
