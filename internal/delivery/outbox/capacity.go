package outbox

import "herald/internal/base/capacity"

// Pool describes how many items this node can send at once, for the capacity warnings. The caller adds the warning's
// text.
func (b *Outbox) Pool() capacity.Pool {
	return capacity.Pool{Name: b.name, Slots: b.o.Concurrent, Sample: b.sample}
}

func (b *Outbox) sample() capacity.Sample {
	stats := b.Stats()

	s := capacity.Sample{Done: stats.Sent, Failed: stats.Retried}
	if b.runner.WasFull() && stats.Queues > int64(b.o.Concurrent) {
		s.Limit = capacity.Slots
	}

	return s
}
