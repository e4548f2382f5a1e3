package api

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"herald/auth"
	"herald/internal/channel/push"
	"herald/internal/login"
	"herald/internal/publishing/broker"
	"herald/internal/server/api/module"
	"herald/internal/stream"
)

// Push lets browsers subscribe to Web Push, and backends manage the subscriptions. logins may be nil.
func Push(sender *push.Sender, store stream.Sessions, logins *login.Checker, b *broker.Broker) module.Module {
	api, backend := pushAPI{sender, store, logins, b}, module.Backend(auth.ScopeSessions)
	if logins != nil {
		logins.LoggedOut = endPushOfLogin(sender)
	}
	return module.Module{
		Run: sender.Run, Close: sender.Close, Revoked: sender.Revoked, DataLost: sender.DataLost,
		Routes: []module.Route{
			{Pattern: "GET /push/key", Guard: module.User, Handle: api.key},
			{Pattern: "POST /push/subscriptions", Guard: module.User, Handle: api.subscribe, Confirm: true},
			{Pattern: "DELETE /push/subscriptions", Guard: module.User, Handle: api.unsubscribe},
			{Pattern: "POST /push/replacement", Guard: module.Browser, Handle: api.replace, Confirm: true, Slots: module.AllSlots}, // no credential names its user
			{Pattern: "POST /push/read", Guard: module.Browser, Handle: api.read},
			{Pattern: "GET /users/:user/push/subscriptions", Guard: backend, Handle: module.OfUser(api.list)},
			{
				Pattern: "DELETE /users/:user/push/subscriptions", Guard: backend, Handle: module.OfUser(api.removeAll),
				Advice: "to remove one subscription, use DELETE /users/:user/push/subscriptions/:id with an id from GET /users/:user/push/subscriptions",
			},
			{Pattern: "DELETE /users/:user/push/subscriptions/:id", Guard: backend, Handle: module.OfUser(api.remove)},
		},
		Erase: sender.UnsubscribeAll, EraseStage: module.Sources,
	}
}

type pushAPI struct {
	sender   *push.Sender
	sessions stream.Sessions
	logins   *login.Checker
	broker   *broker.Broker
}

// key returns what PushManager.subscribe takes as applicationServerKey. Given a subscription's id, it also
// says whether the user still has that subscription: a browser does not notice that its push service has ended it.
func (a pushAPI) key(r module.Request) (any, error) {
	key, err := a.sender.Key(r.Context())
	if err != nil {
		return nil, err
	}

	ids := r.Query("subscription")
	if len(ids) == 0 {
		return map[string]string{"key": key.Public}, nil
	}

	list, err := a.sender.ListAll(r.Context(), r.Principal().UserID)
	if err != nil {
		return nil, err
	}

	subscribed := slices.ContainsFunc(list, func(sub push.Subscription) bool { return sub.ID() == ids[0] })
	return map[string]any{"key": key.Public, "subscribed": subscribed}, nil
}

func (a pushAPI) subscribe(r module.Request) (any, error) {
	sub, err := parseBody(r, push.ParseSubscription)
	if err != nil {
		return nil, err
	}
	if origin := r.Header("Origin"); len(origin) == 1 && !auth.Opaque(origin[0]) {
		sub.Origin = origin[0]
	}
	sub.Login = a.login(r)
	err = a.sender.Subscribe(r.Context(), r.Principal().UserID, sub)
	remove := func() error { return a.sender.Unsubscribe(r.Context(), r.Principal().UserID, sub.Endpoint) }
	err = cmp.Or(a.confirmLogin(r, remove), err) // after an error it may be stored too
	if err != nil || sub.Warning() == "" {
		return nil, err
	}
	return map[string]any{"ok": true, "warnings": []string{sub.Warning()}}, nil
}

func (a pushAPI) unsubscribe(r module.Request) (any, error) {
	endpoint, err := parseBody(r, push.ParseEndpoint)
	if err != nil {
		return nil, err
	}
	return nil, a.sender.Unsubscribe(r.Context(), r.Principal().UserID, endpoint)
}

var errNothingToReplace = &module.Problem{Status: 404, Code: "not_found", Detail: "old is not one of this user's push subscriptions"}

// replace has its credential in the body. Only checkLogin reads cookies, so otherwise the Origin does not
// matter.
func (a pushAPI) replace(r module.Request) (any, error) {
	replacement, err := parseBody(r, push.ParseReplacement)
	if err != nil {
		return nil, err
	}
	limited := r.Guess(replacement.Old.Keys.Auth, func() bool {
		if err = a.sender.Replace(r.Context(), replacement); errors.Is(err, push.ErrNoSubscription) {
			err = errNothingToReplace
			return true
		}
		return false
	})
	if err := cmp.Or(limited, err); err != nil {
		return nil, err
	}
	if replacement.CheckLogin {
		if ended, err := a.checkLogin(r, replacement); ended || err != nil {
			return map[string]bool{"ended": true}, err
		}
	}
	list, _ := a.sender.ListAll(r.Context(), replacement.UserID) // it is replaced in any case
	if slices.ContainsFunc(list, func(sub push.Subscription) bool { return sub.Suspended && sub.Endpoint == replacement.New.Endpoint }) {
		return map[string]bool{"suspended": true}, nil // so a page can tell a suspension from a logout
	}
	return nil, nil
}

func parseBody[T any](r module.Request, parse func([]byte) (T, error)) (parsed T, _ error) {
	body, err := r.CheckedBody()
	if err != nil {
		return parsed, err
	}
	return parse(body)
}

// subscriptionBody is a subscription as a backend sees it: without its endpoint and keys, which are secrets.
type subscriptionBody struct {
	ID        string    `json:"id"`
	Host      string    `json:"host"`
	Origin    string    `json:"origin,omitempty"`
	Locale    string    `json:"locale,omitempty"`
	Session   string    `json:"session,omitempty"`
	RenewedAt time.Time `json:"renewedAt"`
	Suspended bool      `json:"suspended,omitempty"`
}

func (a pushAPI) list(r module.Request, userID string) (any, error) {
	list, err := a.sender.ListAll(r.Context(), userID)
	out := make([]subscriptionBody, len(list))
	for i, sub := range list {
		out[i] = subscriptionBody{sub.ID(), sub.Host(), sub.Origin, sub.Locale, sub.Login.Session, time.UnixMilli(sub.At).UTC(), sub.Suspended}
	}
	return struct {
		UserID        string             `json:"userId"`
		Subscriptions []subscriptionBody `json:"subscriptions"`
	}{userID, out}, err
}

type removedBody struct {
	Removed int `json:"removed"`
}

func (a pushAPI) removeAll(r module.Request, userID string) (any, error) {
	list, err := a.sender.ListAll(r.Context(), userID)
	if err != nil {
		return nil, err
	}
	return removedBody{len(list)}, a.sender.UnsubscribeAll(r.Context(), userID)
}

var errNoSubscription = &module.Problem{Status: 404, Code: "not_found", Detail: "the user has no push subscription with this id"}

func (a pushAPI) remove(r module.Request, userID string) (any, error) {
	id, err := r.Param("id")
	if err != nil {
		return nil, err
	}
	n, err := a.sender.Remove(r.Context(), userID, id)
	if err == nil && n == 0 {
		err = errNoSubscription
	}
	return removedBody{n}, err
}
