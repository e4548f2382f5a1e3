package sdk

import (
	"context"
	"errors"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// allUsersWait is added to the timeout of a change for all users, whose duration grows with their number.
const allUsersWait = time.Minute

// RecallFilter narrows a recall of a thing's notifications. The zero value selects all that have no workspace.
type RecallFilter struct {
	Ref       *string  // only this event; a pointer, so that an empty name is rejected instead of selecting all
	Workspace string   // exactly this one
	Kinds     []string // a final * makes a prefix; an empty slice is rejected, but nil selects all
	Kind      *string  // one kind, which is added to Kinds; a pointer for the same reason as Ref
}

// UpdateFilter narrows an edit. Its fields are as in RecallFilter.
type UpdateFilter struct {
	Workspace string
	Kinds     []string
	Kind      *string
}

// RecallAbout recalls all users' notifications about a thing, including scheduled ones, and returns how many its
// last attempt found. A broadcast counts as one. An attempt may take a minute longer than Options.Timeout.
func (c *Client) RecallAbout(ctx context.Context, about string, f RecallFilter) (int, error) {
	r := to("DELETE", "notifications")
	r.wait = allUsersWait
	changed, err := c.changeAbout(ctx, r, about, f, nil)

	return changed.Recalled, err
}

// RecallAboutForUser is RecallAbout for one user.
func (c *Client) RecallAboutForUser(ctx context.Context, userID, about string, f RecallFilter) (int, error) {
	changed, err := c.changeAbout(ctx, to("DELETE", "users", userID, "notifications"), about, f, nil)

	return changed.Recalled, err
}

// UpdateAbout replaces the message of an event for all users. It counts and waits as RecallAbout does.
func (c *Client) UpdateAbout(ctx context.Context, about, ref string, message any, f UpdateFilter) (int, error) {
	r := to("PATCH", "notifications")
	r.wait = allUsersWait
	filter := RecallFilter{Ref: &ref, Workspace: f.Workspace, Kinds: f.Kinds, Kind: f.Kind}
	changed, err := c.changeAbout(ctx, r, about, filter, editBody(message))

	return changed.Updated, err
}

type changeCounts struct{ Recalled, Updated int }

func (c *Client) changeAbout(ctx context.Context, r request, about string, f RecallFilter, body any) (changeCounts, error) {
	if f.Kinds != nil && len(f.Kinds) == 0 { // a query cannot express it
		return changeCounts{}, &Error{Code: "bad_request", Detail: "kinds must not be empty"}
	}

	r.alwaysFound = true
	r.query = Selection{Workspace: f.Workspace, Kinds: withKind(f.Kinds, f.Kind), About: []string{about}}.query()
	if f.Ref != nil {
		r.query.Set("ref", *f.Ref)
	}

	return call[changeCounts](ctx, c, r, body)
}

// withKind adds a kind, unless that is nil. The gateway rejects an empty one.
func withKind(kinds []string, kind *string) []string {
	if kind == nil {
		return kinds
	}

	return append(slices.Clone(kinds), *kind)
}

// MuteOptions complete the name of a thing.
type MuteOptions struct {
	Workspace string // exactly this one; "" is a thing without a workspace
}

// Mute makes the gateway skip a user's notifications about a thing.
func (c *Client) Mute(ctx context.Context, userID, about string, o MuteOptions) error {
	return c.setMute(ctx, "PUT", userID, about, o)
}

// Unmute undoes Mute.
func (c *Client) Unmute(ctx context.Context, userID, about string, o MuteOptions) error {
	return c.setMute(ctx, "DELETE", userID, about, o)
}

// setMute names the thing in the query, which proxies leave alone. Release 0.7.0 takes it only in the path.
func (c *Client) setMute(ctx context.Context, method, userID, about string, o MuteOptions) error {
	r := to(method, "users", userID, "inbox", "mutes")
	r.alwaysFound = true
	r.query = url.Values{"about": {about}}
	if o.Workspace != "" {
		r.query.Set("workspace", o.Workspace)
	}

	err := c.do(ctx, r, nil)
	failed, ok := errors.AsType[*Error](err)
	if !ok || failed.Status != http.StatusMethodNotAllowed {
		return err
	}

	r.path = append(r.path, about)
	r.query.Del("about")

	return c.do(ctx, r, nil)
}

// Mute is a thing that a user has muted.
type Mute struct {
	About        string     `json:"about"`
	Workspace    string     `json:"workspace,omitzero"`
	MutedAt      int64      `json:"mutedAt"`               // Unix milliseconds
	Notification *InboxItem `json:"notification,omitzero"` // the newest one that is left, without its marks
}

// MuteFilter selects what ListMutes lists. The zero value selects all.
type MuteFilter struct {
	Workspace string   // this one, and things without one; with About, exactly this one
	About     []string // only these things, up to 100
}

// ListMutes lists the things that a user has muted, newest first.
func (c *Client) ListMutes(ctx context.Context, userID string, f MuteFilter) iter.Seq2[Mute, error] {
	r := to("GET", "users", userID, "inbox", "mutes")
	r.query = Selection{Workspace: f.Workspace, About: f.About}.query()
	r.query.Set("limit", "100")

	return list(ctx, c, r, func(p struct{ Mutes []Mute }) []Mute { return p.Mutes })
}
