package api

import (
	"context"

	"herald/auth"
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
	parameters := withWorkspace("about", "ref", "kind")

	return module.Module{
		Routes: []module.Route{
			{
				Pattern: "DELETE /users/:user/notifications", Guard: publish, Handle: module.OfUser(a.recallForUser),
				Parameters: parameters,
			},
			{
				Pattern: "DELETE /notifications", Guard: publish, Handle: a.recall, Slots: module.AllSlots,
				Parameters: parameters,
				Advice:     "this route recalls for all users; for one, use DELETE /users/:user/notifications",
			},
			{
				Pattern: "PATCH /notifications", Guard: publish, Handle: a.edit, Slots: module.AllSlots,
				Parameters: parameters,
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

// selection is what a recall or an edit selects.
type selection struct {
	*notify.Selection
	omitsWorkspace bool
}

func resourceSelection(r module.Request) (sel selection, err error) {
	query := map[string][]string{}
	for _, name := range resourceFilters {
		query[name] = r.Query(name)
	}

	sel.Selection, err = notify.ParseThingFilter(query)
	if err != nil {
		return sel, err
	}

	sel.omitsWorkspace, err = omitsWorkspace(r, sel.Workspace)

	return sel, err
}

// selectionForAll is like resourceSelection, but for a route that changes all users' notifications, and so needs the
// broadcast scope.
func selectionForAll(r module.Request) (selection, error) {
	if err := r.Principal().Require(auth.ScopeBroadcast); err != nil {
		return selection{}, err
	}

	return resourceSelection(r)
}

func (a resourcesAPI) recallForUser(r module.Request, userID string) (any, error) {
	sel, err := resourceSelection(r)
	if err != nil {
		return nil, err
	}

	result, err := a.reviser.Recall(r.Context(), userID, sel.Selection)
	if err != nil {
		return nil, err
	}

	warnings, err := a.checkResult(r.Context(), sel, result)

	return recallResponse{result.Changed, warnOfUser(userID, warnings...)}, err
}

func (a resourcesAPI) recall(r module.Request) (any, error) {
	sel, err := selectionForAll(r)
	if err != nil {
		return nil, err
	}

	result, err := a.reviser.ForAll(r.Context(), revise.Change{Selection: sel.Selection})
	if err != nil {
		return nil, err
	}

	warnings, err := a.checkResult(r.Context(), sel, result)

	return recallResponse{result.Changed, warned{warnings}}, err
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

	result, err := a.reviser.ForAll(r.Context(), revise.Change{Selection: sel.Selection, Message: edit.Message, Email: edit.Email})
	if err != nil {
		return nil, err
	}

	warnings, err := a.checkResult(r.Context(), sel, result)

	return struct {
		Updated int `json:"updated"`
		warned
	}{result.Changed, warned{append(warnings, result.Warnings...)}}, err
}

const missedEvent = "a group counts events that it no longer holds, and the selected ones may be among them: their " +
	"messages are not shown, but they stay in its count and among its actors; a recall without ref and kind removes the whole item"

// checkResult returns a warning or an error if a recall or an edit may have missed its target. One case is a selected
// notification that is so old within its group that the group no longer stores it, but still includes it in its count.
// The other case is that nothing was changed, and the request may have omitted its workspace or named the wrong one.
func (a resourcesAPI) checkResult(ctx context.Context, sel selection, result revise.Result) ([]string, error) {
	warnings := notify.Names{Thing: sel.Thing(), Ref: sel.Ref}.Warnings()

	if result.Missed {
		return append(warnings, missedEvent), nil
	}
	if result.Changed > 0 {
		return warnings, nil
	}

	narrowed := sel.Ref != "" || len(sel.Kinds) > 0
	elsewhere, err := checkWorkspace(ctx, a.reviser.Resources, sel.Thing(), sel.omitsWorkspace, narrowed, "so nothing was changed")

	return append(warnings, elsewhere...), err
}
