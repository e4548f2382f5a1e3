package redisx

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// failingLimit is how long confirmations may fail, in one run or in total within failingWindow, before writes stop
	// waiting for them.
	failingLimit  = 10 * time.Second
	failingWindow = time.Minute
	// failureGap is the longest time between two failures that count as one run, whatever succeeds between them.
	failureGap = 5 * time.Second
	// recoveryTime is how long a replica that has stopped counting must go without a failure.
	recoveryTime = time.Minute
)

// The causes for which a primary's writes are unprotected, as clauses for people.
const (
	causeNoReplica  = "no replica is connected"
	causeFailing    = "no replica confirms writes within HERALD_WAIT_TIMEOUT"
	causeRecovering = "a replica confirms writes again, and counts after a minute without a failure"
	causeForbidden  = "Redis forbids WAIT"
	causeUnequal    = "the replicas differ in replica-priority, so Sentinel may promote one that lacks confirmed writes"
)

// replicationInfo is a primary's reply to INFO replication. If the server hides INFO, it is made from an empty reply.
type replicationInfo struct {
	addr    string           // under which the Sentinels know the server; "" without Sentinels
	id      string           // changes when another server becomes the primary, and when the primary restarts
	alone   bool             // no replica is connected
	offsets map[string]int64 // how much each replica has confirmed, by address
}

var (
	replicationID = regexp.MustCompile(`(?m)^(role|master_replid):\w+`)
	replicaLine   = regexp.MustCompile(`(?m)^slave\d+:ip=([^,]*,port=\d+),.*offset=(\d+)`)
)

func parseReplicationInfo(addr, text string) replicationInfo {
	info := replicationInfo{
		addr:    addr,
		id:      addr + strings.Join(replicationID.FindAllString(text, -1), " "),
		alone:   strings.Contains(text, "connected_slaves:0"),
		offsets: map[string]int64{},
	}
	for _, match := range replicaLine.FindAllStringSubmatch(text, -1) {
		info.offsets[match[1]], _ = strconv.ParseInt(match[2], 10, 64) // digits
	}

	return info
}

// replicaHealth decides whether one primary has a replica that counts, which means that writes wait for it.
type replicaHealth struct {
	info   replicationInfo // the latest
	counts bool
	cause  string // why no replica counts

	keepingUp []string // addresses of the replicas that were not behind at the last confirmation that counted
	offset    int64    // the highest that a replica had at that time

	firstFailure time.Time // of the current run
	lastFailure  time.Time
	failing      bool    // nothing was confirmed since lastFailure
	stalls       []stall // within failingWindow
}

// stall is the time between two failures without a confirmation between them.
type stall struct{ from, to time.Time }

// observe notices a new primary, which starts without a record, and replicas that have disconnected.
func (h *replicaHealth) observe(info replicationInfo, now time.Time) {
	if info.id != h.info.id {
		*h = replicaHealth{cause: causeNoReplica}
	}
	h.info = info

	connected := slices.ContainsFunc(h.keepingUp, func(addr string) bool {
		_, ok := info.offsets[addr]
		return ok
	})
	if info.alone || (h.counts && len(h.keepingUp) > 0 && !connected) {
		h.stopCounting(causeNoReplica, now)
	}
}

func (h *replicaHealth) stopCounting(cause string, now time.Time) {
	h.counts = false
	h.cause = cause
	h.lastFailure = now
}

// failed records that no replica has confirmed a write in time.
func (h *replicaHealth) failed(now time.Time) {
	if now.Sub(h.lastFailure) > failureGap {
		h.firstFailure = now
	} else if h.failing {
		h.stalls = append(h.stalls, stall{h.lastFailure, now})
	}
	h.lastFailure = now
	h.failing = true

	var total time.Duration
	h.stalls = slices.DeleteFunc(h.stalls, func(s stall) bool { return now.Sub(s.from) > failingWindow })
	for _, s := range h.stalls {
		total += s.to.Sub(s.from)
	}

	if !h.info.alone && (!h.counts || max(total, now.Sub(h.firstFailure)) >= failingLimit) {
		h.stopCounting(causeFailing, now)
	}
}

// confirmed records that a replica has confirmed a write. WAIT does not say which one, so the offsets that were
// observed afterwards must tell.
func (h *replicaHealth) confirmed(now time.Time) {
	h.failing = false

	var highest int64
	for _, offset := range h.info.offsets {
		highest = max(highest, offset)
	}

	// WAIT returns at the first confirmation, so a second healthy replica may only have the write before.
	least := highest
	if h.counts {
		least = min(h.offset, highest)
	}

	var keepingUp []string
	for addr, offset := range h.info.offsets {
		if offset >= least {
			keepingUp = append(keepingUp, addr)
		}
	}

	isNew := slices.ContainsFunc(keepingUp, func(addr string) bool { return !slices.Contains(h.keepingUp, addr) })
	hasCounted := h.offset > 0
	if !h.counts && hasCounted && !isNew && now.Sub(h.lastFailure) < recoveryTime {
		h.cause = causeRecovering
		return
	}

	if !h.counts {
		h.lastFailure, h.stalls = time.Time{}, nil // earlier failures must not add to later ones
	}
	h.counts = true
	h.keepingUp = keepingUp
	h.offset = max(highest, 1)
}
