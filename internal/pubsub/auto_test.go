package pubsub

import (
	"testing"
	"time"
)

// A node changes when it has dropped more than it delivers for half a minute, and comes back
// only when that is clearly over.
func TestAutoFollowsTheTraffic(t *testing.T) {
	a := auto{cover: RouteAuto.coverage()}
	var now time.Duration
	var sum traffic
	a.next(now, sum)
	// after lets periods pass in which so many messages a second are published for users
	// elsewhere and here, and so many users come.
	after := func(periods int, elsewhere, here, joins uint64, want coverage) {
		t.Helper()
		for range periods {
			now += autoPeriod
			if a.cover.pattern {
				sum.dropped += 10 * elsewhere
				sum.received += 10 * elsewhere
			}
			sum.received += 10 * here
			sum.joins += 10 * joins
			a.next(now, sum)
		}
		if a.cover != want {
			t.Errorf("after %v: %+v, want %+v", now, a.cover, want)
		}
	}
	pattern, channels, both := coverage{pattern: true}, coverage{channels: true}, coverage{pattern: true, channels: true}
	perLook := int(autoLook / autoPeriod)
	after(10, 10, 0, 0, pattern)        // too little to matter
	after(10, 100, 90, 20, pattern)     // subscribing would cost more
	after(2, 100, 10, 0, pattern)       // a moment
	after(1, 10, 100, 0, pattern)       //
	after(2, 100, 10, 0, pattern)       //
	after(1, 100, 10, 0, channels)      // long enough
	after(perLook-1, 0, 0, 0, channels) // it cannot know
	after(1, 0, 0, 0, both)             // it looks
	after(1, 100, 150, 0, channels)     // a little less is no reason
	after(perLook, 0, 0, 0, both)
	after(1, 100, 300, 0, pattern)
}
