package resources

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
)

var removalScript = Lua.Script("things", "removal.lua")

// removalLife is how long a removal can be repeated without being taken for one that has forgotten its workspace.
const removalLife = 24 * time.Hour

// Removal is a backend's request that names no workspace, and whose target exists without a workspace or in one.
type Removal struct {
	Target string // the operation and everything that it selects by
	Found  bool   // the target exists without a workspace
}

// ForgotWorkspace reports whether any of the removals has probably forgotten its workspace. A removal has not if it has
// found its target, or repeats a removal that has. ForgotWorkspace works in a full Redis.
func (s *Store) ForgotWorkspace(ctx context.Context, removals ...Removal) (bool, error) {
	if len(removals) == 0 {
		return false, nil
	}

	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	calls := make([]redisx.Call, len(removals))
	for i, removal := range removals {
		key := removalFamily.Key(s.keys, hash(removal.Target, 12))
		calls[i] = redisx.Call{Keys: []string{key}, Args: []any{removal.Found, removalLife.Milliseconds()}}
	}

	for i, cmd := range redisx.RunEach(ctx, s.rdb, removalScript.Script, calls) {
		if removals[i].Found {
			continue // it has succeeded, even if its mark's shard of a Cluster is down
		}

		succeeded, err := cmd.Bool()
		if err != nil {
			return false, redisx.Unavailable("look for an earlier removal", err)
		}
		if !succeeded {
			return true, nil
		}
	}

	return false, nil
}
