package login

import (
	"sync"
	"time"
)

const (
	// longestOutage is how long connections keep their cookies while the app fails. After that a browser
	// may have renewed an hourly token twice.
	longestOutage = 30 * time.Minute
	// outageGap is how long a failure says something about the app. Failed checks are repeated far sooner.
	outageGap = time.Minute
)

// outage is a run of failed requests to the app. It is safe for concurrent use.
type outage struct {
	mu          sync.Mutex
	first, last time.Time // guarded by mu; last is zero after a success
}

func (o *outage) note(failed bool, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case !failed:
		o.last = time.Time{}
	case now.Sub(o.last) > outageGap:
		o.first, o.last = now, now
	default:
		o.last = now
	}
}

func (o *outage) tooLong() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return time.Since(o.last) <= outageGap && o.last.Sub(o.first) > longestOutage
}
