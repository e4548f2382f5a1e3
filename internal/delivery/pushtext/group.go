package pushtext

import (
	"encoding/json"
	"slices"

	"herald/internal/notify"
)

// Group is the field of that name in a notification's frame.
type Group struct {
	Key        string         `json:"key"`
	Count      int            `json:"count"`
	ActorCount int            `json:"actorCount"`
	Actors     []notify.Actor `json:"actors"`
}

// ParseGroup returns nil for a notification without a group.
func ParseGroup(field json.RawMessage) (g *Group) {
	if json.Unmarshal(field, &g) != nil {
		return nil
	}
	return g
}

// WithoutAvatars returns a copy whose actors have no avatars, or nil for nil.
func (g *Group) WithoutAvatars() *Group {
	if g == nil {
		return nil
	}

	bare := *g
	bare.Actors = slices.Clone(g.Actors)
	for i := range bare.Actors {
		bare.Actors[i].Avatar = ""
	}

	return &bare
}

// Fit returns a copy that leaves out the avatars, and then actors, the oldest first, until it fits or has none.
func (g Group) Fit(fits func(*Group) bool) *Group {
	if !fits(&g) {
		g = *g.WithoutAvatars()
	}
	for len(g.Actors) > 0 && !fits(&g) {
		g.Actors = g.Actors[:len(g.Actors)-1]
	}
	return &g
}
