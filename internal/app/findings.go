package app

import (
	"fmt"
	"time"

	"herald/internal/channel/email"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

// Each feature knows what can be wrong with its own settings. doctor (in package commands) collects those findings
// through the methods in this file.

// storedFinder is a Feature whose nodes store findings for doctor in Redis.
type storedFinder interface {
	storedFindings(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration) []redisinfo.Finding
}

// DoctorTimeout is the timeout of one call to Redis by doctor. It is longer than the gateway's default, so that doctor
// can tell a slow Redis from one that is down.
func (c *Config) DoctorTimeout() time.Duration { return max(c.RedisTimeout, 2*time.Second) }

// Findings returns the features' findings about their settings.
func (c *Config) Findings() (found []redisinfo.Finding) {
	for _, f := range c.features {
		if f, ok := f.(interface{ findings() []redisinfo.Finding }); ok {
			found = append(found, f.findings()...)
		}
	}

	return found
}

// StoredFindings returns the findings that the nodes have stored in Redis, except for those about email.
func (c *Config) StoredFindings(rdb redisx.Commands) (found []redisinfo.Finding) {
	for _, f := range c.features {
		if f, ok := f.(storedFinder); ok {
			found = append(found, f.storedFindings(rdb, c.Keyspace(), c.DoctorTimeout())...)
		}
	}

	return found
}

// EmailFindings returns the findings about email that the nodes have stored in Redis. rdb is nil for the embedded
// Redis.
func (c *Config) EmailFindings(rdb redisx.Commands) (found []redisinfo.Finding) {
	const advice = "follow the advice for email above, or correct what the server names, and try it with --email ADDRESS"

	if rdb != nil {
		found = troubleFindings(rdb, c.Keyspace(), c.DoctorTimeout(), email.Via.Name, "e-mail delivery", advice)
	}

	return append(found, emailUseFindings(c, rdb)...)
}

// KeysFinding counts the API keys and JWT keys, and warns if there are none.
func (c *Config) KeysFinding() redisinfo.Finding {
	f := redisinfo.Finding{Name: "keys", Text: fmt.Sprintf("%d for backends (HERALD_API_KEYS), %d for JWTs (HERALD_JWT_KEYS), %d addresses of keys (HERALD_JWKS_URL, HERALD_OIDC_ISSUER)", c.apiKeys.Len(), c.jwtKeys.Len(), len(c.tokens.sources))}
	if c.RequireKeys() != nil {
		f.Level = redisinfo.Warn // only a warning, because doctor may run on a machine without the secrets
		f.Advice = "set HERALD_API_KEYS, HERALD_JWT_KEYS, HERALD_JWKS_URL or HERALD_OIDC_ISSUER: without keys the gateway does not start"
	}
	if err := c.requireLoginKey(); err != nil {
		f.Advice = err.Error()
	}

	return f
}

// Circumstances returns the gateway's settings that affect how package redisinfo judges a Redis server's configuration
// and health.
func (c *Config) Circumstances() redisinfo.Circumstances {
	return redisinfo.Circumstances{
		Budget:          c.RedisTimeout,
		WaitReplicas:    c.ReplicaCount(),
		ForeignSessions: c.sharesRedisWithSessions(),
		SettingsFile:    c.RedisSettingsFile(),
	}
}

// SchedulesMessages reports whether email, mobile push or a custom channel is set up, whose messages can wait for a time
// of day in the user's time zone.
func (c *Config) SchedulesMessages() bool {
	mail := findFeature[*emailSettings](c).SMTPURL != ""
	phones := findFeature[*mobileSettings](c).MobileAppsFile != ""

	return mail || phones || len(findFeature[*channelSettings](c).declared) > 0
}

// MailSetup holds a gateway's settings for sending email.
type MailSetup struct {
	Options  email.Options
	Template *email.Template   // nil for the default
	Links    redisinfo.Finding // says whether one-click unsubscribe can work
}

// MailSetup returns the settings for email, or nil if HERALD_SMTP_URL is not set.
func (c *Config) MailSetup() *MailSetup {
	s := findFeature[*emailSettings](c)
	if s.SMTPURL == "" {
		return nil
	}

	return &MailSetup{Options: s.mailer, Template: s.template, Links: s.linkFinding()}
}
