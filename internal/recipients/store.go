package recipients

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/recent"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/recipients/addresses"
	"herald/internal/redis/redisx"
)

// Store keeps users' preferences in Redis, where the publish script obeys them. It is safe for concurrent
// use. Its methods fail with redisx.ErrUnavailable, unless they say otherwise.
type Store struct {
	// Static after construction.
	Keys   Keys
	rdb    redisx.Commands
	budget time.Duration

	addresses *addresses.Index

	// History remembers what preferences have kept from users. It may be set before the first publish.
	History *history.Log
	// Complaints has the Unix ms of a user's last spam complaint, or 0. Release 0.7.0 records one nowhere else.
	// It may be nil, or set before the first call of Unsubscribes.
	Complaints interface {
		LastComplaint(ctx context.Context, userID string) (int64, error)
	}
	// Fetch returns a user's preferences from the app's backend, for their time zone. It may be nil, or set before the
	// first read.
	Fetch Lookup
	// KeepsUnusedZones makes keepZones save every zone. An import sets it, because it cannot fetch the quiet hours.
	KeepsUnusedZones bool

	watchers             *quietWatchers
	catalogue            atomic.Pointer[Catalogue]
	muted, quiet, wanted atomic.Uint64
}

// NewStore returns a Store without a catalogue. budget limits each round trip. rdb must not retry.
func NewStore(rdb redisx.Commands, keys redisx.Keyspace, budget time.Duration) *Store {
	index := addresses.New(rdb, keys, ContactFamily, budget)

	return &Store{watchers: new(quietWatchers), Keys: Keys{keys}, rdb: rdb, budget: budget, addresses: index}
}

// Catalogue returns the operator's kinds; nil if there are none.
func (s *Store) Catalogue() *Catalogue { return s.catalogue.Load() }

// SetCatalogue replaces the catalogue for all later publishes of this node.
func (s *Store) SetCatalogue(c *Catalogue) { s.catalogue.Store(c) }

func (s *Store) read(ctx context.Context, userID string) (record string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	return recordIn(s.rdb.Get(ctx, s.Keys.Record(userID)))
}

// recordIn counts a key of another type as no record, as MGET does.
func recordIn(reply *redis.StringCmd) (string, error) {
	if err := reply.Err(); err != nil && !errors.Is(err, redis.Nil) && !redis.HasErrorPrefix(err, "WRONGTYPE") {
		return "", redisx.Unavailable("read preferences", err)
	}
	return reply.Val(), nil
}

// Get returns a user's document. It renews the record if that is old, or if its time zone or the rules of
// that zone have changed.
func (s *Store) Get(ctx context.Context, userID string) (Document, error) {
	record, err := s.read(ctx, userID)
	if err != nil {
		return Document{}, err
	}
	d, err := documentOf(record)
	if err != nil {
		return d, err
	}

	d.dropEndedPause(time.Now())
	stored := d.QuietHours

	err = s.applyUserZone(ctx, userID, &d, stored)
	if err != nil {
		return Document{}, err
	}

	if renewed := d.record(time.Now()); renewed != record && d.QuietHours.usable() {
		_, done, _ := s.swap(ctx, write{userID: userID, old: record, record: renewed}) // a later read tries again, and a newer one must stay
		if done && stored != nil && *stored != *d.QuietHours {
			s.TellQuietChange(ctx, userID)
		}
	}

	return d, nil
}

// Renew gives an index to those large records of some users that release 0.3.0 has written. It also stores each record
// with a pause again, because the user's state may lack the note on that pause (see write.lua). And it calls
// FollowZones.
func (s *Store) Renew(ctx context.Context, userIDs []string) error {
	heads, p := make([]*redis.StringCmd, len(userIDs)), redisx.NewPipeline(s.rdb)
	for i, userID := range userIDs {
		heads[i] = p.GetRange(ctx, s.Keys.Record(userID), 0, headBytes-1)
	}
	round, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	_, _ = p.Exec(round) // each command has its own error

	var withQuietHours []string
	for i, userID := range userIDs {
		head, err := recordIn(heads[i])
		if len(head) > periodCountAt && head[periodCountAt] > 0 {
			withQuietHours = append(withQuietHours, userID)
		}
		if len(head) == headBytes && head[0] == plainRecord {
			_, err = s.Get(ctx, userID)
		}
		if head != "" && head[0] > indexedRecord {
			err = s.renewPause(ctx, userID)
		}
		if errors.Is(err, redisx.ErrUnavailable) {
			return err
		}
	}

	return s.FollowZones(ctx, withQuietHours...)
}

func (s *Store) renewPause(ctx context.Context, userID string) error {
	record, err := s.read(ctx, userID)
	if err != nil {
		return err
	}

	_, _, err = s.swap(ctx, write{userID: userID, old: record, record: record, evenIfFull: true})

	return err
}

// ReadEach returns what many users want now, in one round trip for each server. Each user has an own error.
func (s *Store) ReadEach(ctx context.Context, userIDs []string) ([]Choice, []error) {
	return s.readEach(ctx, userIDs, nil, documentOf, nil)
}

// readEach also reads what each user has chosen for the notifications with labels[i], unless labels is nil. It lets
// more, which may be nil, add commands to each pipeline.
func (s *Store) readEach(ctx context.Context, userIDs []string, labels [][]notify.Labels, decode func(record string) (Document, error), more func(redisx.Pipeline)) ([]Choice, []error) {
	choices := make([]Choice, len(userIDs))
	errs := make([]error, len(userIDs))
	keys := make([]string, len(userIDs))
	for i, userID := range userIDs {
		keys[i] = s.Keys.Record(userID)
	}

	catalogue := s.Catalogue()
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	redisx.EachShard(ctx, s.rdb, keys, func(indexes []int) {
		p := redisx.NewPipeline(s.rdb)
		reply := s.getEach(ctx, p, keys, indexes)
		clock := s.queueTime(ctx, p, keys[indexes[0]])
		narrower := make([]func(*Choice) error, len(indexes))
		for n, i := range indexes {
			if labels != nil {
				narrower[n] = s.queueNarrower(ctx, p, userIDs[i], labels[i])
			}
		}
		if more != nil {
			more(p)
		}
		_, _ = p.Exec(ctx) // each command has its own error

		now := time.Now()
		if parts, err := clock.Int64Slice(); err == nil {
			now = time.Unix(parts[0], 0)
		}
		for n, i := range indexes {
			record, err := reply(n)
			d, damaged := decode(record)
			choices[i], errs[i] = Choice{Document: d, catalogue: catalogue, now: now}, cmp.Or(err, damaged)
			if narrower[n] != nil {
				errs[i] = cmp.Or(narrower[n](&choices[i]), errs[i])
			}
		}
	})
	return choices, errs
}

// queueTime queues TIME for the server that has a key.
func (s *Store) queueTime(ctx context.Context, p redisx.Pipeline, key string) *redis.Cmd {
	if redisx.Clustered(s.rdb) {
		return timeScript.Eval(ctx, p, []string{key})
	}

	return p.Do(ctx, "time")
}

// queueNarrower queues the reads of what a user has chosen for some notifications, beyond the general document. Once
// p has run, add puts that into a choice. It is nil if there is nothing to read.
func (s *Store) queueNarrower(ctx context.Context, p redisx.Pipeline, userID string, labels []notify.Labels) (add func(*Choice) error) {
	var things []notify.Thing
	var workspaces []string
	for _, l := range labels {
		if l.About != "" {
			things = append(things, l.Thing())
		}
		if l.Workspace != "" && !slices.Contains(workspaces, l.Workspace) {
			workspaces = append(workspaces, l.Workspace)
		}
	}
	if len(things) == 0 && len(workspaces) == 0 {
		return nil
	}

	mutes := s.queueMutes(ctx, p, userID, things)
	documents := s.queueWorkspaces(ctx, p, userID, workspaces)

	return func(c *Choice) (err error) {
		if c.muted, err = mutes(); err != nil {
			return err
		}
		c.workspaces, err = documents()

		return err
	}
}

// getEach queues the reads of some keys. Once p has run, reply returns the record of the nth of indexes.
func (s *Store) getEach(ctx context.Context, p redisx.Pipeline, keys []string, indexes []int) (reply func(n int) (string, error)) {
	if redisx.Clustered(s.rdb) { // where MGET takes only keys of one slot
		replies := make([]*redis.StringCmd, len(indexes))
		for n, i := range indexes {
			replies[n] = p.Get(ctx, keys[i])
		}
		return func(n int) (string, error) { return recordIn(replies[n]) }
	}
	all := p.MGet(ctx, keys...)
	return func(n int) (string, error) {
		if err := all.Err(); err != nil {
			return "", redisx.Unavailable("read preferences", err)
		}
		record, _ := all.Val()[indexes[n]].(string)
		return record, nil
	}
}

// decoded caches documents by their JSON. Ephemeral broadcasts go to the same connected users again and
// again, and decoding a document costs more than sending a frame.
var decoded = recent.Map[string, Document]{Life: time.Minute, Most: 20_000}

// maxDecoded is the size of the largest JSON in decoded, which bounds its memory.
const maxDecoded = 512

// sharedDocumentOf is documentOf for callers that do not change the result.
func sharedDocumentOf(record string) (Document, error) {
	text := record[strings.LastIndexByte(record, '\n')+1:]
	if text == "" || len(text) > maxDecoded {
		return documentOf(record)
	}
	if d, ok := decoded.Get(text); ok {
		return d, nil
	}
	d, err := documentOf(record)
	if err == nil {
		decoded.Set(strings.Clone(text), d)
	}
	return d, err
}

// Mark sets Skip and Quiet of drafts that do not pass through the publish script, as that would, and counts
// them. It takes one round trip for each server. A draft with an error is unchanged.
func (s *Store) Mark(ctx context.Context, drafts []notify.Draft) []error {
	userIDs := make([]string, len(drafts))
	labels := make([][]notify.Labels, len(drafts))
	for i := range drafts {
		userIDs[i] = drafts[i].UserID
		labels[i] = []notify.Labels{drafts[i].Labels()}
	}
	choices, errs := s.readEach(ctx, userIDs, labels, sharedDocumentOf, nil)
	for i, before := range drafts {
		if d := &drafts[i]; errs[i] == nil {
			choices[i].Mark(d)
			s.Decided(&before, 0, d.Skip, d.Quiet)
		}
	}
	return errs
}

// Erase removes a user's preferences.
func (s *Store) Erase(ctx context.Context, userID string) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	err := s.rdb.Unlink(ctx, s.Keys.Record(userID), s.unsubscribesKey(userID)).Err()

	return redisx.Wrap("erase preferences", err)
}

// Decided counts and remembers what stored preferences have made of a draft, whose id is 0 unless it was
// stored. It leaves out what the draft's own Skip and Quiet say: whoever set those has reported them.
func (s *Store) Decided(d *notify.Draft, id notify.ID, skip notify.Skip, quiet bool) {
	switch {
	case skip != d.Skip:
		s.muted.Add(1)
		s.History.Add(history.Event{What: history.Skipped, UserID: d.UserID, Why: s.WhySkipped(d, skip), Ref: d.Broadcast}.Labelled(d.Labels()))
	case skip != 0 || d.Quiet:
	case quiet && !d.Ephemeral:
		s.quiet.Add(1)
		s.History.Add(history.Event{What: history.Quiet, UserID: d.UserID, ID: id})
	default:
		s.wanted.Add(1)
	}
}

// Stats returns the counters of Decided.
func (s *Store) Stats() Stats {
	return Stats{Muted: s.muted.Load(), Quiet: s.quiet.Load(), Wanted: s.wanted.Load()}
}
