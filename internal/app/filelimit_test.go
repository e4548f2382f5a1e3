package app_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/app"
	"herald/internal/testing/mailtest"
)

func TestEveryFileOfASettingHasASizeLimit(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	large := filepath.Join(dir, "body.html")
	if err := os.WriteFile(large, make([]byte, 1<<20+1), 0o600); err != nil {
		t.Fatal(err)
	}

	const (
		redis = "REDIS_URL=rediss://127.0.0.1:1 "
		mail  = "HERALD_SMTP_URL=smtps://127.0.0.1:1 HERALD_EMAIL_FROM=a@example.com "
	)
	cert := mailtest.NewCertificate(t)
	files := strings.NewReplacer("$large", large, "$dir", dir, "$cert", cert.File, "$key", cert.KeyFile)

	for _, settings := range []string{
		redis + "HERALD_REDIS_CA=$large",
		redis + "HERALD_REDIS_CERT=$large HERALD_REDIS_KEY=$key",
		redis + "HERALD_REDIS_CERT=$cert HERALD_REDIS_KEY=$large",
		redis + "HERALD_SESSION_FORMAT=express HERALD_SESSION_SECRETS=a-long-secret HERALD_SESSION_REDIS_URL=rediss://127.0.0.1:2 HERALD_SESSION_REDIS_CA=$large",
		"HERALD_TLS_CERT=$large HERALD_TLS_KEY=$key",
		"HERALD_TLS_CERT=$cert HERALD_TLS_KEY=$large",
		"HERALD_JWT_KEYS=app=RS256:@$large",
		"HERALD_API_KEYS_FILE=$large",
		"HERALD_KINDS_FILE=$large",
		"HERALD_CHANNELS_FILE=$large",
		"HERALD_MOBILE_APPS_FILE=$large",
		mail + "HERALD_SMTP_CA_FILE=$large",
		mail + "HERALD_SMTP_URL=smtps://ana@127.0.0.1:1 HERALD_SMTP_TOKEN_FILE=$large",
		mail + "HERALD_EMAIL_TEMPLATES=$dir",
	} {
		_, err := app.Parse(nil, strings.Fields(files.Replace(settings)))
		if err == nil || !strings.Contains(err.Error(), "larger than 1 MiB") {
			t.Errorf("%s: %v", settings, err)
		}
	}
}
