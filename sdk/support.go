package sdk

import (
	"context"
	"encoding/json"
	"net/url"
	"strconv"
	"time"
)

// ContactMatches is the result of a search for an email address.
type ContactMatches struct {
	// The IDs of up to 100 users who have the address.
	UserIDs []string `json:"userIds"`

	// Whether the search covered every contact. It is false while Herald checks its index, after a
	// node has started or data was lost.
	Complete bool `json:"complete"`
}

// SearchContacts finds the users who have an email address.
//
// email is the whole address. Case is ignored.
//
// It returns the IDs of the matching users.
//
// The API key needs the scope "timeline" or "support".
func (c *Client) SearchContacts(ctx context.Context, email string) (ContactMatches, error) {
	return call[ContactMatches](ctx, c, to("POST", "contacts", "search"), map[string]string{"email": email})
}

// ResubscribeOptions is a selection of unsubscribes for [Client.Resubscribe]. The zero value
// selects all.
type ResubscribeOptions struct {
	// Ends only the unsubscribes in this workspace.
	Workspace string `json:"workspace,omitzero"`

	// Ends only the unsubscribe from this kind: in the workspace if you name one, and otherwise in
	// the general preferences.
	Kind string `json:"kind,omitzero"`

	// Confirms that the user has asked to get email again.
	UserAsked bool `json:"userAsked,omitzero"`
}

// Unsubscribe is an unsubscribe that [Client.Resubscribe] has ended.
type Unsubscribe struct {
	// The workspace that it applied to, if it applied to only one.
	Workspace string `json:"workspace,omitzero"`

	// The kind that it applied to, or "*" for all kinds.
	Kind string `json:"kind"`

	// When the user unsubscribed, in Unix milliseconds, if that is known.
	At int64 `json:"at,omitzero"`

	// How the user unsubscribed: "link", "panel", "complaint", "backend", "import" or "unknown".
	How string `json:"how"`
}

// Resubscribe turns email back on for a user who has unsubscribed.
//
// By default, it ends all of the user's unsubscribes. If the user reported an email as spam, or
// Herald doesn't know how they unsubscribed, the call fails with the code "needs_consent" unless
// you set UserAsked.
//
// It returns the unsubscribes that have ended. After a retry, these are only the ones that the last
// attempt ended.
//
// The API key needs the scope "publish" or "support".
func (c *Client) Resubscribe(ctx context.Context, userID string, o ResubscribeOptions) ([]Unsubscribe, error) {
	response, err := call[struct{ Ended []Unsubscribe }](ctx, c, to("POST", "users", userID, "resubscribe"), o)

	return response.Ended, err
}

// ExportUser exports everything that Herald stores about a user, for example to answer a data
// access request.
//
// It returns the user's data as a JSON object of up to 32 MiB. The object is empty if the user is
// unknown.
//
// The API key needs the scope "support".
func (c *Client) ExportUser(ctx context.Context, userID string) (json.RawMessage, error) {
	return call[json.RawMessage](ctx, c, to("GET", "users", userID, "export"), nil)
}

// KindStats is a set of statistics about the stored notification history, by kind. It can be up to
// five minutes old.
type KindStats struct {
	// The number of users who have notifications or preferences, whatever the period.
	Users int `json:"users"`

	// Whether the numbers are estimates from a sample, which can happen with over 2,000 users.
	Sampled bool `json:"sampled"`

	// The number of users in the sample.
	SampleSize int `json:"sampleSize,omitzero"`

	// Whether rare kinds, or the oldest notifications of very large inboxes, were left out.
	Truncated bool `json:"truncated,omitzero"`

	// When the numbers were counted.
	CountedAt time.Time `json:"countedAt"`

	// Set if the numbers may cover only a part of the period. Notifications up to this time may
	// have been removed.
	CompleteSince time.Time `json:"completeSince,omitzero"`

	// The statistics for each kind, starting with the kind that has the most notifications.
	Kinds []KindCounts `json:"kinds"`

	// The workspaces for which there are statistics. It is set only if you didn't select a
	// workspace.
	Workspaces []StatsWorkspace `json:"workspaces,omitzero"`

	// The number of users who have turned off email as a whole.
	UsersAllOff int `json:"usersAllOff,omitzero"`
}

// KindCounts is the statistics for one kind of notification. A group counts as one notification.
type KindCounts struct {
	// The kind. It is empty for notifications without one.
	Kind string `json:"kind"`

	// The kind's label in the kinds file.
	Label string `json:"label,omitzero"`

	// The number of stored notifications.
	Stored int `json:"stored"`

	// The number of those notifications that are email-only, and so are never read.
	EmailOnly int `json:"emailOnly,omitzero"`

	// The number of notifications that were read.
	Read int `json:"read"`

	// The number of notifications whose last email was accepted by the mail server and didn't
	// bounce.
	Emailed int `json:"emailed"`

	// The number of notifications whose last email was rejected, bounced or exhausted its retries.
	// It includes email-only notifications whose user has no address, or a blocked one.
	Failed int `json:"failed"`

	// The number of users who currently have this kind, or its email, turned off.
	UsersOff int `json:"usersOff"`

	// How many of those users turned off this kind or its category specifically, rather than all
	// kinds.
	UsersOffByName int `json:"usersOffByName,omitzero"`

	// The number of users who unsubscribed from all email, or from all of a workspace's email,
	// through an email of this kind.
	UsersLeft int `json:"usersLeft,omitzero"`
}

// StatsWorkspace is a workspace for which there are statistics.
type StatsWorkspace struct {
	// The workspace's ID.
	ID string `json:"id"`

	// The workspace's name, if it is registered.
	Name string `json:"name,omitzero"`
}

// StatsFilter is a selection of notifications for [Client.GetKindStats].
type StatsFilter struct {
	// How many days of history to count, from 1 to 365. The default is 30.
	Days int

	// Counts only this workspace. The default is all workspaces.
	Workspace string
}

// GetKindStats counts, for each kind of notification, how many were read and emailed, and how many
// users have turned the kind off.
//
// It returns the statistics, which can be up to five minutes old.
//
// The API key needs the scope "timeline" or "support".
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
