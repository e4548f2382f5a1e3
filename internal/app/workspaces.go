package app

import (
	"context"
	"maps"
	"slices"

	"herald/internal/api"
	"herald/internal/api/module"
	"herald/internal/channel/email"
	"herald/internal/store/inbox"
	"herald/notify"
)

// workspaceRoutes lets backends register workspaces, and take users out of them.
func workspaceRoutes(g *Gateway) module.Module {
	return api.Workspaces(api.WorkspacesDeps{
		Store: g.workspaces, Preferences: g.broker.Preferences(), Topics: g.topics, Reviser: g.reviser(),
	})
}

// workspaceLook implements email.Workspaces.
func (g *Gateway) workspaceLook(ctx context.Context, id string) (email.Workspace, error) {
	w, err := g.workspaces.Get(ctx, id)

	return email.Workspace(w), err
}

// workspaceName returns a workspace's name as a user may know it. The gateway has no list of members, so only a
// notification shows that the user belongs there. Otherwise anybody could read all customers' names.
func (g *Gateway) workspaceName(ctx context.Context, userID, id string) (string, error) {
	w, err := g.workspaces.Get(ctx, id)
	if err != nil || w.Name == "" {
		return "", err
	}

	belongs, err := g.hasNotificationIn(ctx, userID, id)
	if !belongs {
		return "", err
	}

	return w.Name, nil
}

func (g *Gateway) hasNotificationIn(ctx context.Context, userID, workspace string) (bool, error) {
	sel := &notify.Selection{Workspace: workspace, Exact: true}
	page, err := g.broker.Boxes().List(ctx, userID, inbox.Query{Filter: inbox.Filter{Selection: sel}, Limit: 1})

	return err == nil && len(page.Items) > 0, err
}

// maxWorkspacesOff bounds the lookups of one request, which are two for each workspace.
const maxWorkspacesOff = 50

// workspacesOff lists the workspaces whose preferences turn a user's e-mail off, those that do so for all kinds first.
func (g *Gateway) workspacesOff(ctx context.Context, userID string) ([]api.WorkspaceOff, error) {
	documents, err := g.broker.Preferences().GetWorkspaces(ctx, userID)
	if err != nil {
		return nil, err
	}

	var wholly, partly []api.WorkspaceOff
	for _, id := range slices.Sorted(maps.Keys(documents)) {
		document := documents[id]

		switch some, all := document.StopsEmail(); {
		case all:
			wholly = append(wholly, api.WorkspaceOff{ID: id})
		case some:
			partly = append(partly, api.WorkspaceOff{ID: id, Partly: true})
		}
	}
	candidates := slices.Concat(wholly, partly)

	list := []api.WorkspaceOff{}
	for _, off := range candidates[:min(len(candidates), maxWorkspacesOff)] {
		registered, err := g.workspaces.Get(ctx, off.ID)
		if err != nil {
			return nil, err
		}

		belongs, err := g.hasNotificationIn(ctx, userID, off.ID)
		if err != nil {
			return nil, err
		}

		if belongs {
			off.Name = registered.Name
		}

		// An unsubscribe outlasts its workspace, which must not be shown after it was closed.
		closed := !belongs && registered.Name == "" && len(documents[off.ID].Unsubscribed) > 0
		if !closed {
			list = append(list, off)
		}
	}

	return list, nil
}
