package pubsub

import (
	"context"
	"crypto/tls"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/system"
	"herald/internal/redis/redisx"
)

// Limit: Requests can get 503 for a second after a node is ready again following an outage. Retry them, as the SDKs
// do.

// Trouble is why Redis cannot serve this node as it is.
type Trouble struct {
	Cause  string // for people; it names no address
	Reads  bool   // streams can be served nevertheless
	silent bool   // Redis gave no answer: Hears decides whether the node is ready
	logged bool   // Listen logs it, as a lost subscription
	full   bool   // Redis stores nothing new. The node stays ready: reads and deletions work, and no other node could do more
}

// Trouble returns what the last canary found, nil if all is well. A canary finds it within
// Options.CanaryEvery. A Redis that is only out of memory is no trouble of this node.
func (b *Bus) Trouble() *Trouble {
	t := b.trouble.Load()
	if t != nil && t.silent && b.Hears() {
		// A canary without a reply proves nothing. The connector closes its connections to a
		// replica, also under a canary, and a node hears itself there.
		t = b.replied.Load()
	}
	if t != nil && !t.silent && !t.full {
		return t
	}
	if mute := b.mute.Load(); mute != 0 && b.now()-time.Duration(mute) < muteFor {
		return &Trouble{Cause: "Redis stores notifications but does not allow publishing them (PUBLISH)", Reads: true}
	}
	return nil
}

// Cause returns why this node does not hear its subscription, "" if nothing is known.
func (b *Bus) Cause() string {
	if t := b.trouble.Load(); t != nil && !t.full {
		return t.Cause
	}
	if cause := b.sub.denied.Load(); cause != nil {
		return *cause
	}
	return ""
}

// Full reports whether Redis, or one of its shards, rejects writes because of its maxmemory.
func (b *Bus) Full() bool {
	if t := b.trouble.Load(); t != nil && t.full {
		return true
	}
	if at := b.rejected.Load(); at != 0 && b.now()-time.Duration(at) < rejectedFor {
		return true
	}

	return slices.ContainsFunc(b.SickShards(), func(s SickShard) bool { return s.Cause == FullCause })
}

// FullCause says for people what Full means.
const FullCause = "Redis is out of memory (maxmemory)"

// rejectedFor is how long a rejected write counts for Full.
const rejectedFor = 2 * time.Second

// FoundFull records that Redis had no memory for a request. Close to the limit, the small canary may still fit.
func (b *Bus) FoundFull() { b.rejected.Store(int64(b.now())) }

// muteFor is how long a refused announcement is reported.
const muteFor = 10 * time.Second

// Unannounced records that Redis stored a notification and refused to announce it.
func (b *Bus) Unannounced() { b.mute.Store(int64(b.now())) }

// report records what a canary found, and logs the beginning and the end of a trouble, and
// another cause.
func (b *Bus) report(now *Trouble) {
	b.trouble.Store(now)
	if now == nil || !now.silent {
		b.replied.Store(now)
	}
	if now != nil && now.logged {
		return
	}
	switch before := b.said.Swap(now); {
	case now == nil && before != nil:
		b.o.Log.Info("Redis can serve this node again", "cause", before.Cause)
	case now == nil || before != nil && before.Cause == now.Cause:
	case now.full:
		b.o.Log.Warn("Redis stores nothing new; reads and deletions still work", "cause", now.Cause)
	default:
		b.o.Log.Warn("Redis cannot serve this node", "cause", now.Cause)
	}
}

// examine returns why a server cannot be used, from INFO server; "" if it can, or does not
// say.
func examine(info string, clustered bool) string {
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		if (name == "redis_mode" || name == "server_mode") && value == "cluster" && !clustered { // Valkey has the second
			return clusterMode
		}
	}
	return ""
}

const clusterMode = "Redis runs in cluster mode: REDIS_URL must begin with redis+cluster://"

// diagnose returns the trouble that an error of a canary means.
func diagnose(err error, clustered bool) *Trouble {
	if clustered && redis.IsClusterDownError(err) {
		return &Trouble{Cause: "the Redis Cluster has too few primaries (CLUSTERDOWN)"}
	}
	if cause := unreachable(err); cause != "" {
		return &Trouble{Cause: cause, silent: true, logged: true}
	}
	if name := redisx.ForbiddenCommand(err); name != "" {
		return &Trouble{Cause: missingText(name), Reads: name == "PUBLISH"}
	}
	for _, known := range [...]struct {
		prefix string
		Trouble
	}{
		{"READONLY", Trouble{Cause: "Redis is a read-only replica: REDIS_URL must name the primary"}},
		{"MASTERDOWN", Trouble{Cause: "Redis is a replica that has lost its primary: REDIS_URL must name the primary"}},
		{"MISCONF", Trouble{Cause: "Redis rejects writes because it cannot save to disk (MISCONF)", Reads: true}},
		{"NOREPLICAS", Trouble{Cause: "Redis rejects writes because it has too few replicas (min-replicas-to-write)", Reads: true}},
		{"LOADING", Trouble{Cause: "Redis is loading its data"}},
		{"CLUSTERDOWN", Trouble{Cause: clusterMode}},
		{"MOVED", Trouble{Cause: clusterMode}},
		{"This instance has cluster support disabled", Trouble{Cause: "Redis does not run in cluster mode: REDIS_URL must begin with redis://"}},
		{"NOAUTH", Trouble{Cause: "Redis asks for a password: REDIS_URL has none"}},
		{"WRONGPASS", Trouble{Cause: "Redis rejects the user or the password of REDIS_URL"}},
		{"NOPERM", Trouble{Cause: "the Redis user of REDIS_URL may not PUBLISH", Reads: true}},
	} {
		if redis.HasErrorPrefix(err, known.prefix) {
			return &known.Trouble
		}
	}
	switch text := err.Error(); {
	case redisx.IsReply(err):
		return &Trouble{Cause: "Redis rejects writes: " + clip(text, 120)}
	case strings.Contains(text, "max number of clients"):
		return &Trouble{Cause: "Redis has reached its client limit (maxclients)", silent: true}
	case strings.Contains(text, "WRONGPASS"):
		return &Trouble{Cause: "Redis rejects the user or the password of REDIS_URL", silent: true}
	case errors.Is(err, redisx.ErrSilent), errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded):
	case errors.Is(err, redisx.ErrRefused) || errors.Is(err, system.ErrConnectionRefused):
		return &Trouble{Cause: "Redis refuses connections", silent: true, logged: true}
	}
	return &Trouble{Cause: "Redis does not respond", silent: true, logged: true}
}

// unreachable returns why no connection to Redis was opened, "" if err does not say so.
func unreachable(err error) string {
	var certificate *tls.CertificateVerificationError
	switch {
	case errors.As(err, &certificate):
		return "Redis's certificate was rejected: HERALD_REDIS_CA and HERALD_REDIS_SERVER_NAME say which one is accepted"
	case !errors.Is(err, redisx.ErrNoPrimary):
		return ""
	case redis.HasErrorPrefix(err, "NOAUTH"):
		return "the Sentinels ask for a password: REDIS_SENTINEL_PASSWORD is not set"
	case redis.HasErrorPrefix(err, "WRONGPASS"):
		return "the Sentinels reject REDIS_SENTINEL_USERNAME or REDIS_SENTINEL_PASSWORD"
	case redis.HasErrorPrefix(err, "unknown command"):
		return "REDIS_URL must name the Sentinels, usually with port 26379: this server is not a Sentinel"
	}
	return "the Sentinels name no primary: REDIS_URL must have the name under which they watch it"
}
