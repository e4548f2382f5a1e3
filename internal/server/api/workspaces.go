package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"herald/auth"
	"herald/internal/live"
	"herald/internal/notify"
	"herald/internal/publishing/revise"
	"herald/internal/recipients"
	"herald/internal/recipients/topics"
	"herald/internal/recipients/workspaces"
	"herald/internal/server/api/module"
)

// WorkspacesDeps holds the dependencies of the routes for workspaces.
type WorkspacesDeps struct {
	Store       *workspaces.Store
	Preferences *recipients.Store
	Topics      *topics.Store
	Reviser     revise.Reviser
	Live        *live.Store
}

// Workspaces returns the module with which backends register workspaces, and remove users from them.
func Workspaces(deps WorkspacesDeps) module.Module {
	a, guard := workspacesAPI{deps}, module.Backend(auth.ScopePublish)

	return module.Module{Routes: []module.Route{
		{Pattern: "GET /workspaces/:workspace", Guard: guard, Handle: ofWorkspace(a.get)},
		{Pattern: "PUT /workspaces/:workspace", Guard: guard, Handle: ofWorkspace(a.put), Slots: module.AllSlots},
		{
			Pattern: "DELETE /workspaces/:workspace", Guard: guard, Handle: ofWorkspace(a.delete), Slots: module.AllSlots,
			Advice: "this route removes the workspace's name and look; for one user, use DELETE /users/:user/workspaces/:workspace",
		},
		{
			Pattern: "DELETE /users/:user/workspaces/:workspace", Guard: guard, Handle: ofWorkspace(a.leave), Slots: module.AllSlots,
			Parameters: []string{"topics"},
			Advice:     "this route removes all that the user has in the workspace, and with ?topics= also leaves topics",
		},
	}}
}

func workspaceParam(r module.Request) (string, error) {
	id, err := r.Param("workspace")
	if err != nil {
		return "", err
	}

	return id, notify.CheckWorkspace(id)
}

// ofWorkspace returns a handler that passes the validated :workspace of the path to handle.
func ofWorkspace(handle func(r module.Request, id string) (any, error)) module.Handler {
	return func(r module.Request) (any, error) {
		id, err := workspaceParam(r)
		if err != nil {
			return nil, err
		}

		return handle(r, id)
	}
}

type workspacesAPI struct{ WorkspacesDeps }

func (a workspacesAPI) get(r module.Request, id string) (any, error) {
	w, err := a.Store.Get(r.Context(), id)
	if err == nil && w.Name == "" {
		return nil, &module.Problem{Status: http.StatusNotFound, Code: "not_found", Detail: "this workspace is not registered"}
	}

	return w, err
}

func (a workspacesAPI) put(r module.Request, id string) (any, error) {
	body, err := r.CheckedBody()
	if err != nil {
		return nil, err
	}
	w, err := workspaces.Parse(body)
	if err != nil {
		return nil, err
	}

	return struct {
		workspaces.Workspace
		warned
	}{w, warned{topics.Doubts("the workspace's id", id)}}, a.Store.Put(r.Context(), id, w)
}

const workspaceStaysWarning = "only the name and look are removed: the workspace's notifications, pending emails, digests and push notifications, " +
	"scheduled notifications, broadcasts, topics, mutes and preferences stay. To close it, stop publishing there, " +
	"send DELETE /broadcasts/<id> for each broadcast with this workspace in GET /broadcasts, " +
	"and send DELETE /users/<user>/workspaces/%s?topics=<prefix>* for each of its users"

func (a workspacesAPI) delete(r module.Request, id string) (any, error) {
	warning := fmt.Sprintf(workspaceStaysWarning, url.PathEscape(id))

	return deleted(warning), a.Store.Delete(r.Context(), id)
}

// leave removes a user from a workspace. It first stops live updates, and new notifications from topics and schedules, and
// then recalls the stored notifications. It removes the user's mutes and preferences last, because they must apply for as
// long as a notification can arrive.
func (a workspacesAPI) leave(r module.Request, id string) (any, error) {
	userID, err := r.UserParam()
	if err != nil {
		return nil, err
	}
	patterns, err := topicPatterns(r)
	if err != nil {
		return nil, err
	}

	err = a.Live.DenyUser(r.Context(), userID, id)
	if err != nil {
		return nil, err
	}

	left, err := a.leaveTopics(r.Context(), userID, patterns)
	if err != nil {
		return nil, err
	}

	recalled, err := a.Reviser.Recall(r.Context(), userID, &notify.Selection{Workspace: id, Exact: true})
	if err != nil {
		return nil, err
	}

	warnings := append(notify.Names{Workspace: id}.Warnings(), topics.Doubts("topics", patterns...)...)

	return struct {
		Recalled   int `json:"recalled"`
		TopicsLeft int `json:"topicsLeft"`
		warned
	}{recalled.Changed, left, warnOfUser(userID, warnings...)}, a.Preferences.Leave(r.Context(), userID, id)
}

// topicPatterns parses ?topics=, which may be repeated. Each value is a topic's name, or a prefix followed by *.
func topicPatterns(r module.Request) ([]string, error) {
	patterns := r.Query("topics")
	if len(patterns) == 0 {
		return nil, nil
	}
	if err := r.Principal().Require(auth.ScopeBroadcast); err != nil {
		return nil, err
	}
	if len(patterns) > notify.MaxTopics {
		return nil, &notify.FieldError{Field: "topics", Problem: fmt.Sprintf("may appear at most %d times", notify.MaxTopics)}
	}

	for _, pattern := range patterns {
		if !notify.ValidUserID(pattern) || strings.Contains(strings.TrimSuffix(pattern, "*"), "*") {
			return nil, &notify.FieldError{Field: "topics", Problem: "must be a topic, or a prefix followed by *, such as acme:*"}
		}
	}

	return patterns, nil
}

func (a workspacesAPI) leaveTopics(ctx context.Context, userID string, patterns []string) (int, error) {
	if len(patterns) == 0 {
		return 0, nil
	}

	left, err := a.Topics.Leave(ctx, userID, func(topic string) bool {
		return slices.ContainsFunc(patterns, func(pattern string) bool { return recipients.Matches(pattern, topic) })
	})

	return int(left), err
}
