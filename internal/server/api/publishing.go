package api

import (
	"herald/auth"
	"herald/internal/publishing"
	"herald/internal/server/api/module"
)

// Publishing erases a user from idempotency records, and lets backends drop cached preferences. The
// routes that publish are the server's.
func Publishing(p *publishing.Publisher) module.Module {
	forget := func(r module.Request, userID string) (any, error) { // succeeds if nothing was cached, too
		return map[string]bool{"ok": true}, p.ForgetPreferences(r.Context(), userID)
	}
	return module.Module{
		Routes: []module.Route{{
			Pattern: "DELETE /users/:user/preferences/cache", Guard: module.Backend(auth.ScopePublish), Handle: module.OfUser(forget),
			Slots: module.AllSlots, // a cached value is not in its user's slot
		}},
		Erase: p.Erase, EraseStage: module.Pending,
	}
}
