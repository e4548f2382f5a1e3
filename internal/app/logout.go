package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"herald/internal/base/retry"
	"herald/internal/base/wakeup"
	"herald/internal/login/logouts"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// logoutQuestion makes the nodes confirm that they have closed a user's connections.
const logoutQuestion = "logout"

// maxCutoffWait limits the wait for a cutoff. It is reached only if a node whose clock is ahead has logged the user out.
const maxCutoffWait = 5 * time.Second

// logoutEverywhere serves POST /users/<id>/logout, and applies the logouts that this node hears or has missed.
func logoutEverywhere(g *Gateway) module.Module {
	g.logouts = logouts.New(g.shared, logouts.Options{
		Keys: g.keys, Timeout: g.budget, Hears: g.broker.Bus().Hears,
		AllHaveAbility: func(ctx context.Context) bool { return g.members.AllHave(ctx, logouts.Ability) },
	})

	// A node usually hears each logout twice. The question lets it confirm the logout, but is handled in the background.
	// The channel is handled at once, so the connections close before a later notification is delivered.
	g.members.Answer(logoutQuestion, g.answerLogout)

	g.add(api.Logout(g.logOut))
	g.add(module.Module{Run: g.logouts.Run})

	resubscribed := make(chan struct{}, 1) // never closed

	return module.Module{
		Channels: map[string]func(string){g.keys.Channel(logouts.Channel): g.hearLogout},
		Run:      func(ctx context.Context) { g.applyMissedLogouts(ctx, resubscribed) },
		Unsubscribed: func() {
			g.logouts.Unsubscribed()
			g.hub.Pause()
		},
		Subscribing: func() {
			g.logouts.Subscribing()
			g.hub.Pause()

			wakeup.Send(resubscribed)
		},
		Outage: func() string {
			if g.logouts.Starting() {
				return "this node has not yet read the logouts that end resume tickets from Redis"
			}

			return ""
		},
	}
}

// logOut ends a user's credentials, then their connections, and then their push subscriptions and devices. A client
// that subscribes meanwhile checks its credentials after its write, so either it or this function removes the
// subscription. After a step has failed, the others still run.
func (g *Gateway) logOut(ctx context.Context, userID string) (api.LogoutResult, error) {
	logout, err := g.logouts.Record(ctx, logouts.Logout{UserID: userID, Cutoff: nextSecond()})
	failures := []error{err}

	result := api.LogoutResult{AppLoginsKept: g.sessions.foreign != nil || g.logins != nil}
	if own, ok := g.sessions.store.(api.SessionManager); ok {
		result.Revoked, err = own.RevokeAll(ctx, userID)
		failures = append(failures, err)
	}

	if g.logins != nil {
		failures = append(failures, g.logins.Forget(ctx, userID))
	}

	failures = append(failures, g.logouts.Announce(ctx, logout))
	failures = append(failures, g.confirmLogout(ctx, logout))
	failures = append(failures, g.push.UnsubscribeAll(ctx, userID))
	failures = append(failures, g.phones.Erase(ctx, userID))

	awaitCutoff(ctx, logout)

	return result, cmp.Or(failures...)
}

// logOutErased implements api.ErasureLogout.
func (g *Gateway) logOutErased(ctx context.Context, userID string) (confirm func() error, finish func(), _ error) {
	logout, err := g.logouts.Record(ctx, logouts.Logout{UserID: userID, Cutoff: nextSecond(), Erasure: true})
	if err != nil {
		return nil, nil, err
	}

	confirm = func() error {
		announceErr := g.logouts.Announce(ctx, logout)
		confirmErr := g.confirmLogout(ctx, logout)

		return cmp.Or(announceErr, confirmErr)
	}

	finish = func() {
		if g.credentials.tokens.AcceptsTokens() {
			awaitCutoff(ctx, logout)
		}
	}

	return confirm, finish, nil
}

func nextSecond() time.Time { return time.Unix(time.Now().Unix()+1, 0) }

// awaitCutoff waits until a token that the app issues is no longer older than the cutoff.
func awaitCutoff(ctx context.Context, logout logouts.Logout) {
	redisx.Sleep(ctx, min(time.Until(logout.Cutoff), maxCutoffWait))
}

// confirmLogout fails unless every living node has closed the user's connections.
func (g *Gateway) confirmLogout(ctx context.Context, logout logouts.Logout) error {
	for _, answer := range g.members.Ask(ctx, logoutQuestion, []byte(logout.String())) {
		if answer.Err != nil {
			return fmt.Errorf("%w: %s: %w", api.ErrSilentNode, answer.Node, answer.Err)
		}
	}

	return nil
}

// answerLogout answers logoutQuestion. A node of 0.14.0 waits for the answer, so its logout lasts once it has responded.
func (g *Gateway) answerLogout(ctx context.Context, args []byte) ([]byte, error) {
	logout, ok := logouts.Parse(string(args))
	if !ok {
		return nil, errors.New("the logout is malformed")
	}

	g.applyLogout(logout)

	return nil, g.logouts.Copy(ctx, logout.UserID)
}

// hearLogout handles a message on logouts.Channel.
func (g *Gateway) hearLogout(text string) {
	if text == logouts.Repaired {
		g.logouts.ExpectMarks()
		return
	}

	logout, ok := logouts.Parse(text)
	if !ok {
		g.log.Warn("dropped a malformed logout")
		return
	}

	// If the question came first, the erasure may have responded by now, and the user may have connected again.
	isRepeated := logout.Erasure && !g.logouts.Recent(logout.UserID).Cutoff.Before(logout.Cutoff)
	if !isRepeated {
		g.applyLogout(logout)
	}
}

// applyLogout closes a user's connections on this node. It never blocks.
func (g *Gateway) applyLogout(logout logouts.Logout) {
	g.logouts.Remember(logout) // first, or a client could return with its ticket
	g.hub.LogOut(logout.UserID)
}

// applyMissedLogouts checks the users who were paused after each new subscription, until ctx ends.
func (g *Gateway) applyMissedLogouts(ctx context.Context, resubscribed <-chan struct{}) {
	backoff := retry.Backoff{Initial: 50 * time.Millisecond, Max: time.Second}

	var again <-chan time.Time
	failures := 0

	for {
		select {
		case <-ctx.Done():
			return
		case <-resubscribed:
			failures = 0
		case <-again:
		}

		err := g.logouts.Refresh(ctx)
		done := g.server.Streams.Unpause(ctx, g.logouts.LookupAll)

		if err != nil || !done {
			failures++
			again = time.After(backoff.Delay(failures))
		}
	}
}
