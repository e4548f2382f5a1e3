package auth

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"herald/internal/notify"
)

// Credential is the content of one place of a request that may hold a credential,
// such as the Authorization header. The zero value: none.
type Credential struct {
	Value   string
	Present bool  // distinguishes an empty credential, which is bad, from none
	Err     error // set if the place is malformed; such a credential is present, and bad
}

// Given makes a Credential of what ParseBearer or QueryToken return:
// Given(ParseBearer(values)).
func Given(value string, present bool, err error) Credential {
	return Credential{Value: value, Present: present || err != nil, Err: err}
}

// Credentials are all that a browser's request offers, in order of precedence.
type Credentials struct {
	Bearer      Credential   // Authorization: Bearer <JWT>
	Cookies     []Credential // the different session cookies: secret session ids
	Query       Credential   // ?token=<JWT>
	Subprotocol Credential   // bearer.<JWT> among the WebSocket subprotocols
}

// ErrNoSession is returned by a SessionLookup, possibly wrapped, if the session does
// not exist: never created, expired or revoked. Authenticate wraps the lookup's error, so
// that logs can have the cause, which clients do not get.
var ErrNoSession = errors.New("no such session")

// ErrSessionForm is ErrNoSession for an id that no session can have, or whose signature is
// wrong. A SessionLookup returns it without a look at the store.
var ErrSessionForm = fmt.Errorf("malformed session id: %w", ErrNoSession)

// Session is the part of a session that auth uses.
type Session struct {
	UserID  string
	Handle  string    // identifies the session, but grants no access
	Expires time.Time // when it expires unless it is used again; zero: never
}

// SessionLookup finds a session by its secret id. Any error other than ErrNoSession
// means that the store is unavailable; the request gets ErrUnavailable.
type SessionLookup func(ctx context.Context, id string) (Session, error)

var (
	errNothing     = refuse(ErrNoCredentials, "no credentials")
	errNoKey       = refuse(ErrNoCredentials, "no credentials: send the secret of an API key as Authorization: Bearer SECRET")
	errUnknownKey  = refuse(ErrCredentials, "unknown API key")
	errKeyPair     = refuse(ErrCredentials, "unknown API key: it has a colon; send the secret alone, without name and scopes")
	errKeyOfUser   = refuse(ErrCredentials, "this is an API key, which belongs to no user: send a session cookie or a JWT")
	errSession     = refuse(ErrCredentials, "the session is unknown or has expired")
	errSessionForm = refuse(ErrCredentials, "the session is unknown or has expired")
	errSessionUser = refuse(ErrCredentials, "session has no valid user id")
	errTwoUsers    = refuse(ErrTwoUsers, "the credentials belong to two different users")
)

// Authenticator verifies a request's credentials and returns its Principal. It is safe
// for concurrent use if its lookups are.
type Authenticator struct {
	keys   atomic.Pointer[APIKeys]
	tokens *Verifier
	use    SessionLookup
	peek   SessionLookup
}

// NewAuthenticator takes the accepted keys and tokens and two ways of finding a
// session: use, which counts as using it and extends its life, and peek, which
// changes nothing. All four are required.
func NewAuthenticator(keys *APIKeys, tokens *Verifier, use, peek SessionLookup) *Authenticator {
	a := &Authenticator{tokens: tokens, use: use, peek: peek}
	a.SetKeys(keys)
	return a
}

// SetKeys replaces the accepted API keys, for the requests that begin after it.
func (a *Authenticator) SetKeys(keys *APIKeys) { a.keys.Store(keys) }

// Keys returns the accepted API keys.
func (a *Authenticator) Keys() *APIKeys { return a.keys.Load() }

// Authenticate returns the user that a browser's request is from. The first credential
// present decides, in the order Bearer, Cookies, Query, Subprotocol. If it is bad, the
// error is ErrCredentials; if its session cannot be looked up, ErrUnavailable; if
// there is none, ErrNoCredentials. API keys are not accepted.
//
// Of several session cookies the first live one counts. Browsers send an old one too, of
// another path or domain. If none is live, the token behind them decides: a browser also
// sends the cookie of an ended session, or of another program, that the page knows nothing of.
//
// A valid further credential of another user is ErrTwoUsers: a planted cookie or
// link must not make a user act as another one. A further one that is bad or cannot
// be checked is ignored; while Redis hangs, that takes as long as peek or ctx allow. But
// Guessed tells of a short session id among these: it may be another user's, and the good
// credential the guesser's own.
func (a *Authenticator) Authenticate(ctx context.Context, c Credentials) (Principal, error) {
	offers := c.present()
	if len(offers) == 0 {
		return Principal{}, errNothing
	}
	guessed := false
	prove := func(o offer, lookup SessionLookup) (Principal, error) {
		p, err := a.prove(ctx, o, lookup)
		guessed = guessed || o.session && len(o.Value) < shortID && MayBeLate(err)
		return p, err
	}
	deciding, further := offers[0], offers[1:]
	p, err := prove(deciding, a.use)
	for deciding.session && errors.Is(err, ErrCredentials) && len(further) > 0 {
		deciding, further = further[0], further[1:]
		var other error
		p, other = prove(deciding, a.use)
		switch {
		case !errors.Is(other, ErrCredentials) || MayBeLate(other):
			err = other
		case !deciding.session:
			err = fmt.Errorf("%w, and %w", other, err) // the client is told of the token
		}
	}
	if err != nil {
		return Principal{}, err
	}
	for _, o := range further {
		other, err := prove(o, a.peek)
		if err == nil && other.UserID != p.UserID {
			return Principal{}, errTwoUsers
		}
	}
	p.Guessed = guessed
	return p, nil
}

// MayBeLate reports whether err means that a session does not exist. If the user has just logged
// in, it may not be written yet.
func MayBeLate(err error) bool { return errors.Is(err, errSession) }

// Deciding returns what decides who the user is: the first credential present, and behind
// session cookies also the next token. short means that it contains a session id short
// enough to be guessed.
func (c Credentials) Deciding() (value string, short bool) {
	for i, o := range c.present() {
		if i > 0 {
			value += ";" // no cookie's value has a semicolon
		}
		value += o.Value
		if !o.session {
			break
		}
		short = short || len(o.Value) < shortID
	}
	return value, short
}

// OnlySession returns the session id if one session cookie is the only credential.
func (c Credentials) OnlySession() (id string, ok bool) {
	if len(c.Cookies) != 1 || c.Cookies[0].Err != nil || c.HasToken() {
		return "", false
	}
	return c.Cookies[0].Value, true
}

// WithoutShort returns c without the session ids that Deciding calls short.
func (c Credentials) WithoutShort() Credentials {
	c.Cookies = slices.DeleteFunc(slices.Clone(c.Cookies), func(o Credential) bool { return len(o.Value) < shortID })
	return c
}

// shortID is the least length of a session id that cannot be guessed: 22 characters of base64
// have 128 bits.
const shortID = 22

type offer struct {
	Credential
	session bool // a session id, otherwise a JWT
}

func (c Credentials) present() []offer {
	all := []offer{{c.Bearer, false}}
	for _, cookie := range c.Cookies {
		all = append(all, offer{cookie, true})
	}
	all = append(all, offer{c.Query, false}, offer{c.Subprotocol, false})
	return slices.DeleteFunc(all, func(o offer) bool { return !o.Present })
}

func (a *Authenticator) prove(ctx context.Context, o offer, lookup SessionLookup) (Principal, error) {
	switch {
	case o.Err != nil:
		return Principal{}, o.Err
	case o.session:
		return sessionPrincipal(ctx, o.Value, lookup)
	}
	p, user, err := a.tokens.verify(ctx, o.Value)
	if errors.Is(err, errNotAToken) {
		if _, ok := a.keys.Load().Lookup(o.Value); ok {
			err = errKeyOfUser
		}
	}
	if user != "" {
		err = &expired{err, user}
	}
	return p, err
}

// expired is errExpired with the user of the token.
type expired struct {
	error
	userID string
}

func (e *expired) Unwrap() error { return e.error }

// ExpiredUser returns whose token has expired, if err says so; otherwise "".
func ExpiredUser(err error) string {
	if e, ok := errors.AsType[*expired](err); ok {
		return e.userID
	}
	return ""
}

// sessionPrincipal does not compare Expires with this node's clock: the lookup decides
// by the clock of Redis whether a session has expired.
func sessionPrincipal(ctx context.Context, id string, lookup SessionLookup) (Principal, error) {
	if id == "" {
		return Principal{}, errSessionForm
	}
	s, err := lookup(ctx, id)
	switch {
	case errors.Is(err, ErrSessionForm):
		return Principal{}, fmt.Errorf("%w: %w", errSessionForm, err)
	case errors.Is(err, ErrNoSession):
		return Principal{}, fmt.Errorf("%w: %w", errSession, err)
	case err != nil:
		return Principal{}, &refusal{kind: ErrUnavailable, detail: "sessions cannot be checked right now", cause: err}
	case !notify.ValidUserID(s.UserID):
		// Other programs write sessions too.
		return Principal{}, errSessionUser
	}
	return Principal{
		UserID: s.UserID, Name: s.UserID, Method: MethodSession,
		SessionHandle: s.Handle, Expires: s.Expires,
	}, nil
}

// Publisher returns the backend that a request is from, proven by an API key or a JWT
// that includes one of the scopes. Errors: ErrNoCredentials without a bearer, ErrCredentials
// if it is neither, ErrScope if it includes none of them, ErrUnavailable if the JWT's key
// cannot be fetched.
func (a *Authenticator) Publisher(ctx context.Context, bearer Credential, oneOf ...Scopes) (Principal, error) {
	p, err := a.backend(ctx, bearer)
	if err != nil {
		return Principal{}, err
	}
	if !slices.ContainsFunc(oneOf, p.Has) {
		var names []string
		for _, scope := range oneOf {
			if p.Method == MethodJWT {
				names = append(names, scope.inToken())
			} else {
				names = append(names, scope.String())
			}
		}
		detail := "the scope " + strings.Join(names, " or ") + " is required"
		switch {
		case p.withheld != "":
			detail += withheldText + p.withheld
		case p.Method == MethodJWT && p.Scopes == 0:
			detail += ", and the token has none in " + quotable(a.tokens.o.ScopeClaim, "its claim") +
				": HERALD_JWT_SCOPE_CLAIM names the claim, and HERALD_JWT_BACKENDS the tokens that may have scopes"
		}
		return Principal{}, &refusal{kind: ErrScope, detail: detail, scope: oneOf[0]}
	}
	return p, nil
}

// KeyHolder returns the Principal of an API key that has the scope, and false for everything else.
// Unlike Publisher it never waits.
func (a *Authenticator) KeyHolder(bearer Credential, scope Scopes) (Principal, bool) {
	p, ok := a.keys.Load().Lookup(bearer.Value)
	return p, ok && p.Has(scope)
}

func (a *Authenticator) backend(ctx context.Context, bearer Credential) (Principal, error) {
	switch {
	case !bearer.Present:
		return Principal{}, errNoKey
	case bearer.Err != nil && bearer.Value == "":
		return Principal{}, bearer.Err
	}
	if p, ok := a.keys.Load().Lookup(bearer.Value); ok {
		return p, nil
	}
	if bearer.Err != nil {
		return Principal{}, bearer.Err
	}
	p, err := a.tokens.Verify(ctx, bearer.Value)
	if errors.Is(err, errNotAToken) {
		err = errUnknownKey
		if strings.Contains(bearer.Value, ":") { // which no secret has
			err = errKeyPair
		}
	}
	return p, err
}
