package broker

import (
	"time"

	"herald/internal/net/tracing"
)

// traceScript reports a span for each traced publish of a request that was sent at that time.
func (b *Broker) traceScript(r *request, sent time.Time) {
	if b.o.Tracer == nil || sent.IsZero() || r.untraced {
		return
	}
	last := ""
	for i := range r.drafts {
		if parent := r.drafts[i].Span; parent != "" && parent != last {
			b.o.Tracer.Step(tracing.Script, parent, sent).End(r.err)
			last = parent
		}
	}
}
