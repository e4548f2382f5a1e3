package live

import (
	"context"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// This file finds out whether a name is in use in workspaces, so that the API can reject a removal that has forgotten
// its workspace.

var (
	markScript    = lua.Script("live_workspaces", "mark.lua")
	existsScript  = lua.Script("live_workspaces", "exists.lua")
	indexedScript = lua.Script("live_workspaces", "indexed.lua")
)

func (s *Store) markKey(about string) string {
	return markFamily.Key(s.o.Keys, Tag(notify.Thing{About: about}))
}

// appendMark adds a call of mark.lua if a write has made a workspace's resource last longer. report is the write's report
// for the ledger. Expiry times are rounded up, so most writes to a busy resource need no call.
func (s *Store) appendMark(calls []redisx.Call, t notify.Thing, report []int64) []redisx.Call {
	oldExpiry, expiry := report[0], report[2]
	if t.Workspace == "" || expiry <= oldExpiry {
		return calls
	}

	return append(calls, redisx.Call{Keys: []string{s.markKey(t.About)}, Args: []any{expiry}})
}

// mark runs the calls of appendMark. It ignores errors, because the writes have succeeded and must not be repeated.
func (s *Store) mark(ctx context.Context, calls []redisx.Call) {
	for _, cmd := range s.runEach(ctx, markScript, calls) {
		report, err := cmd.Int64Slice()
		if err == nil {
			s.ledger.replace(report)
		}
	}
}

// Workspaces reports where a name has live data. The result own is true if it has an update or a grant without a
// workspace, and other is true if it has had one in a workspace that would not have expired yet.
func (s *Store) Workspaces(ctx context.Context, about string) (own, other bool, _ error) {
	own, err := s.run(ctx, existsScript, s.call(Tag(notify.Thing{About: about}), nil)).Bool()
	if err != nil {
		return false, false, redisx.Unavailable("look for a live resource", err)
	}

	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()

	marks, err := s.rdb.Exists(ctx, s.markKey(about)).Result()
	if err != nil {
		return false, false, redisx.Unavailable("look for a live resource", err)
	}

	return own, marks > 0, nil
}

// GrantedInWorkspaces returns the users who have a grant for a name in any workspace. A user's value is true if they were
// also allowed without a workspace, even if they have been denied since.
func (s *Store) GrantedInWorkspaces(ctx context.Context, about string, userIDs []string) (map[string]bool, error) {
	ownTag := Tag(notify.Thing{About: about})

	searches := make([]redisx.Call, len(userIDs))
	for i, userID := range userIDs {
		searches[i] = redisx.Call{Keys: []string{s.indexKey(userID)}, Args: []any{ownTag}}
	}

	own := map[string]bool{}
	var candidates []string
	var checks []redisx.Call // an index also lists the resources that its user has been denied

	for i, search := range s.runEach(ctx, indexedScript, searches) {
		tags, err := search.StringSlice()
		if err != nil {
			return nil, redisx.Unavailable("list a user's live grants", err)
		}

		for _, tag := range tags {
			if tag == ownTag {
				own[userIDs[i]] = true
			} else {
				candidates = append(candidates, userIDs[i])
				checks = append(checks, s.call(tag, userIDs[i:i+1]))
			}
		}
	}

	users := map[string]bool{}

	for i, check := range s.runEach(ctx, existsScript, checks) {
		granted, err := check.Bool()
		if err != nil {
			return nil, redisx.Unavailable("look for a live grant", err)
		}

		if granted {
			users[candidates[i]] = own[candidates[i]]
		}
	}

	return users, nil
}
