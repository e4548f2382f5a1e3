package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"herald/auth"
	"herald/internal/inbox/resources"
	"herald/internal/live"
	"herald/internal/live/watch"
	"herald/internal/notify"
	"herald/internal/server/api/module"
	"herald/limiter"
)

var (
	metricLiveUpdates   = module.NewMetric("live_updates_total", "Live updates and appends that this node has stored and announced.")
	metricLiveDenials   = module.NewMetric("live_denials_total", "Denials of a live resource that this node has stored.")
	metricLiveFrames    = module.NewMetric("live_frames_total", "Live updates and appends for one connection each: sent, or skipped for a newer plain update.", "outcome")
	metricLiveWatches   = module.NewMetric("live_watches", "Live resources that this node's connections watch, counted for each connection.")
	metricLiveResources = module.NewMetric("live_resources", "Different live resources that are watched on this node.")
	metricLiveBytes     = module.NewMetric("live_stored_bytes", "Estimate of the memory that live data takes in Redis, as of this node's last live write.")
)

// LiveUpdateRoute is the pattern of the route that publishes live updates.
const LiveUpdateRoute = "POST /live"

// Live returns the module with which backends update live resources, and decide who may watch them.
func Live(store *live.Store, watches *watch.Dispatcher, index *resources.Store) module.Module {
	a, guard := liveAPI{store, index}, module.Backend(auth.ScopeLive)

	return module.Module{
		Run: store.Run,
		Routes: []module.Route{
			{Pattern: LiveUpdateRoute, Guard: guard, Handle: a.update},
			{Pattern: "POST /live/access", Guard: guard, Handle: a.access, Parameters: []string{notify.FieldNoWorkspace}, Advice: "all other fields belong in the body"},
			{Pattern: "GET /live", Guard: guard, Handle: a.get},
			{
				Pattern: "DELETE /live", Guard: guard, Handle: a.remove, Parameters: withWorkspace("about"),
				Advice: "this route removes the update and denies everybody; for some users, use POST /live/access",
			},
			{
				Pattern: "DELETE /users/:user/live", Guard: guard, Handle: module.OfUser(a.denyUser), Parameters: []string{"workspace"},
				Advice: "this route denies every resource, or those of a ?workspace=; for one, use POST /live/access",
			},
		},
		Erase:      func(ctx context.Context, userID string) error { return store.DenyUser(ctx, userID, "") },
		EraseStage: module.Sources,
		Metrics: func(m module.Metrics) {
			updates, denials := store.Counts()
			stats := watches.Stats()

			m.Count(metricLiveUpdates, updates)
			m.Count(metricLiveDenials, denials)
			m.Count(metricLiveFrames, uint64(stats.Sent), "sent")
			m.Count(metricLiveFrames, uint64(stats.Skipped), "skipped")
			m.Gauge(metricLiveWatches, float64(stats.Watches))
			m.Gauge(metricLiveResources, float64(stats.Resources))
			m.Gauge(metricLiveBytes, float64(store.StoredBytes()))
		},
		Stats: func(fields map[string]any) {
			updates, _ := store.Counts()
			if stats := watches.Stats(); updates > 0 || stats.Sent > 0 || stats.Watches > 0 {
				fields["live"] = map[string]any{"resources": stats.Resources, "watches": stats.Watches, "updates": updates}
			}
		},
	}
}

// ClientName returns the name under which a backend's requests count toward rate limits.
func ClientName(p auth.Principal) string {
	if p.Method == auth.MethodAPIKey {
		return p.Name
	}

	return string(p.Method) + "@" + p.Name
}

// LimitReporter is a module.Request whose response can describe a rate limit.
type LimitReporter interface {
	// ReportLimit sets the limit's headers. It returns the 429 problem if the request was denied.
	ReportLimit(limiter.Decision) error
}

// reportLimit returns err, or the 429 problem if the decision is its cause.
func reportLimit(r module.Request, decision limiter.Decision, err error) error {
	if reporter, ok := r.(LimitReporter); ok && !decision.Limit.Off() {
		return cmp.Or(reporter.ReportLimit(decision), err)
	}

	return err
}

type liveAPI struct {
	store     *live.Store
	resources *resources.Store
}

func (a liveAPI) update(r module.Request) (any, error) {
	body, err := r.Body()
	if err != nil {
		return nil, err
	}

	u := &live.Update{Client: ClientName(r.Principal())}

	u.LiveUpdate, err = notify.ParseLiveUpdate(body)
	if err != nil {
		return nil, err
	}

	err = a.store.Publish(r.Context(), u)

	return module.JSON(u.Response()), reportLimit(r, u.Decision, err)
}

func (a liveAPI) access(r module.Request) (any, error) {
	body, err := r.Body()
	if err != nil {
		return nil, err
	}

	access, err := notify.ParseLiveAccess(body)
	if err != nil {
		return nil, err
	}

	omits, err := omitsWorkspace(r, access.Workspace)
	if err != nil {
		return nil, err
	}

	var result live.AccessResult

	if len(access.Deny) > 0 {
		result.Seq, err = a.store.Deny(r.Context(), access.Thing, access.Deny)
	}
	if err == nil && omits && !access.NoWorkspace {
		err = a.checkDenial(r.Context(), access.About, access.Deny)
	}
	if err == nil && len(access.Allow) > 0 {
		result, err = a.store.Allow(r.Context(), ClientName(r.Principal()), access)
	}

	names := notify.Names{Thing: access.Thing, UserIDs: slices.Concat(access.Deny, access.Allow)}

	return struct {
		OK      bool     `json:"ok"`
		Seq     int64    `json:"seq"`
		Refused []string `json:"refused"`
		warned
	}{true, result.Seq, append([]string{}, result.Refused...), warned{names.Warnings()}}, reportLimit(r, result.Decision, err)
}

// checkDenial fails if a denial without a workspace was meant for a workspace.
func (a liveAPI) checkDenial(ctx context.Context, about string, userIDs []string) error {
	users, err := a.store.GrantedInWorkspaces(ctx, about, userIDs)
	if err != nil {
		return err
	}

	var removals []resources.Removal
	for userID, found := range users {
		removals = append(removals, resources.Removal{Target: "deny\n" + userID + "\n" + about, Found: found})
	}

	const reason = "a user in deny has a grant for this about only in a workspace, and keeps it; the users were denied without a workspace, and nobody was allowed"

	return requireWorkspace(ctx, a.resources, reason, removals...)
}

func (a liveAPI) get(r module.Request) (any, error) {
	thing, err := notify.ParseThingQuery(r.Query("about"), r.Query("workspace"))
	if err != nil {
		return nil, err
	}

	snapshot, err := a.store.Get(r.Context(), live.Tag(thing))

	response := struct {
		Seq      int64           `json:"seq"`
		Message  json.RawMessage `json:"message,omitempty"`
		Messages json.RawMessage `json:"messages,omitempty"`
		Trimmed  bool            `json:"trimmed,omitempty"`
		Viewers  *live.Viewers   `json:"viewers"`
	}{Seq: snapshot.Seq, Viewers: snapshot.Viewers}

	if list := snapshot.List; len(list) == 1 && list[0].Kind == live.Updated {
		response.Message = json.RawMessage(list[0].Text)
	} else if len(list) > 0 {
		response.Messages, response.Trimmed = joinMessages(list), list[0].Continues()
	}

	return response, err
}

// joinMessages returns the messages of a list's entries as one array.
func joinMessages(list []live.Message) json.RawMessage {
	parts := make([]string, len(list))
	for i, entry := range list {
		parts[i] = entry.Text
		if entry.Kind == live.Appended {
			parts[i] = entry.Text[1 : len(entry.Text)-1]
		}
	}

	return json.RawMessage("[" + strings.Join(parts, ",") + "]")
}

type okResponse struct {
	OK bool `json:"ok"`
	warned
}

func (a liveAPI) remove(r module.Request) (any, error) {
	thing, err := notify.ParseThingQuery(r.Query("about"), r.Query("workspace"))
	if err != nil {
		return nil, err
	}

	omits, err := omitsWorkspace(r, thing.Workspace)
	if err != nil {
		return nil, err
	}

	if omits {
		err = a.checkRemoval(r.Context(), thing)
	}
	if _, rejected := errors.AsType[*module.Problem](err); rejected {
		return nil, err
	}

	module.WroteTo(r) // the store waits for the replicas

	// Access ends even if the check could not reach its shard of a Cluster.
	removalErr := a.store.Remove(r.Context(), thing)

	return okResponse{true, warned{notify.Names{Thing: thing}.Warnings()}}, cmp.Or(removalErr, err)
}

// checkRemoval fails if the removal of a resource without a workspace was meant for a workspace.
func (a liveAPI) checkRemoval(ctx context.Context, thing notify.Thing) error {
	found, elsewhere, err := a.store.Workspaces(ctx, thing.About)
	if err != nil {
		return err
	}

	if !found && !elsewhere {
		own, other, err := a.resources.Workspaces(ctx, thing)
		if own || !other {
			return err
		}
	}

	removal := resources.Removal{Target: "live\n" + thing.About, Found: found}

	return requireWorkspace(ctx, a.resources, "this about is in use only in workspaces, so nothing was removed", removal)
}

func (a liveAPI) denyUser(r module.Request, userID string) (any, error) {
	workspace, err := notify.OptionalWorkspace(r.Query("workspace"))
	if err != nil {
		return nil, err
	}

	return okResponse{true, warnOfUser(userID, notify.Names{Workspace: workspace}.Warnings()...)}, a.store.DenyUser(r.Context(), userID, workspace)
}
