package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"time"

	"herald/internal/base/duration"
	"herald/internal/base/plural"
	"herald/internal/inbox"
	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// history imports the notifications of one file, in two passes. The first pass checks their order, and counts each
// user's rows. The second assigns IDs, which are the same in every run, and stores the rows. It leaves out rows that
// are older than the retention, or that exceed the maximum length of the user's log.
type history struct {
	clock     *redisx.Clock
	importer  *inbox.Importer
	resources *resources.Store
	o         inbox.Options
	seeds     [2]maphash.Seed
	users     map[userHash]userRows
	// sources is filled during the first pass. It holds a hash of the workspace and kind of each row that is recent
	// enough for a full log to keep it beyond its maximum length (see inbox.Spared).
	sources map[userHash][]uint32
	// spared is set after the first pass. It holds the rows that each user's log keeps beyond its maximum length. A row
	// is identified by how many of the user's rows follow it.
	spared map[userHash]map[int]bool

	checking bool // true during the first pass
	escapes  escapeCheck

	tooOld, tooMany int64
}

// userHash is used as a map key instead of a user ID, so that long IDs take no extra memory.
type userHash [2]uint64

type userRows struct {
	previous int64 // the previous row's sentAt in the first pass, and its ID in the second
	total    int32 // the user's rows in the file
	passed   int32 // the rows that the second pass has handled
}

func newHistory(clock *redisx.Clock, rdb redisx.Commands, o inbox.Options) *history {
	return &history{
		clock:     clock,
		importer:  inbox.NewImporter(rdb, o),
		resources: resources.NewFixed(rdb, o),
		o:         o,
		seeds:     [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()},
		users:     map[userHash]userRows{},
		sources:   map[userHash][]uint32{},
		spared:    map[userHash]map[int]bool{},
	}
}

func (h *history) kind() kind {
	return kind{name: typeNotification, parse: h.parse, warnings: notificationWarnings, store: h.store}
}

func (h *history) hash(userID string) userHash {
	return userHash{maphash.String(h.seeds[0], userID), maphash.String(h.seeds[1], userID)}
}

func (h *history) parse(l *line) any {
	row := parseNotification(l)
	if l.err == nil && h.checking {
		l.err = h.check(row)
		h.escapes.add(l.raw)
	}

	return row
}

// check validates and counts a row in the first pass.
func (h *history) check(row *inbox.ImportRow) error {
	now, _ := h.clock.At(time.Now())
	if row.SentAt > now {
		return fmt.Errorf("sentAt is in the future: it is %s, and Redis's clock says %s", timeText(row.SentAt), timeText(now))
	}

	key := h.hash(row.Draft.UserID)
	user := h.users[key]
	if user.total > 0 && row.SentAt < user.previous {
		return fmt.Errorf("sentAt is out of order: the previous row of user %q has %s; sort each user's rows oldest first",
			row.Draft.UserID, timeText(user.previous))
	}

	h.users[key] = userRows{previous: row.SentAt, total: user.total + 1}

	if row.SentAt > max(h.horizon(), now-inbox.SparedFor.Milliseconds()) || h.sources[key] != nil {
		source := maphash.Comparable(h.seeds[0], [2]string{row.Draft.Workspace, row.Draft.Kind})
		h.sources[key] = append(h.sources[key], uint32(source)|1)
	}

	return nil
}

// chooseSpared decides which rows each user's log keeps beyond its maximum length, so that a flood of one kind does not
// push out all others. Call it at the end of the first pass.
func (h *history) chooseSpared() {
	for key, sources := range h.sources {
		if len(sources) <= h.o.LogLength {
			continue
		}

		h.spared[key] = map[int]bool{}
		for i := range inbox.Spared(sources, h.o.LogLength) {
			h.spared[key][len(sources)-1-i] = true
		}
	}

	clear(h.sources)
}

// keeps returns how many of a user's newest rows the user's log has room for. The argument rows says how many of the
// newest rows to consider.
func (h *history) keeps(key userHash, rows int64) int64 {
	kept := min(rows, int64(h.o.LogLength))
	for newer := range h.spared[key] {
		if int64(newer) < rows {
			kept++
		}
	}

	return kept
}

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339Nano) }

// horizon returns the latest sentAt that is too old for the retention.
func (h *history) horizon() int64 {
	now, _ := h.clock.At(time.Now())

	return max(0, now-h.o.LogRetention.Milliseconds())
}

var errUnchecked = errors.New("notifications must be read twice: name a file that does not change meanwhile, " +
	"or for a pipe set TMPDIR to a writable directory")

func (h *history) store(ctx context.Context, records []any) error {
	horizon := h.horizon()

	var rows []*inbox.ImportRow
	for _, record := range records {
		row := record.(*inbox.ImportRow)

		newer := h.assignID(row)
		switch {
		case newer < 0:
			return errUnchecked
		case row.SentAt <= horizon:
			h.tooOld++
		case newer >= h.o.LogLength && !h.spared[h.hash(row.Draft.UserID)][newer]:
			h.tooMany++
		default:
			rows = append(rows, row)
		}
	}
	if len(rows) == 0 {
		return nil
	}

	entries := make([]resources.Entry, len(rows))
	for i, row := range rows {
		entries[i] = resources.Entry{Resource: row.Draft.Labels().Thing(), UserID: row.Draft.UserID, At: time.UnixMilli(int64(row.ID))}
	}
	if err := cmp.Or(h.resources.Add(ctx, entries)...); err != nil {
		return err
	}

	return h.importer.Store(ctx, rows)
}

// assignID sets a row's ID, and returns how many rows of the same user follow it in the file.
func (h *history) assignID(row *inbox.ImportRow) (newer int) {
	key := h.hash(row.Draft.UserID)
	user := h.users[key]

	if user.passed == 0 {
		user.previous = 0
	}
	row.ID = nextID(notify.ID(user.previous), row)

	user.previous = int64(row.ID)
	user.passed++
	h.users[key] = user

	return int(user.total - user.passed)
}

// nextID returns the ID for a row, given the ID of the same user's previous row.
func nextID(previous notify.ID, row *inbox.ImportRow) notify.ID {
	return max(notify.ID(row.SentAt), previous+1)
}

const onlyAtTheEnd = ": an import can only add to the end of an inbox"

// leftOut returns a sentence for each reason why rows were not stored.
func (h *history) leftOut() []string {
	counts := h.importer.Counts

	return omissions("Left out",
		omission{counts.Present, "that an earlier import has already stored"},
		h.beyondRetention(h.tooOld),
		h.beyondLength(h.tooMany),
		omission{counts.Overtaken, "of users who already have newer notifications, or removed since an earlier import" + onlyAtTheEnd})
}

// omission counts the rows that are left out for one reason.
type omission struct {
	rows   int64
	reason string
}

func (h *history) beyondRetention(rows int64) omission {
	retention := h.o.LogRetention.String()
	if h.o.LogRetention%duration.Day == 0 {
		retention = plural.Count(int64(h.o.LogRetention/duration.Day), "day")
	}

	return omission{rows, fmt.Sprintf("older than the retention of %s (HERALD_LOG_RETENTION)", retention)}
}

func (h *history) beyondLength(rows int64) omission {
	return omission{rows, fmt.Sprintf("beyond the length of an inbox, which keeps the newest %d (HERALD_LOG_LENGTH)", h.o.LogLength)}
}

func omissions(verb string, list ...omission) (sentences []string) {
	for _, o := range list {
		if o.rows > 0 {
			sentences = append(sentences, fmt.Sprintf("%s %s %s.", verb, plural.Count(o.rows, typeNotification), o.reason))
		}
	}

	return sentences
}
