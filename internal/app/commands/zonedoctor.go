package commands

import (
	"context"
	"strings"
	"time"

	"herald/internal/app"
	"herald/internal/base/zones"
	"herald/internal/membership"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

const zonesCheck = "time zones"

var zonesAdvice = "update the package tzdata or the image, or set ZONEINFO to a directory with current rules " +
	"(at least version " + zones.MinVersion() + "), and restart the gateway: " +
	"where the rules have changed, quiet hours and digests come at the wrong time"

// examineZones checks the time zone rules of the machine that doctor runs on. Outdated rules are a warning only if the
// settings have a channel that they could delay.
func examineZones(cfg *app.Config) redisinfo.Finding {
	rules := zones.Examine(time.Now())

	f := redisinfo.Finding{Name: zonesCheck, Text: "the rules in " + rules.Source}
	if rules.Version != "" {
		f.Text += " (" + rules.Version + ")"
	}

	if rules.Problem != "" {
		f.Text += " are outdated: " + rules.Problem
	}

	if rules.Problem != "" && cfg.SchedulesMessages() {
		f.Level = redisinfo.Warn
		f.Advice = zonesAdvice
	}

	return f
}

// examineNodeZones names the running nodes that started with outdated time zone rules. examineZones cannot find those,
// because a node's rules may differ from the rules on the machine that runs doctor.
func examineNodeZones(cfg *app.Config, rdb redisx.Commands) []redisinfo.Finding {
	members := membership.New(rdb, "doctor", membership.Options{Keys: cfg.Keyspace(), Budget: cfg.DoctorTimeout()})

	// members.Running is slow, because it waits for heartbeats. So call it only to confirm the outdated nodes that
	// members.Registered has found.
	var outdated []string
	for _, list := range []func(context.Context) ([]membership.About, error){members.Registered, members.Running} {
		nodes, _ := list(context.Background()) // doctor's other checks report a Redis failure

		outdated = nil
		for _, node := range nodes {
			if node.OutdatedZones {
				outdated = append(outdated, node.Host+" "+node.Listen)
			}
		}

		if len(outdated) == 0 {
			return nil
		}
	}

	return []redisinfo.Finding{{
		Name: zonesCheck, Level: redisinfo.Warn, Advice: zonesAdvice,
		Text: "these nodes started with outdated rules: " + strings.Join(outdated, ", "),
	}}
}
