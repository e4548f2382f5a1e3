package api

import (
	"context"
	"errors"
	"time"

	"herald/auth"
	"herald/internal/channel/push"
	"herald/internal/login"
	"herald/internal/server/api/module"
)

var metricLogins = module.NewMetric("login_lookups_total",
	"Lookups at HERALD_AUTH_URL that missed the cache. refused, redirected, no_id and unreadable get 401; failed and busy get 503.", "outcome")

// AppLogins exports how lookups at the app have ended.
func AppLogins(logins *login.Checker) module.Module {
	return module.Module{Metrics: func(m module.Metrics) { module.CountEach(m, metricLogins, logins.Outcomes()) }}
}

// CheckLogin returns stream.Options.CheckLogin. A login that the app no longer admits gets no more push
// messages. Its subscriptions are only suspended here, because only the browser's own cookies can prove a logout
// (endPushOfLogin). If Redis cannot store the suspension, they are removed, and the page's renewal restores them.
func CheckLogin(logins *login.Checker, sender *push.Sender) func(ctx context.Context, userID, cookies string) (time.Time, error) {
	return func(ctx context.Context, userID, cookies string) (time.Time, error) {
		v := login.Visit(cookies)
		until, err := logins.Recheck(ctx, userID, v)
		if errors.Is(err, login.ErrOtherUser) || errors.Is(err, auth.ErrNoLogin) && sender.Suspend(ctx, userID, v.Device()) != nil {
			sender.Revoked(userID, []string{v.Device()})
		}
		return until, err
	}
}

// endPushOfLogin returns login.Checker.LoggedOut. An app may reject a request only for its origin or host.
// So unless the visit was admitted before, as a new subscription's was, only its own site's subscriptions
// end. A cookie's expired token ends none: it is what a browser sends after sleeping.
func endPushOfLogin(sender *push.Sender) func(context.Context, login.Visit, login.Caller) {
	return func(ctx context.Context, v login.Visit, from login.Caller) {
		// After a failure the next check of a connection suspends them.
		_ = sender.EndSessionIf(ctx, v.Device(), func(sub push.Subscription) bool {
			return (from == login.Caller{} || sub.Login.Site == v.Site()) && !v.Expired(sub.Login.Expiring)
		})
	}
}
