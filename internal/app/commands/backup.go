package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"herald/internal/app"
	"herald/internal/base/duration"
	"herald/internal/inbox"
	"herald/internal/operate/backup"
	"herald/internal/operate/retention"
	"herald/internal/redis/redisx"
)

// backupBudget is the least timeout of a round trip of an export or import, for which no client waits.
const backupBudget = 10 * time.Second

// ErrEmbedded means that an export or import has no Redis to work on.
var ErrEmbedded = errors.New("REDIS_URL is not set, and the embedded Redis exists only inside a running gateway, " +
	"where no other process can reach it: set REDIS_URL to the Redis of your gateways, or --data to their directory")

// Backup exports and imports the data of the gateways that have the same settings.
type Backup struct {
	// Warn is called with each warning of an import as soon as it is known. Optional.
	Warn func(string)

	cfg   *app.Config
	rdb   redisx.Commands
	data  *backup.Backup
	close func()

	// Of the last import.
	policy   retention.Policy
	warnings []string
	report   []string // of a repair
}

// OpenBackup fails only with ErrEmbedded. With HERALD_DATA, call ReachData first. progress may be nil. The
// caller must call Close.
func OpenBackup(cfg *app.Config, progress func(backup.Progress)) (*Backup, error) {
	if cfg.Embedded() {
		return nil, ErrEmbedded
	}
	o := backup.Options{Keys: cfg.Keyspace(), Budget: max(cfg.RedisTimeout, backupBudget), Progress: progress}
	c := cfg.RedisConnector(o.Budget)
	rdb := c.Client()
	if cfg.ReplicaCount() != 0 {
		// Replicas lag during an import, so they get as long as any round trip.
		o.AwaitReplicas = redisx.NewReplicas(rdb, redisx.ReplicaOptions{Count: cfg.ReplicaCount(), Timeout: max(cfg.WaitTimeout, o.Budget), Budget: o.Budget, Keys: o.Keys, Sentinels: c.SentinelReports}).Await
	}

	b := &Backup{cfg: cfg, rdb: rdb, close: func() { _ = rdb.Close(); c.Close() }}
	o.Retention = b.readRetention
	o.Checked = func() { b.warn(b.data.Warnings()...) }
	o.Admit = b.admit
	o.Remember = b.rememberRetention
	o.Yield = cfg.Yield(rdb, func() {
		if progress != nil {
			progress(backup.Progress{Phase: "waiting for Redis's rewrite or backup"})
		}
	})

	b.data = backup.New(rdb, o)
	return b, nil
}

func (b *Backup) warn(texts ...string) {
	for _, text := range texts {
		if slices.Contains(b.warnings, text) {
			continue
		}

		b.warnings = append(b.warnings, text)
		if b.Warn != nil {
			b.Warn(text)
		}
	}
}

// importRetention is what an import makes of its own settings and the deployment's.
type importRetention struct {
	policy   retention.Policy // by which it stores
	record   retention.Record // what the deployment remembers afterwards
	warnings []string
}

// resolveRetention takes the longer of each setting, so that an import never shortens history. It writes nothing.
func (b *Backup) resolveRetention(ctx context.Context) (importRetention, error) {
	c := b.cfg
	own := c.ExplicitRetention()

	record, err := c.LoadRetention(ctx, b.rdb)
	if err != nil {
		return importRetention{}, err
	}

	isNew := record.IsNew || (record.Version == 0 && record.Policy() == retention.Policy{})
	if isNew && own != (retention.Policy{}) {
		hasAny, err := b.hasNotifications(ctx, b.rdb, "+")
		if err != nil {
			return importRetention{}, err
		}
		isNew = !hasAny
	}

	advice := c.MonthsAdvice()
	if isNew && c.Data == "" {
		r := importRetention{policy: own.Or(record.Policy()).OrDefault(), record: record.With(own)}
		if advice != "" {
			r.warnings = []string{fmt.Sprintf("this import sets HERALD_LOG_RETENTION to %s: %s", duration.Spell(own.Duration), advice)}
		}

		return r, nil
	}

	return longerRetention(own, record), nil
}

// longerRetention raises a deployment's record to an import's own settings, and warns of those that are lower.
func longerRetention(own retention.Policy, record retention.Record) importRetention {
	const ignored = "%s is %v here, but an import never shortens history, so it uses the deployment's %v"

	var r importRetention
	var raised retention.Policy
	kept := record.Policy().OrDefault()
	longer := own.AtLeast(kept)

	if own.Auto && !kept.Auto && kept.Duration > retention.Week { // auto may trim down to a week
		longer = kept
	}

	switch {
	case own.Duration == 0:
		kept.Duration = record.Inherited().Duration
	case longer.Duration != kept.Duration || longer.Auto != kept.Auto:
		raised.Duration = own.Duration
		raised.Auto = own.Auto
	case longer.Duration != own.Duration || longer.Auto != own.Auto:
		r.warnings = append(r.warnings, fmt.Sprintf(ignored, "HERALD_LOG_RETENTION", spellImportRetention(own), spellImportRetention(kept)))
	}

	switch {
	case own.Length == 0:
		kept.Length = record.Inherited().Length
	case own.Length > kept.Length:
		raised.Length = own.Length
	case own.Length < kept.Length:
		r.warnings = append(r.warnings, fmt.Sprintf(ignored, "HERALD_LOG_LENGTH", own.Length, kept.Length))
	}

	r.policy = raised.Or(kept)
	r.record = record.With(raised)

	return r
}

func spellImportRetention(p retention.Policy) string {
	if p.Auto {
		return "auto (up to " + duration.Spell(p.Duration) + ")"
	}

	return duration.Spell(p.Duration)
}

// readRetention is backup.Options.Retention.
func (b *Backup) readRetention(ctx context.Context) (time.Duration, int, error) {
	r, err := b.resolveRetention(ctx)

	b.policy = r.policy
	b.warn(r.warnings...)

	return r.policy.Duration, r.policy.Length, err
}

// rememberRetention is backup.Options.Remember. It reads the record again, because a node may have raised it while
// the file was checked.
func (b *Backup) rememberRetention(ctx context.Context) error {
	r, err := b.resolveRetention(ctx)
	if err != nil {
		return err
	}

	_, err = b.cfg.RetentionStore(b.rdb).Sync(ctx, r.record)

	return err
}

// Close closes the connections to Redis.
func (b *Backup) Close() { b.close() }

// Export writes all records to w.
func (b *Backup) Export(ctx context.Context, w io.Writer) (backup.Exported, error) {
	if err := checkWhole(ctx, b.rdb); err != nil {
		return backup.Exported{}, err
	}
	if err := b.cfg.CheckCopy(ctx, b.rdb); err != nil {
		return backup.Exported{}, err
	}

	if b.data.ForRepair {
		return b.exportForRepair(ctx, w)
	}

	return b.data.Export(ctx, w)
}

// Compare is backup.Backup.Compare.
func (b *Backup) Compare(ctx context.Context, now backup.Exported, earlier io.Reader) (lacks string, _ error) {
	return b.data.Compare(ctx, now, earlier)
}

// Describe returns a summary for people.
func (b *Backup) Describe(s backup.Summary) string { return b.data.Describe(s) }

// Warnings returns those of the last import's settings and records.
func (b *Backup) Warnings() []string { return b.warnings }

// LeftOut returns sentences about what the last import has left out, or the last repair has stopped.
func (b *Backup) LeftOut() []string { return append(b.data.LeftOut(), b.report...) }

// Import stores the records in r, and returns a summary for people. Its error says what has been stored.
func (b *Backup) Import(ctx context.Context, r io.Reader) (string, error) {
	b.warnings = nil

	stored, err := b.data.Import(ctx, r)
	b.warn(b.data.Warnings()...) // of a pipe that could not be checked first

	if redisx.Full(err) {
		err = fmt.Errorf("%w; Redis is full: raise its maxmemory, or with --data check the free disk space too", err)
	}

	switch {
	case err == nil:
		return b.data.Describe(stored), nil
	case stored == nil:
		return "", fmt.Errorf("%w; nothing was imported", err)
	case errors.Is(err, inbox.ErrImportLost):
		return "", fmt.Errorf("%w; import the same file again to complete it, before you publish to these users", err)
	}
	return "", fmt.Errorf("%w; stored at least %s, and it is safe to import again", err, b.data.Describe(stored))
}
