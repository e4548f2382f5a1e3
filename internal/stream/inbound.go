package stream

import "time"

// A client may send this much; more closes its connection with 4003. Its messages have a few
// dozen bytes each, pings and empty fragments six. A client of server-sent events sends none.
const (
	inboundRate  = 16 << 10 // bytes per second
	inboundBurst = 64 << 10 // bytes at once
	// minCost is the minimum charge for a message, ping or pong, in bytes. Even an empty one costs CPU time.
	minCost = 32

	// maxDiscarded is how many bytes a closing connection still reads. A reset could destroy the goodbye.
	maxDiscarded = 32 << 20

	maxSpent = 1 << 30 // a connection that is being closed may still receive
)

// inbound is a client's budget of bytes to send, a token bucket. The zero value is full.
// Its fields and webSocketStream's are ordered so that a stream needs 80 bytes.
type inbound struct {
	at    int64 // Unix ns at which spent was computed
	spent int32 // bytes, at most maxSpent

	discarding bool // what the client still sends is ignored
}

// spend takes n bytes from the budget; false if that is more than is left.
func (b *inbound) spend(n int, now time.Time) bool {
	ns := now.UnixNano()
	regained := min(max(ns-b.at, 0), int64(time.Hour)) * inboundRate / int64(time.Second)
	b.spent, b.at = int32(max(int64(b.spent)-regained, 0)), ns
	return b.charge(n)
}

// charge is spend without a refill.
func (b *inbound) charge(n int) bool {
	b.spent = int32(min(int64(b.spent)+int64(n), maxSpent))
	return b.spent <= inboundBurst
}
