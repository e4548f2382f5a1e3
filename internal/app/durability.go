package app

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"herald/internal/redis/redisinfo"
)

// needsDurability reports whether other machines may reach the gateway only if its Redis keeps its data. The gateway
// configures the Redis of HERALD_DATA itself.
func (c *Config) needsDurability() bool {
	isReachable := c.public != "" || c.listensEverywhere

	return isReachable && c.Data == "" && (c.Strict || !c.isSet("strict"))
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

// checkDurability fails if the node must not start on its Redis, or moves its listener to loopback. Whatever cannot be
// found out never stops the start, and the sampler logs the same problems as warnings.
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

	risks := strings.Join(g.unacceptedRisks(report), "\n")
	const otherwise = "If the data may be lost, set HERALD_STRICT=off instead"

	switch {
	case risks == "":
		g.notePassed(context.Background(), report)
		return nil
	case cfg.public != "":
		return fmt.Errorf("%s suggests a public gateway, so it does not start on a Redis that will lose data.\n%s\n%s", cfg.public, risks, otherwise)
	case cfg.Variable("container") != "": // our images set it; their health check would hide a listener that nobody can reach
		return fmt.Errorf("a gateway in a container counts as public, so it does not start on a Redis that will lose data.\n%s\n%s", risks, otherwise)
	default:
		g.log.Warn("only this machine can reach the gateway, because its Redis will lose data; correct that, and restart the gateway",
			"problem", risks+" "+otherwise)

		return g.listenOnLoopback()
	}
}

// unacceptedRisks returns the reasons why other machines must not reach the gateway.
func (g *Gateway) unacceptedRisks(report redisinfo.Report) []string {
	if !g.cfg.needsDurability() || len(report.Risks(redisinfo.Full)) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), 2*max(settleTimeout, g.budget))
	defer cancel()

	g.conditions = g.readConditions(ctx)
	if g.conditions == redisinfo.Lenient && (g.cfg.public == "" || slices.Contains(report.Refused, "CONFIG GET")) {
		return nil
	}

	passed, err := redisinfo.Passed(ctx, g.commands, g.keys)
	if err != nil || passed >= g.conditions {
		return nil
	}

	return report.Risks(g.conditions)
}

// readConditions returns the conditions that apply to the deployment. In doubt, those are the lenient ones.
func (g *Gateway) readConditions(ctx context.Context) redisinfo.Conditions {
	// Another node may be creating the deployment. It writes the note before the record, so read them in reverse order.
	record, err := g.cfg.RetentionStore(g.commands).Load(ctx)
	isEmpty := err == nil && record.IsNew

	notes := g.commands.Exists(ctx, redisinfo.CreatedFamily.Key(g.keys)).Val()
	if isEmpty || notes > 0 {
		return redisinfo.Full
	}

	return redisinfo.Lenient
}

// notePassed lets later nodes start on this Redis, even if its settings get worse. The sampler calls it with every
// report, so the notes are also stored if Redis was down or read-only at the start, or has lost them since.
func (g *Gateway) notePassed(ctx context.Context, report redisinfo.Report) {
	if !g.cfg.needsDurability() {
		return
	}

	ctx, cancel := context.WithTimeout(unblocked(ctx), max(settleTimeout, g.budget))
	defer cancel()

	// After an error, the next sample tries again.
	if g.conditions == redisinfo.Full {
		_ = redisinfo.NoteCreated(ctx, g.commands, g.keys)
	}
	_ = redisinfo.NotePassed(ctx, g.commands, g.keys, report)
}
