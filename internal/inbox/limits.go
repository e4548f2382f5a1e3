package inbox

import (
	"maps"
	"strconv"
	"time"

	"herald/internal/redis/redisx"
)

// limits says how long each log is kept, and how many entries it holds. A limits value is immutable.
type limits struct {
	Options
	settings redisx.Settings // the result of limitSettings
}

// Keep sets how long notifications are stored, and how many are stored for each user. It affects only later calls to b.
// Notifications can be stored for longer than they are visible: those older than b.Retention() stay in Redis, but are
// not listed, replayed or counted.
func (b *Boxes) Keep(retention time.Duration, length int) {
	o := b.o
	o.Stored = retention
	// Never show more than is stored. Only a command that deletes history passes a retention below b.Retention().
	o.LogRetention = min(b.Retention(), retention)
	o.LogLength = length

	b.limits.Store(&limits{Options: o, settings: o.limitSettings()})
}

// Show sets how long notifications are visible, for a node that learns its retention after it has started. It replaces
// Options.LogRetention, and must not run concurrently with Keep.
func (b *Boxes) Show(retention time.Duration) {
	kept := b.currentLimits()

	b.shown.Store(int64(retention))
	b.Keep(max(kept.stored(), retention), kept.LogLength)
}

// Stored returns how long notifications are stored. It is at least Retention.
func (b *Boxes) Stored() time.Duration { return b.currentLimits().stored() }

func (b *Boxes) currentLimits() *limits { return b.limits.Load() }

func (o *Options) stored() time.Duration { return max(o.Stored, o.LogRetention) }

// FollowLimits returns a variant of script that runs with the given settings. The settings that Keep changes, such as
// the log's length, are not fixed: each run uses their current values.
func (b *Boxes) FollowLimits(script *redisx.Script, settings redisx.Settings) *redisx.Script {
	return script.Following(settings, func() *redisx.Settings { return &b.currentLimits().settings })
}

// Limit returns the current value of a setting that Keep changes, for a script that cannot use FollowLimits.
func (b *Boxes) Limit(name string) any { return b.currentLimits().settings[name] }

// limitSettings returns the script settings that depend on the limits. Times are in ms. Settings that a script passes
// directly to a Redis command are strings.
func (o *Options) limitSettings() redisx.Settings {
	retention := o.logLife().Milliseconds()
	hour := time.Hour.Milliseconds()
	slack := max(1, min(hour, retention/16))
	keepLog := retention + slack

	settings := redisx.Settings{
		"LOG_LENGTH": o.LogLength,
		"MAXLEN":     strconv.Itoa(o.LogLength),

		"SHOWN":     o.LogRetention.Milliseconds(), // how long a notification is listed and counted
		"LIFETIME":  o.stored().Milliseconds(),     // how long it is stored before it counts as expired
		"RETENTION": retention,                     // after how long it may be removed from the log
		"SLACK":     slack,
		"ACK_SLACK": min(slack, ackSlack.Milliseconds()),

		"SOURCES_MARK": " " + strconv.FormatInt(o.LogRetention.Milliseconds(), 10) + " ", // see sources.lua

		"KEEP_LOG":        keepLog,
		"KEEP_STATE":      keepLog + StateAfterLog.Milliseconds(),
		"KEEP_ACKS":       strconv.FormatInt(keepLog, 10),
		"KEEP_BESIDE_LOG": strconv.FormatInt(keepLog+hour, 10),
	}
	maps.Copy(settings, familySettings(o.logLife()))

	return settings
}
