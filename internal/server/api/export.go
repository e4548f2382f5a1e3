package api

import (
	"herald/auth"
	"herald/internal/operate/export"
	"herald/internal/server/api/module"
)

// Export returns the module that serves everything that is stored about a user, for a data access request.
func Export(e *export.Exporter) module.Module {
	show := func(r module.Request, userID string) (any, error) {
		document, err := e.Export(r.Context(), userID)

		return module.JSON(document), err
	}

	return module.Module{Routes: []module.Route{{
		Pattern: "GET /users/:user/export", Guard: module.Backend(auth.ScopeSupport), Handle: module.OfUser(show),
		Audit: "export", Admin: "export.json",
	}}}
}
