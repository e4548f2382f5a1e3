package app

import (
	"context"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	"herald/internal/app/config"
	"herald/internal/channel/push"
	"herald/internal/net/fetch"
	"herald/internal/redis/redisinfo"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/sessions"
)

// pushSettings are those of package push.
type pushSettings struct {
	VAPIDKey     string `name:"vapid-key" secret:"" placeholder:"KEY" help:"Sets the private key that signs Web Push notifications, encoded as base64url. By default, the gateway generates a key and stores it in Redis."`
	VAPIDSubject string `name:"vapid-subject" basic:"" placeholder:"URI" help:"Tells the browsers' push services how to contact you, as a \"mailto:\" or \"https://\" address."`
	PushHosts    string `placeholder:"HOSTS" help:"Lists the push services that the gateway may send to, separated by commas, such as \"push.example.com\" or \"*.example.com\". By default, it allows the services of Chrome, Edge, Firefox and Safari."`

	options push.Options
}

// Checks implements Checker.
func (s *pushSettings) Checks(c *Config) []config.Check {
	s.VAPIDKey, s.options.Subject = strings.TrimSpace(s.VAPIDKey), s.VAPIDSubject
	for _, f := range s.findings() {
		c.Warn(f.Text + "; " + f.Advice)
	}
	return []config.Check{
		config.IfSet("HERALD_VAPID_KEY", s.VAPIDKey, func(v string) (err error) { s.options.Key, err = push.ParseKey(v); return }),
		config.IfSet("HERALD_VAPID_SUBJECT", s.VAPIDSubject, push.CheckSubject),
		config.IfSet("HERALD_PUSH_HOSTS", s.PushHosts, func(v string) (err error) { s.options.Hosts, err = push.ParseHosts(v); return }),
	}
}

// findings has one for the doctor if push services are likely to reject the subject.
func (s *pushSettings) findings() []redisinfo.Finding {
	if warning := push.SubjectWarning(s.VAPIDSubject); s.VAPIDSubject != "" && warning != "" {
		return []redisinfo.Finding{{
			Name: "Web Push", Level: redisinfo.Warn, Text: "HERALD_VAPID_SUBJECT " + warning,
			Advice: "set it to mailto: and an address at your domain, or to the https:// address of your site",
		}}
	}
	return nil
}

// Module implements Feature.
func (s *pushSettings) Module(g *Gateway) (module.Module, error) {
	o := s.options
	o.Budget, o.Keys, o.Log, o.History = g.budget, g.keys, g.log, g.history
	if g.cfg.embedded && s.VAPIDKey == "" { // nothing outlasts the process, so a warning to back the key up would mislead
		var err error
		if o.Key, err = passingKey(); err != nil {
			return module.Module{}, err
		}
	}
	if g.sessions.foreign != nil {
		o.Foreign, o.ForeignClock = g.findForeign, g.sessions.clock
	}
	o.Locale = func(ctx context.Context, userID string) (string, error) {
		contact, err := g.broker.Preferences().Contact(ctx, userID)
		return contact.Locale, err
	}
	g.push = push.New(g.commands, fetch.GuardedDialer(o.Hosts.Loopback()).DialContext, o)
	m := api.Push(g.push, g.sessions.store, g.logins, g.broker)
	m.Delivery = push.NewChannel(g.push.Send, g.tracer)
	return m, nil
}

// passingKey returns a VAPID key that is stored nowhere.
func passingKey() (push.Key, error) {
	k, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return push.Key{}, err
	}
	return push.ParseKey(base64.RawURLEncoding.EncodeToString(k.Bytes()))
}

// findForeign is push.Options.Foreign.
func (g *Gateway) findForeign(ctx context.Context, id string) (userID string, expires time.Time, found bool, _ error) {
	s, err := g.sessions.foreign.Find(ctx, id)
	if errors.Is(err, sessions.ErrNotFound) {
		return "", time.Time{}, errors.Is(err, sessions.ErrNoUser), nil
	}
	if errors.Is(err, sessions.ErrUnreadable) {
		err = fmt.Errorf("%w: %w", push.ErrUnreadableSession, err)
	}
	return s.UserID, s.ExpiresAt, true, err
}
