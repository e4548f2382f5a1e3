package retention

import (
	"cmp"
	"context"
	"errors"
	"math"
	"time"

	"herald/internal/base/footprint"
	"herald/internal/inbox"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

var measureScript = lua.Script("sweep", "measure.lua")

// Amount is the size of a part of the history.
type Amount struct {
	Notifications, Users int64
	Bytes                int64 // an estimate of the memory that the notifications take
}

// scanResult is the result of measuring the logs on one primary.
type scanResult struct {
	Amount
	total  int64 // all notifications in the scanned logs
	oldest int64 // the oldest notification's ID, which is a time in Unix ms; 0 if there are no logs
}

// measureRange selects the entries of each log to measure.
type measureRange struct {
	upTo   time.Time
	length int   // also select the oldest entries that exceed this log length; 0 for no limit
	enough int64 // the scan may stop after this many bytes; 0 to scan everything
}

var errEnough = errors.New("enough is measured")

func (k *Enforcer) measure(ctx context.Context, p janitor.Primary, c measureRange) (scanResult, error) {
	var s scanResult

	err := p.ScanLogs(ctx, func(userIDs []string) error {
		if err := k.measureLogs(ctx, userIDs, c, &s); err != nil {
			return err
		}
		if c.enough > 0 && s.Bytes >= c.enough {
			return errEnough
		}

		return nil
	})
	if errors.Is(err, errEnough) {
		err = nil
	}

	return s, err
}

func (k *Enforcer) measureLogs(ctx context.Context, userIDs []string, c measureRange, s *scanResult) error {
	keys := inbox.Keys{Keyspace: k.o.Store.Keys}
	length := cmp.Or(c.length, math.MaxInt32)

	// Measure one log at a time, because each call can keep Redis busy for milliseconds.
	for _, userID := range userIDs {
		var counted int64

		for from := "-"; from != ""; {
			call, cancel := context.WithTimeout(ctx, k.o.Store.Timeout)
			reply, err := measureScript.Run(call, k.o.Store.Redis, []string{keys.Log(userID)}, c.upTo.UnixMilli(), length, from, counted).Slice()
			cancel()
			if err != nil {
				return redisx.Unavailable("measure a history", err)
			}

			count, _ := reply[0].(int64)
			bytes, _ := reply[1].(int64)
			if from == "-" {
				s.addLog(reply, count > 0)
			}

			counted += count
			s.Notifications += count
			s.Bytes += footprint.Entries(count, bytes)
			from, _ = reply[4].(string)
		}
	}

	return nil
}

// addLog adds one user's log to the totals, given the first reply of measure.lua for that log. isCut means that the
// measured range includes some of the log's entries.
func (s *scanResult) addLog(reply []any, isCut bool) {
	length, _ := reply[2].(int64)
	oldest, _ := reply[3].(int64)

	s.total += length
	if oldest > 0 && (s.oldest == 0 || oldest < s.oldest) {
		s.oldest = oldest
	}
	if isCut {
		s.Users++
	}
}

// measureEvictable returns the value for Facts.Evictable. If the primary hides its memory limit, it also returns the
// primary's total number of notifications.
func (k *Enforcer) measureEvictable(ctx context.Context, p janitor.Primary, f Facts) (_ EvictableHistory, total int64, _ error) {
	upTo := f.deletableUpTo()

	if f.Memory.Limit > 0 {
		enough := f.Memory.Data - f.Memory.Limit/100*targetPercent
		s, err := k.measure(ctx, p, measureRange{upTo: upTo, enough: enough})
		if s.Bytes >= enough {
			// The scan stopped once it had found enough to delete, so there may be much more. Assume that all of the
			// data may be deleted.
			s.Bytes = f.Memory.Data
		}

		return EvictableHistory{Measured: true, Bytes: s.Bytes}, 0, err
	}

	all, err := k.measure(ctx, p, measureRange{upTo: time.UnixMilli(0)})
	if err != nil {
		return EvictableHistory{}, 0, err
	}

	dayEnd := time.UnixMilli(min(all.oldest+day.Milliseconds()-1, upTo.UnixMilli()))
	oldest, err := k.measure(ctx, p, measureRange{upTo: dayEnd})
	if err != nil {
		return EvictableHistory{}, 0, err
	}

	allowance, err := k.readAllowance(ctx, p)

	return EvictableHistory{Measured: true, Bytes: oldest.Bytes, DayEnd: dayEnd, DayCount: oldest.Notifications, Allowance: allowance}, all.total, err
}
