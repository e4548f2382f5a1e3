package admin

import (
	"crypto/sha256"
	"errors"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"herald/auth"
	"herald/internal/server/api/module"
	"herald/limiter"
)

// keyHeader is the header that carries the API key. A page on another site cannot set a custom header, which prevents
// cross-site request forgery. Using it also leaves the Authorization header free for a login proxy.
const keyHeader = "Herald-Key"

// access says who may use a route. Routes that declare nothing get the zero value.
type access int

const (
	byLookupKey    access = iota // a key with one of userDataScopes
	byDashboardKey               // a key with one of dashboardScopes
	byUnscopedKey                // a key without scopes
	byAnyone
)

// userDataScopes are the scopes that may look users up.
var userDataScopes = []auth.Scopes{auth.ScopeTimeline, auth.ScopeSupport}

// dashboardScopes are the scopes that may see the dashboard's statistics. They include "sending", so that an operator
// who can pause sending can also find the source of a flood of messages. The "sending" scope gives no access to users'
// data.
var dashboardScopes = []auth.Scopes{auth.ScopeTimeline, auth.ScopeSupport, auth.ScopeSending}

// loginScopes maps each access level that scopes can grant to the scopes that grant it.
var loginScopes = map[access][]auth.Scopes{byLookupKey: userDataScopes, byDashboardKey: dashboardScopes}

// guard checks the API key before mux sees a request, so that no route can omit the check.
func (a *Admin) guard(mux *http.ServeMux) http.Handler {
	next := relativeRedirects(mux)

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, pattern := mux.Handler(r)
		needs := a.access[pattern]
		isOpen := needs == byAnyone || (a.isFigure[pattern] && !a.o.LoginRequired)
		if isOpen || pattern == "" { // without a pattern, mux responds with 404 or 405
			next.ServeHTTP(w, r)
			return
		}

		p := a.checkLogin(r, needs)
		if p != nil && a.isFigure[pattern] {
			p.Detail = "this listener requires a login (HERALD_ADMIN_LOGIN): " + p.Detail
		}

		switch {
		case p == nil:
			next.ServeHTTP(w, r)
		case a.fromModule[pattern]:
			sendProblem(w, p)
		default:
			sendProblemText(w, p)
		}
	})
}

// checkLogin returns the error for a request that lacks the required access, or nil if it may proceed.
func (a *Admin) checkLogin(r *http.Request, needs access) *module.Problem {
	if scopes, ok := loginScopes[needs]; ok {
		_, p := a.requireKey(r, scopes...)
		return p
	}

	key, err := a.keyOf(r)
	if errors.Is(err, auth.ErrCredentials) {
		return a.wrongKey(r)
	}
	if key.Unscoped || a.o.Keyless != 0 {
		return nil
	}

	return forbidden("insufficient_scope", "profiles and the log level need a key without scopes: send the secret of one in HERALD_API_KEYS in the header "+keyHeader)
}

// keyOf returns the request's API key. It fails with auth.ErrCredentials if Herald-Key holds an unknown key, and with
// auth.ErrNoCredentials if the request has no key and Options.Keyless does not apply.
//
// The Authorization header may belong to a login proxy, so it is ignored unless it holds a known key. A POST must use
// Herald-Key, because a proxy that adds an Authorization header to every request would also add it to a form that a
// malicious site submits.
func (a *Admin) keyOf(r *http.Request) (auth.Principal, error) {
	if a.Auth == nil {
		return auth.Principal{}, auth.ErrNoCredentials
	}

	if secret := r.Header.Get(keyHeader); secret != "" {
		key, known := a.Auth.Keys().Lookup(secret)
		if !known {
			return key, auth.ErrCredentials
		}
		return key, nil
	}

	bearer := auth.BackendBearer(r.Header.Values("Authorization"))
	key, known := a.Auth.Keys().Lookup(bearer.Value)
	if known && r.Method != http.MethodPost {
		return key, nil
	}

	if a.o.Keyless != 0 && sameOrigin.Check(r) == nil {
		return auth.Principal{Name: keylessName, Scopes: a.o.Keyless}, nil
	}

	return auth.Principal{}, auth.ErrNoCredentials
}

// keylessName stands for the key's name in the audit log, if Options.Keyless has admitted a request.
const keylessName = "demo"

// sameOrigin rejects the forms of other sites, which only the need for keyHeader stops otherwise.
var sameOrigin http.CrossOriginProtection

// mayLookUpUsers reports whether the request may see anything about users.
func (a *Admin) mayLookUpUsers(r *http.Request) bool {
	key, _ := a.keyOf(r) // a missing or unknown key has no scopes

	return slices.ContainsFunc(userDataScopes, key.Has)
}

// requireKey returns the request's API key if it has one of the scopes.
func (a *Admin) requireKey(r *http.Request, oneOf ...auth.Scopes) (auth.Principal, *module.Problem) {
	key, err := a.keyOf(r)
	if slices.ContainsFunc(oneOf, key.Has) {
		return key, nil
	}

	var names []string
	for _, scope := range oneOf {
		names = append(names, scope.String())
	}
	scopes := "the scope " + strings.Join(names, " or ")
	advice := "send an API key with " + scopes + " in the header " + keyHeader

	switch {
	case errors.Is(err, auth.ErrCredentials):
		return auth.Principal{}, a.wrongKey(r)
	case err != nil:
		return auth.Principal{}, forbidden("unauthorized", advice)
	case r.Header.Get(keyHeader) == "":
		return auth.Principal{}, forbidden("insufficient_scope", advice)
	}

	return auth.Principal{}, forbidden("insufficient_scope", "this key lacks "+scopes)
}

// wrongKey returns the error for an unknown key in Herald-Key. Each distinct unknown key counts only once against the
// rate limit of the client's IP address (HERALD_CONNECT_LIMIT), so a page that keeps polling with a removed key is not
// mistaken for someone guessing keys. Requests with valid keys are never limited, because all operators may share the
// address of one proxy. While Redis is down, there is no limit.
func (a *Admin) wrongKey(r *http.Request) *module.Problem {
	unknown := forbidden("unauthorized", "unknown API key: send the secret of a key in HERALD_API_KEYS")
	secret := r.Header.Get(keyHeader)
	sum := sha256.Sum256([]byte(secret))

	// Parsing fails for requests that a CLI command sends through its in-process listener, which have no IP address.
	peer, _ := netip.ParseAddrPort(r.RemoteAddr)
	if a.WrongKey != nil && peer.IsValid() {
		a.WrongKey(peer.Addr())
	}

	if _, seen := a.wrongKeys.Get(sum); seen || a.Refusals == nil {
		return unknown
	}

	decision := a.Refusals.Refused(r.Context(), "admin-"+limiter.Subject(peer.Addr()), secret)
	if !decision.Allowed {
		detail := "too many unknown API keys (HERALD_CONNECT_LIMIT)"
		return &module.Problem{Status: http.StatusTooManyRequests, Code: "rate_limited", Detail: detail, RetryAfter: decision.RetrySeconds()}
	}

	a.wrongKeys.Set(sum, struct{}{})
	return unknown
}

// forbidden returns a 403 error. It is also used for missing and unknown keys, because a 401 would make the browser
// forget its credentials for a login proxy.
func forbidden(code, detail string) *module.Problem {
	return &module.Problem{Status: http.StatusForbidden, Code: code, Detail: detail}
}

// keyInfo is the body of /key.json.
type keyInfo struct {
	Name          string   `json:"name,omitempty"`
	Scopes        []string `json:"scopes,omitempty"`
	Unscoped      bool     `json:"unscoped,omitempty"`
	Keyless       bool     `json:"keyless,omitempty"` // the scopes are those of Options.Keyless
	LoginRequired bool     `json:"loginRequired"`

	ChannelLabels map[string]string `json:"channelLabels,omitempty"` // only if the request may see the dashboard
}

// showKey handles GET /key.json. It reports whether pages must ask for a key, and what the request's key allows.
// Every page reads it first, so it also has the labels by which the pages name custom channels.
func (a *Admin) showKey(w http.ResponseWriter, r *http.Request) {
	key, err := a.keyOf(r)
	if errors.Is(err, auth.ErrCredentials) {
		sendProblem(w, a.wrongKey(r))
		return
	}

	info := keyInfo{
		Name: key.Name, Scopes: strings.Fields(key.Scopes.String()), Unscoped: key.Unscoped, LoginRequired: a.o.LoginRequired,
		Keyless: err == nil && key.Method != auth.MethodAPIKey,
	}

	admitted := !a.o.LoginRequired || slices.ContainsFunc(dashboardScopes, key.Has)
	if admitted && a.ChannelLabels != nil {
		info.ChannelLabels = a.ChannelLabels()
	}

	a.answerJSON(w, r, info)
}
