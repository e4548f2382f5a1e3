package app

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"herald/internal/app/config"
	"herald/internal/channel/email/bounces"
	"herald/internal/operate/retention"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

const emailEventsSetting = "HERALD_EMAIL_EVENTS_SECRET"

// emailEventSettings are the settings of the routes for bounces and complaints.
type emailEventSettings struct {
	EmailEventsSecret config.Entries `secret:"" reload:"" placeholder:"SECRETS" help:"Lists the passwords with which your email provider reports bounces to \"/email/events/<provider>\", separated by commas. Each must have at least 16 bytes. Those routes are turned off until you set a password."`

	secrets secretHashes
}

// secretHashes are compared instead of the secrets themselves, so that timing reveals nothing about the secrets.
type secretHashes [][sha256.Size]byte

func hashSecrets(secrets []string) (secretHashes, error) {
	var hashes secretHashes
	for _, secret := range secrets {
		if len(secret) < 16 {
			return nil, errors.New("a secret must have at least 16 bytes; make one with openssl rand -hex 24")
		}

		hashes = append(hashes, sha256.Sum256([]byte(secret)))
	}

	return hashes, nil
}

// Checks implements Checker.
func (s *emailEventSettings) Checks(*Config) []config.Check {
	return []config.Check{config.That(emailEventsSetting, func() (err error) {
		s.secrets, err = hashSecrets(s.EmailEventsSecret)
		return err
	})}
}

// Module implements Feature. The routes also work on a node that sends no email.
func (s *emailEventSettings) Module(g *Gateway) (module.Module, error) {
	if len(s.secrets) == 0 {
		return api.EmailEvents(g.applyEmailEvents, nil, g.log), nil
	}

	var current atomic.Pointer[secretHashes]
	current.Store(&s.secrets)
	valid := func(password string) bool { return slices.Contains(*current.Load(), sha256.Sum256([]byte(password))) }

	m := api.EmailEvents(g.applyEmailEvents, valid, g.log)
	m.Reloads = []module.Reload{{Setting: emailEventsSetting, Parse: func(lines []string, _ module.ReadFile) (func(), error) {
		hashes, err := hashSecrets(lines)
		return func() { current.Store(&hashes) }, err
	}}}

	return m, nil
}

// storedFindings tells `gateway doctor` when the last bounce or complaint arrived. Having none is not a warning,
// because a small app may have no bounce for months.
func (s *emailEventSettings) storedFindings(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration) []redisinfo.Finding {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	last, err := bounces.LastEvent(ctx, rdb, keys)
	if err != nil || (last.IsZero() && len(s.secrets) == 0) {
		return nil
	}

	finding := redisinfo.Finding{Name: "bounces", Text: "the last event came at " + last.UTC().Format(time.DateTime) + " UTC"}
	switch {
	case last.IsZero():
		finding.Level = redisinfo.Unknown
		finding.Text = "no event has come in the last " + retention.SpellDays(bounces.LastEventTTL)
		finding.Advice = "test the webhook as docs/bounces.md describes"
	case len(s.secrets) == 0:
		finding.Level = redisinfo.Unknown
		finding.Text += ", but the providers' routes are off"
		finding.Advice = "set " + emailEventsSetting + ", unless your backend reports bounces to POST /email/events"
	}

	return []redisinfo.Finding{finding}
}
