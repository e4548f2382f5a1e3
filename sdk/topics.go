package sdk

import (
	"context"
	"iter"
	"net/url"
	"slices"
	"time"
)

// MemberChange is a change to the members of a topic.
type MemberChange struct {
	// The IDs of any number of users to add.
	Add []string `json:"add,omitzero"`

	// The IDs of any number of users to remove.
	Remove []string `json:"remove,omitzero"`

	// Also recalls (deletes) the notifications that the removed users got through this topic,
	// unless another of their topics got the same broadcast.
	Recall bool `json:"recall,omitzero"`
}

// MemberCount is the result of [Client.ChangeMembers].
type MemberCount struct {
	// The number of members after the change.
	Members int `json:"members"`

	// Descriptions of anything that Herald accepted but that probably won't work as you intended.
	Warnings []string `json:"warnings,omitempty"`
}

// ChangeMembers adds users to a topic, and then removes other users from it.
//
// topic is the topic's name.
//
// It returns the number of members after the change, with any warnings.
//
// The API key needs the scope "broadcast".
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

// AddMembers adds users to a topic. You don't have to create the topic first.
//
// topic is the topic's name. userIDs is a list of user IDs, of any length.
//
// It returns the number of members after the change.
//
// The API key needs the scope "broadcast".
func (c *Client) AddMembers(ctx context.Context, topic string, userIDs []string) (int, error) {
	count, err := c.ChangeMembers(ctx, topic, MemberChange{Add: userIDs})
	return count.Members, err
}

// RemoveMembers removes users from a topic.
//
// Their waiting emails and push notifications about the topic's broadcasts are not sent.
// They keep the notifications that they already have. To recall those too, use
// [Client.ChangeMembers].
//
// topic is the topic's name. userIDs is a list of user IDs, of any length.
//
// It returns the number of members after the change.
//
// The API key needs the scope "broadcast".
func (c *Client) RemoveMembers(ctx context.Context, topic string, userIDs []string) (int, error) {
	count, err := c.ChangeMembers(ctx, topic, MemberChange{Remove: userIDs})
	return count.Members, err
}

// ListMembers lists the members of a topic.
//
// topic is the topic's name.
//
// It returns an iterator over the members' user IDs.
//
// The API key needs the scope "broadcast".
func (c *Client) ListMembers(ctx context.Context, topic string) iter.Seq2[string, error] {
	r := to("GET", "topics", topic, "members")
	r.query = url.Values{"limit": {"1000"}}
	return list(ctx, c, r, func(p struct{ UserIDs []string }) []string { return p.UserIDs })
}

// ListTopics lists the topics that a user is a member of.
//
// It returns an iterator over the topics' names.
//
// The API key needs the scope "broadcast".
func (c *Client) ListTopics(ctx context.Context, userID string) iter.Seq2[string, error] {
	r := to("GET", "users", userID, "topics")
	r.query = url.Values{"limit": {"1000"}}
	return list(ctx, c, r, func(p struct{ Topics []string }) []string { return p.Topics })
}

// DeleteTopic deletes a topic by removing all of its members.
//
// Broadcasts that you have already sent still reach the members' inboxes, but their fallbacks stop.
// To let those go out, use [Client.DeleteTopicAndSendPending].
//
// topic is the topic's name.
//
// The API key needs the scope "broadcast".
func (c *Client) DeleteTopic(ctx context.Context, topic string) error {
	return c.do(ctx, to("DELETE", "topics", topic), nil)
}

// DeleteTopicAndSendPending deletes a topic like [Client.DeleteTopic], but still sends the
// fallbacks of earlier broadcasts.
//
// topic is the topic's name.
//
// The API key needs the scope "broadcast".
func (c *Client) DeleteTopicAndSendPending(ctx context.Context, topic string) error {
	r := to("DELETE", "topics", topic)
	r.query = url.Values{"pending": {"send"}}

	return c.do(ctx, r, nil)
}

// Broadcast is the status of a broadcast, which is a notification to topics or to everyone.
type Broadcast struct {
	// The broadcast's ID.
	ID string `json:"id"`

	// One of "scheduled", "running", "paused", "done" and "recalled".
	State string `json:"state"`

	// The number of copies that have been stored in inboxes.
	Delivered int `json:"delivered"`

	// The number of members who were skipped because of their preferences.
	Skipped int `json:"skipped"`

	// The number of members who got no copy because their Redis keys hold another program's data.
	Failed int `json:"failed,omitzero"`

	// The notification's workspace.
	Workspace string `json:"workspace,omitzero"`

	// The notification's kind.
	Kind string `json:"kind,omitzero"`

	// Your name for the resource that the notification is about.
	About string `json:"about,omitzero"`

	// Your name for the event within that resource.
	Ref string `json:"ref,omitzero"`

	// The topics that the broadcast was sent to.
	Topics []string `json:"topics,omitzero"`

	// Whether the broadcast is an announcement to all users.
	Everyone bool `json:"everyone,omitzero"`

	// The sum of the topics' sizes when the broadcast began.
	Members int `json:"members,omitzero"`

	// Why the broadcast is paused.
	Reason string `json:"reason,omitzero"`

	// Set to "edit" or "recall" until that change has reached every copy.
	Changing string `json:"changing,omitzero"`

	// When the broadcast is or was due.
	DeliverAt time.Time `json:"deliverAt"`

	// When the broadcast finished.
	FinishedAt time.Time `json:"finishedAt,omitzero"`

	// When an announcement ends.
	ExpiresAt time.Time `json:"expiresAt,omitzero"`

	// Descriptions of anything that Herald accepted but that probably won't work as you intended.
	Warnings []string `json:"warnings,omitempty"`
}

// BroadcastList is the result of [Client.ListBroadcasts].
type BroadcastList struct {
	// Up to 100 unfinished broadcasts, starting with those that have begun.
	Broadcasts []Broadcast `json:"broadcasts"`

	// The total number of unfinished broadcasts.
	Unfinished int `json:"unfinished"`
}

// ListBroadcasts lists the broadcasts that haven't finished. A broadcast is a notification to
// topics or to everyone.
//
// It returns up to 100 unfinished broadcasts, and their total number.
//
// The API key needs the scope "broadcast".
func (c *Client) ListBroadcasts(ctx context.Context) (BroadcastList, error) {
	return call[BroadcastList](ctx, c, to("GET", "broadcasts"), nil)
}

// ListAllBroadcasts lists unfinished broadcasts, finished broadcasts and current announcements.
//
// Herald keeps the last 10,000 finished broadcasts that are within the retention period.
//
// It returns an iterator over the broadcasts, newest first.
//
// The API key needs the scope "broadcast".
func (c *Client) ListAllBroadcasts(ctx context.Context) iter.Seq2[Broadcast, error] {
	r := to("GET", "broadcasts")
	r.query = url.Values{"state": {"all"}, "before": {""}, "limit": {"100"}}
	return list(ctx, c, r, func(p BroadcastList) []Broadcast { return p.Broadcasts })
}

// GetBroadcast gets the status of a broadcast.
//
// id is the value of Broadcast in the notification's receipt.
//
// It returns the broadcast's state, and how many copies it has delivered.
//
// The API key needs the scope "broadcast".
func (c *Client) GetBroadcast(ctx context.Context, id string) (Broadcast, error) {
	return call[Broadcast](ctx, c, to("GET", "broadcasts", id), nil)
}

// UpdateBroadcast replaces the message in every recipient's copy of a broadcast.
//
// The call waits up to three seconds for the copies to change, and the rest follow in the
// background. You can't edit a broadcast that you have recalled. To replace the email's content
// too, pass a [MessageWithEmail] as the message.
//
// id is the value of Broadcast in the notification's receipt. message is the new message, which
// replaces the whole old one.
//
// The API key needs the scope "broadcast".
func (c *Client) UpdateBroadcast(ctx context.Context, id string, message any) error {
	return c.do(ctx, to("PATCH", "broadcasts", id), editBody(message))
}

// RecallBroadcast stops a broadcast, and recalls (deletes) every recipient's copy.
//
// If a copy is an event of a group, the group keeps its other events, unless you set
// [RecallOptions.WholeGroup].
//
// id is the value of Broadcast in the notification's receipt.
//
// The API key needs the scope "broadcast".
func (c *Client) RecallBroadcast(ctx context.Context, id string, options ...RecallOptions) error {
	return c.do(ctx, asRecall(to("DELETE", "broadcasts", id), options...), nil)
}

// RecallBroadcastEvent is the same as [Client.RecallBroadcast] without options. It keeps the other
// events in the recipients' groups.
//
// id is the value of Broadcast in the notification's receipt.
//
// The API key needs the scope "broadcast".
func (c *Client) RecallBroadcastEvent(ctx context.Context, id string) error {
	return c.RecallBroadcast(ctx, id)
}
