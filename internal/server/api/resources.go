package api

import (
	"context"

	"herald/auth"
	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/publishing/revise"
	"herald/internal/server/api/module"
)

// resourceFilters are the query parameters that select notifications about a resource.
var resourceFilters = []string{"about", "ref", "kind", "workspace"}

// Resources returns the module with which backends recall and edit notifications by the resource that they are about.
func Resources(reviser revise.Reviser) module.Module {
	a := resourcesAPI{reviser}
	publish := module.Backend(auth.ScopePublish)

	return module.Module{
		Routes: []module.Route{
			{
				Pattern: "DELETE /users/:user/notifications", Guard: publish, Handle: module.OfUser(a.recallForUser),
				Parameters: resourceFilters,
			},
			{
				Pattern: "DELETE /notifications", Guard: publish, Handle: a.recall, Slots: module.AllSlots,
				Parameters: resourceFilters,
				Advice:     "this route recalls for all users; for one, use DELETE /users/:user/notifications",
			},
			{
				Pattern: "PATCH /notifications", Guard: publish, Handle: a.edit, Slots: module.AllSlots,
				Parameters: resourceFilters,
			},
		},
		Erase: reviser.Resources.Erase, EraseStage: module.Pending,
		Sweep: reviser.Resources.Sweep,
	}
}

type resourcesAPI struct{ reviser revise.Reviser }

type recallResponse struct {
	Recalled int `json:"recalled"`
	warned
}

func resourceSelection(r module.Request) (*notify.Selection, error) {
	query := map[string][]string{}
	for _, name := range resourceFilters {
		query[name] = r.Query(name)
	}

	return notify.ParseThingFilter(query)
}

// selectionForAll is like resourceSelection, but for a route that changes all users' notifications, and so needs the
// broadcast scope.
func selectionForAll(r module.Request) (*notify.Selection, error) {
	if err := r.Principal().Require(auth.ScopeBroadcast); err != nil {
		return nil, err
	}

	return resourceSelection(r)
}

func (a resourcesAPI) recallForUser(r module.Request, userID string) (any, error) {
	sel, err := resourceSelection(r)
	if err != nil {
		return nil, err
	}

	result, err := a.reviser.Recall(r.Context(), userID, sel)
	if err != nil {
		return nil, err
	}

	return recallResponse{result.Changed, warnOfUser(userID, a.warnIfMissed(r.Context(), sel, result)...)}, nil
}

func (a resourcesAPI) recall(r module.Request) (any, error) {
	sel, err := selectionForAll(r)
	if err != nil {
		return nil, err
	}

	result, err := a.reviser.ForAll(r.Context(), revise.Change{Selection: sel})
	if err != nil {
		return nil, err
	}

	return recallResponse{result.Changed, warned{a.warnIfMissed(r.Context(), sel, result)}}, nil
}

func (a resourcesAPI) edit(r module.Request) (any, error) {
	sel, err := selectionForAll(r)
	if err != nil {
		return nil, err
	}
	if sel.Ref == "" {
		return nil, &notify.FieldError{Field: "ref", Problem: "is required: an edit gives one event a new message"}
	}

	body, err := r.Body()
	if err != nil {
		return nil, err
	}
	edit, err := a.reviser.Emails.ParseEdit(body)
	if err != nil {
		return nil, err
	}

	result, err := a.reviser.ForAll(r.Context(), revise.Change{Selection: sel, Message: edit.Message, Email: edit.Email})
	if err != nil {
		return nil, err
	}

	warnings := append(a.warnIfMissed(r.Context(), sel, result), result.Warnings...)

	return struct {
		Updated int `json:"updated"`
		warned
	}{result.Changed, warned{warnings}}, nil
}

const missedEvent = "a group counts events that it no longer holds, and the selected ones may be among them: their " +
	"messages are not shown, but they stay in its count and among its actors; a recall without ref and kind removes the whole item"

// warnIfMissed returns a warning if a recall or an edit may have missed its target. One case is a selected notification
// that is so old within its group that the group no longer stores it, but still includes it in its count. The other
// case is that nothing was changed and the request may have named the wrong workspace.
func (a resourcesAPI) warnIfMissed(ctx context.Context, sel *notify.Selection, result revise.Result) []string {
	if result.Missed {
		return []string{missedEvent}
	}
	if result.Changed > 0 {
		return nil
	}

	own, other, _ := a.reviser.Resources.Workspaces(ctx, sel.Thing()) // ignore errors, because the request has already succeeded
	narrowed := sel.Ref != "" || len(sel.Kinds) > 0
	if !other || (own && narrowed) {
		return nil
	}

	return []string{otherWorkspaceWarning(sel.Thing())}
}

// warnIfElsewhere returns a warning if only other workspaces have a resource with this name.
func warnIfElsewhere(ctx context.Context, store *resources.Store, resource notify.Thing) []string {
	own, other, _ := store.Workspaces(ctx, resource) // ignore errors, because the request has already succeeded
	if own || !other {
		return nil
	}

	return []string{otherWorkspaceWarning(resource)}
}

func otherWorkspaceWarning(resource notify.Thing) string {
	if resource.Workspace == "" {
		return "nothing matches without a workspace, but notifications in a workspace have this about: add the parameter workspace"
	}

	return "nothing matches in this workspace, but notifications in another workspace, or without one, have this about: check that workspace is the same as when you published it"
}
