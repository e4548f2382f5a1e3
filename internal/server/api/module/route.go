package module

import (
	"context"

	"herald/auth"
	"herald/internal/redis/redisx"
)

// Route is an operation of the HTTP API. The server adds HEAD to a GET route, and responds 405 to the
// methods that a path does not have.
type Route struct {
	Pattern string // method and path, such as "GET /users/:user/presence"
	Guard   Guard  // required
	Handle  Handler
	Status  int // of a response with a body; default 200

	// Audit is the action of the line that the server logs for each request, unless it is rejected. The line's user
	// is :user, or what the handler passes to AuditUsers.
	Audit string
	// Admin makes the admin listener serve a backend's route too, at /<Admin>. There the API key is in Herald-Key, the
	// parameters of the path are in the query, and a missing or unknown key gets 403.
	Admin string
	// AdminOnly keeps a route with Admin off the public listener.
	AdminOnly bool

	// MaxBody returns the size in bytes beyond which a body gets 413 before Handle is called. It cannot raise
	// the server's limit of 1 MiB. Default: that limit for a backend's or provider's route, else 64 KiB.
	MaxBody func() int

	// Parameters are the query parameters that a backend's write reads. Any other gets 400, unless it is one that API
	// gateways add.
	Parameters []string
	// NoBody says that a backend's POST or PUT reads no body, so that a body gets 400. No DELETE reads one.
	NoBody bool
	// Advice is added to those errors. It names the route that the caller probably wants.
	Advice string
	// RawBody makes Request.Body return the body as it was sent, whatever its type.
	RawBody bool

	// Confirm makes a POST wait for Redis's replicas (HERALD_WAIT_REPLICAS) before it responds. PUT,
	// PATCH and DELETE always wait.
	Confirm bool
	// Slots returns the slots of a Redis Cluster in which the request may have written, so that a shard
	// without replicas fails only its own users. Default: the slot of :user in the path, else those of
	// the calling user, else all.
	Slots func(Request) redisx.SlotRange
}

// AllSlots is Route.Slots for a route that writes outside its user's slot.
func AllSlots(Request) redisx.SlotRange { return redisx.AllSlots }

// Handler returns the body of the response, which is sent as JSON, or nil for 204. An error is a
// *Problem or one that the server's error table knows; any other becomes a 500.
type Handler func(Request) (any, error)

// JSON is a response body that is already encoded. It is sent byte for byte.
type JSON []byte

// OfUser returns a handler that passes the validated :user of the path to handle.
func OfUser(handle func(r Request, userID string) (any, error)) Handler {
	return func(r Request) (any, error) {
		userID, err := r.UserParam()
		if err != nil {
			return nil, err
		}
		return handle(r, userID)
	}
}

// Guard says who may call a route. The zero value is invalid, so that no route is public by accident.
type Guard struct {
	Caller Caller
	Scopes []auth.Scopes // of a backend, which needs one of them

	Password func(string) bool // of a provider
}

// Caller is a kind of client.
type Caller int

// The callers. The routes of ByUser and ByBrowser support CORS, and also exist for each demo user.
const (
	ByBackend Caller = iota + 1
	ByUser
	ByBrowser
	ByAnyone
	ByProvider
)

// Backend admits an API key or JWT that has one of the scopes.
func Backend(scope auth.Scopes, or ...auth.Scopes) Guard {
	return Guard{Caller: ByBackend, Scopes: append([]auth.Scopes{scope}, or...)}
}

// Provider admits another service's webhook by the password of HTTP Basic, with any user name.
func Provider(valid func(password string) bool) Guard {
	return Guard{Caller: ByProvider, Password: valid}
}

var (
	// User admits a user's JWT or session cookie. It checks the Origin and the user's request limit.
	User = Guard{Caller: ByUser}
	// Browser admits everyone to a route for browsers. The handler checks the credentials.
	Browser = Guard{Caller: ByBrowser}
	// Anyone admits everyone.
	Anyone = Guard{Caller: ByAnyone}
)

// Request is an HTTP request that has passed its route's guard. It and its body are valid until the
// handler returns; strings may be kept. A handler can return the errors of its methods as they are.
type Request interface {
	// Context ends when the server shuts down.
	Context() context.Context
	// Principal returns the backend or user that the guard has admitted.
	Principal() auth.Principal
	// Param returns a parameter of the path, unescaped.
	Param(name string) (string, error)
	// UserParam returns the parameter :user, which must be a valid user id.
	UserParam() (string, error)
	// Query returns every value of a query parameter.
	Query(name string) []string
	// Header returns every value of a header.
	Header(name string) []string
	// SessionCookies returns the values of the session cookies, valid or not.
	SessionCookies() []string
	// Body returns the body, whose Content-Type must be JSON unless a provider has sent it. See Route.RawBody.
	Body() ([]byte, error)
	// CheckedBody is Body for parsers that do not say where the JSON is malformed.
	CheckedBody() ([]byte, error)
	// Guess calls check for a credential that the handler verifies itself. A wrong one counts against
	// the client's address (HERALD_CONNECT_LIMIT). Over that limit Guess fails without calling check.
	Guess(credential string, check func() (wrong bool)) error
}

// AuditUsers names the users for Route.Audit, if the path has none.
func AuditUsers(r Request, userIDs ...string) {
	if audited, ok := r.(interface{ AuditUsers(...string) }); ok {
		audited.AuditUsers(userIDs...)
	}
}

// WroteTo replaces Route.Slots for this request, if only the handler can tell the slots.
func WroteTo(r Request, slots ...redisx.SlotRange) {
	if confirmed, ok := r.(interface{ WroteTo([]redisx.SlotRange) }); ok {
		confirmed.WroteTo(slots)
	}
}

// Problem is an error with its HTTP response. Code must be one of those in docs/openapi.yaml.
type Problem struct {
	Status     int
	Code       string
	Detail     string
	RetryAfter int // seconds; 0: no Retry-After
}

func (p *Problem) Error() string { return p.Code + ": " + p.Detail }
