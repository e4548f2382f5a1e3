package commands

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"herald/internal/app"
	"herald/internal/base/duration"
	"herald/internal/base/plural"
	"herald/internal/operate/retention"
	"herald/internal/redis/redisinfo"
)

// Trim reports which notifications are waiting to be deleted, either because the retention was lowered, or because the
// retention "auto" is blocked from freeing memory. It also reports email bodies that are no longer needed. If confirmed
// is true, it deletes both. It returns the report as text for the operator. With HERALD_DATA, call ReachData first.
func Trim(ctx context.Context, cfg *app.Config, confirmed bool) (string, error) {
	if cfg.Embedded() {
		return "", ErrEmbedded
	}

	nodesTimeout := cfg.RedisTimeout
	cfg.RedisTimeout = max(cfg.RedisTimeout, backupBudget)
	v, err := app.NewCommandGateway(cfg)
	if err != nil {
		return "", err
	}
	defer v.Close()

	enforcer, kept, err := v.Enforcer()
	if err != nil {
		return "", fmt.Errorf("read the retention from %s: %w", cfg.RedisName(), err)
	}

	v.Bodies().Timeout = nodesTimeout
	// Delete unneeded email bodies first, because that may free so much memory that no notifications have to go.
	freed, err := v.Bodies().Sweep(ctx, !confirmed)
	if err != nil {
		return "", fmt.Errorf("%w; it is safe to run this command again", err)
	}

	plan, err := enforcer.Plan(ctx, cfg.ExplicitRetention())
	if err != nil {
		return "", err
	}

	amount, err := enforcer.Trim(ctx, plan, confirmed)
	if err != nil {
		return "", fmt.Errorf("%w; it is safe to run this command again", err)
	}

	history := describeTrim(cfg.RedisName(), kept, plan.Decision, amount, confirmed)
	if freed.Count == 0 {
		return history, nil
	}

	verb := "gateway trim --yes would delete"
	if confirmed {
		verb = "Deleted"
	}

	text := fmt.Sprintf("%s the email content of %s (about %s), which no email needs any more.", verb, plural.Count(freed.Count, "request"), redisinfo.Bytes(freed.Bytes))
	if amount.Notifications == 0 && (plan.Decision.Reason == "" || !confirmed) {
		return text, nil
	}

	return text + "\n" + history, nil
}

func describeTrim(where string, kept retention.Policy, v retention.Decision, amount retention.Amount, confirmed bool) string {
	if v.Reason == "" && amount.Notifications == 0 {
		return fmt.Sprintf("Nothing to delete: the deployment keeps %s and %d notifications per user in %s, and no running node has a lower "+
			"HERALD_LOG_RETENTION or HERALD_LOG_LENGTH.", duration.Spell(kept.Duration), kept.Length, where)
	}

	what := fmt.Sprintf("%s of %s (about %s) in %s",
		plural.Count(amount.Notifications, "notification"), plural.Count(amount.Users, "user"), redisinfo.Bytes(amount.Bytes), where)
	isPlanned := v.In > 0 || v.Action == retention.Delete

	switch {
	case confirmed && (amount.Notifications > 0 || (isPlanned && !v.NeedsMemory)):
		return "Deleted " + what + "."
	case amount.Notifications == 0 && !isPlanned:
		return sentence(v.Text()) + "\nThere is nothing that gateway trim can delete."
	}

	lines := []string{sentence(cmp.Or(v.Text(), "Redis is short of memory")), "gateway trim --yes would delete " + what + ". That cannot be undone."}
	if keep, _, found := strings.Cut(v.Advice, "; "); found {
		lines = append(lines, sentence(keep))
	}
	if v.NeedsMemory {
		lines = append(lines, "To keep them, give Redis more memory; gateway doctor says how.")
	}

	return strings.Join(lines, "\n")
}

func sentence(text string) string { return strings.ToUpper(text[:1]) + text[1:] + "." }
