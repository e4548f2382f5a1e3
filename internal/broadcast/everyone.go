package broadcast

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/broker"
	"herald/internal/redisx"
	"herald/notify"
)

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

func (b *Broadcasts) wakeConnected() {
	select {
	case b.live.wake <- struct{}{}:
	default:
	}
}

// current returns the known announcements that have not ended.
func (b *Broadcasts) current() (list []*record) {
	if l := b.live.loaded.Load(); l != nil {
		for _, r := range l.list {
			if r.begun+r.lasts > b.now() {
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
	list, err := b.read(ctx, allFields, ids...)
	if err != nil {
		return err
	}
	slices.SortFunc(list, func(x, y *record) int { return cmp.Or(cmp.Compare(x.begun, y.begun), cmp.Compare(x.id, y.id)) })
	b.live.loaded.Store(&loaded{list, changes})
	return nil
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
	for {
		select {
		case <-ctx.Done():
			return
		case <-b.live.wake:
		}
		err := b.refresh(ctx)
		if err == nil && len(b.current()) > 0 {
			b.eachConnected(func(users []string) bool {
				err = cmp.Or(err, b.catchUp(ctx, users, true)) // one shard that is down delays no other
				return ctx.Err() == nil
			})
		}
		if err != nil && sleep(ctx, time.Second) {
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

// catchUp is Contact. With paced it yields to direct publishes, and stores nothing in a nearly full Redis.
func (b *Broadcasts) catchUp(ctx context.Context, users []string, paced bool) error {
	if err := b.refresh(ctx); err != nil {
		return err
	}
	list := b.current()
	if len(list) == 0 {
		return nil
	}
	have, failed := b.readAnnounced(ctx, users)
	for n, r := range list {
		var lacking []string
		var outdated []revision
		for i, user := range users {
			switch c, has := have[i][r.id]; {
			case have[i] == nil:
			case has && c.id != 0 && c.rev < r.rev:
				outdated = append(outdated, revision{user, c.id, r})
			case !has && !r.recalled && !r.audience.Excludes(user) && !r.replacedFor(user, list[n+1:]):
				lacking = append(lacking, user)
			}
		}
		size := len(r.draft.Message)
		run := func(n int, step func() error) error {
			if paced {
				return b.paced(ctx, n, size, step)
			}
			return step()
		}
		for some := range slices.Chunk(lacking, stepSize(&r.draft)) {
			failed = cmp.Or(run(len(some), func() error { return b.announce(ctx, r, some) }), failed)
		}
		for some := range slices.Chunk(outdated, stepSize(&r.draft)) {
			failed = cmp.Or(run(len(some), func() error { return b.reviseAnnounced(ctx, some) }), failed)
		}
	}
	return failed
}

// replacedFor reports whether a later announcement has the same collapse key. Then this one is outdated, even
// if the later one was recalled.
func (r *record) replacedFor(userID string, later []*record) bool {
	return r.draft.CollapseKey != "" && slices.ContainsFunc(later, func(l *record) bool {
		return l.draft.CollapseKey == r.draft.CollapseKey && !l.audience.Excludes(userID)
	})
}

// announced is a user's copy of an announcement.
type announced struct {
	id  notify.ID // 0: it was skipped
	rev int64
}

// readAnnounced returns each user's copies by broadcast; nil for one whose key could not be read.
func (b *Broadcasts) readAnnounced(ctx context.Context, users []string) (have []map[string]announced, failed error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	keys, cmds := make([]string, len(users)), make([]*redis.ZSliceCmd, len(users))
	for i, user := range users {
		keys[i] = b.announcedKey(user)
	}
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redis.Pipeliner, i int) { cmds[i] = p.ZRangeWithScores(ctx, keys[i], 0, -1) })
	have = make([]map[string]announced, len(users))
	for i, cmd := range cmds {
		if err := cmd.Err(); err != nil {
			if !foreign(err) {
				failed = redisx.Unavailable("read a user's announcements", err)
			}
			continue
		}
		have[i] = map[string]announced{}
		for _, z := range cmd.Val() {
			member, _ := z.Member.(string)
			id, number, _ := strings.Cut(member, ".")
			rev, _ := strconv.ParseInt(cmp.Or(number, "1"), 10, 64)
			if rev > have[i][id].rev {
				have[i][id] = announced{copyID(z.Score), rev}
			}
		}
	}
	return have, failed
}

// announce gives users their copies, which end with the announcement.
func (b *Broadcasts) announce(ctx context.Context, r *record, users []string) error {
	d := r.draft
	if d.TTL = time.Duration(r.begun+r.lasts-b.now()) * time.Millisecond; d.TTL <= 0 {
		return nil
	}
	drafts, copies := make([]notify.Draft, len(users)), make([]broker.Copy, len(users))
	for i, user := range users {
		drafts[i], copies[i] = d, broker.Copy{Key: b.announcedKey(user), Name: r.id}
		drafts[i].UserID = user
	}
	receipts, err := b.copy(ctx, drafts, copies)
	var sum tally
	var fresh []revision
	for i, receipt := range receipts {
		if !receipt.Repeated && receipt.Err == nil {
			sum.add(receipt)
			fresh = append(fresh, revision{users[i], receipt.ID, r})
		}
	}
	if r.rev > 1 {
		err = errors.Join(err, b.noteRevisions(ctx, fresh))
	}
	b.count(ctx, r.id, sum)
	return err
}

// count adds to the status of an announcement. If that fails the status is too low, and no more.
func (b *Broadcasts) count(ctx context.Context, id string, sum tally) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	for field, n := range map[string]int64{"delivered": sum.delivered, "skipped": sum.skipped} {
		if n > 0 {
			b.rdb.HIncrBy(ctx, b.jobKey(id), field, n)
		}
	}
}

func (b *Broadcasts) reviseAnnounced(ctx context.Context, list []revision) error {
	if err := b.revise(ctx, list); err != nil {
		return err
	}
	return b.noteRevisions(ctx, list)
}

// noteRevisions records that copies have the revision of their announcement.
func (b *Broadcasts) noteRevisions(ctx context.Context, list []revision) error {
	list = slices.DeleteFunc(slices.Clone(list), func(c revision) bool { return c.id == 0 })
	ctx, cancel := b.budget(ctx)
	defer cancel()
	keys, cmds := make([]string, len(list)), make([]redis.Cmder, 2*len(list))
	for i, c := range list {
		keys[i] = b.announcedKey(c.userID)
	}
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redis.Pipeliner, i int) {
		c := list[i]
		cmds[2*i] = p.ZAdd(ctx, keys[i], redis.Z{Score: float64(c.id), Member: c.of.id + "." + strconv.FormatInt(c.of.rev, 10)})
		cmds[2*i+1] = p.PExpire(ctx, keys[i], b.o.Retention+time.Hour)
	})
	if err := redisx.Insist(ctx, b.rdb, cmds...); err != nil {
		return redisx.Unavailable("note an announcement's revision", err)
	}
	return nil
}
