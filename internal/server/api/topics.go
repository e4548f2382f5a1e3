package api

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/auth"
	"herald/internal/notify"
	"herald/internal/recipients/topics"
	"herald/internal/server/api/module"
)

var (
	metricMembersAdded   = module.NewMetric("topic_members_added_total", "Users who became members of a topic through this node.")
	metricMembersRemoved = module.NewMetric("topic_members_removed_total", "Memberships that this node removed, also by deleting topics and erasing users.")
	metricTopicsDeleted  = module.NewMetric("topics_deleted_total", "Topics with members that this node deleted.")
)

// TopicBroadcasts is what a change of members needs from broadcasts (broadcast.Broadcasts).
type TopicBroadcasts interface {
	Withdraw(ctx context.Context, topic string, userIDs []string) error
	PlanDeletion(ctx context.Context, topic string) (topics.Deletion, error)
	DeletionLife() time.Duration
}

// TopicsDeps are what the routes for topics work with.
type TopicsDeps struct {
	Store      *topics.Store
	Broadcasts func() TopicBroadcasts // they are built later
}

// Topics lets backends manage the members of topics.
func Topics(deps TopicsDeps) module.Module {
	store := deps.Store
	api, guard := topicAPI{store, deps.Broadcasts}, module.Backend(auth.ScopeBroadcast)
	return module.Module{
		Routes: []module.Route{
			{
				Pattern: "POST /topics/:topic/members", Guard: guard, Handle: ofTopic(api.change), Confirm: true, Slots: module.AllSlots,
			},
			{Pattern: "GET /topics/:topic/members", Guard: guard, Handle: ofTopic(api.members)},
			{
				Pattern: "DELETE /topics/:topic", Guard: guard, Handle: ofTopic(api.delete), Slots: module.AllSlots,
				Parameters: []string{"pending"},
				Advice:     "to remove some members, use POST /topics/:topic/members with remove in the body",
			},
			{Pattern: "GET /users/:user/topics", Guard: guard, Handle: module.OfUser(api.topics)},
		},
		Metrics: func(m module.Metrics) {
			st := store.Stats()
			m.Count(metricMembersAdded, st.Added)
			m.Count(metricMembersRemoved, st.Removed)
			m.Count(metricTopicsDeleted, st.Deleted)
		},
		Erase: store.Erase, EraseStage: module.Sources,
	}
}

// ofTopic returns a handler that passes the validated :topic of the path to handle.
func ofTopic(handle func(r module.Request, topic string) (any, error)) module.Handler {
	return func(r module.Request) (any, error) {
		topic, err := r.Param("topic")
		if err != nil || !notify.ValidUserID(topic) {
			return nil, &notify.FieldError{Field: "topic", Problem: notify.ErrUserID.Error() + ", percent-encoded"}
		}
		return handle(r, topic)
	}
}

type topicAPI struct {
	store      *topics.Store
	broadcasts func() TopicBroadcasts
}

func (a topicAPI) change(r module.Request, topic string) (any, error) {
	body, err := r.CheckedBody()
	if err != nil {
		return nil, err
	}
	c, err := topics.ParseChange(body)
	if err != nil {
		return nil, err
	}
	// Removals come first, because a full Redis accepts only those.
	if err := a.store.Remove(r.Context(), topics.Of(topic, c.Remove)); err != nil {
		return nil, err
	}
	if c.Recall {
		if err := a.broadcasts().Withdraw(r.Context(), topic, c.Remove); err != nil {
			return nil, err
		}
	}
	if err := a.store.Add(r.Context(), topics.Of(topic, c.Add)); err != nil {
		return nil, err
	}
	n, err := a.store.Count(r.Context(), topic)
	return struct {
		Members  uint64   `json:"members"`
		Warnings []string `json:"warnings,omitempty"`
	}{n, slices.Concat(topics.Doubts("topic", topic), topics.Doubts("add", c.Add...), topics.Doubts("remove", c.Remove...))}, err
}

func (a topicAPI) delete(r module.Request, topic string) (any, error) {
	pending := r.Query("pending")
	if slices.ContainsFunc(pending, func(value string) bool { return value != "send" }) {
		return nil, &notify.FieldError{Field: "pending", Problem: `must be "send"; leave it out to stop the topic's pending fallbacks`}
	}

	ctx := r.Context()
	deletion, err := a.broadcasts().PlanDeletion(ctx, topic)
	if err != nil {
		return nil, err
	}
	deletion.Send = len(pending) > 0

	warnings, err := a.warnOfWildcard(ctx, topic)
	if err != nil {
		return nil, err
	}

	return deleted(warnings...), a.store.DeleteWithHistory(ctx, topic, deletion, a.broadcasts().DeletionLife())
}

const wildcardWarning = "no topic has this name, and * is not a wildcard here, so no member was removed: " +
	"send DELETE /topics/<topic> for each topic; GET /users/<user>/topics lists a user's"

// warnOfWildcard returns a warning if the name of a topic that is about to be deleted was probably meant as a pattern.
func (a topicAPI) warnOfWildcard(ctx context.Context, topic string) ([]string, error) {
	if !strings.Contains(topic, "*") {
		return nil, nil
	}

	members, err := a.store.Count(ctx, topic)
	if err != nil || members > 0 {
		return nil, err
	}

	return []string{wildcardWarning}, nil
}

func (a topicAPI) members(r module.Request, topic string) (any, error) {
	after, limit, err := namesQuery(r)
	if err != nil {
		return nil, err
	}
	page, err := a.store.Members(r.Context(), topic, after, limit)
	if err != nil {
		return nil, err
	}
	n, err := a.store.Count(r.Context(), topic)
	return struct {
		UserIDs []string `json:"userIds"`
		Members uint64   `json:"members"`
		Next    *string  `json:"next"`
	}{page.Names, n, nextName(page)}, err
}

func (a topicAPI) topics(r module.Request, userID string) (any, error) {
	after, limit, err := namesQuery(r)
	if err != nil {
		return nil, err
	}
	page, err := a.store.Topics(r.Context(), userID, after, limit)
	return struct {
		Topics []string `json:"topics"`
		Next   *string  `json:"next"`
	}{page.Names, nextName(page)}, err
}

func nextName(p topics.Page) *string {
	if p.Next == "" {
		return nil
	}
	return &p.Next
}

// The sizes of a page of members or topics.
const defaultNames, maxNames = 100, 1000

// namesQuery reads the parameters of a page of members or topics. An empty one counts as absent.
func namesQuery(r module.Request) (after string, limit int, err error) {
	given := map[string]string{}
	for _, name := range []string{"after", "limit"} {
		if values := r.Query(name); len(values) > 1 {
			return "", 0, &notify.FieldError{Field: name, Problem: "is given twice"}
		} else if len(values) == 1 {
			given[name] = values[0]
		}
	}
	if after = given["after"]; after != "" && !notify.ValidUserID(after) {
		return "", 0, &notify.FieldError{Field: "after", Problem: notify.ErrUserID.Error()}
	}
	if given["limit"] == "" {
		return after, defaultNames, nil
	}
	if limit, err = strconv.Atoi(given["limit"]); err != nil || limit < 1 || limit > maxNames {
		return "", 0, &notify.FieldError{Field: "limit", Problem: fmt.Sprintf("must be an integer from 1 to %d", maxNames)}
	}
	return after, limit, nil
}
