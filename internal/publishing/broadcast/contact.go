package broadcast

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
)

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
		lacking, err := b.withoutNewer(ctx, r, lacking)
		failed = cmp.Or(err, failed)
		size, left := len(r.draft.Message), int64(len(lacking)+len(outdated))
		run := func(n int, step func() error) error {
			if !paced {
				return step()
			}
			err := b.paced(ctx, n, left, size, step)
			if err == nil {
				left -= int64(n)
			}
			return err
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

// withoutNewer leaves out the users who have got another notification with an announcement's collapse key since
// it began, because its copy would replace that.
func (b *Broadcasts) withoutNewer(ctx context.Context, r *record, users []string) (left []string, failed error) {
	if r.draft.CollapseKey == "" {
		return users, nil
	}
	ctx, cancel := b.budget(ctx)
	defer cancel()
	keys, newest, copies := make([]string, len(users)), make([]*redis.FloatCmd, len(users)), make([]*redis.ZSliceCmd, len(users))
	for i, user := range users {
		keys[i] = inbox.Keys{Keyspace: b.o.Keys}.Changes(user)
	}
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) {
		newest[i] = p.ZScore(ctx, keys[i], inbox.CollapseMember(r.draft.CollapseKey))
		copies[i] = p.ZRangeWithScores(ctx, b.announcedKey(users[i]), 0, -1)
	})
	for i, user := range users {
		if err := cmp.Or(copies[i].Err(), newest[i].Err()); err != nil && !errors.Is(err, redis.Nil) && !foreign(err) {
			failed = redisx.Unavailable("read a collapse key", err)
			continue
		}
		id := inbox.CollapsedID(newest[i].Val())
		if int64(id) <= r.begun || slices.ContainsFunc(copies[i].Val(), func(z redis.Z) bool { return copyID(z.Score) == id }) {
			left = append(left, user) // the copy of an older announcement may be made later
		}
	}
	return left, failed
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
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { cmds[i] = p.ZRangeWithScores(ctx, keys[i], 0, -1) })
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
	if lost := cmp.Or(b.count(ctx, r.id, sum), err); lost != nil { // a copy whose reply was lost is never counted
		b.warn(ctx, "the counts of announcement "+r.id+" may be too low", lost)
	}
	return err
}

// count adds to the status of an announcement.
func (b *Broadcasts) count(ctx context.Context, id string, sum tally) (err error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	for field, n := range map[string]int64{"delivered": sum.delivered, "skipped": sum.skipped} {
		if n > 0 {
			add := b.rdb.HIncrBy(ctx, b.jobKey(id), field, n)
			err = cmp.Or(err, redisx.Insist(ctx, b.rdb, add)) // a rejected command has added nothing
		}
	}
	return err
}

// reviseAnnounced edits or recalls copies of one announcement. It repeats that while the announcement changes:
// another node may have applied the newer revision first, and noted it.
func (b *Broadcasts) reviseAnnounced(ctx context.Context, list []revision) error {
	for {
		if err := b.revise(ctx, list); err != nil {
			return err
		}
		now, err := b.read(ctx, allFields, list[0].of.id)
		if err != nil {
			return err
		}
		if len(now) == 0 || now[0].rev <= list[0].of.rev {
			return b.noteRevisions(ctx, list)
		}
		for i := range list {
			list[i].of = now[0]
		}
	}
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
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) {
		c := list[i]
		cmds[2*i] = p.ZAdd(ctx, keys[i], redis.Z{Score: float64(c.id), Member: c.of.id + "." + strconv.FormatInt(c.of.rev, 10)})
		cmds[2*i+1] = redisx.Renew(ctx, p, keys[i], b.retention()+time.Hour)
	})
	err := redisx.Insist(ctx, b.rdb, cmds...)

	return redisx.Wrap("note an announcement's revision", err)
}
