package retention

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"herald/internal/base/duration"
	"herald/internal/inbox"
	"herald/internal/redis/box"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

// headroomPercent is added to the estimated memory that "auto" needs, to get the maxmemory that a warning advises. The
// estimate changes with every publish, and by up to a seventh when a day of history is deleted. Without headroom, an
// operator could follow the advice and still get the warning.
const headroomPercent = 25

// comfortablePercent is the share of maxmemory that the data takes if the operator sets maxmemory as a warning advises.
// It leaves room below janitor.TrimPercent for buffers and new notifications.
const comfortablePercent = 70

// ExamineDecision turns a decision into a finding for the doctor command and the dashboard, or returns nil if there is
// nothing to report. Here and in the other Examine functions, settingsFile is the file that configures a Redis which
// the gateway runs itself. It is "" for any other Redis.
func ExamineDecision(v Decision, report redisinfo.Report, settingsFile string) *redisinfo.Finding {
	if v.Reason == "" {
		return nil
	}

	f := &redisinfo.Finding{Name: "deletion", Level: redisinfo.Warn, Text: v.Text(), Advice: v.Advice}
	servers := report.Primaries()
	if len(servers) == 0 || (!v.NeedsMemory && v.UpTo.IsZero()) {
		return f
	}

	largest := slices.MaxFunc(servers, func(a, b redisinfo.Report) int { return cmp.Compare(a.Info.UsedMemory, b.Info.UsedMemory) })
	raise := largest.MemoryAdvice(limitFor(largest.Info.UsedMemory), settingsFile)
	f.Advice = "to keep the history, " + raise + "; or see what gateway trim would delete"

	return f
}

// ExamineAuto warns if the retention "auto" cannot make room, or keeps less history than it would with more memory.
func ExamineAuto(kept time.Duration, report redisinfo.Report, settingsFile string) redisinfo.Finding {
	f := redisinfo.Finding{Name: "history", Text: "auto keeps " + SpellDays(kept)}
	whole := SpellDays(AutoDuration)
	shortened := kept < AutoDuration
	if shortened {
		f.Text += " instead of " + whole + ", because memory was short"
	}

	var limit int64
	for _, server := range report.Primaries() {
		info := server.Info
		if info.HidesLimit {
			f.Text += "; the server hides its limit, so auto deletes only when writes are rejected"
			return f
		}
		if cannotMakeRoom(server) {
			f.Level = redisinfo.Warn
			f.Text += ", and cannot make room"
			f.Advice = "give Redis a maxmemory and the maxmemory-policy noeviction"
			return f
		}

		needed := limitFor(int64(float64(info.UsedMemory) * float64(AutoDuration) / float64(max(kept, janitor.MinKept))))
		if shortened && info.MaxMemory != box.NoMemory && needed > max(info.MaxMemory, limit) {
			limit = needed
			advised := needed * (100 + headroomPercent) / 100
			f.Level = redisinfo.Warn
			f.Advice = "to keep " + whole + ", if the machine has room, " + server.MemoryAdvice(advised, settingsFile)
		}
	}

	return f
}

// ExamineGrowth warns if a primary will be full before a fixed retention starts to remove notifications.
func ExamineGrowth(ctx context.Context, rdb redisx.Commands, logs inbox.Options, report redisinfo.Report, settingsFile string) []redisinfo.Finding {
	clients, _ := redisx.Primaries(ctx, rdb)

	var worst redisinfo.Report
	var limit int64
	for _, server := range report.Primaries() {
		i := slices.IndexFunc(clients, func(c redisx.Commands) bool { return len(clients) == 1 || redisx.NodeAddr(c) == server.Addr })
		if i < 0 || server.Info.MaxMemory <= box.NoMemory {
			continue
		}

		growth, err := Growth(ctx, clients[i], logs)
		needed := server.Info.UsedMemory + growth
		if err == nil && growth > 0 && needed > max(server.Info.MaxMemory, limit) {
			worst, limit = server, needed
		}
	}
	if limit == 0 {
		return nil
	}

	f := redisinfo.Finding{Name: "history", Level: redisinfo.Warn}
	f.Text = fmt.Sprintf("memory will not last: at the present rate a retention of %s needs about %s, and maxmemory is %s",
		duration.Spell(logs.LogRetention), redisinfo.Bytes(limit), redisinfo.Bytes(worst.Info.MaxMemory))
	if worst.Addr != "" {
		f.Text += " on " + worst.Addr
	}

	keepLess := "lower HERALD_LOG_RETENTION or HERALD_LOG_LENGTH"
	if float64(limit)*float64(janitor.MinKept)/float64(logs.LogRetention) < float64(worst.Info.MaxMemory) {
		keepLess = "set HERALD_LOG_RETENTION=auto to keep what fits, up to " + SpellDays(AutoDuration)
	}
	f.Advice = keepLess + ", or if the machine has room, " + worst.MemoryAdvice(limitFor(limit), settingsFile)

	return []redisinfo.Finding{f}
}

// limitFor returns a maxmemory that comfortably holds the given number of bytes.
func limitFor(bytes int64) int64 { return bytes * 100 / comfortablePercent }

// SpellDays formats a duration in whole days, such as "30 days".
func SpellDays(d time.Duration) string { return duration.Spell(d.Truncate(24 * time.Hour)) }
