package release

import (
	"fmt"
	"net/http"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// logoutScenes are stored scenes about logging a user out everywhere.
var logoutScenes = []scene{
	logoutSample.scene(),
	recentLogoutSample.scene(),
	{"logged-out-tickets", playTicketsAfterALogout},
}

// issueToken is like token, but the token says when it was issued.
func (p *player) issueToken() string {
	now := time.Now()
	claims := gatewaytest.Claims{"sub": p.user, "iat": now.Unix(), "exp": now.Add(time.Hour).Unix()}

	return "Authorization: Bearer " + gatewaytest.Token(claims)
}

// logoutSample leaves the mark of a logout, and keeps a token from before it and one from after it.
var logoutSample = sample{"logged-out", "0.13.0", func(p *player, kept map[string]string) {
	kept["earlier"] = p.issueToken()
	p.call("before the logout", "GET /inbox/counts", "", kept["earlier"])

	p.call("log out", "POST /users/$user/logout", "", key)
	kept["later"] = p.issueToken()

	// Twenty minutes later, another logout would take the user off the list of recent ones. Then only the mark is left.
	p.call("log out another user", "POST /users/$user-2/logout", "", key)
	must(p.t, p.redis.ZRem(p.t.Context(), "logouts1", p.user).Err())
}, func(p *player, kept map[string]string) {
	p.call("later token", "GET /inbox/counts", "", kept["later"])
	p.rejected("earlier token", "GET /inbox/counts", "", kept["earlier"])
	p.rejected("token without iat", "GET /inbox/counts", "", p.token())

	p.call("erase", "DELETE /users/$user", "", key)
	p.rejected("earlier token after an erasure", "GET /inbox/counts", "", kept["earlier"])
}}

// recentLogoutSample is like logoutSample, but the user is also on the list of recent logouts.
var recentLogoutSample = sample{"just-logged-out", "0.14.0", func(p *player, kept map[string]string) {
	kept["earlier"] = p.issueToken()
	p.call("log out", "POST /users/$user/logout", "", key)
	kept["later"] = p.issueToken()
}, func(p *player, kept map[string]string) {
	p.call("later token", "GET /inbox/counts", "", kept["later"])
	p.rejected("earlier token", "GET /inbox/counts", "", kept["earlier"])

	_, status := p.tryDial("", kept["earlier"])
	p.record("earlier token on a WebSocket", fmt.Sprint(status))
}}

// playTicketsAfterALogout uses the list of recent logouts, by which a new node rejects resume tickets. It is no sample,
// because a ticket has expired when a sample is read.
func playTicketsAfterALogout(p *player) func() {
	ticketOf := func(userID string) string {
		c := p.dial("", "Authorization: Bearer "+gatewaytest.UserToken(userID))
		defer c.close()

		return fmt.Sprint("?ticket=", c.next("hello")["ticket"])
	}

	ended := ticketOf(p.user)
	bystanders := ticketOf(p.user + "-bystander")
	p.call("log out", "POST /users/$user/logout", "", key)

	return func() {
		var c *client

		await.True(p.t, "another user's ticket to be accepted", func() bool { // a node rejects all at its start
			c, _ = p.tryDial(bystanders, fromSite)
			return c != nil
		})
		c.close()

		_, status := p.tryDial(ended, fromSite)
		if status != http.StatusUnauthorized {
			p.t.Errorf("%s: the ticket from before the logout gets %d", p.user, status)
		}
	}
}

// playSessionRedis is the scene about an app whose sessions are in a Redis of their own.
func playSessionRedis(p *player) func() {
	sessions, setting := p.startOwnRedis()
	must(p.t, sessions.Set(p.t.Context(), "app:0123456789", `{"id":"`+p.user+`"}`, time.Hour).Err())

	defer p.with("HERALD_SESSION_"+setting, "HERALD_SESSION_FORMAT=json", "HERALD_SESSION_PREFIX=app:",
		"HERALD_SESSION_COOKIE=app", "HERALD_SESSION_USER_PATH=id", "HERALD_DEMO=off")()

	p.call("current", "GET /sessions/current", "", "Cookie: app=0123456789")
	p.call("log out", "POST /users/$user/logout", "", key)
	p.metrics("herald_session_redis_up")

	return nil
}
