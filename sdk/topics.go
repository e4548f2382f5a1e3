package sdk

import (
	"context"
	"iter"
	"net/url"
	"slices"
	"time"
)

// MemberChange adds and removes any number of a topic's members.
type MemberChange struct {
	Add    []string `json:"add,omitzero"`
	Remove []string `json:"remove,omitzero"`
	Recall bool     `json:"recall,omitzero"` // also recalls the removed members' copies of the topic's broadcasts
}

// MemberCount is a topic's size after a change.
type MemberCount struct {
	Members  int      `json:"members"`
	Warnings []string `json:"warnings,omitempty"`
}

// ChangeMembers adds members, and then removes members. A user may be in only one of the lists.
func (c *Client) ChangeMembers(ctx context.Context, topic string, change MemberChange) (MemberCount, error) {
	add, remove := distinct(change.Add), distinct(change.Remove)
	if len(distinct(slices.Concat(add, remove))) < len(add)+len(remove) { // the gateway gets them in separate requests
		return MemberCount{}, &Error{Code: "bad_request", Detail: "name a user in only one of add and remove"}
	}
	var parts []MemberChange
	for ids := range slices.Chunk(add, maxMembers) {
		parts = append(parts, MemberChange{Add: ids})
	}
	for ids := range slices.Chunk(remove, maxMembers) {
		parts = append(parts, MemberChange{Remove: ids, Recall: change.Recall})
	}
	if parts == nil {
		parts = []MemberChange{{Add: []string{}}}
	}
	var all MemberCount
	for _, part := range parts {
		count, err := call[MemberCount](ctx, c, to("POST", "topics", topic, "members"), part)
		if err != nil {
			return MemberCount{}, err
		}
		all = MemberCount{count.Members, append(all.Warnings, count.Warnings...)}
	}
	return all, nil
}

// AddMembers adds any number of users to a topic, and returns its number of members.
func (c *Client) AddMembers(ctx context.Context, topic string, userIDs []string) (int, error) {
	count, err := c.ChangeMembers(ctx, topic, MemberChange{Add: userIDs})
	return count.Members, err
}

// RemoveMembers removes any number of users from a topic, and returns its number of members.
func (c *Client) RemoveMembers(ctx context.Context, topic string, userIDs []string) (int, error) {
	count, err := c.ChangeMembers(ctx, topic, MemberChange{Remove: userIDs})
	return count.Members, err
}

// ListMembers lists the user ids of a topic's members.
func (c *Client) ListMembers(ctx context.Context, topic string) iter.Seq2[string, error] {
	r := to("GET", "topics", topic, "members")
	r.query = url.Values{"limit": {"1000"}}
	return list(ctx, c, r, func(p struct{ UserIDs []string }) []string { return p.UserIDs })
}

// ListTopics lists a user's topics.
func (c *Client) ListTopics(ctx context.Context, userID string) iter.Seq2[string, error] {
	r := to("GET", "users", userID, "topics")
	r.query = url.Values{"limit": {"1000"}}
	return list(ctx, c, r, func(p struct{ Topics []string }) []string { return p.Topics })
}

// DeleteTopic removes all of a topic's members. Earlier broadcasts still reach their inboxes, but their fallbacks stop.
func (c *Client) DeleteTopic(ctx context.Context, topic string) error {
	return c.do(ctx, to("DELETE", "topics", topic), nil)
}

// DeleteTopicAndSendPending is DeleteTopic, but the fallbacks of earlier broadcasts still go out.
func (c *Client) DeleteTopicAndSendPending(ctx context.Context, topic string) error {
	r := to("DELETE", "topics", topic)
	r.query = url.Values{"pending": {"send"}}

	return c.do(ctx, r, nil)
}

// Broadcast is the status of a publish to topics or everyone.
type Broadcast struct {
	ID         string    `json:"id"`
	State      string    `json:"state"` // "scheduled", "running", "paused", "done" or "recalled"
	Delivered  int       `json:"delivered"`
	Skipped    int       `json:"skipped"`
	Failed     int       `json:"failed,omitzero"`
	Workspace  string    `json:"workspace,omitzero"`
	Kind       string    `json:"kind,omitzero"`
	About      string    `json:"about,omitzero"`
	Ref        string    `json:"ref,omitzero"`
	Topics     []string  `json:"topics,omitzero"`
	Everyone   bool      `json:"everyone,omitzero"`
	Members    int       `json:"members,omitzero"`
	Reason     string    `json:"reason,omitzero"`   // why it is paused
	Changing   string    `json:"changing,omitzero"` // "edit" or "recall", until that has reached every copy
	DeliverAt  time.Time `json:"deliverAt"`
	FinishedAt time.Time `json:"finishedAt,omitzero"`
	ExpiresAt  time.Time `json:"expiresAt,omitzero"`
	Warnings   []string  `json:"warnings,omitempty"` // only after an edit
}

// BroadcastList has up to 100 unfinished broadcasts.
type BroadcastList struct {
	Broadcasts []Broadcast `json:"broadcasts"`
	Unfinished int         `json:"unfinished"` // how many there are in all
}

// ListBroadcasts returns the unfinished broadcasts.
func (c *Client) ListBroadcasts(ctx context.Context) (BroadcastList, error) {
	return call[BroadcastList](ctx, c, to("GET", "broadcasts"), nil)
}

// ListAllBroadcasts lists unfinished and finished broadcasts and live announcements, newest first.
func (c *Client) ListAllBroadcasts(ctx context.Context) iter.Seq2[Broadcast, error] {
	r := to("GET", "broadcasts")
	r.query = url.Values{"state": {"all"}, "before": {""}, "limit": {"100"}}
	return list(ctx, c, r, func(p BroadcastList) []Broadcast { return p.Broadcasts })
}

// GetBroadcast returns the status of the broadcast that Receipt.Broadcast names.
func (c *Client) GetBroadcast(ctx context.Context, id string) (Broadcast, error) {
	return call[Broadcast](ctx, c, to("GET", "broadcasts", id), nil)
}

// UpdateBroadcast replaces the message of every copy.
func (c *Client) UpdateBroadcast(ctx context.Context, id string, message any) error {
	return c.do(ctx, to("PATCH", "broadcasts", id), editBody(message))
}

// RecallBroadcast stops a broadcast, and recalls every copy. A copy that is the newest event of a group takes the
// whole group with it, which causes a warning; prefer RecallBroadcastEvent.
func (c *Client) RecallBroadcast(ctx context.Context, id string) error {
	return c.do(ctx, to("DELETE", "broadcasts", id), nil)
}

// RecallBroadcastEvent is RecallBroadcast, but leaves the other events of the copies' groups.
func (c *Client) RecallBroadcastEvent(ctx context.Context, id string) error {
	return c.do(ctx, onlyEvent(to("DELETE", "broadcasts", id)), nil)
}
