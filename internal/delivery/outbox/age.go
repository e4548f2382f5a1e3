package outbox

import "time"

// lifetimeFactor times Options.MaxAge is how long an item is kept, whether or not it was tried: 7 days by default.
const lifetimeFactor = 7

func (b *Outbox) lifetime() time.Duration { return lifetimeFactor * b.o.MaxAge }

// mayRetry reports whether an item gets another attempt after wait.
func (b *Outbox) mayRetry(it Item, o Outcome, wait time.Duration) bool {
	if it.Age+wait >= b.lifetime() {
		return false
	}

	return o.verdict != retry || b.failingFor(it)+wait < b.o.MaxAge
}

// failingFor returns an item's age without outages and long pauses. Redis does not record those, so it counts the time
// that this node has witnessed, or else what the item's attempts have taken.
func (b *Outbox) failingFor(it Item) time.Duration {
	witnessed := min(b.runner.Uptime(shardOf(it.UserID)), b.throttle.sinceLongPause())

	var retried time.Duration
	delay := b.o.Backoff
	for i := 0; i < it.Attempts && retried < it.Age; i++ {
		retried += delay - delay/4 // the mean of due.Backoff
		delay = min(2*delay, b.o.MaxBackoff)
	}

	return min(it.Age, max(witnessed, retried))
}
