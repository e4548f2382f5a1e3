package sdk

import (
	"context"
	"encoding/json"
	"net/url"
	"strconv"
	"time"
)

// ContactMatches is the list of users who have an address.
type ContactMatches struct {
	UserIDs  []string `json:"userIds"`  // at most 100
	Complete bool     `json:"complete"` // false while the index may lack a contact
}

// SearchContacts finds users by their whole address, ignoring case. It needs the scope timeline or support.
func (c *Client) SearchContacts(ctx context.Context, email string) (ContactMatches, error) {
	return call[ContactMatches](ctx, c, to("POST", "contacts", "search"), map[string]string{"email": email})
}

// ResubscribeOptions selects the unsubscribes to end. The zero value selects all.
type ResubscribeOptions struct {
	Workspace string `json:"workspace,omitzero"` // only this workspace's
	Kind      string `json:"kind,omitzero"`      // only that from this kind, in Workspace or else in general
	UserAsked bool   `json:"userAsked,omitzero"` // needed after a spam complaint, or if an origin is unknown
}

// Unsubscribe is an unsubscribe that has ended.
type Unsubscribe struct {
	Workspace string `json:"workspace,omitzero"`
	Kind      string `json:"kind"`        // a kind, or "*" for all
	At        int64  `json:"at,omitzero"` // when it was made, in Unix ms
	How       string `json:"how"`         // one of link, panel, complaint, backend, import and unknown
}

// Resubscribe ends a user's unsubscribes and returns them; after a retry, only those that were left. It needs the
// scope support or publish, and fails with needs_consent if it needs UserAsked.
func (c *Client) Resubscribe(ctx context.Context, userID string, o ResubscribeOptions) ([]Unsubscribe, error) {
	response, err := call[struct{ Ended []Unsubscribe }](ctx, c, to("POST", "users", userID, "resubscribe"), o)

	return response.Ended, err
}

// ExportUser returns everything that is stored under a user, as a JSON object of up to 32 MiB. It needs the scope
// support.
func (c *Client) ExportUser(ctx context.Context, userID string) (json.RawMessage, error) {
	return call[json.RawMessage](ctx, c, to("GET", "users", userID, "export"), nil)
}

// KindStats is the stored history by kind. It may be five minutes old.
type KindStats struct {
	Users      int              `json:"users"`
	Sampled    bool             `json:"sampled"` // all numbers are estimates
	SampleSize int              `json:"sampleSize,omitzero"`
	Truncated  bool             `json:"truncated,omitzero"` // rare kinds, or the oldest notifications of very large inboxes, are left out
	CountedAt  time.Time        `json:"countedAt"`
	Kinds      []KindCounts     `json:"kinds"`
	Workspaces []StatsWorkspace `json:"workspaces,omitzero"`

	UsersAllOff int `json:"usersAllOff,omitzero"` // who have turned e-mail off as a whole
}

// KindCounts is one kind's figures. A group counts as one notification.
type KindCounts struct {
	Kind     string `json:"kind"`
	Label    string `json:"label,omitzero"`
	Stored   int    `json:"stored"`
	Read     int    `json:"read"`
	Emailed  int    `json:"emailed"`
	Failed   int    `json:"failed"`
	UsersOff int    `json:"usersOff"` // the users who have the kind or its e-mail turned off now

	UsersOffByName int `json:"usersOffByName,omitzero"` // those of them who chose this kind or its category, and not only "*"
	UsersLeft      int `json:"usersLeft,omitzero"`      // who unsubscribed from everything through an e-mail with this kind
}

// StatsWorkspace is a workspace that has figures.
type StatsWorkspace struct {
	ID   string `json:"id"`
	Name string `json:"name,omitzero"`
}

// StatsFilter selects the notifications to count.
type StatsFilter struct {
	Days      int    // how old they may be, 1 to 365; default 30
	Workspace string // default: all
}

// GetKindStats says which kinds users read, get by e-mail and turn off. It needs the scope timeline or support.
func (c *Client) GetKindStats(ctx context.Context, f StatsFilter) (KindStats, error) {
	r := to("GET", "stats", "kinds")
	r.query = url.Values{}
	if f.Days != 0 {
		r.query.Set("days", strconv.Itoa(f.Days))
	}
	if f.Workspace != "" {
		r.query.Set("workspace", f.Workspace)
	}

	return call[KindStats](ctx, c, r, nil)
}
