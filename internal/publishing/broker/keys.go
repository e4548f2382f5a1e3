package broker

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// The Redis keys and channels of this package. {…} is a hash tag: one user's keys share a slot.

// stateKey is in the slot of all keys of a user, which inbox.Keys names.
func (b *Broker) stateKey(userID string) string { return b.keys.State(userID) }

// trialKey: any type; exists only while the script of a trial runs (trial.go). It is named like a log, so
// that an ACL treats it as one.
func (b *Broker) trialKey(tag string) string { return keyschema.WithSuffix("log").Key(b.o.Keys, tag) }

// retryKeys returns the list of a request's unfinished attempts, in the slot of its first user. For a Single request,
// that user's state follows.
func (b *Broker) retryKeys(k Keyless) []string {
	state := b.stateKey(k.Users[0])
	h := sha256.Sum256([]byte(k.Print + k.Client))

	keys := []string{retriesKey.Key(b.o.Keys, redisx.SlotTag(redisx.Slot(state)), hex.EncodeToString(h[:16]))}
	if k.Single {
		keys = append(keys, state)
	}

	return keys
}

// recordKeys returns the RecordKey of each user.
func (b *Broker) recordKeys(idem Idempotency, userIDs []string) []string {
	if b.Single() {
		return slices.Repeat([]string{b.idempotencyKey(idem)}, len(userIDs))
	}

	keys := make([]string, len(userIDs))
	for i, userID := range userIDs {
		keys[i] = b.RecordKey(idem, userID)
	}

	return keys
}

// idempotencyKey: hash; print (fingerprint of the request), answer (a word that is
// ignored, then the outcomes as many.lua returns them), online (who was). Lives for IdempotencyTTL. On a cluster it has only
// print, and each user of the request has a key with the rest; with Idempotency.Unique only those exist.
func (b *Broker) idempotencyKey(i Idempotency) string {
	h := sha256.Sum256([]byte(i.Key))
	return recordKey.Key(b.o.Keys, redisx.Escape(i.Client), hex.EncodeToString(h[:]))
}
