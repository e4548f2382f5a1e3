package redisx

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
	"herald/internal/redis/clusterslots"
)

// NewCluster returns a client of a Redis Cluster, with the defaults of go-redis replaced as
// by Configure. No command runs twice; see SendOnce.
func NewCluster(o *redis.ClusterOptions, budget time.Duration) *redis.ClusterClient {
	each := Configure(new(redis.Options), budget)
	o.Protocol, o.MaxRetries, o.DialerRetries = each.Protocol, each.MaxRetries, each.DialerRetries
	o.ContextTimeoutEnabled, o.DisableIdentity = each.ContextTimeoutEnabled, each.DisableIdentity
	o.MaintNotificationsConfig = each.MaintNotificationsConfig
	o.MinRetryBackoff, o.MaxRetryBackoff = time.Millisecond, 10*time.Millisecond // before a pipeline follows MOVED
	o.DisableRoutingPolicies = true                                              // they cost a look-up in COMMAND's answer for each command
	if budget > 0 {
		o.DialTimeout, o.WriteTimeout, o.PoolTimeout, o.ReadTimeout = each.DialTimeout, each.WriteTimeout, each.PoolTimeout, each.ReadTimeout
	}
	c := redis.NewClusterClient(o)
	clusterslots.Use(c)
	SendOnce(c)
	return c
}

// SendOnce keeps the client from sending a command again whose answer was lost. go-redis
// does that on a cluster whatever MaxRetries says, because MaxRedirects counts those
// attempts too: one EVAL would publish four times. The client still follows a slot that has
// moved. It waits for one that is moving until the context's deadline, without one for MoveTime.
// In a pipeline each command has its own error, also if one of the servers cannot be reached.
// After a failure that is no answer of Redis it reads the topology again: else it would send to a
// dead primary for up to a minute.
func SendOnce(c *redis.ClusterClient) { c.AddHook(sendOnce{c}) }

type sendOnce struct{ cluster *redis.ClusterClient }

// once is a command that go-redis does not send again.
type once struct{ redis.Cmder }

// NoRetry implements redis.Cmder.
func (once) NoRetry() bool { return true }

// wrap leaves commands for several servers as they are: go-redis combines their answers by
// the type of the command. For others it sets the step between keys, which go-redis would ask
// any server for, for up to five seconds, whatever the context says.
func (h sendOnce) wrap(ctx context.Context, cmd redis.Cmder) redis.Cmder {
	if policy := h.cluster.GetResolver().GetCommandPolicy(ctx, cmd); policy != nil && !policy.CanBeUsedInPipeline() {
		return cmd
	}
	cmd.SetStepCount(1)
	return once{cmd}
}

// DialHook implements redis.Hook.
func (sendOnce) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) { return next(ctx, network, addr) }
}

// ProcessHook implements redis.Hook. go-redis follows MOVED and ASK a few times, and each answer
// means that the command has not run.
func (h sendOnce) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		if suitsAnyServer(cmd) {
			switch cmd := cmd.(type) {
			case *redis.TimeCmd:
				return askAnyPrimary(ctx, h, cmd)
			case *redis.StatusCmd:
				return askAnyPrimary(ctx, h, cmd)
			case *redis.Cmd:
				return askAnyPrimary(ctx, h, cmd)
			}
		}

		cmd = h.wrap(ctx, cmd)
		err := next(ctx, cmd)
		until, ok := ctx.Deadline()
		if !ok {
			until = time.Now().Add(MoveTime)
		}
		for move := (Move{}); Moving(err) && move.Wait(ctx, until); {
			err = next(ctx, cmd)
		}
		return h.see(err)
	}
}

// ProcessPipelineHook implements redis.Hook. It sends one pipeline to each server: if go-redis
// cannot reach one server, it fails the commands for all others too, also those answered.
func (h sendOnce) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		byServer := map[*redis.Client][]redis.Cmder{}
		for _, cmd := range cmds {
			server := h.server(ctx, cmd)
			if suitsAnyServer(cmd) {
				server = h.firstServer(ctx, cmds)
			}
			byServer[server] = append(byServer[server], h.wrap(ctx, cmd))
		}
		var all sync.WaitGroup
		for server, part := range byServer {
			send := func() { h.sendPipeline(ctx, server, part) }
			if server == nil {
				send = func() { _ = next(ctx, part) }
			}
			if len(byServer) == 1 {
				send()
				break
			}
			all.Go(send)
		}
		all.Wait()
		return h.see(firstError(cmds))
	}
}

// sendPipeline sends commands to their server, then one by one those whose slot is moving. In a
// pipeline go-redis would follow the slot itself, and leave the answer MOVED or ASK in a command
// that it has sent again and whose answer was lost.
func (h sendOnce) sendPipeline(ctx context.Context, server *redis.Client, cmds []redis.Cmder) {
	_, _ = server.Pipelined(ctx, func(p redis.Pipeliner) error { return p.BatchProcess(ctx, cmds...) })
	for _, cmd := range cmds {
		if Moving(cmd.Err()) {
			_ = h.cluster.Process(ctx, cmd)
		}
	}
}

// server returns the server of the command's first key. If it is another one, because the
// command has an unusual form, go-redis still sends the command where it belongs.
func (h sendOnce) server(ctx context.Context, cmd redis.Cmder) *redis.Client {
	args, at := cmd.Args(), 1
	if strings.HasPrefix(cmd.Name(), "eval") {
		at = 3
	}
	if at >= len(args) {
		return nil
	}
	key, _ := args[at].(string)
	server, _ := h.cluster.MasterForKey(ctx, key)
	return server
}

func (h sendOnce) see(err error) error {
	var reply redis.Error
	if err != nil && !errors.As(err, &reply) {
		h.cluster.ReloadState(context.Background()) // in the background, at most five times a second
	}
	return err
}

func firstError(cmds []redis.Cmder) error {
	for _, cmd := range cmds {
		if err := cmd.Err(); err != nil {
			return err
		}
	}
	return nil
}

// Sleep waits for d, and reports false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()

	return wakeup.Next(ctx, t.C)
}
