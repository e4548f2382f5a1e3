package app

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"herald/internal/channel/email"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// workspaceRoutes returns the module with which backends register workspaces, and remove users from them.
func workspaceRoutes(g *Gateway) module.Module {
	return api.Workspaces(api.WorkspacesDeps{
		Store: g.workspaces, Preferences: g.broker.Preferences(), Topics: g.topics, Reviser: g.reviser(), Live: g.live,
	})
}

// workspaceBranding implements email.Workspaces.
func (g *Gateway) workspaceBranding(ctx context.Context, id string) (email.Workspace, error) {
	w, err := g.workspaces.Get(ctx, id)

	return email.Workspace(w), err
}

// workspaceName returns a workspace's name if the user belongs to the workspace, and otherwise "". The gateway has no
// list of members, so the only evidence is that the user has a notification from that workspace. Without this check,
// any user could read all customers' names.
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
	page, err := g.broker.Boxes().List(ctx, userID, inbox.Query{Selection: sel, Limit: 1})

	return err == nil && len(page.Items) > 0, err
}

// maxListedWorkspaces limits the work of listWorkspaces, which makes two lookups for each workspace.
const maxListedWorkspaces = 50

// listWorkspaces adds the workspaces for which a user has preferences to o, the options of the user's settings panel.
func (g *Gateway) listWorkspaces(ctx context.Context, userID string, o *api.PanelOptions) error {
	documents, err := g.broker.Preferences().GetWorkspaces(ctx, userID)
	if err != nil {
		return err
	}

	o.WorkspacesOff = []api.WorkspaceOff{}
	o.WorkspacesChanged = []api.WorkspaceChanged{}

	ids := byLostEmail(documents)
	for _, id := range ids[:min(len(ids), maxListedWorkspaces)] {
		document := documents[id]

		registered, err := g.workspaces.Get(ctx, id)
		if err != nil {
			return err
		}

		belongs, err := g.hasNotificationIn(ctx, userID, id)
		if err != nil {
			return err
		}

		// Skip a workspace that seems to have been deleted. It is still in the user's preferences only because an
		// unsubscribe is kept after its workspace is gone.
		if !belongs && registered.Name == "" && len(document.Unsubscribed) > 0 {
			continue
		}

		name := ""
		if belongs {
			name = registered.Name
		}

		if some, all := document.StopsEmail(); some {
			o.WorkspacesOff = append(o.WorkspacesOff, api.WorkspaceOff{ID: id, Name: name, Partly: !all})
		}

		chosen := document.ChosenSchedules()
		o.WorkspacesChanged = append(o.WorkspacesChanged, api.WorkspaceChanged{
			ID:            id,
			Name:          name,
			Schedules:     slices.Compact(slices.Sorted(maps.Values(chosen))),
			EmailSchedule: chosen,
			Switches:      len(document.Muted)+len(document.Channels) > 0,
		})
	}

	slices.SortFunc(o.WorkspacesChanged, func(a, b api.WorkspaceChanged) int { return cmp.Compare(a.ID, b.ID) })

	return nil
}

// byLostEmail returns the workspace IDs, ordered by how much email the user has stopped in each. Workspaces with all
// email stopped come first, then those with some email stopped, then those with only an email schedule, and then the
// rest.
func byLostEmail(documents map[string]recipients.Document) []string {
	var wholly, partly, scheduled, others []string

	for _, id := range slices.Sorted(maps.Keys(documents)) {
		document := documents[id]

		switch some, all := document.StopsEmail(); {
		case all:
			wholly = append(wholly, id)
		case some:
			partly = append(partly, id)
		case len(document.EmailSchedule) > 0:
			scheduled = append(scheduled, id)
		default:
			others = append(others, id)
		}
	}

	return slices.Concat(wholly, partly, scheduled, others)
}
