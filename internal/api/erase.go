package api

import (
	"cmp"
	"slices"

	"herald/auth"
	"herald/internal/module"
)

// Erasure serves DELETE /users/<id>, which runs the modules' erase steps stage by stage.
func Erasure(modules []module.Module) module.Module {
	byStage := func(a, b module.Module) int { return cmp.Compare(a.EraseStage, b.EraseStage) }
	steps := slices.SortedStableFunc(slices.Values(modules), byStage)
	erase := func(r module.Request, userID string) (any, error) {
		for _, m := range steps {
			if m.Erase == nil {
				continue
			}
			if err := m.Erase(r.Context(), userID); err != nil {
				return nil, err
			}
		}
		return map[string]bool{"erased": true}, nil
	}
	return module.Module{Routes: []module.Route{{
		Pattern: "DELETE /users/:user", Guard: module.Backend(auth.ScopeSessions), Handle: module.OfUser(erase),
		Slots: module.AllSlots, // it changes the queues of all shards
	}}}
}
