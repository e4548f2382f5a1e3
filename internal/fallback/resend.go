package fallback

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/delivery/followup"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// A resend shares its channel's rate limit and circuit breaker (see delivery.Gate) with other messages. But the resend
// is queued under separate Redis keys, so that a node of an older release cannot claim it.
//
// Limit: A resend from the dashboard's failures page does not wait for Redis replicas, so a failover just afterwards
// can lose it. The page then shows the message as "not sent" again, and you can repeat the resend.

// A resend is a fallback for one channel that is due at once, and is skipped if the notification is read. It is added
// directly to the channel's queue. It always stays in delivery.ResendPartition, the part of the queue that holds only
// resends.
//
// A marker, which is stored under resendsKey, allows only one resend of a notification per channel at a time. The
// marker and the queue are in different Cluster slots, so they cannot be written atomically. The marker is stored
// first, and is confirmed once the resend is queued. A request that finds an unconfirmed marker queues the same item
// again. A queue item without its marker is dropped.

// resendsKey returns the key of a user's resend markers. It is a hash that maps "<channel> <id>" to "<number> <added,
// Unix ms> <pending receivers>". The key expires resendLife after the newest marker was added.
//
// The number identifies the resend. It is the time of the request in Unix ms, raised if necessary to be later than the
// notification's delivery records. In place of the receivers, "*" means that all are pending, and "?" means that the
// resend is not yet confirmed as queued.
func (f *Fallback) resendsKey(userID string) string { return resendsFamily.Of(f.keys, userID) }

// resendLife is the lifetime of a marker. It matches the longest time that a queue keeps an item.
const resendLife = 3 * delivery.LongestWait

//go:embed *.lua
var luaFiles embed.FS

var (
	lua = &redisx.Lua{Name: "fallback", Files: luaFiles, Defaults: redisx.Settings{"LIFE": resendLife.Milliseconds()}}

	resendScript = lua.Script("delayed", "resend.lua")
)

// Resend sends a stored notification on the given channels, whether or not it had a fallback. If it was in a digest that
// has failed, it sends that digest. It skips a channel on which a resend of the notification is already pending.
// found is false if the notification is gone. Resend fails with a *notify.FieldError if one of the channels is not
// configured on any node. It can also fail with redisx.ErrUnavailable, after which the call should be repeated.
func (f *Fallback) Resend(ctx context.Context, userID string, id notify.ID, channels []string) (found bool, _ error) {
	items, err := f.resendItems(ctx, userID, id, channels)
	if err != nil || len(items) == 0 {
		return false, err
	}

	return true, f.queueResends(ctx, items...)
}

// resendItems returns the item of a new resend for each channel, or none if the notification is gone.
func (f *Fallback) resendItems(ctx context.Context, userID string, id notify.ID, channels []string) (items []*sendpolicy.Item, _ error) {
	g, err := f.boxes.Group(ctx, userID, id)
	if err != nil {
		return nil, err
	}

	if notify.NoBell(g.JSON) && slices.ContainsFunc(channels, func(name string) bool { return !via.Of(name).Standalone }) {
		return nil, &notify.FieldError{Field: "via", Problem: `must be ["email"], because it was published with "inbox":false`}
	}

	n, found := g.Resendable(id)
	if !found {
		return nil, nil
	}

	number := time.Now().UnixMilli()
	// The resend's number is a timestamp. Keep it later than every delivery record, even if a record was written by a
	// node whose clock is ahead.
	for _, d := range n.Deliveries {
		number = max(number, d.At+1)
	}

	served, err := f.servedChannels(ctx, channels)
	if err != nil {
		return nil, err
	}

	for _, ch := range served {
		it := knownItem(ch, userID, id, number)
		it.Urgency = notify.UrgencyOf(n.JSON)
		it.Labels = notify.LabelsOf(n.JSON)

		it.Discarded, err = f.sources.Discards(ctx, n.JSON, ch.Spec)
		if err != nil {
			return nil, err
		}

		items = append(items, it)
	}

	return items, nil
}

// queueResends queues one user's items, after it has ended a suppression that would stop them.
func (f *Fallback) queueResends(ctx context.Context, items ...*sendpolicy.Item) error {
	if f.d.EndSuppression != nil && slices.ContainsFunc(items, func(it *sendpolicy.Item) bool { return it.Channel.StoredAddress }) {
		if err := f.d.EndSuppression(ctx, items[0].UserID); err != nil {
			return err
		}
	}

	for _, it := range items {
		if err := f.resendMessage(ctx, it); err != nil {
			return err
		}
	}

	return nil
}

// PendingResends returns, for each user, the notifications that wait to be resent on a channel. It fails with
// redisx.ErrUnavailable.
func (f *Fallback) PendingResends(ctx context.Context, channel string, userIDs []string) (map[string][]notify.ID, error) {
	within, cancel := context.WithTimeout(ctx, f.budget)
	defer cancel()

	fields := map[string]*redis.StringSliceCmd{}
	hasWindows := map[string]*redis.IntCmd{}

	_, err := redisx.Pipelined(within, f.rdb, func(p redisx.Pipeline) error {
		for _, userID := range userIDs {
			fields[userID] = p.HKeys(within, f.resendsKey(userID))
			hasWindows[userID] = p.Exists(within, digests.WindowsKey(f.keys, userID))
		}

		return nil
	})
	if err != nil {
		return nil, redisx.Unavailable("list pending resends", err)
	}

	pending := map[string][]notify.ID{}

	for userID, cmd := range fields {
		if hasWindows[userID].Val() > 0 {
			pending[userID], err = f.resentInWindows(ctx, userID, channel)
			if err != nil {
				return nil, err
			}
		}

		for _, field := range cmd.Val() {
			name, number, _ := strings.Cut(field, " ")

			id, err := notify.ParseID(number)
			if err == nil && name == channel {
				pending[userID] = append(pending[userID], id)
			}
		}
	}

	return pending, nil
}

func (f *Fallback) servedChannels(ctx context.Context, names []string) (list []*channel, err error) {
	for _, name := range names {
		ch := named(f.channels, name)
		served := false
		if ch != nil {
			served, err = ch.queue.Served(ctx)
		}
		if err != nil {
			return nil, err
		}
		if !served {
			return nil, &notify.FieldError{Field: "via", Problem: "names " + name + ", which no gateway has configured"}
		}

		list = append(list, ch)
	}

	return list, nil
}

func (f *Fallback) queueResend(ctx context.Context, it *sendpolicy.Item) error {
	userID := it.UserID

	marker, err := f.beginResend(ctx, it)
	if err != nil || len(marker) == 0 {
		return err
	}
	if f.while.Erased(ctx, f.rdb, userID, f.budget) {
		_, err = f.markResend(ctx, "remove", it)
		return err
	}

	it.Resend = marker[0]

	entry := delayed.Entry{UserID: userID, Added: marker[1]}
	parts := resendEntry(it)
	parts.Reference = broker.KnownReference(entry, it.ID)
	entry.Text = parts.Text()

	source := delivery.SourceOf(it.Labels)
	err = f.channelOf(it).queue.Add(ctx, delivery.Item{Entry: entry, Rank: delivery.RankOf(it.Urgency, false), Lane: delivery.ResendPartition, Flow: &source})
	if err != nil {
		return err
	}

	f.noteResend(ctx, it)

	_, err = f.markResend(ctx, "confirm", it)
	f.warnUnrecorded(err) // the resend is sent even if its marker stays unconfirmed
	return nil
}

func resendEntry(it *sendpolicy.Item) sendpolicy.QueueEntry {
	return sendpolicy.QueueEntry{Unless: notify.FallbackRead, Via: []string{it.Channel.Name}, Urgency: it.Urgency, Resend: it.Resend}
}

// noteResend writes the request to the journal. The resend must have been queued first. Otherwise one that could not be
// queued would show as pending, and nobody would repeat it.
func (f *Fallback) noteResend(ctx context.Context, it *sendpolicy.Item) {
	f.past.Add(history.Event{
		At: time.UnixMilli(it.Resend), What: history.Channel, UserID: it.UserID, ID: it.ID, Ref: it.Channel.Name, Why: delivery.Queued, Detail: delivery.ResendRequested,
	})
	f.past.Add(history.Event{
		At: time.UnixMilli(it.Resend), What: history.Repaired, UserID: it.UserID, ID: it.ID, Ref: it.Channel.Name, Why: history.Resent, Kind: delivery.RequesterOf(ctx).Name,
	})
}

// handleResend handles an item of delivery.ResendPartition. It drops the item if its marker is gone, and otherwise
// calls handleOn.
func (f *Fallback) handleResend(ctx context.Context, e delayed.Entry, ch *channel) []delayed.Next {
	c, _ := sendpolicy.ParseEntry(e.Text)
	// FallbackID can fail only if it has to look up the notification's ID in Redis. A resend needs no such lookup.
	id, _ := f.d.Broker.FallbackID(ctx, e, c.Reference)

	limited, cancel := context.WithTimeout(ctx, f.budget)
	defer cancel()

	marker, err := f.rdb.HGet(limited, f.resendsKey(e.UserID), resendField(ch.Name, id)).Result()
	if err != nil && !errors.Is(err, redis.Nil) {
		f.warnDelayed(err)
		return []delayed.Next{{Text: e.Text, After: retryPause}}
	}
	if !strings.HasPrefix(marker, fmt.Sprint(c.Resend, " ")) {
		return nil
	}

	return f.handleOn(ctx, e, []*channel{ch})
}

// advanceResend notes in a resend's marker which receivers (such as the user's devices) still wait for the message
// after the outcome o. It reports whether the resend has ended. It must run before the outcome is recorded. Otherwise
// someone could see a failure and ask for another resend, which the marker would still block.
func (f *Fallback) advanceResend(ctx context.Context, it *sendpolicy.Item, o outcome) (ended bool) {
	stored := it.Channel.Queued && len(o.attempts) > 0
	retried := o.report != nil && !o.report.Attempted()
	if it.Resend == 0 || o.Action == delivery.Wait || stored || retried {
		return false
	}

	receivers := []any{"*"}
	if len(o.receivers) > 0 {
		receivers[0] = cmp.Or(o.receivers[0], "*")
	}
	for _, a := range o.attempts {
		if a.Result.Pending() {
			receivers = append(receivers, cmp.Or(a.Receiver, "*"))
		}
	}

	f.warnUnrecorded(followup.UntilStored(ctx, func() error {
		reply, err := f.markResend(ctx, "advance", it, receivers...)
		ended = len(reply) > 0
		return err
	}))

	return ended
}

// removeResend deletes a resend's marker. It must run after the outcome is recorded. If this node crashes before
// recording it, another node must repeat the resend, and does so only if the marker still exists.
func (f *Fallback) removeResend(ctx context.Context, it *sendpolicy.Item) {
	// Ignore the error: a marker with no pending receivers does not block a new resend, and expires by itself.
	_, _ = f.markResend(ctx, "remove", it)
}

// markResend runs one step of resend.lua on the item's marker.
func (f *Fallback) markResend(ctx context.Context, step string, it *sendpolicy.Item, receivers ...any) ([]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, f.budget)
	defer cancel()

	args := append([]any{step, resendField(it.Channel.Name, it.ID), it.Resend}, receivers...)
	reply, err := resendScript.Run(ctx, f.rdb, []string{f.resendsKey(it.UserID)}, args...).Int64Slice()
	if err != nil {
		return nil, redisx.Unavailable(step+" a resend", err)
	}

	return reply, nil
}

func resendField(channel string, id notify.ID) string { return fmt.Sprint(channel, " ", int64(id)) }

// recordTime returns the time for a delivery record. For a resend, it is always after the request, even if the nodes'
// clocks differ.
func recordTime(it *sendpolicy.Item) time.Time {
	return time.UnixMilli(max(time.Now().UnixMilli(), it.Resend+1))
}

// preserves is for a resend that has to wait or is skipped. It reports whether the notification's earlier delivery
// record must stay unchanged. A record of an actual attempt to send stays, unless the resend is skipped with the reason
// delivery.GivenUp.
func (o outcome) preserves(earlier inbox.Delivery) bool {
	return earlier.Attempted() && o.Reason != delivery.GivenUp
}
