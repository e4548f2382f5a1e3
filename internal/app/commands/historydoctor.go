package commands

import (
	"context"

	"herald/internal/app"
	"herald/internal/inbox"
	"herald/internal/membership"
	"herald/internal/operate/retention"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

// examineHistory reports whether Redis has enough memory to keep notifications for the whole retention. It does not
// report a failure to read Redis, because doctor's other checks do.
func examineHistory(cfg *app.Config, rdb redisx.Commands, report redisinfo.Report, policy retention.Policy) []redisinfo.Finding {
	ctx, cancel := context.WithTimeout(context.Background(), 5*cfg.DoctorTimeout())
	defer cancel()

	keys := cfg.Keyspace()
	findings := examineDeletion(ctx, cfg, rdb, report)
	if !policy.Auto {
		logs := inbox.Options{Keys: keys, LogRetention: policy.Duration, LogLength: policy.Length}
		return append(findings, retention.ExamineGrowth(ctx, rdb, logs, report, cfg.RedisSettingsFile())...)
	}

	kept, err := cfg.RetentionStore(rdb).ReadKept(ctx)
	if err != nil {
		return findings
	}

	return append(findings, retention.ExamineAuto(kept, report, cfg.RedisSettingsFile()))
}

// examineDeletion reports the running nodes' decision on whether to delete old notifications. If no node is running, it
// reports what a node with doctor's settings would decide.
func examineDeletion(ctx context.Context, cfg *app.Config, rdb redisx.Commands, report redisinfo.Report) []redisinfo.Finding {
	store := cfg.RetentionStore(rdb)
	record, err := store.Load(ctx)
	if err != nil {
		return nil
	}

	members := membership.New(rdb, "doctor", membership.Options{Keys: store.Keys, Budget: store.Timeout})
	enforcer := retention.NewEnforcer(retention.EnforcerOptions{
		Store:   store,
		Janitor: janitor.New(rdb, nil, nil, janitor.Options{Keys: store.Keys, Budget: store.Timeout}),
		Nodes:   app.HistoryNodes(members.Registered),
	})
	enforcer.Adopt(record)

	// Ignore the error. If Redis's memory cannot be examined, the plan still holds the decision that follows from the
	// retention settings alone.
	plan, _ := enforcer.Plan(ctx, cfg.ExplicitRetention())
	if f := retention.ExamineDecision(plan.Decision, report, cfg.RedisSettingsFile()); f != nil {
		return []redisinfo.Finding{*f}
	}

	return nil
}
