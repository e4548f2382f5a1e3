package redisinfo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/plural"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// Rehearsal says what a gateway needs from Redis.
type Rehearsal struct {
	Keys   redisx.Keyspace
	Budget time.Duration // the longest that one step may take

	Subscriber *redis.Options // of a client that subscribes
	Routing    string         // pattern, user or auto
	Channels   []string       // that every node subscribes to
	Pattern    string         // of the users' channels
	Channel    string         // matches Pattern, and nodes ignore its messages

	WaitReplicas int // as in redisx.ReplicaOptions.Count
	WaitTimeout  time.Duration
	Sentinels    func(refresh bool) redisx.SentinelReports // as in redisx.ReplicaOptions
}

// trial has each command that the gateway uses on keys, in an order in which all succeed (redisx.Try).
var trial = strings.Split(strings.NewReplacer("\n", "", "\t", "").Replace(`
	time;set KEY 1;get KEY;mget KEY;getex KEY;getrange KEY 0 0;setrange KEY 0 1;strlen KEY;type KEY;exists KEY;rename KEY KEY;
	expire KEY 60;pexpireat KEY 99999999999999;pexpire KEY 60000;pttl KEY;unlink KEY;
	hset KEY f 1;hsetnx KEY g 1;hincrby KEY f 1;hget KEY f;hmget KEY f;hgetall KEY;hexists KEY f;hkeys KEY;hvals KEY;hlen KEY;hscan KEY 0;hstrlen KEY f;hdel KEY f;del KEY;
	rpush KEY a b c d;lpush KEY f;lpos KEY f;llen KEY;lindex KEY 0;lrange KEY 0 0;lset KEY 0 e;lrem KEY 1 e;ltrim KEY 0 -1;lpop KEY;rpop KEY;del KEY;
	sadd KEY a;srandmember KEY;sismember KEY a;smembers KEY;sscan KEY 0;srem KEY a;del KEY;
	zadd KEY 1 a 2 b;zcard KEY;zcount KEY 0 1;zscore KEY a;zmscore KEY a;zrange KEY 0 0;zrevrange KEY 0 0;zrevrangebylex KEY + -;zrangebyscore KEY 0 1;zscan KEY 0;
	zrangebylex KEY - +;zrevrangebyscore KEY 1 0;zpopmin KEY;zrem KEY a;zremrangebylex KEY - +;zremrangebyrank KEY 0 0;zremrangebyscore KEY 0 1;del KEY;
	xadd KEY 1-0 f 1;xlen KEY;xrange KEY - +;xrevrange KEY + -;xtrim KEY MINID 1;xdel KEY 1-0;scan 0 COUNT 1`), ";")

// Rehearse runs what a gateway depends on, instead of asking the server what it has: each command in a
// script, a write on each primary, a message through a subscription, and WAIT. It leaves no key behind.
func Rehearse(ctx context.Context, rdb redisx.Commands, r Rehearsal) []Finding {
	found := []Finding{r.tryCommands(ctx, rdb), r.trySubscription(ctx, rdb)}
	if found[1].Level != OK && !r.responds(ctx, rdb) {
		return []Finding{{Name: "commands", Level: Fail, Text: "Redis has stopped responding during the checks",
			Advice: "look for the cause in its log, such as a full disk, and run doctor again"}}
	}

	if found[0].Level == OK {
		found = append(found, r.tryArguments(ctx, rdb)...)
	}
	if r.WaitReplicas != 0 {
		found = append(found, r.tryReplicas(ctx, rdb)...)
	}
	if r.Keys.DB != 0 && r.sharesDatabase(ctx, rdb) {
		found = append(found, Finding{Name: "database", Level: Fail, Text: "this server ignores the database number in REDIS_URL",
			Advice: "remove it and set HERALD_KEY_PREFIX: deployments with different numbers share their users' inboxes and sessions"})
	}
	return found
}

// responds reports whether Redis replies at all, even with an error.
func (r Rehearsal) responds(ctx context.Context, rdb redisx.Commands) bool {
	ctx, cancel := context.WithTimeout(ctx, r.Budget)
	defer cancel()

	err := rdb.Ping(ctx).Err()
	_, replied := errors.AsType[redis.Error](err)
	return err == nil || replied
}

// sharesDatabase reports whether a key that rdb writes appears in database 0. Kvrocks accepts SELECT and
// ignores it.
func (r Rehearsal) sharesDatabase(ctx context.Context, rdb redisx.Commands) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*r.Budget)
	defer cancel()
	o := *r.Subscriber
	o.DB = 0
	first := redis.NewClient(&o)
	defer func() { _ = first.Close() }()
	key := keyschema.Scratch.Of(r.Keys, "1")
	defer rdb.Del(ctx, key)
	return rdb.Set(ctx, key, r.Channel, time.Minute).Err() == nil && first.Get(ctx, key).Val() == r.Channel
}

func (r Rehearsal) tryCommands(ctx context.Context, rdb redisx.Commands) Finding {
	f := Finding{Name: "commands", Level: Fail}
	switch missing, err := r.missingCommands(ctx, rdb); {
	case len(missing) > 0:
		return NotPermitted(missing...)
	case redisx.ForbiddenKey(err):
		f.Text = "the user of REDIS_URL may not use the gateway's keys"
		f.Advice = "add ~" + r.Keys.Key("*") + " to its ACL rules, or correct HERALD_KEY_PREFIX" + keepACL
	case !redisx.Clustered(rdb) && (redis.HasErrorPrefix(err, "CROSSSLOT") || redis.IsClusterDownError(err) || redisx.Moving(err)),
		redis.HasErrorPrefix(err, "SELECT is not allowed in cluster mode"):
		f.Text = "Redis runs in cluster mode"
		f.Advice = "write redis+cluster://… in REDIS_URL: redis:// is for a single server"
	case redisx.Full(err):
		f.Text = "Redis is out of memory (maxmemory)"
		f.Advice = "publishing and login return 503: " + KeepLess + ", or add memory as the finding \"memory\" says"
	case err != nil:
		f.Text = "a write fails: " + err.Error()
		f.Advice = "let REDIS_URL name a primary that accepts writes: publishing and login return 503"
	default:
		f.Level, f.Text = OK, "a script ran every command that the gateway uses on keys"
	}
	return f
}

// NotPermitted returns the finding about commands that Redis rejects.
func NotPermitted(commands ...string) Finding {
	return Finding{
		Name: "commands", Level: Fail, Text: "missing or not permitted: " + strings.Join(commands, ", "),
		Advice: "allow these for the user of REDIS_URL, or choose a server that has them: requests that need them return 503" + keepACL,
	}
}

// missingOnACluster tries what a Cluster needs besides. Each server has its own ACL, so it names the one that denies.
func (r Rehearsal) missingOnACluster(ctx context.Context, rdb redisx.Commands) (missing []string, _ error) {
	commands := []string{"CLUSTER SLOTS", "CLUSTER NODES", "ASKING", "PUBLISH " + r.Channel + " 1"}
	if r.Routing != "pattern" {
		commands = append(commands, "SPUBLISH "+r.Channel+" 1")
	}

	primaries, err := redisx.Primaries(ctx, rdb)
	for _, primary := range primaries {
		for _, command := range commands {
			if denied := primary.Do(ctx, words(command)...).Err(); redis.HasErrorPrefix(denied, "NOPERM") {
				name := cmp.Or(redisx.ForbiddenCommand(denied), "&"+r.Keys.Channel("*"))
				missing = append(missing, name+" on "+redisx.Addr(primary))
			}
		}
	}

	return slices.Compact(missing), err
}

// missingCommands tries each primary. err is why one of them accepts no writes.
func (r Rehearsal) missingCommands(ctx context.Context, rdb redisx.Commands) (missing []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*r.Budget)
	defer cancel()
	for _, key := range r.Keys.ScratchKeys(ctx, rdb, redisx.AllSlots) {
		keys := []string{key}
		if !redisx.Clustered(rdb) { // the scripts for a single server have keys of several slots
			keys = append(keys, keyschema.Scratch.Of(r.Keys, "1"))
		}
		if missing, err = redisx.Try(ctx, rdb, keys, trial); len(missing) > 0 || err != nil {
			return missing, err
		}
		if err := rdb.SetXX(ctx, key, "1", time.Millisecond).Err(); err != nil { // Try passes on a full Redis, and on a replica
			return nil, err
		}
	}
	if redisx.Clustered(rdb) {
		return r.missingOnACluster(ctx, rdb)
	}
	return nil, nil
}

func (r Rehearsal) trySubscription(ctx context.Context, rdb redisx.Commands) Finding {
	f := Finding{Name: "subscription", Text: "a published message arrived"}
	if err := r.echo(ctx, rdb, false); err != nil {
		f.Level, f.Text = Fail, "no message arrives: "+err.Error()
		f.Advice = "allow PING, SUBSCRIBE, UNSUBSCRIBE and PUBLISH, and the channels &" + r.Keys.Channel("*") + ": without them no gateway becomes ready" + keepACL
		return f
	}
	if r.Routing == "user" || r.Routing == "auto" && redisx.Clustered(rdb) { // neither uses the pattern
		return f
	}
	switch err := r.echo(ctx, rdb, true); {
	case err == nil:
	case r.Routing == "auto" && redisx.Forbidden(err):
		f.Text += "; PSUBSCRIBE is not permitted, so HERALD_ROUTING=auto subscribes for each user"
	default:
		f.Level, f.Text = Fail, "PSUBSCRIBE fails: "+err.Error()
		f.Advice = "set HERALD_ROUTING=user or auto, which need no pattern, or allow PSUBSCRIBE and &" + r.Pattern + ": until then no gateway becomes ready" + keepACL
	}
	return f
}

// echo subscribes to the channels or to the pattern, publishes a message, and waits for it.
func (r Rehearsal) echo(ctx context.Context, rdb redisx.Commands, byPattern bool) error {
	ctx, cancel := context.WithTimeout(ctx, 2*r.Budget)
	defer cancel()
	o := *r.Subscriber
	client := redis.NewClient(&o)
	defer func() { _ = client.Close() }()
	sub := client.Subscribe(ctx)
	defer func() { _ = sub.Close() }()
	var err error
	if byPattern {
		err = sub.PSubscribe(ctx, r.Pattern)
	} else {
		err = sub.Subscribe(ctx, slices.Concat(r.Channels, []string{r.Channel})...)
	}
	if err == nil && r.Routing != "pattern" {
		err = sub.Unsubscribe(ctx, r.Channel+"-") // any channel shows whether the command exists
	}
	if err == nil {
		err = sub.Ping(ctx, "1")
	}
	for err == nil {
		var reply any
		reply, err = sub.ReceiveTimeout(ctx, r.Budget)
		switch m := reply.(type) {
		case *redis.Pong: // Redis has handled the commands before it
			err = rdb.Publish(ctx, r.Channel, "1").Err()
		case *redis.Message:
			if m.Channel == r.Channel {
				return nil
			}
		}
	}
	return err
}

// unprotectedAdvice is for a primary whose writes wait for no replica, although the deployment has replicas.
const unprotectedAdvice = "check that each primary has a replica that keeps up, that all replicas have the same replica-priority, and that the user of REDIS_URL may run WAIT: until then, a failover can lose accepted writes"

// tryReplicas returns no finding if writes do not wait, because Redis has no replicas.
func (r Rehearsal) tryReplicas(ctx context.Context, rdb redisx.Commands) []Finding {
	f := Finding{Name: "WAIT", Text: fmt.Sprintf("%s confirmed a write within %s", plural.Count(int64(max(r.WaitReplicas, 1)), "replica"), r.WaitTimeout)}
	replicas := redisx.NewReplicas(rdb, redisx.ReplicaOptions{Count: r.WaitReplicas, Timeout: r.WaitTimeout, Budget: r.Budget, Keys: r.Keys, Sentinels: r.Sentinels})

	if r.WaitReplicas == redisx.AutoReplicas {
		replicas.Probe(ctx)

		protection, known := replicas.Protection()
		if protection.Blocked {
			return []Finding{{Name: f.Name, Level: Fail, Text: "writes are blocked: " + protection.Cause, Advice: redisx.BlockedAdvice}}
		}
		if protection.Unprotected > 0 {
			return []Finding{{Name: f.Name, Level: Warn, Text: "writes are unprotected: " + protection.Cause, Advice: unprotectedAdvice}}
		}
		if !known || protection.Cause != "" {
			return nil
		}

		return []Finding{f}
	}

	if err := replicas.Await(ctx, redisx.AllSlots); err != nil {
		f.Level, f.Text = Fail, err.Error()
		f.Advice = "start the replicas that are missing, raise HERALD_WAIT_TIMEOUT, or lower HERALD_WAIT_REPLICAS: writes return 503 unconfirmed"
		if redisx.Forbidden(err) || errors.Is(err, redisx.ErrWaitForbidden) {
			f.Advice = "allow WAIT for the user of REDIS_URL, or unset HERALD_WAIT_REPLICAS: writes return 503 unconfirmed" + keepACL
		}
	}
	return []Finding{f}
}
