package retention

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/footprint"
	"herald/internal/inbox"
	"herald/internal/redis/redisx"
)

const (
	// The publish rate is measured over the last week. A shorter history counts as at least a day.
	maxRateWindow = 7 * 24 * time.Hour
	minRateWindow = 24 * time.Hour

	// Sampling stops after this many logs, or this many scanned keys.
	sampleLogs = 1000
	sampleKeys = 50_000

	// sampleFrames is the maximum number of entries that are read from one log.
	sampleFrames = 32
)

// Growth estimates how many more bytes the history on a Redis primary will take once it spans the whole retention, if
// users keep getting notifications at the same rate. Besides the users' logs, the estimate covers the index of
// resources, broadcasts, the earlier events of grouped notifications, and delivery records. Every delivery record is
// assumed to be as large as an email's.
//
// Growth reads only a sample of the keys. From o, it uses only Keys, LogRetention and LogLength.
func Growth(ctx context.Context, primary redisx.Commands, o inbox.Options) (int64, error) {
	now, err := primary.Time(ctx).Result()
	if err != nil {
		return 0, err
	}

	keys, err := sampleHistory(ctx, primary, o.Keys)
	if err != nil {
		return 0, err
	}

	logs, err := measureLogs(ctx, primary, keys.logs, now.Add(-rateWindow(o.LogRetention)))
	if err != nil {
		return 0, err
	}

	growth, err := jobGrowth(ctx, primary, keys.jobs, now, o.LogRetention)
	if err != nil {
		return 0, err
	}

	var age time.Duration
	for _, log := range logs {
		age = max(age, now.Sub(log.oldest))
	}

	for _, log := range logs {
		final := min(log.recent*windowsIn(o.LogRetention, age), float64(o.LogLength))
		growth += log.bytesAt(final) - log.bytesAt(log.length)
	}

	return int64(max(0, growth*keys.scale)), nil
}

// rateWindow returns the period over which the publish rate is measured.
func rateWindow(retention time.Duration) time.Duration { return min(maxRateWindow, retention) }

// windowsIn returns how many times the period over which the publish rate was measured fits into the retention.
// Multiplying the number of recent notifications by it gives the number for a whole retention. age is the age of the
// oldest history, which can shorten that period.
func windowsIn(retention, age time.Duration) float64 {
	observed := min(rateWindow(retention), max(minRateWindow, age))

	return float64(retention) / float64(observed)
}

// keySample is a sample of a Redis primary's keys. logs has the keys of users' notification logs, and jobs has those of
// broadcasts that were copied to users' inboxes.
type keySample struct {
	logs, jobs []string
	scale      float64 // how many keys each sampled key represents
}

func sampleHistory(ctx context.Context, primary redisx.Commands, space redisx.Keyspace) (keySample, error) {
	total, err := primary.DBSize(ctx).Result()
	if err != nil {
		return keySample{}, err
	}

	var sample keySample
	scanned := 0

	keys := primary.(redis.Cmdable).Scan(ctx, 0, "", 1000).Iterator()
	for key := range keys.Vals(ctx) {
		scanned++
		if _, name, ok := space.CutUserKey(key); ok && name == "log" {
			sample.logs = append(sample.logs, key)
		}
		if job, ok := strings.CutSuffix(key, ":pages"); ok && isJob(space, job) {
			sample.jobs = append(sample.jobs, job)
		}

		if scanned == sampleKeys || len(sample.logs) == sampleLogs {
			break
		}
	}
	sample.scale = float64(total) / float64(max(scanned, 1))

	return sample, keys.Err()
}

type logSize struct {
	oldest         time.Time
	length, recent float64 // the number of log entries: all, and those within rateWindow
	entryBytes     float64
	messages       float64 // the number of delivery records, such as those of emails
	copies         float64 // the number of broadcasts of which the user has a copy
	resources      float64
	held           float64 // the number of events in the user's grouped notifications, except each group's newest
	grouped        float64 // the share of log entries that are grouped notifications
}

// bytesAt estimates the bytes of the user's history once the log has the given length, and the other keys have grown in
// proportion.
func (l logSize) bytesAt(length float64) float64 {
	factor := length / l.length

	bytes := l.length * l.entryBytes
	bytes += l.held * (l.entryBytes + footprint.HeldEvent)
	bytes += l.resources * footprint.Listing
	bytes += l.copies * footprint.Copy(factor*l.copies)
	bytes += l.messages * footprint.MixedEmail(factor*l.messages, l.grouped)

	return factor * bytes
}

// measureLogs measures the logs with the given keys, and skips empty ones. An entry counts as recent if it is not older
// than since.
func measureLogs(ctx context.Context, primary redisx.Commands, keys []string, since time.Time) ([]logSize, error) {
	type replies struct {
		length, messages        *redis.IntCmd
		copies, resources, held *redis.IntCmd
		first, recent, last     *redis.XMessageSliceCmd
	}

	// Messages vary in size, so if there are few logs, read several entries from each.
	frames := int64(min(sampleFrames, sampleLogs/max(1, len(keys))))

	var all []replies
	_, err := redisx.Pipelined(ctx, primary, func(p redisx.Pipeline) error {
		for _, key := range keys {
			user := strings.TrimSuffix(key, "log")
			all = append(all, replies{
				length: p.XLen(ctx, key),
				first:  p.XRangeN(ctx, key, "-", "+", 1),
				recent: p.XRangeN(ctx, key, strconv.FormatInt(since.UnixMilli(), 10), "+", 1),
				last:   p.XRevRangeN(ctx, key, "+", "-", frames),

				messages:  inbox.CountDeliveries(ctx, p, user+"changes"),
				held:      inbox.CountHeldEvents(ctx, p, user+"changes"),
				copies:    p.ZCard(ctx, user+"copies"),
				resources: p.ZCard(ctx, user+"things"),
			})
		}
		return nil
	})

	var logs []logSize
	for _, r := range all {
		first, last := r.first.Val(), r.last.Val()
		if len(first) == 0 || len(last) == 0 || r.length.Val() == 0 {
			continue
		}

		id, _ := strconv.ParseInt(strings.TrimSuffix(first[0].ID, "-0"), 10, 64)
		log := logSize{oldest: time.UnixMilli(id), length: float64(r.length.Val()), messages: float64(r.messages.Val())}
		log.entryBytes, log.grouped = describeEntries(last)
		log.copies = float64(r.copies.Val())
		log.resources = float64(r.resources.Val())
		log.held = float64(r.held.Val())

		if recent := r.recent.Val(); len(recent) > 0 {
			log.recent = log.length * countPublished(recent[0], last[0]) / countPublished(first[0], last[0])
		}
		logs = append(logs, log)
	}

	return logs, err
}

// describeEntries returns the average size of the given log entries in bytes, and the share of them that are grouped
// notifications.
func describeEntries(entries []redis.XMessage) (bytes, grouped float64) {
	for _, entry := range entries {
		frame, _ := entry.Values["f"].(string)
		bytes += float64(footprint.Entries(1, int64(len(frame))))

		head, _, _ := strings.Cut(frame, `"message":`)
		if strings.Contains(head, `"group":`) {
			grouped++
		}
	}

	count := float64(len(entries))

	return bytes / count, grouped / count
}

// countPublished returns how many notifications were published from one log entry to another, inclusive. That includes
// notifications that have since been replaced or recalled.
func countPublished(from, to redis.XMessage) float64 {
	number := func(entry redis.XMessage) float64 {
		text, _ := entry.Values["n"].(string)
		n, _ := strconv.ParseFloat(text, 64)
		return n
	}

	return max(1, number(to)-number(from)+1)
}
