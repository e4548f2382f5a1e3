package sdk

import (
	"context"
	"iter"
	"net/url"
	"slices"
	"time"
)

// allUsersWait is added to the timeout of a request that recalls or edits notifications for all users, because such a
// request takes longer the more users it affects.
const allUsersWait = time.Minute

// RecallFilter is a selection of a resource's notifications for [Client.RecallAbout] and
// [Client.RecallAboutForUser]. The zero value selects all that have no workspace.
type RecallFilter struct {
	// Selects one event, such as "comment:9". It is a pointer, so that an empty name is rejected
	// instead of selecting all events.
	Ref *string

	// The resource's workspace, which must match exactly. Leave it empty only if the resource has
	// no workspace.
	Workspace string

	// Says that the resource has no workspace. Without it, the call fails with the code
	// "workspace_required" if the name is in use only in workspaces.
	NoWorkspace bool

	// Selects these kinds. A final "*" matches every kind that starts with the text before it. An
	// empty list is rejected, but nil selects all kinds.
	Kinds []string

	// Selects one kind, in addition to those in Kinds. It is a pointer, so that an empty name is
	// rejected instead of selecting all kinds.
	Kind *string
}

// UpdateFilter is a selection of a resource's notifications for [Client.UpdateAbout]. The zero
// value selects all that have no workspace.
type UpdateFilter struct {
	// The resource's workspace, which must match exactly. Leave it empty only if the resource has
	// no workspace.
	Workspace string

	// Says that the resource has no workspace. Without it, the call fails with the code
	// "workspace_required" if the name is in use only in workspaces.
	NoWorkspace bool

	// Selects these kinds. A final "*" matches every kind that starts with the text before it. An
	// empty list is rejected, but nil selects all kinds.
	Kinds []string

	// Selects one kind, in addition to those in Kinds. It is a pointer, so that an empty name is
	// rejected instead of selecting all kinds.
	Kind *string
}

// RecallAbout recalls (deletes) every user's notifications about a resource, including scheduled
// ones.
//
// Use it when an issue or a comment is deleted in your app. Because it can affect many users, each
// attempt may take a minute longer than the client's timeout.
//
// about is your name for the resource, such as "issue:17".
//
// It returns the number of notifications that were recalled. A broadcast counts as one. After a
// retry, the number covers only the last attempt.
//
// The API key needs both of the scopes "publish" and "broadcast".
func (c *Client) RecallAbout(ctx context.Context, about string, f RecallFilter) (int, error) {
	r := to("DELETE", "notifications")
	r.wait = allUsersWait
	changed, err := c.changeAbout(ctx, r, about, f, nil)

	return changed.Recalled, err
}

// RecallAboutForUser recalls (deletes) one user's notifications about a resource, including
// archived and scheduled ones.
//
// about is your name for the resource, such as "issue:17".
//
// It returns the number of notifications that were recalled.
//
// The API key needs the scope "publish".
func (c *Client) RecallAboutForUser(ctx context.Context, userID, about string, f RecallFilter) (int, error) {
	changed, err := c.changeAbout(ctx, to("DELETE", "users", userID, "notifications"), about, f, nil)

	return changed.Recalled, err
}

// UpdateAbout replaces the message of an event for every user who was notified of it.
//
// Use it when a comment is edited in your app. Because it can affect many users, each attempt may
// take a minute longer than the client's timeout. To replace the email's content too, pass a
// [MessageWithEmail] as the message.
//
// about is your name for the resource, such as "issue:17". ref is your name for the event, such as
// "comment:9". message is the new message, which replaces the whole old one.
//
// It returns the number of notifications that were edited. A broadcast counts as one. After a
// retry, the number covers only the last attempt.
//
// The API key needs both of the scopes "publish" and "broadcast".
func (c *Client) UpdateAbout(ctx context.Context, about, ref string, message any, f UpdateFilter) (int, error) {
	r := to("PATCH", "notifications")
	r.wait = allUsersWait
	filter := RecallFilter{Ref: &ref, Workspace: f.Workspace, NoWorkspace: f.NoWorkspace, Kinds: f.Kinds, Kind: f.Kind}
	changed, err := c.changeAbout(ctx, r, about, filter, editBody(message))

	return changed.Updated, err
}

type changeCounts struct{ Recalled, Updated int }

func (c *Client) changeAbout(ctx context.Context, r request, about string, f RecallFilter, body any) (changeCounts, error) {
	if f.Kinds != nil && len(f.Kinds) == 0 { // a URL query cannot express an empty list
		return changeCounts{}, &Error{Code: "bad_request", Detail: "kinds must not be empty"}
	}

	r.alwaysFound = true
	r.query = withWorkspace(url.Values{"about": {about}, "kind": withKind(f.Kinds, f.Kind)}, f.Workspace, f.NoWorkspace)
	if f.Ref != nil {
		r.query.Set("ref", *f.Ref)
	}

	return call[changeCounts](ctx, c, r, body)
}

// withWorkspace adds to the query of a removal its workspace, or that it means none.
func withWorkspace(query url.Values, workspace string, noWorkspace bool) url.Values {
	if workspace != "" {
		query.Set("workspace", workspace)
	}
	if noWorkspace {
		query.Set("noWorkspace", "true")
	}

	return query
}

// withKind returns kinds with *kind appended, or unchanged if kind is nil. An empty string is appended too, so that the
// gateway rejects it.
func withKind(kinds []string, kind *string) []string {
	if kind == nil {
		return kinds
	}

	return append(slices.Clone(kinds), *kind)
}

// MuteOptions is the workspace of a resource, for [Client.Mute] and [Client.Unmute].
type MuteOptions struct {
	// The resource's workspace, which must match exactly. Leave it empty only if the resource has
	// no workspace.
	Workspace string

	// Says that the resource has no workspace. Without it, the call fails with the code
	// "workspace_required" if the name is in use only in workspaces.
	NoWorkspace bool
}

// Mute mutes a resource for a user, so that Herald skips their notifications about it.
//
// Kinds that are locked or have "ignoreMutes" in the kinds file are still delivered. A user can
// mute up to 10,000 resources.
//
// about is your name for the resource, such as "issue:17".
//
// The API key needs the scope "publish".
func (c *Client) Mute(ctx context.Context, userID, about string, o MuteOptions) error {
	return c.setMute(ctx, "PUT", userID, about, o)
}

// Unmute unmutes a resource, so that the user gets notifications about it again.
//
// about is your name for the resource, such as "issue:17".
//
// The API key needs the scope "publish".
func (c *Client) Unmute(ctx context.Context, userID, about string, o MuteOptions) error {
	return c.setMute(ctx, "DELETE", userID, about, o)
}

// setMute mutes or unmutes a resource. It sends the name of the resource in the query, because proxies may rewrite a
// path.
func (c *Client) setMute(ctx context.Context, method, userID, about string, o MuteOptions) error {
	r := to(method, "users", userID, "inbox", "mutes")
	r.alwaysFound = true
	r.query = withWorkspace(url.Values{"about": {about}}, o.Workspace, o.NoWorkspace)

	return c.do(ctx, r, nil)
}

// Mute is a resource that a user has muted.
type Mute struct {
	// Your name for the resource.
	About string `json:"about"`

	// The resource's workspace.
	Workspace string `json:"workspace,omitzero"`

	// When the user muted the resource, in Unix milliseconds.
	MutedAt int64 `json:"mutedAt"`

	// The user's newest remaining notification about the resource, without its read or archived
	// state.
	Notification *InboxItem `json:"notification,omitzero"`
}

// MuteFilter is a selection of muted resources for [Client.ListMutes]. The zero value selects all.
type MuteFilter struct {
	// Selects this workspace, and resources that have no workspace. Together with About, it selects
	// exactly this workspace.
	Workspace string

	// Selects only these resources, up to 100.
	About []string
}

// ListMutes lists the resources that a user has muted.
//
// It returns an iterator over the muted resources, newest first.
//
// The API key needs the scope "publish".
func (c *Client) ListMutes(ctx context.Context, userID string, f MuteFilter) iter.Seq2[Mute, error] {
	r := to("GET", "users", userID, "inbox", "mutes")
	r.query = Selection{Workspace: f.Workspace, About: f.About}.query()
	r.query.Set("limit", "100")

	return list(ctx, c, r, func(p struct{ Mutes []Mute }) []Mute { return p.Mutes })
}
