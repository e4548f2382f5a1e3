package explain

import (
	"context"
	"embed"

	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var trimScript = (&redisx.Lua{Name: "explain", Files: luaFiles}).Script("sweep", "trim.lua")

// Sweep removes the expired lines from the given users' journals. It is a janitor.Chore.
func (j *Journal) Sweep(ctx context.Context, userIDs []string) (janitor.Removed, error) {
	ctx, cancel := context.WithTimeout(ctx, j.budget)
	defer cancel()

	calls := make([]redisx.Call, len(userIDs))
	for i, userID := range userIDs {
		calls[i] = redisx.Call{Keys: []string{j.key(userID)}, Args: []any{j.life().Milliseconds(), journalLength}}
	}

	for _, reply := range redisx.RunEach(ctx, j.rdb, trimScript.Script, calls) {
		if err := reply.Err(); err != nil {
			return nil, redisx.Unavailable("trim journals", err)
		}
	}

	return nil, nil
}

// Evict removes a user's journal lines from before the given time, in Unix ms.
func (j *Journal) Evict(ctx context.Context, userID string, before int64) error {
	ctx, cancel := context.WithTimeout(ctx, j.budget)
	defer cancel()

	err := trimScript.Run(ctx, j.rdb, []string{j.key(userID)}, j.life().Milliseconds(), journalLength, before).Err()

	return redisx.Wrap("trim a journal", err)
}
