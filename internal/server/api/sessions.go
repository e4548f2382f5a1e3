package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"herald/auth"
	"herald/internal/channel/push"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
	"herald/internal/stream"
	"herald/sessions"
)

// Sessions lets backends manage the sessions in store, and users read their own. The routes that set or
// delete the cookie are the server's. endLogins ends what the gateway knows of a user's logins in the app;
// nil if it asks no app.
func Sessions(store stream.Sessions, sender *push.Sender, endLogins func(ctx context.Context, userID string) error) module.Module {
	backend := module.Backend(auth.ScopeSessions)
	l, foreign := NewLogins(store, sender)
	l.Push, l.endLogins = sender, endLogins
	m := module.Module{Routes: []module.Route{
		{Pattern: "POST /sessions", Guard: backend, Handle: l.create, Status: http.StatusCreated, Confirm: true, Slots: l.slotsOfBody},
		{Pattern: "PATCH /sessions/:handle", Guard: backend, Handle: l.update, Slots: l.slotsOfHandle},
		{Pattern: "DELETE /sessions/:handle", Guard: backend, Handle: l.revoke},
		{Pattern: "GET /users/:user/sessions", Guard: backend, Handle: module.OfUser(l.list)},
		{
			Pattern: "DELETE /users/:user/sessions", Guard: backend, Handle: module.OfUser(l.RevokeUser), Slots: l.slotsOfPath,
			Advice: "to end one session, use DELETE /sessions/:handle with a handle from GET /users/:user/sessions",
		},
	}}
	if foreign != nil {
		for i := range m.Routes {
			m.Routes[i].Handle = func(module.Request) (any, error) { return nil, foreign }
		}
	}
	if endLogins != nil {
		revokeUser := &m.Routes[len(m.Routes)-1]
		revokeUser.Handle, revokeUser.Slots = module.OfUser(l.RevokeUser), module.AllSlots // cached logins are in any slot
	}
	m.Routes = append(m.Routes, module.Route{Pattern: "GET /sessions/current", Guard: module.User, Handle: l.current})
	m.EraseStage, m.Erase = module.Credentials, func(ctx context.Context, userID string) error {
		_, err := l.revokeUser(ctx, userID)
		return err
	}
	return m
}

// SessionManager is implemented by the session store if the gateway itself keeps the
// sessions. Sessions of another program can be looked up, but not managed.
type SessionManager interface {
	Create(ctx context.Context, userID string, data map[string]json.RawMessage) (id string, _ sessions.Session, _ error)
	Peek(ctx context.Context, handle string) (sessions.Session, error)
	List(ctx context.Context, userID string) ([]sessions.Session, error)
	Update(ctx context.Context, handle string, data map[string]json.RawMessage) (sessions.Session, error)
	Revoke(ctx context.Context, handle string) error
	RevokeAll(ctx context.Context, userID string) (int, error)
}

// SessionSlots is implemented by the gateway's own sessions.
type SessionSlots interface {
	SlotsOfUser(userID string) redisx.SlotRange
	SlotsOfSession(handle string) redisx.SlotRange
}

// Logins manages sessions together with the push subscriptions that they made.
type Logins struct {
	SessionManager
	Push *push.Sender

	endLogins func(ctx context.Context, userID string) error // may be nil
}

var errForeign = &module.Problem{Status: 409, Code: "foreign_sessions", Detail: "sessions are managed by another program (HERALD_SESSION_FORMAT): create, change, list and end them there"}

// NewLogins fails with a 409 problem if another program keeps the sessions.
func NewLogins(store stream.Sessions, sender *push.Sender) (Logins, error) {
	m, ok := store.(SessionManager)
	if !ok {
		return Logins{}, errForeign
	}
	return Logins{SessionManager: m, Push: sender}, nil
}

// SessionBody is a session as the API shows it: its handle, never its secret.
type SessionBody struct {
	SessionID         string                     `json:"sessionId,omitempty"` // only in the answer to POST
	Handle            string                     `json:"handle"`
	UserID            string                     `json:"userId"`
	CreatedAt         time.Time                  `json:"createdAt"`
	LastUsedAt        time.Time                  `json:"lastUsedAt"`
	ExpiresAt         time.Time                  `json:"expiresAt"`
	AbsoluteExpiresAt time.Time                  `json:"absoluteExpiresAt"`
	Data              map[string]json.RawMessage `json:"data,omitempty"`
}

// showSession returns the body for a session. id is its secret, or "".
func showSession(id string, s sessions.Session) SessionBody {
	return SessionBody{
		SessionID: id, Handle: s.Handle, UserID: s.UserID, CreatedAt: s.CreatedAt, LastUsedAt: s.LastUsedAt,
		ExpiresAt: s.ExpiresAt, AbsoluteExpiresAt: s.AbsoluteExpiresAt, Data: s.Data,
	}
}

// create takes no idempotency key, because its response is a secret that must not be stored.
func (l Logins) create(r module.Request) (any, error) {
	wanted, err := NewSession(r)
	if err != nil {
		return nil, err
	}
	id, session, err := l.Create(r.Context(), wanted.UserID, wanted.Data)
	return struct {
		SessionBody
		warned
	}{showSession(id, session), warnOfUser(wanted.UserID)}, err
}

// NewSession parses a body that must name a user.
func NewSession(r module.Request) (notify.SessionRequest, error) {
	wanted, err := sessionRequest(r)
	if err == nil && wanted.UserID == "" {
		err = &notify.FieldError{Field: "userId", Problem: "is required"}
	}
	return wanted, err
}

func sessionRequest(r module.Request) (notify.SessionRequest, error) {
	body, err := r.Body()
	if err != nil {
		return notify.SessionRequest{}, err
	}
	return notify.ParseSessionRequest(body)
}

// update merges data into a session.
func (l Logins) update(r module.Request) (any, error) {
	handle, err := handleParam(r)
	if err != nil {
		return nil, err
	}
	wanted, err := sessionRequest(r)
	switch {
	case err != nil:
		return nil, err
	case wanted.UserID != "":
		return nil, &notify.FieldError{Field: "userId", Problem: "cannot be changed"}
	case wanted.Data == nil:
		return nil, &notify.FieldError{Field: "data", Problem: "is required"}
	}
	session, err := l.Update(r.Context(), handle, wanted.Data)
	return showSession("", session), err
}

// RevokedBody is the response to a revocation.
type RevokedBody struct {
	Revoked int `json:"revoked"`
}

// revoke ends the session whose handle or cookie is in the path. The two have the same form, so the value is treated as
// a secret unless a session has it as its handle.
func (l Logins) revoke(r module.Request) (any, error) {
	value, err := handleParam(r)
	if err != nil {
		return nil, err
	}

	ctx := r.Context()
	hashed := sessions.Handle(value)

	var unavailable error
	for _, handle := range []string{hashed, value} {
		_, err = l.Peek(ctx, handle)
		if err == nil {
			module.WroteTo(r, l.slots(SessionSlots.SlotsOfSession, handle))

			return RevokedBody{1}, l.End(ctx, handle)
		}

		if !errors.Is(err, sessions.ErrNotFound) {
			unavailable = err // on a Cluster, the other key may be on a shard that works
		}
	}

	if unavailable != nil {
		return nil, unavailable
	}

	// An earlier attempt may have deleted either key, and the replicas may not have confirmed that.
	module.WroteTo(r, l.slots(SessionSlots.SlotsOfSession, hashed), l.slots(SessionSlots.SlotsOfSession, value))

	err = l.Push.EndSession(ctx, value) // the session may have expired
	if err != nil {
		return nil, err
	}

	return RevokedBody{1}, l.End(ctx, hashed) // sessions.TicketStore also recognizes the hash of a handle
}

// End revokes a session and ends its push subscriptions.
func (l Logins) End(ctx context.Context, handle string) error {
	session, err := l.Peek(ctx, handle)
	if errors.Is(err, sessions.ErrNotFound) {
		if err := l.Push.EndSession(ctx, handle); err != nil { // it may have expired
			return err
		}
		return l.Revoke(ctx, handle) // its resume tickets may still be valid
	}
	if err != nil {
		return err
	}
	return l.endPush(ctx, session.UserID, l.madeBy(ctx, session), func() error { return l.Revoke(ctx, handle) })
}

// RevokeUser is the handler that ends all sessions of a user, and their push subscriptions.
func (l Logins) RevokeUser(r module.Request, userID string) (any, error) {
	n := 0
	err := l.endPush(r.Context(), userID, func(sub push.Subscription) bool { return !sub.Login.Token }, func() (err error) {
		n, err = l.revokeUser(r.Context(), userID)
		return err
	})
	return RevokedBody{n}, err
}

// revokeUser returns how many of the gateway's own sessions it has ended.
func (l Logins) revokeUser(ctx context.Context, userID string) (n int, err error) {
	if l.SessionManager != nil {
		n, err = l.RevokeAll(ctx, userID)
	}
	if err == nil && l.endLogins != nil {
		err = l.endLogins(ctx, userID)
	}
	return n, err
}

func (l Logins) list(r module.Request, userID string) (any, error) {
	list, err := l.List(r.Context(), userID)
	out := make([]SessionBody, len(list))
	for i, session := range list {
		out[i] = showSession("", session)
	}
	return struct {
		UserID   string        `json:"userId"`
		Sessions []SessionBody `json:"sessions"`
	}{userID, out}, err
}

func handleParam(r module.Request) (string, error) {
	handle, err := r.Param("handle")
	if err == nil && !sessions.ValidHandle(handle) {
		err = &notify.FieldError{Field: "the session handle in the path", Problem: "must be 64 lower-case hex digits"}
	}
	return handle, err
}

// The server asks for slots only if the handler has accepted the request, so parsing cannot fail here.

func (l Logins) slotsOfBody(r module.Request) redisx.SlotRange {
	wanted, _ := sessionRequest(r)
	return l.slots(SessionSlots.SlotsOfUser, wanted.UserID)
}

func (l Logins) slotsOfPath(r module.Request) redisx.SlotRange {
	userID, _ := r.UserParam()
	return l.slots(SessionSlots.SlotsOfUser, userID)
}

func (l Logins) slotsOfHandle(r module.Request) redisx.SlotRange {
	handle, _ := handleParam(r)
	return l.slots(SessionSlots.SlotsOfSession, handle)
}

func (l Logins) slots(of func(SessionSlots, string) redisx.SlotRange, name string) redisx.SlotRange {
	if store, ok := l.SessionManager.(SessionSlots); ok {
		return of(store, name)
	}
	return redisx.AllSlots
}

// ErrNoSession is the response to a token on a route that needs a session.
var ErrNoSession = &module.Problem{Status: 404, Code: "not_found", Detail: "these credentials are a token, not a session"}

// current shows the caller's session.
func (l Logins) current(r module.Request) (any, error) {
	p := r.Principal()
	if p.SessionHandle == "" {
		return nil, ErrNoSession
	}
	if l.SessionManager == nil || p.Method == auth.MethodLogin {
		return showForeign(p), nil
	}
	session, err := l.Peek(r.Context(), p.SessionHandle)
	return showSession("", session), err
}

// foreignSession is what GET /sessions/current shows of another program's session.
type foreignSession struct {
	Handle    string    `json:"handle"`
	UserID    string    `json:"userId"`
	ExpiresAt time.Time `json:"expiresAt,omitzero"`
}

func showForeign(p auth.Principal) foreignSession {
	shown := foreignSession{Handle: p.SessionHandle, UserID: p.UserID}
	if p.Method != auth.MethodLogin { // only the app knows when its login ends
		shown.ExpiresAt = p.Expires
	}
	return shown
}
