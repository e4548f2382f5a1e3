package broker

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Limit: On Kvrocks, after a publish has failed midway, the user's next one gets 503 if it falls in the same
// millisecond. A retry succeeds.

// Receipt is what became of one notification.
type Receipt struct {
	ID     notify.ID   // 0 if ephemeral or skipped
	Nodes  int         // subscriptions that Redis announced it to; on a cluster only those at the user's own server
	Online bool        // a node holds a connection of the user (package presence)
	Skip   notify.Skip // why it was not published; 0: it was

	LeftOut  bool // PublishTickets found no ticket for it, or PublishCopies no Copy.If; the other fields are zero
	Repeated bool // PublishCopies has published or skipped it before; only ID and Skip are set

	// Err is why a notification was not published though others of its request were; the other
	// fields are zero then. It happens on a Redis Cluster, and with PublishTickets or PublishCopies.
	Err error

	quiet bool // it was stored in quiet hours; only until reportDecisions
}

// Idempotency makes a publish happen once. The zero value means that each call
// is a separate publish. A Print without a Key says that Resume has found no earlier attempt, so the
// publish never fails with ErrMayBeRetry.
type Idempotency struct {
	Client string // whose key it is: keys of different clients never meet
	Key    string // as the client sent it
	Print  string // fingerprint of the request: the same key with another one is refused

	// Unique promises that Key is never used for another request. On a Redis Cluster the key is then not
	// bound to its request, which saves a round trip, and only each user's own record detects a reuse.
	Unique bool

	// First publishes for the first draft's user before all others, and for none of them if that
	// fails. So RecordKey names a key that exists as soon as anything is published. Others
	// may depend on that key after an outage, so it lives for at least a day.
	First bool
}

// RecordKey returns the Redis key that a publish with this idempotency key creates, in the
// step that stores and announces. It exists for Options.IdempotencyTTL. On a cluster each user
// of a request has such a key, in the user's own slot.
func (b *Broker) RecordKey(i Idempotency, userID string) string {
	if b.shards.Only() != nil {
		return b.idempotencyKey(i)
	}
	h := sha256.Sum256([]byte(i.Key + "\x00" + userID)) // the name outlives the user's data, and must not tell the id
	return b.idempotencyKey(i) + ":{" + redisx.SlotTag(redisx.Slot(b.keys.Log(userID))) + "}" + hex.EncodeToString(h[:16])
}

// Publish stores and announces the drafts. As many as fit into one script are published all or none, in one round
// trip. More take several, and can end with an *IncompleteError: the same call again, with its idempotency key,
// publishes the rest.
//
// It returns a receipt for each draft, in order. With an idempotency key that was used
// before it returns the first receipts and replayed == true. Concurrent publishes share
// their round trip and their script.
//
// Drafts may share a message: consecutive drafts with the same slice send it once.
//
// On a Redis Cluster that holds for the drafts of each user, and the users of a server share their
// round trips. If it fails for some users only, err is nil and their receipts
// have Err set. The same call again, with its idempotency key, publishes for them alone.
//
// A context that ends before the publish is sent withdraws it. Redis runs no publish later
// than Options.Budget after it was sent, or after the context's deadline; Publish waits
// redisx.AnswerTime longer for the answer. After redisx.ErrUnavailable and
// ErrOverloaded nothing has been stored or announced, unless the connection was lost
// or silent after Redis had run the publish, or the error is also ErrUnconfirmed
// (Options.WaitReplicas): retry with the same idempotency key.
func (b *Broker) Publish(ctx context.Context, drafts []notify.Draft, idem Idempotency) (_ []Receipt, replayed bool, _ error) {
	j := &Job{Drafts: drafts, Idempotency: idem}
	err := b.Do(ctx, j)
	return j.Receipts, j.Replayed, err
}

// Stored reports for each draft of a request whether an idempotency record has its result. userIDs holds the drafts'
// recipients. A record that cannot be read has no results.
func (b *Broker) Stored(ctx context.Context, idem Idempotency, userIDs []string) []bool {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	keys := b.recordKeys(idem, userIDs)
	distinct := slices.Compact(slices.Sorted(slices.Values(keys)))
	answers := make([]*redis.StringCmd, len(distinct))
	redisx.PipelineEach(ctx, b.rdb, distinct, func(p redisx.Pipeline, i int) { answers[i] = p.HGet(ctx, distinct[i], answerField) })

	results := map[string]int{}
	for i, key := range distinct {
		results[key] = len(strings.Fields(answers[i].Val())) / 2 // one ignored word, and then two for each draft
	}

	stored := make([]bool, len(keys))
	for i, key := range keys {
		stored[i] = results[key] > 0
		results[key]--
	}

	return stored
}

// Published returns how many notifications this node has published, once for each recipient. It leaves out
// replays, and those that a recipient's preferences have skipped.
func (b *Broker) Published() uint64 { return b.published.Load() }

// CountPublished adds one to Published. Others call it for the copies of an ephemeral broadcast, which bypass the broker.
func (b *Broker) CountPublished() { b.published.Add(1) }

// Admission is admit's answer to one publish, which costs 1.
type Admission struct {
	Asked   bool     // false: admit gave no answer, and the publish was let through
	Clock   int64    // Redis's, in µs
	Numbers [3]int64 // the wait, above 0 if the publish is denied; how many more could pass; the reset
}

// Denied reports whether admit refused the publish.
func (a Admission) Denied() bool { return a.Asked && a.Numbers[0] > 0 }
