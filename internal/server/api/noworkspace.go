package api

import (
	"context"
	"net/http"
	"strconv"

	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/server/api/module"
)

// This file rejects a backend's removal that has probably forgotten its workspace. Such a request selects only what has no
// workspace, so it would succeed and leave its target in place.

// withWorkspace returns the query parameters of a route that calls omitsWorkspace.
func withWorkspace(parameters ...string) []string {
	return append(parameters, "workspace", notify.FieldNoWorkspace)
}

// omitsWorkspace reports whether a request neither names a workspace, nor says that it means none. workspace is the one
// that the request's query or body names.
func omitsWorkspace(r module.Request, workspace string) (bool, error) {
	_, err := notify.OptionalWorkspace(r.Query("workspace"))
	if err != nil {
		return false, err
	}

	meansNone := false

	values := r.Query(notify.FieldNoWorkspace)
	if len(values) > 0 {
		meansNone, err = strconv.ParseBool(values[0])
	}

	switch {
	case err != nil || len(values) > 1:
		return false, &notify.FieldError{Field: notify.FieldNoWorkspace, Problem: "must be true or false, once"}
	case meansNone && workspace != "":
		return false, notify.ErrNoWorkspace
	}

	return workspace == "" && !meansNone, nil
}

// workspaceRequired returns the problem of a removal that has forgotten its workspace.
func workspaceRequired(reason string) error {
	detail := reason + ": add workspace, or send noWorkspace=true if you mean none"

	return &module.Problem{Status: http.StatusUnprocessableEntity, Code: "workspace_required", Detail: detail}
}

// requireWorkspace returns that problem unless each of the removals has found its target, now or before.
func requireWorkspace(ctx context.Context, store *resources.Store, reason string, removals ...resources.Removal) error {
	forgot, err := store.ForgotWorkspace(ctx, removals...)
	if forgot {
		return workspaceRequired(reason)
	}

	return err
}

// checkWorkspace judges a request that has found nothing about a resource, or cannot tell. It fails if the request omits
// its workspace although only workspaces have notifications about that name. It returns a warning if the request may have
// named the wrong workspace. explained says that the request has another reason to find nothing in the right one.
func checkWorkspace(ctx context.Context, store *resources.Store, resource notify.Thing, omits, explained bool, outcome string) ([]string, error) {
	if resource.Workspace == "" && !omits {
		return nil, nil
	}

	own, other, err := store.Workspaces(ctx, resource)

	switch {
	case omits && err != nil:
		return nil, err
	case !other || (own && explained):
		return nil, nil // an error only costs the warning
	case omits && !own:
		return nil, workspaceRequired("only notifications in workspaces have this about, " + outcome)
	case omits:
		return []string{perhapsInWorkspace}, nil
	}

	return []string{wrongWorkspace}, nil
}

const perhapsInWorkspace = "nothing matches without a workspace, but notifications in a workspace have this about: " +
	"add workspace if you meant those, and otherwise noWorkspace=true"

const wrongWorkspace = "nothing matches in this workspace, but notifications in another workspace, or without one, have this about: " +
	"check that workspace is the same as when you published it"
