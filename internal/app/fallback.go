package app

import (
	"context"
	"fmt"
	"slices"

	"herald/internal/app/config"
	"herald/internal/base/capacity"
	"herald/internal/channel/email"
	"herald/internal/delivery"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/fallback"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisinfo"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/limiter"
)

type fallbackSettings struct {
	Fallback     string `placeholder:"RULES" help:"Sets default fallbacks, the rules for when Herald contacts a user outside your app, so that you do not have to repeat them in every request. Write each rule as \"kind=after:unless:via\", and separate rules with commas. For example, \"order.*=60s:acked:webpush\" sends a push notification about an order unless a device acknowledges the notification within 60 seconds. To collect notifications in a digest, append its length, such as \":1h\". Append \":about\" after that for one digest per resource. To give a rule up to four steps, separate them with slashes, as in \"mention=30s:acked:webpush/10m:read:email\". The first rule that matches a kind applies."`
	FloodLimit   string `default:"off" help:"Protects users from a flood of email. It limits how many emails one user gets for each kind in each workspace in a sliding window, such as \"20/1h\". Further notifications are collected in a digest. Each custom channel has the same limit, and its own count. The number can be at most 1000, and the window at most 24h. Set it to \"off\" for no limit."`
	QuietSummary bool   `default:"off" placeholder:"on|off" help:"Sends the push notifications that a user's quiet hours held back as one digest, instead of one after another. Leave it off if your app needs each push notification's own data."`

	flood    limiter.Limit
	fallback []notify.FallbackRule
}

// Checks implements Checker.
func (s *fallbackSettings) Checks(*Config) []config.Check {
	return []config.Check{
		config.IfSet("HERALD_FALLBACK", s.Fallback, func(v string) (err error) { s.fallback, err = notify.ParseFallbackRules(v); return }),
		config.That("HERALD_FLOOD_LIMIT", s.parseFloodLimit),
	}
}

// shadowedRules describes each rule that can never match.
func (s *fallbackSettings) shadowedRules() (problems []string) {
	for i, rule := range s.fallback {
		first := slices.IndexFunc(s.fallback[:i], func(earlier notify.FallbackRule) bool { return earlier.Shadows(rule) })
		if first >= 0 {
			problems = append(problems, fmt.Sprintf("the rule for %q can never match, because the rule for %q comes first", rule.Kind, s.fallback[first].Kind))
		}
	}

	return problems
}

const shadowedAdvice = "put the narrower rule first, or join the rules of one kind with a slash to use both, as in mention=30s:acked:webpush/10m:read:email"

func (s *fallbackSettings) findings() (found []redisinfo.Finding) {
	for _, problem := range s.shadowedRules() {
		found = append(found, redisinfo.Finding{Name: "fallback rules", Level: redisinfo.Warn, Text: "in HERALD_FALLBACK, " + problem, Advice: shadowedAdvice})
	}

	return found
}

func (s *fallbackSettings) parseFloodLimit() (err error) {
	s.flood, err = limiter.ParseLimit(s.FloodLimit)
	if err != nil || s.flood.N > sendcontrol.MaxFloodLimit {
		return fmt.Errorf("limit %q: must be 1 to %d emails in 1s to 24h, such as 20/1h, or off", s.FloodLimit, sendcontrol.MaxFloodLimit)
	}

	return nil
}

// Module sends fallbacks on the channels of the modules before it.
func (s *fallbackSettings) Module(g *Gateway) (module.Module, error) {
	d := fallback.Deps{Broker: g.broker, InAudience: g.broadcasts.Reaches, EndSuppression: g.bounces.EndSuppression}
	d.HasFewRecipients = g.broadcasts.HasFewRecipients
	d.Channels = g.channels()
	d.WriteThrough = func(ctx context.Context, userID string, record func()) error {
		return g.explainer.Journal.WriteThrough(ctx, userID, record)
	}
	if g.directory != nil {
		d.Preferences = g.directory.ForMessage
	}
	g.fallback = fallback.New(g.shared, d, fallback.Options{
		Keys: g.keys, Log: g.log, History: g.history, Troubled: g.troubleChanged, Paused: g.cfg.sendingPaused(),
		Held: g.sending.MustHold, Discarded: g.sending.Discarded, FloodLimit: s.flood, QuietSummary: s.QuietSummary,
		Kept: g.keptHistory, LogLength: g.logLength, Stops: g.sending,
		Queue: delayed.Options{Budget: g.budget, Log: g.log, Turn: g.members.Turn, Added: g.members.Signal},
	})

	m := api.Fallback(g.fallback)
	m.Routes = append(m.Routes, api.Resend(g.fallback))

	for _, pool := range g.fallback.Pools() {
		m.Pools = append(m.Pools, describeChannel(g.cfg, pool.(capacity.Pool)))
	}

	return m, nil
}

// describeChannel adds the words and the settings to a channel's pool.
func describeChannel(c *Config, pool capacity.Pool) capacity.Pool {
	if pool.Name != email.Via.Name {
		pool.Problem = "Messages via " + pool.Name + " are queued"
		pool.Work = "messages"

		if via.IsCustom(pool.Name) {
			pool.RateSetting = "the channel's rate in HERALD_CHANNELS_FILE"
		}

		return pool
	}

	s := findFeature[*emailSettings](c)
	pool.Problem = "Emails are queued"
	pool.Work = "emails"
	pool.Setting = capacity.Setting{Name: "HERALD_SMTP_CONNECTIONS", Value: s.SMTPConnections, Max: maxSMTPConnections}
	pool.Condition = "if your mail server allows it"
	pool.RateSetting = "HERALD_EMAIL_RATE=" + s.EmailRate

	return pool
}

// channels returns those of the modules that have been built so far.
func (g *Gateway) channels() (list []delivery.Channel) {
	for _, m := range g.modules {
		if m.Delivery != nil {
			list = append(list, m.Delivery)
		}
	}
	return list
}
