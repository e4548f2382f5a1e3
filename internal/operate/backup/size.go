package backup

import (
	"math/bits"

	"herald/internal/inbox"
	"herald/internal/notify"
)

// Redis's memory use, in bytes. These estimates should be slightly too high, which TestImportEstimatesItsMemory checks.
const (
	entryOverhead = 125  // the start of a notification's JSON, and the other fields of its stream entry
	nodeBytes     = 4096 // the default of stream-node-max-bytes
	nodeOverhead  = 100  // a node's place in the stream's radix tree
	markBytes     = 10
	inboxBytes    = 750 // a new user's keys
	recordBytes   = 250 // a record that is not a notification, in addition to the length of its line
	resourceBytes = 300 // a new resource's keys
	listingBytes  = 150 // the two index entries that link a user and a resource, one in each direction
)

// rowBytes estimates the Redis memory that a row takes, assuming that the user's other rows have a similar size.
func rowBytes(row *inbox.ImportRow) int64 {
	entry := int64(len(notify.AppendTail(nil, &row.Draft))) + entryOverhead
	perNode := max(1, nodeBytes/entry)

	return (allocation(perNode*entry)+nodeOverhead)/perNode + markBytes
}

// maxRemembered limits how many hashes resourceSizes remembers. At the limit it forgets them all, so some resources are
// then counted twice.
const maxRemembered = 1 << 20

// resourceSizes estimates how much an import adds to the resource index, which lists the users who have notifications
// about each resource.
type resourceSizes struct{ seen map[userHash]bool }

// add returns the bytes that a row adds to the index.
func (s *resourceSizes) add(h *history, row *inbox.ImportRow) (bytes int64) {
	d := &row.Draft
	if d.About == "" {
		return 0
	}
	if s.seen == nil || len(s.seen) >= maxRemembered {
		s.seen = map[userHash]bool{}
	}

	name := d.Workspace + "\t" + d.About
	resource, listing := h.hash(name), h.hash(name+"\t"+d.UserID)
	if !s.seen[resource] {
		bytes += resourceBytes
	}
	if !s.seen[listing] {
		bytes += listingBytes + int64(len(d.UserID))
	}
	s.seen[resource], s.seen[listing] = true, true

	return bytes
}

// allocation returns how many bytes jemalloc reserves for n, which must be at least 8. jemalloc has four size classes
// for each power of two.
func allocation(n int64) int64 {
	return roundUp(n, 1<<(bits.Len64(uint64(n))-3))
}

func roundUp(n, step int64) int64 { return (n + step - 1) / step * step }
