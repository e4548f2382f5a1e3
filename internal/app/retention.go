package app

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"herald/internal/app/config"
	"herald/internal/base/duration"
	"herald/internal/operate/retention"
	"herald/internal/redis/copymark"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

// ErrAmbiguousRetention means that a retention in minutes was probably meant as months.
var ErrAmbiguousRetention = errors.New("would delete history")

func (c *Config) parseLength() error {
	if c.isSet("log-length") {
		c.explicit.Length = c.LogLength
	}

	return config.AtLeast(int64(c.LogLength), 1)
}

func (c *Config) parseRetention() error {
	text := c.LogRetention
	if !c.isSet("log-retention") {
		return nil
	}
	if strings.EqualFold(text, "auto") {
		c.explicit = retention.Policy{Duration: retention.AutoDuration, Auto: true}.Or(c.explicit)
		return nil
	}
	if n, err := strconv.ParseUint(text, 10, 64); err == nil && n > 0 && n <= 3660 {
		return fmt.Errorf("%s has no unit: did you mean %[1]sd?", text)
	}

	d, err := duration.Parse(text)
	if err != nil {
		return fmt.Errorf("%w (a retention is auto, or a duration such as 90d, 6mo or 1y)", err)
	}
	c.explicit.Duration = d

	if advice := c.MonthsAdvice(); advice != "" {
		c.Warn(fmt.Sprintf("HERALD_LOG_RETENTION=%s means %s: %s", text, duration.Spell(d), advice))
	}

	return config.AtLeast(d, time.Second)
}

// MonthsAdvice returns advice if the retention is between "1m" and "36m", where the operator may have meant months
// instead of minutes. The advice shows an unambiguous spelling for both meanings. For any other retention, MonthsAdvice
// returns "".
func (c *Config) MonthsAdvice() string {
	number, isMinutes := strings.CutSuffix(c.LogRetention, "m")
	n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if !isMinutes || err != nil || n < 1 || n > 36 {
		return ""
	}

	return fmt.Sprintf("write %gs for minutes, or %gmo for months", c.explicit.Duration.Seconds(), n)
}

// assumedRetention returns the retention to assume until the deployment's recorded retention has been read from Redis.
// The embedded Redis has no record, and keeps this one.
func (c *Config) assumedRetention() retention.Policy {
	return c.explicit.Or(retention.Policy{Duration: retention.Month}).OrDefault()
}

// RetentionStore returns the store in which the deployment records its retention.
func (c *Config) RetentionStore(rdb redisx.Commands) retention.Store {
	return retention.Store{Redis: rdb, Keys: c.Keyspace(), Timeout: c.DoctorTimeout()}
}

// CheckCopy returns copymark.ErrUnfinished if "gateway copy" has begun to fill this Redis Cluster but has not finished.
// It returns Redis's error if it cannot tell.
func (c *Config) CheckCopy(ctx context.Context, rdb redisx.Commands) error {
	ctx, cancel := context.WithTimeout(ctx, c.DoctorTimeout())
	defer cancel()

	err := copymark.Check(ctx, rdb, c.Keyspace())
	if errors.Is(err, copymark.ErrUnfinished) {
		return fmt.Errorf("%w: %s", err, copymark.Advice)
	}

	return err
}

// LoadRetention returns the deployment's recorded retention. It fails with ErrAmbiguousRetention,
// copymark.ErrUnfinished or Redis's error.
func (c *Config) LoadRetention(ctx context.Context, rdb redisx.Commands) (retention.Record, error) {
	if err := c.CheckCopy(ctx, rdb); err != nil {
		return retention.Record{}, err
	}

	store := c.RetentionStore(rdb)
	advice := c.MonthsAdvice()

	record, err := store.Load(ctx)
	if err != nil || advice == "" || record.IsNew {
		return record, err
	}

	reason := "this deployment keeps " + duration.Spell(record.Policy().Duration)
	if record.Policy().Duration <= c.explicit.Duration {
		hasOld, err := store.HasOlderThanADay(ctx)
		if !hasOld {
			return record, err
		}
		reason = "there are notifications older than a day"
	}

	return record, fmt.Errorf("HERALD_LOG_RETENTION: %s means %s and %w, because %s: %s",
		c.LogRetention, duration.Spell(c.explicit.Duration), ErrAmbiguousRetention, reason, advice)
}

// retentionConflicts returns a warning for each setting that needs a longer retention than d.
func (c *Config) retentionConflicts(d time.Duration) (warnings []string) {
	if c.isSet("idempotency-ttl") && c.IdempotencyTTL > d {
		warnings = append(warnings, "HERALD_IDEMPOTENCY_TTL is longer than HERALD_LOG_RETENTION, so a late retry is confirmed with a notification that has ended")
	}

	for _, rule := range c.fallback {
		if warning := rule.Warning(d); warning != "" {
			warnings = append(warnings, "HERALD_FALLBACK has a rule that cannot work, for "+rule.Kind+": "+warning)
		}
	}

	return warnings
}

// inheritsRetention reports whether the retention is not set, and so comes from the deployment's record in Redis.
func (c *Config) inheritsRetention() bool { return c.explicit.Duration == 0 && !c.embedded }

// needsRecord reports whether a node must block its Redis commands until it has read the deployment's recorded
// retention. On a Cluster, a node need not block if it sets both HERALD_LOG_RETENTION (unambiguously) and
// HERALD_LOG_LENGTH. It can then serve the other shards while the shard with the recorded retention is down.
func (c *Config) needsRecord() bool {
	return c.explicit.Duration == 0 || c.explicit.Length == 0 || c.MonthsAdvice() != "" || c.redis.Shape != redisx.Cluster
}

// ExplicitRetention returns the parts of the retention that this process's settings specify.
func (c *Config) ExplicitRetention() retention.Policy { return c.explicit }

// ExamineRetention returns the retention policy that a node with these settings would follow, and a finding for
// "gateway doctor". If there is an error, the finding describes it too. ExamineRetention writes nothing to Redis. rdb
// may be nil for the embedded Redis.
func (c *Config) ExamineRetention(ctx context.Context, rdb redisx.Commands) (retention.Policy, redisinfo.Finding, error) {
	if c.embedded {
		policy := c.assumedRetention()
		return policy, retentionFinding(c, policy, nil), nil
	}

	record, err := c.LoadRetention(ctx, rdb)
	policy := c.explicit.Or(record.Inherited())

	return policy, retentionFinding(c, policy, err), err
}

func retentionFinding(cfg *Config, p retention.Policy, err error) redisinfo.Finding {
	f := redisinfo.Finding{Name: "retention"}

	switch {
	case errors.Is(err, copymark.ErrUnfinished):
		return redisinfo.Finding{Name: "copy", Level: redisinfo.Fail, Text: copymark.ErrUnfinished.Error(), Advice: copymark.Advice}
	case errors.Is(err, ErrAmbiguousRetention):
		f.Level = redisinfo.Fail
		f.Advice = cfg.MonthsAdvice()
		f.Text = strings.TrimSuffix(err.Error(), ": "+f.Advice)
		return f
	case err != nil:
		f.Level = redisinfo.Warn
		f.Text = fmt.Sprintf("cannot be read: %v", Cause(err))
		f.Advice = "correct the other findings about Redis: until then a node that starts stores nothing"
		return f
	}

	setting := "HERALD_LOG_RETENTION"
	if p.Auto {
		setting += "=auto"
	}
	f.Text = fmt.Sprintf("%s (%s), up to %d per user (HERALD_LOG_LENGTH)", duration.Spell(p.Duration), setting, p.Length)
	if !cfg.inheritsRetention() {
		return f
	}

	if p.Duration == retention.Week {
		f.Text += "; HERALD_LOG_RETENTION=auto keeps 90 days, as far as memory allows"
	} else {
		f.Text += "; the deployment remembers this retention"
	}
	if conflicts := cfg.retentionConflicts(p.Duration); len(conflicts) > 0 {
		f.Level = redisinfo.Warn
		f.Advice = "raise the retention: " + strings.Join(conflicts, "; ")
	}

	return f
}
