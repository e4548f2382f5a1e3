package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"herald/internal/redis/redisx"
)

// A single Redis server keeps one idempotency record for a whole request. A Redis Cluster keeps a separate record for
// each user, under RecordKey. On a Cluster, the Redis key at which a single server keeps its record holds the request's
// binding instead. A binding only ties the idempotency key to the request (see bind.go).
//
// A Cluster that began as a copy of a single server has inherited whole-request records. These do not name their users,
// so they cannot be converted in advance. Instead, a retried request finds the inherited record where it expects its
// binding, and copies each user's part to that user's RecordKey. From then on, it is an ordinary retry.
//
// A request with Idempotency.Unique normally skips the binding, and so would miss an inherited record. So while the
// Cluster may have inherited records, such a request uses a binding too. inheritedsearch.go finds out whether any
// inherited records exist.

// An idempotency record has one of these fields, and a binding has neither.
const (
	answerField    = "answer"    // set for a publish to users (see record.lua)
	broadcastField = "broadcast" // set for a broadcast
)

var (
	errInherited = redisx.Unavailable("publish", errors.New("the idempotency record of a single server could not be copied"))
	errUnchecked = redisx.Unavailable("publish", errors.New("the shard that may have the idempotency key's record does not respond"))
)

// record holds the fields of an idempotency record or a binding.
type record map[string]string

func (r record) isFromSingleServer() bool { return r[answerField] != "" || r[broadcastField] != "" }

// split divides an inherited record into one part for each user. userIDs holds the recipient of each draft in the
// request, in order. A broadcast's record is not divided, but returned whole under the first user ID.
func (r record) split(userIDs []string) (map[string]record, error) {
	if r[answerField] == "" {
		return map[string]record{userIDs[0]: r}, nil
	}

	words := strings.Fields(r[answerField])         // one ignored word, and then two words for each draft
	done := len(words) / 2                          // fewer than all if the request has stopped partway (pieces.go)
	total := cmp.Or(r["total"], strconv.Itoa(done)) // a record without a total is finished
	if len(words)%2 == 0 || done == 0 || done > len(userIDs) || total != strconv.Itoa(len(userIDs)) {
		return nil, fmt.Errorf("%w %.200q", errReply, r[answerField])
	}

	parts := map[string]record{}
	for i, user := range userIDs[:done] {
		if parts[user] == nil {
			parts[user] = record{"print": r["print"], answerField: words[0]}
		}

		parts[user][answerField] += " " + words[1+2*i] + " " + words[2+2*i]
		if i < len(r["online"]) { // records from release 0.1.0 lack this field
			parts[user]["online"] += r["online"][i : i+1]
		}
	}

	// Every retry copies the parts again, which would take back what this user's record has gained since.
	if slices.ContainsFunc(userIDs[done:], func(user string) bool { return parts[user] != nil }) {
		return nil, errInherited
	}

	return parts, nil
}

// adopt copies an inherited record to its users' RecordKeys. After an error, the request must not be published for any
// user.
func (b *Broker) adopt(ctx context.Context, idem Idempotency, whole record, userIDs []string) error {
	parts, err := whole.split(userIDs)
	if err != nil {
		return redisx.Unavailable("publish", err)
	}

	life := b.o.IdempotencyTTL
	if idem.First {
		life = b.o.commitLife()
	}

	ctx, cancel := b.budget(ctx)
	defer cancel()

	cmds, _ := redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error { // Insist returns the first error
		for user, part := range parts {
			key := b.RecordKey(idem, user)
			p.HSet(ctx, key, map[string]string(part))
			redisx.Renew(ctx, p, key, life)
		}
		return nil
	})
	// Insist writes even when Redis is out of memory, because a retried request must still get its original response.
	err = redisx.Insist(ctx, b.rdb, cmds...)

	return redisx.Wrap("publish", err)
}
