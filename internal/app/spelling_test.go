package app

import (
	"strings"
	"testing"
	"time"
)

// echo, editors and Kubernetes Secrets end a value with a line break.
func TestALineBreakBehindAValueDoesNotCount(t *testing.T) {
	c, err := settingsOf(nil, "REDIS_URL= redis://127.0.0.1:1/3\n", "REDIS_PASSWORD= a secret \r\n", "HERALD_API_KEYS=a:0123456789abcdef\n",
		"HERALD_PING= 30s\n", "HERALD_STRICT=on\n", "HERALD_LOG_LENGTH=5 ", "HERALD_LOG_LEVEL=warn\r\n", "HERALD_KEY_PREFIX=shop:\n")
	if err != nil {
		t.Fatal(err)
	}
	if c.Ping != 30*time.Second || !c.Strict || c.LogLength != 5 || c.LogLevel != "warn" || c.KeyPrefix != "shop:" || c.redis.DB != 3 {
		t.Errorf("%+v", c)
	}
	if c.RedisPassword != " a secret " {
		t.Errorf("the password is %q: space is a part of a secret", c.RedisPassword)
	}
}

func TestAMissingDirectoryOfTemplatesIsNamed(t *testing.T) {
	s := emailSettings{EmailTemplates: t.TempDir() + "/missing"}
	if _, err := s.readTemplate(nil); err == nil || !strings.Contains(err.Error(), "does not exist") {
		t.Error(err)
	}
}

func TestACommonMistakeIsNamed(t *testing.T) {
	for args, want := range map[string]string{
		"--allowed-origins=https://a.example https://b.example": "separate origins by commas",
		"--allowed-origins=https://a.example;https://b.example": "separate origins by commas",
		`--ping="25s"`: "HERALD_PING (--ping): begins with a quote", `--redis-url="redis://127.0.0.1"`: "REDIS_URL: begins with a quote",
		"--email-logo=x": "did you mean --email-logo-url?",
		"version":        "did you mean --version?",
	} {
		if _, err := settingsOf([]string{args}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", args, err, want)
		}
	}
}
