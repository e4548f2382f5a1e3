package sdk

import (
	"context"
	"encoding/json"
	"slices"
	"time"
)

// Session is a user's login.
type Session struct {
	SessionID         string          `json:"sessionId,omitzero"` // the cookie's secret; only from CreateSession
	Handle            string          `json:"handle"`
	UserID            string          `json:"userId"`
	CreatedAt         time.Time       `json:"createdAt"`
	LastUsedAt        time.Time       `json:"lastUsedAt"`
	ExpiresAt         time.Time       `json:"expiresAt"`
	AbsoluteExpiresAt time.Time       `json:"absoluteExpiresAt"`
	Data              json.RawMessage `json:"data,omitzero"`
}

// CreateSession logs a user in. data may be nil. It is not retried once the gateway may have received
// it.
func (c *Client) CreateSession(ctx context.Context, userID string, data map[string]any) (Session, error) {
	r := to("POST", "sessions")
	r.once = true
	return call[Session](ctx, c, r, map[string]any{"userId": userID, "data": data})
}

// UpdateSession replaces fields of a session's data. nil removes one.
func (c *Client) UpdateSession(ctx context.Context, handle string, data map[string]any) (Session, error) {
	return call[Session](ctx, c, to("PATCH", "sessions", handle), map[string]any{"data": data})
}

// ListSessions returns a user's sessions, newest first.
func (c *Client) ListSessions(ctx context.Context, userID string) ([]Session, error) {
	response, err := call[struct{ Sessions []Session }](ctx, c, to("GET", "users", userID, "sessions"), nil)
	return response.Sessions, err
}

// RevokeSession ends a session, and closes its connections.
func (c *Client) RevokeSession(ctx context.Context, handle string) error {
	return c.do(ctx, to("DELETE", "sessions", handle), nil)
}

// RevokeSessions logs a user out everywhere.
func (c *Client) RevokeSessions(ctx context.Context, userID string) error {
	return c.do(ctx, to("DELETE", "users", userID, "sessions"), nil)
}

// PushSubscription is a browser that gets Web Push.
type PushSubscription struct {
	ID        string    `json:"id"`
	Host      string    `json:"host"`
	Origin    string    `json:"origin,omitzero"`
	Locale    string    `json:"locale,omitzero"`
	Session   string    `json:"session,omitzero"`
	RenewedAt time.Time `json:"renewedAt"`
	Suspended bool      `json:"suspended,omitzero"` // it gets no messages until a page renews it
}

// ListPushSubscriptions returns a user's push subscriptions, newest first.
func (c *Client) ListPushSubscriptions(ctx context.Context, userID string) ([]PushSubscription, error) {
	response, err := call[struct{ Subscriptions []PushSubscription }](ctx, c, to("GET", "users", userID, "push", "subscriptions"), nil)
	return response.Subscriptions, err
}

// RemovePushSubscription removes one of a user's push subscriptions.
func (c *Client) RemovePushSubscription(ctx context.Context, userID, id string) error {
	return c.do(ctx, to("DELETE", "users", userID, "push", "subscriptions", id), nil)
}

// RemovePushSubscriptions removes all of a user's push subscriptions.
func (c *Client) RemovePushSubscriptions(ctx context.Context, userID string) error {
	return c.do(ctx, to("DELETE", "users", userID, "push", "subscriptions"), nil)
}

// Presence counts a user's open connections on all nodes.
type Presence struct {
	UserID      string `json:"userId,omitzero"` // only from QueryPresence
	Online      bool   `json:"online"`
	Connections int    `json:"connections"`
	Nodes       int    `json:"nodes"`
	Error       string `json:"error,omitzero"` // instead of the presence, if the user's shard is down
}

// GetPresence tells whether a user is online.
func (c *Client) GetPresence(ctx context.Context, userID string) (Presence, error) {
	return call[Presence](ctx, c, to("GET", "users", userID, "presence"), nil)
}

// QueryPresence returns the presence of any number of users, in order and without duplicates.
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

// EraseUser closes a user's connections, and removes all that is stored for the user.
func (c *Client) EraseUser(ctx context.Context, userID string) error {
	return c.do(ctx, to("DELETE", "users", userID), nil)
}
