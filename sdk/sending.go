package sdk

import (
	"context"
	"fmt"
)

// Sending is the state of outgoing email and push notifications, across all nodes.
type Sending struct {
	// Whether [Client.PauseSending] has paused sending. It doesn't reflect a node's own
	// HERALD_SENDING setting.
	Paused bool `json:"paused"`

	// Why sending is paused, and how to resume it. It is empty unless sending is paused.
	Detail string `json:"detail,omitempty"`

	// An estimate of how many fallbacks and digests aren't due yet. A value of 0 is exact. It is
	// nil if the gateway is too old to report it.
	NotDue *int `json:"notDue,omitzero"`

	// The queue of each channel: "email", "webpush", "mobile", "webhook" and your custom channels.
	Channels map[string]SendingQueue `json:"channels"`

	// The sources with the most recipients in the last 24 hours, and in the last ten minutes.
	Recent []RecentFlow `json:"recent"`

	// Up to ten sums of several sources that have a spike or queued messages, spikes first.
	Wide []WideFlow `json:"wide,omitzero"`
}

// WideFlow is the sum of several sources: one kind in all workspaces, or all kinds in one workspace.
// It leaves out what you have discarded.
type WideFlow struct {
	// The workspace. It is nil with AllWorkspaces, and for notifications without one.
	Workspace *string `json:"workspace"`

	// The kind. It is nil with AllKinds, and for notifications without one.
	Kind *string `json:"kind"`

	// Whether this is the sum of one kind in all workspaces.
	AllWorkspaces bool `json:"allWorkspaces,omitzero"`

	// Whether this is the sum of all kinds in one workspace.
	AllKinds bool `json:"allKinds,omitzero"`

	// The number of recipients in the last 24 hours.
	Count int `json:"count"`

	// The volume over time, oldest period first.
	Course []FlowSpan `json:"course"`

	// The period that stands out most.
	Burst FlowSpan `json:"burst"`

	// Whether that period is a spike that doesn't come mostly from one source.
	Surge bool `json:"surge,omitzero"`

	// The number of queued messages on each channel.
	Waiting map[string]int `json:"waiting"`

	// When the oldest queued message was sent to Herald, in Unix milliseconds.
	Since int64 `json:"since,omitzero"`
}

// RecentFlow is an estimate of how much email and how many push notifications one source has
// requested recently, whether or not they were sent. A source is a workspace and a kind.
type RecentFlow struct {
	// The workspace, or nil for notifications without one.
	Workspace *string `json:"workspace"`

	// The kind, or nil for notifications without one.
	Kind *string `json:"kind"`

	// The number of recipients in the last 24 hours.
	Count int `json:"count"`

	// The source's volume over time, oldest period first. A period ends where the rate changes.
	Course []FlowSpan `json:"course"`

	// The period that stands out most, such as a spike.
	Burst FlowSpan `json:"burst"`

	// Whether that period is a spike: recent, unusually large and not discarded.
	Surge bool `json:"surge,omitzero"`

	// Whether [Client.DiscardMessages] has covered that period.
	Discarded bool `json:"discarded,omitzero"`

	// The periods that recent discards cover, earliest first. They may overlap.
	Discards []FlowSpan `json:"discards,omitzero"`

	// Whether the kind's email is locked. To discard locked email, you must name its kind.
	Locked bool `json:"locked,omitzero"`
}

// FlowSpan is a period in the activity of one source.
type FlowSpan struct {
	// The period's first millisecond, in Unix time.
	From int64 `json:"from"`

	// The period's last millisecond, in Unix time.
	To int64 `json:"to"`

	// The number of recipients.
	Count int `json:"count"`
}

// SendingQueue is the queue of one channel.
type SendingQueue struct {
	// The number of waiting messages, including retries and resends.
	Waiting int `json:"waiting"`

	// How long the oldest message has been due, in milliseconds.
	OldestAgeMs int64 `json:"oldestAgeMs"`

	// How many of the waiting messages you have discarded, at least. They won't go out.
	Discarded int `json:"discarded,omitzero"`

	// The ten sources with the most waiting messages, largest first. Discarded ones come last.
	Flows []Flow `json:"flows"`
}

// Flow is the part of a queue that comes from one source, which is a workspace and a kind.
type Flow struct {
	// The workspace, or nil for notifications without one.
	Workspace *string `json:"workspace"`

	// The kind, or nil for digests and for notifications without a kind.
	Kind *string `json:"kind"`

	// The number of waiting messages. It can be an estimate.
	Waiting int `json:"waiting"`

	// Whether these messages are the workspace's digests. You can't discard those as a source of
	// their own.
	Digest bool `json:"digest,omitzero"`

	// Whether [Client.DiscardMessages] has covered both the oldest and the newest message.
	Discarded bool `json:"discarded,omitzero"`

	// Whether the kind's email is locked. To discard locked email, you must name its kind.
	Locked bool `json:"locked,omitzero"`

	// When the notification of the first message in line was sent, in Unix milliseconds.
	Since int64 `json:"since,omitzero"`
}

// GetSending shows whether sending is paused, and how many messages are
// waiting.
//
// It returns the queue of each channel, and the sources that send the most.
//
// The API key needs the scope "sending", "timeline" or "support".
func (c *Client) GetSending(ctx context.Context) (Sending, error) {
	return call[Sending](ctx, c, to("GET", "sending"), nil)
}

// PauseResult is the result of [Client.PauseSending] or [Client.ResumeSending].
type PauseResult struct {
	// Whether sending is now paused.
	Paused bool `json:"paused"`

	// Descriptions of anything that Herald accepted but that probably won't work as you intended.
	Warnings []string `json:"warnings,omitempty"`
}

// PauseSending pauses email, push notifications and webhook fallbacks on all nodes, until you call
// [Client.ResumeSending].
//
// The pause takes effect within two seconds, and lasts across restarts. Herald still accepts
// notifications, shows them in the inbox and sends other webhook events.
//
// It returns the new state.
//
// The API key needs the scope "sending".
func (c *Client) PauseSending(ctx context.Context) (PauseResult, error) {
	return call[PauseResult](ctx, c, to("POST", "sending", "pause"), nil)
}

// ResumeSending ends the pause that [Client.PauseSending] started.
//
// A node that runs with HERALD_SENDING=paused stays paused, and the result has a warning about it.
//
// It returns the new state.
//
// The API key needs the scope "sending".
func (c *Client) ResumeSending(ctx context.Context) (PauseResult, error) {
	return call[PauseResult](ctx, c, to("POST", "sending", "resume"), nil)
}

// DiscardSelection is a selection of messages for [Client.DiscardMessages].
//
// Set exactly one of Workspace, NoWorkspace and AllWorkspaces, and exactly one of Kind, NoKind and
// AllKinds. An empty name or a forgotten field is therefore an error.
type DiscardSelection struct {
	// Selects exactly this workspace.
	Workspace string

	// Selects the notifications that have no workspace.
	NoWorkspace bool

	// Selects notifications whatever their workspace.
	AllWorkspaces bool

	// Selects exactly this kind. It can't be a prefix.
	Kind string

	// Selects the notifications that have no kind.
	NoKind bool

	// Selects all kinds, except for locked email.
	AllKinds bool

	// Selects only notifications that were sent at or after this time, in Unix milliseconds.
	Since *int64

	// Selects only notifications that were sent before this time, in Unix milliseconds. The default
	// and the latest value is now.
	Before *int64
}

// DiscardResult is the result of [Client.DiscardMessages].
type DiscardResult struct {
	// The end of the discarded period, in Unix milliseconds. Notifications from this time on are
	// sent as usual.
	Before int64 `json:"before"`

	// Descriptions of anything that Herald accepted but that probably won't work as you intended.
	Warnings []string `json:"warnings,omitempty"`
}

// DiscardMessages discards the unsent emails, push notifications and webhook fallbacks of a
// workspace and kind. You can't undo this.
//
// The notifications stay in their inboxes.
//
// Set Before to make the call safe to retry. Without it, the SDK doesn't retry a request that may
// have reached the gateway, because the retry would also discard messages that you have sent in the
// meantime.
//
// It returns the time up to which messages were discarded.
//
// The API key needs the scope "sending".
func (c *Client) DiscardMessages(ctx context.Context, s DiscardSelection) (DiscardResult, error) {
	body := discardBody{}

	if !body.choose("workspace", "allWorkspaces", s.Workspace, s.NoWorkspace, s.AllWorkspaces) {
		return DiscardResult{}, needsOneOf("Workspace, NoWorkspace and AllWorkspaces")
	}
	if !body.choose("kind", "allKinds", s.Kind, s.NoKind, s.AllKinds) {
		return DiscardResult{}, needsOneOf("Kind, NoKind and AllKinds")
	}

	if s.Since != nil {
		body["since"] = *s.Since
	}
	if s.Before != nil {
		body["before"] = *s.Before
	}

	r := to("POST", "sending", "discard")
	r.once = s.Before == nil

	return call[DiscardResult](ctx, c, r, body)
}

type discardBody map[string]any

// choose adds one selector to the body: it sets field to name, sets field to null if none is true, or sets allField if
// all is true. It returns false unless exactly one of name, none and all is given.
func (b discardBody) choose(field, allField, name string, none, all bool) bool {
	switch {
	case name != "" && !none && !all:
		b[field] = name
	case name == "" && none && !all:
		b[field] = nil
	case name == "" && !none && all:
		b[allField] = true
	default:
		return false
	}

	return true
}

func needsOneOf(fields string) error {
	return &Error{Code: "bad_request", Detail: fmt.Sprintf("a discard needs exactly one of %s", fields)}
}
