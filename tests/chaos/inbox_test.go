package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/notify"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/inboxmodel"
	"herald/internal/testing/redistest"
)

// inboxes are those of some users, each with a model and three devices.
type inboxes struct {
	nodes  [2]atomic.Pointer[gatewaytest.Gateway]
	steps  atomic.Int64 // that were made
	most   int64        // steps after which the players stop, unless deaths are missing
	deaths atomic.Int64 // of gateways and of Redis
	looks  atomic.Int64 // comparisons with the models
}

// player changes the inbox of one user, and its model.
type player struct {
	*inboxes
	user    string
	model   inboxmodel.Inbox
	devices [3]*screen
	r       *rand.Rand
}

// inboxLength is the length of the logs. It is short, so that they are trimmed all the time.
const inboxLength = 50

// TestNothingInAnInboxDiverges_Race plays random steps, while gateways and Redis die. Inboxes and devices
// must always show what the models say.
func TestNothingInAnInboxDiverges_Race(t *testing.T) {
	parallelUnlessLong(t)
	in, pause := &inboxes{most: 600}, 200*time.Millisecond
	if *long {
		in.most, pause = 100_000, time.Second
	}
	srv := redistest.Start(t, durable...)
	settings := gatewaytest.Settings(srv.URL(), fmt.Sprint("HERALD_LOG_LENGTH=", inboxLength))
	for i := range in.nodes {
		in.nodes[i].Store(gatewaytest.Start(t, settings...))
	}
	ctx, stop := context.WithCancelCause(t.Context())
	var devices, players sync.WaitGroup
	defer devices.Wait()
	defer stop(nil)
	for u := range 8 {
		p := in.player(u)
		for _, d := range p.devices {
			devices.Go(func() { d.run(ctx) })
		}
		players.Go(func() {
			if err := p.play(ctx); err != nil {
				stop(err)
			}
		})
	}
	over := make(chan struct{})
	go func() { players.Wait(); close(over) }()
	r := chance(98, 0)
	for rest(ctx, pause); !in.enough() && ctx.Err() == nil; rest(ctx, pause) {
		if in.deaths.Add(1)%4 == 2 {
			srv.Restart()
			continue
		}
		i := r.IntN(len(in.nodes))
		in.nodes[i].Load().Kill()
		in.nodes[i].Store(gatewaytest.Start(t, settings...))
	}
	<-over
	if err := context.Cause(ctx); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
	t.Logf("seed %d: %d steps, %d comparisons, a gateway or Redis died %d times", seed, in.steps.Load(), in.looks.Load(), in.deaths.Load())
}

// enough reports whether the players may stop.
func (in *inboxes) enough() bool { return in.steps.Load() >= in.most && in.deaths.Load() >= 3 }

func (in *inboxes) player(u int) *player {
	p := &player{inboxes: in, user: fmt.Sprint("user-", u), model: inboxmodel.Inbox{Limit: inboxLength}, r: chance(98, uint64(1+u))}
	for i := range p.devices {
		r := chance(98, uint64(100+10*u+i))
		p.devices[i] = &screen{user: p.user, sse: i == 2, r: r, node: func() *gatewaytest.Gateway { return in.any(r) },
			items: map[notify.ID]inboxmodel.Entry{}, revs: map[notify.ID]int64{}}
	}
	return p
}

func (in *inboxes) any(r *rand.Rand) *gatewaytest.Gateway {
	return in.nodes[r.IntN(len(in.nodes))].Load()
}

func (p *player) play(ctx context.Context) error {
	for n := 1; !p.enough() && ctx.Err() == nil; n++ {
		p.steps.Add(1)
		err := p.step(ctx, n)
		if err == nil && n%50 == 0 {
			err = p.watch(ctx)
		}
		if err != nil {
			return fmt.Errorf("%s, step %d: %w", p.user, n, err)
		}
	}
	return p.watch(ctx)
}

func (p *player) step(ctx context.Context, n int) error {
	id, now := p.model.Somewhere(p.r), time.Now
	switch p.r.IntN(16) {
	case 0, 1, 2, 3, 4:
		return p.publish(ctx, n)
	case 5, 6:
		err := p.change(ctx, "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, id))
		p.model.MarkRead(id)
		return err
	case 7:
		err := p.change(ctx, "/inbox/seen", fmt.Sprintf(`{"upTo":%d}`, id))
		p.model.MarkSeen(id)
		return err
	case 8, 9, 10:
		return p.mark(ctx, p.model.SomeMarks(p.r))
	case 11:
		if slices.ContainsFunc(p.model.Entries, func(e inboxmodel.Entry) bool { return e.ID == id && !e.Expires.IsZero() }) {
			return nil // it may expire just now, and then stays in the log
		}
		_, err := p.ask(ctx, "DELETE", p.notification(id), "")
		p.model.Recall(id)
		return err
	case 12:
		_, err := p.ask(ctx, "PATCH", p.notification(id), fmt.Sprintf(`{"message":%d}`, n))
		if e := p.model.Find(id, now()); e != nil {
			e.Text = fmt.Sprint(n)
		}
		return err
	case 13:
		p.devices[p.r.IntN(len(p.devices))].cut()
	default:
		return p.look(ctx)
	}
	return nil
}

func (p *player) notification(id notify.ID) string {
	return fmt.Sprintf("/users/%s/notifications/%d", p.user, id)
}

func (p *player) publish(ctx context.Context, n int) error {
	body, key, ttl := fmt.Sprintf(`{"userId":%q,"message":%d`, p.user, n), "", time.Duration(0)
	switch p.r.IntN(3) {
	case 0:
		ttl = time.Second
		body += `,"ttl":1`
	case 1:
		key = fmt.Sprint("key", p.r.IntN(3))
		body += `,"collapseKey":"` + key + `"`
	}
	a, err := p.ask(ctx, "POST", "/notify", body+"}", fmt.Sprintf("Idempotency-Key: %s %d", p.user, n))
	var receipt gatewaytest.Receipt
	if err != nil || a.Status != http.StatusOK || json.Unmarshal([]byte(a.Body), &receipt) != nil || notify.ID(receipt.ID) <= p.model.Last {
		return errors.Join(err, fmt.Errorf("a publish after %d: %d %s", p.model.Last, a.Status, a.Body))
	}
	e := inboxmodel.Entry{ID: notify.ID(receipt.ID), Text: fmt.Sprint(n)}
	if ttl > 0 {
		e.Expires = time.UnixMilli(receipt.ID).Add(ttl)
	}
	p.model.Publish(e, key, time.Now())
	return nil
}

func (p *player) mark(ctx context.Context, m notify.MarkRequest) error {
	if m.Read == nil && m.Archived == nil {
		return nil
	}
	body, _ := json.Marshal(map[string]any{"ids": m.IDs, "read": m.Read, "archived": m.Archived}) // cannot fail
	err := p.change(ctx, "/inbox/state", string(body))
	p.model.Mark(m, time.Now())
	return err
}

// change is a request of the user.
func (p *player) change(ctx context.Context, path, body string) error {
	a, err := p.ask(ctx, "POST", path, body)
	if err == nil && a.Status != http.StatusOK {
		err = fmt.Errorf("%s %s: %d %s", path, body, a.Status, a.Body)
	}
	return err
}

// ask repeats a request until a gateway has answered it.
func (p *player) ask(ctx context.Context, method, path, body string, header ...string) (a gatewaytest.Answer, err error) {
	credentials := "Authorization: Bearer " + gatewaytest.UserToken(p.user)
	if path[:6] != "/inbox" {
		credentials = gatewaytest.BearerKey
	}
	for ctx.Err() == nil {
		a, err = p.any(p.r).Try(method, path, body, append(header, credentials)...)
		if err == nil && a.Status < http.StatusInternalServerError && a.Status != http.StatusConflict {
			return a, nil
		}
		rest(ctx, 20*time.Millisecond)
	}
	return a, ctx.Err()
}

// look compares the inbox with the model.
func (p *player) look(ctx context.Context) error {
	p.looks.Add(1)
	for {
		before := showModel(&p.model, time.Now().Add(-expiryError))
		var list []string
		var now page
		for _, archived := range []string{"true", "false"} {
			for more := true; more; more = now.Next != 0 {
				a, err := p.ask(ctx, "GET", fmt.Sprintf("/inbox?after=%d&limit=100&archived=%s", now.Next, archived), "")
				if now = (page{}); err == nil {
					err = json.Unmarshal([]byte(a.Body), &now)
				}
				if err != nil {
					return err
				}
				list = append(list, now.show()...)
			}
		}
		slices.Sort(list)
		list = append(list, fmt.Sprintf("last %d, read %d, %d unread, %d unseen", now.Last, now.Read, now.Unread, now.Unseen))
		want := showModel(&p.model, time.Now().Add(expiryError))
		if !slices.Equal(before, want) { // something has just expired
			continue
		}
		if !slices.Equal(list, want) {
			return fmt.Errorf("the inbox is\n%q, want\n%q", list, want)
		}
		return nil
	}
}

// watch waits until all devices show what the model says.
func (p *player) watch(ctx context.Context) error {
	for _, d := range p.devices {
		for until := time.Now().Add(30 * time.Second); ctx.Err() == nil; rest(ctx, time.Millisecond) {
			wrong := d.differs(&p.model)
			if wrong == "" {
				break
			}
			if time.Now().After(until) {
				return fmt.Errorf("a device (event stream: %t) %s, after these frames:\n%s", d.sse, wrong, d.lately())
			}
		}
	}
	return nil
}
