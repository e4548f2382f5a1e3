package backup

import (
	"context"
	"io"
	"slices"
	"time"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Plan says what an import of a file would do.
type Plan struct {
	Records Summary  // the records that the import would store
	LeftOut []string // why rows would not be stored, worded like Backup.LeftOut
	Preview []string // lines that show a few notifications

	Growth     []Growth // one for each Redis primary that would get notifications
	OtherBytes int64    // the approximate memory for records other than notifications, if all are new
	Now        time.Time

	size int64 // the file's size
}

// Growth is how much the notifications of an import add to one Redis primary.
type Growth struct {
	Primary redisx.Commands
	Bytes   int64     // an estimate
	Oldest  time.Time // no added notification is older
}

// DryRun checks a file as Import does, and writes nothing.
func (b *Backup) DryRun(ctx context.Context, r io.Reader) (*Plan, error) {
	h, err := b.begin(ctx)
	if err != nil {
		return nil, err
	}

	return b.check(ctx, r, 0, h)
}

// check makes the first pass over the file. size is the file's size, or 0 if it is unknown.
func (b *Backup) check(ctx context.Context, r io.Reader, size int64, h *history) (*Plan, error) {
	h.checking = true
	defer func() { h.checking = false }()

	plan := &Plan{Records: Summary{}}
	rows := &planner{h: h, rdb: b.rdb, users: map[userHash]*userPlan{}}
	progress := Progress{Phase: "checking", Total: size}
	limited := map[string][]any{} // by kind

	err := b.pass(r, b.kindsWith(h), &progress, func(k *kind, record any) error {
		b.doubts.add(k.warnings(record))

		if row, ok := record.(*inbox.ImportRow); ok {
			return rows.add(ctx, row)
		}
		if k.store != nil {
			plan.Records[k.name]++
		}
		if k.checkLimits != nil {
			limited[k.name] = append(limited[k.name], record)
		}

		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}
	if err := rows.flush(ctx); err != nil {
		return nil, err
	}

	for _, k := range b.kinds {
		if records := limited[k.name]; records != nil {
			if err := k.checkLimits(ctx, records); err != nil {
				return nil, err
			}
		}
	}

	plan.size = progress.Done
	for _, n := range plan.Records {
		plan.OtherBytes += n * (recordBytes + plan.size/progress.Records)
	}
	h.chooseSpared()
	rows.summarize(plan)
	b.doubts.ofFile = slices.Concat(rows.preview.warnings(), h.escapes.warnings())

	return plan, nil
}

// planner works out which notifications an import would store.
type planner struct {
	h         *history
	rdb       redisx.Commands
	users     map[userHash]*userPlan
	pending   []*inbox.ImportRow
	preview   preview
	resources resourceSizes
}

// userPlan divides a user's rows into three consecutive parts, oldest first, and counts each part. The field tooOld
// counts the rows that are older than the retention. The field passed counts the rows that cannot be stored, because
// the user's log accepts only higher IDs than theirs. The field fresh counts the remaining rows, which are new.
type userPlan struct {
	primary   redisx.Commands
	taken     notify.ID // the user's log accepts only IDs above this one
	id        notify.ID // the ID of the previous row
	scattered bool      // the user's rows are spread over several batches

	tooOld, passed, fresh int64
	oldest, bytes         int64 // the oldest time and the total size of the new rows
}

func (p *planner) add(ctx context.Context, row *inbox.ImportRow) error {
	p.pending = append(p.pending, row)
	if len(p.pending) < batch {
		return nil
	}

	return p.flush(ctx)
}

func (p *planner) flush(ctx context.Context) error {
	if err := p.readUsers(ctx); err != nil {
		return err
	}

	horizon := p.h.horizon()
	for _, row := range p.pending {
		user := p.users[p.h.hash(row.Draft.UserID)]
		user.id = nextID(user.id, row)

		switch {
		case row.SentAt <= horizon:
			user.tooOld++
		case user.id <= user.taken:
			user.passed++
		default:
			if user.fresh == 0 {
				user.oldest = row.SentAt
			}
			user.fresh++
			user.bytes += rowBytes(row) + p.resources.add(p.h, row)
		}

		p.preview.add(row, user.fresh > 0)
	}
	p.pending = p.pending[:0]

	return nil
}

// readUsers looks up each user in the pending rows who has not been seen yet.
func (p *planner) readUsers(ctx context.Context) error {
	keys := inbox.Keys{Keyspace: p.h.o.Keys}

	var userIDs []string
	for _, row := range p.pending {
		userID := row.Draft.UserID
		key := p.h.hash(userID)

		user := p.users[key]
		if user == nil {
			p.users[key] = &userPlan{primary: redisx.Primary(ctx, p.rdb, keys.Log(userID))}
			userIDs = append(userIDs, userID)
		} else if user.fresh > 0 {
			user.scattered = true
		}
	}

	ends, err := p.h.importer.LogEnds(ctx, userIDs)
	for i, end := range ends {
		p.users[p.h.hash(userIDs[i])].taken = end.Taken
	}

	return err
}

// summarize adds the figures for the notifications to a plan.
func (p *planner) summarize(plan *Plan) {
	now, _ := p.h.clock.At(time.Now())
	plan.Now = time.UnixMilli(now)
	plan.Preview = p.preview.lines()

	var tooOld, tooMany, passed int64

	for key, user := range p.users {
		sent := p.h.keeps(key, user.passed+user.fresh)
		stored := p.h.keeps(key, user.fresh)

		tooOld += user.tooOld
		tooMany += user.passed + user.fresh - sent
		passed += sent - stored
		plan.Records[typeNotification] += stored

		if stored > 0 {
			plan.grow(user.primary, user.memory(stored), time.UnixMilli(user.oldest))
		}
	}

	plan.LeftOut = omissions("Would leave out",
		p.h.beyondRetention(tooOld),
		p.h.beyondLength(tooMany),
		omission{passed, "that an earlier import has stored, or of users who already have newer notifications" + onlyAtTheEnd})
}

// memory estimates how many bytes of Redis memory it takes to store the given number of the user's new rows.
func (u *userPlan) memory(rows int64) int64 {
	bytes := u.bytes * rows / u.fresh

	// A user's log is a Redis stream, and Redis allocates the memory of a stream in nodes of a fixed size. The import
	// frees the unused part of a node only after the first batch of rows of a new log. So if the user's rows are spread
	// over several batches, round the size up to whole nodes.
	if u.scattered && bytes > nodeBytes {
		bytes = roundUp(bytes, nodeBytes+nodeOverhead)
	}
	if u.taken == 0 {
		bytes += inboxBytes
	}

	return bytes
}

func (p *Plan) grow(primary redisx.Commands, bytes int64, oldest time.Time) {
	i := slices.IndexFunc(p.Growth, func(g Growth) bool { return g.Primary == primary })
	if i < 0 {
		p.Growth = append(p.Growth, Growth{Primary: primary, Bytes: bytes, Oldest: oldest})
		return
	}

	g := &p.Growth[i]
	g.Bytes += bytes
	if oldest.Before(g.Oldest) {
		g.Oldest = oldest
	}
}
