package broadcast

import (
	"context"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"herald/internal/redis/redisx"
)

// The backlog of unfinished broadcasts has a limit. When the backlog is full, a workspace that uses less than 1% of the
// limit (its share) may still add broadcasts, until the backlog is twice the limit. So one workspace's flood does not
// block the others.
//
// Redis keeps no count for each workspace, because updating it would slow down every broadcast. Instead, a node that
// finds the backlog full takes a snapshot of the unfinished jobs, and passes the IDs of the workspace's jobs to
// share.lua. The script counts how many of them are still unfinished. It also checks the workspace of each of the
// newest jobs, which the snapshot may lack. So the count is exact, even with concurrent requests, as long as the
// snapshot lacks only the newest jobs.

const (
	// shares is the number of shares into which the backlog is divided.
	shares = 100

	// overlap is how many of the newest jobs may be missing from a snapshot. If more are missing, the node takes a new
	// snapshot. share.lua checks twice that many of the newest jobs itself, because more jobs may arrive between the
	// node's test of the snapshot and its next call of the script.
	overlap = 64

	// maxSnapshotAge is how long a snapshot is used. If a node's clock is behind, a job that it has just scheduled does
	// not sort among the newest. Then share.lua does not count that job until a new snapshot includes it.
	maxSnapshotAge = 10 * time.Second

	snapshotPage = 1000 // how many records are read in one round trip
)

// share identifies one workspace's part of either the scheduled broadcasts or the running ones.
type share struct {
	workspace string
	scheduled bool
}

// backlogSnapshot lists the unfinished jobs at one moment. It is immutable.
type backlogSnapshot struct {
	taken   time.Time
	jobs    map[string]snapshotJob // keyed by job ID
	byShare map[share][]string     // the IDs of each share's jobs, oldest first
}

type snapshotJob struct {
	workspace string
	place     float64 // the job's score in openKey; 0 for a scheduled job
}

// backlogSnapshots holds a node's latest snapshot, and ensures that it takes only one at a time.
type backlogSnapshots struct {
	last   atomic.Pointer[backlogSnapshot]
	taking singleflight.Group
}

// storeWithinShare calls store. If the backlog is full, it calls store again with the IDs of the workspace's unfinished
// jobs, so that the broadcast is accepted if the workspace has not used up its share.
func (b *Broadcasts) storeWithinShare(ctx context.Context, req acceptance) (verdict string, reply []string, err error) {
	verdict, reply, err = b.store(ctx, req)
	if verdict != "full" {
		return verdict, reply, err
	}

	own := share{workspace: req.workspace, scheduled: req.when.Scheduled()}

	last := b.censuses.last.Load()
	if last.covers(reply[0], reply[1]) {
		req.known, req.complete = last.newest(own, b.o.Backlog)

		verdict, reply, err = b.store(ctx, req)
		if verdict != "full" {
			return verdict, reply, err
		}
	}

	fresh, err, _ := b.censuses.taking.Do("", func() (any, error) { return b.takeSnapshot(context.WithoutCancel(ctx)) })
	if err != nil {
		return "", nil, err
	}

	req.known, _ = fresh.(*backlogSnapshot).newest(own, b.o.Backlog)
	req.complete = true

	return b.store(ctx, req)
}

// covers reports whether the snapshot can still be used. id and place are the ID and score of the newest job that the
// snapshot must contain, as share.lua has reported them. A recent snapshot that has this job also has all older jobs.
func (c *backlogSnapshot) covers(id, place string) bool {
	if c == nil || time.Since(c.taken) > maxSnapshotAge {
		return false
	}
	if id == "" { // the backlog is so short that share.lua checks every job itself
		return true
	}

	job, ok := c.jobs[id]
	score, err := strconv.ParseFloat(place, 64)

	return ok && err == nil && job.place == score
}

// newest returns the IDs of a share's newest jobs. It returns only as many as share.lua needs to see that the share is
// used up. all reports whether the result includes every job of the share.
func (c *backlogSnapshot) newest(s share, backlog int) (ids []string, all bool) {
	ids = c.byShare[s]
	skipped := max(0, len(ids)-backlog/shares-overlap)

	return ids[skipped:], skipped == 0
}

// takeSnapshot lists the unfinished jobs. It reads only the records that the last snapshot lacks.
func (b *Broadcasts) takeSnapshot(ctx context.Context) (*backlogSnapshot, error) {
	c := &backlogSnapshot{taken: time.Now(), jobs: map[string]snapshotJob{}, byShare: map[share][]string{}}

	within, cancel := b.budget(ctx)
	defer cancel()

	open, err := b.rdb.ZRangeWithScores(within, b.openKey(), 0, -1).Result()
	if err != nil {
		return nil, redisx.Unavailable("list broadcasts", err)
	}

	var earlier map[string]snapshotJob
	if last := b.censuses.last.Load(); last != nil {
		earlier = last.jobs
	}

	var ids, unknown []string
	for _, entry := range open {
		id, _ := entry.Member.(string)
		ids = append(ids, id)

		job, ok := earlier[id]
		if !ok {
			unknown = append(unknown, id)
		}
		c.jobs[id] = snapshotJob{workspace: job.workspace, place: entry.Score}
	}

	for page := range slices.Chunk(unknown, snapshotPage) {
		records, err := b.read(ctx, []string{"v", "mode", "workspace"}, page...)
		if err != nil {
			return nil, err
		}

		for _, r := range records {
			c.jobs[r.id] = snapshotJob{workspace: r.thing.Workspace, place: c.jobs[r.id].place}
		}
	}

	for _, id := range ids {
		job := c.jobs[id]
		s := share{workspace: job.workspace, scheduled: job.place == 0}
		c.byShare[s] = append(c.byShare[s], id)
	}

	b.censuses.last.Store(c)

	return c, nil
}
