package sdk

import (
	"cmp"
	"errors"
	"maps"
	"regexp"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// TokenOptions is the set of options for [UserToken]. The zero value uses the defaults.
type TokenOptions struct {
	// How long the token is valid. The default is one hour.
	TTL time.Duration

	// Extra claims, such as "aud". They can't replace "sub", "iat" or "exp".
	Claims map[string]any
}

var keyEntry = regexp.MustCompile(`(?s)^([\w.~+/@=-]+)=((?:HS|RS|PS|ES)(?:256|384|512)|EdDSA):(.*)$`)

// UserToken signs a JWT with which a browser connects to Herald as a user. It makes no request to
// the gateway.
//
// keys is the value of HERALD_JWT_KEYS, whose first HMAC key is used. You can also pass just an
// HS256 secret. The secret must have at least 32 bytes.
//
// It returns the signed token.
func UserToken(keys, userID string, o TokenOptions) (string, error) {
	id, alg, secret, err := signingKey(strings.TrimSpace(keys))
	switch {
	case err != nil:
		return "", err
	case len(secret) < 32:
		return "", errors.New("herald: the HMAC secret must have at least 32 bytes")
	case userID == "":
		return "", errors.New("herald: the user id must not be empty")
	case o.TTL < 0:
		return "", errors.New("herald: TTL must be positive")
	}
	claims, now := jwt.MapClaims{}, time.Now().Truncate(time.Second)
	maps.Copy(claims, o.Claims)
	claims["sub"], claims["iat"], claims["exp"] = userID, now.Unix(), now.Add(cmp.Or(o.TTL, time.Hour)).Add(time.Second-1).Unix()
	token := jwt.NewWithClaims(jwt.GetSigningMethod(alg), claims)
	if id != "" {
		token.Header["kid"] = id
	}
	return token.SignedString([]byte(secret))
}

func signingKey(keys string) (id, alg, secret string, _ error) {
	if !keyEntry.MatchString(keys) {
		return "", "HS256", keys, nil
	}
	for entry := range strings.FieldsFuncSeq(keys, func(r rune) bool { return r == ',' || r == '\n' }) {
		m := keyEntry.FindStringSubmatch(strings.TrimSpace(entry))
		if m == nil || !strings.HasPrefix(m[2], "HS") {
			continue
		}
		if strings.HasPrefix(m[3], "@") {
			return "", "", "", errors.New("herald: the HMAC key names a file: pass the secret itself")
		}
		return m[1], m[2], m[3], nil
	}
	return "", "", "", errors.New("herald: the keys have no HMAC key, such as k1=HS256:secret")
}
