package server

import (
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/limiter"
)

// strayCookies prove no one. Browsers send them unasked.
var strayCookies = map[string]string{"another program's": "sid=abc", "an ended session's": unknownSession, "an empty one": "sid="}

// A page that sends a token knows nothing of a cookie that the browser adds.
func TestAnotherProgramsCookieDoesNotKeepMyTokenOut(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	token := gatewaytest.UserToken("42")
	for name, cookie := range strayCookies {
		if status, _ := h.ask("?token="+token, "Cookie", cookie); status != 426 {
			t.Errorf("%s, and ?token=: %d", name, status)
		}
		if status, _ := h.ask("", "Cookie", cookie, "Sec-WebSocket-Protocol", "herald.v1, bearer."+token); status != 426 {
			t.Errorf("%s, and a subprotocol: %d", name, status)
		}
	}
	if status, code := h.ask("?token="+token, "Cookie", h.cookie("43")); status != 400 || code != "two_users" {
		t.Errorf("a live session of another user: %d %s", status, code)
	}
}

// Otherwise the return of many such users would count as refused credentials of their address.
func TestAnotherProgramsCookieDoesNotKeepMyTicketOut(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, withLimits(limiter.Limit{N: 1, Per: time.Hour}, limiter.Limit{N: 9, Per: time.Hour}, limiter.Limit{}))
	h.awaitTickets()
	byToken, _ := h.returning("?token=" + gatewaytest.UserToken("42"))
	ticket := "?ticket=" + byToken.next().Ticket
	for name, cookie := range strayCookies {
		if status, _ := h.ask(ticket, "Cookie", cookie); status != 426 {
			t.Errorf("%s: %d", name, status)
		}
	}
	// Who has logged in as another user since is that user, and a session's ticket needs its session.
	other := h.cookie("43")
	if resp, body := h.request("GET", "/poll"+ticket+"&wait=0", "", "Authorization", "", "Cookie", other); !strings.Contains(body, `"userId":"43"`) {
		t.Errorf("a live session of another user: %s %s", resp.Status, body)
	}
	bySession := h.connectWith(other, "").next().Ticket
	if status, _ := h.ask("?ticket="+bySession, "Cookie", unknownSession); status != 401 {
		t.Errorf("a session's ticket beside another session's cookie: %d", status)
	}
}

// Where trying might find a short session id, it is not looked up. My long one is.
func TestInANoisyOfficeAnotherProgramsShortCookieDoesNotKeepMeOut(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, withLimits(limiter.Limit{N: 1, Per: time.Hour}, limiter.Limit{}, limiter.Limit{}))
	for range 3 {
		h.ask("", "Cookie", unknownSession)
	}
	if status, _ := h.ask("", "Cookie", "sid=abc; "+h.cookie("42")); status != 426 {
		t.Errorf("a live session: %d", status)
	}
	if status, _ := h.ask("?token="+gatewaytest.UserToken("42"), "Cookie", "sid=abc"); status != 426 {
		t.Errorf("a token: %d", status)
	}
	if status, _ := h.ask("", "Cookie", "sid=abc"); status != 429 {
		t.Errorf("the short one alone: %d, want 429", status)
	}
}

// Good credentials of one's own do not make guesses free.
func TestAUserCannotGuessShortSessionsBesideTheirOwnCredentials(t *testing.T) {
	t.Parallel()
	for name, own := range map[string]struct{ authorization, cookie string }{
		"a token":   {"Bearer " + gatewaytest.UserToken("42"), "sid="},
		"a session": {"", sessionCookie + "-whose-id-is-long; sid="},
	} {
		t.Run(name, func(t *testing.T) {
			h := newTestServer(t, withForeign(func(*testServer) {}), withLimits(limiter.Limit{N: 3, Per: time.Hour}, limiter.Limit{}, limiter.Limit{}))
			h.keepSession(sessionKey+"-whose-id-is-long", "42")
			h.keepSession("session:session-of-43", "43")
			guess := func(id string) int {
				resp, _ := h.request("GET", "/inbox", "", "Authorization", own.authorization, "Cookie", own.cookie+id)
				return resp.StatusCode
			}
			if status := guess("session-of-43"); status != 400 {
				t.Errorf("two users: %d", status)
			}
			for range 4 {
				if status := guess("a-wrong-guess"); status != 200 {
					t.Errorf("beside an unknown session: %d", status)
				}
			}
			if status := guess("session-of-43"); status != 200 {
				t.Errorf("after too many guesses a right one makes a difference: %d", status)
			}
		})
	}
}
