package broadcast

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// While there are any announcements, each visit costs one more Redis read.
//
// Limit: A client that connects without since gets no frame for an earlier announcement. Its copy is stored just
// before the connect, so hello only counts it. Fetch GET /inbox, as the inbox does.
//
// Limit: Scheduling an announcement can get 429 with fewer than 100 live ones, because the other scheduled ones
// count too. Recall some; up to 10,000 recalled ones do not count.
//
// Limit: An announcement's counts can be too low if Redis fails between storing a copy and counting it. The user
// has the copy, and the node logs a warning.

// A broadcast to everyone, an announcement, is stored once. Every node keeps those that last in memory, and
// brings a user's log up to date with them at each contact: it copies new ones, and edits or recalls copies of
// changed ones. After a change it does the same for its connected users.

// announcements are those that this node knows.
type announcements struct {
	changes atomic.Uint64 // counts the calls of Changed
	loaded  atomic.Pointer[loaded]
	loading sync.Mutex
	wake    chan struct{} // holds a token while connected users may lack something; never closed
}

type loaded struct {
	list    []*record // in the order in which they began
	changes uint64    // that it includes
}

// Changed tells this node that announcements may have changed. It never blocks.
func (b *Broadcasts) Changed() {
	b.live.changes.Add(1)
	b.wakeConnected()
}

func (b *Broadcasts) wakeConnected() { wakeup.Send(b.live.wake) }

// current returns the known announcements that have not ended.
func (b *Broadcasts) current() (list []*record) {
	if l := b.live.loaded.Load(); l != nil {
		now := b.now()
		for _, r := range l.list {
			if r.begun != 0 && r.begun+r.lasts > now {
				list = append(list, r)
			}
		}
	}
	return list
}

// refresh reads the announcements if they have changed.
func (b *Broadcasts) refresh(ctx context.Context) error {
	changes := b.live.changes.Load()
	fresh := func() bool { l := b.live.loaded.Load(); return l != nil && l.changes >= changes }
	if fresh() {
		return nil
	}
	ctx, cancel := b.budget(ctx) // before the lock, so that callers do not time out one after another
	defer cancel()
	b.live.loading.Lock()
	defer b.live.loading.Unlock()
	if fresh() {
		return nil
	}
	changes = b.live.changes.Load()
	ids, err := b.rdb.ZRangeByScore(ctx, b.liveKey(), &redis.ZRangeBy{Min: strconv.FormatInt(b.now(), 10), Max: "+inf"}).Result()
	if err != nil {
		return redisx.Unavailable("read announcements", err)
	}
	list, ids := b.knownAsRecalled(ids)
	others, err := b.read(ctx, allFields, ids...)
	if err != nil {
		return err
	}
	list = append(list, others...)
	slices.SortFunc(list, func(x, y *record) int { return cmp.Or(cmp.Compare(x.begun, y.begun), cmp.Compare(x.id, y.id)) })
	b.live.loaded.Store(&loaded{list, changes})
	return nil
}

// knownAsRecalled returns the loaded records of ids that are recalled, and so never change, and the other ids.
func (b *Broadcasts) knownAsRecalled(ids []string) (recalled []*record, others []string) {
	known := map[string]*record{}
	for _, r := range b.current() {
		known[r.id] = r
	}
	for _, id := range ids {
		if r := known[id]; r != nil && r.recalled {
			recalled = append(recalled, r)
		} else {
			others = append(others, id)
		}
	}
	return recalled, others
}

// Contact brings the logs of users up to date with the announcements. It costs nothing while there are none,
// and otherwise one read for each user. If Redis fails, connected users are served as soon as it is back, and
// others at their next contact.
func (b *Broadcasts) Contact(ctx context.Context, userIDs ...string) {
	if err := b.catchUp(ctx, userIDs, false); err != nil {
		b.wakeConnected()
	}
}

// serveConnected serves all connected users after each change, until ctx ends.
func (b *Broadcasts) serveConnected(ctx context.Context) {
	for wakeup.Next(ctx, b.live.wake) {
		err := b.refresh(ctx)
		if err == nil && len(b.current()) > 0 {
			b.eachConnected(func(users []string) bool {
				err = cmp.Or(err, b.catchUp(ctx, users, true)) // one shard that is down delays no other
				return ctx.Err() == nil
			})
			err = cmp.Or(err, b.reportRecalls(ctx))
		}
		if err != nil && redisx.Sleep(ctx, time.Second) {
			b.warn(ctx, "announcements are delayed", err)
			b.wakeConnected()
		}
	}
}

// eachConnected calls f with this node's users, a page at a time, until it returns false.
func (b *Broadcasts) eachConnected(f func(users []string) bool) {
	var users []string
	more := true
	b.hub.UserIDs(func(user string) bool {
		if users = append(users, user); len(users) == pageSize {
			more, users = f(users), nil
		}
		return more
	})
	if len(users) > 0 {
		f(users)
	}
}
