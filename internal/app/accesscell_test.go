//go:build unix

package app_test

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// accessCell is one credential on one transport, with one ending and a user of its own. Its steps run in goroutines, so
// they return errors instead of failing the test.
type accessCell struct {
	run        *accessRun
	ending     accessEnding
	credential accessCredential
	transport  string
	want       accessOutcome
	userID     string

	lifetime       time.Duration
	signWithOldKey bool

	session   gatewaytest.Session // Herald's session; otherwise SessionID is the ID of the app's session or login
	cookie    string              // name=value of session
	presented apptest.Credential
	conn      *apptest.Connection // nil for the inbox routes

	retry     func() error // repeats an ending that got a 503 during the outage; may be nil
	ended     bool         // from now on, a connection that should close must receive nothing
	required  []string     // messages that must arrive
	forbidden []string     // messages that must not arrive
	err       error
}

func (c *accessCell) userPath() string    { return "/users/" + url.PathEscape(c.userID) }
func (c *accessCell) otherUserID() string { return "other|" + c.userID }

// logIn gives the user a cookie, and the cell's credential.
func (c *accessCell) logIn() error {
	if c.ending.prepare != nil {
		err := c.ending.prepare(c)
		if err != nil {
			return err
		}
	}

	err := c.createCookie()
	if err != nil {
		return err
	}

	secret := c.cookie
	behindTicket := ""

	switch c.credential.kind {
	case datedToken, undatedToken:
		secret = c.token()
	case secondSession:
		var second gatewaytest.Session
		second, err = c.createSession()
		secret = "sid=" + second.SessionID
	case tokenTicket:
		behindTicket = "Authorization: Bearer " + c.token()
		secret, err = c.ticket(behindTicket)
	case sessionTicket:
		behindTicket = "Cookie: " + c.cookie
		secret, err = c.ticket(behindTicket)
	}

	c.presented = c.credential.present(secret)
	c.presented.Fallback = behindTicket

	return err
}

func (c *accessCell) createCookie() (err error) {
	if c.run.cookies == "herald" {
		c.session, err = c.createSession()
		c.cookie = "sid=" + c.session.SessionID

		return err
	}

	id := rand.Text()
	c.session = gatewaytest.Session{SessionID: id, Handle: fmt.Sprintf("%x", sha256.Sum256([]byte(id)))}

	switch c.run.cookies {
	case "express":
		mac := hmac.New(sha256.New, []byte(expressSecret))
		mac.Write([]byte(id))
		c.cookie = "connect.sid=" + url.QueryEscape("s:"+id+"."+base64.RawStdEncoding.EncodeToString(mac.Sum(nil)))
	case "json":
		c.cookie = "sid=" + id
	case "login":
		c.cookie = "login=" + id
	}

	return c.storeInApp(c.userID)
}

func (c *accessCell) createSession() (session gatewaytest.Session, err error) {
	body, err := c.call(http.StatusCreated, "POST", "/sessions", fmt.Sprintf(`{"userId":%q}`, c.userID), gatewaytest.BearerKey)
	if err != nil {
		return session, err
	}

	err = json.Unmarshal([]byte(body), &session)

	return session, err
}

func (c *accessCell) token() string {
	claims := gatewaytest.Claims{"sub": c.userID, "exp": time.Now().Add(c.lifetime).Unix()}
	if c.credential.kind != undatedToken {
		claims["iat"] = time.Now().Unix()
	}

	switch {
	case c.run.provider && c.signWithOldKey:
		return c.run.issuer.Token(oldKeyID, claims)
	case c.run.provider:
		return c.run.issuer.Token("current", claims)
	case c.signWithOldKey:
		return gatewaytest.SignToken(gatewaytest.Claims{"alg": "HS256", "kid": oldKeyID}, claims, oldKeySecret)
	}

	return gatewaytest.Token(claims)
}

func (c *accessCell) ticket(header string) (string, error) {
	greeting, err := c.run.node.Greet("events", apptest.Credential{Header: header})
	if err == nil && greeting.Ticket == "" {
		err = fmt.Errorf("got no ticket: %+v", greeting)
	}

	return greeting.Ticket, err
}

func (c *accessCell) appSessionKey() string {
	if c.run.cookies == "express" {
		return "sess:" + c.session.SessionID
	}

	return "session:" + c.session.SessionID
}

// storeInApp makes the app's session or login belong to a user.
func (c *accessCell) storeInApp(userID string) error {
	format := `{"userId":%q}`

	switch c.run.cookies {
	case "login":
		c.run.logins.Store(c.session.SessionID, userID)
		return nil
	case "express":
		format = `{"cookie":{},"passport":{"user":%q}}`
	}

	return c.run.rdb.Set(c.run.t.Context(), c.appSessionKey(), fmt.Sprintf(format, userID), c.lifetime).Err()
}

func (c *accessCell) endInApp() error {
	if c.run.cookies == "login" {
		c.run.logins.Delete(c.session.SessionID)
		return nil
	}

	return c.run.rdb.Del(c.run.t.Context(), c.appSessionKey()).Err()
}

// sessionRouteStatus is the status of the routes that manage only Herald's own sessions.
func (c *accessCell) sessionRouteStatus() int {
	if c.run.cookies == "herald" {
		return http.StatusOK
	}

	return http.StatusConflict
}

func (c *accessCell) deleteSession(name string) error {
	_, err := c.call(c.sessionRouteStatus(), "DELETE", "/sessions/"+name, "", gatewaytest.BearerKey)

	return err
}

func (c *accessCell) deleteCurrentSession() error {
	_, err := c.call(c.sessionRouteStatus(), "DELETE", "/sessions/current", "", "Cookie: "+c.cookie, "Origin: "+c.run.backend.URL)

	return err
}

func (c *accessCell) deleteAllSessions() error {
	if c.run.cookies == "login" {
		return c.callAllNodes("DELETE", c.userPath()+"/sessions")
	}

	_, err := c.call(c.sessionRouteStatus(), "DELETE", c.userPath()+"/sessions", "", gatewaytest.BearerKey)

	return err
}

// logOut does not retry after an outage, because a node must find a missed logout by itself.
func (c *accessCell) logOut() error {
	err := c.callAllNodes("POST", c.userPath()+"/logout")
	c.retry = nil

	return err
}

// callAllNodes calls a route that every node must confirm. During an outage it expects a 503, and sets retry.
func (c *accessCell) callAllNodes(method, path string) error {
	status := http.StatusOK

	if c.run.down {
		status = http.StatusServiceUnavailable
		c.retry = func() error { return c.callAllNodes(method, path) }
	}

	_, err := c.call(status, method, path, "", gatewaytest.BearerKey)

	return err
}

// call sends a request to the backend's node. It retries an unexpected 503 as the manual says to, because a stalled
// node counts as silent.
func (c *accessCell) call(status int, method, path, body string, header ...string) (string, error) {
	var response gatewaytest.Answer
	var err error

	await.Within(accessTimeout, func() bool {
		response, err = c.run.backend.Try(method, path, body, header...)

		return response.Status == status || response.Status != http.StatusServiceUnavailable
	})

	if err == nil && response.Status != status {
		err = fmt.Errorf("%s %s: got %d %s, want %d", method, path, response.Status, response.Body, status)
	}

	return response.Body, err
}

// publish sends a stored and an ephemeral notification, and notes whether they must arrive, or must not.
func (c *accessCell) publish(when string) error {
	if c.retry != nil {
		return nil // nothing is promised until the retry has succeeded
	}

	stored := "stored " + when
	ephemeral := "ephemeral " + when

	switch {
	case c.want.code != 0 && c.ended:
		c.forbidden = append(c.forbidden, stored, ephemeral)
	case c.want.code != 0:
		return nil // a poll must keep waiting, to get its close code
	case c.run.down || c.transport == "poll": // ephemeral notifications are lost in an outage, and between two polls
		c.required = append(c.required, stored)
	default:
		c.required = append(c.required, stored, ephemeral)
	}

	body := fmt.Sprintf(`{"notifications":[{"userId":%q,"message":%q,"ephemeral":true},{"userId":%[1]q,"message":%[3]q}]}`, c.userID, ephemeral, stored)
	_, err := c.call(http.StatusOK, "POST", "/notify/batch", body, gatewaytest.BearerKey)

	return err
}

// checkAccess shows that the credential works before its ending. The run has opened the polls already.
func (c *accessCell) checkAccess() error {
	switch c.transport {
	case "inbox":
		return c.checkInboxRoutes(http.StatusOK)
	case "poll":
		return nil
	}

	c.conn = c.run.node.Connect(c.transport, c.presented)

	greeting, err := c.conn.Greeting()
	if err == nil && greeting.UserID != c.userID {
		err = fmt.Errorf("before the ending, connecting got %+v", greeting)
	}

	return err
}

// end ends the credential, and publishes right afterwards.
func (c *accessCell) end() error {
	if c.ending.end != nil {
		err := c.ending.end(c)
		if err != nil {
			return err
		}
	}

	c.ended = c.run.down || !c.ending.delayed

	err := c.publish("after the ending")
	if err != nil {
		return err
	}

	if c.run.down && c.retry == nil && c.want.status == http.StatusUnauthorized {
		return c.checkRejectedDuringOutage()
	}

	return nil
}

func (c *accessCell) checkRejectedDuringOutage() error {
	status, err := c.newRequestStatus()
	if err == nil && status != http.StatusUnauthorized && status != http.StatusServiceUnavailable {
		err = fmt.Errorf("during the outage, a new request got %d, want 401 or 503", status)
	}

	return err
}

func (c *accessCell) newRequestStatus() (int, error) {
	if c.transport == "inbox" {
		response, err := c.request("GET", "/inbox", "")
		return response.Status, err
	}

	greeting, err := c.run.node.Greet(c.transport, c.presented)

	return greeting.Status, err
}

// awaitClose waits for the ending to take effect.
func (c *accessCell) awaitClose() error {
	if retry := c.retry; retry != nil {
		c.retry = nil

		err := errors.Join(retry(), c.publish("after the retry"))
		if err != nil {
			return err
		}
	}

	c.ended = true

	if c.want.code == 0 {
		return nil
	}

	if c.conn == nil {
		c.awaitDelayedEnding()
		return nil
	}

	await.Within(accessTimeout, func() bool {
		ended, _, _ := c.conn.Ended()
		return ended || len(c.leaked()) > 0
	})

	ended, code, cause := c.conn.Ended()
	leaked := c.leaked()

	switch {
	case len(leaked) > 0:
		return fmt.Errorf("the connection received %q", leaked)
	case !ended:
		return fmt.Errorf("the connection stayed open, want close code %d", c.want.code)
	case code != c.want.code:
		return fmt.Errorf("got close code %d (%v), want %d", code, cause, c.want.code)
	}

	return nil
}

// awaitDelayedEnding waits for an ending that no connection announces. checkNewRequests reports a timeout.
func (c *accessCell) awaitDelayedEnding() {
	if !c.ending.delayed {
		return
	}

	await.Within(accessTimeout, func() bool {
		response, _ := c.request("GET", "/sessions/current", "")
		if c.want.otherUser {
			return strings.Contains(response.Body, c.otherUserID())
		}

		return response.Status == c.want.status
	})
}

func (c *accessCell) leaked() []string {
	return slices.DeleteFunc(c.conn.Messages(), func(message string) bool { return !slices.Contains(c.forbidden, message) })
}

// checkDelivery publishes once more, after all endings of the run have taken effect. A connection that should stay open
// must have received everything.
func (c *accessCell) checkDelivery() error {
	err := c.publish("at the end")
	if err != nil || c.conn == nil || c.want.code != 0 {
		return err
	}

	await.Within(accessTimeout, func() bool {
		ended, _, _ := c.conn.Ended()
		return ended || slices.Contains(c.conn.Messages(), "stored at the end")
	})

	ended, code, cause := c.conn.Ended()
	if ended {
		return fmt.Errorf("got close code %d (%v), want an open connection", code, cause)
	}

	received := c.conn.Messages()
	for _, message := range c.required {
		if !slices.Contains(received, message) {
			return fmt.Errorf("the connection received %q, but not %q", received, message)
		}
	}

	return nil
}

// checkNewRequests uses the credential again, for a new connection and for the inbox.
func (c *accessCell) checkNewRequests() error {
	if c.transport == "inbox" {
		return c.checkInboxRoutes(c.want.status)
	}

	greeting, err := c.run.node.Greet(c.transport, c.presented)

	// The protocol lets a node reject a valid ticket. The client then uses its real credentials.
	if greeting.Status == http.StatusUnauthorized && c.want.status == http.StatusOK && c.presented.Fallback != "" {
		greeting, err = c.run.node.Greet(c.transport, apptest.Credential{Header: c.presented.Fallback})
	}

	userID := c.userID
	if c.want.otherUser {
		userID = c.otherUserID()
	}

	switch {
	case err != nil:
		return err
	case greeting.Status != c.want.status:
		return fmt.Errorf("a new connection got %d, want %d", greeting.Status, c.want.status)
	case greeting.Status == http.StatusOK && greeting.UserID != userID:
		return fmt.Errorf("a new connection belongs to %q, want %q", greeting.UserID, userID)
	case c.presented.Header == "": // tickets and tokens in a URL only open streams
		return c.checkInboxRoute(http.StatusUnauthorized, "GET", "/inbox", "")
	}

	return c.checkInboxRoute(c.want.status, "GET", "/inbox", "")
}

func (c *accessCell) checkInboxRoutes(status int) (err error) {
	for _, r := range inboxRequests {
		err = errors.Join(err, c.checkInboxRoute(status, r.method, r.path, r.body))
	}

	return err
}

func (c *accessCell) checkInboxRoute(status int, method, path, body string) error {
	response, err := c.request(method, path, body)
	if err != nil {
		return err
	}

	if response.Status != status {
		return fmt.Errorf("%s %s: got %d %s, want %d", method, path, response.Status, response.Body, status)
	}

	listed := strings.Contains(response.Body, "stored at the end")
	wantListed := status == http.StatusOK && c.ended && !c.want.otherUser

	if path == "/inbox" && listed != wantListed {
		return fmt.Errorf("the inbox lists the user's last notification: %t, want %t", listed, wantListed)
	}

	return nil
}

// request sends a request of the user's page to the user's node.
func (c *accessCell) request(method, path, body string) (gatewaytest.Answer, error) {
	return c.run.node.Try(method, path+"?"+c.presented.Query, body, c.presented.Header, "Origin: "+c.run.node.URL)
}
