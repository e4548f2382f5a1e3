package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Item is a notification to schedule.
type Item struct {
	Draft notify.Draft
	When  notify.When
}

// Fence makes a repeated Add idempotent. Key is a Redis hash whose field "token" must
// equal Token, or Add returns ErrFenced. Add records the ids in the field "scheduled", and
// schedules only what is recorded. A later attempt returns the recorded ids. The zero value
// guards nothing.
type Fence struct {
	Key   string
	Token int64

	// Resumed is optional. Add sets it to true if it returns what an earlier attempt has scheduled.
	Resumed *bool

	oneScript bool // set by Add: add.lua does everything for the request
}

func (f Fence) noteResumed() {
	if f.Resumed != nil {
		*f.Resumed = true
	}
}

// Placed is a scheduled notification's id and time.
type Placed struct {
	ID string
	At time.Time // when it is due; now, if its time had passed

	lane  lane
	score keyScore
}

// maxAtOnce is the most items for add.lua, which takes up to 20 commands for each.
const maxAtOnce = 128

// perRun returns how many of the entries a run of store.lua or settle.lua should get. An entry takes two commands, or
// up to nine with a scheduleKey.
func perRun(list []Placed) int {
	if anyKeyed(list) {
		return maxAtOnce
	}

	return len(list)
}

// Add schedules all items or none, and returns their ids and times in the same order. Its
// errors are *FullError, ErrFenced and redisx.ErrUnavailable.
//
// On a Redis Cluster, if a node or a part of the cluster fails during a call without a Fence,
// only some users' items may be scheduled. A single server can also stop partway, if there are more
// than maxAtOnce items and any has a scheduleKey. The error is then also ErrIncomplete.
func (s *Scheduler) Add(ctx context.Context, items []Item, f Fence) ([]Placed, error) {
	// add.lua cannot wait for a commit or for replicas before the entries count. And if its reply is lost, only a
	// record can tell what it has done.
	f.oneScript = f.Key != "" && !s.clustered && s.o.Replicas.Delay() == 0 && len(items) <= maxAtOnce

	if f.Key != "" && !f.oneScript {
		users := make([]string, len(items))
		for i := range items {
			users[i] = items[i].Draft.UserID
		}
		slices.Sort(users)

		if err := s.IndexRecord(ctx, f.Key, slices.Compact(users), nil); err != nil {
			return nil, err
		}
	}

	return s.add(ctx, items, f, "")
}

// errLate means that Redis was reached after the deadline, and did nothing.
var errLate = errors.New("it reached Redis too late, and was rejected")

func (s *Scheduler) add(ctx context.Context, items []Item, f Fence, commit string) ([]Placed, error) {
	if s.o.Adding != nil {
		if err := s.o.Adding(ctx, items); err != nil {
			return nil, err
		}
	}

	a := s.pack(ctx, items, f.Key, commit)
	for range 2 { // a refusal as late returns Redis's time, so the second deadline is right
		if err := ctx.Err(); err != nil {
			return nil, redisx.Unavailable("schedule", err)
		}
		list, err := s.try(ctx, a, f, commit)
		if err == nil {
			s.expectEach(list)
			return list, nil
		}
		if !errors.Is(err, errLate) {
			return nil, err
		}
	}
	return nil, redisx.Unavailable("schedule", errLate)
}

// adding holds the items of an Add in the form of the scripts.
type adding struct {
	items   []Item
	hashes  []string // of the items' users
	shards  []int
	scores  []keyScore
	dues    []string // due zsets of their shards
	entries [][]byte
	head    string // in front of each entry if they are pending
}

func (s *Scheduler) pack(ctx context.Context, items []Item, record, commit string) *adding {
	a := &adding{items: items}
	for i := range items {
		d := &items[i].Draft
		a.scores = append(a.scores, scoreOf(d.Workspace, d.ScheduleKey))
		a.hashes = append(a.hashes, s.userKey(d.UserID))
		a.entries = append(a.entries, notify.AppendPacked(nil, d))
		a.shards = append(a.shards, s.shardOf(ctx, d.UserID))
		a.dues = append(a.dues, s.dueKey(a.shards[i]))
	}

	// A move without a record or a commit key is pending too. It names a key that never exists, so that the worker
	// removes the entries unless the request itself settles them.
	if record != "" || commit != "" || slices.ContainsFunc(a.scores, func(score keyScore) bool { return score != 0 }) {
		a.head = pendingHead(cmp.Or(commit, record, s.userKey("")), record)
	}

	return a
}

// keyedIn returns the argument of appendKeyed for a script that has the items at some indexes.
func (a *adding) keyedIn(indexes []int) func(int) (string, keyScore) {
	return func(i int) (string, keyScore) { return a.items[indexes[i]].Draft.UserID, a.scores[indexes[i]] }
}

// try places, stores and records the items. Once a script has been sent, only its answer or the
// loss of the connection decides: Redis adds nothing after the deadline, and the answer has
// redisx.AnswerTime to arrive.
//
// Storing is what schedules an ordinary entry. A pending one counts if the record lists it, so
// that of several attempts at a request one counts.
func (s *Scheduler) try(ctx context.Context, a *adding, f Fence, commit string) ([]Placed, error) {
	until := time.Now().Add(s.o.Budget)
	if d, ok := ctx.Deadline(); ok && d.Before(until) {
		until = d
	}
	patience := redisx.AnswerTime + s.o.Replicas.Delay()
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), until.Add(patience))
	defer cancel()
	if err := s.clock.Ask(ctx, s.rdb); err != nil {
		return nil, redisx.Unavailable("schedule", err)
	}
	deadline, _ := s.clock.At(until)
	if f.oneScript {
		return s.addAtOnce(ctx, a, f, deadline)
	}

	if f.Key != "" {
		ids, err := s.record(ctx, f, nil, deadline)
		if len(ids) > 0 && s.o.Replicas.Delay() > 0 { // perhaps no replica has the record, and so that attempt failed
			ids, err = s.record(ctx, f, ids, deadline)
		}
		if err != nil {
			return nil, err
		}
		if len(ids) > 0 {
			f.noteResumed()
			return s.recorded(ctx, a.placed(ids), commit)
		}
	}
	ids, err := s.place(ctx, a, deadline)
	if err != nil {
		return nil, err
	}
	if err := s.store(ctx, a, ids, deadline); err != nil {
		s.undo(ctx, a, ids)
		return nil, err
	}
	if f.Key != "" {
		if _, err := s.record(ctx, f, ids, deadline); err != nil {
			if errors.Is(err, errLate) || errors.Is(err, ErrFenced) {
				s.undo(ctx, a, ids)
			}
			return nil, err
		}
	}
	s.counts.added.Add(uint64(len(ids)))
	list := a.placed(ids)
	switch {
	case commit != "": // Confirm follows
	case f.Key != "":
		return s.recorded(ctx, list, "")
	case a.head != "":
		if _, err := s.settle(ctx, list, true); err != nil {
			_, _ = s.settle(ctx, list, false) // else the worker does it
			return nil, err
		}
	default:
		s.advance(ctx, list, deadline)
	}
	return list, nil
}

// addAtOnce is try in one round trip.
func (s *Scheduler) addAtOnce(ctx context.Context, a *adding, f Fence, deadline int64) ([]Placed, error) {
	all := make([]int, len(a.items))
	records := make([]string, len(a.items))
	for i := range a.items {
		all[i] = i
		records[i] = s.recordsKey(a.items[i].Draft.UserID)
	}

	dues, list := s.toPlace(a, all)
	keys, keyed := s.appendKeyed(dues, len(all), a.keyedIn(all))
	call := redisx.Call{
		Keys: slices.Concat(keys, a.hashes, records, []string{f.Key}),
		Args: []any{deadline, f.Token, s.o.MaxPerUser, s.indexLife().Milliseconds(), list, keyed},
	}
	call.Args = redisx.AppendArgs(call.Args, a.entries)

	v := s.eval(ctx, addScript, []redisx.Call{call}, false)[0]
	if v.err != nil {
		return nil, v.err
	}

	switch v.parts[0] {
	case "fenced":
		return nil, ErrFenced
	case "late":
		return nil, errLate
	case "full":
		n, _ := strconv.Atoi(v.parts[2])
		return nil, &FullError{UserID: a.items[max(n-1, 0)].Draft.UserID, Most: s.o.MaxPerUser}
	case "recorded": // perhaps by a node that takes several steps, and has left the entries pending
		f.noteResumed()
		return s.recorded(ctx, a.placed(strings.Fields(v.parts[2])), "")
	}

	s.counts.added.Add(uint64(len(a.items)))
	s.removeReplaced(ctx, v.parts[3:], nil)

	return a.placed(strings.Fields(v.parts[2])), nil
}

// place returns the ids of the items.
func (s *Scheduler) place(ctx context.Context, a *adding, deadline int64) ([]string, error) {
	pending := ""
	if a.head != "" {
		pending = strconv.FormatInt(pendingFor.Milliseconds(), 10)
	}
	groups := s.together(a.dues, len(a.dues))
	calls := make([]redisx.Call, len(groups))
	for i, group := range groups {
		keys, list := s.toPlace(a, group)
		calls[i] = redisx.Call{Keys: keys, Args: []any{deadline, list, pending}}
	}
	ids := make([]string, len(a.items))
	for i, v := range s.eval(ctx, placeScript, calls, s.clustered) {
		switch {
		case v.err != nil:
			return nil, v.err
		case v.parts[0] == "late":
			return nil, errLate
		case len(v.parts) != 2+len(groups[i]):
			return nil, redisx.Unavailable("schedule", unexpected(len(v.parts)))
		}
		for k, j := range groups[i] {
			ids[j] = v.parts[2+k]
		}
	}
	return ids, nil
}

// toPlace returns the due zsets and the list with which entries.lua places the items at some indexes.
func (s *Scheduler) toPlace(a *adding, indexes []int) (keys []string, list []byte) {
	for _, j := range indexes {
		key := slices.Index(keys, a.dues[j])
		if key < 0 {
			both := s.dueKeys(a.shards[j])
			key = len(keys)
			keys = append(keys, both[:]...)
		}

		if w := a.items[j].When; w.At.IsZero() {
			list = strconv.AppendInt(append(list, '+'), w.Delay.Milliseconds(), 10)
		} else {
			list = strconv.AppendInt(list, max(w.At.UnixMilli(), 0), 10)
		}
		list = fmt.Appendf(list, ",%d,%s;", key+1, escape(a.items[j].Draft.UserID))
	}

	return keys, list
}

// store stores the entries, which schedules ordinary ones.
func (s *Scheduler) store(ctx context.Context, a *adding, ids []string, deadline int64) (failed error) {
	groups := s.together(a.hashes, perRun(a.placed(ids))) // the limit needs all of a user's entries in one run
	calls := make([]redisx.Call, len(groups))
	for i, group := range groups {
		var keys []string
		var list, entries []byte
		for _, j := range group {
			keys = append(keys, a.hashes[j])
			list = fmt.Appendf(list, "%s,%d;", ids[j], len(a.entries[j]))
			entries = append(entries, a.entries[j]...)
		}
		keys, keyed := s.appendKeyed(keys, len(group), a.keyedIn(group))
		calls[i] = redisx.Call{Keys: keys, Args: []any{deadline, s.o.MaxPerUser, list, entries, a.head, keyed}}
	}
	for i, v := range s.eval(ctx, storeScript, calls, true) {
		switch {
		case v.err != nil:
			failed = v.err
		case v.parts[0] == "late":
			failed = errLate
		case v.parts[0] == "full" && len(v.parts) == 3:
			n, _ := strconv.Atoi(v.parts[2])
			failed = &FullError{UserID: a.items[groups[i][max(n-1, 0)]].Draft.UserID, Most: s.o.MaxPerUser}
		}
	}
	return failed
}

// undo removes what a request that failed has left. Of an entry in Redis that does not answer,
// nothing is known, and it may be delivered.
func (s *Scheduler) undo(ctx context.Context, a *adding, ids []string) {
	redisx.PipelineEach(ctx, s.rdb, a.hashes, func(p redisx.Pipeline, i int) { p.HDel(ctx, a.hashes[i], ids[i]) })
	redisx.PipelineEach(ctx, s.rdb, a.dues, func(p redisx.Pipeline, i int) { p.ZRem(ctx, a.dues[i], ids[i]) })
}

// record records the ids of a request, or with none reads them. It returns those that count, none
// if there are none.
func (s *Scheduler) record(ctx context.Context, f Fence, ids []string, deadline int64) ([]string, error) {
	call := redisx.Call{Keys: []string{f.Key}, Args: []any{f.Token, strings.Join(ids, " "), deadline}}
	v := s.eval(ctx, recordScript, []redisx.Call{call}, len(ids) > 0)[0]
	switch {
	case v.err != nil:
		return nil, v.err
	case v.parts[0] == "fenced":
		return nil, ErrFenced
	case v.parts[0] == "late":
		return nil, errLate
	}
	return strings.Fields(v.parts[2]), nil
}

// recorded finishes what this or an earlier attempt has recorded. If settling fails, the worker does it later. That is
// reported only for a move, whose old entry can be delivered until then.
func (s *Scheduler) recorded(ctx context.Context, list []Placed, commit string) ([]Placed, error) {
	if commit == "" {
		if _, err := s.settle(ctx, list, true); err != nil && anyKeyed(list) {
			return nil, err
		}

		return list, nil
	}
	now, _ := s.clock.At(time.Now())
	s.reschedule(ctx, list, func(Placed) int64 { return now + pendingFor.Milliseconds() }) // this attempt gets the whole time
	return list, nil
}

// advance gives entries that are due before the deadline their own time. place could not.
func (s *Scheduler) advance(ctx context.Context, list []Placed, deadline int64) {
	var soon []Placed
	for _, p := range list {
		if p.At.UnixMilli() <= deadline {
			soon = append(soon, p)
		}
	}
	s.reschedule(ctx, soon, func(p Placed) int64 { return p.At.UnixMilli() })
}

// reschedule changes when ids are due. An id that is gone stays gone.
func (s *Scheduler) reschedule(ctx context.Context, list []Placed, at func(Placed) int64) {
	dues := s.duesOf(ctx, list)
	redisx.PipelineEach(ctx, s.rdb, dues, func(p redisx.Pipeline, i int) {
		p.ZAddXX(ctx, dues[i], redis.Z{Score: float64(at(list[i])), Member: list[i].ID})
	})
}

// duesOf returns the due zset of each entry.
func (s *Scheduler) duesOf(ctx context.Context, list []Placed) []string {
	dues := make([]string, len(list))
	for i, p := range list {
		_, user, _ := ParseID(p.ID)
		dues[i] = s.dueKeys(s.shardOf(ctx, user))[p.lane]
	}
	return dues
}

// placed takes the ids of this or an earlier attempt at the request, which has had the same items.
func (a *adding) placed(ids []string) []Placed {
	list := make([]Placed, len(ids))
	for i, id := range ids {
		at, _, _ := ParseID(id)
		list[i] = Placed{ID: id, At: at}
		if i < len(a.scores) {
			list[i].score = a.scores[i]
		}
	}
	return list
}
