package hub

import (
	"sync/atomic"

	"herald/internal/notify"
)

// Stats counts what the hub has done since New.
type Stats struct {
	Delivered  uint64 // messages × sockets
	Absent     uint64 // messages for users without sockets on this node
	Duplicates uint64 // stored messages that the user's sockets already had
	Repairs    uint64 // repairs of a user from the log
	Repaired   uint64 // messages delivered by repairs
	Gaps       uint64 // gap frames, to one socket or all of a user
	Shed       uint64 // ephemeral messages dropped because more than 4 MiB waited for one user's sockets
	Dead       uint64 // sockets closed because the peer was silent or took no byte; Closed omits them
	Closed     map[notify.CloseCode]uint64
}

type stats struct {
	delivered, absent, duplicates, repairs, repaired, gaps, shed, dead atomic.Uint64

	closed [len(closeCodes)]atomic.Uint64
}

// closeCodes are the codes with a counter each; others are not counted.
var closeCodes = [...]notify.CloseCode{
	notify.CloseNormal, notify.CloseProtocol, notify.CloseUnsupported, notify.CloseNotUTF8, notify.CloseTooBig,
	notify.CloseExpired, notify.CloseRevoked, notify.CloseMisuse, notify.CloseTooManyConns,
	notify.CloseDraining, notify.CloseTooSlow, notify.CloseOverloaded, notify.CloseAbnormal,
}

// reason is why a socket has ended, in one byte: 0 if without a goodbye, peerDead, or the place of the
// goodbye's code in closeCodes, from 1.
type reason uint8

const peerDead reason = 255

func (r reason) code() notify.CloseCode {
	if r == 0 || r == peerDead {
		return 0
	}
	return closeCodes[r-1]
}

func (s *stats) close(code notify.CloseCode) reason {
	for i, c := range closeCodes {
		if c == code {
			s.closed[i].Add(1)
			return reason(i + 1)
		}
	}
	return 0
}

// Queued returns the bytes that wait in the queues of all sockets, and in the fullest one. It locks
// each socket once.
func (h *Hub) Queued() (all, most int) {
	for _, s := range h.all() {
		s.mu.Lock()
		n := s.queue.size()
		s.mu.Unlock()
		all, most = all+n, max(most, n)
	}
	return all, most
}

// Stats returns the counts so far.
func (h *Hub) Stats() Stats {
	closed := make(map[notify.CloseCode]uint64, len(closeCodes))
	for i, c := range closeCodes {
		closed[c] = h.stats.closed[i].Load()
	}
	return Stats{
		Delivered: h.stats.delivered.Load(), Absent: h.stats.absent.Load(), Duplicates: h.stats.duplicates.Load(),
		Repairs: h.stats.repairs.Load(), Repaired: h.stats.repaired.Load(), Gaps: h.stats.gaps.Load(),
		Shed: h.stats.shed.Load(), Dead: h.stats.dead.Load(), Closed: closed,
	}
}

// Delivered returns Stats.Delivered without allocating.
func (h *Hub) Delivered() uint64 { return h.stats.delivered.Load() }
