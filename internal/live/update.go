package live

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strconv"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

var updateScript = lua.Script("live_update", "update.lua")

// Updates that arrive together share one run of the script.
const (
	maxBatch      = 128
	maxBatchBytes = 256 << 10
)

// ErrLimited means that a request is over the API key's rate limit. Its Decision has the details.
var ErrLimited = errors.New("over the live rate limit")

// Update is a request to publish a live update, and its result.
type Update struct {
	notify.LiveUpdate
	Client string // the API key whose rate limit it counts toward

	Decision limiter.Decision
	Seq      int64 // of the update that is stored now
	Stale    bool  // nothing has changed, because of the update's version or the append's ID

	err error
}

// size returns the memory that the update takes in Redis. Its allocator rounds up by as much as a quarter. For
// an append it returns what the list's keys take besides its entries.
func (u *Update) size() int {
	if u.Append {
		return 600 + 5*(len(u.About)+len(u.Workspace))
	}

	return 200 + 3*(len(u.About)+len(u.Workspace)) + len(u.Message)*5/4
}

// Publish stores and announces an update, and waits for the replicas. Besides the errors of Redis, it fails with
// ErrLimited or ErrFull.
func (s *Store) Publish(ctx context.Context, u *Update) error {
	if redisx.Clustered(s.rdb) { // a script can use only one hash slot
		s.publishBatch(ctx, []*Update{u})
		return u.err
	}

	err := s.batches.Do(ctx, u)
	if err != nil {
		return err
	}

	return u.err
}

// Post is Publish for an event loop, on a single Redis server. The update is sent with the next Flush. done must be quick,
// and last says whether the update is the last one of its batch.
func (s *Store) Post(u *Update, done func(err error, last bool)) {
	s.batches.Post(u, func(err error, last bool) {
		if err == nil {
			err = u.err
		}

		done(err, last)
	})
}

// Flush sends the updates that were posted.
func (s *Store) Flush() { s.batches.Flush() }

// publishBatch publishes updates whose keys one script can use, and stores each result in its update.
func (s *Store) publishBatch(ctx context.Context, batch []*Update) {
	ctx = context.WithoutCancel(ctx)

	byClient := map[string][]*Update{}
	for _, u := range batch {
		byClient[u.Client] = append(byClient[u.Client], u)
	}

	for _, updates := range byClient {
		if s.limitedScript == nil {
			updates = s.admit(ctx, updates)
		}
		if len(updates) == 0 {
			continue
		}

		err := s.store(ctx, updates)
		for _, u := range updates {
			u.err = cmp.Or(u.err, err)
		}
	}
}

// admit returns the updates that the rate limit admits.
func (s *Store) admit(ctx context.Context, updates []*Update) (admitted []*Update) {
	for _, u := range updates {
		u.Decision = s.o.Limiter.Allow(ctx, u.Client, 1)
		if u.Decision.Allowed {
			admitted = append(admitted, u)
		} else {
			u.err = ErrLimited
		}
	}

	return admitted
}

// store runs the script for updates of one API key.
func (s *Store) store(ctx context.Context, batch []*Update) error {
	bytes := 0
	for _, u := range batch {
		bytes += len(u.Message)
	}

	if !s.o.Bus.Admit(bytes) {
		release, err := s.o.Bus.Reserve(ctx, bytes)
		if err != nil {
			return err
		}
		defer release()
	}

	room, reserve := s.room(ctx)
	deadline := s.deadline(s.o.Timeout + redisx.AnswerTime/2)
	args := redisx.Values{"deadline": decimal(deadline), "room": decimal(room), "reserve": decimal(reserve), "window": ""}

	script := updateScript
	if s.limitedScript != nil {
		script, args["window"] = s.limitedScript, s.o.Limiter.Key(batch[0].Client)
	}

	rows := make([]*updateRow, len(batch))
	for i, u := range batch {
		row := &updateRow{Update: u, keys: s.o.Keys, tag: Tag(u.Thing)}
		args["command"], row.channel = s.o.Bus.ResourceChannel(row.tag) // a Cluster's batch has only one row
		rows[i] = row
	}

	running, cancel := context.WithTimeout(ctx, s.o.Timeout+redisx.AnswerTime)
	defer cancel()

	reply, err := redisx.Run(running, s.rdb, script, args, rows...).Int64Slice()
	if err != nil {
		return redisx.Unavailable("publish a live update", err)
	}

	marks := s.readReply(batch, reply)
	s.mark(ctx, marks)

	return s.awaitReplicas(ctx, []string{rows[0].Value("update")})
}

var errNoDecision = errors.New("the script could not apply the limit")

// readReply stores each result in its update. It returns the calls that mark the updates' names.
func (s *Store) readReply(batch []*Update, reply []int64) (marks []redisx.Call) {
	clock, places := reply[0], reply[1]
	wait, reset := reply[2], reply[3]

	var undecided error
	if wait < 0 {
		undecided = errNoDecision
	}

	for i, u := range batch {
		remaining := places - int64(i) - 1
		if remaining < 0 {
			u.Decision = s.o.Limiter.Decide(1, clock, [3]int64{wait, 0, reset}, nil)
			u.err = ErrLimited

			continue
		}

		if s.limitedScript != nil {
			u.Decision = s.o.Limiter.Decide(1, clock, [3]int64{0, remaining, reset}, undecided)
		}

		row := reply[4+6*i:][:6]
		u.Seq, u.Stale = row[1], row[0] == outcomeStale

		switch row[0] {
		case outcomeStored:
			s.updates.Add(1)
			s.ledger.replace(row[2:])
			marks = s.appendMark(marks, u.Thing, row[2:])
		case outcomeFull:
			u.err = ErrFull
		}
	}

	return marks
}

// updateRow is an update as update.lua sees it.
type updateRow struct {
	*Update
	keys         redisx.Keyspace
	tag, channel string
}

// Value implements redisx.Named.
func (r *updateRow) Value(name string) string {
	switch name {
	case "update":
		return updateFamily.Key(r.keys, r.tag)
	case "grants":
		return grantsFamily.Key(r.keys, r.tag)
	case "appends":
		return redisx.Flag(r.Append)
	case "id":
		if r.ID == "" {
			return ""
		}

		hash := sha256.Sum256([]byte(r.ID))

		return hex.EncodeToString(hash[:8])
	case "channel":
		return r.channel
	case "ttl":
		if r.TTL == 0 {
			return ""
		}

		return decimal(r.TTL.Milliseconds())
	case "version":
		return r.Version
	case "size":
		return strconv.Itoa(r.size())
	case "message":
		return r.Message
	}

	panic("live: no value for " + name)
}

func decimal(n int64) string { return strconv.FormatInt(n, 10) }

func (s *Store) awaitReplicas(ctx context.Context, keys []string) error {
	if s.o.Replicas.Delay() == 0 {
		return nil
	}

	return s.o.Replicas.AwaitKeys(ctx, keys)
}

// Response returns the body of the response to an update that has succeeded.
func (u *Update) Response() []byte {
	body := strconv.AppendInt(append(make([]byte, 0, 64), `{"ok":true,"seq":`...), u.Seq, 10)
	if u.Stale && u.Append {
		body = append(body, `,"duplicate":true`...)
	} else if u.Stale {
		body = append(body, `,"stale":true`...)
	}

	warnings := notify.Names{Thing: u.Thing}.Warnings()
	if warnings != nil {
		encoded, _ := json.Marshal(warnings) // strings always encode
		body = append(append(body, `,"warnings":`...), encoded...)
	}

	return append(body, '}')
}
