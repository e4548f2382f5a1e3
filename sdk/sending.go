package sdk

import (
	"context"
	"fmt"
)

// Sending is what all nodes have yet to send.
type Sending struct {
	Paused   bool                    `json:"paused"`          // by PauseSending, not by a node's own HERALD_SENDING
	NotDue   *int                    `json:"notDue,omitzero"` // about how many fallbacks and digests wait for their time; nil from a gateway before 0.11.0
	Channels map[string]SendingQueue `json:"channels"`        // by name: "email", "webpush" and "mobile"
	Recent   []RecentFlow            `json:"recent"`          // the largest of the last day and of the last ten minutes
}

// RecentFlow estimates what one workspace and kind has published for e-mail and pushes, whether it is sent or not.
type RecentFlow struct {
	Workspace *string    `json:"workspace"`          // nil for notifications without one
	Kind      *string    `json:"kind"`               // likewise
	Count     int        `json:"count"`              // recipients in the last 24 hours
	Course    []FlowSpan `json:"course"`             // oldest first
	Burst     FlowSpan   `json:"burst"`              // the time that stands out most, such as a flood
	Surge     bool       `json:"surge,omitzero"`     // the burst is recent, large and not discarded
	Discarded bool       `json:"discarded,omitzero"` // a discard covers the burst
	Locked    bool       `json:"locked,omitzero"`    // as in Flow
}

// FlowSpan counts the recipients from one publish to another, in Unix milliseconds.
type FlowSpan struct {
	From  int64 `json:"from"`
	To    int64 `json:"to"`
	Count int   `json:"count"`
}

// SendingQueue is one channel's queue.
type SendingQueue struct {
	Waiting     int    `json:"waiting"`     // includes retries and resends
	OldestAgeMs int64  `json:"oldestAgeMs"` // how long the oldest message has been due
	Flows       []Flow `json:"flows"`       // the ten largest, largest first
}

// Flow is the queued messages of one workspace and kind.
type Flow struct {
	Workspace *string `json:"workspace"`          // nil for notifications without one
	Kind      *string `json:"kind"`               // nil for notifications without one, and for digests
	Waiting   int     `json:"waiting"`            // it may be an estimate
	Digest    bool    `json:"digest,omitzero"`    // these are the workspace's digests, which cannot be discarded as a flow
	Discarded bool    `json:"discarded,omitzero"` // a discard covers its oldest and newest message
	Locked    bool    `json:"locked,omitzero"`    // its kind's e-mail is locked, so a discard must name the kind
	Since     int64   `json:"since,omitzero"`     // when its first message in line was published, in Unix milliseconds
}

// GetSending returns the pause, the queues and their largest flows. It needs the scope sending, timeline or support.
func (c *Client) GetSending(ctx context.Context) (Sending, error) {
	return call[Sending](ctx, c, to("GET", "sending"), nil)
}

// PauseResult is the state after a pause or a resume.
type PauseResult struct {
	Paused   bool     `json:"paused"`
	Warnings []string `json:"warnings,omitempty"`
}

// PauseSending holds e-mail and pushes on all nodes until ResumeSending. It needs the scope sending.
func (c *Client) PauseSending(ctx context.Context) (PauseResult, error) {
	return call[PauseResult](ctx, c, to("POST", "sending", "pause"), nil)
}

// ResumeSending ends the pause, and warns of nodes that their own setting keeps paused. It needs the scope sending.
func (c *Client) ResumeSending(ctx context.Context) (PauseResult, error) {
	return call[PauseResult](ctx, c, to("POST", "sending", "resume"), nil)
}

// DiscardSelection selects notifications. It needs exactly one of the three fields for the workspace, and one of
// the three for the kind, so an empty name or a forgotten field is an error.
type DiscardSelection struct {
	Workspace     string
	NoWorkspace   bool // the notifications without a workspace
	AllWorkspaces bool

	Kind     string // an exact name, not a prefix
	NoKind   bool   // the notifications without a kind
	AllKinds bool   // all kinds, except for locked e-mail

	Since  *int64 // only what was published at or after this time, in Unix milliseconds
	Before *int64 // only what was published before this time; by default, and at the latest, now
}

// DiscardResult says where a discard ends.
type DiscardResult struct {
	Before   int64    `json:"before"` // what is published from this time on is sent as usual; Unix milliseconds
	Warnings []string `json:"warnings,omitempty"`
}

// DiscardMessages discards the unsent e-mails and pushes of the selected notifications. That cannot be undone. Inbox
// items and webhooks stay. It needs the scope sending.
//
// Without Before it is not retried once the gateway may have received it, because a retry would also discard what
// was published meanwhile.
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

// choose sets field or allField. It reports false unless exactly one of name, none and all is given.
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
