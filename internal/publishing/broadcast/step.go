package broadcast

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"
)

// progress is what a job has done since it last saved its state in Redis.
type progress struct {
	id      string
	rev     int64    // the revision of the record that the job has read, or 0
	served  []string // the users who have received a copy
	changes []any    // alternating fields and values to store
}

// stepResult is the reply of step.lua.
type stepResult struct {
	outcome   string
	followers int               // how many of the jobs batched behind this one had their progress stored
	fields    map[string]string // the job's record; empty if its revision is unchanged
}

// storeProgress stores the progress of the job and of its followers, the jobs that are sent in a batch with it. It then
// drops the followers that have finished, and those whose progress step.lua did not accept.
func (j *job) storeProgress(ctx context.Context, pause string) (stepResult, error) {
	var all []progress
	for _, each := range j.withFollowers() {
		all = append(all, each.takeProgress())
	}

	result, err := j.step(ctx, pause, all...)
	j.followers = slices.DeleteFunc(j.followers[:result.followers], func(f *job) bool { return f.r.sent })

	return result, err
}

func (j *job) takeProgress() progress {
	p := progress{id: j.id, served: j.served, changes: j.changes}
	if j.r != nil {
		p.rev = j.r.rev
	}

	j.served, j.changes = nil, nil
	j.yields = false

	return p
}

// step runs step.lua. all holds the job's progress, followed by the progress of any followers.
func (j *job) step(ctx context.Context, pause string, all ...progress) (stepResult, error) {
	keys := j.b.keysOf(j.id)
	for _, p := range all[1:] {
		keys = append(keys, j.b.common(p.id).record(), j.b.common(p.id).pages())
	}

	args := []any{j.id, j.token, pause}
	for _, p := range all {
		args = append(args, p.id, p.rev, p.pages(), len(p.changes))
		args = append(args, p.changes...)
	}

	until := time.Now().Add(j.b.o.Lease)
	verdict, reply, err := j.b.eval(ctx, stepScript, keys, args...)
	j.b.stepped.Store(true)
	if err != nil || verdict != "held" {
		return stepResult{outcome: verdict}, err
	}

	j.until.Store(&until)
	j.token = reply[0]

	result := stepResult{outcome: verdict, fields: map[string]string{}}
	result.followers, _ = strconv.Atoi(reply[1])
	for pair := range slices.Chunk(reply[2:], 2) {
		result.fields[pair[0]] = pair[1]
	}

	return result, nil
}

// pages encodes the IDs of the users who have received the broadcast, for adding to its sorted set of recipients (see
// place.pages). In the result, '\v' separates the members of that set. If there are few users, each becomes a member of
// its own. Otherwise they all form one member, in which '\n' separates the IDs.
func (p progress) pages() string {
	if len(p.served) <= fewUsers {
		return strings.Join(p.served, "\v")
	}

	return strings.Join(p.served, "\n")
}
