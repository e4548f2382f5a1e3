package sdk

import (
	"context"
	"net/url"
)

// Workspace is the name and look of a workspace's e-mails. Only Name is required; the other fields default to the
// deployment's settings.
type Workspace struct {
	Name     string   `json:"name"`
	LogoURL  string   `json:"logoUrl,omitzero"`
	Accent   string   `json:"accent,omitzero"` // such as "#2b5fde"
	ReplyTo  string   `json:"replyTo,omitzero"`
	AppURL   string   `json:"appUrl,omitzero"`    // the base of relative links in e-mails; the bell resolves them against the page
	Warnings []string `json:"warnings,omitempty"` // in the result of a write, which ignores it
}

// SetWorkspace registers a workspace, or replaces its name and look. It then has its own digests.
func (c *Client) SetWorkspace(ctx context.Context, id string, w Workspace) (Workspace, error) {
	return call[Workspace](ctx, c, to("PUT", "workspaces", id), w)
}

// GetWorkspace returns a workspace. It fails with not_found if that is not registered.
func (c *Client) GetWorkspace(ctx context.Context, id string) (Workspace, error) {
	return call[Workspace](ctx, c, to("GET", "workspaces", id), nil)
}

// DeleteWorkspace removes a workspace's name and look. Its notifications, pending e-mails and preferences stay:
// to close it, first recall its unfinished broadcasts, and call LeaveWorkspace for each of its users.
func (c *Client) DeleteWorkspace(ctx context.Context, id string) error {
	r := to("DELETE", "workspaces", id)
	r.alwaysFound = true

	return c.do(ctx, r, nil)
}

// GetWorkspacePreferences returns what a user has chosen for one workspace, without what that inherits.
func (c *Client) GetWorkspacePreferences(ctx context.Context, userID, workspace string) (Preferences, error) {
	return call[Preferences](ctx, c, toWorkspacePreferences("GET", userID, workspace), nil)
}

// SetWorkspacePreferences is SetPreferences for one workspace. QuietHours and DigestAt are rejected.
func (c *Client) SetWorkspacePreferences(ctx context.Context, userID, workspace string, p Preferences) (Preferences, error) {
	return call[Preferences](ctx, c, toWorkspacePreferences("PUT", userID, workspace), p)
}

// UpdateWorkspacePreferences is UpdatePreferences for one workspace.
func (c *Client) UpdateWorkspacePreferences(ctx context.Context, userID, workspace string, patch map[string]any) (Preferences, error) {
	return call[Preferences](ctx, c, toWorkspacePreferences("PATCH", userID, workspace), patch)
}

func toWorkspacePreferences(method, userID, workspace string) request {
	return to(method, "users", userID, "preferences", "workspaces", workspace)
}

// LeaveOptions say what else a user leaves with a workspace.
type LeaveOptions struct {
	Topics []string // a final * makes a prefix; it needs the scope broadcast
}

// LeaveResult counts what the last attempt of LeaveWorkspace has removed.
type LeaveResult struct {
	Recalled   int      `json:"recalled"`
	TopicsLeft int      `json:"topicsLeft"`
	Warnings   []string `json:"warnings,omitempty"`
}

// LeaveWorkspace removes a user's notifications, scheduled ones, mutes and preferences in a workspace. Unsubscribes stay.
func (c *Client) LeaveWorkspace(ctx context.Context, userID, workspace string, o LeaveOptions) (LeaveResult, error) {
	r := to("DELETE", "users", userID, "workspaces", workspace)
	r.alwaysFound = true
	if len(o.Topics) > 0 {
		r.query = url.Values{"topics": o.Topics}
	}

	return call[LeaveResult](ctx, c, r, nil)
}
