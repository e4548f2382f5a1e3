package app

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"herald/internal/base/zones"
	"herald/internal/channel/custom"
	"herald/internal/live"
	"herald/internal/login/logouts"
	"herald/internal/membership"
	"herald/internal/operate/retention"
	"herald/internal/server/api/module"
)

// nodes makes this node known to the others, and wakes the modules when one of them signals.
func nodes(g *Gateway) module.Module {
	host, _ := os.Hostname() // without a name the address tells enough
	g.members = membership.New(g.commands, g.node, membership.Options{
		Keys: g.keys, Budget: g.budget, Log: g.log, Shared: g.cfg.SharedSettings(g.retention()),
		Abilities: g.abilities(),
		Signalled: func() { g.notify(func(m module.Module) func() { return m.Wake }) },
		About: membership.About{
			Host: host, Listen: g.publicText(), Version: g.o.Version, Format: membership.Format, SendingPaused: g.cfg.sendingPaused(),
			Retention: g.cfg.explicit.Duration, Auto: g.cfg.explicit.Auto, LogLength: g.cfg.explicit.Length,
			OutdatedZones: g.cfg.SchedulesMessages() && zones.Examine(time.Now()).Problem != "",
		},
	})

	return module.Module{Run: g.members.Run, Channels: g.members.Channels()}
}

// abilities returns what other nodes may ask for with Membership.AllHave. Keep an ability for as long as the last
// release asks for it, or its nodes take this one for an old node.
func (g *Gateway) abilities() []string {
	return []string{g.cfg.permitsAbility(), logouts.Ability, live.Ability}
}

// HistoryNodes returns a retention.EnforcerOptions.Nodes.
func HistoryNodes(list func(context.Context) ([]membership.About, error)) func(context.Context) ([]retention.Node, error) {
	return func(ctx context.Context) ([]retention.Node, error) {
		abouts, err := list(ctx)

		var all []retention.Node
		for _, a := range abouts {
			policy := retention.Policy{Duration: a.Retention, Auto: a.Auto, Length: a.LogLength}
			all = append(all, retention.Node{Name: strings.TrimSpace(a.Host + " " + a.Listen), Policy: policy})
		}

		return all, err
	}
}

// The flags of the settings that all nodes must share. Secrets that rotate node by node are not among them.
var (
	sharedValues = []string{
		"idempotency-ttl", "routing", "fallback", "broadcast-backlog", "publish-limit", "connect-limit",
		"user-connect-limit", "user-request-limit", "recipients-url", "webhook-url", "webhook-events", "vapid-key",
		"workspace-limit", "live-limit", "quiet-summary",
	}
	sharedPresence = []string{"kinds-file", "session-redis-url"}                       // a path or a password, which may differ
	sharedToMail   = []string{"email-rate", "email-from", "public-url", "flood-limit"} // among the nodes that send e-mail
)

// SharedSettings returns what the nodes compare, for one that shows policy.
func (c *Config) SharedSettings(policy retention.Policy) membership.Shared {
	values, shared := map[string]string{}, membership.Shared{}
	for _, flag := range c.Flags() {
		if !flag.Target.IsZero() {
			values[flag.Name] = fmt.Sprint(flag.Target.Interface())
		}
	}
	for _, flag := range c.Flags() {
		switch name := flag.Name; {
		case slices.Contains(sharedValues, name), slices.Contains(sharedToMail, name) && values["smtp-url"] != "":
			shared.Set(variableOf(name), values[name])
		case name == "flood-limit" && values["channels-file"] != "":
			shared.Set(variableOf(name), values[name])
		case slices.Contains(sharedPresence, name):
			shared.Set(variableOf(name), fmt.Sprint(values[name] != ""))
		}
	}

	shared.Set("HERALD_CHANNELS_FILE", custom.Fingerprint(findFeature[*channelSettings](c).declared))
	shared.Set("HERALD_LOG_LENGTH", fmt.Sprint(policy.Length))
	shared.Set("HERALD_LOG_RETENTION", policy.Duration.String())
	if policy.Duration == retention.AutoDuration { // under its own name, as the nodes of the last release compare it
		shared.Set("HERALD_LOG_RETENTION=auto", fmt.Sprint(policy.Auto))
	}

	return shared
}

func variableOf(flag string) string {
	return "HERALD_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}
