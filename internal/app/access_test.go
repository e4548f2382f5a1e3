//go:build unix

package app_test

import (
	"errors"
	"net/http"
	"slices"
	"testing"
	"time"

	"herald/internal/testing/apptest"
)

// This file is the table of each credential and each way to end it. Its expectations come from docs/protocol.md,
// docs/sessions.md, docs/login-cookies.md, docs/key-rotation.md and docs/openapi.yaml, so change a cell only together
// with those pages. accessrun_test.go runs the table, and accesscell_test.go has the steps of one cell.

// credentialKind groups the credentials that every ending treats alike.
type credentialKind int

const (
	datedToken    credentialKind = iota // a JWT with iat
	undatedToken                        // a JWT without iat
	tokenTicket                         // the resume ticket of a JWT
	heraldSession                       // the session that the routes for a single session end
	secondSession                       // another of Herald's sessions of the same user
	sessionTicket                       // the resume ticket of heraldSession
	appSession                          // an Express or JSON session
	appLogin                            // a cookie that HERALD_AUTH_URL checks
)

// accessCredential is a credential, and its place in a request.
type accessCredential struct {
	name       string
	kind       credentialKind
	transports []string // "inbox" stands for the inbox routes
	present    func(secret string) apptest.Credential
}

var (
	everyTransport = []string{"ws", "events", "poll", "inbox"}
	everyStream    = []string{"ws", "events", "poll"}
	onlyWebSocket  = []string{"ws"}
)

var accessCredentials = []accessCredential{
	{"token in the header", datedToken, everyTransport, inHeader("Authorization: Bearer ")},
	{"token in the query", datedToken, everyStream, inQuery("token=")},
	{"token in the subprotocol", datedToken, onlyWebSocket, inSubprotocol("bearer.")},
	{"token without iat in the header", undatedToken, everyTransport, inHeader("Authorization: Bearer ")},
	{"token without iat in the query", undatedToken, everyStream, inQuery("token=")},
	{"token without iat in the subprotocol", undatedToken, onlyWebSocket, inSubprotocol("bearer.")},
	{"ticket of a token in the query", tokenTicket, everyStream, inQuery("ticket=")},
	{"ticket of a token in the subprotocol", tokenTicket, onlyWebSocket, inSubprotocol("ticket.")},
	{"session", heraldSession, everyTransport, inHeader("Cookie: ")},
	{"second session", secondSession, everyTransport, inHeader("Cookie: ")},
	{"ticket of a session in the query", sessionTicket, everyStream, inQuery("ticket=")},
	{"ticket of a session in the subprotocol", sessionTicket, onlyWebSocket, inSubprotocol("ticket.")},
	{"session of the app", appSession, everyTransport, inHeader("Cookie: ")},
	{"login of the app", appLogin, everyTransport, inHeader("Cookie: ")},
}

// accessOutcome is the effect of an ending on a credential.
type accessOutcome struct {
	code      int  // that closes the open connection; 0: it stays open, and still receives
	status    int  // of a new connection, and of the inbox routes
	otherUser bool // the credential now belongs to another user
}

var (
	unaffected     = accessOutcome{code: 0, status: 200}
	onlyRejected   = accessOutcome{code: 0, status: 401}
	expiredForGood = accessOutcome{code: 4001, status: 401}
	revokedForGood = accessOutcome{code: 4002, status: 401}
	onlyClosed     = accessOutcome{code: 4002, status: 200}
	handedOver     = accessOutcome{code: 4002, status: 200, otherUser: true}
)

// accessOutcomes has no entry for the credentials to which an ending cannot apply.
type accessOutcomes map[credentialKind]accessOutcome

// accessEnding is a way to end a credential.
type accessEnding struct {
	name    string
	prepare func(*accessCell) error // runs before the user logs in; optional
	end     func(*accessCell) error // optional
	want    accessOutcomes

	// delayed means that a subscribed node may deliver until it has noticed the ending. Otherwise, nothing that is
	// published after end has returned may arrive.
	delayed bool
}

// oneSessionEnds is the outcome of the routes that revoke one session. With the app's sessions, they return 409.
var oneSessionEnds = accessOutcomes{
	heraldSession: revokedForGood, sessionTicket: revokedForGood,
	secondSession: unaffected, datedToken: unaffected, undatedToken: unaffected, tokenTicket: unaffected,
	appSession: unaffected,
}

var (
	byNothing = accessEnding{
		name: "bystander",
		want: accessOutcomes{
			datedToken: unaffected, undatedToken: unaffected, tokenTicket: unaffected,
			heraldSession: unaffected, sessionTicket: unaffected, appSession: unaffected, appLogin: unaffected,
		},
	}

	// Where all of Herald's sessions expire, only a token can stand by.
	byNothingWithToken = accessEnding{
		name: "bystander",
		want: accessOutcomes{datedToken: unaffected, tokenTicket: unaffected},
	}

	byEarlierLogout = accessEnding{
		name:    "logout before the login",
		prepare: (*accessCell).logOut,
		want:    accessOutcomes{datedToken: unaffected, heraldSession: unaffected, appSession: unaffected, appLogin: unaffected},
	}

	byExpiry = accessEnding{
		name:    "expiry",
		delayed: true,
		prepare: func(c *accessCell) error {
			c.lifetime = shortLifetime
			return nil
		},
		want: accessOutcomes{
			datedToken: expiredForGood, undatedToken: expiredForGood, tokenTicket: expiredForGood,
			heraldSession: expiredForGood, sessionTicket: expiredForGood, appSession: expiredForGood,
		},
	}

	byHandle = accessEnding{
		name: "DELETE of the handle",
		end:  func(c *accessCell) error { return c.deleteSession(c.session.Handle) },
		want: oneSessionEnds,
	}

	byCookieValue = accessEnding{
		name: "DELETE of the cookie value",
		end:  func(c *accessCell) error { return c.deleteSession(c.session.SessionID) },
		want: oneSessionEnds,
	}

	byCurrentSession = accessEnding{
		name: "DELETE of the current session",
		end:  (*accessCell).deleteCurrentSession,
		want: accessOutcomes{
			heraldSession: revokedForGood, sessionTicket: revokedForGood,
			secondSession: unaffected, datedToken: unaffected, undatedToken: unaffected, tokenTicket: unaffected,
			appSession: unaffected, appLogin: unaffected,
		},
	}

	byAllSessions = accessEnding{
		name: "DELETE of all sessions",
		end:  (*accessCell).deleteAllSessions,
		want: accessOutcomes{
			heraldSession: revokedForGood, secondSession: revokedForGood, sessionTicket: revokedForGood,
			datedToken: unaffected, undatedToken: unaffected, tokenTicket: unaffected,
			appSession: unaffected, appLogin: onlyClosed,
		},
	}

	byLogout = accessEnding{
		name: "logout",
		end:  (*accessCell).logOut,
		want: accessOutcomes{
			datedToken: revokedForGood, undatedToken: revokedForGood, tokenTicket: revokedForGood,
			heraldSession: revokedForGood, secondSession: revokedForGood, sessionTicket: revokedForGood,
			appSession: onlyClosed, appLogin: onlyClosed,
		},
	}

	byErasure = accessEnding{
		name: "erasure",
		end:  func(c *accessCell) error { return c.callAllNodes("DELETE", c.userPath()) },
		want: accessOutcomes{
			datedToken: revokedForGood, undatedToken: onlyClosed, tokenTicket: revokedForGood,
			heraldSession: revokedForGood, secondSession: revokedForGood, sessionTicket: revokedForGood,
			appSession: onlyClosed, appLogin: onlyClosed,
		},
	}

	byRemovedKey = accessEnding{
		name:    "removed signing key",
		delayed: true,
		prepare: func(c *accessCell) error {
			c.signWithOldKey = true
			return nil
		},
		end: func(c *accessCell) error { return c.run.removeOldKey() },
		want: accessOutcomes{
			datedToken: expiredForGood, undatedToken: expiredForGood, tokenTicket: expiredForGood,
			heraldSession: unaffected, sessionTicket: onlyRejected,
		},
	}

	byWithdrawnKey = accessEnding{
		name:    "the provider withdraws the key",
		delayed: true,
		prepare: func(c *accessCell) error {
			c.signWithOldKey = true
			return nil
		},
		end: func(c *accessCell) error { return c.run.removeOldKey() },
		want: accessOutcomes{
			datedToken: expiredForGood, undatedToken: expiredForGood, tokenTicket: expiredForGood,
			heraldSession: unaffected, sessionTicket: unaffected,
		},
	}

	byApp = accessEnding{
		name:    "the app logs out",
		delayed: true,
		end:     (*accessCell).endInApp,
		want:    accessOutcomes{appSession: revokedForGood, appLogin: expiredForGood},
	}

	byAppForOtherUser = accessEnding{
		name:    "the app changes the user",
		delayed: true,
		end:     func(c *accessCell) error { return c.storeInApp(c.otherUserID()) },
		want:    accessOutcomes{appSession: handedOver, appLogin: handedOver},
	}

	byAppAndAllSessions = accessEnding{
		name: "the app logs out, then DELETE of all sessions",
		end:  func(c *accessCell) error { return errors.Join(c.endInApp(), c.deleteAllSessions()) },
		want: accessOutcomes{appLogin: revokedForGood},
	}

	byAppAndLogout = accessEnding{
		name: "the app logs out, then logout",
		end:  func(c *accessCell) error { return errors.Join(c.endInApp(), c.logOut()) },
		want: accessOutcomes{appSession: revokedForGood, appLogin: revokedForGood},
	}
)

// shortLifetime is the life of a credential that expires during the test. A busy machine must connect within it.
const shortLifetime = 10 * time.Second

// accessDeployment is a configuration of two nodes, with the credentials and endings that are tried on it.
type accessDeployment struct {
	name     string
	cookies  string // "herald", "express", "json" or "login"
	settings []string
	events   bool // Redis announces changes to the app's sessions
	provider bool // an identity provider signs the tokens
	keyIDs   bool // the provider's keys have IDs
	kinds    []credentialKind
	endings  []accessEnding
	outages  []accessOutage // each is a run of its own, besides the run without an outage
}

func accessDeployments() []accessDeployment {
	own := []credentialKind{datedToken, undatedToken, tokenTicket, heraldSession, secondSession, sessionTicket}
	routes := []accessEnding{byNothing, byEarlierLogout, byCurrentSession, byAllSessions, byLogout, byErasure}
	singleSession := []accessEnding{byHandle, byCookieValue}
	inApp := []accessEnding{byApp, byAppForOtherUser}
	outages := []accessOutage{unsubscribed, cutOff}

	deployments := []accessDeployment{
		{
			name: "short sessions", cookies: "herald", settings: []string{"HERALD_SESSION_MAX_AGE=" + shortLifetime.String()},
			kinds: own, endings: []accessEnding{byNothingWithToken, byExpiry},
		},
		{
			name: "sessions", cookies: "herald",
			kinds: own, endings: slices.Concat(routes, singleSession), outages: outages,
		},
		{
			// A change of keys ends all tickets, so it cannot share its nodes with the other endings.
			name: "key rotation", cookies: "herald",
			kinds: own, endings: []accessEnding{byNothing, byRemovedKey},
		},
		{
			name: "provider", cookies: "herald", provider: true, keyIDs: true,
			kinds: own, endings: []accessEnding{byNothing, byWithdrawnKey},
		},
		{
			name: "provider without key IDs", cookies: "herald", provider: true,
			kinds: own, endings: []accessEnding{byNothing, byWithdrawnKey},
		},
		{
			name: "cached logins", cookies: "login", settings: []string{"HERALD_AUTH_TTL=1h"},
			kinds:   []credentialKind{appLogin},
			endings: slices.Concat(routes, []accessEnding{byAppAndAllSessions, byAppAndLogout}), outages: outages,
		},
		{
			name: "logins with periodic checks", cookies: "login", settings: []string{"HERALD_AUTH_TTL=1s"},
			kinds: []credentialKind{appLogin}, endings: slices.Concat(inApp, []accessEnding{byNothing}),
		},
		{
			name: "tokens beside express sessions", cookies: "express",
			kinds: []credentialKind{datedToken, tokenTicket}, endings: []accessEnding{byNothing, byAllSessions, byLogout},
		},
	}

	for _, format := range []string{"express", "json"} {
		deployments = append(deployments,
			accessDeployment{
				name: format + " sessions with keyspace events", cookies: format, events: true,
				kinds:   []credentialKind{appSession},
				endings: slices.Concat(routes, singleSession, inApp, []accessEnding{byAppAndLogout}), outages: outages,
			},
			accessDeployment{
				name: format + " sessions with periodic checks", cookies: format, settings: []string{"HERALD_SESSION_CHECK=1s"},
				kinds: []credentialKind{appSession}, endings: slices.Concat(inApp, []accessEnding{byNothing, byExpiry}),
			},
		)
	}

	return deployments
}

// inboxRequests are the inbox routes. Each succeeds for any user who is logged in.
var inboxRequests = []struct{ method, path, body string }{
	{http.MethodGet, "/inbox", ""},
	{http.MethodGet, "/inbox/counts", ""},
	{http.MethodPost, "/inbox/read", `{"upTo":1}`},
	{http.MethodPost, "/inbox/seen", `{"upTo":1}`},
	{http.MethodPost, "/inbox/ack", `{"upTo":1}`},
	{http.MethodPost, "/inbox/state", `{"id":1,"read":true}`},
}

// The subtests are named deployment/outage/ending/credential/transport. The cells of one deployment and outage share
// their nodes and always run together, so -run saves time only with the first two parts.
func TestEndedCredentialLosesAccessOnEveryTransport_Race(t *testing.T) {
	t.Parallel()

	for _, deployment := range accessDeployments() {
		for _, outage := range append([]accessOutage{noOutage}, deployment.outages...) {
			t.Run(deployment.name+"/"+string(outage), func(t *testing.T) {
				t.Parallel()

				run := startAccessRun(t, deployment, outage)
				defer run.report()

				run.connect()
				run.beginOutage()
				run.each((*accessCell).end)
				run.endOutage()
				run.each((*accessCell).awaitClose)
				run.checkWitness()
				run.each((*accessCell).checkDelivery)
				run.each((*accessCell).checkNewRequests)
			})
		}
	}
}

func inHeader(prefix string) func(string) apptest.Credential {
	return func(secret string) apptest.Credential { return apptest.Credential{Header: prefix + secret} }
}

func inQuery(prefix string) func(string) apptest.Credential {
	return func(secret string) apptest.Credential { return apptest.Credential{Query: prefix + secret} }
}

func inSubprotocol(prefix string) func(string) apptest.Credential {
	return func(secret string) apptest.Credential { return apptest.Credential{Subprotocol: prefix + secret} }
}
