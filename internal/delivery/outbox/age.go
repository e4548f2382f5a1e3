package outbox

import "time"

// lifetimeFactor times Options.MaxAge is how long an item stays in the outbox, whether or not sending it was ever
// attempted. By default, that is 7 days.
const lifetimeFactor = 7

func (b *Outbox) lifetime() time.Duration { return lifetimeFactor * b.o.MaxAge }

// mayRetry reports whether an item gets another attempt after wait.
func (b *Outbox) mayRetry(it Item, o Outcome, wait time.Duration) bool {
	if o.verdict == hopeless || it.Age+wait >= b.lifetime() {
		return false
	}

	return o.verdict != retry || b.failingFor(it)+wait < b.o.MaxAge
}

// failingFor estimates how long an item has been failing, not counting the time when the gateway was down or the outbox
// was in a long pause. Redis records neither, so the estimate is the longer of two times: how long this node has been
// running without a long pause, and the sum of the item's retry delays. It never exceeds the item's age.
func (b *Outbox) failingFor(it Item) time.Duration {
	witnessed := min(b.runner.Uptime(shardOf(it.UserID)), b.throttle.sinceLongPause())

	var retried time.Duration
	delay := b.o.Backoff
	for i := 0; i < it.Attempts && retried < it.Age; i++ {
		retried += delay - delay/4 // the mean of due.Backoff's jitter
		delay = min(2*delay, b.o.MaxBackoff)
	}

	return min(it.Age, max(witnessed, retried))
}
