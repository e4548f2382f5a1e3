//go:build linux

package scenario

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"herald/loadtest/clients"
	"herald/loadtest/measure"
	"herald/loadtest/wire"
)

// Live is a load that divides Options.Connections sockets among resources, and keeps Options.InFlight updates of each
// resource in flight. Other servers know neither users nor grants, so there a resource is a plain room or channel.
type Live struct {
	Viewers int  // of each resource; 0: all sockets watch the same one
	Notify  bool // a gateway gets a user in place of each resource, and notifications in place of updates
}

// Run measures the frames that the viewers receive.
func (l Live) Run(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	resources := 1
	if l.Viewers > 0 {
		resources = max(1, o.Connections/l.Viewers)
	}

	list := users(o.Connections - o.Connections%resources)
	if l.Notify || !st.Server.IsGateway() {
		for i := range list {
			list[i] %= resources
		}

		return st.fanoutTo(ctx, list, resources, st.Server.Notify(st.Server.Addr, wire.Message(o.Message)), o)
	}

	a := newAudience(len(list), resources)
	c, err := st.open(ctx, clients.Options{Delivered: a.delivered}, list)
	if err != nil {
		return nil, err
	}
	defer c.Close()

	update := st.Server.Update(wire.Message(o.Message))
	if err := st.createLive(ctx, list, resources, update); err != nil {
		return nil, err
	}

	// A user's first request of any kind makes the request limit remember them for a minute, which is not the cost of a
	// watch. The gateway denies this one.
	c.Each(func(s *clients.Socket) { s.SendText([]byte(`{"type":"watch","about":"forbidden"}`)) })

	// The first half of the watches makes the gateway open the Redis connections that the second half needs.
	half := len(list) / 2
	before, firstErr := st.watchLive(ctx, c, 0, half, resources)
	after, err := st.watchLive(ctx, c, half, len(list), resources)
	if firstErr != nil || err != nil {
		return nil, cmp.Or(firstErr, err)
	}

	run := &measure.Run{}
	if before > 0 && after > 0 {
		run.Add(BytesPerWatch, measure.Bytes, float64(after-before)/float64(len(list)-half))
	}

	return run, st.fanout(ctx, run, c, a, update, o)
}

// createLive stores an update in each resource, and allows each user to watch the resource user%resources.
func (st *Env) createLive(ctx context.Context, list []int, resources int, update []byte) error {
	viewers := make([][]int, resources)
	for _, user := range list {
		viewers[user%resources] = append(viewers[user%resources], user)
	}

	var requests [][]byte
	for resource := range viewers {
		requests = append(requests, wire.NewTemplate(update).Append(nil, resource, wire.Stamp{}))
		for some := range slices.Chunk(viewers[resource], 1000) {
			requests = append(requests, st.Server.Allow(resource, some))
		}
	}

	return st.send(ctx, 16, requests, func(wire.Response) {})
}

// watchLive makes the users first to end-1 watch their resources, and then returns the gateway's memory. They start 100
// at a time, because Go keeps some memory of a burst's goroutines, which is not the cost of a watch.
func (st *Env) watchLive(ctx context.Context, c *clients.Set, first, end, resources int) (int64, error) {
	for ; first < end; first += 100 {
		next := min(first+100, end)
		c.Each(func(s *clients.Socket) {
			if s.User >= first && s.User < next {
				s.SendText(fmt.Appendf(nil, `{"type":"watch","about":"page:%s"}`, wire.UserID(s.User%resources)))
			}
		})

		// The answer to each watch has the stored update.
		if err := awaitTotal(ctx, "watching", next, c.Received); err != nil {
			return 0, err
		}
	}

	return st.Server.HeapInUse(ctx), nil
}
