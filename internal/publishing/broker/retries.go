package broker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/redis/redisx"
)

// A request without an idempotency key that fails after storing something leaves idempotency records under a generated
// key. Suspend lists that key under the request's client and fingerprint. The next identical request takes it with
// Resume, and is then an ordinary retry with a key. Each listed key is taken once, so identical requests stay separate.
//
// A publish for one user must not pay for that. It runs without a record, which Suspend writes afterwards. It does not
// call Resume either: Suspend marks the user's state, and a publish for a marked user fails with ErrMayBeRetry.

// retryWindow is how long an unfinished request waits for its retry.
const retryWindow = 10 * time.Minute

// ErrMayBeRetry means that nothing was published, because an unfinished request is for the same user. Call Resume, and
// publish again with Idempotency.Print.
var ErrMayBeRetry = fmt.Errorf("broker: the request may be a retry: %w", redisx.ErrUnavailable)

var (
	suspendScript = lua.Script("suspend", "suspend.lua")
	resumeScript  = lua.Script("resume", "resume.lua")
)

// Keyless describes a request that came without an idempotency key.
type Keyless struct {
	Idempotency          // Key is "" or from GenerateKey
	Users       []string // who has its idempotency records; at least one
	Single      bool     // an identical request may be published without calling Resume
}

// GenerateKey returns a new idempotency key. No key of a client has a control character.
func GenerateKey() string { return "\x00" + rand.Text() }

// Resume takes the key of an identical request that is unfinished. It returns "" if there is none.
//
// On a Cluster, a request for several users must not depend on one shard. So it counts as new if its list cannot be read.
func (b *Broker) Resume(ctx context.Context, k Keyless) (key string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget+redisx.AnswerTime)
	defer cancel()

	// The script comes second, because a Redis that hangs would run it after this node has given up.
	keys := b.retryKeys(k)
	exists, err := b.exists(ctx, k.Users[0], keys[0])
	if err != nil && (b.Single() || len(k.Users) == 1) {
		return "", redisx.Unavailable("publish", err)
	}
	if !exists {
		return "", nil
	}

	member, err := resumeScript.Run(ctx, b.rdb, keys).Text()
	_, key, _ = strings.Cut(member, " ")

	return key, redisx.Wrap("publish", err)
}

// exists reports whether a key in a user's slot exists. Like a publish, it fails at once while that shard is silent.
func (b *Broker) exists(ctx context.Context, userID, key string) (bool, error) {
	s, err := b.shardOf(ctx, userID, nil)
	if err == nil {
		err = s.refuseIfSilent()
	}
	if err != nil {
		return false, err
	}

	s.silence.Sent()
	n, err := b.rdb.Exists(ctx, key).Result()
	s.silence.Ended(err)

	return n == 1, err
}

// Suspend returns a function that lists an unfinished request for its retry. Call that function until it returns nil.
// unrecorded is the request's job if that has published one draft without an idempotency record, and otherwise nil.
func (b *Broker) Suspend(ctx context.Context, k Keyless, unrecorded *Job) (save func(context.Context) error) {
	keys := b.retryKeys(k)
	stateLife := b.boxes.Retention() + inbox.StateAfterLog
	args := []any{rand.Text() + " " + k.Key, retryWindow.Milliseconds(), stateLife.Milliseconds()}

	if unrecorded != nil {
		d := &unrecorded.Drafts[0]
		receipt := unrecorded.requests[0].receipts[0]
		result := fmt.Sprint(int64(receipt.ID), receipt.Nodes)
		if receipt.Skip != 0 {
			result = fmt.Sprint(outcomeSkipped, " ", int(receipt.Skip))
		}

		keys = append(keys, b.RecordKey(k.Idempotency, d.UserID))
		args = append(args, k.Print, result, receipt.Online, int64(receipt.ID), string(d.Message))
		if receipt.ID != 0 {
			keys = append(keys, b.keys.Log(d.UserID))
		}
	} else if b.o.IdempotencyTTL < retryWindow {
		b.eachRecord(ctx, k, func(ctx context.Context, p redisx.Pipeline, key string) {
			redisx.Renew(ctx, p, key, retryWindow)
		})
	}

	ends := time.Now().Add(retryWindow)

	return func(ctx context.Context) error {
		ctx, cancel := b.budget(ctx)
		defer cancel()

		err := suspendScript.Run(ctx, b.rdb, keys, args...).Err()
		if redisx.Forbidden(err) || errors.Is(err, redis.ErrClosed) || time.Now().After(ends) {
			return nil // another try would not help
		}

		return redisx.Wrap("publish", err)
	}
}

// DeleteRecords deletes the idempotency records of a request that has succeeded with a generated key. If that fails,
// or their shard may be down, they expire.
func (b *Broker) DeleteRecords(ctx context.Context, k Keyless) {
	k.Users = slices.DeleteFunc(slices.Clone(k.Users), func(userID string) bool { return b.doubtful(ctx, userID) })
	b.eachRecord(ctx, k, func(ctx context.Context, p redisx.Pipeline, key string) { p.Del(ctx, key) })
}

// eachRecord sends the commands that queue adds for each of a request's idempotency records, and ignores their results.
func (b *Broker) eachRecord(ctx context.Context, k Keyless, queue func(ctx context.Context, p redisx.Pipeline, key string)) {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	keys := slices.Compact(b.recordKeys(k.Idempotency, k.Users))
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { queue(ctx, p, keys[i]) })
}
