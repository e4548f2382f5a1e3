package logouts

import (
	"crypto/sha256"
	"encoding/hex"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// These keys have a hash in place of the user's ID, so they can outlive an erasure.
var (
	// LastingFamily declares the marks that never expire.
	LastingFamily = keyschema.Declare(keyschema.Family{
		Name: "logout2:{<slot tag>}:<hash>", Type: keyschema.String, Ends: keyschema.AtErasure, Repaired: true,
		Doc: "cutoff of a user's last logout or erasure (Unix s), by a hash of the user's id; kept by an erasure",
	})
	// ListFamily declares the list of recent logouts, which also shows that lasting marks exist.
	ListFamily = keyschema.Declare(keyschema.Family{
		Name: "logouts2:recent", Type: keyschema.ZSet, Ends: keyschema.AtErasure, Repaired: true,
		Doc: "hashes of the users who were logged out or erased in the 20 minutes up to the last logout, by cutoff (Unix s); if it and `logouts1` are missing, no token is looked up",
	})
	copiedFamily = keyschema.Declare(keyschema.Family{
		Name: "logouts2:copied", Type: keyschema.String, Ends: keyschema.AtErasure, Housekeeping: true,
		Doc: "the time (Unix s) before which every `user:{id}:logout1` has a lasting copy",
	})
)

// Release 0.14.0 knows only these keys.
var (
	expiringFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:logout1", Type: keyschema.String, Ends: keyschema.AfterTime, Life: markLife, Repaired: true,
		OwnErase: true, // an erasure keeps it, because the user's tokens without iat would work again
		Doc:      "cutoff of the user's last logout (Unix s), which also rejects tokens without `iat`; kept by an erasure; with a `+` in front, an erasure's cutoff, while a node runs that reads only this key",
		Shows: keyschema.Whole("loggedOutAt", func(fields map[string]string) (any, error) {
			return keyschema.Time(keyschema.Number(fields[""]) * 1000), nil
		}),
	})
	expiringListFamily = keyschema.Declare(keyschema.Family{
		Name: "logouts1", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Life: markLife, Repaired: true,
		Doc: "ids of the users who were logged out in the 20 minutes up to the last logout, by cutoff (Unix s)",
	})
)

// hashOf returns what stands for a user in the keys that never expire.
func hashOf(userID string) string {
	sum := sha256.Sum256([]byte("herald logout\x00" + userID))

	return hex.EncodeToString(sum[:16])
}

// lastingKey is in the Cluster slot of the user's other keys, so that another shard's outage does not lock the user out.
func (s *Store) lastingKey(userID string) string {
	return LastingFamily.Key(s.keys, redisx.SlotTag(redisx.UserSlot(userID).First), hashOf(userID))
}
