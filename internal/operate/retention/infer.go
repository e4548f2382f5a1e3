package retention

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/redis/janitor"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

const (
	day = 24 * time.Hour
	// eventMargin is how long a user's log is stored beyond the retention if a webhook reports expired notifications.
	// With a short retention, the real margin is smaller than this.
	eventMargin = 2 * (time.Hour + inbox.PublishTime)
)

// logInfo holds the clues in a user's log about the settings under which it was written.
type logInfo struct {
	age    time.Duration // the age of the newest notification
	ttl    time.Duration // the key's remaining lifetime; 0 or less if the lifetime or the age is unknown
	length int64
	hasOld bool // a notification is older than a day
}

// retention estimates the retention under which the log was written. A log's key lives longer than the retention, by up
// to an hour and perhaps also by eventMargin, so the lifetime is rounded down to whole days or hours.
func (l logInfo) retention() time.Duration {
	// Add a minute, because age comes from a notification's ID, and IDs run ahead of the clock during a burst.
	life := l.age + l.ttl + time.Minute
	if life%day <= time.Hour+eventMargin+2*time.Minute {
		return life.Truncate(day)
	}

	return life.Truncate(time.Hour)
}

// infer reconstructs the Record of a deployment that has not stored one. The main clue is the Redis key doneKey, which
// holds the retention to which the expiry of all users' logs was last extended. That key can be missing, because
// release 0.5.0 writes it only after running for ten minutes, and lets it expire. So infer also derives the retention
// from the lifetimes of the logs. It ignores the lifetime of a log whose newest notification is older than doneKey.
func (s Store) infer(ctx context.Context) (Record, error) {
	extended, extendedAge, err := s.readExtended(ctx)
	if err != nil {
		return Record{}, err
	}

	longest := extended
	var length int64
	isEmpty, err := s.scanLogs(ctx, func(l logInfo) {
		length = max(length, l.length)

		isCurrent := extended == 0 || l.age < extendedAge
		if isCurrent && l.ttl > 0 && l.retention() > max(extended, Week)+time.Hour+eventMargin {
			longest = max(longest, l.retention())
		}
	})
	isScanned := err == nil

	// Tolerate a Redis ACL that forbids the scan, because earlier releases could start without those permissions.
	if err != nil && !redisx.Forbidden(err) {
		return Record{}, err
	}

	r := Record{IsNew: isEmpty && extended == 0, isInferred: isScanned, longestLog: length}
	if r.IsNew {
		r.Retention, err = s.initialRetention(ctx)
		return r, err
	}

	// Ignore a retention under an hour. Keys outlive the retention by a safety margin, which makes so short a value
	// unreliable.
	if longest >= time.Hour && longest != Week {
		r.Retention = recordedSetting{Value: longest.Milliseconds()}
	}
	if length > DefaultLength {
		r.Length.Value = (length + DefaultLength - 1) / DefaultLength * DefaultLength
	}

	return r, nil
}

// initialRetention returns the retention of a new deployment: "auto" if it can make room on every primary, and otherwise
// Month. It fails if a primary does not respond, because the result is recorded for good.
func (s Store) initialRetention(ctx context.Context) (recordedSetting, error) {
	report, err := redisinfo.Take(ctx, s.Redis, redisinfo.TakeOptions{Budget: s.Timeout, Probes: 1})
	if err != nil {
		return recordedSetting{}, err
	}
	if len(report.Silent) > 0 {
		return recordedSetting{}, fmt.Errorf("no response from Redis at %s", report.Silent[0])
	}

	primaries := report.Primaries()
	if len(primaries) == 0 || slices.ContainsFunc(primaries, cannotMakeRoom) {
		return recordedSetting{Value: Month.Milliseconds()}, nil
	}

	return recordedSetting{Value: AutoDuration.Milliseconds(), Auto: true}, nil
}

func cannotMakeRoom(server redisinfo.Report) bool {
	return server.Info.MaxMemory == 0 || server.Info.Policy != "noeviction"
}

// withRollback accounts for a temporary rollback to release 0.5.0, which ignores the Record and stores its retention
// only in doneKey. If doneKey is newer than r and holds a longer retention, withRollback returns r with that retention.
// If doneKey cannot be read, it returns r unchanged, so that a node can start while that key's shard is down.
func (s Store) withRollback(ctx context.Context, r Record) Record {
	now := time.Now()
	extended, age, err := s.readExtended(ctx)

	isLater := now.Add(-age).UnixMilli() > r.Retention.At
	if err == nil && isLater && extended > r.Inherited().Duration+eventMargin {
		r.Retention = recordedSetting{Value: extended.Milliseconds(), At: r.Retention.At}
	}

	return r
}

// readExtended returns the retention that is stored in doneKey, or 0, and how long ago it was written.
func (s Store) readExtended(ctx context.Context) (retention, age time.Duration, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	value := s.Redis.Get(ctx, doneKey(s.Keys))
	if isFailure(value.Err()) {
		return 0, 0, value.Err()
	}

	ms, _ := value.Int64() // 0 if the key is missing
	retention = time.Duration(ms) * time.Millisecond
	if retention > eventMargin && (retention-eventMargin)%time.Hour == 0 {
		retention -= eventMargin
	}

	ttl, err := s.Redis.PTTL(ctx, doneKey(s.Keys)).Result()

	return retention, doneLife - ttl, err
}

// HasOlderThanADay reports whether any stored notification is more than a day old. It scans all keys.
func (s Store) HasOlderThanADay(ctx context.Context) (bool, error) {
	found := false
	_, err := s.scanLogs(ctx, func(l logInfo) { found = found || l.hasOld })
	if redisx.Forbidden(err) {
		return false, nil
	}

	return found, err
}

// scanLogs visits every log, and reports whether the deployment has stored nothing yet.
func (s Store) scanLogs(ctx context.Context, visit func(logInfo)) (isEmpty bool, _ error) {
	keys := inbox.Keys{Keyspace: s.Keys}
	options := janitor.Options{Budget: s.Timeout, Step: 1000, Pause: time.Microsecond} // barely pause, because the node's start waits for this scan
	isEmpty = true

	err := janitor.Scan(ctx, s.Redis, keys.Prefix+"*", options, func(names []string) error {
		var userIDs []string
		for _, name := range names {
			isEmpty = isEmpty && !s.isData(name)
			if userID, _, ok := keys.CutUserKey(name); ok && name == keys.Log(userID) {
				userIDs = append(userIDs, userID)
			}
		}

		return s.readLogs(ctx, userIDs, visit)
	})

	return isEmpty && err == nil, err
}

// isData reports whether a key holds this deployment's data. The keys of other programs and deployments do not, and
// neither do those that a node writes without being asked to store anything. A session may be another program's,
// and each of ours also has an index.
func (s Store) isData(key string) bool {
	f, prefix := keyschema.Find(strings.TrimPrefix(key, s.Keys.Prefix))

	return f != nil && prefix == "" && !f.Housekeeping && !strings.HasPrefix(f.Name, "session:")
}

func (s Store) readLogs(ctx context.Context, userIDs []string, visit func(logInfo)) error {
	if len(userIDs) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	now, err := s.Redis.Time(ctx).Result()
	if err != nil {
		return err
	}

	keys := inbox.Keys{Keyspace: s.Keys}
	yesterday := strconv.FormatInt(now.Add(-day).UnixMilli(), 10)
	replies := make([]struct {
		last   *redis.StringCmd
		ttl    *redis.DurationCmd
		length *redis.IntCmd
		old    *redis.XMessageSliceCmd
	}, len(userIDs))

	cmds, err := redisx.Pipelined(ctx, s.Redis, func(p redisx.Pipeline) error {
		for i, userID := range userIDs {
			replies[i].last = p.HGet(ctx, keys.State(userID), "last")
			replies[i].ttl = p.PTTL(ctx, keys.Log(userID))
			replies[i].length = p.XLen(ctx, keys.Log(userID))
			replies[i].old = p.XRangeN(ctx, keys.Log(userID), "-", yesterday, 1)
		}
		return nil
	})
	if isFailure(err) {
		return err
	}
	for _, cmd := range cmds {
		if isFailure(cmd.Err()) {
			return cmd.Err()
		}
	}

	for _, reply := range replies {
		info := logInfo{length: reply.length.Val(), hasOld: len(reply.old.Val()) > 0}
		if last, err := reply.last.Int64(); err == nil && last > 0 {
			info.age = now.Sub(time.UnixMilli(last))
			info.ttl = reply.ttl.Val()
		}
		visit(info)
	}

	return nil
}
