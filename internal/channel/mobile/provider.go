package mobile

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"
)

// The mocks of FCM, APNs and Expo are made from their documents and source code, and ".ci/run race" compares
// our requests with those of firebase-admin, expo-server-sdk and @parse/node-apn.

// provider sends to one app's devices through one service. It is safe for concurrent use.
type provider interface {
	// send makes one attempt, and a second one if the service wants a new bearer token. It returns soon
	// after ctx ends.
	send(ctx context.Context, token string, p Push) response
	// checkToken says why the service cannot have issued a token. The error does not repeat the token.
	checkToken(token string) error
}

// verdict says what a response means for the message, the device and the app.
type verdict int

const (
	accepted verdict = iota
	gone             // the service says that the token no longer exists
	// badToken fails this device only, which is kept. Users choose their tokens, so every error that a
	// token can cause belongs here and not to badCredentials.
	badToken
	refused        // the service will never accept this message
	retry          // the service is busy or did not respond
	badCredentials // the app's credentials or settings are wrong: no message can be sent
)

// response is what a service has said about one push.
type response struct {
	verdict    verdict
	status     int           // 0 without a response
	retryAfter time.Duration // 0: the caller decides
	detail     string        // contains no token or key
	goneAt     time.Time     // with gone, if known: a later registration of the token is valid
	doubtful   bool          // with badCredentials or refused: the response does not say whether the token or the app is the cause
	ticket     string        // with accepted, from Expo: the id of the receipt
}

// meaning is the verdict for one of a service's error codes, and advice for the operator.
type meaning struct {
	verdict verdict
	advice  string
}

var errorCode = regexp.MustCompile(`^[A-Za-z_]{1,48}$`)

// judge classifies an error by its code, or else by its status. The detail has only the code, because the
// services' messages quote tokens.
func (r reply) judge(code string, known map[string]meaning) response {
	m, ok := known[code]
	switch {
	case r.status >= 500:
		m = meaning{verdict: retry}
	case ok:
	case r.status == http.StatusTooManyRequests, r.status == http.StatusRequestTimeout:
		m.verdict = retry
	case r.status == http.StatusUnauthorized, r.status == http.StatusForbidden:
		m = meaning{badCredentials, "the app's credentials are rejected"}
	case r.status/100 == 3, r.status == http.StatusNotFound, r.status == http.StatusMethodNotAllowed:
		m = meaning{badCredentials, "the app's url or project is wrong"}
	default:
		m.verdict = refused
	}
	if !errorCode.MatchString(code) {
		code = fmt.Sprint("status ", r.status)
	}
	return response{
		verdict: m.verdict, status: r.status, retryAfter: r.retryAfter, doubtful: m.verdict == refused && !ok && r.status != http.StatusRequestEntityTooLarge,
		detail: strings.TrimSuffix(code+": "+m.advice, ": "),
	}
}

// unanswered is the response to a request that failed with err.
func unanswered(err error) response { return response{verdict: retry, detail: err.Error()} }
