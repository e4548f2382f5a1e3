package mobile

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/followup"
	"herald/internal/notify"
	"herald/internal/queue/delayed"
)

// Expo accepts a push with a ticket, and says only in a later receipt whether the token is gone. The tickets are
// entries of a queue in Redis, so any node with the app can ask for their receipts.

const (
	longestReceiptPause = 15 * time.Minute
	receiptsLast        = 24 * time.Hour // at Expo
	gatherTime          = 100 * time.Millisecond
)

// ticket is the text of an entry, whose Added is the time of the push.
type ticket struct {
	app, device, id string
	notification    notify.ID
}

const ticketFormat = "%s %s %s %d"

func (t ticket) String() string {
	return fmt.Sprintf(ticketFormat, t.app, t.device, url.QueryEscape(t.id), int64(t.notification))
}

// parseTicket returns a ticket of no app for a damaged text.
func parseTicket(text string) (t ticket) {
	if _, err := fmt.Sscanf(text, ticketFormat, &t.app, &t.device, &t.id, &t.notification); err != nil {
		return ticket{}
	}
	t.id, _ = url.QueryUnescape(t.id) // Expo knows no empty id
	return t
}

func (c *Channel) newTicketQueue() *delayed.Queue {
	return delayed.New(c.rdb, delayed.Keys{Keyspace: c.o.Keys, Queue: "mobile1:tickets"}, c.readReceipt, delayed.Options{
		Budget: c.o.Budget, Pending: c.o.firstReceipt, Log: c.o.Log, Added: c.o.Added, While: c.o.While,
	})
}

// Run reads Expo's receipts until ctx ends.
func (c *Channel) Run(ctx context.Context) { c.tickets.Run(ctx) }

// Look makes Run check for the tickets and badges of other nodes. It never blocks.
func (c *Channel) Look() {
	c.tickets.Look()
	c.badges.Look()
}

// Forget removes a user's tickets and the check of their badge. It fails with redisx.ErrUnavailable.
func (c *Channel) Forget(ctx context.Context, userID string, where delayed.Trace) error {
	if !where.Stored {
		return nil
	}
	return errors.Join(c.tickets.Forget(ctx, userID), c.badges.Forget(ctx, userID))
}

// awaitReceipt stores a ticket. The push is sent, so a lasting failure is only logged: the next push gets another ticket.
func (c *Channel) awaitReceipt(ctx context.Context, userID string, t ticket, sent time.Time) {
	entry := delayed.Dated{UserID: userID, Text: t.String(), Added: sent.UnixMilli(), Due: time.Now().Add(c.o.firstReceipt).UnixMilli()}

	err := followup.Store(ctx, func(ctx context.Context) error { return c.tickets.AddDated(ctx, entry) })
	if err != nil && c.failures.Allow() {
		c.o.Log.Warn("the receipt of a push notification will not be read", "app", t.app, "error", err)
	}
}

// readReceipt is delayed.Handle. Until the receipt is there, the pause doubles each time.
func (c *Channel) readReceipt(ctx context.Context, e delayed.Entry) []delayed.Next {
	t := parseTicket(e.Text)
	if a := c.apps.Load().byName[t.app]; a != nil {
		if r, ready := c.receipt(ctx, a, t.id); ready && c.settle(ctx, a, e, t, r) {
			return nil
		}
	}
	if e.Age > receiptsLast {
		return nil
	}
	return []delayed.Next{{Text: e.Text, After: min(max(e.Age, c.o.firstReceipt), longestReceiptPause)}}
}

// receiptRequest is shared by the tickets of an app that are due together.
type receiptRequest struct {
	ids      []string // guarded by liveApp.mu
	done     chan struct{}
	receipts map[string]response // set before done is closed
}

// receipt asks for a ticket's receipt. The first caller gathers the others' tickets and makes the request.
func (c *Channel) receipt(ctx context.Context, a *liveApp, id string) (_ response, ready bool) {
	service, ok := a.provider.(*expo)
	if !ok {
		return response{}, false
	}
	a.mu.Lock()
	first := a.gathering == nil
	if first {
		a.gathering = &receiptRequest{done: make(chan struct{})}
	}
	request := a.gathering
	request.ids = append(request.ids, id)
	a.mu.Unlock()
	if first {
		time.Sleep(gatherTime)
		a.mu.Lock()
		a.gathering = nil
		a.mu.Unlock()
		var err error
		if request.receipts, err = service.receipts(ctx, request.ids); err != nil && ctx.Err() == nil && c.failures.Allow() {
			c.o.Log.Warn("receipts of push notifications are delayed", "app", a.name, "error", err)
		}
		close(request.done)
	}
	<-request.done
	r, ready := request.receipts[id]
	return r, ready
}

// settle acts on a receipt. It reports false if Redis has failed.
func (c *Channel) settle(ctx context.Context, a *liveApp, e delayed.Entry, t ticket, r response) bool {
	o := delivery.Outcome{Receiver: t.device, Host: a.host, Result: delivery.Refused, Status: r.status, Detail: r.detail}
	if r.verdict == gone {
		list, err := c.receivers(ctx, e.UserID, t.device)
		if len(list) > 0 && list[0].At <= e.Added { // else the app has registered the token again since
			err = c.devices.Drop(ctx, e.UserID, list...)
		}
		if o.Result = delivery.Gone; err != nil {
			return false
		}
	}
	if r.verdict == accepted {
		o.Result = delivery.Sent
	}
	r.ticket = ""
	c.count(a, r)
	if a.gate.Observe(e.UserID, t.id, o); r.verdict != accepted {
		c.lateFailures.Add(1)
		c.lateError.Store(a.gate.Report().LastError)
		c.users.Undelivered(ctx, e.UserID, t.notification, o)
	}
	return true
}
