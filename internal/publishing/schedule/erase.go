package schedule

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// IndexRecord is called before a request's record (Fence.Key) names users, in its answer or its scheduled ids. So
// Erase finds the record. Add does that itself. It fails with redisx.ErrUnavailable, unless only some of the
// others cannot be reached: the answer to them is an error, and such an answer is not recorded.
func (s *Scheduler) IndexRecord(ctx context.Context, record string, userIDs, others []string) error {
	ctx, cancel := s.budget(ctx)
	defer cancel()
	args := []any{record, s.indexLife().Milliseconds()}
	var calls []redisx.Call
	for _, userID := range slices.Concat(userIDs, others) {
		calls = append(calls, redisx.Call{Keys: []string{s.recordsKey(userID)}, Args: args})
	}
	for _, answer := range redisx.RunEach(ctx, s.rdb, indexScript.Script, calls)[:len(userIDs)] {
		if err := answer.Err(); err != nil {
			return redisx.Unavailable("name the users of a request", err)
		}
	}
	return nil
}

// indexLife is how long a user's records list the record of a request.
func (s *Scheduler) indexLife() time.Duration { return s.o.RecordLife + time.Hour }

// Erase removes a user's id from the records of requests. They stay, so that a repetition publishes
// nothing again for the other users. answerWithout returns a record's answer without the user's id.
// Erase fails with redisx.ErrUnavailable. The next call goes on from there.
func (s *Scheduler) Erase(ctx context.Context, userID string, answerWithout func(answer string) string) error {
	key := s.recordsKey(userID)
	records, err := s.records(ctx, key)
	for err == nil && len(records) > 0 {
		some := records[:min(len(records), recordsPerTrip)]

		var changed []string
		changed, err = s.eraseFrom(ctx, key, some, userID, answerWithout)
		records = append(records[len(some):], changed...)
	}

	return redisx.Wrap("erase a user from the records of requests", err)
}

func (s *Scheduler) records(ctx context.Context, key string) ([]string, error) {
	ctx, cancel := s.budget(ctx)
	defer cancel()
	return s.rdb.ZRange(ctx, key, 0, -1).Result()
}

// recordsPerTrip is small, because the record of a request with 1,000 recipients can have more than 100 KB.
const recordsPerTrip = 16

// eraseFrom removes a user from some records, and then removes those records from the user's list at key. It returns
// the records that another call has changed meanwhile, which stay in the list.
func (s *Scheduler) eraseFrom(
	ctx context.Context, key string, records []string, userID string, answerWithout func(string) string,
) (changed []string, _ error) {
	ctx, cancel := s.budget(ctx)
	defer cancel()

	reads := make([]*redis.SliceCmd, len(records))
	redisx.PipelineEach(ctx, s.rdb, records, func(p redisx.Pipeline, i int) {
		reads[i] = p.HMGet(ctx, records[i], "scheduled", "result")
	})

	calls := make([]redisx.Call, len(records))
	for i, read := range reads {
		fields, err := read.Result()
		if err != nil {
			return nil, err
		}

		var args []any // stays empty if the record has expired
		if ids, ok := fields[0].(string); ok {
			args = append(args, "scheduled", ids, idsWithout(ids, userID))
		}
		if answer, ok := fields[1].(string); ok {
			args = append(args, "result", answer, answerWithout(answer))
		}
		calls[i] = redisx.Call{Keys: []string{records[i]}, Args: args}
	}

	var done []string
	for i, reply := range redisx.RunEach(ctx, s.rdb, eraseScript.Script, calls) {
		erased, err := reply.Bool()
		switch {
		case err != nil:
			return nil, err
		case erased:
			done = append(done, records[i])
		default:
			changed = append(changed, records[i])
		}
	}
	if len(done) == 0 {
		return changed, nil
	}

	return changed, s.rdb.ZRem(ctx, key, done).Err()
}

// ErasedID takes the place of an erased user's id, so that ids and answers keep their form.
const ErasedID = "-"

// idsWithout returns scheduled ids without the user in them.
func idsWithout(ids, userID string) string {
	list := strings.Fields(ids)
	for i, id := range list {
		list[i] = IDWithout(id, userID)
	}
	return strings.Join(list, " ")
}

// IDWithout returns the id of a scheduled notification with ErasedID in place of the user.
func IDWithout(id, userID string) string {
	if _, user, ok := ParseID(id); ok && user == userID {
		return strings.TrimSuffix(id, escape(userID)) + ErasedID
	}
	return id
}
