package broker

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/semaphore"

	"herald/internal/base/failpoint"
	"herald/internal/pubsub"
	"herald/internal/redis/redisx"
)

// shard is one Redis primary: the only one, or one of a Redis Cluster. It has everything that
// depends on whether a server answers, so a server that is down delays only its own users.
type shard struct {
	// Static after construction.
	b     *Broker
	rdb   redisx.Commands // of this server alone
	clock *redisx.Clock   // of the deadlines that the scripts check

	replication *redisx.Replication // static

	silence  redisx.Silence
	batches  redisx.Group[[]*request]
	bulk     *semaphore.Weighted    // of jobs with several drafts
	bindings redisx.Group[*binding] // on a Redis Cluster

	watched *pubsub.Server // static; the canary shares clock and silence through it
}

func (b *Broker) newShard(server redisx.Commands) *shard {
	s := &shard{b: b, rdb: server, clock: redisx.NewClock(), bulk: semaphore.NewWeighted(bulkWeight)}
	s.watched = pubsub.NewServer(server, s.clock, &s.silence)
	s.replication = b.replicas.Of(server)
	s.batches = s.newBatches()
	s.bindings = redisx.Group[*binding]{MaxItems: maxBatch, Send: s.bindAll}
	return s
}

// shardOf returns the shard that has a user's keys. last is Redis's answer to an earlier
// attempt, or nil: it may name the server to which the user's slot has moved.
func (b *Broker) shardOf(ctx context.Context, userID string, last error) (*shard, error) {
	if only := b.shards.Only(); only != nil {
		return only, nil
	}
	if to := b.shards.MovedTo(ctx, last); to != nil {
		return to, nil
	}
	return b.shards.Of(ctx, b.stateKey(userID))
}

// run runs calls in one round trip, and stores the reply to each in it.
//
// Once a script has been sent, only its reply or the loss of the connection decides:
//
//	send ── budget ──> the script refuses from here on ── AnswerTime ──> give up
//
// So a publish without a reply was refused, or its reply took AnswerTime, or was lost. The
// script also refuses after deadline, unless that is zero. A script that was refused as late is
// sent once more.
func (s *shard) run(calls []*call, deadline time.Time) {
	for range 2 {
		now := time.Now()
		until := now.Add(s.b.o.Budget)
		if !deadline.IsZero() && deadline.Before(until) {
			until = deadline
		}
		if !now.Before(until) {
			failCalls(calls, context.DeadlineExceeded)
			return
		}
		s.send(calls, until)
		if calls = withError(calls, func(err error) bool { return err == errLate }); len(calls) == 0 {
			return
		}
	}
}

func failCalls(calls []*call, err error) {
	for _, c := range calls {
		c.err = err
	}
}

// withError returns the calls whose error is such.
func withError(calls []*call, is func(error) bool) (list []*call) {
	for _, c := range calls {
		if c.err != nil && is(c.err) {
			list = append(list, c)
		}
	}
	return list
}

// failure returns what callers get for an error of a publish.
func (s *shard) failure(err error) error {
	switch {
	case err == nil, err == ErrMismatch, err == ErrMayBeRetry:
		return err
	case errors.Is(err, redis.ErrPoolTimeout), err == errLate:
		return s.refused(redisx.ErrOverloaded)
	}
	return redisx.Unavailable("publish", err)
}

// send is one attempt of run.
func (s *shard) send(calls []*call, until time.Time) {
	patience, waits := redisx.AnswerTime, slices.ContainsFunc(calls, (*call).waits)
	if waits {
		patience += s.replication.Delay()
	}
	ctx, cancel := context.WithDeadline(context.Background(), until.Add(patience))
	defer cancel()
	if failpoint.On(failpoint.NoDeadline) {
		until = until.AddDate(100, 0, 0)
	}
	if err := s.clock.Ask(ctx, s.rdb); err != nil {
		failCalls(calls, err)
		return
	}
	a := attempt{waits: waits, sharded: s.b.bus.Sharded()} // after until: Redis runs nothing later than the lease says
	a.deadline, _ = s.clock.At(until)
	for _, c := range calls {
		c.prepare(ctx, a)
	}
	s.silence.Sent()
	for rest := calls; len(rest) > 0; {
		n := inOrder(rest)
		for left := rest[:n]; len(left) > 0; left = redisx.Unknown(left, func(c *call) *redis.Cmd { return c.cmd }) {
			s.roundTrip(ctx, left, a)
		}
		rest = rest[n:]
	}
	s.silence.Ended(unanswered(calls))
}

// attempt is what the calls of one round trip have in common.
type attempt struct {
	deadline int64 // by the shard's clock
	sharded  bool  // they may announce on sharded channels
	waits    bool  // for replicas
}

// unanswered returns an error if no call has an answer.
func unanswered(calls []*call) error {
	for _, c := range calls {
		if !c.lost {
			return nil
		}
	}
	return calls[0].err
}

// roundTrip sends the commands of calls and reads the replies.
func (s *shard) roundTrip(ctx context.Context, calls []*call, a attempt) {
	sent, cmds := time.Now(), make([]*redis.Cmd, len(calls))
	for i, c := range calls {
		if cmds[i] = c.cmd; c.sent.IsZero() {
			c.sent = sent
		}
	}

	var unconfirmed error
	if a.waits {
		unconfirmed = s.replication.Write(ctx, cmds)
	} else {
		redisx.RoundTrip(ctx, s.rdb, cmds)
	}

	for _, c := range calls {
		c.read(s.clock, sent)
		c.unconfirmed = unconfirmed
	}
}

// errReplicas means stored and announced, but on too few replicas to be safe.
var errReplicas = redisx.ErrUnconfirmed
