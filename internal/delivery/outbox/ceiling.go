package outbox

import "herald/internal/base/ceiling"

// Pool describes the slots in which this node sends items. The caller adds the words.
func (b *Outbox) Pool() ceiling.Pool {
	return ceiling.Pool{Name: b.name, Slots: b.o.Concurrent, Sample: b.sample}
}

func (b *Outbox) sample() ceiling.Sample {
	stats := b.Stats()

	s := ceiling.Sample{Done: stats.Sent, Failed: stats.Retried}
	if b.runner.Full() && stats.Queues > int64(b.o.Concurrent) {
		s.Limit = ceiling.Slots
	}

	return s
}
