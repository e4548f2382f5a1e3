package pubsub

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"testing"

	"herald/internal/redis/redisx"
)

// answerError is an error that a server has sent.
type answerError string

func (r answerError) Error() string { return string(r) }
func (answerError) RedisError()     {}

// TestWhyRedisCannotBeReached: /health/ready names the setting to change.
func TestWhyRedisCannotBeReached(t *testing.T) {
	certificate := &tls.CertificateVerificationError{Err: errors.New("it is for another name")}
	for want, err := range map[string]error{
		"REDIS_SENTINEL_PASSWORD is not set": fmt.Errorf("%w: %w", redisx.ErrNoPrimary, answerError("NOAUTH Authentication required.")),
		"reject REDIS_SENTINEL_USERNAME":     fmt.Errorf("%w: %w", redisx.ErrNoPrimary, answerError("WRONGPASS invalid username-password pair")),
		"usually with port 26379":            fmt.Errorf("%w: %w", redisx.ErrNoPrimary, answerError("ERR unknown command 'sentinel'")),
		"under which they watch it":          redisx.ErrNoPrimary,
		"HERALD_REDIS_CA":                    fmt.Errorf("%w: %w", redisx.ErrRefused, certificate),
		"REDIS_URL has none":                 answerError("NOAUTH Authentication required."),
	} {
		if got := diagnose(err, false).Cause; !strings.Contains(got, want) {
			t.Errorf("%v: %q, want %q in it", err, got, want)
		}
	}
}
