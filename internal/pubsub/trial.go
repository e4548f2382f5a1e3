package pubsub

import (
	"context"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// A node ignores the version that a server reports, and instead tries the essential commands before it becomes
// ready, after a rejected publish, and every 30 s.

// trialEvery is the interval of trials while nothing fails. An ACL can change at any time, but idle
// nodes must cost Redis little.
const trialEvery = 30 * time.Second

// examinationDue reports whether the next canary examines the servers: after a new subscription, after
// Redis has rejected a script, and every trialEvery.
func (b *Bus) examinationDue() bool {
	if now := b.now(); !b.examined.Swap(true) || now-b.examinedAt >= trialEvery {
		b.examinedAt = now
		return true
	}
	return false
}

// Examine makes the next canary examine the servers. Call it when Redis has rejected a command of
// Options.Vital, or may have.
func (b *Bus) Examine() { b.examined.Store(false) }

// unfitness returns why a server cannot run the gateway's scripts, nil if it can. A server that is
// unfit is examined by each canary.
func (b *Bus) unfitness(ctx context.Context, s *Server, tag string) *Trouble {
	if !s.doubted && s.unfit == nil {
		return nil
	}
	if cause, known := b.examine(ctx, s, tag); known {
		s.doubted, s.unfit = false, nil
		if cause != "" {
			s.unfit = &Trouble{Cause: cause}
		}
	}
	return s.unfit
}

// examine returns what is wrong with a server, "" if nothing is. tag is that of a key that it owns,
// "" if none is known. known is false if the server did not respond.
func (b *Bus) examine(ctx context.Context, s *Server, tag string) (cause string, known bool) {
	clustered := b.only == nil
	if cause := examine(s.rdb.Info(ctx, "server").Val(), clustered); cause != "" || tag == "" || len(b.o.Vital) == 0 {
		return cause, true
	}
	keys := []string{b.o.TrialKey(tag)}
	if !clustered { // the scripts for a single server have keys of several slots
		keys = append(keys, b.o.TrialKey(tag+canaryMark))
	}
	missing, err := redisx.Try(ctx, s.rdb, keys, b.o.Vital)
	switch {
	case len(missing) > 0:
		cause = missingText(strings.Join(missing, ", "))
	case redisx.ForbiddenKey(err):
		cause = "the Redis user of REDIS_URL may not use the gateway's keys: its rules need ~" + b.o.Keys.Key("*")
	case !clustered && (redis.HasErrorPrefix(err, "CROSSSLOT") || redisx.Moving(err)):
		cause = clusterMode
	}
	return cause, err == nil || redisx.IsReply(err)
}

func missingText(commands string) string {
	return "Redis does not have " + commands + ", or does not permit it to the user of REDIS_URL"
}
