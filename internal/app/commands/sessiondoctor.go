package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/redis/appredis"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/sessions/foreign"
)

// examineSessions tries what a gateway does with the sessions of another program: read one, and subscribe to their
// keyspace events. It changes nothing.
func examineSessions(cfg *app.Config) []redisinfo.Finding {
	source := cfg.SessionSource(cfg.DoctorTimeout())
	if source == nil {
		return nil
	}
	defer source.Connector.Close()

	rdb := source.Connector.Client()
	defer func() { _ = rdb.Close() }()

	ctx, cancel := context.WithTimeout(context.Background(), 3*cfg.DoctorTimeout())
	defer cancel()

	store := foreign.New(rdb, source.Format, source.Options)
	reading := redisinfo.Finding{Name: "sessions", Text: fmt.Sprintf("%s* can be read at %s", store.Prefix(), source.Redis)}

	missing, err := rulesMissingToRead(ctx, rdb, store.Prefix(), source.Options.Slide > 0)
	if err == nil && len(missing) == 0 {
		err = store.Probe(ctx)
	}

	switch {
	case err != nil && source.Setting == "REDIS_URL":
		return nil // the finding about Redis has the cause
	case err != nil:
		return []redisinfo.Finding{unreachableSessionRedis(source.Redis, err)}
	case len(missing) > 0:
		reading.Level, reading.Text = redisinfo.Fail, "the user of "+source.Setting+" may not read the app's sessions, so requests with a cookie get 503"
		reading.Advice = redisinfo.AddACLRules(missing)
	}

	return []redisinfo.Finding{reading, examineSessionEvents(ctx, source, store, cfg.DoctorTimeout())}
}

// rulesMissingToRead runs each command that reading a session needs, on a key that does not exist.
func rulesMissingToRead(ctx context.Context, rdb redis.UniversalClient, prefix string, slides bool) (missing []string, _ error) {
	key := prefix + "herald\tprobe" // no session's ID has a control character

	commands := [][]any{
		{"ping"}, {"time"}, {"type", key}, {"strlen", key}, {"pttl", key}, {"get", key},
		{"eval", "return 1", 1, key}, {"evalsha", strings.Repeat("0", 40), 1, key},
	}
	if slides {
		commands = append(commands, []any{"pexpire", key, 1})
	}

	for _, command := range commands {
		err := rdb.Do(ctx, command...).Err()

		switch {
		case err == nil, errors.Is(err, redis.Nil), redis.HasErrorPrefix(err, "NOSCRIPT"):
		case redisx.ForbiddenKey(err):
			missing = append(missing, "~"+prefix+"*")
		case redisx.Forbidden(err):
			missing = append(missing, "+"+cmp.Or(strings.ToLower(redisx.ForbiddenCommand(err)), command[0].(string)))
		default:
			return nil, err
		}
	}

	slices.Sort(missing)

	return slices.Compact(missing), nil
}

func examineSessionEvents(ctx context.Context, source *app.SessionSource, store *foreign.Store, timeout time.Duration) redisinfo.Finding {
	const late = "a logout closes connections only at the next check, within HERALD_SESSION_CHECK"

	client := redis.NewClient(source.Connector.Subscriber("herald-doctor"))
	defer func() { _ = client.Close() }()

	pattern := store.Pattern(source.Redis.DB)
	subscription := client.PSubscribe(ctx, pattern)
	defer func() { _ = subscription.Close() }()

	f := redisinfo.Finding{Name: "logouts", Level: redisinfo.Warn}

	_, err := subscription.ReceiveTimeout(ctx, timeout)
	if err != nil {
		f.Text = fmt.Sprintf("the user of %s cannot subscribe to keyspace events (%v), so %s", source.Setting, err, late)
		f.Advice = "check that this server, and any proxy in front of it, supports PSUBSCRIBE"
		if redis.HasErrorPrefix(err, "NOPERM") {
			f.Advice = redisinfo.AddACLRules([]string{"+psubscribe", "&" + pattern})
		}

		return f
	}

	f.Level = redisinfo.OK

	switch on, err := store.Notified(ctx); {
	case err != nil:
		f.Text = "the gateway can subscribe to keyspace events; Redis does not say whether it sends them"
	case on:
		f.Text = "keyspace events close the connections of a deleted session at once"
	default:
		f.Text = "Redis sends no keyspace events, so " + late + "; on a single server, notify-keyspace-events Kgx changes that"
	}

	return f
}

func unreachableSessionRedis(t redisx.Topology, err error) redisinfo.Finding {
	cause := appredis.Explain(err)

	return redisinfo.Finding{
		Name: "sessions", Level: redisinfo.Fail, Text: fmt.Sprintf("the session Redis at %s %s: %v", t, cause.Text, app.Cause(err)),
		Advice: cmp.Or(certificateAdvice(err, "HERALD_SESSION_REDIS_CA", "the host in HERALD_SESSION_REDIS_URL"), cause.Advice),
	}
}
