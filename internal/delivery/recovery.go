package delivery

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
)

// recoveryEvery is the time between two checks of a paused channel that has nothing to send.
const recoveryEvery = 10 * time.Second

// Reconnector is a Channel that can find out, without sending a message, that its service is reachable again.
type Reconnector interface {
	// Reconnect reports whether the service could not be reached at the last attempt, and can be reached now.
	Reconnect(ctx context.Context) bool
}

// watchForRecovery ends a pause that no message is left to end, because another node has sent the queue's messages or
// they were withdrawn. Otherwise this node would go on reporting an outage that is over.
func (q *Queue) watchForRecovery(ctx context.Context, channel Reconnector) {
	for redisx.Sleep(ctx, recoveryEvery) {
		// While messages are due, each one that fails opens the breaker again at once.
		isIdle := q.gate.state() != open && !q.paused()

		if isIdle && q.gate.Report().Paused && channel.Reconnect(ctx) {
			q.gate.Reset()
		}
	}
}
