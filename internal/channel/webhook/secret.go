package webhook

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
)

// Secret signs events.
type Secret []byte

const secretPrefix = "whsec_"

// ParseSecrets reads secrets of the form whsec_<base64>, of 24 to 64 bytes. Its error does not
// repeat them.
func ParseSecrets(texts []string) (secrets []Secret, _ error) {
	for i, text := range texts {
		encoded, ok := strings.CutPrefix(strings.TrimSpace(text), secretPrefix)
		key, err := base64.StdEncoding.DecodeString(encoded)
		if !ok || err != nil || len(key) < 24 || len(key) > 64 {
			return nil, fmt.Errorf("secret %d is not whsec_<base64 of 24 to 64 bytes>: make one with echo whsec_$(openssl rand -base64 32)", i+1)
		}
		secrets = append(secrets, key)
	}
	if len(secrets) == 0 {
		return nil, errors.New("is needed to sign webhooks: make one with echo whsec_$(openssl rand -base64 32)")
	}
	return secrets, nil
}
