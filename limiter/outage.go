package limiter

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// outage remembers that a server of a Redis Cluster does not answer. The limits that it keeps
// apply to requests that need only other servers; these must not wait for it. A nil outage
// remembers nothing: on a single server everything waits anyway.
type outage struct {
	next atomic.Int64 // Unix ns when one request asks again; 0: the server answers
}

// askEvery is the interval at which a request tries a server that does not answer.
const askEvery = time.Second

var errOutage = errors.New("its server in the Redis Cluster does not respond")

// outageOf returns the outage of the server that has the key.
func (w *window) outageOf(ctx context.Context, key string) *outage {
	if w.servers == nil || w.servers.Only() != nil {
		return nil
	}
	s, err := w.servers.Of(ctx, key)
	if err != nil {
		return nil
	}
	return &s.outage
}

// skip reports whether a request goes on without an answer. One a second does not.
func (o *outage) skip() bool {
	if o == nil {
		return false
	}
	next, now := o.next.Load(), time.Now().UnixNano()
	return next != 0 && (now < next || !o.next.CompareAndSwap(next, now+int64(askEvery)))
}

// asked records whether the server has answered within the budget.
func (o *outage) asked(err error) {
	var reply redis.Error
	switch {
	case o == nil:
	case err == nil, errors.As(err, &reply):
		o.next.Store(0)
	default:
		o.next.Store(time.Now().Add(askEvery).UnixNano())
	}
}
