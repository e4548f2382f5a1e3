package features

import (
	"context"
	"errors"
	"time"

	"herald/auth"
	"herald/internal/login"
	"herald/internal/module"
	"herald/push"
	"herald/sessions"
)

var metricLogins = module.NewMetric("login_lookups_total",
	"Lookups at HERALD_AUTH_URL that missed the cache. refused, redirected, no_id and unreadable get 401; failed and busy get 503.", "outcome")

// AppLogins exports how lookups at the app have ended.
func AppLogins(logins *login.Checker) module.Module {
	return module.Module{Metrics: func(m module.Metrics) { module.CountEach(m, metricLogins, logins.Outcomes()) }}
}

// CheckLogin returns stream.Options.CheckLogin. When a login has ended, so do its push subscriptions.
func CheckLogin(logins *login.Checker, sender *push.Sender) func(ctx context.Context, userID, cookies string) (time.Time, error) {
	return func(ctx context.Context, userID, cookies string) (time.Time, error) {
		p, err := logins.Lookup(ctx, cookies, login.Caller{})
		if err == nil && p.UserID != userID {
			err = auth.ErrNoLogin
		}
		if errors.Is(err, auth.ErrNoLogin) {
			sender.Revoked(userID, []string{sessions.Handle(cookies)})
		}
		return p.Expires, err
	}
}
