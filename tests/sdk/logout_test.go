package sdk_test

import (
	"fmt"
	"net/http"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func logoutRoutes(s *scene, user string) {
	newCookie := func() any { return s.ok("createSession", user, nil).at("sessionId").v }
	newToken := func() any { return s.ok("userToken", gatewaytest.JWTSecret, user).v }
	inboxStatus := func(header string, credential any) value {
		response := s.g.Do("GET", "/inbox", "", fmt.Sprint(header, credential))

		return value{s.T, convert[any](response.Status)}
	}

	const asCookie, asToken = "Cookie: sid=", "Authorization: Bearer "

	first := newCookie()
	second := newCookie()
	token := newToken()

	s.ok("revokeSession", first)
	inboxStatus(asCookie, first).is(http.StatusUnauthorized)
	inboxStatus(asCookie, second).is(http.StatusOK)
	inboxStatus(asToken, token).is(http.StatusOK)

	s.ok("logoutUser", user).is(obj{"revoked": 1, "appLoginsKept": nil})
	inboxStatus(asCookie, second).is(http.StatusUnauthorized)
	inboxStatus(asToken, token).is(http.StatusUnauthorized)
	inboxStatus(asToken, newToken()).is(http.StatusOK)
}

func logoutRetries(s *scene) {
	const user = "logout-retries"

	s.ok("createSession", user, nil)
	s.sent(1)

	s.stub(problem(503, "unavailable"))
	s.ok("logoutUser", user).is(obj{"revoked": 1})
	s.sent(2)

	// A 404 means that the request has not reached the route. It is no success, even after an attempt that may have worked.
	s.stub(problem(503, "unavailable"), problem(404, "not_found"))
	s.fails("not_found", "logoutUser", user)
	s.sent(2)

	// The wait for the next second does not count towards the client's timeout. On a busy machine, an attempt may
	// still time out, but without the allowance every attempt would.
	s.client["timeout"] = 0.001
	s.client["retryFor"] = 0

	await.True(s.T, "a logout outlasts the timeout", func() bool {
		s.stub(func(w http.ResponseWriter, r *http.Request) {
			await.Within(100*time.Millisecond, func() bool { return r.Context().Err() != nil })
			_, _ = fmt.Fprint(w, `{"revoked":7}`)
		})

		return contains(s.try("logoutUser", user).Result, obj{"revoked": 7.0})
	})
}

func logoutWithAppLogins(s *scene) {
	s.use(redistest.Start(s.T).URL(), "HERALD_SESSION_FORMAT=json")

	s.ok("logoutUser", "logout-app").is(obj{"revoked": 0, "appLoginsKept": true})
}
