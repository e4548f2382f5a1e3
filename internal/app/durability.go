package app

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"herald/internal/redis/redisinfo"
)

// needsDurability reports whether the gateway refuses to start on a Redis that will lose data. The gateway configures
// the Redis of HERALD_DATA itself.
func (c *Config) needsDurability() bool {
	return c.public != "" && c.Data == "" && (c.Strict || !c.isSet("strict"))
}

// refuseEmbedded fails if a public gateway would keep its data only in its own memory. The error must not mention the
// demo, in which anyone can log in as any user.
func (c *Config) refuseEmbedded() error {
	if !c.embedded || !c.needsDurability() || c.Demo == "on" {
		return nil
	}

	return fmt.Errorf("%s suggests a public gateway, but it would use the embedded Redis, which loses all data on exit; "+
		"set REDIS_URL=redis://host:port, or HERALD_DATA to a directory, or HERALD_STRICT=off if the data may be lost", c.public)
}

// checkDurability fails if the node must not start on its Redis. Whatever cannot be found out never stops the start,
// and the sampler logs the same problems as warnings.
func (g *Gateway) checkDurability() error {
	cfg := g.cfg
	if g.o.visiting || cfg.embedded || (!cfg.Strict && !cfg.needsDurability()) {
		return nil
	}

	timeout := max(settleTimeout, g.budget) // the first call also opens the connection
	report, err := redisinfo.Take(context.Background(), g.commands, redisinfo.TakeOptions{Budget: timeout, Probes: 1})
	if err != nil {
		return nil
	}

	for _, f := range redisinfo.Examine(report, redisinfo.Circumstances{}) {
		if cfg.Strict && f.Name == redisinfo.CheckPolicy && f.Level == redisinfo.Fail {
			return fmt.Errorf("HERALD_STRICT: %s; %s", f.Text, f.Advice)
		}
	}

	g.notePassed(context.Background(), report)

	// A server that refuses CONFIG is probably managed, and its provider may keep the data in ways that INFO does not show.
	risks := report.Risks()
	if len(risks) == 0 || !cfg.needsDurability() || slices.Contains(report.Refused, "CONFIG GET") {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	notes, err := g.commands.Exists(ctx, redisinfo.PassedFamily.Key(g.keys)).Result()
	if err != nil || notes > 0 {
		return nil
	}

	return fmt.Errorf("%s suggests a public gateway, so it does not start on a Redis that will lose data.\n%s\n"+
		"If the data may be lost, set HERALD_STRICT=off instead", cfg.public, strings.Join(risks, "\n"))
}

// notePassed lets later nodes start on this Redis, even while its replica is down. The sampler calls it with every
// report, so the note is also stored if Redis was down or read-only at the start, or has lost the note since.
func (g *Gateway) notePassed(ctx context.Context, report redisinfo.Report) {
	if !g.cfg.needsDurability() {
		return
	}

	ctx, cancel := context.WithTimeout(unblocked(ctx), max(settleTimeout, g.budget))
	defer cancel()

	_ = redisinfo.NotePassed(ctx, g.commands, g.keys, report) // the next sample tries again
}
