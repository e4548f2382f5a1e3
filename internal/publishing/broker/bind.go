package broker

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// On a Cluster, an idempotency key has a record per user, written by the publish script, and one more that binds
// the key to its request. Only the users' records recognise a retry, so a key with Idempotency-Unique needs no
// binding, and nodes that ignore the header agree with the others. A request that schedules keeps its whole record
// in the binding's place, and always writes it.

// binding ties an idempotency key to its request on a Redis Cluster.
type binding struct {
	key, print string
	first      *redis.BoolCmd // whether the key was free
}

// Binds reports whether a publish with this idempotency key must first bind it, which takes a round trip. On a single
// server, and usually for a unique key, the record at RecordKey is enough.
func (b *Broker) Binds(idem Idempotency) bool {
	if idem.Key == "" || b.Single() {
		return false
	}

	needsBinding := !idem.Unique && !idem.First // the caller of First has bound a key of its own

	return needsBinding || b.inherited.Load() != inheritedNone
}

// Bind binds an idempotency key to its request, for a caller that writes the record at RecordKey itself. It does
// nothing unless Binds is true. It fails with ErrMismatch, and on a Cluster that has inherited a single server's
// records also with redisx.ErrUnavailable. After an error the caller may go on only if Recorded is true.
func (b *Broker) Bind(ctx context.Context, idem Idempotency) error {
	inherited, err := b.bind(ctx, idem)
	if inherited != nil {
		return errInherited // Recorded copies it
	}

	return err
}

// bindJob is Bind for a job, which may be published unless this fails.
func (b *Broker) bindJob(ctx context.Context, j *Job) error {
	inherited, err := b.bind(ctx, j.Idempotency)

	switch {
	case inherited != nil:
		return b.adopt(ctx, j.Idempotency, inherited, j.userIDs())
	case errors.Is(err, ErrMismatch) && b.Recorded(ctx, j.Idempotency, j.userIDs()...):
		return nil
	}

	return err
}

// Recorded reports whether the RecordKey of one of the users belongs to this very request. It is a retry then,
// even if Bind has failed: a first attempt that made no binding leaves the key free for another request.
//
// A record that a Cluster has inherited from a single server counts too. If that is a broadcast's, Recorded copies it to
// the first user's RecordKey.
func (b *Broker) Recorded(ctx context.Context, idem Idempotency, userIDs ...string) bool {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget/2)
	defer cancel()

	var keys []string
	for _, user := range userIDs {
		if !b.doubtful(ctx, user) {
			keys = append(keys, b.RecordKey(idem, user))
		}
	}

	ofUsers := len(keys)
	if !b.Single() && b.respondingShard(ctx, b.idempotencyKey(idem)) != nil {
		keys = append(keys, b.idempotencyKey(idem))
	}

	records := make([]*redis.MapStringStringCmd, len(keys))
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { records[i] = p.HGetAll(ctx, keys[i]) })

	for i, cmd := range records {
		r := record(cmd.Val())
		if len(r) == 0 || r["print"] != idem.Print {
			continue
		}

		if i < ofUsers || r[answerField] != "" {
			return true
		}

		return r.isFromSingleServer() && len(userIDs) > 0 && b.adopt(ctx, idem, r, userIDs) == nil
	}

	return false
}

// respondingShard returns the shard that has a key, or nil if it may be down.
func (b *Broker) respondingShard(ctx context.Context, key string) *shard {
	s, err := b.shards.Of(ctx, key)
	if err != nil || s.silence.Doubtful() {
		return nil
	}

	return s
}

// bind binds an idempotency key to its request, and fails with ErrMismatch if it belongs to another one. It returns
// the request's inherited record, if it finds that in the binding's place.
//
// The binding matters only for requests to different users: each user has a record that keeps a publish from
// happening twice. So while the key's own server is down, bind lets every request pass, unless that server may have
// an inherited record.
func (b *Broker) bind(ctx context.Context, idem Idempotency) (inherited record, _ error) {
	if !b.Binds(idem) {
		return nil, nil
	}

	earlier, ok := b.claim(ctx, idem)

	switch {
	case !ok && b.inherited.Load() == inheritedFound:
		return nil, errUnchecked
	case len(earlier) > 0 && earlier["print"] != idem.Print:
		return nil, ErrMismatch
	case earlier.isFromSingleServer():
		return earlier, nil
	}

	return nil, nil
}

// claim writes a key's binding, or returns what is already in its place. ok is false if its server has not said.
func (b *Broker) claim(ctx context.Context, idem Idempotency) (earlier record, ok bool) {
	one := &binding{key: b.idempotencyKey(idem), print: idem.Print}

	s := b.respondingShard(ctx, one.key)
	if s == nil {
		return nil, false
	}

	ctx, cancel := context.WithTimeout(ctx, b.o.Budget/2)
	defer cancel()

	if s.bindings.Do(ctx, one) != nil {
		return nil, false
	}
	if redisx.Moving(one.first.Err()) {
		_ = b.bindOn(ctx, b.rdb, one) // the cluster's client follows the slot
	}

	free, err := one.first.Result()
	if free || (err != nil && !redisx.Full(err)) {
		return nil, free
	}

	var fields *redis.MapStringStringCmd
	_, _ = redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error {
		fields = p.HGetAll(ctx, one.key)
		redisx.Renew(ctx, p, one.key, b.o.IdempotencyTTL) // a retry renews the users' records too
		return nil
	})

	return fields.Val(), fields.Err() == nil
}

// bindAll implements redisx.Group's Send.
func (s *shard) bindAll(ctx context.Context, batch []*binding) {
	s.silence.Sent()
	s.silence.Ended(s.b.bindOn(ctx, s.rdb, batch...))
}

// bindOn gives only a new key its lifetime. An existing one may have more left: it may be the record of a request that
// schedules, or Redis's clock may be behind.
func (b *Broker) bindOn(ctx context.Context, rdb redisx.Commands, batch ...*binding) error {
	hasNX := !b.lacksExpireNX.Load()

	cmds, err := redisx.Pipelined(ctx, rdb, func(p redisx.Pipeline) error {
		for _, one := range batch {
			one.first = p.HSetNX(ctx, one.key, "print", one.print)
			if hasNX {
				p.Do(ctx, "pexpire", one.key, b.o.IdempotencyTTL.Milliseconds(), "nx") // far cheaper for Redis than Renew
			} else {
				redisx.Renew(ctx, p, one.key, b.o.IdempotencyTTL)
			}
		}
		return nil
	})
	if !slices.ContainsFunc(cmds, rejectedExpireNX) {
		return err
	}

	b.lacksExpireNX.Store(true)

	_, err = redisx.Pipelined(ctx, rdb, func(p redisx.Pipeline) error {
		for _, one := range batch {
			redisx.Renew(ctx, p, one.key, b.o.IdempotencyTTL)
		}
		return nil
	})
	return err
}

// rejectedExpireNX reports whether the server does not know PEXPIRE's option, which is new in Redis 7.0.
func rejectedExpireNX(cmd redis.Cmder) bool {
	return cmd.Name() == "pexpire" && cmd.Err() != nil && strings.HasPrefix(cmd.Err().Error(), "ERR ")
}
