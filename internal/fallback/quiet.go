package fallback

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// In quiet hours a message is put aside among its user's keys, and an alarm is set. An alarm reads the user's
// quiet hours anew. It moves all that was put aside into the channels' queues, or sets another alarm for their
// end. A change of the quiet hours sets one too.
//
// The first alarm rings at once, because the change may have come too early to find anything:
//
//	handler: reads "quiet"                                 puts the message aside
//	user:                   switches off, nothing to wake

// postponed holds the messages of one lane that wait for the end of quiet hours.
type postponed struct {
	f      *Fallback
	lane   delivery.Partition
	alarms *delayed.Queue // their texts only keep them apart, except rescueAlarm and appAlarm
}

func newPostponed(f *Fallback, lane delivery.Partition, o Options) *postponed {
	p := &postponed{f: f, lane: lane}
	p.alarms = delayed.New(f.rdb, delayed.Keys{Keyspace: o.Keys, Queue: lane.PostponedName()}, p.handleAlarm, delayed.Options{
		Budget: f.budget, Pending: time.Second, Ordered: true, Slow: slowAfter, Log: o.Log, Turn: o.Queue.Turn,
		Added: o.Queue.Added, While: f.while,
	})
	return p
}

func (p *postponed) key(userID string) string { return p.lane.PostponedKey(p.f.keys, userID) }

// postpone puts an item aside until its user's quiet hours end.
func (f *Fallback) postpone(ctx context.Context, ch *channel, it delivery.Item, overdue time.Duration) error {
	if err := f.putAside(ctx, ch, it, overdue); err != nil {
		return err
	}

	return f.postponed[it.Lane].setAlarm(ctx, it.UserID, nowOf(it.Entry).Add(time.Second), rand.Text()[:8])
}

// putAside stores an item until an alarm releases it. The time for which it is overdue already counts toward
// delivery.LongestWait, so that a digest is given up before the keys of its window expire.
func (f *Fallback) putAside(ctx context.Context, ch *channel, it delivery.Item, overdue time.Duration) error {
	limited, cancel := context.WithTimeout(ctx, f.budget)
	defer cancel()

	key := f.postponed[it.Lane].key(it.UserID)
	now := nowOf(it.Entry)
	member := fmt.Sprint(ch.Name, " ", it.Rank, " ", it.Added, " ", it.Text)
	_, err := redisx.Pipelined(limited, f.rdb, func(p redisx.Pipeline) error {
		p.ZAddNX(limited, key, redis.Z{Score: float64(now.Add(delivery.LongestWait - overdue).UnixMilli()), Member: member})
		p.ZIncrBy(limited, key, 1, member) // an alarm that has just released the item must not remove it now
		redisx.Renew(limited, p, key, delivery.PostponedLife)
		return nil
	})
	if err == nil && f.while.Erased(ctx, f.rdb, it.UserID, f.budget) {
		err = f.rdb.ZRem(ctx, key, member).Err()
	}

	return redisx.Wrap("postpone a fallback", err)
}

// nowOf returns Redis's time when an entry was claimed.
func nowOf(e delayed.Entry) time.Time { return time.UnixMilli(e.Added).Add(e.Age) }

func (p *postponed) setAlarm(ctx context.Context, userID string, at time.Time, text string) error {
	return p.alarms.AddDated(ctx, delayed.Dated{UserID: userID, Added: at.UnixMilli(), Due: at.UnixMilli(), Text: text, EvenIfFull: true})
}

// handleAlarm is the delayed.Handle of the alarms. Those of a user take turns, or each would release the same items.
func (p *postponed) handleAlarm(ctx context.Context, e delayed.Entry) []delayed.Next {
	err := e.Await(ctx, e.Added)
	if err == nil && e.Text == rescueAlarm {
		err = p.f.restoreTimers(ctx, e.UserID, nowOf(e))
	}
	if err == nil {
		err = p.ring(ctx, e)
	}
	if err != nil && e.Age < delivery.LongestWait {
		p.f.warnDelayed(err)
		return []delayed.Next{{Text: e.Text, After: retryPause}}
	}
	return nil
}

// ring releases the messages that need not wait any longer. If the app does not return the user's preferences when quiet
// hours end, the messages are released all the same, because locked ones go out. The others are then put aside again.
func (p *postponed) ring(ctx context.Context, alarm delayed.Entry) error {
	userID := alarm.UserID
	now := nowOf(alarm)

	recipient := p.f.sources.FetchRecipient(ctx, userID)
	if recipient.FetchError != nil && alarm.Text == appAlarm {
		return p.keepAwaitingApp(ctx, userID, now, recipient.FetchError)
	}
	if recipient.FetchError == nil {
		p.f.appOutage.end(userID)
	}

	end, err := p.f.quietUntil(ctx, userID, recipient)
	if err != nil {
		return err
	}
	upTo := "+inf"
	if !end.IsZero() { // only what is to be given up
		upTo = strconv.FormatInt(now.UnixMilli(), 10)
	}
	left, inUse, err := p.release(ctx, userID, upTo, now)
	var holds bool
	if err == nil && p.lane == delivery.MainPartition {
		holds, err = p.f.shortenPauseWindows(ctx, userID)
	}
	if err != nil || (!left && !holds) {
		return err
	}
	// All alarms of a user choose the same time, and so become one. It also finds changes that no node was told of.
	next := now.Truncate(quietPause).Add(quietPause)
	if left && end.Before(next) && (inUse || !end.IsZero()) { // an unknown channel's items can wait
		next = slices.MaxFunc([]time.Time{end, now.Add(time.Second)}, time.Time.Compare)
	}
	return p.setAlarm(ctx, userID, next, "")
}

// quietUntil returns when a user's stored and fetched quiet hours have both ended, zero if they have.
func (f *Fallback) quietUntil(ctx context.Context, userID string, recipient *sendpolicy.Recipient) (time.Time, error) {
	choice, _, err := f.preferences.ReadUser(ctx, userID, false)
	if err != nil {
		return time.Time{}, err
	}

	recipient.Choice = &choice

	return recipient.QuietUntil(), nil
}

// release moves a user's items up to a score into their queues. It reports whether any are left, and whether that is
// because the turn that has put one aside is not over.
func (p *postponed) release(ctx context.Context, userID, upTo string, now time.Time) (left, inUse bool, _ error) {
	key := p.key(userID)

	members, err := p.f.rdb.ZRangeByScoreWithScores(ctx, key, &redis.ZRangeBy{Min: "-inf", Max: upTo}).Result()
	for i := 0; i < len(members) && err == nil; i++ {
		member := fmt.Sprint(members[i].Member)
		name, it := delivery.ParsePostponed(userID, member)
		it.Lane = p.lane
		it.Ready = now.UnixMilli()

		// An unknown channel's item is left to a node that has the channel, until it is given up.
		done := members[i].Score <= float64(now.UnixMilli())
		if ch := named(p.f.channels, name); ch != nil {
			it.Flow = p.f.sourceOf(ctx, it.Entry)
			done, err = ch.queue.Offer(ctx, it)
			inUse = inUse || !done
		}

		if done && err == nil {
			err = redisx.RemoveUpTo(ctx, p.f.rdb, key, strconv.FormatFloat(members[i].Score, 'f', -1, 64), member)
		}
	}
	if err != nil {
		return false, false, err
	}

	n, err := p.f.rdb.Exists(ctx, key).Result()

	return n == 1, inUse, err
}

// changes are the users whose quiet hours have changed.
type changes struct {
	wake chan struct{} // capacity 1; never closed

	mu    sync.Mutex
	users map[string]bool // guarded by mu
}

// add never blocks.
func (c *changes) add(userID string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.users[userID] = true
	wakeup.Send(c.wake)
}

func (c *changes) take() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer clear(c.users)
	return slices.Collect(maps.Keys(c.users))
}

// FollowChanges wakes the postponed messages of users whose quiet hours change, and moves the digests of those whose
// time zone or pause does, until ctx ends. Run does that too.
// Call it beside Run if the node still stores preferences after it has stopped sending.
func (f *Fallback) FollowChanges(ctx context.Context) {
	for wakeup.Next(ctx, f.changed.wake) {
		failed := false
		for users := range slices.Chunk(f.changed.take(), 500) {
			for _, p := range f.postponed {
				for _, userID := range p.wake(ctx, users) {
					f.changed.add(userID)
					failed = true
				}
			}

			for _, userID := range users {
				if err := f.moveWindows(ctx, userID); err != nil { // its timer still corrects a window that is early
					f.warnDelayed(err)
				}
				if _, err := f.shortenPauseWindows(ctx, userID); err != nil {
					f.changed.add(userID)
					failed = true
				}
			}
		}
		if failed {
			redisx.Sleep(ctx, retryPause)
		}
	}
}

// wake sets an alarm for each of the users who has postponed messages, and returns those for whom Redis has failed.
func (p *postponed) wake(ctx context.Context, users []string) (failed []string) {
	limited, cancel := context.WithTimeout(ctx, p.f.budget)
	defer cancel()

	keys, found := make([]string, len(users)), make([]*redis.IntCmd, len(users))
	for i, userID := range users {
		keys[i] = p.key(userID)
	}
	redisx.PipelineEach(limited, p.f.rdb, keys, func(pipe redisx.Pipeline, i int) { found[i] = pipe.Exists(limited, keys[i]) })

	for i, userID := range users {
		n, err := found[i].Result()
		if n == 1 {
			err = p.setAlarm(ctx, userID, time.Now(), rand.Text()[:8])
		}
		if err != nil {
			failed = append(failed, userID)
		}
	}

	return failed
}
