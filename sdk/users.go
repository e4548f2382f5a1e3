package sdk

import (
	"context"
	"encoding/json"
	"slices"
	"time"
)

// Session is a user's login to the gateway.
type Session struct {
	// The secret to set as the browser's cookie. Only [Client.CreateSession] returns it.
	SessionID string `json:"sessionId,omitzero"`

	// The name by which you update or revoke the session. It grants no access.
	Handle string `json:"handle"`

	// The user's ID.
	UserID string `json:"userId"`

	// When the session was created.
	CreatedAt time.Time `json:"createdAt"`

	// When the session was last used.
	LastUsedAt time.Time `json:"lastUsedAt"`

	// When the session expires unless it is used again.
	ExpiresAt time.Time `json:"expiresAt"`

	// When the session expires even if it is in use.
	AbsoluteExpiresAt time.Time `json:"absoluteExpiresAt"`

	// The fields that your backend has stored with the session.
	Data json.RawMessage `json:"data,omitzero"`
}

// CreateSession creates a gateway session, which logs a user in to Herald.
//
// Set the result's SessionID as the browser's cookie "sid". The SDK doesn't retry a request that
// may have reached the gateway.
//
// data is an optional set of your own fields to store with the session: at most 128 fields and 64
// KiB. It can be nil.
//
// It returns the new session. No other call returns its SessionID.
//
// The API key needs the scope "sessions".
func (c *Client) CreateSession(ctx context.Context, userID string, data map[string]any) (Session, error) {
	r := to("POST", "sessions")
	r.once = true
	return call[Session](ctx, c, r, map[string]any{"userId": userID, "data": data})
}

// UpdateSession changes the data that is stored with a session.
//
// handle is the session's handle, from [Client.CreateSession] or [Client.ListSessions]. data is the
// set of fields to replace. A value of nil removes a field.
//
// It returns the session after the change.
//
// The API key needs the scope "sessions".
func (c *Client) UpdateSession(ctx context.Context, handle string, data map[string]any) (Session, error) {
	return call[Session](ctx, c, to("PATCH", "sessions", handle), map[string]any{"data": data})
}

// ListSessions lists a user's gateway sessions.
//
// It returns the sessions, newest first and without their secrets.
//
// The API key needs the scope "sessions".
func (c *Client) ListSessions(ctx context.Context, userID string) ([]Session, error) {
	response, err := call[struct{ Sessions []Session }](ctx, c, to("GET", "users", userID, "sessions"), nil)
	return response.Sessions, err
}

// RevokeSession ends one session. Herald closes the session's connections, and removes its push
// subscriptions.
//
// handle is the session's handle, from [Client.CreateSession] or [Client.ListSessions]. You can
// also pass the value of the session's cookie.
//
// The API key needs the scope "sessions".
func (c *Client) RevokeSession(ctx context.Context, handle string) error {
	return c.do(ctx, to("DELETE", "sessions", handle), nil)
}

// RevokeSessions ends all of a user's gateway sessions.
//
// Herald closes the sessions' connections, and removes the push subscriptions that weren't made
// with a JWT. With HERALD_AUTH_URL, it also forgets the user's cached logins.
//
// The user's tokens keep working. To end those too, use [Client.LogoutUser].
//
// The API key needs the scope "sessions".
func (c *Client) RevokeSessions(ctx context.Context, userID string) error {
	return c.do(ctx, to("DELETE", "users", userID, "sessions"), nil)
}

// LogoutResult is the result of [Client.LogoutUser].
type LogoutResult struct {
	// The number of gateway sessions that were ended. After a retry, it covers only the last
	// attempt.
	Revoked int `json:"revoked"`

	// Whether Herald accepts your app's own cookies, which work until your app ends their sessions.
	AppLoginsKept bool `json:"appLoginsKept,omitzero"`
}

// LogoutUser logs a user out everywhere, for example after a password change.
//
// Herald ends the user's gateway sessions, forgets their cached logins, closes all of their
// connections, and removes their push subscriptions and devices. It rejects the user's earlier
// tokens for good, and those without an "iat" claim for 30 days. It never ends your app's own
// sessions.
//
// The call waits for up to a second, so that a token that you issue afterwards works. It is safe to
// retry.
//
// It returns the number of sessions that were ended, and whether your app's cookies still work.
//
// The API key needs the scope "sessions".
func (c *Client) LogoutUser(ctx context.Context, userID string) (LogoutResult, error) {
	r := to("POST", "users", userID, "logout")
	r.wait = time.Second // the gateway responds at the next whole second

	return call[LogoutResult](ctx, c, r, nil)
}

// PushSubscription is a browser in which a user has subscribed to Web Push.
type PushSubscription struct {
	// The subscription's ID.
	ID string `json:"id"`

	// The host of the browser's push service.
	Host string `json:"host"`

	// The origin of the page that subscribed.
	Origin string `json:"origin,omitzero"`

	// The language of the browser's push notifications.
	Locale string `json:"locale,omitzero"`

	// The handle of the session that subscribed.
	Session string `json:"session,omitzero"`

	// When a page last renewed the subscription.
	RenewedAt time.Time `json:"renewedAt"`

	// Whether the browser gets no push notifications until a page renews the subscription.
	Suspended bool `json:"suspended,omitzero"`
}

// ListPushSubscriptions lists the browsers in which a user has subscribed to Web Push.
//
// It returns the subscriptions, newest first and without their endpoints and keys.
//
// The API key needs the scope "sessions".
func (c *Client) ListPushSubscriptions(ctx context.Context, userID string) ([]PushSubscription, error) {
	response, err := call[struct{ Subscriptions []PushSubscription }](ctx, c, to("GET", "users", userID, "push", "subscriptions"), nil)
	return response.Subscriptions, err
}

// RemovePushSubscription removes one Web Push subscription, so that its browser gets no more push
// notifications.
//
// id is the subscription's ID, from [Client.ListPushSubscriptions].
//
// The API key needs the scope "sessions".
func (c *Client) RemovePushSubscription(ctx context.Context, userID, id string) error {
	return c.do(ctx, to("DELETE", "users", userID, "push", "subscriptions", id), nil)
}

// RemovePushSubscriptions removes all of a user's Web Push subscriptions.
//
// The API key needs the scope "sessions".
func (c *Client) RemovePushSubscriptions(ctx context.Context, userID string) error {
	return c.do(ctx, to("DELETE", "users", userID, "push", "subscriptions"), nil)
}

// Presence is a user's online status, across all nodes.
type Presence struct {
	// The user's ID. Only [Client.QueryPresence] sets it.
	UserID string `json:"userId,omitzero"`

	// Whether the user has an open connection.
	Online bool `json:"online"`

	// The number of open connections.
	Connections int `json:"connections"`

	// The number of nodes that the user is connected to.
	Nodes int `json:"nodes"`

	// Set instead of the status if the user's shard of a Redis Cluster is down.
	Error string `json:"error,omitzero"`
}

// GetPresence checks whether a user is online, which means that they have an open connection to any
// node.
//
// It returns the user's presence.
//
// The API key needs the scope "online" or "presence".
func (c *Client) GetPresence(ctx context.Context, userID string) (Presence, error) {
	return call[Presence](ctx, c, to("GET", "users", userID, "presence"), nil)
}

// QueryPresence checks which of several users are online.
//
// userIDs is a list of user IDs, of any length.
//
// It returns the presence of each user, in the order of the list and without duplicates.
//
// The API key needs the scope "online" or "presence".
func (c *Client) QueryPresence(ctx context.Context, userIDs []string) ([]Presence, error) {
	all := []Presence{}
	for chunk := range slices.Chunk(distinct(userIDs), maxRecipients) {
		response, err := call[struct{ Results []Presence }](ctx, c, to("POST", "presence"), map[string]any{"userIds": chunk})
		if err != nil {
			return nil, err
		}
		all = append(all, response.Results...)
	}
	return all, nil
}

// EraseUser deletes everything that Herald stores for a user, and closes their connections.
//
// The user's ID, name and avatar remain in other users' grouped notifications in which they are an
// actor. Their earlier JWTs are rejected. JWTs without "iat" and your app's own logins stay valid.
//
// The API key needs the scope "sessions".
func (c *Client) EraseUser(ctx context.Context, userID string) error {
	return c.do(ctx, to("DELETE", "users", userID), nil)
}
