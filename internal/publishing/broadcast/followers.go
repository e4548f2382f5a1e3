package broadcast

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/recipients/topics"
	"herald/internal/redis/redisx"
)

// Small broadcasts to the same topics are sent as a batch. The job at the front of the topics' queues leads the batch,
// and the jobs for the same topics that wait directly behind it are its followers. A job stores each page (its next
// recipients) before it gives those users their copies of the broadcast. If the recipients of all jobs fit into one
// page, the leading job does both for its followers too, and finishes them together with itself. One script run writes
// all of a user's copies, in the order of the jobs.
//
// Followers have no lease of their own. So the leading job does only what is also safe for a node that has lost its
// lease: it publishes only to users on a page that is already stored. After an error, an edit, a recall or a change of
// members, it can therefore simply drop its followers. Each follower then repeats its page when its own turn comes.

// maxFollowers limits a batch, so that one script run can store a user's copies of all its broadcasts.
const maxFollowers = stepWeight/copyWeight - 1

var errMembersChanged = errors.New("the members have changed")

// followerFields are the fields of a job's record that are read for a follower.
var followerFields = slices.Concat(allFields, []string{"cursor"})

func (j *job) withFollowers() []*job { return append([]*job{j}, j.followers...) }

// openTogether reads the topics' members, and makes them the first page of a new job and of the jobs that can be sent
// in a batch with it (its followers). If there are no such jobs, it changes nothing and returns false.
func (j *job) openTogether(ctx context.Context) bool {
	b, names := j.b, j.r.audience.Topics

	// Read the queue of jobs first and the members second. The members then include everyone who joined the topic
	// before any of the queued broadcasts was accepted.
	line, err := b.commonLine(ctx, names)
	if err != nil || len(line) < 2 || line[0] != j.id {
		return false
	}

	members := &memberReader{b: b, keys: b.memberKeys(names)}
	users, more, err := members.next(ctx, pageSize/2)
	if err != nil || more || len(users) == 0 {
		return false
	}

	// Check for a deleted topic and load the followers concurrently. If Redis has a slow disk, even a read is slow,
	// because it waits while other clients' writes are synced to that disk.
	var unchanged bool
	var checks sync.WaitGroup
	checks.Go(func() { unchanged = j.checkNotDeleted(ctx) == nil })

	jobs := min(len(line), pageSize/len(users), stepSize(&j.r.draft))
	followers := j.readFollowers(ctx, line[1:jobs])
	checks.Wait()
	if !unchanged || len(followers) == 0 {
		return false
	}

	j.followers = followers
	for _, each := range j.withFollowers() {
		each.setPage(members, users, false)
	}
	j.members = nil // setPage has moved the job's cursor past this reader's position

	return true
}

// commonLine returns the IDs of the jobs that are at the front of all the given topics' queues, in order.
func (b *Broadcasts) commonLine(ctx context.Context, names []string) (ids []string, _ error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	p := redisx.NewPipeline(b.rdb)
	lines := make([]*redis.StringSliceCmd, len(names))
	for i, topic := range names {
		lines[i] = p.ZRangeByLex(ctx, b.linesKey(), &redis.ZRangeBy{Min: topics.After(topic), Max: "(" + topic + "\v", Count: 1 + maxFollowers})
	}
	if _, err := p.Exec(ctx); err != nil {
		return nil, redisx.Unavailable("find a topic's jobs", err)
	}

	for n, entry := range lines[0].Val() {
		id := entry[strings.LastIndexByte(entry, ' ')+1:]
		for _, line := range lines {
			if n >= len(line.Val()) || !strings.HasSuffix(line.Val()[n], id) {
				return ids, nil
			}
		}

		ids = append(ids, id)
	}

	return ids, nil
}

// readFollowers loads the jobs with the given IDs, and stops at the first that cannot be sent in a batch with j.
func (j *job) readFollowers(ctx context.Context, ids []string) (followers []*job) {
	records, err := j.b.read(ctx, followerFields, ids...)
	if err != nil {
		return nil
	}

	weight := copyWeight + len(j.r.draft.Message)
	for _, r := range records {
		weight += copyWeight + len(r.draft.Message)
		untouched := r.cursor == "" && !r.recalled && r.applied == r.rev
		// If the follower was due before the leading job, the topic may have been deleted between the two due times,
		// and the jobs would then have different recipients.
		sameMembers := slices.Equal(r.audience.Topics, j.r.audience.Topics) && r.at >= j.r.at
		if !untouched || !sameMembers || weight > stepWeight {
			break
		}

		followers = append(followers, &job{b: j.b, id: r.id, r: j.b.withDefaultFallback(r)})
	}

	return followers
}

// checkNotDeleted fails if one of the job's topics was deleted since the job was due.
func (j *job) checkNotDeleted(ctx context.Context) error {
	deletions, err := j.b.members.DeletionsOf(ctx, j.r.audience.Topics, j.r.at)
	if slices.ContainsFunc(deletions, func(d topics.Deletion) bool { return d.At != 0 }) {
		return errMembersChanged
	}

	return err
}

// serveTogether is like servePage, but delivers the broadcasts of a job and of all its followers. If any delivery
// fails, it records no progress for any of the jobs, and returns false.
func (j *job) serveTogether(ctx context.Context) bool {
	if err := j.prepareRecall(ctx); err != nil {
		return false
	}

	jobs := j.withFollowers()
	var users []string
	var bytes int
	for _, each := range jobs {
		users = append(users, split(each.r.page)...)
		bytes += len(each.r.draft.Message)
	}

	copies := int64(len(users))
	slices.Sort(users)
	steps := slices.Collect(slices.Chunk(slices.Compact(users), stepWeight/(len(jobs)*copyWeight+bytes)))
	receipts := make([][]broker.Receipt, len(steps))

	_, err := overlapped(len(steps), func(i int) error {
		return j.b.paced(ctx, len(steps[i])*len(jobs), copies, bytes/len(jobs), func() (err error) {
			receipts[i], err = j.copyTogether(ctx, steps[i])

			return err
		})
	})
	if err != nil {
		return false
	}

	for _, each := range jobs {
		for i, step := range steps {
			served := each.notExcepted(step)
			each.count(served, receipts[i][:len(served)])
			receipts[i] = receipts[i][len(served):]
		}

		each.setUnserved("")
		each.noteEnd()
	}

	return true
}

// copyTogether delivers the broadcasts of a job and its followers to the given users. It returns the result of each
// delivery: first all results of the leading job, and then those of each follower.
func (j *job) copyTogether(ctx context.Context, users []string) ([]broker.Receipt, error) {
	if j.lost.Load() {
		return nil, errLost
	}

	members, err := j.b.usersIn(ctx, users, j.b.memberKeys(j.r.audience.Topics))
	if err != nil {
		return nil, err
	}
	if len(members) < len(users) {
		return nil, errMembersChanged
	}
	if err := j.checkNotDeleted(ctx); err != nil {
		return nil, err
	}

	var drafts []notify.Draft
	var copies []broker.Copy
	for _, each := range j.withFollowers() {
		moreDrafts, moreCopies := j.b.copiesOf(each.id, each.r.draft, each.notExcepted(users), j.b.topics.Topics)
		drafts = append(drafts, moreDrafts...)
		copies = append(copies, moreCopies...)
	}

	receipts, err := j.b.copy(ctx, drafts, copies)
	for _, receipt := range receipts {
		if receipt.Err != nil {
			return nil, receipt.Err
		}
		if receipt.LeftOut {
			return nil, errMembersChanged
		}
	}

	return receipts, err
}

// barFollowers keeps the jobs that wait in a topic's queue from reaching users who have just been removed from the
// topic. The job at the front may be sending the waiting jobs in a batch with its own, and may have checked the users'
// membership just before the removal.
func (b *Broadcasts) barFollowers(ctx context.Context, topic string, users []string) error {
	line, err := b.commonLine(ctx, []string{topic})
	if err != nil || len(line) < 2 {
		return err
	}

	records, err := b.read(ctx, []string{"v", "mode", "topics", "at", "page"}, line[1:]...)
	if err != nil {
		return err
	}

	for _, r := range records {
		listed := slices.DeleteFunc(split(r.page), func(user string) bool { return !slices.Contains(users, user) })

		for some := range slices.Chunk(listed, stepWeight/copyWeight) {
			members, err := b.recipientsAmong(ctx, r, some)
			if err != nil {
				return err
			}
			if _, err := b.bar(ctx, r.id, without(some, members)); err != nil {
				return err
			}
		}
	}

	return nil
}
