package live

import (
	"context"
	"slices"

	"herald/internal/notify"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

var (
	updateFamily = keyschema.Declare(keyschema.Family{
		Name: "live:{<resource>}:update", Type: keyschema.String, Ends: keyschema.AfterTime,
		Doc: "the newest [live update](live.md) of a resource; lasts for its `ttl`",
	})
	listFamily = keyschema.Declare(keyschema.Family{
		Name: "live:{<resource>}:list", Type: keyschema.List, Ends: keyschema.AfterTime,
		Doc: "the newest 512 KiB of a resource that has [appends](streams.md); lasts as long as its update",
	})
	idsFamily = keyschema.Declare(keyschema.Family{
		Name: "live:{<resource>}:ids", Type: keyschema.List, Ends: keyschema.AfterTime,
		Doc: "hashes of the IDs of its last 1,000 appends; lasts as long as the list, or a minute after a plain update",
	})
	grantsFamily = keyschema.Declare(keyschema.Family{
		Name: "live:{<resource>}:grants", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "hashes of the users who are allowed or refused, by when that ends; lasts as long as the longest grant",
	})
	viewersFamily = keyschema.Declare(keyschema.Family{
		Name: "live:{<resource>}:viewers", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "the users who are viewing a resource, in a stable order; lasts as long as the longest lease",
	})
	leasesFamily = keyschema.Declare(keyschema.Family{
		Name: "live:{<resource>}:leases", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "the same users, by when they leave unless a node renews their lease; at most 40 minutes",
	})
	nodesFamily = keyschema.Declare(keyschema.Family{
		Name: "live:nodes", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "the nodes that have viewers, by when they count as dead, and when one last died; 40 minutes",
	})
	markFamily = keyschema.Declare(keyschema.Family{
		Name: "live:{<resource>}:inworkspaces", Type: keyschema.String, Ends: keyschema.AfterTime,
		Doc: "a workspace has a live resource of this name; lasts as long as its update and grants",
	})
	refusedFamily = keyschema.Declare(keyschema.Family{
		Name: "live:{<slot>}:refused:<hash of a user>", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "the workspaces in which a user gets no grants after a denial or an erasure; ten seconds",
	})
	ledgerFamily = keyschema.Declare(keyschema.Family{
		Name: "live:bytes", Type: keyschema.Hash, Ends: keyschema.AfterTime,
		Doc: "an estimate of the memory that live data takes, by the second in which it expires",
	})
	indexFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:live", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Life: notify.MaxGrantTTL * 9 / 8,
		Doc:   "the [live resources](live.md) that the user may have a grant for, by when it ends",
		Shows: keyschema.Nothing("it lists live grants, which last a day at most"),
	})
)

// RemoveAll deletes all live data from a server that no gateway is using, whatever its key prefix. A restore calls it,
// because a backup may hold grants that have been denied since.
func RemoveAll(ctx context.Context, server redisx.Commands) error {
	families := []*keyschema.Family{
		updateFamily, listFamily, idsFamily, grantsFamily, viewersFamily, leasesFamily, nodesFamily, markFamily, ledgerFamily, indexFamily,
	}

	for cursor := uint64(0); ; {
		keys, next, err := redisx.Scan(ctx, server, cursor, "*live*", 1000)
		keys = slices.DeleteFunc(keys, func(key string) bool {
			family, _ := keyschema.Find(key)
			return !slices.Contains(families, family)
		})

		if len(keys) > 0 {
			err = server.Del(ctx, keys...).Err()
		}
		if err != nil || next == 0 {
			return err
		}

		cursor = next
	}
}
