package inbox

import (
	"bytes"
	"context"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// reads sends the commands that read logs. Concurrent readers share round trips.
type reads struct {
	groups *redisx.Shards[redisx.Group[*trip]]

	// sizes has the mean size of the frames that were last read of a user, in the low half of the user's
	// hash. It may forget a user.
	seed  maphash.Seed
	sizes [1 << 12]atomic.Uint64
}

// XRANGE has no limit of bytes, so these limit what messages of the largest size can make of one reply.
const (
	tripEntries   = 128        // 8 MiB; fewer if the user's frames are large, or their size is unknown
	pipelineBytes = 2560 << 10 // expected of all trips that share a round trip

	// The size that is assumed until a frame of the user was read. A resume then begins with 22 entries,
	// and a page of up to 86 items still takes one round trip.
	unknownFrame = 6 << 10
	// No frame is expected to be smaller, because the next ones may be larger than the last.
	smallestFrame = 512
)

// trip is commands about one user, which Redis runs in this order.
type trip struct {
	cmds  []redis.Cmder
	bytes int // expected of the replies, if the log has all the entries that are asked for

	timed bool           // it needs now
	now   *redis.TimeCmd // the server's time after the commands; the trips of a pipeline share it

	buffer  bytes.Buffer // has memory only while the trip is in flight, because thousands may be queued
	replies string       // of the commands that addRange has added
}

// addRange adds an XRANGE or XREVRANGE, whose entries decode returns.
func (t *trip) addRange(ctx context.Context, args ...any) {
	t.cmds = append(t.cmds, redis.NewRawWriteToCmd(ctx, &t.buffer, args...))
}

// decode returns the first error of the commands, or the entries that they have read.
func (t *trip) decode() ([]entry, error) {
	for _, cmd := range t.cmds {
		if err := cmd.Err(); err != nil {
			return nil, err
		}
	}
	if t.timed && t.now.Err() != nil {
		return nil, t.now.Err()
	}
	return parseEntries(t.replies)
}

var replyBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// sendTrips sends one pipeline, and leaves each error in its command.
func sendTrips(ctx context.Context, server redisx.Commands, trips []*trip) {
	p, lent := redisx.NewPipeline(server), make([]*bytes.Buffer, len(trips))
	for i, t := range trips {
		lent[i] = replyBuffers.Get().(*bytes.Buffer)
		t.buffer = *lent[i]
		_ = p.BatchProcess(ctx, t.cmds...) // it only queues them
	}

	var now *redis.TimeCmd
	if slices.ContainsFunc(trips, func(t *trip) bool { return t.timed }) {
		now = p.Time(ctx)
	}

	_, _ = p.Exec(ctx)
	for i, t := range trips {
		t.now = now
		t.replies = t.buffer.String()
		if t.buffer.Reset(); t.buffer.Cap() <= 1<<20 {
			*lent[i] = t.buffer
			replyBuffers.Put(lent[i])
		}
		t.buffer = bytes.Buffer{}
	}
}

func newReads(rdb redisx.Commands) *reads {
	return &reads{seed: maphash.MakeSeed(), groups: redisx.NewShards(rdb, func(server redisx.Commands) *redisx.Group[*trip] {
		return &redisx.Group[*trip]{
			MaxItems: 64, MaxWeight: pipelineBytes, Weight: func(t *trip) int { return t.bytes }, Gather: true,
			Send: func(ctx context.Context, trips []*trip) { sendTrips(ctx, server, trips) },
		}
	})}
}

// send sends a trip to the server of a key, again while the key's slot is moving, and returns the entries
// that it has read. ctx must have a deadline. Unless Redis has responded, the trip may still be in use.
func (r *reads) send(ctx context.Context, key string, t *trip) (entries []entry, err error) {
	until, _ := ctx.Deadline()
	group, err := r.groups.Of(ctx, key)
	for move := (redisx.Move{}); err == nil; {
		if err = group.Do(ctx, t); err == nil {
			entries, err = t.decode()
		}
		if !redisx.Moving(err) || !move.Wait(ctx, until) {
			break
		}
		if group = r.groups.MovedTo(ctx, err); group != nil {
			err = nil
		} else {
			group, err = r.groups.Of(ctx, key)
		}
	}
	return entries, err
}

// fitting returns how many of a user's entries one trip should read to get so many bytes.
func (r *reads) fitting(userID string, size int) int {
	return min(max(size, 0)/r.frameSize(userID), tripEntries-1) + 1
}

// frameSize returns the size to expect of a user's frames.
func (r *reads) frameSize(userID string) int {
	hash := maphash.String(r.seed, userID)
	known := r.sizes[hash%uint64(len(r.sizes))].Load()
	if known>>32 != hash>>32 {
		return unknownFrame
	}
	return max(smallestFrame, int(uint32(known)))
}

// learn records the size of a user's entries for frameSize.
func (r *reads) learn(userID string, entries []entry) {
	size := 0
	for _, e := range entries {
		size += len(e.frame)
	}
	r.learnSize(userID, size, len(entries))
}

// learnSize is learn for a number of frames that have so many bytes together.
func (r *reads) learnSize(userID string, size, frames int) {
	if frames == 0 {
		return
	}
	hash := maphash.String(r.seed, userID)
	r.sizes[hash%uint64(len(r.sizes))].Store(hash>>32<<32 | uint64(size/frames))
}
