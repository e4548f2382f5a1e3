package app

import (
	"context"
	"slices"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/channel/email"
	"herald/internal/notify"
	"herald/internal/publishing"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

// Setting up a mail server does not send anything by itself: a notification's fallback must list email as a channel.
// The key below records that a fallback has done so, and `gateway doctor` warns if the key is missing.

var emailNamedFamily = keyschema.Declare(keyschema.Family{
	Name: "email:named1", Type: keyschema.String, Ends: keyschema.AfterTime, Housekeeping: true,
	Doc: "exists if a notification's fallback has named email, for `gateway doctor`; 90 days",
})

const emailNamedLife = 90 * 24 * time.Hour

// emailUseRecorder returns a module that sets the emailNamedFamily key when a published notification has an email
// fallback. It writes in the background, at most once an hour.
func (g *Gateway) emailUseRecorder(p *publishing.Publisher) module.Module {
	named := make(chan struct{}, 1)
	p.WarnVia(email.Via.Name, g.log, func(*notify.Draft) string {
		wakeup.Send(named)

		return ""
	})

	return module.Module{Run: func(ctx context.Context) {
		for wakeup.Next(ctx, named) {
			pause := time.Hour
			if g.recordEmailUse(ctx) != nil {
				pause = time.Minute
			}

			if !redisx.Sleep(ctx, pause) {
				return
			}
		}
	}}
}

func (g *Gateway) recordEmailUse(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, g.budget)
	defer cancel()

	return redisx.SetAndRenew(ctx, g.commands, emailNamedFamily.Key(g.keys), 1, emailNamedLife).Err()
}

// emailUseFindings warns if neither HERALD_FALLBACK nor a recent notification's fallback lists email as a channel. rdb
// is nil for the embedded Redis, which starts empty.
func emailUseFindings(cfg *Config, rdb redisx.Commands) []redisinfo.Finding {
	if slices.ContainsFunc(cfg.fallback, func(r notify.FallbackRule) bool { return r.Names(email.Via.Name) }) {
		return nil
	}

	if rdb != nil {
		ctx, cancel := context.WithTimeout(context.Background(), cfg.DoctorTimeout())
		defer cancel()

		found, err := rdb.Exists(ctx, emailNamedFamily.Key(cfg.Keyspace())).Result()
		// An error gives no finding here, because doctor's other checks report a Redis failure.
		if err != nil || found > 0 {
			return nil
		}
	}

	return []redisinfo.Finding{{
		Name: "e-mail fallback", Level: redisinfo.Warn,
		Text:   "email is set up, but no fallback names it: no rule in HERALD_FALLBACK, and no notification that is known from the last 90 days",
		Advice: `set HERALD_FALLBACK=*=10m:read:email, or publish with "fallback":{"after":"10m","unless":"read","via":["email"]}`,
	}}
}
