package api

import (
	"context"

	"herald/auth"
	"herald/internal/notify"
	"herald/internal/redis/janitor"
	"herald/internal/server/api/module"
	"herald/internal/stream/presence"
)

// Presence tells backends who is online.
func Presence(t *presence.Tracker) module.Module {
	api, guard := presenceAPI{t}, module.Backend(auth.ScopePresence, auth.ScopeOnline)
	return module.Module{
		Run: t.Run,
		Routes: []module.Route{
			{Pattern: "POST /presence", Guard: guard, Handle: api.many},
			{Pattern: "GET /users/:user/presence", Guard: guard, Handle: module.OfUser(api.one)},
		},
		Erase: t.ForgetReports,
		Sweep: func(ctx context.Context, userIDs []string) (janitor.Removed, error) {
			n, err := t.Sweep(ctx, userIDs)
			return janitor.Removed{"presence_notes": n}, err
		},
	}
}

type presenceAPI struct{ tracker *presence.Tracker }

// presenceBody is a user's presence as the API shows it.
type presenceBody struct {
	Online      bool `json:"online"`
	Connections int  `json:"connections"`
	Nodes       int  `json:"nodes"`
}

func showPresence(p presence.Presence) *presenceBody {
	return &presenceBody{p.Connections > 0, p.Connections, p.Nodes}
}

func (a presenceAPI) one(r module.Request, userID string) (any, error) {
	p, err := a.tracker.Get(r.Context(), userID)
	return showPresence(p), err
}

// userPresence is one result of POST /presence.
type userPresence struct {
	UserID string `json:"userId"`
	*presenceBody
	Error string `json:"error,omitempty"` // instead of the presence
}

// many returns the presence of many users, in order. It fails as a whole only if Redis fails for
// all of them.
func (a presenceAPI) many(r module.Request) (any, error) {
	body, err := r.Body()
	if err != nil {
		return nil, err
	}
	userIDs, err := notify.ParsePresenceRequest(body)
	if err != nil {
		return nil, err
	}
	list, errs := a.tracker.GetEach(r.Context(), userIDs)
	results, failed := make([]userPresence, len(userIDs)), 0
	for i, userID := range userIDs {
		if results[i].UserID = userID; errs[i] == nil {
			results[i].presenceBody = showPresence(list[i])
			continue
		}
		results[i].Error = "unavailable"
		if failed++; failed == len(userIDs) {
			return nil, errs[i]
		}
	}
	return map[string]any{"results": results}, nil
}
