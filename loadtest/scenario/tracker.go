//go:build linux

package scenario

import (
	"context"
	"fmt"
	"slices"
	"time"

	"herald/loadtest/measure"
	"herald/loadtest/target"
	"herald/loadtest/wire"
)

// The scenarios in this file publish the comment that docs/concepts.md shows.

// The metrics of CommentMemory.
const (
	ServersWorth     = "servers' worth"
	CommentOnServer  = "redis memory per comment, one server"
	CommentOnFullest = "redis memory per comment, fullest shard"
	CommentOnShards  = "redis memory per comment, all shards"
)

const (
	watchersPerResource = 5
	commentsPerResource = 4
	warmUpComments      = 20 // these load the scripts on every shard

	author      = 999_999 // the user who watches every resource, and is excluded from each comment
	laterDigest = `{"after":"10m","unless":"read","via":["email"],"digest":"1h"}`
)

// watch returns a request that makes some users and the author watch a resource.
func (st *Env) watch(resource int, watchers []int) []byte {
	return st.Server.AddMembers(fmt.Sprint("acme:issue:", resource), append(watchers, author))
}

// comment returns the request of the n-th comment.
func (st *Env) comment(resource, n int, fallback string, message int) []byte {
	fields := fmt.Sprintf(`"kind":"comment.new","about":"issue:%[1]d","ref":"comment:%[2]d","topics":["acme:issue:%[1]d"],`+
		`"except":[%[3]q],"group":{"key":"comments","actor":{"id":%[3]q,"name":"Bo"}},"workspace":"acme","fallback":%[4]s,`,
		resource, n, wire.UserID(author), fallback)
	template := wire.NewTemplate(st.Server.Broadcast(fields, wire.Message(message)))

	return template.Append(nil, 0, wire.Stamp{Number: uint32(n)})
}

// createResources gives an email address to each of Options.Users users. It also creates the same number of resources,
// and makes watchersPerResource of the users watch each resource.
func (st *Env) createResources(ctx context.Context, o Options) error {
	if o.Users < watchersPerResource {
		return fmt.Errorf("--users must be at least %d, the watchers of a thing", watchersPerResource)
	}

	if _, err := st.toEach(ctx, st.Server.SetOwnContact(), 0, o.Users, 1); err != nil {
		return err
	}

	requests := make([][]byte, o.Users)
	for resource := range requests {
		watchers := make([]int, watchersPerResource)
		for i := range watchers {
			watchers[i] = (resource*watchersPerResource + i) % o.Users
		}

		requests[resource] = st.watch(resource, watchers)
	}

	return st.send(ctx, 16, requests, func(wire.Response) {})
}

// publishComments publishes the comments numbered first to end-1, on each resource in turn. It waits until each
// watcher's copies are stored.
func (st *Env) publishComments(ctx context.Context, o Options, first, end int, fallback string) error {
	var requests [][]byte
	for n := first; n < end; n++ {
		requests = append(requests, st.comment(n%o.Users, n, fallback, o.Message))
	}

	st.phase("publishing comments", time.Duration(len(requests))*2*time.Millisecond)
	if err := st.send(ctx, o.Publishers, requests, func(wire.Response) {}); err != nil {
		return err
	}

	return st.awaitMetric(ctx, copiesSeries, end*watchersPerResource)
}

// CommentMemory compares the capacity of a Redis Cluster with that of a single Redis server. It publishes the same
// comments to both, and waits for Options.Duration. It then divides the growth of the single server's memory by the
// growth of the fullest shard's memory. A result of 3 means that the cluster can hold three times as many comments.
func CommentMemory(ctx context.Context, cluster *Env, o Options) (*measure.Run, error) {
	server, err := cluster.Server.WithoutCluster(ctx)
	if err != nil {
		return nil, err
	}

	single, err := NewEnv(server, 1, cluster.phase)
	if err != nil {
		return nil, err
	}
	defer single.Close()

	comments := commentsPerResource * o.Users
	shardsGrowth, err := cluster.fillWithComments(ctx, o, comments)
	if err != nil {
		return nil, err
	}

	serverGrowth, err := single.fillWithComments(ctx, o, comments)
	if err != nil {
		return nil, err
	}

	cluster.phase("waiting for the finished jobs to move", o.Duration)
	if err := target.Sleep(ctx, o.Duration); err != nil {
		return nil, err
	}

	onShards, err := shardsGrowth()
	if err != nil {
		return nil, err
	}

	onServer, err := serverGrowth()
	if err != nil {
		return nil, err
	}

	run := &measure.Run{}
	run.Add(ServersWorth, measure.Plain, onServer[0]/slices.Max(onShards))
	run.Add(CommentOnServer, measure.Bytes, onServer[0]/float64(comments))
	run.Add(CommentOnFullest, measure.Bytes, slices.Max(onShards)/float64(comments))
	run.Add(CommentOnShards, measure.Bytes, sumOf(onShards)/float64(comments))
	run.Add(Errors, measure.Plain, 0)

	return run, nil
}

// fillWithComments publishes n comments. The returned function reports by how many bytes each Redis server has grown
// since just before the first of those comments.
func (st *Env) fillWithComments(ctx context.Context, o Options, n int) (growth func() ([]float64, error), _ error) {
	if err := st.createResources(ctx, o); err != nil {
		return nil, err
	}

	if err := st.publishComments(ctx, o, 0, warmUpComments, laterDigest); err != nil {
		return nil, err
	}

	before, err := st.Server.MemoryByShard(ctx)
	if err != nil {
		return nil, err
	}

	growth = func() ([]float64, error) {
		after, err := st.Server.MemoryByShard(ctx)

		return subtract(after, before), err
	}

	return growth, st.publishComments(ctx, o, warmUpComments, warmUpComments+n, laterDigest)
}

// IdleCommands is the metric of IdleWithFallbacks. It includes the commands that scripts call.
const IdleCommands = "commands of an idle node"

// IdleWithFallbacks counts an idle node's commands for Options.Duration, while fallbacks are pending in each of the
// three fallback queues (see internal/notify/via).
func IdleWithFallbacks(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	if err := st.createResources(ctx, o); err != nil {
		return nil, err
	}

	if err := st.publishComments(ctx, o, 0, o.Users, laterDigest); err != nil {
		return nil, err
	}

	for _, channel := range []string{"webpush", "mobile"} {
		fallback := fmt.Sprintf(`"fallback":{"after":"10m","via":[%q]},`, channel)
		if _, err := st.toEach(ctx, st.Server.NotifyWith(wire.Message(o.Message), fallback, false), 0, o.Users, 1); err != nil {
			return nil, err
		}
	}

	st.phase("idling", o.WarmUp+o.Duration)
	if err := target.Sleep(ctx, o.WarmUp); err != nil {
		return nil, err
	}

	before, err := st.Server.CommandsByShard(ctx)
	if err != nil {
		return nil, err
	}

	began := time.Now()
	if err := target.Sleep(ctx, o.Duration); err != nil {
		return nil, err
	}

	after, err := st.Server.CommandsByShard(ctx)
	if err != nil {
		return nil, err
	}

	run := &measure.Run{}
	run.Add(IdleCommands, measure.PerSecond, sumOf(subtract(after, before))/time.Since(began).Seconds())
	run.Add(Errors, measure.Plain, 0)

	return run, nil
}

// subtract returns after[i] - before[i] for each i.
func subtract(after, before []float64) (differences []float64) {
	for i := range after {
		differences = append(differences, after[i]-before[i])
	}

	return differences
}

func sumOf(values []float64) (sum float64) {
	for _, v := range values {
		sum += v
	}

	return sum
}
