package delivery

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua = &redisx.Lua{Name: "delivery", Files: luaFiles, Defaults: redisx.Settings{
		"LIFE": longestLife.Milliseconds(), "INDEXED_LIFE": (longestLife + LongestWait).Milliseconds(),
		"FIRST_ORDINARY": int(firstOrdinaryRank), "DOUBTED": doubtedRank,
		"RANKS": ranks, "BUCKET_DIGITS": bucketDigits, "FIRST_BUCKET": firstBucket, "PERIOD_DIGITS": periodDigits, "TIME_DIGITS": timeDigits,
	}}

	addScript     = lua.Script("delayed", "add.lua").Variadic()
	takeScript    = lua.Script("delayed", "take.lua")
	settleScript  = lua.Script("delayed", "settle.lua")
	wakeScript    = lua.Script("delayed", "wake.lua")
	removeScript  = lua.Script("delayed", "remove.lua").Variadic()
	surveyScript  = lua.Script("delayed", "survey.lua")
	forgetScript  = lua.Script("delayed", "forget.lua")
	earlierScript = lua.Script("delayed", "earlier.lua")
)

// itemsKey: zset; "<escaped user> <added, Unix ms> <failing, ms> <pauses> <text>" → a score (score.go).
//
// In an item that a turn has postponed, "/<bucket>" follows the pauses, so that it returns to its flow. A new member
// must be as every release writes it, or adding it again would make two. So an item whose lease ends has no flow.
// The digits of Item.Ready may follow the bucket. Release 0.9.0 takes them for a part of it, which gives the same score.
//
// Exists while it has items, at most for longestLife after the last one was added,
// and for LongestWait more if all are in the index.
func (q *Queue) itemsKey(lane Partition) string { return lane.key(q.o.Keys, q.spec.Name, "items") }

// InLine returns how many items of a channel's main lane wait for their turn. Claimed and postponed ones do not.
func InLine(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace, channel string) (int64, error) {
	return rdb.ZCount(ctx, MainPartition.key(keys, channel, "items"), "-inf", waitingEnd).Result()
}

// indexKey: zset; the members of itemsKey, with a digest in place of the user → 0 (index.lua). Once it has missed
// an item, it is not used until the queue has been empty. Lives as long as the items.
func (q *Queue) indexKey(lane Partition) string { return lane.key(q.o.Keys, q.spec.Name, "index") }

// flowsKey: hash; bucket → Source.String, for the main lane. Only Backlogs reads it. It ends with the queue's last item.
// If that goes in another way, it ends with the next first one, or after as long as an item lasts.
func (q *Queue) flowsKey() string { return MainPartition.key(q.o.Keys, q.spec.Name, "flows") }

// run runs a script on the items and their index. While their slot migrates, Redis runs no script on several keys
// unless all are in one place, so then it gets only the items.
func (q *Queue) run(ctx context.Context, lane Partition, script *redisx.Script, args ...any) *redis.Cmd {
	keys := []string{q.itemsKey(lane), q.indexKey(lane)}
	if (script == addScript || script == removeScript) && lane == MainPartition {
		keys = append(keys, q.flowsKey())
	}
	if script == takeScript && !q.spec.Queued {
		keys = keys[:1]
	}

	within, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()

	if reply := script.Run(within, q.rdb, keys, args...); !redisx.Moving(reply.Err()) {
		return reply
	}

	within, cancel = context.WithTimeout(context.WithoutCancel(ctx), q.o.Budget) // waiting for the slot has used up the time
	defer cancel()

	return script.Run(within, q.rdb, keys[:1], args...)
}

// longestLife is the age at which Review removes an item in any case: the longest delay of a fallback and of its
// digest, and LongestWait.
const longestLife = 14*24*time.Hour + LongestWait

func (t *Turn) encode() string {
	pauses := strconv.Itoa(t.excused)
	if t.tagged && t.bucket != 0 {
		pauses += "/" + strconv.Itoa(t.bucket)

		if t.Ready != 0 {
			pauses += fmt.Sprintf("%0*d", periodDigits, t.Ready%period)
		}
	}

	return fmt.Sprintf("%s %d %d %s %s", redisx.Escape(t.UserID), t.Added, t.Failing.Milliseconds(), pauses, t.Text)
}

// decode reads a member. now is Redis's time, Unix ms. A damaged one has no text.
func (q *Queue) decode(member, score string, now int64) *Turn {
	t := &Turn{q: q, member: member, place: score}
	fields := strings.SplitN(member, " ", 5)
	if len(fields) < 5 {
		return t
	}

	number := func(text string) int64 {
		n, _ := strconv.ParseInt(text, 10, 64)
		return n
	}

	t.UserID, _ = redisx.Unescape(fields[0])
	t.Added = number(fields[1])
	t.Failing = time.Duration(number(fields[2])) * time.Millisecond
	t.Text = fields[4]
	t.Age = time.Duration(now-t.Added) * time.Millisecond

	t.Rank, t.bucket = parseScore(score)
	t.nextRank = t.Rank
	t.Ready = readyOf(score, t.Added)

	pauses, bucket, tagged := strings.Cut(fields[3], "/")
	t.excused = int(number(pauses))
	t.tagged = tagged
	if tagged {
		t.bucket = int(number(bucket[:min(len(bucket), bucketDigits)]))
	}

	return t
}

// Add stores an item. Adding it again can only improve its rank. It fails with redisx.ErrUnavailable.
func (q *Queue) Add(ctx context.Context, it Item) error {
	_, err := q.Offer(ctx, it)
	return err
}

// Offer is Add. It reports false if the same item is having its turn, whose end removes it, or is postponed.
func (q *Queue) Offer(ctx context.Context, it Item) (waits bool, _ error) {
	t := &Turn{Item: it}
	t.member = t.encode()
	reply, err := q.run(ctx, it.Lane, addScript, t.member, it.score(), it.sourceRecord()).StringSlice()
	if err != nil {
		return false, redisx.Unavailable("queue a message", err)
	}
	if q.o.While.Erased(ctx, q.rdb, it.UserID, q.o.Budget) {
		return true, q.withdraw(ctx, t)
	}

	n, _ := strconv.Atoi(reply[0])                                       // add.lua has written it
	if q.channel == nil || q.runner.Stopped() || n > 1 && q.Len() == 0 { // the others send it, or help with a backlog
		q.signal()
	}
	if q.Len() == 0 && q.paused() { // it stays, so the queue's length and age must be watched
		q.runner.Look()
		q.signal()
	}
	if q.channel != nil {
		q.backlog[it.Lane].Store(true)
		q.runner.Visit(int(it.Lane), time.Now())
	}
	return !slices.Contains(reply[1:], t.member), nil
}

func (q *Queue) withdraw(ctx context.Context, t *Turn) error {
	err := q.settle(ctx, t, nil)

	return redisx.Wrap("withdraw a message", err)
}

// take claims the items whose turn it is.
func (q *Queue) take(ctx context.Context, lane Partition, most int) (jobs []due.Job, more bool, _ error) {
	rotation, suspect := q.rotations[lane].get()
	if q.gate.state() != halfOpen {
		suspect = ""
	}

	v, err := q.run(ctx, lane, takeScript, q.lease.Milliseconds(), most, rotation, suspect).StringSlice()
	if err != nil {
		return nil, false, fmt.Errorf("claim: %w", err)
	}
	now, err := strconv.ParseInt(v[0], 10, 64)
	if err != nil {
		return nil, false, fmt.Errorf("claim: %w", err)
	}
	q.rotations[lane].setState(v[2])

	for i := 3; i+1 < len(v); i += 2 {
		turn := q.decode(v[i], v[i+1], now)
		turn.Lane = lane
		turn.resumes = q.resumes.Load()
		turn.begun = make(chan struct{})

		if _, again := q.ours.LoadOrStore(v[i], turn); !again { // else this node could not extend the lease in time
			jobs = append(jobs, &job{Turn: turn})
		}
	}
	q.uncounted.Add(int64(len(jobs)))
	at, ok := due.Time(v[1], now)
	if more = ok && !at.After(time.Now()); ok && !more {
		q.runner.Visit(int(lane), at)
	}
	q.backlog[lane].Store(more)
	if !q.HasBacklog() {
		q.drained.Store(true)
	}
	return jobs, more, nil
}

// settle replaces a claimed item with others, each given as settle.lua takes it.
func (q *Queue) settle(ctx context.Context, t *Turn, next []any) error {
	if len(next) == 0 {
		return q.run(ctx, t.Lane, removeScript, t.member).Err()
	}

	return q.run(ctx, t.Lane, settleScript, append([]any{t.member, int(t.Rank)}, next...)...).Err()
}

// Forget removes the items of a user. It fails with redisx.ErrUnavailable.
func (q *Queue) Forget(ctx context.Context, userID string) error {
	return errors.Join(q.forget(ctx, MainPartition, userID), q.forget(ctx, ResendPartition, userID))
}

func (q *Queue) forget(ctx context.Context, lane Partition, userID string) error {
	user := redisx.Escape(userID)
	done, err := q.run(ctx, lane, forgetScript, user).Bool()
	for !done && err == nil {
		done, err = q.scanAndForget(ctx, lane, user)
	}

	return redisx.Wrap("forget queued messages", err)
}

// scanAndForget reports false if an item was replaced meanwhile, because the scan may have missed its successor.
func (q *Queue) scanAndForget(ctx context.Context, lane Partition, user string) (done bool, _ error) {
	done = true
	for cursor := uint64(0); ; {
		found, next, err := redisx.ZScan(ctx, q.rdb, q.itemsKey(lane), cursor, user+" *", 1000)
		for i := 0; i < len(found) && err == nil; i += 2 { // members and scores
			var removed bool
			removed, err = q.run(ctx, lane, removeScript, found[i]).Bool()
			done = done && removed
		}
		if cursor = next; cursor == 0 || err != nil {
			return done, err
		}
	}
}
