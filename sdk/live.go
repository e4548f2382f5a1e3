package sdk

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/url"
	"time"
)

// grantTimeout limits all attempts of a grant together. A denial refuses new grants for ten seconds, so a grant that
// arrived later could undo it.
const grantTimeout = 5 * time.Second

// LiveUpdate is a live update of a resource.
type LiveUpdate struct {
	// Your name for the resource, such as "ticket:17".
	About string `json:"about"`

	// The resource's workspace. The same name in another workspace, or in none, is another resource.
	Workspace string `json:"workspace,omitzero"`

	// The content: any JSON value of up to 64 KiB.
	Message any `json:"message"`

	// An integer from 0 to 2^53, such as a row's version. Herald drops the update unless it is higher
	// than the stored version. An update without one always wins. It is a pointer, because 0 is a
	// version too.
	Version *int64 `json:"version,omitzero"`

	// How long Herald keeps the update, at most 30 days. Without it, the update lasts an hour, and
	// for as long as it is watched.
	TTL Duration `json:"ttl,omitzero"`
}

// LiveUpdateResult is the result of a live update.
type LiveUpdateResult struct {
	// Always true.
	OK bool `json:"ok"`

	// The number of the update that is now stored. Compare it only for equality.
	Seq int64 `json:"seq"`

	// Whether the update was dropped, because its version wasn't higher than the stored one.
	Stale bool `json:"stale,omitzero"`
}

// UpdateLive stores a resource's live update, and sends it to the pages that are watching the
// resource. The update replaces the resource's whole list, including any appended messages.
//
// Set Version to make the call safe to retry. Without it, the SDK doesn't retry a request that may
// have reached the gateway, because the retry could replace a newer update.
//
// It returns the update's Seq. A retry reports Stale if an earlier attempt stored the update.
//
// The API key needs the scope "live".
func (c *Client) UpdateLive(ctx context.Context, update LiveUpdate) (LiveUpdateResult, error) {
	r := to("POST", "live")
	r.once = update.Version == nil

	return call[LiveUpdateResult](ctx, c, r, update)
}

// LiveAppend is an addition to a resource's list of messages.
type LiveAppend struct {
	// Your name for the resource, such as "thread:17".
	About string `json:"about"`

	// The resource's workspace. The same name in another workspace, or in none, is another resource.
	Workspace string `json:"workspace,omitzero"`

	// One or more JSON values, of up to 64 KiB together.
	Append []any `json:"append"`

	// Your own ID for this append, of up to 128 bytes. Herald adds nothing if one of the resource's
	// last 1,000 appends had it, so you can repeat the whole call. The default is a random ID.
	ID string `json:"id,omitzero"`

	// How long Herald keeps the whole list, at most 30 days. Without it, the append never shortens
	// the list's life.
	TTL Duration `json:"ttl,omitzero"`
}

// LiveAppendResult is the result of an append.
type LiveAppendResult struct {
	// Always true.
	OK bool `json:"ok"`

	// The number of the resource's newest update or append. Compare it only for equality.
	Seq int64 `json:"seq"`

	// Whether nothing was added, because an earlier append had the same ID.
	Duplicate bool `json:"duplicate,omitzero"`
}

// AppendLive adds messages to a resource's list, and sends them to the pages that are watching the
// resource. The list keeps its newest 512 KiB.
//
// Every request has an ID, so a retry adds nothing. Concurrent calls are stored in the order in
// which they arrive. To keep a stream in order, use [Client.LiveWriter].
//
// It returns the resource's Seq. A retry reports Duplicate if an earlier attempt was stored.
//
// The API key needs the scope "live".
func (c *Client) AppendLive(ctx context.Context, addition LiveAppend) (LiveAppendResult, error) {
	addition.ID = cmp.Or(addition.ID, rand.Text())

	return call[LiveAppendResult](ctx, c, to("POST", "live"), addition)
}

// LiveAccess is a change to who may watch a resource. It needs Allow, Deny or both.
type LiveAccess struct {
	// Your name for the resource, such as "ticket:17".
	About string `json:"about"`

	// The resource's workspace. The same name in another workspace, or in none, is another resource.
	Workspace string `json:"workspace,omitzero"`

	// Says that the resource has no workspace. Without it, the call fails with the code
	// "workspace_required" if the name is in use only in workspaces.
	NoWorkspace bool `json:"noWorkspace,omitzero"`

	// The users who may watch the resource.
	Allow []string `json:"allow,omitzero"`

	// The users who lose access, even if they are in Allow. They get no new grant for ten seconds.
	Deny []string `json:"deny,omitzero"`

	// How long the grants last. The default is an hour, and the maximum is a day. A grant never
	// shortens an earlier one.
	TTL Duration `json:"ttl,omitzero"`

	// Lists the allowed users as viewers while they watch, and shows them the other viewers.
	// Without it or NoViewers, a grant that is still running keeps its value.
	Viewers bool `json:"viewers,omitzero"`

	// Ends Viewers for the allowed users. It wins if you set both.
	NoViewers bool `json:"-"`
}

// MarshalJSON writes Viewers and NoViewers as one field.
func (a LiveAccess) MarshalJSON() ([]byte, error) {
	type fields LiveAccess

	if !a.NoViewers {
		return marshalText(fields(a))
	}

	return marshalText(struct {
		fields
		Viewers bool `json:"viewers"`
	}{fields: fields(a)})
}

// LiveAccessResult is the result of a change to who may watch a resource.
type LiveAccessResult struct {
	// Always true.
	OK bool `json:"ok"`

	// The number of the stored update, or 0 if there is none. Pass it to the page as "since".
	Seq int64 `json:"seq"`

	// The users in Allow who got no grant, because they were denied in the last ten seconds.
	Refused []string `json:"refused"`
}

// ChangeLiveAccess allows users to watch a resource, or denies them. It takes up to 1,000 users in
// all. A public resource needs no grant, and nobody is denied it.
//
// Allow a user when you serve the page, before you read the page's data. A call with Allow gives up
// after five seconds, because a late grant could undo a denial. If it also has Deny, the SDK then
// sends the denial alone, with the usual retries, before the call fails.
//
// It returns the resource's current Seq, and the users whose grants were refused.
//
// The API key needs the scope "live".
func (c *Client) ChangeLiveAccess(ctx context.Context, access LiveAccess) (LiveAccessResult, error) {
	r := to("POST", "live", "access")
	if len(access.Allow) > 0 {
		r.deadline = time.Now().Add(grantTimeout)
	}

	result, err := call[LiveAccessResult](ctx, c, r, access)

	failed, ok := errors.AsType[*Error](err)
	if !ok || !failed.Retryable || len(access.Allow) == 0 || len(access.Deny) == 0 {
		return result, err
	}

	// The grant's time is up, but the denial still gets all of its retries.
	_, err = c.ChangeLiveAccess(ctx, LiveAccess{About: access.About, Workspace: access.Workspace, NoWorkspace: access.NoWorkspace, Deny: access.Deny})
	if err != nil {
		return result, err
	}

	return result, failed
}

// LiveOptions is the workspace of a resource, for [Client.GetLive] and [Client.DeleteLive].
type LiveOptions struct {
	// The resource's workspace, which must match exactly. Leave it empty only if the resource has
	// no workspace.
	Workspace string

	// Says that the resource has no workspace. Without it, the call fails with the code
	// "workspace_required" if the name is in use only in workspaces.
	NoWorkspace bool
}

// LiveState is the current state of a live resource.
type LiveState struct {
	// The number of the stored update, or 0 if there is none.
	Seq int64 `json:"seq"`

	// The message of the stored update. It is nil if there is none, or if the list has appends.
	Message json.RawMessage `json:"message,omitzero"`

	// The whole list, oldest first, once it has appends.
	Messages []json.RawMessage `json:"messages,omitzero"`

	// Whether the list has lost its beginning, because it grew beyond 512 KiB.
	Trimmed bool `json:"trimmed,omitzero"`

	// Who is watching, among the users whose grant has Viewers.
	Viewers LiveViewers `json:"viewers"`
}

// LiveViewers is the viewers of a live resource.
type LiveViewers struct {
	// The number of viewers. A user counts once for all of their connections.
	Count int `json:"count"`

	// The IDs of up to 100 of the viewers.
	Users []string `json:"users"`
}

// GetLive gets a resource's live update or its list of messages, and its viewers.
//
// about is your name for the resource, such as "ticket:17".
//
// It returns the current state, whose Seq is 0 if no update is stored.
//
// The API key needs the scope "live".
func (c *Client) GetLive(ctx context.Context, about string, o LiveOptions) (LiveState, error) {
	return call[LiveState](ctx, c, o.request("GET", about), nil)
}

// DeleteLive deletes a resource's messages, and denies all users unless it is public. For ten
// seconds, Herald also refuses new grants for the resource.
//
// about is your name for the resource, such as "ticket:17".
//
// The API key needs the scope "live".
func (c *Client) DeleteLive(ctx context.Context, about string, o LiveOptions) error {
	return c.do(ctx, o.request("DELETE", about), nil)
}

func (o LiveOptions) request(method, about string) request {
	r := to(method, "live")
	r.alwaysFound = true
	r.query = withWorkspace(url.Values{"about": {about}}, o.Workspace, o.NoWorkspace && method == "DELETE")

	return r
}

// LiveFilter is a selection of resources for [Client.RevokeLiveAccess]. The zero value selects all.
type LiveFilter struct {
	// Selects only this workspace's resources. It is a pointer, so that an empty name is rejected
	// instead of selecting all resources.
	Workspace *string
}

// RevokeLiveAccess denies a user every live resource, or those of one workspace. For ten seconds,
// Herald also refuses new grants for them.
//
// The API key needs the scope "live".
func (c *Client) RevokeLiveAccess(ctx context.Context, userID string, f LiveFilter) error {
	r := to("DELETE", "users", userID, "live")
	r.alwaysFound = true

	if f.Workspace != nil {
		if *f.Workspace == "" {
			return &Error{Code: "bad_request", Detail: "workspace must be a name, or be left out"}
		}

		r.query = Selection{Workspace: *f.Workspace}.query()
	}

	return c.do(ctx, r, nil)
}
