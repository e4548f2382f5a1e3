package api

import (
	"cmp"
	"context"
	"slices"
	"time"

	"herald/auth"
	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/redis/janitor"
	"herald/internal/server/api/module"
)

// PreferencesDeps are what the routes for preferences work with.
type PreferencesDeps struct {
	Store     *recipients.Store
	Directory *recipients.Directory // may be nil; its decisions are exported with the store's
	// ExtraChannels names the channels that a settings page should offer besides the inbox, Web Push and e-mail.
	ExtraChannels func(ctx context.Context, userID string) ([]string, error)
	// Kept returns how long notifications are stored now.
	Kept func() time.Duration
	// Options returns what a settings page can offer a user; workspace may be "".
	Options func(ctx context.Context, userID, workspace string) (PanelOptions, error)
}

// PanelOptions is the field options of GET /preferences?include=options.
type PanelOptions struct {
	Channels       []string              `json:"channels"`         // on which this gateway can reach the user, and the inbox
	Labels         map[string]any        `json:"labels,omitempty"` // of those channels that have one; see delivery.Labelled
	Schedules      []string              `json:"schedules"`        // the values of emailSchedule that have an effect of their own
	Intervals      []string              `json:"intervals"`        // further values to offer; older pages have no label for them
	Timezone       string                `json:"timezone"`         // of the user's digests and paused days
	TimezoneSource recipients.ZoneSource `json:"timezoneSource"`
	WorkspaceName  string                `json:"workspaceName,omitempty"` // if it is registered, and the user has a notification in it
	Address        string                `json:"address,omitempty"`       // "missing" or "suppressed", if e-mail cannot reach the user
	AsPublished    []string              `json:"asPublished,omitempty"`   // see recipients.Document.AsPublished

	// Only with the general preferences.
	LongestPause      *int64         `json:"longestPause,omitempty"`      // in seconds
	PauseSummaryEvery *int64         `json:"pauseSummaryEvery,omitempty"` // in seconds
	Browsers          *int           `json:"browsers,omitempty"`          // that have subscribed to Web Push; nil if that is unknown
	WorkspacesOff     []WorkspaceOff `json:"workspacesOff,omitzero"`

	// WorkspacesChanged also tells a page that the gateway has POST /preferences/resubscribe.
	WorkspacesChanged []WorkspaceChanged `json:"workspacesChanged,omitzero"`
}

// WorkspaceChanged is a workspace for which a user has preferences.
type WorkspaceChanged struct {
	ID        string   `json:"id"`
	Name      string   `json:"name,omitempty"`      // as PanelOptions.WorkspaceName
	Schedules []string `json:"schedules,omitempty"` // the distinct values of its emailSchedule
	Switches  bool     `json:"switches,omitempty"`  // it has muted or channels

	EmailSchedule map[string]string `json:"emailSchedule,omitempty"` // Schedules by pattern
}

// WorkspaceOff is a workspace whose preferences turn a user's e-mail off.
type WorkspaceOff struct {
	ID     string `json:"id"`
	Name   string `json:"name,omitempty"`   // as PanelOptions.WorkspaceName
	Partly bool   `json:"partly,omitempty"` // only for some kinds
}

// Preferences lets users and backends read and change stored preferences, general ones and those for a workspace.
func Preferences(deps PreferencesDeps) module.Module {
	s, d := deps.Store, deps.Directory
	backend := module.Backend(auth.ScopePublish)
	m := module.Module{Metrics: func(m module.Metrics) {
		st := s.Stats()
		if d != nil {
			fetched := d.Stats()
			st.Muted, st.Quiet = st.Muted+fetched.Muted, st.Quiet+fetched.Quiet
			st.Wanted, st.FailedOpen, st.LastFetched = fetched.Wanted, fetched.FailedOpen, fetched.LastFetched
		}
		countDecisions(m, st)
	}}
	m.Sweep = func(ctx context.Context, userIDs []string) (janitor.Removed, error) {
		return nil, s.Renew(ctx, userIDs)
	}
	m.Channels = map[string]func(string){s.Keys.QuietChanges(): s.HearQuietChange}

	add := func(method string, handle func(a preferencesAPI, r module.Request, userID string) (any, error)) {
		for _, path := range []string{"/preferences", "/preferences/workspaces/:workspace"} {
			serve := func(r module.Request, userID string, byBackend bool) (_ any, err error) {
				a := preferencesAPI{PreferencesDeps: deps, backend: byBackend}
				if path != "/preferences" {
					if a.workspace, err = workspaceParam(r); err != nil {
						return nil, err
					}
				}

				return handle(a, r, userID)
			}
			own := func(r module.Request) (any, error) { return serve(r, r.Principal().UserID, false) }
			others := func(r module.Request, userID string) (any, error) { return serve(r, userID, true) }

			m.Routes = append(m.Routes,
				module.Route{Pattern: method + " " + path, Guard: module.User, Handle: own, MaxBody: s.MaxBody},
				module.Route{Pattern: method + " /users/:user" + path, Guard: backend, Handle: module.OfUser(others), MaxBody: s.MaxBody, Advice: workspaceAdvice})
		}
	}
	add("GET", preferencesAPI.get)
	add("PUT", preferencesAPI.put)
	add("PATCH", preferencesAPI.patch)

	m.Routes = append(m.Routes, module.Route{
		Pattern: "POST /preferences/resubscribe", Guard: module.User, Handle: preferencesAPI{PreferencesDeps: deps}.resubscribe, MaxBody: maxRepairBody,
	})

	return m
}

const workspaceAdvice = "for one workspace, use /users/:user/preferences/workspaces/:workspace"

type preferencesAPI struct {
	PreferencesDeps
	backend   bool   // is the caller
	workspace string // "" for the general preferences
}

func (a preferencesAPI) get(r module.Request, userID string) (_ any, err error) {
	var response struct {
		recipients.Document
		Kinds   []recipients.Kind `json:"kinds,omitzero"`
		Extra   []string          `json:"extraChannels,omitempty"`
		Options PanelOptions      `json:"options,omitzero"`
	}

	if a.workspace == "" {
		response.Document, err = a.Store.Get(r.Context(), userID)
		response.Kinds = a.Store.Catalogue().Kinds()
	} else {
		response.Document, err = a.Store.GetWorkspace(r.Context(), userID, a.workspace)
	}
	if err != nil {
		return nil, err
	}

	if a.workspace == "" && !a.backend {
		response.Document = response.ForPages()
		response.Extra, err = a.ExtraChannels(r.Context(), userID)
	}
	if err != nil {
		return nil, err
	}

	if slices.Contains(r.Query("include"), "options") {
		response.Options, err = a.Options(r.Context(), userID, a.workspace)
		response.Options.AsPublished = response.AsPublished()

		if a.workspace == "" {
			response.Options.LongestPause = new(int64(recipients.LongestPause(a.Kept()).Seconds()))
			response.Options.PauseSummaryEvery = new(int64(recipients.SummaryInterval(a.Kept()).Seconds()))
		}
	}

	return response, err
}

func (a preferencesAPI) put(r module.Request, userID string) (any, error) {
	return a.change(r, userID, (*recipients.Document).Replace)
}

func (a preferencesAPI) patch(r module.Request, userID string) (any, error) {
	return a.change(r, userID, (*recipients.Document).Patch)
}

// resubscribe ends one of the user's own unsubscribes.
func (a preferencesAPI) resubscribe(r module.Request) (any, error) {
	request, err := readResubscription(r, true)
	if err != nil {
		return nil, err
	}

	ended, _, err := a.Store.Resubscribe(r.Context(), r.Principal().UserID, request)

	return map[string]any{"ended": ended}, err
}

// change applies the body to the user's document.
func (a preferencesAPI) change(r module.Request, userID string, apply func(*recipients.Document, []byte) error) (any, error) {
	body, err := r.Body()
	if err != nil {
		return nil, err
	}

	checked := func(d *recipients.Document, body []byte) error {
		err := cmp.Or(apply(d, body), d.CheckPause(recipients.LongestPause(a.Kept())))

		if d.NamesLinked() && !a.backend {
			return &notify.FieldError{Field: "linked", Problem: "can be set only by your backend"}
		}

		return err
	}
	change := func(d *recipients.Document) error { return checked(d, body) }

	var d recipients.Document

	switch {
	case a.backend:
		d, err = a.Store.UpdateForBackend(r.Context(), userID, a.workspace, body, checked)
	case a.workspace == "":
		d, err = a.Store.Update(r.Context(), userID, change)
		d = d.ForPages()
	default:
		d, err = a.Store.UpdateWorkspace(r.Context(), userID, a.workspace, change)
	}

	warnings := slices.Concat(d.Warnings(), warnOfReadOnly(body, &d))

	return struct {
		recipients.Document
		warned
	}{d, warnOfUser(userID, warnings...)}, err
}

func countDecisions(m module.Metrics, st recipients.Stats) {
	module.CountEach(m, metricRecipients, map[string]uint64{
		"muted": st.Muted, "quiet": st.Quiet, "wanted": st.Wanted, "failed_open": st.FailedOpen, "last_fetched": st.LastFetched,
	})
}
