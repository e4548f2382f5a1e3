package app

import "herald/internal/app/config"

// Sections groups the settings for "gateway help" and for docs/reference/settings.md. The core comes first.
var Sections = []config.Section{
	{Heading: "Addresses and Redis", Prefixes: []string{
		"HERALD_DATA", "REDIS_", "HERALD_REDIS_", "HERALD_LISTEN", "HERALD_TLS_", "HERALD_ADMIN_", "HERALD_STRICT",
		"HERALD_KEY_PREFIX", "HERALD_ROUTING", "HERALD_WAIT_", "HERALD_LOCK_", "HERALD_JANITOR",
	}},
	{Heading: "Credentials", Prefixes: []string{
		"HERALD_API_", "HERALD_JWT_", "HERALD_JWKS_", "HERALD_OIDC_", "HERALD_ALLOWED_", "HERALD_REQUIRE_", "HERALD_TRUSTED_", "HERALD_PROXY_",
		"HERALD_IGNORED_",
	}},
	{Heading: "Sessions", Prefixes: []string{"HERALD_SESSION_", "HERALD_AUTH_"}},
	{Heading: "Limits", Prefixes: []string{
		"HERALD_LIVE_", "HERALD_PUBLISH_", "HERALD_WORKSPACE_", "HERALD_CONNECT_", "HERALD_USER_", "HERALD_TOO_MANY", "HERALD_MAX_",
		"HERALD_LOG_LENGTH", "HERALD_LOG_RETENTION", "HERALD_IDEMPOTENCY_", "HERALD_BROADCAST_",
	}},
	{Heading: "Process", Prefixes: []string{
		"HERALD_PING", "HERALD_DRAIN", "HERALD_REBALANCE", "HERALD_EVENT_", "HERALD_DEMO", "HERALD_LOG_", "HERALD_UNKNOWN",
	}},
	{Heading: "Preferences", Optional: true, Prefixes: []string{"HERALD_RECIPIENTS_", "HERALD_KINDS_"}},
	{Heading: "Fallbacks and webhooks", Optional: true, Prefixes: []string{
		"HERALD_FALLBACK", "HERALD_FLOOD_", "HERALD_QUIET_", "HERALD_SENDING", "HERALD_CHANNELS_", "HERALD_WEBHOOK_",
	}},
	{Heading: "Web Push", Optional: true, Prefixes: []string{"HERALD_VAPID_", "HERALD_PUSH_"}},
	{Heading: "Mobile push", Optional: true, Prefixes: []string{"HERALD_MOBILE_"}},
	{Heading: "Email", Optional: true, Prefixes: []string{"HERALD_SMTP_", "HERALD_EMAIL_", "HERALD_PUBLIC_URL"}},
}
