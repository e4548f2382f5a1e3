package explain

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Limit: The timeline and the list of failures can lack their newest entries after a crash or in a full Redis,
// because they are written in the background. The receipt is written at once.

// key: list; a user's last journalLength events, oldest first: "1", Unix ms, What, Why, ID, Ref, and Kind or Detail,
// with tabs between them. Each is kept for Journal.life. See idField for a notification's other labels, and
// sentLine for a shorter form.
func (j *Journal) key(userID string) string { return journalFamily.Of(j.keys, userID) }

const (
	journalLength = 4000   // one for each channel of each notification in a log of the default length
	mostUnwritten = 50_000 // events; further ones are dropped while Redis is slow
	usersAtOnce   = 200    // in one round trip
	retryPause    = 250 * time.Millisecond
	gatherTime    = 500 * time.Millisecond // of events with NoHurry, because each flush costs a sync
	erasureMemory = 10 * time.Minute       // longer than an attempt that is under way: each step of an e-mail may take a minute
)

// Journal stores what became of a user's notifications and messages (history.Log.Keep), and lists the failures
// of all users. It writes in the background, so a crash loses the last events, and an outage of Redis delays them. It
// is safe for concurrent use.
type Journal struct {
	// Static after construction.
	rdb    redisx.Commands
	keys   redisx.Keyspace
	budget time.Duration
	log    *slog.Logger
	wake   chan struct{} // capacity 1; never closed

	stored atomic.Int64 // a time.Duration

	writing  sync.Mutex // held during a flush; taken before mu
	failures redisx.Throttle
	dropped  atomic.Uint64 // grows whenever events are given up

	mu        sync.Mutex
	unwritten map[string][]any     // guarded by mu: lines by user, oldest first
	waiting   int                  // guarded by mu: lines in unwritten
	unlisted  unlisted             // guarded by mu
	erased    map[string]time.Time // guarded by mu: by user, for erasureMemory
}

// NewJournal returns a Journal. budget is the timeout of one round trip, and retention that of the users' logs. Call
// Run to write.
func NewJournal(rdb redisx.Commands, keys redisx.Keyspace, budget, retention time.Duration, log *slog.Logger) *Journal {
	j := &Journal{
		rdb: rdb, keys: keys, budget: budget, log: log,
		wake: make(chan struct{}, 1), unwritten: map[string][]any{}, unlisted: unlisted{}, erased: map[string]time.Time{},
	}
	j.SetRetention(retention)

	return j
}

// SetRetention sets for how long the users' logs are stored.
func (j *Journal) SetRetention(d time.Duration) { j.stored.Store(int64(d)) }

func (j *Journal) retention() time.Duration { return time.Duration(j.stored.Load()) }

func (j *Journal) life() time.Duration { return journalFamily.Lifetime(j.retention()) }

// Keep is history.Log.Keep.
func (j *Journal) Keep(e history.Event) {
	if e.What == history.Erased {
		j.forget(e.UserID, e.At)
		return
	}
	line := lineOf(e)
	failures := failuresOf(e)
	if len(failures) > 0 && failures[0].Notifications != nil && failures[0].Reason != string(Sent) {
		defer j.Keep(sendpolicy.FailedDigestLine(e))
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	if at, ok := j.erased[e.UserID]; ok && e.ID != 0 && int64(e.ID) <= at.UnixMilli() {
		return
	}
	if j.waiting < mostUnwritten {
		j.unwritten[strings.Clone(e.UserID)] = append(j.unwritten[e.UserID], line) // the id may be part of a reused request
		j.waiting++
	} else {
		j.dropped.Add(1)
	}
	j.unlisted.add(failures...)

	if !e.NoHurry {
		j.signal()
	} else if j.waiting == 1 { // otherwise a flush is planned already
		time.AfterFunc(gatherTime, j.signal)
	}
}

func lineOf(e history.Event) string {
	if line, ok := sentLine(e); ok {
		return line
	}

	return fmt.Sprintf("1\t%d\t%s\t%s\t%s\t%s\t%s", e.At.UnixMilli(), e.What, e.Why, idField(e), e.Ref, cmp.Or(e.Detail, e.Kind))
}

// parseLine returns false for a line of an unknown form.
func parseLine(line string) (e history.Event, ok bool) {
	v := strings.SplitN(line, "\t", 7)
	if len(v) < sentLineFields || v[0] != "1" {
		return e, false
	}
	if len(v) == sentLineFields {
		return parseSentLine(v), true
	}

	ms, _ := strconv.ParseInt(v[1], 10, 64) // lineOf has written both
	id, _ := notify.ParseID(v[4])
	e = history.Event{At: time.UnixMilli(ms), What: history.What(v[2]), Why: v[3], ID: id, Ref: v[5]}
	if id == 0 {
		e = e.Labelled(notify.LabelsOf(v[4]))
	}

	e.Kind = v[6]
	if e.What == history.Channel || e.What == history.Outcome || e.What == wasRecalled {
		e.Detail, e.Kind = e.Kind, ""
	}

	return e, true
}

// idField returns an event's ID. A notification without one has its labels there as JSON, except for its kind. Release
// 0.6.0 reads that as no id, and would take a further field for a part of the kind.
func idField(e history.Event) string {
	labels := e.Labels()
	labels.Kind = ""
	if e.ID != 0 || labels == (notify.Labels{}) {
		return strconv.FormatInt(int64(e.ID), 10)
	}

	text, _ := json.Marshal(labels) // strings cannot fail

	return string(text)
}

func (j *Journal) signal() { wakeup.Send(j.wake) }

// forget returns when this node will write nothing more about what a user had until then.
func (j *Journal) forget(userID string, at time.Time) {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	j.waiting -= len(j.unwritten[userID])
	delete(j.unwritten, userID)
	j.unlisted.forget(userID)
	j.erased[userID] = at
	time.AfterFunc(erasureMemory, func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		if j.erased[userID].Equal(at) {
			delete(j.erased, userID)
		}
	})
}

// Run writes until ctx ends. Call Flush when nothing adds events any more.
func (j *Journal) Run(ctx context.Context) {
	for {
		select {
		case <-j.wake:
			if !j.flush() {
				redisx.Sleep(ctx, retryPause)
			}
		case <-ctx.Done():
			return
		}
	}
}

// Flush writes the events that Keep has got so far, as far as Redis takes them.
func (j *Journal) Flush() { j.flush() }

// flush reports false if events are left for another attempt.
func (j *Journal) flush() (done bool) {
	j.writing.Lock()
	defer j.writing.Unlock()

	return j.flushLocked()
}

var errUnwritten = errors.New("a write has failed")

// WriteThrough runs record, and returns nil once the events that it has added for a user are in Redis. It fails with
// redisx.ErrUnavailable.
func (j *Journal) WriteThrough(ctx context.Context, userID string, record func()) error {
	dropped := j.dropped.Load()
	record()

	j.writing.Lock()
	defer j.writing.Unlock()

	written := !j.holds(userID) // by another caller's flush
	if !written && ctx.Err() == nil {
		written = j.flushLocked() || !j.holds(userID)
	}
	if !written || j.dropped.Load() != dropped {
		return redisx.Unavailable("store an outcome", errUnwritten)
	}

	return nil
}

// holds reports whether any of a user's events are waiting for a flush.
func (j *Journal) holds(userID string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()

	for _, failures := range j.unlisted {
		if slices.ContainsFunc(failures, func(f Failure) bool { return f.UserID == userID }) {
			return true
		}
	}

	return len(j.unwritten[userID]) > 0
}

// finished reports whether a write needs no further attempt, and counts it if Redis has rejected it.
func (j *Journal) finished(err error) bool {
	if redisx.Rejected(err) {
		j.dropped.Add(1)
		return true
	}

	return err == nil
}

// flushLocked is flush for a caller that holds j.writing.
func (j *Journal) flushLocked() (done bool) {
	lines, failures := j.take()
	for users := range slices.Chunk(slices.Collect(maps.Keys(lines)), usersAtOnce) {
		if written, err := j.write(users, lines); err != nil {
			if j.failures.Allow() {
				j.log.Warn("timelines lack some reasons", "error", err)
			}
			if !written { // else only one shard or key has failed
				break
			}
		}
	}
	if err := j.writeFailures(failures); err != nil && j.failures.Allow() {
		j.log.Warn("some failed messages are not listed", "error", err)
	}
	j.putBack(lines, failures)
	return len(lines)+len(failures) == 0
}

func (j *Journal) putBack(lines map[string][]any, failures unlisted) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for userID, older := range lines {
		if j.waiting < mostUnwritten {
			j.unwritten[userID], j.waiting = append(older, j.unwritten[userID]...), j.waiting+len(older)
			j.signal()
		} else {
			j.dropped.Add(1)
		}
	}
	for channel, older := range failures {
		newer := j.unlisted[channel]
		j.unlisted[channel] = older
		j.unlisted.add(newer...)
		j.signal()
	}
}

func (j *Journal) take() (map[string][]any, unlisted) {
	j.mu.Lock()
	defer j.mu.Unlock()
	lines, failures := j.unwritten, j.unlisted
	j.unwritten, j.waiting, j.unlisted = map[string][]any{}, 0, unlisted{}
	return lines, failures
}

// write removes from lines what needs no further attempt.
func (j *Journal) write(users []string, lines map[string][]any) (anyWritten bool, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), j.budget)
	defer cancel()
	keys, pushed := make([]string, len(users)), make([]*redis.IntCmd, len(users))
	exists := make([]*redis.IntCmd, len(users))
	for i, userID := range users {
		keys[i] = j.key(userID)
	}
	redisx.PipelineEach(ctx, j.rdb, keys, func(p redisx.Pipeline, i int) {
		pushed[i] = p.RPush(ctx, keys[i], lines[users[i]]...)
		redisx.Renew(ctx, p, keys[i], j.life())
		if slices.ContainsFunc(lines[users[i]], ofMessage) {
			exists[i] = p.Exists(ctx, inbox.Keys{Keyspace: j.keys}.State(users[i]))
		}
	})

	lengths := map[string]int64{} // of the journals that may need trimming
	for i, cmd := range pushed {
		if j.mayNeedTrim(cmd.Val(), lines[users[i]]) {
			lengths[users[i]] = cmd.Val()
		}

		if exists[i] != nil && exists[i].Err() == nil && exists[i].Val() == 0 {
			j.withdraw(ctx, keys[i], lines[users[i]])
		}

		err = cmp.Or(err, cmd.Err())
		if j.finished(cmd.Err()) {
			anyWritten = true
			delete(lines, users[i])
		}
	}

	j.trim(ctx, lengths)

	return anyWritten, err
}

// mayNeedTrim saves the lookup of the oldest line if that is among those just added.
func (j *Journal) mayNeedTrim(length int64, added []any) bool {
	if length <= 1 {
		return false
	}

	return length > int64(min(len(added), journalLength)) || j.isStale(added[0].(string))
}

func (j *Journal) isStale(line string) bool {
	var at int64
	_, err := fmt.Sscanf(line, "1\t%d", &at)

	return err == nil && time.Since(time.UnixMilli(at)) > j.life()
}

// trim trims the journals that are too long or whose oldest line is too old, since writing keeps them from expiring.
func (j *Journal) trim(ctx context.Context, lengths map[string]int64) {
	var users, keys []string
	for userID := range lengths {
		users = append(users, userID)
		keys = append(keys, j.key(userID))
	}

	oldest := make([]*redis.StringCmd, len(users))
	redisx.PipelineEach(ctx, j.rdb, keys, func(p redisx.Pipeline, i int) {
		if lengths[users[i]] > journalLength {
			p.LTrim(ctx, keys[i], -journalLength, -1)
		}
		oldest[i] = p.LIndex(ctx, keys[i], 0)
	})

	var stale []string
	for i, line := range oldest {
		if j.isStale(line.Val()) {
			stale = append(stale, users[i])
		}
	}

	if len(stale) > 0 {
		_, _ = j.Sweep(ctx, stale) // the next write tries again
	}
}

// ofMessage reports whether a line is about a fallback's message or a recall, whose user must have had a notification.
func ofMessage(line any) bool {
	fields := strings.SplitN(line.(string), "\t", 7)
	what := history.What(fields[2])

	return len(fields) == sentLineFields || what == history.Channel || what == history.Outcome || what == history.Complained || what == wasRecalled ||
		what == sendpolicy.AlsoShown || what == sendpolicy.FailedDigest
}

// withdraw removes the lines about messages that have outlasted their user's erasure; see delayed.While.
func (j *Journal) withdraw(ctx context.Context, key string, lines []any) {
	for _, line := range lines {
		if ofMessage(line) {
			j.rdb.LRem(ctx, key, -1, line) // after an error it expires
		}
	}
}

// Erase removes a user's journal and failures, after all nodes have had history.Erased. It fails with
// redisx.ErrUnavailable.
func (j *Journal) Erase(ctx context.Context, userID string) error {
	ctx, cancel := context.WithTimeout(ctx, j.budget)
	defer cancel()
	err := cmp.Or(j.rdb.Del(ctx, j.key(userID)).Err(), j.eraseFailures(ctx, userID))

	return redisx.Wrap("erase a journal", err)
}

// Kept is history.Log.Kept.
func (j *Journal) Kept(ctx context.Context, userID string) ([]history.Event, error) {
	events, _, err := j.read(ctx, userID)

	return events, err
}

// read returns a user's events within the retention, newest first. since is the time of the oldest one if older
// ones may have been trimmed.
func (j *Journal) read(ctx context.Context, userID string) (events []history.Event, since time.Time, _ error) {
	j.Flush()
	ctx, cancel := context.WithTimeout(ctx, j.budget)
	defer cancel()
	lines, err := j.rdb.LRange(ctx, j.key(userID), 0, -1).Result()
	if err != nil {
		return nil, since, redisx.Unavailable("read a journal", err)
	}
	for _, line := range slices.Backward(lines) {
		e, ok := parseLine(line)
		if !ok {
			continue
		}
		if time.Since(e.At) < j.life() {
			events = append(events, e)
		}
		if len(lines) >= journalLength {
			since = e.At
		}
	}
	return events, since, nil
}
