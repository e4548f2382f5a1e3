package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"herald/internal/app"
	"herald/internal/app/commands"
	"herald/internal/app/config"
	"herald/internal/base/duration"
	"herald/internal/notify"
	"herald/internal/redis/redisinfo"
)

// tokenCommand is `gateway token`.
type tokenCommand struct {
	User config.Verbatim `arg:"" help:"The ID of the user that the token is for."`
	TTL  time.Duration   `name:"ttl" env:"-" default:"1h" help:"Make the token valid for this long, from 1s to 366d."`
}

// Help implements kong.HelpProvider.
func (tokenCommand) Help() string {
	return `Use the token to connect as that user, for example in a test. It is signed with the first HMAC key in HERALD_JWT_KEYS, and has the claims that your other HERALD_JWT_* settings require. The gateway does not have to be running.

The token has no scopes, so it cannot send notifications. A backend needs an API key, or a token whose "sub" is listed in HERALD_JWT_BACKENDS.

  TOKEN=$(gateway token ana)`
}

// run prints the token and returns the exit code: 2 for a bad argument or setting.
func (c tokenCommand) run(cfg *app.Config) int {
	now := time.Now()
	token, err := c.issue(cfg, now)
	if err != nil {
		return complain(err, 2)
	}
	if _, err := fmt.Println(token); err != nil {
		return complain(err, 1)
	}
	if warning := notify.NameWarning("the user id", c.User.Text); warning != "" {
		note("gateway: warning: %s", warning)
	}
	if onTerminal(os.Stdout) {
		note(`Valid for %s until %s. Send it as "Authorization: Bearer <token>". `+
			`It works on users' routes; only the subjects in HERALD_JWT_BACKENDS can have a backend's scopes.`, c.User.Text, now.Add(c.TTL).Format(time.DateTime))
	}
	return 0
}

// issue returns a token that a gateway with the same settings accepts.
func (c tokenCommand) issue(cfg *app.Config, now time.Time) (string, error) {
	if err := checkName("the user id", c.User.Text); err != nil {
		return "", err
	}
	if c.TTL < time.Second || c.TTL > 366*duration.Day {
		return "", errors.New("--ttl: must be from 1s to 366d")
	}
	if err := cfg.Check(); err != nil {
		return "", err
	}
	key, err := firstHMACKey(cfg.JWTKeys)
	if err != nil {
		return "", fmt.Errorf("%s: %w", cfg.NameOf("HERALD_JWT_KEYS"), err)
	}
	claims := requiredClaims(cfg)
	claims[cmp.Or(cfg.JWTUserClaim, "sub")] = c.User.Text // the gateway tries a path as a plain name first
	claims["iat"], claims["exp"] = now.Unix(), now.Add(c.TTL+time.Second-1).Unix()
	unsigned := jwt.NewWithClaims(jwt.GetSigningMethod(key.alg), jwt.MapClaims(claims))
	unsigned.Header["kid"] = key.id
	token, err := unsigned.SignedString(key.secret)
	if err != nil {
		return "", err
	}
	for _, f := range commands.DiagnoseToken(cfg, token).Findings {
		if f.Level == redisinfo.Fail {
			return "", fmt.Errorf("the HERALD_JWT_* settings would reject this user's token: %s: %s", f.Name, f.Text)
		}
		if f.Level == redisinfo.Warn && f.Name == "scopes" {
			note("gateway: warning: %s: %s", f.Name, f.Text)
		}
	}
	return token, nil
}

// requiredClaims returns the claims that checked settings demand of every token. A claim with several
// required values is an array.
func requiredClaims(cfg *app.Config) map[string]any {
	values := map[string][]string{}
	for entry := range strings.SplitSeq(cfg.JWTRequire, ",") {
		if name, value, ok := strings.Cut(strings.TrimSpace(entry), "="); ok {
			values[name] = append(values[name], value)
		}
	}
	for name, accepted := range map[string]string{"iss": cfg.JWTIssuer, "aud": cfg.JWTAudience} {
		list := strings.Split(accepted, ",")
		present := slices.ContainsFunc(list, func(v string) bool { return slices.Contains(values[name], strings.TrimSpace(v)) })
		anyAudience := name == "aud" && strings.TrimSpace(accepted) == "*"
		if accepted != "" && !present && !anyAudience {
			values[name] = append(values[name], strings.TrimSpace(list[0]))
		}
	}
	claims := map[string]any{}
	for name, list := range values {
		if claims[name] = list; len(list) == 1 {
			claims[name] = list[0]
		}
	}
	return claims
}

type hmacKey struct {
	id, alg string
	secret  []byte
}

var hmacEntry = regexp.MustCompile(`(?s)^([^:]+)=(HS\d+):(.+)$`)

// firstHMACKey reads checked entries of HERALD_JWT_KEYS as auth.ParseJWTKeys does, which keeps its
// secrets to itself.
func firstHMACKey(entries []string) (hmacKey, error) {
	for _, entry := range entries {
		m := hmacEntry.FindStringSubmatch(strings.TrimSpace(entry))
		if m == nil {
			continue
		}
		secret := m[3]
		if name, inFile := strings.CutPrefix(secret, "@"); inFile {
			content, err := config.ReadAgain(name)
			if err != nil {
				return hmacKey{}, err
			}
			secret = strings.TrimSuffix(strings.TrimSuffix(string(content), "\n"), "\r")
		}
		return hmacKey{id: m[1], alg: m[2], secret: []byte(secret)}, nil
	}
	return hmacKey{}, errors.New("there is no HMAC key to sign with; give this command and the gateway the same one, such as k1=HS256:<32 or more random characters>")
}
