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

	var lacking []revision
	for n, r := range list {
		var outdated []revision
		for i, user := range users {
			switch c, has := have[i][r.id]; {
			case have[i] == nil:
			case has && c.id != 0 && c.rev < r.rev:
				outdated = append(outdated, revision{user, c.id, r})
			case !has && !r.recalled && !r.audience.Excludes(user) && !r.replacedFor(user, list[n+1:]):
				lacking = append(lacking, revision{user, 0, r})
			}
		}
		failed = cmp.Or(b.inSteps(ctx, outdated, paced, b.reviseAnnounced), failed)

		// The announcements share their steps, unless each must be checked for room in Redis.
		if !paced && n < len(list)-1 {
			continue
		}

		wanted, err := b.withoutNewer(ctx, lacking)
		failed = cmp.Or(b.inSteps(ctx, wanted, paced, b.announce), err, failed)
		lacking = nil
	}
	return failed
}

// inSteps calls step for each part of a list, also after an error.
func (b *Broadcasts) inSteps(ctx context.Context, list []revision, paced bool, step func(context.Context, []revision) error) (failed error) {
	if len(list) == 0 {
		return nil
	}

	largest := slices.MaxFunc(list, func(x, y revision) int { return len(x.of.draft.Message) - len(y.of.draft.Message) }).of
	left := int64(len(list))

	for some := range slices.Chunk(list, stepSize(&largest.draft)) {
		var err error
		if paced {
			err = b.paced(ctx, len(some), left, len(largest.draft.Message), func() error { return step(ctx, some) })
		} else {
			err = step(ctx, some)
		}

		if err == nil {
			left -= int64(len(some))
		}
		failed = cmp.Or(err, failed)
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

// withoutNewer leaves out the copies whose user has got another notification with the announcement's collapse key since
// it began, because the copy would replace that.
func (b *Broadcasts) withoutNewer(ctx context.Context, list []revision) (left []revision, failed error) {
	var keys []string
	var collapsing []revision
	for _, c := range list {
		if c.of.draft.CollapseKey != "" {
			keys = append(keys, inbox.Keys{Keyspace: b.o.Keys}.Changes(c.userID))
			collapsing = append(collapsing, c)
		}
	}
	if len(keys) == 0 {
		return list, nil
	}

	ctx, cancel := b.budget(ctx)
	defer cancel()

	newest, copies := make([]*redis.FloatCmd, len(keys)), make([]*redis.ZSliceCmd, len(keys))
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) {
		c := collapsing[i]
		newest[i] = p.ZScore(ctx, keys[i], inbox.CollapseMember(c.of.draft.CollapseKey))
		copies[i] = p.ZRangeWithScores(ctx, b.announcedKey(c.userID), 0, -1)
	})

	unwanted := map[revision]bool{}
	for i, c := range collapsing {
		if err := cmp.Or(copies[i].Err(), newest[i].Err()); err != nil && !errors.Is(err, redis.Nil) && !foreign(err) {
			failed = redisx.Unavailable("read a collapse key", err)
			unwanted[c] = true
			continue
		}

		// The copy of an older announcement may be made later.
		id := inbox.CollapsedID(newest[i].Val())
		isCopy := slices.ContainsFunc(copies[i].Val(), func(z redis.Z) bool { return copyID(z.Score) == id })
		unwanted[c] = int64(id) > c.of.begun && !isCopy
	}

	return slices.DeleteFunc(list, func(c revision) bool { return unwanted[c] }), failed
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

// announce gives users their copies, which end with their announcements.
func (b *Broadcasts) announce(ctx context.Context, list []revision) error {
	now := b.now()
	list = slices.DeleteFunc(slices.Clone(list), func(c revision) bool { return c.of.begun+c.of.lasts <= now })

	drafts, copies := make([]notify.Draft, len(list)), make([]broker.Copy, len(list))
	for i, c := range list {
		drafts[i], copies[i] = c.of.draft, broker.Copy{Key: b.announcedKey(c.userID), Name: c.of.id}
		drafts[i].UserID = c.userID
		drafts[i].TTL = time.Duration(c.of.begun+c.of.lasts-now) * time.Millisecond
	}
	receipts, err := b.copy(ctx, drafts, copies)

	sums := map[string]tally{}
	var edited []revision
	for i, receipt := range receipts {
		if receipt.Repeated || receipt.Err != nil {
			continue
		}

		r := list[i].of
		sum := sums[r.id]
		sum.add(receipt)
		sums[r.id] = sum

		if r.rev > 1 {
			edited = append(edited, revision{list[i].userID, receipt.ID, r})
		}
	}
	if len(edited) > 0 {
		err = errors.Join(err, b.noteRevisions(ctx, edited))
	}

	if lost := cmp.Or(b.count(ctx, sums), err); lost != nil { // a copy whose reply was lost is never counted
		b.warn(ctx, "the counts of announcement "+list[0].of.id+", and of any copied with it, may be too low", lost)
	}
	return err
}

// count adds to the status of announcements. sums is by their ids.
func (b *Broadcasts) count(ctx context.Context, sums map[string]tally) (err error) {
	var keys, fields []string
	var amounts []int64
	for id, sum := range sums {
		for field, n := range map[string]int64{"delivered": sum.delivered, "skipped": sum.skipped} {
			if n > 0 {
				keys, fields, amounts = append(keys, b.jobKey(id)), append(fields, field), append(amounts, n)
			}
		}
	}

	ctx, cancel := b.budget(ctx)
	defer cancel()

	adds := make([]*redis.IntCmd, len(keys))
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { adds[i] = p.HIncrBy(ctx, keys[i], fields[i], amounts[i]) })

	for _, add := range adds {
		err = cmp.Or(err, redisx.Insist(ctx, b.rdb, add)) // one by one, because only a rejected command may run again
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
