package redisx

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// No Redis client retries, because a retry after a lost reply writes twice. The Cluster client retries regardless,
// which SendOnce prevents.

// Client is a Redis client whose EvalSha, and with it any redis.Script, shares round
// trips: concurrent scripts go as one pipeline, by the rules of Group. Each script fails
// alone, unless the connection fails. It differs from go-redis's AutoPipeline in that
// it respects the deadline of each context and adds no delay while there is little load.
//
// On a Redis Cluster only scripts for keys of the same server share round trips, so a server
// that is down delays no others.
//
// Use it for short scripts that a caller waits for: scripts behind a slow one wait too.
// As with any Redis call, Redis may still run a script whose caller's deadline passed
// while it was in flight.
type Client struct {
	redis.UniversalClient
	scripts *Shards[Group[*redis.Cmd]]
}

// maxScripts is the most scripts in one pipeline.
const maxScripts = 64

// New returns a client that sends through rdb. Scripts of goroutines that are ready at the same moment
// share a round trip, also when few are in flight (Group.Gather).
func New(rdb redis.UniversalClient) *Client { return newClient(rdb, false) }

// NewPatient is New for scripts that carry a deadline and write: a caller whose script was
// sent waits for the answer as long as the caller with the latest deadline does.
// rdb must be a redis.UniversalClient.
//
//go:noinline
func NewPatient(rdb Commands) Commands { return newClient(rdb.(redis.UniversalClient), true) }

func newClient(rdb redis.UniversalClient, patient bool) *Client {
	return &Client{UniversalClient: rdb, scripts: NewShards(rdb, func(server Commands) *Group[*redis.Cmd] {
		return &Group[*redis.Cmd]{MaxItems: maxScripts, Patient: patient, Gather: !patient, Send: func(ctx context.Context, cmds []*redis.Cmd) {
			RoundTrip(ctx, server, cmds)
		}}
	})}
}

// EvalSha implements redis.Scripter.
func (c *Client) EvalSha(ctx context.Context, sha1 string, keys []string, args ...any) *redis.Cmd {
	cmd := evalSha(ctx, sha1, keys, args)
	if m := memberOf(ctx, c.UniversalClient); m != nil {
		m.write(ctx, cmd)
		return cmd
	}

	if err := c.run(ctx, keys, cmd); err != nil {
		cmd = redis.NewCmd(ctx) // a pipeline may still write to the other
		cmd.SetErr(err)
	}
	return cmd
}

// Pipelined implements redis.Cmdable. Within a Batch the commands share a round trip with those of other jobs.
func (c *Client) Pipelined(ctx context.Context, queue func(redis.Pipeliner) error) ([]redis.Cmder, error) {
	m := memberOf(ctx, c.UniversalClient)
	if m == nil {
		return c.UniversalClient.Pipelined(ctx, queue)
	}

	p := c.Pipeline()
	if err := queue(p); err != nil {
		return nil, err
	}

	cmds := p.Cmds()
	m.write(ctx, cmds...)

	return cmds, firstError(cmds)
}

// run returns an error if cmd has no answer.
func (c *Client) run(ctx context.Context, keys []string, cmd *redis.Cmd) error {
	key := ""
	if len(keys) > 0 {
		key = keys[0]
	}
	scripts, err := c.scripts.Of(ctx, key)
	if err == nil {
		err = scripts.Do(ctx, cmd)
	}
	if err == nil && c.scripts.Only() == nil && Moving(cmd.Err()) {
		_ = c.Process(ctx, cmd) // the cluster's client follows the slot
	}
	return err
}

func evalSha(ctx context.Context, sha1 string, keys []string, args []any) *redis.Cmd {
	all := make([]any, 0, 3+len(keys)+len(args))
	all = append(all, "evalsha", sha1, len(keys))
	all = AppendArgs(all, keys)

	// Like go-redis, expand a slice of strings that is the only argument.
	if len(args) == 1 {
		if list, isList := args[0].([]string); isList {
			all = AppendArgs(all, list)
			args = nil
		}
	}

	return redis.NewCmd(ctx, append(all, args...)...)
}
