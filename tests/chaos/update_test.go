package chaos

import (
	"fmt"
	"testing"
	"time"

	"herald/internal/notify"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/inboxmodel"
	"herald/internal/testing/redistest"
)

// TestUpdateFromARelease runs the gateways of the last release beside those of today, on one Redis.
func TestUpdateFromARelease(t *testing.T) {
	parallelUnlessLong(t)
	r := gatewaytest.LastRelease(t)
	old, today := r.Build(t, "cmd/gateway"), gatewaytest.Build(t)
	t.Run("one by one", func(t *testing.T) { updateOneByOne(t, r.Version, old, today) })

	k := newKeys(t)
	settings := append(gatewaytest.Settings(redistest.Start(t).URL()), k.settings()...)
	a, b := gatewaytest.Launch(t, old, settings...), gatewaytest.Launch(t, today, settings...)
	a.AwaitReady()
	b.AwaitReady()
	t.Run("marks", func(t *testing.T) { marksStay(t, a.For(t), b.For(t)) })
}

// updateOneByOne replaces the gateways one by one, one of them back to the release, and
// forward again. Meanwhile notifications are published on both versions for clients of both, and
// clients change between them.
func updateOneByOne(t *testing.T, version, old, today string) {
	s := scenario{
		name: "updated from " + version, redis: durable, keyless: someKeyless, promise: promise{Ghosts: 1},
		faults: func(r *run) {
			for _, step := range []struct {
				node    int
				program string
			}{{0, today}, {1, today}, {0, old}, {0, today}} {
				r.nodes[step.node].program = step.program
				r.redeploy(step.node, 100*time.Millisecond)
				for range r.times(10, 100) {
					r.dropDevice(100 * time.Millisecond)
					r.pause(50 * time.Millisecond)
				}
			}
		},
	}
	z := shortSize
	if *long {
		z = longSize
		z.nodes = 2
	}
	judge(t, perform(t, s, old, z))
}

// marksStay: a user marks single notifications and reads the inbox, on both versions.
func marksStay(t *testing.T, old, today *gatewaytest.Gateway) {
	t.Helper()
	p := &player{inboxes: &inboxes{}, user: "dan", model: inboxmodel.Inbox{Limit: 1000}, r: chance(97, 0)}
	on := func(g *gatewaytest.Gateway) {
		for i := range p.nodes {
			p.nodes[i].Store(g)
		}
	}
	marking := []*gatewaytest.Gateway{old, today}
	for n := range 300 {
		var err error
		id := p.model.Somewhere(p.r)
		switch p.r.IntN(6) {
		case 0, 1:
			g := []*gatewaytest.Gateway{old, today}[p.r.IntN(2)]
			text := fmt.Sprint(n)
			p.model.Publish(inboxmodel.Entry{ID: notify.ID(g.Publish(p.user, text).ID), Text: text}, "", time.Now())
		case 2:
			on(old)
			err = p.change(t.Context(), "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, id))
			p.model.MarkRead(id)
		case 3, 4:
			on(marking[p.r.IntN(len(marking))])
			m := notify.MarkRequest{IDs: []notify.ID{id}}
			read, archived := p.r.IntN(2) == 0, p.r.IntN(2) == 0
			if m.Archived = &archived; p.r.IntN(2) == 0 {
				m.Read = &read
			}
			err = p.mark(t.Context(), m)
		case 5:
			on(marking[p.r.IntN(len(marking))])
			err = p.look(t.Context())
		}
		if err != nil {
			t.Fatalf("seed %d, step %d: %v", seed, n, err)
		}
	}
}
