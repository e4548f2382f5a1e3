// Package redisx has what all packages that use Redis share: clients that never write twice and
// follow the primary, names of keys, the error for an outage, and group commit, which lets
// concurrent callers share a round trip.
//
// An idle connection is checked before it is used, so an idle timeout or a restart fails no later
// request. A node opens up to 74 connections per server for commands, of which ten (pipeline_pool_size)
// are for pipelines, and one or two for subscriptions. The URL's option skip_verify=true accepts any
// certificate. Its timeouts and retries are ignored with a warning.
//
// On a Cluster, waiting for replicas covers the shards of a request's users. An erasure, a resend, a
// bounce or a change of a topic's members waits for all shards. If a shard loses data, its users stay
// members of topics on other shards, but their own lists of topics are empty until the next broadcast
// to a topic restores its entry. An erasure there reads all users' pending fallbacks, and broadcasts
// wait while the slot of their jobs migrates.
package redisx

import (
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"herald/internal/base/failpoint"
)

// ErrUnavailable means that Redis did not do what it was asked within the budget: it
// did not answer, refused, or its answer was lost on the way. Callers answer 503.
var ErrUnavailable = errors.New("request to Redis failed")

// Unavailable wraps err, the cause, in ErrUnavailable and names the operation.
func Unavailable(operation string, err error) error {
	return fmt.Errorf("%s: %w: %w", operation, ErrUnavailable, err)
}

// Wrap is like Unavailable, but returns nil if err is nil.
func Wrap(operation string, err error) error {
	if err == nil {
		return nil
	}

	return Unavailable(operation, err)
}

// dialFactor is how many round trips a new connection may take, while a call takes one: TCP's,
// up to two of TLS, and two of the log-in.
const dialFactor = 5

// Configure replaces the defaults of go-redis that lose or repeat writes, and returns
// o. Nothing is retried, because a retry after a lost answer writes twice. Deadlines of
// contexts count. Writing and waiting for a connection of the pool take at most budget each,
// reading AnswerTime longer, dialling dialFactor times as long; a budget of 0 leaves these four
// as they are.
func Configure(o *redis.Options, budget time.Duration) *redis.Options {
	o.Protocol = 2 // RESP3 push messages are looked for before every command, and not used here
	o.MaxRetries = -1
	if failpoint.On(failpoint.ClientRetries) {
		o.MaxRetries = 3
	}
	o.DialerRetries = 1
	o.ContextTimeoutEnabled = true
	o.DisableIdentity = true // saves a round trip on each new connection
	o.MaintNotificationsConfig = &maintnotifications.Config{Mode: maintnotifications.ModeDisabled}
	if budget > 0 {
		o.DialTimeout, o.WriteTimeout, o.PoolTimeout = dialFactor*budget, budget, budget
		o.ReadTimeout = budget + AnswerTime
	}
	return o
}
