package inbox

import (
	"context"
	"slices"
	"strconv"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// PlannedGroup returns the same group as FollowGroup, but changes nothing. Unlike Group, it also finds the group after
// the planning event was recalled.
func (b *Boxes) PlannedGroup(ctx context.Context, userID string, planner notify.ID) (*Group, error) {
	id := strconv.FormatInt(int64(planner), 10)

	scores, err := b.rdb.ZMScore(ctx, b.keys.Changes(userID), "f"+id, "1o"+id, "1d"+id).Result() // as in follow.lua

	i := slices.IndexFunc(scores, func(score float64) bool { return score != 0 })
	if i < 0 {
		return &Group{}, redisx.Wrap("find a group", err)
	}

	return b.Group(ctx, userID, CollapsedID(scores[i]))
}
