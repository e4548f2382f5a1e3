package app_test

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/app"
)

func TestSettingsThatConflictCauseAWarning(t *testing.T) {
	t.Parallel()
	const redis = "REDIS_URL=redis://127.0.0.1:1 "
	const mail = "HERALD_SMTP_URL=smtp://mail.example.com HERALD_EMAIL_FROM=a@example.com "
	for settings, want := range map[string]string{
		"":                             "",
		redis:                          "",
		"REDIS_USERNAME=ana":           "REDIS_USERNAME has no effect",
		redis + "REDIS_USERNAME=ana":   "",
		"HERALD_RECIPIENTS_TOKEN=abcd": "without HERALD_RECIPIENTS_URL",
		"HERALD_JWT_AUDIENCE=app":      "without HERALD_JWT_KEYS",
		"HERALD_JWT_AUDIENCE=app HERALD_JWKS_URL=https://127.0.0.1/keys":                          "",
		"HERALD_WEBHOOK_EVENTS=user.online":                                                       "without HERALD_WEBHOOK_URL",
		redis + "REDIS_SENTINEL_PASSWORD=abcd":                                                    "redis+sentinel://",
		redis + "HERALD_LOCK_REDIS_URLS=redis://127.0.0.1:2,redis://127.0.0.1:3":                  "two servers",
		"HERALD_SMTP_HELO=example.com":                                                            "without HERALD_SMTP_URL",
		"HERALD_FALLBACK=a=1m:read:email":                                                         "names email, but HERALD_SMTP_URL",
		"HERALD_FALLBACK=a=1m:read:mobile":                                                        "names mobile, but HERALD_MOBILE_APPS_FILE",
		"HERALD_FALLBACK=a=1m:read:webhook":                                                       "names webhook, but HERALD_WEBHOOK_URL",
		"HERALD_FALLBACK=a=1m:read:webpush":                                                       "",
		mail:                                                                                      "emails leave out relative links",
		mail + "HERALD_PUBLIC_URL=https://n.example.com/":                                         "lead to the gateway's host, n.example.com",
		mail + "HERALD_PUBLIC_URL=https://example.com/herald":                                     "",
		mail + "HERALD_PUBLIC_URL=http://localhost/herald":                                        "unsubscribe links work only on this machine",
		mail + "HERALD_PUBLIC_URL=https://example.com HERALD_EMAIL_APP_URL=https://example.com":   "",
		mail + "HERALD_PUBLIC_URL=https://example.com HERALD_EMAIL_APP_URL=http://127.0.0.1:8000": "HERALD_EMAIL_APP_URL is local",
		"HERALD_SESSION_TTL=2000h":                                                                "HERALD_SESSION_MAX_AGE",
		"HERALD_SESSION_MAX_AGE=1h":                                                               "",
		"HERALD_IDEMPOTENCY_TTL=700h HERALD_LOG_RETENTION=7d":                                     "HERALD_LOG_RETENTION",
		"HERALD_LISTEN=unix:/run/h HERALD_PROXY_PROTOCOL=on HERALD_TRUSTED_PROXIES=127.0.0.1":     "lacks unix",
		"HERALD_LISTEN=unix:/run/h HERALD_PROXY_PROTOCOL=on HERALD_TRUSTED_PROXIES=unix":          "",
	} {
		cfg, err := app.Parse(nil, strings.Fields(settings))
		if err != nil {
			t.Errorf("%s: %v", settings, err)
		} else if got := strings.Join(cfg.Warnings, "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", settings, got, want)
		}
	}
}

func TestARuleThatCanNeverMatchIsReportedWithTheSlash(t *testing.T) {
	cfg := mailConfig(t, []string{"HERALD_FALLBACK=mention=30s:acked:webpush,mention=10m:read:webpush"})

	if warnings := strings.Join(cfg.Warnings, "\n"); !strings.Contains(warnings, `"mention" can never match`) || !strings.Contains(warnings, "slash") {
		t.Error(warnings)
	}
	if findings := fmt.Sprint(cfg.Findings()); !strings.Contains(findings, "can never match") || !strings.Contains(findings, "slash") {
		t.Error(findings)
	}

	joined := mailConfig(t, mailSettings("smtp://127.0.0.1:1", "HERALD_FALLBACK=mention=30s:acked:webpush/10m:read:email"))
	if all := fmt.Sprint(joined.Warnings, joined.Findings()); strings.Contains(all, "can never match") {
		t.Error(all)
	}
}
