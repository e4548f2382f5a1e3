package delivery

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strconv"
	"sync"

	"herald/internal/notify"
)

// A queue serves its sources in turn, by stochastic fair queuing. Each source is hashed to a bucket, which is a range
// of scores in the queue's sorted set (see score.go). So take.lua only has to remember which bucket it served last,
// however many sources there are.
//
// The time in a score wraps around after a period of about 11 days, which would make new items sort before older ones
// in the same bucket. To prevent that, a source gets a different bucket in each period. A backlog that spans the end of
// a period therefore counts as two sources. If another source already uses a source's bucket, add.lua takes the next
// bucket.

// Source is the unit of fairness in a queue: the messages of one workspace and kind, or the digests of one workspace.
// Workspace and Kind are "" for notifications that have none.
type Source struct {
	Workspace string `json:"workspace,omitempty"`
	Kind      string `json:"kind,omitempty"`
	Digest    bool   `json:"digest,omitempty"`
}

// SourceOf returns the source of a notification that is sent on its own, outside a digest.
func SourceOf(l notify.Labels) Source { return Source{Workspace: l.Workspace, Kind: l.Kind} }

// String returns the name under which the source is stored.
func (f Source) String() string {
	text, _ := json.Marshal(f) // a struct of strings always encodes

	return string(text)
}

// bucket returns the source's bucket for an item that was added at the given time, in Unix milliseconds.
func (f Source) bucket(added int64) int {
	sum := sha256.Sum256(fmt.Append(nil, added/period, f))

	return firstBucket + int(binary.BigEndian.Uint32(sum[:])%buckets)
}

// sourceRecord returns the bucket and the name of the item's source, in the form that add.lua stores. It returns "" for
// an item without a source.
func (it Item) sourceRecord() string {
	if it.Flow == nil {
		return ""
	}

	return strconv.Itoa(it.Flow.bucket(it.placedAt())) + it.Flow.String()
}

// rotation remembers which source is served next in a partition of the queue. Each node has its own rotation, and needs
// no coordination with other nodes to be fair.
type rotation struct {
	mu      sync.Mutex
	state   string // guarded by mu; an opaque value that take.lua returns and reads
	suspect string // guarded by mu; the score of the item whose content may have caused the channel's pause, or ""
}

func (r *rotation) get() (state, suspect string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	return r.state, r.suspect
}

func (r *rotation) setState(state string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.state = state
}

func (r *rotation) setSuspect(score string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.suspect = score
}
