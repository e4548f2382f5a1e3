package foreign

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"herald/sessions"
)

// sessionID returns the session's id in a cookie value, percent-encoded or not. Errors:
// sessions.ErrMalformed, sessions.ErrSignature.
func (s *Store) sessionID(cookie string) (id string, err error) {
	id = cookie
	if s.format == Express {
		if id, err = s.unsign(cookie); err != nil {
			return "", err
		}
	}
	if !s.validID(id) {
		return "", sessions.ErrMalformed
	}
	return id, nil
}

// unsign verifies the cookie as express-session does, and returns the part before the
// signature. It tries every secret, so that timing does not reveal which one signed.
func (s *Store) unsign(cookie string) (id string, err error) {
	if decoded, err := url.PathUnescape(cookie); err == nil {
		cookie = decoded
	}

	dot := strings.LastIndexByte(cookie, '.')
	if dot < 0 {
		return "", sessions.ErrMalformed
	}

	// In a cookie without the prefix, "s:" can be the beginning of the id.
	signed, signature := cookie[:dot], []byte(cookie[dot+1:])
	candidates := slices.Compact([]string{strings.TrimPrefix(signed, "s:"), signed})

	err = sessions.ErrSignature
	for _, candidate := range candidates {
		for _, secret := range *s.secrets.Load() {
			if hmac.Equal(signature, sign(candidate, []byte(secret))) {
				id, err = candidate, nil
			}
		}
	}

	return id, err
}

func sign(id string, key []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(id))
	return base64.RawStdEncoding.AppendEncode(nil, mac.Sum(nil))
}

func (s *Store) validID(id string) bool {
	if s.format == Express {
		return id != "" && utf8.ValidString(id) && !strings.ContainsFunc(id, unicode.IsControl)
	}

	if len(id) < MinIDBytes || len(id) > MaxIDBytes {
		return false
	}
	for i := 0; i < len(id); i++ {
		c := id[i]
		if (c < '0' || c > '9') && (c < 'A' || c > 'Z') && (c < 'a' || c > 'z') && c != '_' && c != '-' {
			return false
		}
	}
	return true
}
