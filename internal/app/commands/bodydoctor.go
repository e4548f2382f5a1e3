package commands

import (
	"cmp"
	"context"
	"fmt"

	"herald/internal/app"
	"herald/internal/channel/email/emailcontent"
	"herald/internal/operate/bodies"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

// examineBodies reports on attachments, and warns if Redis is filling up with email bodies as a large part of the cause.
func examineBodies(cfg *app.Config, rdb redisx.Commands, report redisinfo.Report) []redisinfo.Finding {
	const fullPercent, largePercent = 80, 25

	var used, limit int64
	isFilling := false

	for _, server := range report.Primaries() {
		info := server.Info
		used += info.UsedMemory
		limit += cmp.Or(info.MaxMemory, info.SystemMemory)
		isFilling = isFilling || info.HidesLimit || (info.MaxMemory > 0 && info.UsedMemory*100 > info.MaxMemory*fullPercent)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*cfg.DoctorTimeout())
	defer cancel()

	store := emailcontent.New(rdb, emailcontent.Options{Keys: cfg.Keyspace(), Budget: cfg.DoctorTimeout()})
	findings := examineAttachments(ctx, store, limit/100*janitor.FilesPercent)
	if !isFilling {
		return findings
	}

	stored, _ := bodies.Measure(ctx, store) // after an error, the count so far is still a lower bound
	if stored.Bytes*100 <= used*largePercent {
		return findings
	}

	return append(findings, redisinfo.Finding{
		Name:  "email bodies",
		Level: redisinfo.Warn,
		Text:  fmt.Sprintf("%d email bodies take about %s of the %s that Redis uses", stored.Count, redisinfo.Bytes(stored.Bytes), redisinfo.Bytes(used)),
		Advice: "if your backend sent them by mistake, stop it, discard its emails with gateway sending discard, and then run gateway trim --yes; " +
			"otherwise give Redis more memory",
	})
}

// examineAttachments reports how much of their limit the large attachments use, if there are any. limit is 0 if Redis
// reports neither a maxmemory nor its machine's memory.
func examineAttachments(ctx context.Context, store *emailcontent.Store, limit int64) []redisinfo.Finding {
	stored, _ := store.StoredFileBytes(ctx) // doctor's other checks report a Redis failure
	if stored == 0 {
		return nil
	}

	f := redisinfo.Finding{Name: "attachments", Text: "large email attachments take about " + redisinfo.Bytes(stored)}

	switch {
	case limit == 0:
		f.Level = redisinfo.Warn
		f.Text += ", and have no limit, because Redis does not report how much memory it has"
		f.Advice = "set maxmemory, of which they may then use a tenth"
	case stored >= limit:
		f.Level = redisinfo.Warn
		f.Text += ", which has reached their limit of a tenth of maxmemory, so requests with more than 16 KiB of files get 429 " +
			"once their workspace's reserve is used up, or all files take " +
			redisinfo.Bytes(janitor.WithReserves(limit))
		f.Advice = "give Redis more memory; if your backend sent them by mistake, stop it, discard its emails with gateway sending discard, " +
			"cancel or recall any that are scheduled or email-only, and then run gateway trim --yes"
	default:
		f.Text += " of the " + redisinfo.Bytes(limit) + " that they may use"
	}

	return []redisinfo.Finding{f}
}
