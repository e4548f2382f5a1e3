package app

import (
	"net/netip"
	"slices"
	"strings"

	"herald/internal/channel/email"
	"herald/internal/channel/mobile"
	"herald/internal/net/listen"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// warnOfConflicts warns of settings that are valid each, and do not work together. They do not stop the
// start, because earlier releases accepted them.
func (c *Config) warnOfConflicts() {
	// has reports whether a setting is given, in any form.
	has := func(name string) bool {
		flag := strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(name, "HERALD_")), "_", "-")
		return c.Variable(name) != "" || c.Variable(name+"_FILE") != "" || c.Flagged(flag) || c.Flagged(flag+"-file")
	}
	// Each setting has an effect only with one of those that it needs. Settings with a default are not listed:
	// templates set them whether or not the feature is used.
	smtp := []string{"HERALD_SMTP_URL"}
	tokens := []string{"HERALD_JWT_KEYS", "HERALD_JWKS_URL", "HERALD_OIDC_ISSUER"}
	for _, d := range []struct {
		setting string
		needs   []string
	}{
		{"REDIS_USERNAME", []string{"REDIS_URL"}},
		{"HERALD_RECIPIENTS_TOKEN", []string{"HERALD_RECIPIENTS_URL"}},
		{"HERALD_SMTP_CA_FILE", smtp}, {"HERALD_SMTP_TOKEN_FILE", smtp}, {"HERALD_SMTP_HELO", smtp}, {"HERALD_EMAIL_TEMPLATES", smtp},
		{"HERALD_JWT_ISSUER", tokens}, {"HERALD_JWT_AUDIENCE", tokens}, {"HERALD_JWT_REQUIRE", tokens},
	} {
		if has(d.setting) && !slices.ContainsFunc(d.needs, has) {
			c.Warn(d.setting + " has no effect without " + strings.Join(d.needs, " or "))
		}
	}
	onlyUnix := !slices.ContainsFunc(c.places, func(p listen.Place) bool { return p.Network != "unix" })
	webhooks, mail := findFeature[*webhookSettings](c), findFeature[*emailSettings](c)
	for _, k := range []struct {
		found bool
		text  string
	}{
		{webhooks.WebhookURL == "" && strings.TrimSpace(webhooks.WebhookEvents) != "notification.unacked",
			"HERALD_WEBHOOK_EVENTS has no effect without HERALD_WEBHOOK_URL"},
		{c.RedisSentinelUsername+c.RedisSentinelPassword != "" && !slices.ContainsFunc(c.topologies(), func(t redisx.Topology) bool { return t.Shape == redisx.Sentinel }),
			"REDIS_SENTINEL_USERNAME and REDIS_SENTINEL_PASSWORD have no effect unless REDIS_URL begins with redis+sentinel://"},
		{remoteURL(mail.SMTPURL) && mail.PublicURL != "" && !remoteURL(mail.PublicURL),
			"HERALD_PUBLIC_URL is local and the mail server is not, so unsubscribe links work only on this machine"},
		{remoteURL(mail.PublicURL) && mail.EmailAppURL != "" && !remoteURL(mail.EmailAppURL),
			"HERALD_EMAIL_APP_URL is local and HERALD_PUBLIC_URL is not, so links in emails work only on this machine"},
		{len(c.voters) == 2,
			"HERALD_LOCK_REDIS_URLS has two servers, so locks fail if either is down: use three or five"},
		{c.SessionTTL != nil && c.sessions.format == "" && c.sessions.ttl > c.sessions.maxAge,
			"HERALD_SESSION_TTL is longer than HERALD_SESSION_MAX_AGE, which ends every session first"},
		{c.TLSCert != "" && onlyUnix,
			"HERALD_TLS_CERT has no effect, because HERALD_LISTEN has only Unix sockets"},
		{c.ProxyProtocol && onlyUnix && !c.proxies.Contains(netip.Addr{}),
			"HERALD_PROXY_PROTOCOL has no effect, because HERALD_LISTEN has only Unix sockets and HERALD_TRUSTED_PROXIES lacks unix"},
	} {
		if k.found {
			c.Warn(k.text)
		}
	}
	c.warnOfRules()

	if !c.inheritsRetention() {
		for _, warning := range c.retentionConflicts(c.assumedRetention().Duration) {
			c.Warn(warning)
		}
	}
}

// Why fallbacks cannot go via a channel.
const (
	noSMTP = "HERALD_SMTP_URL is not set"
	noApps = "HERALD_MOBILE_APPS_FILE is not set"
)

// warnOfRules warns of the rules of HERALD_FALLBACK whose messages are never sent.
func (c *Config) warnOfRules() {
	for _, problem := range c.shadowedRules() {
		c.Warn("in HERALD_FALLBACK, " + problem + ": " + shadowedAdvice)
	}

	for _, missing := range []struct{ channel, why string }{
		{notify.ViaWebhook, findFeature[*webhookSettings](c).noFallbacks()},
		{email.Via.Name, unless(findFeature[*emailSettings](c).SMTPURL != "", noSMTP)},
		{mobile.Via.Name, unless(findFeature[*mobileSettings](c).MobileAppsFile != "", noApps)},
	} {
		if missing.why != "" && slices.ContainsFunc(c.fallback, func(r notify.FallbackRule) bool { return r.Names(missing.channel) }) {
			c.Warn("HERALD_FALLBACK names " + missing.channel + ", but " + missing.why)
		}
	}
}

// findFeature returns the feature of a type, which Config.list must have.
func findFeature[F Feature](c *Config) F {
	return c.features[slices.IndexFunc(c.features, func(f Feature) bool { _, ok := f.(F); return ok })].(F)
}
