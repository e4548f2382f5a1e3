package api

import (
	"encoding/json"

	"herald/auth"
	"herald/internal/base/input"
	"herald/internal/inbox"
	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/server/api/module"
)

// Mutes returns the module with which users and backends mute resources.
func Mutes(store *recipients.Store, boxes *inbox.Boxes, lists *resources.Store) module.Module {
	a := mutesAPI{store, boxes, lists}

	var m module.Module
	add := func(method, path string, handle func(r module.Request, userID string, backend bool) (any, error), filters ...string) {
		own := module.Route{
			Pattern: method + " " + path, Guard: module.User, RawBody: true,
			Handle: func(r module.Request) (any, error) { return handle(r, r.Principal().UserID, false) },
		}
		others := module.Route{
			Pattern: method + " /users/:user" + path, Guard: module.Backend(auth.ScopePublish),
			Handle:     module.OfUser(func(r module.Request, userID string) (any, error) { return handle(r, userID, true) }),
			Parameters: filters, NoBody: true, Advice: noEndTime,
		}
		m.Routes = append(m.Routes, own, others)
	}

	add("GET", "/inbox/mutes", a.list)
	add("PUT", "/inbox/mutes", a.setter(resourceInQuery, true), withWorkspace("about")...)
	add("DELETE", "/inbox/mutes", a.setter(resourceInQuery, false), withWorkspace("about")...)
	add("PUT", "/inbox/mutes/:about", a.setter(resourceInPath, true), withWorkspace()...)
	add("DELETE", "/inbox/mutes/:about", a.setter(resourceInPath, false), withWorkspace()...)

	return m
}

const noEndTime = "a mute has no end time, so remove it with DELETE when it should end"

type mutesAPI struct {
	store     *recipients.Store
	boxes     *inbox.Boxes
	resources *resources.Store
}

// resourceInQuery reads the resource from ?about=. Unlike a path, a query is never decoded or normalized by a proxy.
func resourceInQuery(r module.Request) (notify.Thing, error) {
	abouts := r.Query("about")
	if len(abouts) != 1 {
		return notify.Thing{}, &notify.FieldError{Field: "about", Problem: "is required in the query, exactly once"}
	}

	return notify.ParseThing(abouts[0], r.Query("workspace"))
}

func resourceInPath(r module.Request) (notify.Thing, error) {
	about, err := r.Param("about")
	if err != nil {
		return notify.Thing{}, err
	}

	return notify.ParseThing(about, r.Query("workspace"))
}

func (a mutesAPI) setter(resourceOf func(module.Request) (notify.Thing, error), muted bool) func(module.Request, string, bool) (any, error) {
	return func(r module.Request, userID string, backend bool) (any, error) {
		resource, err := resourceOf(r)
		if err != nil {
			return nil, err
		}

		if backend {
			return a.setForBackend(r, userID, resource, muted)
		}

		body, _ := r.Body() // the route needs no body
		if named := input.Field(body, []string{"workspace"}); resource.Workspace == "" && named != nil && string(named) != "null" {
			return nil, &notify.FieldError{Field: "workspace", Problem: "belongs in the query here, and nothing was changed"}
		}

		if muted && hasEndTime(r, body) {
			return nil, &notify.FieldError{Field: "until", Problem: "is not supported, and nothing was changed: " + noEndTime}
		}

		return muteResponse{Thing: resource, Muted: muted}, a.store.SetMute(r.Context(), userID, resource, muted)
	}
}

type muteResponse struct {
	notify.Thing
	Muted bool `json:"muted"`
	warned
}

func (a mutesAPI) setForBackend(r module.Request, userID string, resource notify.Thing, muted bool) (any, error) {
	omits, err := omitsWorkspace(r, resource.Workspace)
	if err != nil {
		return nil, err
	}

	err = a.store.SetMute(r.Context(), userID, resource, muted)
	if err != nil {
		return nil, err
	}

	warnings, err := checkWorkspace(r.Context(), a.resources, resource, omits, true, "and this request was applied only without a workspace")
	warnings = append(warnings, notify.Names{Thing: resource}.Warnings()...)

	return muteResponse{resource, muted, warnOfUser(userID, warnings...)}, err
}

// hasEndTime reports whether a request has "until" in its query, in a JSON body or in a form.
func hasEndTime(r module.Request, body []byte) bool {
	until := input.Field(body, []string{"until"})

	return len(r.Query("until")) > 0 || (until != nil && string(until) != "null") || readForm(r, "until").Has("until")
}

type listedMute struct {
	recipients.Mute
	Notification json.RawMessage `json:"notification,omitempty"` // the newest remaining notification about the resource
}

func (a mutesAPI) list(r module.Request, userID string, _ bool) (any, error) {
	mutes, next, err := a.page(r, userID)
	if err != nil {
		return nil, err
	}

	var newest map[notify.Thing]string
	if len(mutes) > 0 {
		muted := make([]notify.Thing, len(mutes))
		for i, mute := range mutes {
			muted[i] = mute.Thing
		}

		if newest, err = a.boxes.NewestAbout(r.Context(), userID, muted); err != nil {
			return nil, err
		}
	}

	listed := make([]listedMute, len(mutes))
	for i, mute := range mutes {
		listed[i] = listedMute{mute, json.RawMessage(newest[mute.Thing])}
	}

	response := map[string]any{"mutes": listed, "next": nil}
	if next != "" {
		response["next"] = next
	}

	return response, nil
}

// page returns the mutes that a request's query asks for. With ?about=, it looks up only the named resources, and
// ?workspace= must match exactly, as when a mute is set. Otherwise it returns one page of the user's mutes.
func (a mutesAPI) page(r module.Request, userID string) (_ []recipients.Mute, next string, _ error) {
	abouts, err := notify.ParseAbouts(r.Query("about"))
	if err != nil {
		return nil, "", err
	}

	if len(abouts) > 0 {
		named := make([]notify.Thing, len(abouts))
		for i, about := range abouts {
			if named[i], err = notify.ParseThing(about, r.Query("workspace")); err != nil {
				return nil, "", err
			}
		}

		mutes, err := a.store.MutesAmong(r.Context(), userID, named)

		return mutes, "", err
	}

	sel, err := notify.ParseSelection(r.Query("workspace"), nil)
	if err != nil {
		return nil, "", err
	}
	limit, err := PageLimit(r.Query("limit"))
	if err != nil {
		return nil, "", err
	}

	return a.store.ListMutes(r.Context(), userID, sel, append(r.Query("after"), "")[0], limit)
}
