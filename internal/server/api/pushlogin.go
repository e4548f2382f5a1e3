package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"herald/auth"
	"herald/internal/channel/push"
	"herald/internal/login"
	"herald/internal/server/api/module"
	"herald/sessions"
)

// Limit: A maintenance page suspends Web Push. If your route responds with a redirect or HTML, a connected
// browser's subscription is listed as suspended, and gets nothing until a page renews it. A 401, a 403 with JSON,
// or JSON without a user ends it once the browser reconnects. Respond with 503 during maintenance.

// A push subscription ends when the session that made it is revoked. The two are in different slots, so
// each side checks after its own write:
//
//	subscribe: store the subscription, then look up the session (confirmLogin)
//	revoke:    delete the session, then remove its subscriptions (endPush)
//
// Whichever writes last sees the other's write.

// foreignSessions is implemented by the session store if another program keeps the sessions.
type foreignSessions interface {
	// ID returns the session's id in a cookie.
	ID(cookie string) (string, error)
}

// AppVisitor is implemented by the server's module.Request.
type AppVisitor interface {
	AppVisit() login.Visit
	// MayAskApp reports whether the request has no token, and an Origin that may use the app's login.
	MayAskApp() bool
}

// login returns what a subscription remembers of the request's credentials.
func (a pushAPI) login(r module.Request) push.Login {
	v := r.Principal()
	login := push.Login{Token: v.SessionHandle == "", Session: v.SessionHandle}
	if v.Method == auth.MethodLogin {
		visit := r.(AppVisitor).AppVisit()
		login.App, login.Site, login.Expiring = true, visit.Site(), a.logins.Expiring(visit, v)
	}
	if store, ok := a.sessions.(foreignSessions); ok {
		for _, cookie := range r.SessionCookies() {
			if id, err := store.ID(cookie); err == nil && sessions.Handle(id) == v.SessionHandle {
				login.Key, login.Until = id, max(v.Expires.UnixMilli(), 0)
			}
		}
	}
	return login
}

// confirmLogin ends the subscriptions of a session that was revoked while it subscribed. If the user of a token was
// logged out meanwhile, it calls remove, which removes the request's own subscription. A logout that this node has not
// heard of yet needs no check, because it removes the user's subscriptions only after every node has confirmed it.
func (a pushAPI) confirmLogin(r module.Request, remove func() error) error {
	ctx, v := r.Context(), r.Principal()
	if checker, ok := r.(LogoutChecker); ok && v.Method == auth.MethodJWT {
		err := checker.CheckLogout()
		if err != nil {
			return cmp.Or(remove(), err)
		}

		return nil
	}
	if v.Method == auth.MethodLogin {
		_, err := CheckLogin(a.logins, a.sender)(ctx, v.UserID, string(r.(AppVisitor).AppVisit()))
		if errors.Is(err, auth.ErrReplaced) { // these are the browser's current cookies
			return nil
		}
		return err
	}
	if ended, err := a.hasEnded(r); !ended {
		return err
	}
	if err := a.sender.End(ctx, v.UserID, func(sub push.Subscription) bool { return sub.Login.Session == v.SessionHandle }); err != nil {
		return err
	}
	return fmt.Errorf("%w: the session has ended", auth.ErrCredentials)
}

// checkLogin ends or suspends a subscription of the app's login by the browser's current cookies. They may
// differ from those that made it, so only the browser can connect the two.
func (a pushAPI) checkLogin(r module.Request, of push.Replacement) (ended bool, _ error) {
	visitor, ok := r.(AppVisitor)
	if a.logins == nil || !ok || !visitor.MayAskApp() {
		return false, nil
	}
	ctx := r.Context()
	list, err := a.sender.ListAll(ctx, of.UserID)
	i := slices.IndexFunc(list, func(sub push.Subscription) bool { return sub.Login.App && sub.Endpoint == of.New.Endpoint })
	if i < 0 {
		return false, err
	}
	made, visit := list[i].Login, visitor.AppVisit()
	switch userID, certain := a.logins.Who(ctx, visit); {
	case userID == "" && visit.Expired(made.Expiring): // the page has yet to renew its cookie
	case !certain:
		return false, a.sender.Suspend(ctx, of.UserID, made.Session)
	case userID != of.UserID:
		return true, a.sender.End(ctx, of.UserID, func(sub push.Subscription) bool { return sub.Login == made })
	}
	return false, nil
}

// hasEnded looks up the request's session again.
func (a pushAPI) hasEnded(r module.Request) (bool, error) {
	v := r.Principal()
	m, ok := a.sessions.(SessionManager)
	if !ok || v.SessionHandle == "" {
		return false, nil
	}
	_, err := m.Peek(r.Context(), v.SessionHandle)
	return errors.Is(err, sessions.ErrNotFound), err
}

// endPush calls revoke, and ends subscriptions before and after it. Before, because a retry no longer finds
// the session's user, and so that replicas that confirm the revocation have the removal too.
func (l Logins) endPush(ctx context.Context, userID string, ends func(push.Subscription) bool, revoke func() error) error {
	if err := l.Push.End(ctx, userID, ends); err != nil {
		return err
	}
	err := revoke()
	_ = l.Push.End(ctx, userID, ends) // each node tries too when it hears of the revocation
	return err
}

// madeBy returns a test for the subscriptions of a session. One that release 0.2.0 stored names no login. It
// counts if this session, and no other live one, existed when it was stored.
func (l Logins) madeBy(ctx context.Context, session sessions.Session) func(push.Subscription) bool {
	live := sync.OnceValues(func() ([]sessions.Session, error) { return l.List(ctx, session.UserID) })
	return func(sub push.Subscription) bool {
		if sub.Login != (push.Login{}) {
			return sub.Login.Session == session.Handle
		}
		existed := func(other sessions.Session) bool { return other.CreatedAt.UnixMilli() <= sub.At }
		list, _ := live() // in doubt it ends: its page renews it
		return existed(session) && !slices.ContainsFunc(list, func(other sessions.Session) bool {
			return other.Handle != session.Handle && existed(other)
		})
	}
}
