package schedule

import (
	"context"
	"errors"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// fetch reads due entries, up to batchBytes; the others stay due. It returns those to deliver, and
// the ids to remove because their entries are gone. An entry that can't be read is postponed, so
// that a repaired one is delivered later.
func (s *Scheduler) fetch(ctx context.Context, b *batch, entries []Entry) (due []Due, done []string, _ error) {
	texts, err := s.read(ctx, entries)
	if err != nil {
		return nil, nil, err
	}
	b.truncated = b.truncated || len(texts) < len(entries)
	for i, cmd := range texts {
		e := entries[i]
		text, err := cmd.Result()
		if strings.HasPrefix(text, pendingMark) {
			text, err = s.resolve(ctx, b, e, text)
		}
		if err == nil && e.At.UnixMilli() > b.now { // a repeated request has moved a confirmed entry
			err = s.lookLater(ctx, b, e.ID, e.At.UnixMilli())
		}
		switch {
		case errors.Is(err, redis.Nil):
			if !s.isYoung(b, e.ID) || !s.moveTo(ctx, b, e.ID, acceptedAt(e.ID)+pendingFor.Milliseconds()) {
				done = append(done, e.ID)
			}
			continue
		case errors.Is(err, errLater):
			continue
		case err == nil:
			var whole Entry
			if whole, err = unpack(e.ID, text); err == nil {
				due = append(due, Due{Entry: whole, Key: s.userKey(e.Draft.UserID), Field: e.ID})
				continue
			}
		}
		if err != nil && (!refused(err) && !errors.Is(err, errEntry) || !s.postpone(ctx, b, e.ID, err)) {
			return nil, nil, err
		}
	}
	return due, done, nil
}

// isYoung reports whether an entry that does not exist may still be stored. On a Redis Cluster the
// clock that refuses a late store.lua is not the one that says what is due.
func (s *Scheduler) isYoung(b *batch, id string) bool {
	return s.clustered && b.now < acceptedAt(id)+pendingFor.Milliseconds()
}

// read reads the texts of the first entries: at least one, at most batchBytes or one that is longer.
// Each has its own error if Redis refuses it.
func (s *Scheduler) read(ctx context.Context, entries []Entry) ([]*redis.StringCmd, error) {
	ctx, cancel := s.budget(ctx)
	defer cancel()
	lengths, texts := make([]*redis.Cmd, len(entries)), make([]*redis.StringCmd, len(entries))
	_, err := redisx.Pipelined(ctx, s.rdb, func(p redisx.Pipeline) error {
		for i, e := range entries {
			lengths[i] = p.Do(ctx, "HSTRLEN", s.userKey(e.Draft.UserID), e.ID)
		}
		texts[0] = p.HGet(ctx, s.userKey(entries[0].Draft.UserID), entries[0].ID) // whatever its length
		return nil
	})
	if err != nil && !refused(err) {
		return nil, redisx.Unavailable("read due", err)
	}
	sum, n := int64(0), 0
	for ; n < len(entries) && sum < batchBytes; n++ {
		length, _ := lengths[n].Int64()
		sum += length
	}
	_, err = redisx.Pipelined(ctx, s.rdb, func(p redisx.Pipeline) error { // an empty pipeline sends nothing
		for i, e := range entries[1:n] {
			texts[1+i] = p.HGet(ctx, s.userKey(e.Draft.UserID), e.ID)
		}
		return nil
	})
	if err != nil && !refused(err) { // redis.Nil counts as refused
		return nil, redisx.Unavailable("read due", err)
	}
	return texts[:n], nil
}

// errLater is resolve's answer for an entry that stays, and is not due yet.
var errLater = errors.New("a pending entry is not due yet")

// resolve decides about a pending entry, whose time for a commit is over. It returns the entry's
// text without the head if it is due, redis.Nil if it is removed, or errLater.
//
// The commit key and the record are in other slots of a Redis Cluster, so they are read before the
// entry is changed. That is safe because neither can change in between in a way that matters. An
// entry is recorded, and its request published, only by an attempt that runs. unrecord.lua does
// nothing while one runs, or if one has begun since the record was read.
func (s *Scheduler) resolve(ctx context.Context, b *batch, e Entry, text string) (string, error) {
	p, ok := parsePending(text)
	if !ok {
		return "", errEntry
	}
	fate, err := s.fate(ctx, e.ID, p, b.now)
	if err != nil {
		return "", err
	}
	if fate == undecided {
		return "", s.lookLater(ctx, b, e.ID, b.now+retryPause.Milliseconds())
	}
	ctx, cancel := s.budget(ctx)
	defer cancel()
	draft, _ := notify.Unpack([]byte(p.text)) // fetch reports a damaged entry
	placed := Placed{ID: e.ID, At: e.At, lane: b.lanes[e.ID], score: scoreOf(draft.Workspace, draft.ScheduleKey)}
	removed, err := s.settle(ctx, []Placed{placed}, fate == committed)
	s.takenBack(removed)
	switch {
	case err != nil:
		return "", err
	case fate == dropped:
		return "", redis.Nil
	case e.At.UnixMilli() > b.now:
		return "", s.lookLater(ctx, b, e.ID, e.At.UnixMilli())
	}
	return p.text, nil
}

// lookLater returns errLater after it has changed when the id is due, Unix ms.
func (s *Scheduler) lookLater(ctx context.Context, b *batch, id string, at int64) error {
	if !s.moveTo(ctx, b, id, at) {
		return redisx.Unavailable("reschedule", errors.New("the id keeps its time"))
	}
	return errLater
}

// fate is what becomes of a pending entry.
type fate uint8

const (
	undecided fate = iota // an attempt at its request is running
	committed
	dropped
)

func (s *Scheduler) fate(ctx context.Context, id string, p pending, now int64) (fate, error) {
	// After such a long outage the keys that would tell have expired. Delivering is the lesser harm.
	if now-acceptedAt(id) >= s.o.RecordLife.Milliseconds() {
		return committed, nil
	}

	ctx, cancel := s.budget(ctx)
	defer cancel()
	var token string
	if p.record != "" {
		v, err := s.rdb.HMGet(ctx, p.record, "token", "scheduled").Result()
		if err != nil {
			return undecided, redisx.Unavailable("resolve", err)
		}
		ids, _ := v[1].(string)
		if !strings.Contains(" "+ids+" ", " "+id+" ") {
			return dropped, nil // left over from an attempt that does not count
		}
		if p.commit == p.record {
			return committed, nil
		}
		token, _ = v[0].(string)
	}
	there, err := s.rdb.Exists(ctx, p.commit).Result()
	switch {
	case err != nil:
		return undecided, redisx.Unavailable("resolve", err)
	case there == 1:
		return committed, nil
	case p.record == "":
		return dropped, nil
	}
	free, err := unrecordScript.Run(ctx, s.rdb, []string{p.record}, token).Bool()
	if err != nil {
		return undecided, redisx.Unavailable("resolve", err)
	}
	if free {
		return dropped, nil
	}
	return undecided, nil
}
