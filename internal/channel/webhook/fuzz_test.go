package webhook

import (
	"strings"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"herald/internal/net/signature"
)

// FuzzParseSecrets: with each accepted secret the receiver's library computes the same signature.
func FuzzParseSecrets(f *testing.F) {
	f.Add("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")
	f.Add(" whsec_" + strings.Repeat("A", 83) + "=\n")
	f.Fuzz(func(t *testing.T, text string) {
		secrets, err := ParseSecrets([]string{text})
		if err != nil {
			return
		}
		library, err := standardwebhooks.NewWebhook(strings.TrimSpace(text))
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		want, err := library.Sign("msg", time.Unix(1764000000, 0), []byte("{}"))
		if got := signature.Header(secrets, "msg", time.Unix(1764000000, 0), []byte("{}")).Get("webhook-signature"); err != nil || got != want {
			t.Errorf("%q signs with %s, want %s, %v", text, got, want, err)
		}
	})
}
